/* SPDX-License-Identifier: Apache-2.0 */
/* table_options.c – reads --delimiter, --decimal, --column-type and --na. */
#include "cli/io/io.h"

static_assert(OPT_REPEATS_MAX <= TABLE_OPTIONS_MAX, "every repeated option must fit");

enum err_code table_options_from_args(const struct opts *opts,
                                      struct table_options *out,
                                      struct err *err)
{
    enum err_code code = ERR_OK;
    *out = (struct table_options){};
    if (opt_given(opts, OPT_DELIMITER)) {
        code = table_options_set_delimiter(out, opts->values[OPT_DELIMITER], err);
    }
    if (code == ERR_OK && opt_given(opts, OPT_DECIMAL)) {
        code = table_options_set_decimal(out, opts->values[OPT_DECIMAL], err);
    }
    for (size_t i = 0; i < opts->repeats_len && code == ERR_OK; i++) {
        if (opts->repeats[i].id == OPT_COLUMN_TYPE) {
            code = table_options_add_type(out, opts->repeats[i].value, err);
        } else if (opts->repeats[i].id == OPT_NA) {
            out->na[out->na_len++] = opts->repeats[i].value;
        }
    }
    return code;
}
