/* SPDX-License-Identifier: Apache-2.0 */
/* rest.h – asks an HTTP server many things at once, by the program curl: linking its
 * library would cost every start of winnow. Secrets and URLs go to its standard input,
 * never to a command line. Blocking; one thread. */
#ifndef MLFLOW_REST_H
#define MLFLOW_REST_H

#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"

/* Questions of one call; they share connections and go side by side. */
#define CURL_QUESTIONS_MAX 256

struct curl;

struct curl_question {
    char *path; /* behind the server's URL, with its query; owned */
    char *body; /* JSON to be posted; NULL: GET; owned */
};
void curl_question_fini(struct curl_question *question);

/* The server at `url`; who asks is in MLflow's variables of the environment. Nothing is
 * asked yet. ERR_NOTFOUND: there is no program curl. */
enum err_code curl_open(const char *url, struct curl **out, struct err *err) MUST_USE;
/* NULL is fine. */
void curl_close(struct curl *curl);

/* Asks up to CURL_QUESTIONS_MAX questions. An answer may have so many bytes (0: as many
 * as the largest JSON that is read). What came of each is asked for below, until the
 * next call. ERR_CLOSED: nobody answers there. */
enum err_code curl_ask(struct curl *curl,
                       const struct curl_question *questions,
                       size_t len,
                       uint64_t bytes_max,
                       struct err *err) MUST_USE;

/* Answer `at` as JSON (a new reference), or the error that it is, in the server's
 * words: ERR_NOTFOUND, ERR_DENIED, ERR_INVALID. */
enum err_code
curl_json(struct curl *curl, size_t at, json_t **out, struct err *err) MUST_USE;
/* The same with its bytes as an open file. */
enum err_code
curl_file(struct curl *curl, size_t at, int *fd_out, struct err *err) MUST_USE;

/* Appends text as it stands in a query. */
void curl_escape(const char *text, struct strbuf *out);

#endif
