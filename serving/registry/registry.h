/* SPDX-License-Identifier: Apache-2.0 */
/* registry.h – looks up and adds models in a home's registry. */
#ifndef SERVING_REGISTRY_REGISTRY_H
#define SERVING_REGISTRY_REGISTRY_H

#include "base/base.h"
#include "base/json.h"
#include "client/connection/where.h"

/* ---- check_tags.c: the result of `winnow models check`, stored as tags of the version
 * so that MLflow clients see it too. */

#define CHECK_TAG         "winnow.check."
#define CHECK_TAG_RUN     CHECK_TAG "run"     /* of the newest evaluation */
#define CHECK_TAG_DATA    CHECK_TAG "data"    /* the file's name */
#define CHECK_TAG_METRICS CHECK_TAG "metrics" /* "accuracy=0.973 f1=0.97 …" */
#define CHECK_TAG_RESULT  CHECK_TAG "result"  /* "passed: …" or "failed: …" */
#define CHECK_TAG_PASSED  CHECK_TAG "passed"  /* hash of the terms that a step passed */

/* A tag of a version in MLflow's format; "" if it is missing. Borrowed. */
const char *version_tag(const json_t *version, const char *key);

/* The tags as an object with run, data, result and metrics as numbers; new. NULL: the
 * version was never checked. */
json_t *check_shape(const json_t *version);

/* ---- model_access.c: what model commands do differently in a home with users. */

/* Both owned; NULL in a home without users. */
struct private_experiment {
    char *name;
    char *id;
};
void private_experiment_fini(struct private_experiment *experiment);
#define AUTO_PRIVATE_EXPERIMENT CLEANUP(private_experiment_fini)

/* Finds or creates the caller's private experiment. It holds a model's files, workers
 * and evaluations, which the readers of Default may have no right to see. */
enum err_code private_experiment_open(const struct where *where,
                                      struct private_experiment *out,
                                      struct err *err);

/* Whether the caller is known to have no more than READ on the registered model. */
bool model_is_read_only(struct look *look, const char *name);

/* ---- model_add.c: adds a version to a registered model. */

struct model_add {
    const struct where *where; /* its `warn` must be set */
    struct look *look;         /* opened on `where` */
    const char *name;          /* of the model, which is created if needed */
    const char *from;        /* a run, a local path, or an address such as runs:/… */
    const char *path;        /* of an artifact of the run; NULL: its only model */
    const char *description; /* may be NULL */
};

enum err_code
model_add_version(const struct model_add *add, int64_t *version_out, struct err *err);

/* ---- model_files.c: stores a local model in a home as an MLflow 3 logged model.
 * Blocking. */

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
                               struct err *err);
void model_files_fini(struct model_files *files);
#define AUTO_MODEL_FILES CLEANUP(model_files_fini)

/* Stores one file as an artifact of the run or logged model `id`. */
enum err_code model_file_store(const struct where *where,
                               const char *id,
                               const struct model_file *file,
                               struct err *err);

/* Stores the files as a logged model named after `name`; *id_out is owned. After a
 * failure the model is deleted, unless the coordinator is unreachable. */
enum err_code model_files_keep(const struct where *where,
                               const struct model_files *files,
                               const char *name,
                               char **id_out,
                               struct err *err);

/* ---- model_ref.c: resolves a reference to a registered model or one of its versions.
 */

/* A model, or one version of it. */
struct model_ref {
    json_t *model;    /* from registered-models/get; owned */
    const char *name; /* borrowed from it */
    int64_t version;  /* 0: the model as a whole */
};
void model_ref_fini(struct model_ref *ref);
#define AUTO_MODEL CLEANUP(model_ref_fini)

/* The path, if the text is explicitly one (/model, ./model, .. or file:…); else
 * NULL. Borrowed from `text`. */
const char *model_path(const char *text);

/* NAME, NAME/3, NAME/latest, NAME/STAGE (its highest version there) or NAME@ALIAS, each
 * also after "models:/". ERR_NOTFOUND proposes the nearest name. */
enum err_code
model_find(struct look *look, const char *text, struct model_ref *out, struct err *err);
/* As model_find; ERR_USAGE when it is not one version. */
enum err_code model_find_version(struct look *look,
                                 const char *text,
                                 struct model_ref *out,
                                 struct err *err);
/* ERR_USAGE if it has an alias or is in Staging or Production. `text` names it in the
 * message. */
enum err_code model_check_unused(struct look *look,
                                 const struct model_ref *ref,
                                 const char *text,
                                 struct err *err);
/* A request's fields `name`, and `version` if there is one; a new object. */
json_t *model_ref_args(const struct model_ref *ref);

/* The version that had the alias when the model was read; 0: none. */
int64_t alias_holder(const struct model_ref *ref, const char *alias);
/* An alias or stage as its protection spells it; NULL: it is not protected.
 * Borrowed. */
const char *model_protected_name(const struct model_ref *ref, const char *name);

/* ---- shape.c: the registry's objects in the form that `winnow models` prints. */

/* Copies a field under another name, unless it is absent or an empty string. */
void models_take(json_t *to, const char *as, const json_t *from, const char *name);
/* These convert objects of MLflow's interface, and return new objects. */
json_t *model_shape(const json_t *model);
json_t *version_shape(const json_t *version);
json_t *event_shape(const json_t *event);

/* Looks up a version; *out is a new object as from version_shape, and is what the other
 * functions below take. */
enum err_code version_get(struct look *look,
                          const struct model_ref *ref,
                          json_t **out,
                          struct err *err);
/* The run that the version comes from, as `winnow runs` has it; NULL if it is not in
 * this home. */
enum err_code version_find_run(struct look *look,
                               const json_t *version,
                               json_t **out,
                               struct err *err);
/* Its open requests for a stage transition; a new array, also after an error. */
enum err_code version_find_requests(struct look *look,
                                    const json_t *row,
                                    json_t **out,
                                    struct err *err);
/* Adds the run's name as "run" and the requested stages as "requested". */
enum err_code version_add_context(struct look *look, json_t *row, struct err *err);

/* A request for an alias or stage, as winnow prints it; new. */
json_t *request_shape(const json_t *request);
/* Its stage, or "@" and its alias; owned. */
char *request_target(const json_t *row) MUST_USE;

#endif
