/* SPDX-License-Identifier: Apache-2.0 */
/* file_links.h – files of runs where pages link to them, named by fields of the query:
 *
 *   GET  /get-artifact?run_id=RUN&path=PATH
 *   GET  /model-versions/get-artifact?name=MODEL&version=N&path=PATH
 *   GET  …/mlflow/logged-models/ID/artifacts/files?artifact_file_path=PATH
 *   POST …/mlflow/upload-artifact?run_uuid=RUN&path=PATH
 *
 * MLflow's Python client uses none of them. */
#ifndef COORDINATOR_HTTP_FILE_LINKS_H
#define COORDINATOR_HTTP_FILE_LINKS_H

#include "http/server.h"

struct http_thread;

bool file_links_has_route(const char *method, const char *path);
/* Whether the request brings a file as its body. */
bool file_links_brings(const struct http_request *request);
/* Answers it, now or later. */
void file_links_handle(struct http_thread *http, struct http_request *request);

#endif
