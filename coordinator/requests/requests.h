/* SPDX-License-Identifier: Apache-2.0 */
/* requests.h – handles clients' requests. */
#ifndef COORDINATOR_REQUESTS_REQUESTS_H
#define COORDINATOR_REQUESTS_REQUESTS_H

#include "base/base.h"
#include "base/json_reader.h"
#include "coordinator/engine/sweep_scope.h"
#include "coordinator/requests/origin.h"
#include "core/access/access.h"
#include "core/ids.h"

/* ---- model_registration.c: registers a sweep's best model through the same write path
 * as client requests. Runs on the loop's thread. */

struct coordinator;
struct fx_register;
struct registered;

void model_registration_start(struct coordinator *c, const struct fx_register *fx);
/* Passes an inbox item to the engine. */
void model_registration_step(struct coordinator *c,
                             const struct registered *registered);
void registered_destroy(struct registered *registered);

/* ---- removals.c: removes runs permanently while the coordinator is running, one
 * removal at a time. */

struct removal;

/* {"run": ID} or {"experiment": ID}, for a command line that has the home alone too.
 * Owned; NULL after an error of the reader. */
struct removal *removal_read(const char *verb, struct json_reader *r);
/* The response to the removal request; owned. */
char *removal_print(const struct removal *removal);

/* Takes the removal; the answer goes to the peer once it is done. ERR_AGAIN: another is
 * under way. */
enum err_code removals_add(struct coordinator *c,
                           struct removal *removal,
                           uint64_t peer,
                           uint64_t id,
                           struct err *err);
/* If the removal waits for a batch that has no space, gives that the whole reserve. */
void removals_unblock(const struct coordinator *c);
/* What goes with the batch that is about to be written; NULL: nothing. */
struct removal *removals_seal(struct coordinator *c);
void removals_committed(struct coordinator *c);

/* ---- requests.c: the requests that a coordinator accepts: a verb and JSON arguments.
 *
 *   ping     {} → {"home_id", "agents": connected, "attempts": live, "on_demand"?:
 *            a command started it, "listen"?: TCP endpoint, "keys"?: required,
 *            "commits": completed since it started}
 *   version  {} → {"program", "protocol": "1.1"}
 *   submit   {"text": the sweep file, "source"?: its name for messages, "directory":
 *            its absolute directory, "mlproject"?: the MLproject file, "new"?: bool,
 *            "project"?: hash of a package in HOME/blobs, "tags"?: {NAME: string} for
 *            the sweep's run (the file's come first), "imports"?, "imports_error"?:
 *            see struct ev_submit}; "project_changed": true in the response means
 *            that the sweep continues with a different package
 *   gc       {"dry_run"?: bool}   removes packages that no sweep references
 *   blob     {"hash", "size", "offset"?} and data: see coordinator/files/packages.h
 *   pause, resume  {"sweep": REF, "cause"?}
 *   stop     {"sweep": REF, "cause"?, "drain"?: bool}
 *   enqueue  {"sweep": REF, "cause"?, "points": [{NAME: VALUE, …}, …]}
 *   import   {"sweep": REF, "cause"?, "points": [{"params": {…}, "value", "state"?,
 *            "step"?}, …]} → the counts imported, outside, no_value
 *   retry    {"sweep": REF, "cause"?, "trials"?: [[first, last], …],
 *            "states"?: ["failed", …], "where"?: expression, "dry_run"?: bool}
 *   reproduce  {"sweep": REF, "trial": number}   as `submit` of a new sweep with that
 *            one point, the file and the package that the trial had
 *   edit     {"sweep": REF, "text": the whole new file, "source"?, "mlproject"?:
 *            (absent: unchanged), "project"?, "tags"?: as in submit, "revision"?: the
 *            one that the text is based on, "resume"?: bool, "dry_run"?: bool}
 *   drain    {"agent": its id or a prefix of it, "undo"?: bool, "cause"?}
 *            → {"agent", "drained", "running": attempts left to finish there}
 *   waiting  {}   why sweeps wait, by their ids
 *   explain  {"sweep": REF, "trial"?: number}   see coordinator/requests/explain.h
 *   track    {"endpoint": its name in core/tracking/endpoints.def, "request": {…},
 *            "user"?: the caller, for the record} → as from MLflow's server
 *   track_many  {"requests": [as in track, …]}   see coordinator/requests/track_many.c
 *   agents, gauges  {}   see coordinator/requests/look.h
 *   artifact_bytes  {"hash", "offset", "limit"?}   see artifact_files.h
 *   ls show revisions trials best runs metrics log artifacts progress resolve history
 *   events search search_trials names   the queries of store/store.h
 *
 * The response to submit and to the control requests is sent after the commit: {"id":
 * run id of the sweep, "name", "status", "state"}. The status is "created", "resumed"
 * or "finished" for submit, else "ok" ("dry run" for such a retry). A retry also
 * returns "retried", a count, and "trials", their numbers. Unknown keys are errors.
 * Beyond REQUESTS_PER_CLIENT_MAX open requests, a client gets ERR_AGAIN. */

