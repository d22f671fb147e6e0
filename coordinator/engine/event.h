/* SPDX-License-Identifier: Apache-2.0 */
/* event.h – everything that can happen to the engine. Time comes with the event.
 *
 * Strings and arrays are borrowed for the call of engine_step. Nothing in an event is
 * trusted except what the shell itself filled in (kind, times, peer, token, user).
 */
#ifndef COORDINATOR_ENGINE_EVENT_H
#define COORDINATOR_ENGINE_EVENT_H

#include <stddef.h>
#include <stdint.h>

#include "base/times.h"
#include "coordinator/engine/sweep_scope.h"
#include "coordinator/pool/pool.h"
#include "core/ids.h"
#include "core/message.h"
#include "core/record.h"
#include "core/report.h"
#include "core/states.h"

enum event_kind {
    EV_START, /* replay is over: reconcile and begin */
    EV_TICK,  /* engine_deadline has come */
    EV_HELLO, /* agent messages: see winnow.proto for their meaning */
    EV_REPORT,
    EV_LOG,
    EV_HEARTBEAT,
    EV_BYE,
    EV_PEER_LOST, /* the transport lost the connection; the lease goes on */
    EV_POSTED,    /* a client logs points for a trial */
    EV_KEPT,      /* checkpoints that an agent has on its disk */
    EV_WANT,      /* an agent that works on demand wants more attempts */
    EV_CLAIM,     /* it wants one interrupted trial */
    EV_CLOCK,     /* its client says how much of `budget.time` is used */
    EV_SUGGESTED, /* a sampler's answer to FX_SUGGEST */
    EV_SUBMIT,
    EV_STEER,
    EV_HOLD,       /* a command holds sweeps, until EV_PEER_LOST */
    EV_DRAIN,      /* a user says whether an agent gets new work */
    EV_POOL,       /* a user changes a pool of jobs */
    EV_POOL_SAID,  /* what FX_POOL came to */
    EV_REGISTERED, /* what FX_REGISTER came to */
    EV_FILES,      /* a trial's large files are stored, or lack space */
    EV_SHUTDOWN,   /* nothing new starts; FX_DRAINED when nothing runs any more */
    EV_COLLECTING, /* peer passes on reports and logs that agents left in a shared
 directory, and nothing may be assigned; or it has finished */
    EV_DISK,       /* the store is full (nothing may be assigned) or has space again */
    EV_KIND_NR
};

/* Answered with FX_REPLY: ERR_OK when the points are on disk among those of the trial's
 * attempt, ERR_NOTFOUND when no program runs that they could belong to, ERR_AGAIN when
 * it cannot be said whether its agent has them. */
struct ev_posted {
    struct run_id run_id;     /* of the trial */
    struct rec_points points; /* first_seq and fenced are not read */
};

struct ev_suggested {
    uint32_t sweep;
    uint32_t first;   /* number of the first suggested trial */
    uint64_t history; /* rows the sampler knew of: fx_suggest.history_len */
    struct budget_progress progress; /* likewise */
    size_t len;                      /* points given; may be fewer than asked */
    const double *x;                 /* len rows of the space's length */
    const uint64_t *cursor;          /* sampler's cursor after each point */
    bool exhausted;                  /* there are no more points than these */
    const char *error;               /* NULL, or why no point could be found */
};

struct ev_files {
    uint32_t sweep, trial;
    uint64_t run;
    uint64_t shortage;   /* bytes that are missing to store them */
    const char *refusal; /* why they stay where they are; NULL: they do not */
    /* Once they are stored: */
    uint64_t bytes;
    uint64_t kept_bytes; /* the part under `keep_files` */
    uint64_t disk_free, quota_free;
    bool is_on_home_disk; /* the trial wrote them there */
};

struct ev_registered {
    uint32_t sweep, trial; /* as in fx_register */
    int64_t version;       /* of the model; 0: there is none … */
    const char *why;       /* … because of this */
};

