/* SPDX-License-Identifier: Apache-2.0 */
/* native_file.h – generates an MLmodel for a single XGBoost, LightGBM or CatBoost
 * file. Pure. */
#ifndef SERVING_MODEL_NATIVE_FILE_H
#define SERVING_MODEL_NATIVE_FILE_H

#include "base/compiler.h"
#include "base/str.h"

/* Bytes at the start of a file that identify its library. */
#define NATIVE_FILE_HEAD_BYTES ((size_t)4096)

/* Returns an MLmodel (mem_free) for the file `name`, which starts with `head`. NULL:
 * the format is unknown. */
char *native_file_mlmodel(const char *name, struct str head) MUST_USE;

#endif
