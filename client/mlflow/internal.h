/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of client/mlflow/ use. */
#ifndef CLIENT_MLFLOW_INTERNAL_H
#define CLIENT_MLFLOW_INTERNAL_H

#include "base/base.h"
#include "base/json.h"
#include "client/mlflow/source_internal.h"
#include "client/postgres/postgres.h"
#include "store/stmt.h"

/* ---- shared: shared by the files that read MLflow's database. */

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
                               struct err *err);
/* What the import needs of a database on PostgreSQL. */
enum postgres_column_use mlflow_db_column_use(const char *table, const char *column);

/* ---- rest.c: sends batches of HTTP requests to an MLflow server. Blocking; one
 * thread. */

/* Requests of one call; they share connections and run concurrently. */
#define REST_REQUESTS_MAX 256

struct rest;

struct rest_request {
    char *path;    /* behind the server's URL, with its query; owned */
    char *body;    /* JSON to be posted; NULL: GET; owned */
    bool no_retry; /* an error response is expected */
};
void rest_request_fini(struct rest_request *request);

/* A client for the server at `url`, with credentials from MLflow's environment
 * variables. Sends nothing yet. ERR_NOTFOUND: libcurl is missing. */
enum err_code rest_open(const char *url, struct rest **out, struct err *err);
/* NULL is fine. */
void rest_close(struct rest *rest);

/* Sends up to REST_REQUESTS_MAX requests. A response may have `bytes_max` bytes (0: the
 * limit for JSON), and is available until the next call. ERR_CLOSED: the server cannot
 * be reached. */
enum err_code rest_send(struct rest *rest,
                        const struct rest_request *requests,
                        size_t len,
                        uint64_t bytes_max,
                        struct err *err);

/* The HTTP status of response `at`. */
unsigned rest_status(const struct rest *rest, size_t at);
/* Whether response `at` is an error whose body contains the text. */
bool rest_error_contains(const struct rest *rest, size_t at, const char *text);

/* Response `at` as JSON (a new reference), or its error with the server's message:
 * ERR_NOTFOUND, ERR_DENIED, ERR_INVALID. */
enum err_code rest_json(struct rest *rest, size_t at, json_t **out, struct err *err);
/* The same with its bytes as an open file. */
enum err_code rest_file(struct rest *rest, size_t at, int *fd_out, struct err *err);

#endif
