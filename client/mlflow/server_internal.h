/* SPDX-License-Identifier: Apache-2.0 */
/* server_internal.h – what the files that read MLflow's servers share. */
#ifndef CLIENT_MLFLOW_SERVER_INTERNAL_H
#define CLIENT_MLFLOW_SERVER_INTERNAL_H

#include "client/mlflow/internal.h"
#include "client/mlflow/source_internal.h"

#define MLFLOW_API "/api/2.0/mlflow/"

struct mlflow_server {
    struct mlflow_source source; /* first */
    struct rest *rest;
    bool no_bulk; /* it does not tell the histories of many runs at once */
};

/* A question for the path, with the request's texts as its query; lists of texts are
 * repeated. Owned. */
struct rest_request server_get(const char *path, const json_t *request);
/* The same with the request as a JSON body. */
struct rest_request server_post(const char *path, const json_t *request);
/* "next_page_token" of an answer; NULL: it was the last page. */
const char *server_next_token(const json_t *page);

/* ---- server_points.c: as `points` of struct mlflow_source_ops ---- */

enum err_code server_points(struct mlflow_source *source,
                            const struct mlflow_metric *metrics,
                            size_t len,
                            mlflow_points_fn fn,
                            void *ctx,
                            struct err *err);

/* ---- server_survey.c: as `survey` of struct mlflow_source_ops ---- */

enum err_code server_survey(struct mlflow_source *source,
                            struct mlflow_survey *survey,
                            struct err *err);

#endif
