/* SPDX-License-Identifier: Apache-2.0 */
/* db_internal.h – shared by the files that read MLflow's database. */
#ifndef CLIENT_MLFLOW_DB_INTERNAL_H
#define CLIENT_MLFLOW_DB_INTERNAL_H

#include "client/mlflow/source_internal.h"
#include "store/stmt.h"

struct mlflow_db {
    struct mlflow_source source; /* first */
    struct db db;
    struct mlflow_roots roots;
    struct stmt run, latest, points; /* prepared once */
};

/* Whether there is such a table, with that column unless it is NULL. Views do not
 * count, because they can run arbitrary queries. */
bool mlflow_db_has(struct mlflow_db *self, const char *table, const char *column);

/* As `survey` of struct mlflow_source_ops. */
enum err_code mlflow_db_survey(struct mlflow_source *source,
                               struct mlflow_survey *survey,
                               struct err *err) MUST_USE;

#endif
