/* SPDX-License-Identifier: Apache-2.0 */
/* ask_tell_internal.h – what the files of `winnow ask-tell` share. */
#ifndef CLIENT_ASK_TELL_ASK_TELL_INTERNAL_H
#define CLIENT_ASK_TELL_ASK_TELL_INTERNAL_H

#include "base/json.h"
#include "base/map.h"
#include "base/vec.h"
#include "client/ask_tell/ask_tell.h"
#include "coordinator/engine/engine.h"
#include "core/suggest/suggest_value.h"

/* A trial that was handed out and not told. */
struct open_trial {
    struct attempt_key key;
    const struct sweep_spec *spec; /* the revision that `x` belongs to; borrowed */
    double *x;                     /* its assigned point; owned */
    struct taken_params taken;
    int64_t start_ms;
    uint64_t seq;               /* last entry reported */
    struct metric_names *names; /* of its metrics, with their numbers of points */
    bool reported;              /* the objective, at least once */
    uint64_t told; /* bits of the results that were, see reported_values.h */
    int64_t step;  /* of the latest of these */
    double value;
    bool stop;   /* the engine wants it to end … */
    char *cause; /* … for this reason; owned */
};

struct ask_tell {
    warn_fn *warn;
    struct store *store; /* NULL: in memory */
    struct engine *engine;
    struct effects effects;       /* asked for by the request under way */
    VEC(struct record *) records; /* not on disk yet, owned */
    uint32_t sweep;
    const struct sweep_spec
        *spec;           /* when it was opened; an open space may have grown */
    struct map_u64 open; /* trial → struct open_trial */
    char *status;        /* of the response to the submission */
    char *sweep_id;
    bool suggest_warned;
    /* what the last steps led to: */
    struct open_trial *assigned;
    enum err_code reply_code;
    char *reply;
};

/* ---- ask_tell.c ---- */

/* Gives the engine one event and carries out all that follows from it. */
void ask_tell_drive(struct ask_tell *study, struct event event);
void open_trial_destroy(struct open_trial *trial);

/* ---- request_parse.c ---- */

/* Parses JSON, and also accepts bare NaN and Infinity. */
enum err_code
ask_tell_parse(const char *line, size_t len, json_t **out, struct err *err) MUST_USE;

/* ---- trial_requests.c ---- */

/* Handles a request about an open trial. Appends a response only on success. */
typedef enum err_code trial_request_fn(struct ask_tell *study,
                                       struct open_trial *trial,
                                       const json_t *request,
                                       struct strbuf *answers,
                                       struct err *err);
trial_request_fn ask_tell_on_report, ask_tell_on_tell, ask_tell_on_suggest,
    ask_tell_on_release;

#endif
