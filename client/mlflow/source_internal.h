/* SPDX-License-Identifier: Apache-2.0 */
/* source_internal.h – what the readers of MLflow's stores share. Not for others. */
#ifndef CLIENT_MLFLOW_SOURCE_INTERNAL_H
#define CLIENT_MLFLOW_SOURCE_INTERNAL_H

#include "client/mlflow/source.h"

#include "base/sys/dir.h"

void mlflow_report(const struct mlflow_source *source,
                   const char *what,
                   const char *why);

/* ---- objects ---- */

struct mlflow_pager {
    mlflow_page_fn fn;
    void *ctx;
};
/* Hands on the objects in pages; none: nothing is called. */
enum err_code
mlflow_pages(const struct mlflow_pager *pager, json_t *objects, struct err *err);

/* Where object[name] is a number from 1 to len, also as text, it becomes its name. */
void mlflow_name_number(json_t *object,
                        const char *name,
                        const char *const *names,
                        size_t len);
/* The same for the "status" of a logged model. */
void mlflow_name_model_status(json_t *info);

/* Appends {"key", "value", "timestamp", "step"}; left out when the key is no text. */
void mlflow_push_metric(json_t *metrics,
                        const char *key,
                        const struct history_point *point);

/* ---- files on this machine: local_files.c ---- */

/* "folder/name"; in "" just the name. Owned. */
char *mlflow_path_below(const char *folder, const char *name) MUST_USE;
/* Opens a directory below the open directory `root` ("": root itself). */
struct dir mlflow_open_dir(int root, const char *path) MUST_USE;

/* Folders in which MLflow's files may lie. Owned. */
struct mlflow_roots {
    char *given; /* by the user; NULL: none */
    char *store; /* the folder of the store itself */
};
/* Those of a store in a file or a folder. */
struct mlflow_roots mlflow_roots_beside(const struct mlflow_config *config);
void mlflow_roots_fini(struct mlflow_roots *roots);

/* As `files` of struct mlflow_source_ops. */
enum err_code mlflow_local_files(struct mlflow_source *source,
                                 const struct mlflow_roots *roots,
                                 const struct mlflow_holder *holders,
                                 size_t len,
                                 const struct mlflow_files_fns *fns,
                                 struct err *err);

/* ---- the readers ---- */

/* `url` is that of a PostgreSQL database; NULL: `place` is an SQLite file. */
enum err_code mlflow_open_db(const struct mlflow_config *config,
                             const char *url,
                             struct mlflow_source **out,
                             struct err *err);
enum err_code mlflow_open_folder(const struct mlflow_config *config,
                                 struct mlflow_source **out,
                                 struct err *err);
enum err_code mlflow_open_server(const struct mlflow_config *config,
                                 struct mlflow_source **out,
                                 struct err *err);

#endif
