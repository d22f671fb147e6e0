/* SPDX-License-Identifier: Apache-2.0 */
/* query.c – runs one query for a command and reads its output format. */
#include "cli/results/query.h"

#include <string.h>

#include "base/json_reader.h"
#include "cli/io/option_readers.h"

const char *results_sweep_arg(const struct opts *opts)
{
    return opts->args_len > 0 ? opts->args[0] : "last";
}

enum err_code results_query(const struct opts *opts,
                            const char *query,
                            json_t *args,
                            enum output_format *format_out,
                            json_t **response_out,
                            struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *owned = args;
    struct where where;
    where_resolve(opts, &where);
    enum err_code code = output_format_get(opts, format_out, err);
    if (code == ERR_OK) {
        code = look_open(&where, &look, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    enum objective_use use = strcmp(query, "failures") == 0 ? OBJECTIVE_VALUES
                             : opt_given(opts, OPT_FAST)    ? OBJECTIVE_RANKING
                                                            : OBJECTIVE_PARAMETERS;
    json_decref(objective_announce(opts, look, results_sweep_arg(opts), use));
    return look_query(look, query, owned, response_out, err);
}

void results_put_table_options(const struct opts *opts, json_t *args)
{
    AUTO_STRBUF struct strbuf by = STRBUF_INIT(SIZE_MAX / 2);
    for (size_t i = 0; i < opts->repeats_len; i++) {
        if (opts->repeats[i].id == OPT_BY) {
            strbuf_addf(&by, "%s%s", by.len > 0 ? "," : "", opts->repeats[i].value);
        }
    }
    json_put_optional(args, "by", opt_given(opts, OPT_BY) ? strbuf_cstr(&by) : NULL);
    json_put_optional(args, "over", opts->values[OPT_OVER]);
    json_put_optional(args, "show", opts->values[OPT_SHOW]);
}