struct principal;
struct session;

/* Open requests of one client: a pipeline, not a flood. */
#define REQUESTS_PER_CLIENT_MAX 64
/* Look-ups waiting for a reader, of all clients together. */
#define REQUESTS_QUERIES_MAX 1024
/* Readers working at once; they share the cores with the engine and the writer. */
#define REQUESTS_READERS 2
/* One answer; a million trials as JSON would pass it and must be asked for in pages. */
#define REQUESTS_ANSWER_BYTES_MAX ((size_t)256 * 1024 * 1024)

/* Packages waiting to be written, of all clients together; each piece takes memory. */
#define REQUESTS_PIECES_MAX 16

/* One Request of a client; all borrowed. */
struct request_words {
    const char *verb, *args; /* NULL when absent */
    struct str data;
    const struct principal *who;
};

/* It is answered through replies.h, now or later. */
void requests_handle(struct coordinator *c,
                     struct session *session,
                     uint64_t id,
                     struct request_words words);

/* ---- steer_args.c: the arguments of the requests that control a sweep. */

/* The event borrows from the JSON arguments and from the other fields. */
struct steer_args {
    struct ev_steer event;
    struct trial_range ranges[RETRY_RANGES_MAX];
    uint32_t numbers[RUNS_MAX];
    char *points;
    struct origin_args origin;
};
void steer_args_fini(struct steer_args *args);
#define AUTO_STEER_ARGS CLEANUP(steer_args_fini)

/* `name` is that of a request with the handler on_steer. *out must be zeroed. */
void steer_args_read(struct json_reader *r,
                     const char *name,
                     const struct home_caller *caller,
                     struct steer_args *out);

const char *steer_request_name(enum steer_verb verb);
json_t *steer_args_write(const struct ev_steer *steer) MUST_USE;

/* ---- study.c: one request of `winnow ask-tell`, for a sweep that was submitted with
 * "study": true. The request's data is the line; without one, it only keeps the
 * session.
 *
 *   study  {"sweep", "client", "open", "leave"?: release all trials,
 *          "alone"?: the trials of clients that have disconnected are free}
 *          {"response", "open", "warning"?}, after the commit
 *
 * See study_session_create for "client" and "open". */

/* The connection has closed. If that was over TCP, its trials wait for one lease. */
void study_disconnect(struct coordinator *c, struct session *session);

/* ---- sweep_scope.c: applies the policy to the engine's sweeps. On the main loop. */

/* Borrows from `who`. */
struct sweep_scope sweep_scope_of(const struct coordinator *c,
                                  const struct principal *who) MUST_USE;

struct found_sweep {
    uint32_t key;
    struct run_id id;
    const char *owner; /* NULL: the home's; borrowed from the engine */
    int64_t experiment;
};

/* Resolves an id, a prefix, a name or `last` among the sweeps that `who` may read, own
 * ones first. ERR_NOTFOUND: there is none. */
enum err_code sweep_scope_find(const struct coordinator *c,
                               const struct principal *who,
                               const char *ref,
                               struct found_sweep *out,
                               struct err *err);

/* ---- verbs.c: the rows of core/requests.def. */

enum verb_id {
#define REQUEST(name, ...) VERB_##name,
#include "core/requests.def"
    VERB_NR
};

/* What a verb's action applies to. */
enum verb_object {
    VERB_ON_HOME,
    VERB_ON_VISIBLE,          /* the home; the response omits what is hidden */
    VERB_ON_ENDPOINTS,        /* the home; its tracking requests have their own rows */
    VERB_ON_SWEEP,            /* the argument `sweep` */
    VERB_ON_CONTROLLED_SWEEP, /* likewise, and it needs MAY_CONTROL too */
    VERB_ON_SWEEP_FILE,       /* the experiment that the argument `text` names */
    VERB_ON_RUN /* the argument `run`; without it, MAY_OPERATE is needed */
};

/* The path is below V1_PREFIX. Words in braces become arguments of that name. */
struct verb_route {
    const char *method;
    const char *path;
    const char *summary; /* for the OpenAPI description */
};
#define VERB_ROUTES_MAX 3

struct request_row {
    const char *name;
    enum policy_action action;
    enum verb_object object;
    bool is_slow; /* its response may take minutes */
    bool is_query;
    bool is_streamed; /* over HTTP, because the response may be a list of any length */
    const char *fields; /* for the OpenAPI description, separated by spaces; or NULL */
    struct verb_route routes[VERB_ROUTES_MAX + 1]; /* up to one without a path */
};

const struct request_row *verb_get(enum verb_id id);

/* ERR_UNSUPPORTED: there is no such verb. */
enum err_code verb_find(const char *name, enum verb_id *id_out, struct err *err);
/* For a name that must be in the table. */
enum verb_id verb_id_of(const char *name);

#endif
