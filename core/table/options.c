/* SPDX-License-Identifier: Apache-2.0 */
/* options.c – parses the values of --delimiter, --decimal and --column-type. */
#include "core/table/table.h"

const char *table_type_name(enum table_type type)
{
    static const char *const names[TABLE_TYPE_NR] = {
        [TABLE_AUTO] = "auto",       [TABLE_NUMBER] = "number",
        [TABLE_BOOLEAN] = "boolean", [TABLE_STRING] = "string",
        [TABLE_ENCODED] = "string",
    };
    return names[type];
}

enum err_code table_options_set_delimiter(struct table_options *options,
                                          const char *value,
                                          struct err *err)
{
    const char *text = strcmp(value, "tab") == 0 || strcmp(value, "\\t") == 0 ? "\t"
                       : strcmp(value, "space") == 0                          ? " "
                                                                              : value;
    if (strlen(text) != 1 || strchr("\"\r\n", text[0]) != NULL) {
        return err_set(err, ERR_USAGE,
                       "--delimiter is '%s', expected one character, tab or space",
                       value);
    }
    options->delimiter = text[0];
    return ERR_OK;
}

enum err_code table_options_set_decimal(struct table_options *options,
                                        const char *value,
                                        struct err *err)
{
    bool point = strcmp(value, "point") == 0 || strcmp(value, ".") == 0;
    if (!point && strcmp(value, "comma") != 0 && strcmp(value, ",") != 0) {
        return err_set(err, ERR_USAGE, "--decimal is '%s', expected point or comma",
                       value);
    }
    options->decimal = (char)(point ? '.' : ',');
    return ERR_OK;
}

enum err_code table_options_add_type(struct table_options *options,
                                     const char *value,
                                     struct err *err)
{
    const char *equals = strrchr(value, '='); /* a name may contain one too */
    ASSERT(options->types_len < TABLE_OPTIONS_MAX);
    for (enum table_type type = TABLE_NUMBER; equals != NULL && type <= TABLE_STRING;
         type++) {
        if (strcmp(equals + 1, table_type_name(type)) == 0) {
            options->types[options->types_len].column =
                str_from_n(value, (size_t)(equals - value));
            options->types[options->types_len++].type = type;
            return ERR_OK;
        }
    }
    return err_set(err, ERR_USAGE,
                   "--column-type is '%s', expected NAME=number, NAME=boolean or "
                   "NAME=string",
                   value);
}

bool table_options_is_na(const struct table_options *options, struct str text)
{
    for (size_t i = 0; i < options->na_len; i++) {
        if (str_eq_c(text, options->na[i])) {
            return true;
        }
    }
    return false;
}
