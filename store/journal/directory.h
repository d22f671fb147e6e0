/* SPDX-License-Identifier: Apache-2.0 */
/* directory.h – listing directories, and reading the numbers in the names of their
 * entries. */
#ifndef STORE_JOURNAL_DIRECTORY_H
#define STORE_JOURNAL_DIRECTORY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"

/* Calls fn for each entry except those whose name starts with a dot. */
typedef void (*directory_entry_fn)(void *ctx, const char *dir, const char *name);
enum err_code directory_each(const char *path,
                             directory_entry_fn fn,
                             void *ctx,
                             struct err *err) MUST_USE;

/* Reads a name such as "holder-3-17" or "holder-3-17.tmp": the prefix, then exactly
 * `count` numbers, each after a dash. False if the name has another form. */
bool directory_name_numbers(const char *name,
                            const char *prefix,
                            uint64_t *numbers_out,
                            size_t count);

#endif
