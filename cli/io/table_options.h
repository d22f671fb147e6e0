/* SPDX-License-Identifier: Apache-2.0 */
/* table_options.h – the options of the commands that read tables. */
#ifndef CLI_IO_TABLE_OPTIONS_H
#define CLI_IO_TABLE_OPTIONS_H

#include "cli/io/opt.h"
#include "core/table/options.h"

/* For `import` and `enqueue`, where the search space gives the types. */
#define TABLE_FORMAT_OPTIONS OPT_DELIMITER, OPT_DECIMAL, OPT_NA
#define TABLE_OPTIONS        TABLE_FORMAT_OPTIONS, OPT_COLUMN_TYPE

enum err_code table_options_from_args(const struct opts *opts,
                                      struct table_options *out,
                                      struct err *err) MUST_USE;

#endif
