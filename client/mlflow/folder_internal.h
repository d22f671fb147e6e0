/* SPDX-License-Identifier: Apache-2.0 */
/* folder_internal.h – what the files that read an mlruns folder share. */
#ifndef CLIENT_MLFLOW_FOLDER_INTERNAL_H
#define CLIENT_MLFLOW_FOLDER_INTERNAL_H

#include "base/vec.h"
#include "client/mlflow/source_internal.h"

struct mlflow_folder {
    struct mlflow_source source; /* first */
    int root;                    /* open: nothing is read but what is below */
    struct mlflow_roots roots;
};

/* Paths below something. Owned. */
struct mlflow_paths {
    VEC(char *) items;
};
void mlflow_paths_fini(struct mlflow_paths *paths);

/* The folders in `path` that hold a meta.yaml, by name. */
void folder_list(struct mlflow_folder *self,
                 const char *path,
                 struct mlflow_paths *out);

/* Whether folder_list reports an entry whose meta.yaml failed to open with `error`. */
bool folder_reports_entry(const char *name, int error);
/* Reports a directory that exists but could not be opened. */
void folder_check_dir(const struct mlflow_folder *self,
                      const char *path,
                      const struct dir *dir);
/* By the "lifecycle_stage" of a meta.yaml. */
bool folder_is_deleted(const json_t *meta);

/* All of path/meta.yaml: texts as texts, numbers too; lists left out. New reference. */
enum err_code folder_meta(struct mlflow_folder *self,
                          const char *path,
                          json_t **out,
                          struct err *err);

/* [{"key", "value"}, …] of the files below path/name: their names and contents. New
 * reference; empty when there is no such folder. */
enum err_code folder_pairs(struct mlflow_folder *self,
                           const char *path,
                           const char *name,
                           json_t **out,
                           struct err *err);

/* Names of the files below the folder, at any depth. */
void folder_names(struct mlflow_folder *self,
                  const char *path,
                  struct mlflow_paths *out);

/* The folder of an experiment, deleted ones too; owned. NULL: there is none. */
char *folder_experiment(struct mlflow_folder *self, const char *id);

/* ---- folder_registry.c ---- */

/* What cannot be read is reported and left out. */
void folder_models(struct mlflow_folder *self, json_t *models);
void folder_versions(struct mlflow_folder *self, json_t *versions);
void folder_logged_models(struct mlflow_folder *self,
                          const char *experiment_id,
                          json_t *models);

/* ---- folder_survey.c: as `survey` of struct mlflow_source_ops ---- */

enum err_code folder_survey(struct mlflow_source *source,
                            struct mlflow_survey *survey,
                            struct err *err);

#endif
