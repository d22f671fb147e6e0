/* SPDX-License-Identifier: Apache-2.0 */
/* model_folder.h – provides a model as a local directory. A registered version is
 * downloaded; a directory is used in place. Blocking. */
#ifndef SERVING_DEPLOY_MODEL_FOLDER_H
#define SERVING_DEPLOY_MODEL_FOLDER_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "client/connection/where.h"
#include "package/blob.h"
#include "serving/model/mlmodel.h"

/* In the model directory of a container image: "NAME/VERSION". */
#define MODEL_VERSION_FILE ".winnow-version"

/* A version's number alone does not identify it: after a model is deleted, its name and
 * numbers can be used again. Zero for what is not a registered version. */
struct model_identity {
    int64_t version;
    struct blob_hash files; /* of their names and contents; or of an external URI */
    bool has_output_tag;    /* core/tracking/output_tag.h; not compared */
};
bool model_identity_eq(const struct model_identity *a, const struct model_identity *b);

/* All owned. */
struct model_folder {
    char *name; /* of the registered model; NULL: a directory that is not registered */
    int64_t version;        /* 0: none */
    struct blob_hash files; /* as in model_identity */
    char *origin;           /* the user's file or directory, or else the reference */
    char *path;             /* absolute */
    char *scratch;       /* removed in the end; NULL: the directory is the user's own */
    bool is_in_image;    /* the name and version are not those of a registry */
    bool has_base_class; /* its MLmodel was changed because of the output tag */
    struct mlmodel model;
};

/* text: NAME/3, NAME@ALIAS, … as in cli/mlflow/models.h, also after "models:/"; or a
 * directory with a file MLmodel, as ./model. */
enum err_code model_folder_open(const struct where *where,
                                const char *text,
                                struct model_folder *out,
                                struct err *err) MUST_USE;
/* What the text means now, without fetching it. */
enum err_code model_folder_identify(const struct where *where,
                                    const char *text,
                                    struct model_identity *out,
                                    struct err *err) MUST_USE;
void model_folder_close(struct model_folder *folder);
#define AUTO_MODEL_FOLDER CLEANUP(model_folder_close)

#endif
