/* SPDX-License-Identifier: Apache-2.0 */
/* model_folder.h – provides a model as a local directory. A registered version is
 * downloaded; a directory is used in place. Blocking. */
#ifndef SERVING_DEPLOY_MODEL_FOLDER_H
#define SERVING_DEPLOY_MODEL_FOLDER_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "coordinator/client/where.h"
#include "serving/model/mlmodel.h"

/* All owned. */
struct model_folder {
    char *name; /* of the registered model; NULL: a directory that is not registered */
    int64_t version; /* 0: none */
    char *path;      /* absolute */
    char *scratch;   /* removed in the end; NULL: the directory is the user's own */
    struct mlmodel model;
};

/* text: NAME/3, NAME@ALIAS, … as in cli/mlflow/models.h, also after "models:/"; or a
 * directory with a file MLmodel, as ./model. */
enum err_code model_folder_open(const struct where *where,
                                const char *text,
                                struct model_folder *out,
                                struct err *err) MUST_USE;
/* Which version the text means now, without fetching it; 0 for a directory. */
enum err_code model_folder_version(const struct where *where,
                                   const char *text,
                                   int64_t *version_out,
                                   struct err *err) MUST_USE;
void model_folder_close(struct model_folder *folder);
#define AUTO_MODEL_FOLDER CLEANUP(model_folder_close)

#endif
