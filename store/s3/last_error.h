/* SPDX-License-Identifier: Apache-2.0 */
/* last_error.h – why files do not get into the home's bucket, for those who ask the
 * home: HOME/bucket/trouble. Best effort. */
#ifndef STORE_S3_LAST_ERROR_H
#define STORE_S3_LAST_ERROR_H

#include "base/compiler.h"

/* NULL: there is none any more. */
void bucket_trouble_note(const char *home, const char *why);
/* mem_free; NULL: none. */
char *bucket_trouble(const char *home) MUST_USE;

#endif
