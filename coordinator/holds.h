/* SPDX-License-Identifier: Apache-2.0 */
/* holds.h – the commands that hold sweeps, and the life of a coordinator on demand.
 * struct ev_hold has the rules, and requests/hold.c the requests. */
#ifndef COORDINATOR_HOLDS_H
#define COORDINATOR_HOLDS_H

#include <uv.h>

#include "base/json.h"
#include "coordinator/coordinator.h"

struct session;

/* One connection of a command. */
struct hold {
    uint64_t peer;
    uint64_t holder;
    char *name;                  /* of that holder; NULL: not known */
    struct pool_setting setting; /* borrows from the next two */
    json_t *strings;
    char *shell;
    json_t *sweeps;      /* the ids that its last request named */
    json_t *cells;       /* of a matrix among them, as {id: true}; NULL: all */
    json_t *warnings;    /* not sent yet: {"line", "text"?} */
    json_t *tasks;       /* not acknowledged; NULL: the command takes none */
    int64_t tasks_taken; /* acknowledged */
    VEC(struct pool_call *) calls; /* not answered */
    bool is_waiting;               /* for the response to … */
    uint64_t request;              /* … this request */
    struct mono heard;
    uint64_t quota_bytes; /* the command's --artifact-quota; 0: none */
};

struct holds {
    VEC(struct hold *) list;
    bool is_on_demand;
    int marks;           /* see store_marks */
    struct hold own;     /* only the setting, and warnings for the first command */
    struct mono idle_at; /* from then on it is unneeded without a hold */
    struct mono closing_since;
    struct mono checked_at; /* for silent commands */
    struct err farewell;    /* what clients are sent when it closes */
    uv_timer_t timer;
};

/* Call before the engine starts. */
void holds_open(struct coordinator *c,
                const struct coordinator_config *config,
                int marks);
void holds_started(struct coordinator *c);
/* After the timer has been closed, or without holds_open. */
void holds_fini(struct coordinator *c);

/* NULL: that connection has none. */
struct hold *holds_find(const struct coordinator *c, uint64_t peer);
/* Steps the engine, and creates the session's hold if necessary. */
struct hold *holds_take(struct coordinator *c,
                        const struct session *session,
                        const struct ev_hold *ev);
/* Does nothing if that connection has no hold. */
void holds_end(struct coordinator *c, uint64_t peer);
/* Makes the owner of a coordinator on demand close it. */
void holds_give_up_home(struct coordinator *c);
/* While a coordinator on demand closes: true for a moment if a client on another
 * machine is still connected. ZeroMQ drops a response that is unread at a disconnect.
 */
bool holds_await_clients(const struct coordinator *c);
void holds_fail(struct coordinator *c, const struct err *err);

/* The smaller of the command's quota and the coordinator's; 0: none. */
uint64_t holds_quota(const struct coordinator *c, const struct hold *hold);
/* See uploads_config. `ctx` is the coordinator. */
json_t *holds_quotas(void *ctx, uint64_t *others_out) MUST_USE;

/* For FX_HELD. */
void holds_publish(const struct coordinator *c, const struct fx_held *held);
/* Responds to the waiting requests of that holder; NULL: of all. */
void holds_respond(struct coordinator *c, const uint64_t *holder);
/* Borrowed; NULL: no command is the primary holder. */
const char *holds_primary_name(const struct coordinator *c);
/* The one whose programs and notifications serve that holder; `own` if there is none.
 */
struct hold *holds_acting_for(struct coordinator *c, uint64_t holder);
/* Copies the fields of the setting from those of an `attach` request. */
void hold_set_strings(struct hold *hold, json_t *strings_taken);
/* Moves its warnings to the response: "warnings" has lines of the log, and
 * "warning_texts" the sentence to print instead of each, or "". "notices" has the
 * sentences of coordinator_notice. */
void hold_put_warnings(struct hold *hold, json_t *response);

/* ---- requests/hold.c ---- */

/* Sends the state of the hold's sweeps and pools, once that is on disk. */
void hold_respond(struct coordinator *c, struct hold *hold);

#endif
