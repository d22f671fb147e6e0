/* SPDX-License-Identifier: Apache-2.0 */
/* model_hash.h – identifies a model by the content of its files. Blocking. */
#ifndef SERVING_SCORE_MODEL_HASH_H
#define SERVING_SCORE_MODEL_HASH_H

#include "base/compiler.h"
#include "base/err.h"
#include "package/blob.h"

/* Hashes the relative names and the contents of the files that a package of the
 * directory would hold. The output file, its .part and its .journal do not count if
 * they are in the directory. */
enum err_code model_hash(const char *directory,
                         const char *output,
                         struct blob_hash *out,
                         struct err *err) MUST_USE;

#endif
