/* SPDX-License-Identifier: Apache-2.0 */
/* options.h – the options that settle how a table is read. */
#ifndef CORE_TABLE_OPTIONS_H
#define CORE_TABLE_OPTIONS_H

#include <stddef.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"

/* As many as a command line can repeat. */
#define TABLE_OPTIONS_MAX 64

enum table_type {
    TABLE_AUTO, /* inferred from the column's values */
    TABLE_NUMBER,
    TABLE_BOOLEAN,
    TABLE_STRING,
    TABLE_ENCODED, /* a string that cannot be the word NA, such as a datetime */
    TABLE_TYPE_NR
};

/* Zeroed: everything is detected. Strings are borrowed. */
struct table_options {
    char delimiter;
    char decimal;
    struct {
        struct str column;
        enum table_type type;
    } types[TABLE_OPTIONS_MAX];
    size_t types_len;
    const char *na[TABLE_OPTIONS_MAX]; /* further spellings of a missing value */
    size_t na_len;
};

/* Each takes the value of its option. ERR_USAGE names the option. */
enum err_code table_options_set_delimiter(struct table_options *options,
                                          const char *value,
                                          struct err *err) MUST_USE;
enum err_code table_options_set_decimal(struct table_options *options,
                                        const char *value,
                                        struct err *err) MUST_USE;
enum err_code table_options_add_type(struct table_options *options,
                                     const char *value,
                                     struct err *err) MUST_USE;

/* Whether --na names the text. */
bool table_options_is_na(const struct table_options *options, struct str text);
/* As --column-type spells it. */
const char *table_type_name(enum table_type type);

#endif