/* Where a sweep's program comes from, as found when its file was given. */
struct origin {
    const char *package;         /* hash of the project's package; NULL: none */
    const struct rec_note *tags; /* for the sweep's run; those of its file come first */
    size_t tags_len;
};

struct ev_submit {
    struct run_id run_id; /* random, from the shell; used if a new sweep is made */
    const char *text;     /* the sweep file */
    size_t text_len;
    const char *source;    /* its name, for messages */
    const char *mlproject; /* the project's MLproject file, NULL: none */
    const char *directory; /* absolute folder of the sweep file */
    bool force_new;        /* --new */
    bool edits;            /* the sweep of that name, if it is interrupted or paused */
    bool continues;        /* that sweep even if it has ended, if an edit allows it */
    /* Who is to hold the sweep, see struct ev_hold. With neither, the primary holder.
     */
    bool reserve;          /* the holder whose name is the sweep's id … */
    uint64_t holder;       /* … or this one */
    bool command_optional; /* ask-tell: no command, project or bound needed */
    struct origin origin;
    const char *user;                /* name of the key of who submits it; NULL: none */
    const struct sweep_scope *scope; /* of that user; NULL: the home's owner's */
    /* What `import` of the file names, needed only if a new sweep is made: a JSON array
     * as for STEER_IMPORT, or why it could not be read. Both may be NULL. */
    const char *imports;
    const char *imports_error;
    /* For a cell of a matrix; see core/matrix_tags.h. */
    const char
        *cell; /* id of the sweep to continue; NULL: the newest of its TAG_CELL */
    bool only_relabels; /* that sweep keeps its file, state and holder */
};

enum steer_verb {
    STEER_PAUSE,
    STEER_RESUME,
    STEER_STOP,
    STEER_RETRY,
    STEER_ENQUEUE,
    STEER_IMPORT,
    STEER_EDIT,
    STEER_PROJECT,   /* a sweep that began without a package gets one */
    STEER_REPRODUCE, /* a trial once more, as a sweep of its own */
    STEER_CONFIRM,   /* the best trials run again */
    STEER_EXCLUDE,   /* results are ignored, or count again */
    STEER_VERB_NR
};

struct trial_range {
    uint32_t first, last; /* both included */
};

/* Which trials STEER_RETRY and STEER_EXCLUDE apply to. */
struct steer_trials {
    const struct trial_range *ranges;
    size_t ranges_len; /* 0: all that the verb can apply to */
    unsigned states;   /* of STEER_RETRY; bits 1 << enum trial_state: failed, cancelled;
                          0: failed, and cancelled too when trials are named */
    const char *where; /* expression, see trial_filter.h; NULL: none */
    bool dry_run;      /* only say which */
    bool clean;        /* of STEER_RETRY: without their checkpoints */
};

struct steer_exclude {
    bool undo;
    const char *reason; /* NULL: none */
};

/* Which trials STEER_CONFIRM runs again. */
struct steer_confirm {
    const uint32_t *trials; /* these, if any … */
    size_t trials_len;
    uint32_t best; /* … else so many, the best first … */
    uint32_t runs; /* … until each has so many runs besides its own */
};

/* The sweep's new file, for STEER_EDIT. */
struct steer_edit {
    const char *text;      /* the whole file */
    const char *source;    /* its name, for messages */
    const char *mlproject; /* NULL: the MLproject file stays as it is */
    uint32_t revision;     /* the text was made from this one; 0: not said */
    bool resume;           /* a sweep that is paused, stopped or failed runs again */
    bool dry_run;          /* only say what would happen */
    bool keeps_program;    /* the editor may not change what runs as the owner */
    /* package NULL: as it was, unless the file names another project, which has none */
    struct origin origin;
};

