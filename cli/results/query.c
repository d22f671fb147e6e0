/* SPDX-License-Identifier: Apache-2.0 */
/* query.c – see answers.h. */
#include "cli/results/query.h"

#include "cli/io/where_options.h"

const char *answers_sweep(const struct opts *opts)
{
    return opts->args_len > 0 ? opts->args[0] : "last";
}

enum err_code answers_ask(const struct opts *opts,
                          const char *verb,
                          json_t *args,
                          enum output_format *format_out,
                          json_t **answer_out,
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
    return code == ERR_OK ? look_query(look, verb, owned, answer_out, err) : code;
}
