/* SPDX-License-Identifier: Apache-2.0 */
/* output_name.h – the format that an output file's name or --format selects. Pure. */
#ifndef SERVING_SCORE_OUTPUT_NAME_H
#define SERVING_SCORE_OUTPUT_NAME_H

#include <stdbool.h>

#include "base/compiler.h"
#include "base/err.h"
#include "serving/score/reader.h"

/* `format` overrides the extension; either may be NULL. ERR_USAGE: the format is
 * unknown, or the extension is that of a format that winnow cannot write. */
enum err_code output_name_format(const char *path,
                                 const char *format,
                                 enum reader_output *out,
                                 struct err *err) MUST_USE;
/* Whether the name ends in .gz. NULL allowed. */
bool output_name_is_gzip(const char *path);

#endif
