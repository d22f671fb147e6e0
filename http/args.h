/* SPDX-License-Identifier: Apache-2.0 */
/* args.h – what a request says, in forms that several servers need: its fields as one
 * JSON object, and the name and token it shows. */
#ifndef HTTP_ARGS_H
#define HTTP_ARGS_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "base/str.h"

struct http_request;

/* The query of a GET (a field given several times is a list), else the body's members;
 * without a body there are none. ERR_INVALID when it is no JSON object, or, but for a
 * GET, said to be something else than JSON. New reference. */
enum err_code http_args(struct http_request *request, json_t **out, struct err *err);

/* The same with what is left of the body, when a part was read by other means. */
enum err_code http_args_of(struct http_request *request,
                           struct str body,
                           json_t **out,
                           struct err *err);

/* The token behind `Authorization: Bearer`, or the password behind `Basic`, both as
 * MLflow's clients send them. The page sends X-Winnow-Token instead, because a proxy's
 * login may need `Authorization` or remove it. Owned; NULL: none. */
char *http_token(struct http_request *request) MUST_USE;
/* The name that stands before that password: whom the client says it is. Owned; NULL:
 * it says nothing, or nothing sensible. */
char *http_user(struct http_request *request) MUST_USE;

/* Compares in a time that does not tell where they differ. */
bool http_token_eq(const char *a, const char *b);

#endif
