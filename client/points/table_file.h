/* SPDX-License-Identifier: Apache-2.0 */
/* table_file.h – turns the bytes of a data file into text: decompresses gzip, decodes
 * UTF-16, and rejects binary formats by their name. */
#ifndef CLIENT_POINTS_TABLE_FILE_H
#define CLIENT_POINTS_TABLE_FILE_H

#include <stdbool.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/strbuf.h"

struct table_file;

struct table_file *table_file_create(void) MUST_USE;
/* NULL allowed. */
void table_file_destroy(struct table_file *file);

/* Appends the text of the next bytes; no bytes mark the end of the file. Errors do not
 * name the file. ERR_INVALID: a binary format or corrupt gzip data. ERR_TOOBIG: `text`
 * is full. */
enum err_code table_file_feed(struct table_file *file,
                              struct str bytes,
                              struct strbuf *text,
                              struct err *err) MUST_USE;
bool table_file_is_compressed(const struct table_file *file);

#endif
