/* SPDX-License-Identifier: Apache-2.0 */
/* artifact_path.h – where MLflow's clients look for the files of runs:
 * …/mlflow-artifacts/artifacts/EXPERIMENT/RUN/artifacts/PATH. Pure. */
#ifndef CORE_TRACKING_ARTIFACT_PATH_H
#define CORE_TRACKING_ARTIFACT_PATH_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"

/* What follows /api/2.0/mlflow-artifacts/ or the same below /ajax-api; NULL: it is
 * another path. */
const char *artifact_path_rest(const char *path);
/* Whether the artifact API accepts the method on this path. */
bool artifact_path_has_route(const char *method, const char *path);

/* Stands for a run's id where a file belongs to none. */
#define ARTIFACT_SHARED "-"
/* Precedes m-ID/artifacts in the URI of a model version's pinned files. */
#define ARTIFACT_PINNED_ROOT "mlflow-artifacts:/pinned/"

struct artifact_place {
    struct str run;   /* its id or the model's, not looked at */
    const char *path; /* of the file below the run's; "": all of them; not looked at */
};

/* "EXPERIMENT/RUN/artifacts/PATH", or EXPERIMENT/models/MODEL/… for the files of a
 * logged model; EXPERIMENT may be any folder. *out borrows from it. */
enum err_code
artifact_place_parse(const char *text, struct artifact_place *out, struct err *err);

/* The same of what a registered version or a logged model names: runs:/RUN/PATH, or
 * mlflow-artifacts: with or without a host. ERR_NOTFOUND: it is kept elsewhere. */
enum err_code
artifact_place_of_uri(const char *uri, struct artifact_place *out, struct err *err);

/* The answer to artifacts/list as the proxy of files gives it (mem_free): without the
 * root, and with names for paths. What is no such answer stays as it is. */
char *artifact_list_names(const char *text) MUST_USE;

#endif
