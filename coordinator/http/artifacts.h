/* SPDX-License-Identifier: Apache-2.0 */
/* artifacts.h – files of runs over HTTP, as MLflow's clients bring and fetch them:
 *
 *   …/mlflow-artifacts/artifacts/EXPERIMENT/RUN/artifacts/PATH   GET, PUT, DELETE
 *   …/mlflow-artifacts/artifacts?path=EXPERIMENT/RUN/artifacts   GET: a list
 *
 * Bodies go through files, never through memory. */
#ifndef COORDINATOR_HTTP_ARTIFACTS_H
#define COORDINATOR_HTTP_ARTIFACTS_H

#include "base/compiler.h"
#include "base/json.h"
#include "core/tracking/endpoint.h"
#include "http/server.h"

struct blob_hash;
struct http_thread;

/* The folder where bodies arrive, made anew; mem_free. */
char *artifacts_incoming(const char *home) MUST_USE;

/* Whether the request is about the bytes or names of files. */
bool artifacts_is_asked(const struct http_request *request);
/* Where the body of such a request goes; answers at once if it has no room. */
void artifacts_begin(struct http_thread *http,
                     struct http_request *request,
                     struct http_body_plan *plan);
/* Answers with the bytes of the file that the endpoint finds by these fields; `path` is
 * one of them. */
void artifacts_send(struct http_thread *http,
                    struct http_request *request,
                    enum endpoint_id finds,
                    json_t *fields);
/* Responds with an open file, which it may take; -1: the content is missing. */
void artifacts_send_fd(struct http_thread *http,
                       uint64_t id,
                       const char *name,
                       const struct blob_hash *hash,
                       int *fd);
/* Keeps the request's body as the file {run_id, path}, then answers. */
void artifacts_receive(struct http_thread *http,
                       struct http_request *request,
                       const json_t *fields);
/* Answers it, now or later. */
void artifacts_handle(struct http_thread *http, struct http_request *request);

#endif