struct ev_steer {
    enum steer_verb verb;
    const char *sweep; /* id, unique prefix, name (the newest) or "last" */
    bool drain;        /* stop: let running attempts end */
    bool reserve;      /* resume, confirm: as in ev_submit */
    const char *cause; /* "by user", for the record */
    struct steer_trials trials;
    struct steer_exclude exclude;
    /* A JSON array. STEER_ENQUEUE: points to try next, objects of parameters.
     * STEER_IMPORT: results from elsewhere, {"params", "value", "state"?, "step"?},
     * or points of a related task to try, {"params", "related": its name}. */
    const char *points;
    size_t points_len;
    struct steer_edit edit; /* STEER_EDIT */
    struct steer_confirm confirm;
    struct origin origin; /* STEER_PROJECT */
    uint32_t trial;       /* STEER_REPRODUCE … */
    struct run_id run_id; /* … random, for the new sweep (also of an edit) … */
    const char *user;     /* … whose it will be, as in ev_submit … */
    bool without_pools;   /* … and who may not submit batch jobs */
};

/* A sweep starts trials only while it has a holder, and only on that holder's agents
 * and pools. A holder is named after what it runs, such as the id of its sweep, so the
 * same command finds its jobs again.
 *
 * Whatever names no holder belongs to the primary one: a coordinator that the user
 * started, or else a command that was alone in its home.
 *
 * Each event replaces the connection's previous one. */
struct ev_hold {
    uint64_t holder;    /* holder_id of its name */
    uint64_t command;   /* random; the same after it has reconnected */
    bool is_shared;     /* other commands may have the same name */
    bool is_primary;    /* unless another one is */
    bool is_draining;   /* its sweeps start no further trials */
    bool is_unattended; /* nobody is there to restart a pool that has stopped */
    bool cancels_jobs;  /* its pools are removed */
    /* Keys of sweeps. It adopts the last `adopted_len`, which means that it gives way
     * to any other holder. */
    const uint32_t *sweeps;
    size_t sweeps_len, adopted_len;
};

struct ev_drain {
    const char *agent; /* its id, its host, or how its id begins */
    bool undo;         /* it gets work again */
    const char *cause; /* "by user", for the record */
};

enum pool_verb {
    POOL_VERB_ADD,      /* or change the one of that name */
    POOL_VERB_START,    /* it asks for jobs again */
    POOL_VERB_STOP,     /* it asks for no more; those that it has go on */
    POOL_VERB_REMOVE,   /* its jobs are given back */
    POOL_VERB_JOB_ENDS, /* `name` is the job that this coordinator is leaving */
    POOL_VERB_NR
};

struct ev_pool {
    enum pool_verb verb;
    const char *name;     /* not for POOL_VERB_ADD */
    const char *text;     /* POOL_VERB_ADD: core/spec/pool_spec.c */
    const char *cause;    /* "by user", for the record */
    uint64_t holder;      /* POOL_VERB_ADD: see struct ev_hold; 0: not named */
    uint32_t undelivered; /* POOL_VERB_ADD: as in struct pool */
};

struct event {
    enum event_kind kind;
    struct mono now;
    struct wall wall;
    uint64_t peer;  /* connection the message came from; 0: none */
    uint64_t token; /* EV_SUBMIT, EV_STEER, EV_DRAIN, EV_POSTED: named again in
                       FX_REPLY; 0: no reply wanted */
    union {
        struct msg_hello hello;
        struct report report;
        struct msg_log log;
        struct ev_posted posted;
        struct msg_kept kept;
        struct ev_suggested suggested;
        struct ev_submit submit;
        struct ev_steer steer;
        struct ev_hold hold;
        struct ev_drain drain;
        struct ev_pool pool;
        struct ev_registered registered;
        struct ev_files files;
        struct pool_answer pool_said;
        bool disk_full;
        bool collecting;
        struct msg_heartbeat heartbeat;
        uint32_t want; /* EV_WANT: attempts it takes now, in place of what it wanted */
        int64_t clock_ms;
        uint32_t claim; /* the number of the trial */
        const char *bye_cause;
    } as;
};

#endif
