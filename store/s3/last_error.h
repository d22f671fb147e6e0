/* SPDX-License-Identifier: Apache-2.0 */
/* last_error.h – the last upload error, kept in HOME/bucket/trouble for `winnow
 * doctor` and `winnow offload`. Best effort. */
#ifndef STORE_S3_LAST_ERROR_H
#define STORE_S3_LAST_ERROR_H

#include "base/compiler.h"

/* NULL clears it. */
void bucket_set_last_error(const char *home, const char *why);
/* mem_free; NULL: none. */
char *bucket_last_error(const char *home) MUST_USE;

#endif
