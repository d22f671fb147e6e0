/* SPDX-License-Identifier: Apache-2.0 */
/* copy_study.h – copies an Optuna study into a home, as logged runs. */
#ifndef CLIENT_MLFLOW_OPTUNA_COPY_STUDY_H
#define CLIENT_MLFLOW_OPTUNA_COPY_STUDY_H

#include "client/mlflow/import/import_mlflow.h"

/* `config->source` is the storage, and `name` is its study or NULL. The summary is that
 * of mlflow_import with "id" and "name" of the parent run, "unfinished" (skipped
 * trials) and "notes". A repeated copy adds only what is new. If trials that
 * were copied differ now, the study gets another copy, named NAME-2, NAME-3, …. */
enum err_code copy_study(const struct mlflow_import_config *config,
                         const char *name,
                         json_t **summary_out,
                         struct err *err);

/* The names of the studies that have trials, as a new array. NULL: `path` is not an
 * SQLite database of Optuna. */
json_t *list_studies(const char *path) MUST_USE;

#endif
