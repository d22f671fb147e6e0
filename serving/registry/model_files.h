/* SPDX-License-Identifier: Apache-2.0 */
/* model_files.h – stores a local model in a home as an MLflow 3 logged model.
 * Blocking. */
#ifndef SERVING_REGISTRY_MODEL_FILES_H
#define SERVING_REGISTRY_MODEL_FILES_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/vec.h"
#include "client/connection/where.h"

/* One of its files. All owned. */
struct model_file {
    char *path; /* relative to the model's directory */
    char *from; /* local path; NULL: `text` is the content */
    char *text;
};

struct model_files {
    VEC(struct model_file) all;
};

/* `path` is a directory with an MLmodel file, or an XGBoost, LightGBM or CatBoost
 * file (alone or in a directory), for which one is generated. Otherwise
 * ERR_NOTFOUND, and `warn` (may be NULL) gets an example of an MLmodel. */
enum err_code model_files_find(const char *path,
                               warn_fn *warn,
                               struct model_files *out,
                               struct err *err) MUST_USE;
void model_files_fini(struct model_files *files);
#define AUTO_MODEL_FILES CLEANUP(model_files_fini)

/* Stores one file as an artifact of the run or logged model `id`. */
enum err_code model_file_store(const struct where *where,
                               const char *id,
                               const struct model_file *file,
                               struct err *err) MUST_USE;

/* Stores the files as a logged model named after `name`; *id_out is owned. After a
 * failure the model is deleted, unless the coordinator is unreachable. */
enum err_code model_files_keep(const struct where *where,
                               const struct model_files *files,
                               const char *name,
                               char **id_out,
                               struct err *err) MUST_USE;

#endif
