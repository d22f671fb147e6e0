/* SPDX-License-Identifier: Apache-2.0 */
/* track_many.h – many tracking requests in one message, as `winnow import` sends them.
 * On the loop's thread. */
#ifndef COORDINATOR_REQUESTS_TRACK_MANY_H
#define COORDINATOR_REQUESTS_TRACK_MANY_H

#include "base/err.h"
#include "base/json.h"

struct request;

/* Makes the response of the requests and their outcomes; new reference. */
typedef json_t *(*track_many_summary_fn)(const json_t *requests,
                                         const json_t *outcomes);

/* Carries out each of `requests` ({"endpoint", "request"}, all writing; borrowed) in
 * their order. The request is answered once, when all are on disk: with
 * an array that has [code, answer or words] for each, or with its summary unless that
 * is NULL. Refused for agents, whose trials speak through them. */
enum err_code track_many_start(const struct request *request,
                               const json_t *requests,
                               track_many_summary_fn summary,
                               struct err *err) MUST_USE;

#endif
