/* SPDX-License-Identifier: Apache-2.0 */
/* query.c – runs one query for a command and reads its output format. */
#include "cli/results/query.h"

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
    enum objective_use use =
        opt_given(opts, OPT_FAST) ? OBJECTIVE_RANKING : OBJECTIVE_PARAMETERS;
    json_decref(objective_announce(opts, look, results_sweep_arg(opts), use));
    return look_query(look, query, owned, response_out, err);
}
