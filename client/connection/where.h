/* SPDX-License-Identifier: Apache-2.0 */
/* where.h – which home or coordinator a verb is about, and asking it.
 *
 * Looking reads a
 * home's store directly, also while it is being written, or asks the coordinator; both
 * give the same JSON. Steering always goes through the one process that writes. */
#ifndef CLIENT_CONNECTION_WHERE_H
#define CLIENT_CONNECTION_WHERE_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "base/strbuf.h"
#include "base/warn.h"
#include "coordinator/engine/event.h"
#include "core/tracking/endpoint.h"

#include <stdint.h>
#include <sys/types.h>

/* Borrowed from the command line and the environment. */
struct where {
    const char *connect; /* endpoint of a coordinator; NULL: home is used */
    const char *home;    /* never NULL */
    const char *key;     /* key file; NULL: no keys */
    warn_fn *warn;       /* NULL: warnings are dropped */
    /* Gets the sweeps that are submitted; NULL: they belong to the primary holder. */
    struct held_sweeps *held;
};

/* For commands that may create the home. Prints where it is if that is unexpected, and
 * refuses (ERR_STATE) to create a second one for a directory whose home is on another
 * host. */
enum err_code where_prepare_home(const struct where *where, struct err *err);

/* Carries out a request of core/requests.def. A query reads the home's store, or goes
 * to the coordinator. Any other request goes to the running coordinator, or else to its
 * offline handler; ERR_CLOSED if it has none. `out` may be NULL. */
enum err_code where_call(const struct where *where,
                         const char *verb,
                         const json_t *args,
                         json_t **out,
                         struct err *err);
/* The same with one string argument. */
enum err_code where_ask(const struct where *where,
                        const char *verb,
                        const char *arg,
                        const char *value,
                        json_t **out,
                        struct err *err);

/* Keeps the store or connection open for several queries. ERR_NOTFOUND when the home
 * holds no store. */
struct look;
enum err_code look_open(const struct where *where, struct look **out, struct err *err);
/* 32 digits that name the home; owned. */
enum err_code look_home_id(struct look *look, char **out, struct err *err);
/* An owned string that differs from this look's previous one if the store has changed,
 * or a coordinator has started or exited. */
enum err_code look_stamp(struct look *look, char **out, struct err *err);
/* From now on, a parameter whose spelling differs from its canonical text (1.0, 007) is
 * returned as that string. For output that people read or paste into a command. */
void look_keep_spelling(struct look *look);
/* One look-up of store_query. */
enum err_code look_query(struct look *look,
                         const char *verb,
                         const json_t *args,
                         json_t **out,
                         struct err *err);
/* The same with one argument, a text. */
enum err_code look_ask(struct look *look,
                       const char *verb,
                       const char *arg,
                       const char *value,
                       json_t **out,
                       struct err *err);
/* Asks what only reads of MLflow's interface (core/tracking/endpoints.def); `request`
 * is borrowed. Answers and errors are those of its REST interface. */
enum err_code look_track(struct look *look,
                         enum endpoint_id id,
                         json_t *request,
                         json_t **out,
                         struct err *err);
/* Appends the unparsed response to a query, or to a `track` request that only reads. */
enum err_code look_text(struct look *look,
                        const char *verb,
                        json_t *args,
                        struct strbuf *out,
                        struct err *err);
/* Has look_receive report each chunk. */
void look_on_received(struct look *look,
                      void (*fn)(void *ctx, size_t bytes),
                      void *ctx);
/* Writes an artifact's or a package's bytes to fd; ERR_CORRUPT when they are others. */
enum err_code
look_receive(struct look *look, const char *hash, int fd, struct err *err);
/* The same into a file, which is removed after an error. */
enum err_code look_download(struct look *look,
                            const char *hash,
                            const char *path,
                            mode_t mode,
                            struct err *err);
/* Whether some process holds the place, so that what it shows may change. */
bool look_is_held(const struct look *look);
/* NULL is fine. */
void look_close(struct look *look);
void look_cleanup(struct look **look);
#define AUTO_LOOK CLEANUP(look_cleanup)

struct client;
/* A connection to the process that holds the place; client_close. */
enum err_code
where_open_client(const struct where *where, struct client **out, struct err *err);

/* As where_call, for callers that need a running coordinator: ERR_CLOSED without one.
 */
enum err_code where_request(const struct where *where,
                            const char *verb,
                            const json_t *args,
                            json_t **out,
                            struct err *err);

/* Gives a sweep file to whoever holds the place, which has its project. */
enum err_code where_submit(const struct where *where,
                           const struct ev_submit *submit,
                           json_t **out,
                           struct err *err);

/* The arguments of that request. */
json_t *where_submit_args(const struct ev_submit *submit) MUST_USE;

/* Who would run the sweep (NULL: a new one), as the `guest` request describes it. NULL:
 * no coordinator is running. Empty if it does not say. */
json_t *where_service(const struct where *where, const char *sweep) MUST_USE;
/* Whether the sweep runs only if the caller brings an agent or a pool. */
bool where_needs_workers(const struct where *where, const char *sweep);

/* Pauses, resumes, stops or retries: through whoever holds the place, else the home
 * itself. *held_out (may be NULL) says whether the sweep runs without a further
 * command. */
enum err_code where_steer(const struct where *where,
                          const struct ev_steer *steer,
                          bool *held_out,
                          json_t **out,
                          struct err *err);

/* The engine reports logged runs and experiments as unknown sweeps. Replaces the
 * message of such an error if `ref` names one, and returns ERR_NOTFOUND. */
enum err_code
where_explain_not_found(const struct where *where, const char *ref, struct err *err);

/* Who runs this program; owned. */
char *where_user(void) MUST_USE;

/* Carries out what writes of MLflow's interface, in the name of who runs this program:
 * through whoever holds the place, else in the home itself. `request` is borrowed; *out
 * is never NULL on ERR_OK. */
enum err_code where_track(const struct where *where,
                          enum endpoint_id id,
                          json_t *request,
                          json_t **out,
                          struct err *err);

/* What the engine says of a sweep, or of its trial *trial when that is not NULL (see
 * coordinator/requests/explain.h): whoever holds the place is asked, else the home's
 * store is replayed. */
enum err_code where_explain(const struct where *where,
                            const char *sweep,
                            const uint32_t *trial,
                            json_t **out,
                            struct err *err);

/* ERR_NOTFOUND with a proposal when the home holds no store, ERR_DENIED when it is
 * another user's. With `connect`, there is nothing to check. */
enum err_code where_check_home(const struct where *where, struct err *err);

#endif
