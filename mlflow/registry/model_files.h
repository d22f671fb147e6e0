/* SPDX-License-Identifier: Apache-2.0 */
/* model_files.h – a model that lies on this machine, on its way into a home: its files
 * are kept as those of a logged model of MLflow 3. Blocking. */
#ifndef MLFLOW_REGISTRY_MODEL_FILES_H
#define MLFLOW_REGISTRY_MODEL_FILES_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/vec.h"
#include "coordinator/client/where.h"

/* One of its files. All owned. */
struct model_file {
    char *path; /* below the model's folder */
    char *from; /* here; NULL: it has the text below */
    char *text;
};

struct model_files {
    VEC(struct model_file) all;
};

/* path: a folder with a file MLmodel, or a file of XGBoost, LightGBM or CatBoost, alone
 * or in a folder, which gets one. Otherwise ERR_NOTFOUND, and `warn` (may be
 * NULL) gets an example of an MLmodel. */
enum err_code model_files_find(const char *path,
                               warn_fn *warn,
                               struct model_files *out,
                               struct err *err) MUST_USE;
void model_files_fini(struct model_files *files);
#define AUTO_MODEL_FILES CLEANUP(model_files_fini)

/* Keeps them as a logged model called like `name`; its id is owned. Nothing stays of
 * one that failed, unless the place is out of reach. */
enum err_code model_files_keep(const struct where *where,
                               const struct model_files *files,
                               const char *name,
                               char **id_out,
                               struct err *err) MUST_USE;

#endif
