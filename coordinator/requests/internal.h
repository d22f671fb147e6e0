/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of coordinator/requests/ use. */
#ifndef COORDINATOR_REQUESTS_INTERNAL_H
#define COORDINATOR_REQUESTS_INTERNAL_H

#include "base/base.h"
#include "base/json.h"
#include "coordinator/coordinator_internal.h"
#include "coordinator/engine/engine.h"
#include "coordinator/requests/requests.h"
#include "core/access/access.h"
#include "store/rights.h"

/* ---- request: one request of a client, as the handlers of requests.def receive it. */

/* All fields are borrowed for the call of the handler. */
struct request {
    struct coordinator *c;
    struct session *session;
    /* Not always the session's: HTTP clients share one, and so do an agent's trials. */
    const struct principal *who;
    uint64_t id;
    const char *verb;
    const char *args_text;
    struct str data;
    json_t *args; /* NULL if a pool thread parses them */
};

/* A handler replies, now or later. On an error it has done nothing, and its caller
 * replies. */
#define REQUEST(name, handler, ...)                                                    \
    enum err_code handler(const struct request *request, struct err *err);
#include "core/requests.def"

/* Replies now. */
void request_reply(const struct request *request, const json_t *value);

/* Counts the request as open until the engine replies. */
struct pending request_pending(const struct request *request);

/* ---- authorize.c: checks that the caller of a verb has the permissions that
 * requests.def declares. On the loop's thread. The errors are those of policy_check. */

/* Replaces the argument `sweep` by the id of the sweep that was checked. */
enum err_code
request_authorize(const struct request *request, enum verb_id id, struct err *err);

/* Checks what a submitted sweep file refers to: its experiment, parent run, model and
 * files, and whether it would run anything on the coordinator's machine. */
enum err_code request_authorize_submit(const struct request *request,
                                       const struct ev_submit *submit,
                                       struct err *err);

/* The same for the new file of a sweep, which keeps its experiment. Sets the limits of
 * a caller who is not the sweep's owner. */
enum err_code request_authorize_edit(const struct request *request,
                                     struct ev_steer *steer,
                                     struct err *err);

/* Sets the caller of a tracking request. The store's writer checks the object of a
 * write, and its readers hide what the caller may not read; this checks the rest. */
enum err_code request_authorize_op(const struct request *request,
                                   struct track_op *op,
                                   struct err *err);

struct home_caller request_caller(const struct request *request);

/* Whether the caller is the owner, an admin, or has a key that belongs to no user. */
bool request_is_operator(const struct request *request);

/* ---- hold.c ---- */

/* A holder's pools and notifications run programs as the home's owner. */
bool request_may_hold(const struct request *request);
/* Makes the caller one of the holders of a study, and returns its hold. */
struct hold *
request_hold_study(const struct request *request, uint32_t sweep, uint64_t client);

/* ---- control_audit.c: audit log entries for requests that the engine serves. */

/* Performs engine_step for a submit, steer, drain or pool. If it changed something,
 * returns a request for EP_AUDIT_APPEND, to be written together with the step's
 * records. Otherwise NULL. */
json_t *control_audit_step(struct engine *engine,
                           const struct event *event,
                           const struct principal *who,
                           struct effects *effects) MUST_USE;

/* ---- track_many.c: many tracking requests in one message, as `winnow import` sends
 * them. On the loop's thread. */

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
                               struct err *err);

/* ---- bulk.c and offline.c: changing several runs in a home without a coordinator. */

enum err_code
bulk_run_offline(const char *home, const json_t *args, json_t **out, struct err *err);
/* One transaction. Appends [code, text] to `outcomes` for each {"endpoint", "request"}.
 */
enum err_code offline_track_all(const char *home,
                                const json_t *requests,
                                json_t *outcomes,
                                struct err *err);

/* The sweep as an object of the policy. */
struct policy_target sweep_policy_target(const struct coordinator *c, uint32_t sweep);

#endif
