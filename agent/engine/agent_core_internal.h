/* SPDX-License-Identifier: Apache-2.0 */
/* agent_core_internal.h – what the files of the agent's core share. */
#ifndef AGENT_ENGINE_AGENT_CORE_INTERNAL_H
#define AGENT_ENGINE_AGENT_CORE_INTERNAL_H

#include "agent/engine/agent_core.h"
#include "base/heap.h"
#include "base/list.h"
#include "base/map.h"
#include "base/vec.h"
#include "core/record.h"

/* A deadline that is not set. */
#define NEVER INT64_MAX
/* Keys of forgotten attempts that are remembered, so that a late repetition of Assign
 * does not run one twice. */
#define DONE_KEYS_MAX 1024u

/* X(SUFFIX, "name") */
#define AGENT_SESSIONS(X)                                                              \
    X(DISCONNECTED, "disconnected")                                                    \
    X(GREETING, "greeting") /* Hello was said */                                       \
    X(READY, "ready")       /* Welcome was heard */                                    \
    X(REFUSED, "refused")
#define AGENT_SESSION_ENUM(suffix, name) SESSION_##suffix,
enum agent_session {
    AGENT_SESSIONS(AGENT_SESSION_ENUM) SESSION_NR
};

#define AGENT_ATTEMPT_STATES(X)                                                        \
    X(ASSIGNED, "assigned")                                                            \
    X(PREPARING, "preparing") /* has a slot, waits for its sweep's preparation */      \
    X(STARTING, "starting")                                                            \
    X(RUNNING, "running")                                                              \
    X(STOPPING, "stopping")                                                            \
    X(ENDED, "ended")
#define AGENT_ATTEMPT_ENUM(suffix, name) ATTEMPT_##suffix,
enum attempt_state {
    AGENT_ATTEMPT_STATES(AGENT_ATTEMPT_ENUM) ATTEMPT_STATE_NR
};

/* Why an attempt is being stopped. */
enum attempt_stop {
    ATTEMPT_STOP_NONE,
    ATTEMPT_STOP_PRUNED,
    ATTEMPT_STOP_CANCELLED,
    ATTEMPT_STOP_FENCED,
    ATTEMPT_STOP_TIMEOUT,
    ATTEMPT_STOP_SHUTDOWN,
    ATTEMPT_STOP_FORGOTTEN,
    ATTEMPT_STOP_LOG_RULE,
    ATTEMPT_STOP_NR
};

/* A report in the spool. */
struct unacked {
    struct list_node node; /* in attempt.reports, by seq */
    uint64_t id;
    uint64_t first_seq;
    uint64_t last_seq;
    size_t bytes;
    bool sent; /* since the last rewind */
};

/* Entries that are not in a report yet. */
struct batch {
    struct report said;       /* started and the end */
    struct agent_entries own; /* points and notes */
    size_t name_last;         /* where the last name was found: points come in turns */
    size_t bytes;             /* estimated */
};

enum {
    SIGNAL_KILL = 9
};

/* How an attempt ended, until it is reported. */
struct ending {
    struct rec_ended ended;
    char *cause; /* owned: one line for people; NULL: none */
    struct rec_verdict
        stopped_by; /* rule borrowed from its limits; NULL: not by them */
};

/* What rules demand of an attempt, as it was told last, and where it stands; see
 * core_limits.c. */
struct attempt_limits {
    char *metric; /* NULL: nothing was told */
    bool maximize;
    VEC(struct limit) items;
    VEC(char *) rules; /* their names: texts of the items */
    bool outdated;     /* the sweep looks at another metric now: they say nothing */
    struct curve own;  /* what it reported: all, if an item asks for it, or the last */
    struct step_line line; /* of the steps that it reports */
    int64_t last_step;     /* of the metric, on a curve that goes on; -1: none */
    bool judged;           /* what is gathered was held against them here */
    bool stopped;          /* and that ended it: */
    struct rec_verdict verdict;
};

/* What is held back of an attempt's points; see core_thin.c. */
enum held_kind {
    HELD_LAST,
    HELD_LEAST,
    HELD_GREATEST,
    HELD_NR
};
struct held_point {
    struct agent_point point;
    uint64_t order; /* in which they came */
};
struct held_points {
    char *name;   /* owned; that of the points */
    uint64_t len; /* points that were held */
    struct held_point points[HELD_NR];
};
struct thinner {
    int64_t spent;     /* of the attempt's credit … */
    int64_t credit_ns; /* … as of then */
    uint64_t order;
    size_t next; /* where the next name most likely is */
    VEC(struct held_points) held;
};

struct attempt {
    struct attempt_key key;
    uint64_t serial;
    uint64_t boot;
    enum attempt_state state;
    struct run_id run_id;

    /* While it waits, and for its start. */
    struct list_node queue_node; /* in core.queue or sweep.prefetched */
    struct list_node place_node; /* in sweep.places: ended, its place not taken */
    int64_t gap_step;
    struct member_start member;
    bool may_download;
    bool prefetch;
    bool has_seed; /* as in msg_assign */
    uint32_t seed;
    double *x;
    size_t x_len;
    uint64_t gpu_mask;
    uint32_t gpu_level; /* as in msg_assign */
    uint32_t revision;

    bool launched;         /* START was asked for */
    bool started;          /* its program was executed */
    bool has_result;       /* it has exited with status 0, or was pruned */
    bool forgotten;        /* reports nothing any more; waits for its end */
    bool superseded;       /* the coordinator has given it up, and its place away */
    uint64_t memory_bytes; /* it asked for; 0: nothing was said */
    uint32_t cpus;         /* it should use */
    bool is_bound;         /* to those CPUs: */
    struct cpu_set bound;  /* taken from core.cpus */
    bool fresh;            /* starts with an empty checkpoint folder */
    bool keeps_files;      /* even if it is pruned */
    bool drop_checkpoint;  /* the coordinator does not need the folder here any more */
    enum attempt_stop stop;
    char *stop_cause;
    char *advice;         /* why the pruner advises it to stop; NULL: it does not */
    unsigned log_actions; /* of rules of `on_log` that matched */
    char *log_line;       /* the line that set off the gravest */
    int64_t grace_ms;
    int64_t limit_ms;
    int64_t start_until; /* when such a start is given up; 0: none yet */

    struct heap_node timer; /* the least of the deadlines below */
    int64_t limit_at;       /* time limit, ns as struct mono */
    int64_t kill_at;        /* backstop of a stop */
    int64_t over_at;        /* its program exited: when `provisional` becomes final */
    int64_t start_at;       /* its start found no space: it is tried again */
    int64_t flush_at;       /* the batch goes to the spool */
    int64_t thin_at;        /* points that were held back are reported */
    int64_t resend_at;      /* nothing was acknowledged for long */
    int64_t pace_at;        /* what was held back may go */

    struct ending provisional; /* while over_at is set, see core_exit_grace.c */
    struct attempt_limits limits;
    struct batch batch;
    struct list reports;  /* struct unacked, by seq */
    int64_t silent_since; /* of the oldest: when it came, or the one before went */
    struct unacked *next_send;
    struct list_node send_node; /* in core.senders while next_send is set and READY */
    int64_t paced;              /* up to when the attempt has had its turns … */
    int64_t turn_until;         /* … and the end of the last one, … */
    unsigned turn_used;         /* … in which these said something already */
    uint64_t next_seq;          /* of the next entry that enters a report */
    uint64_t acked_seq;
    uint64_t points_thinned;
    struct thinner thin;
    int64_t rewound_at; /* last rewind asked for by the coordinator */

    uint64_t log_size;
    uint64_t log_sent;
    uint64_t log_acked;
    unsigned log_rewinds;
    struct list_node log_node; /* in core.loggers while there is something to send */
};

/* One revision of a sweep's file. */
struct sweep_revision {
    struct agent_ev_sweep file; /* `error` is owned */
    bool ready;                 /* it is prepared */
    uint64_t failure;           /* serial of the last attempt that told why it could not
                                   be; 0: none */
};

/* What is known of a sweep. */
struct sweep_info {
    bool has_ended;   /* an attempt of it, here … */
    uint64_t wall_ms; /* … and the longest one took so long */
    /* Those heard of. An edited sweep still has attempts of earlier ones. */
    VEC(struct sweep_revision) revisions;
    struct list prefetched; /* attempts that wait for a place */
    struct list places;     /* ended attempts whose place nobody took */
};

/* A file on its way, see core_blobs.c. */
struct blob {
    uint64_t after_serial; /* it is offered once this attempt has ended; 0: none */
    struct list_node node; /* in core.blobs_waiting, _open, _deferred or _held */
    char hash[AGENT_HASH_LEN + 1];
    uint64_t size;
    bool answered; /* how much is there was heard since it was offered */
    uint64_t have; /* bytes that are there */
    uint64_t sent;
    int64_t silent_at; /* while open: it is offered again then */
    bool is_save;      /* for resuming, so results go first */
    unsigned damaged;  /* times it arrived as other bytes */
    bool again;        /* another run got the same bytes since it was offered */
};

enum shutdown_phase {
    SHUTDOWN_NOT,
    SHUTDOWN_DRAINING,
    SHUTDOWN_STOPPING,
    SHUTDOWN_DONE
};

struct agent_core {
    struct agent_core_config config; /* strings and arrays owned */
    char *home_id;

    enum agent_session session;
    uint32_t lease_ms;
    uint64_t window_bytes;
    uint64_t log_window_bytes;
    int64_t hello_at;   /* say Hello (again) */
    int64_t hello_last; /* when it was last said on this connection */
    int64_t beat_at;    /* Heartbeat is due */
    int64_t kept_at;    /* the next heartbeat from then on says what is kept too */
    enum shutdown_phase shutdown;
    bool lingers;    /* as in the last shutdown event */
    int64_t exit_at; /* end of the wait for acknowledgements */

    struct cpu_pool cpus;     /* to bind attempts to; empty: they are not */
    struct map_u64 by_key;    /* packed key → attempt; forgotten ones are not in it */
    struct map_u64 by_serial; /* every attempt */
    struct map_u64 sweeps;
    uint64_t serial_last;
    uint64_t spool_id_last;
    struct list queue; /* assigned, to be started as soon as a slot is free */
    size_t prefetched; /* attempts in all sweep.prefetched */
    size_t occupied;

    struct list senders;
    struct list loggers;
    uint64_t inflight_bytes;
    uint64_t log_inflight_bytes;
    uint64_t spool_bytes;
    struct heap timers;

    struct map_str blobs; /* hash → struct blob */
    struct list blobs_waiting;
    struct list blobs_open;     /* offered or being sent */
    struct list blobs_deferred; /* others go first … */
    int64_t deferred_until;     /* … and these are offered again then */
    struct list blobs_held;     /* there was no room for them */
    uint64_t blob_inflight_bytes;
    int64_t held_until; /* those held are offered again */

    bool full_told; /* that starts wait for space, since the last one that did not */

    struct map_u64 done; /* packed keys of forgotten attempts */
    uint64_t done_ring[DONE_KEYS_MAX];
    size_t done_next;

    /* Of the running step. */
    struct mono now;
    struct wall wall;
    struct agent_effects *out;
};

/* ---- agent_core.c ---- */

struct agent_effect *core_effect(struct agent_core *core, enum agent_effect_kind kind);
void core_note(struct agent_core *core, const char *fmt, ...) PRINTF_LIKE(2, 3);
/* A message goes out: the next heartbeat is a third of a lease away. */
void core_said(struct agent_core *core);
/* now + ms as a deadline. */
int64_t core_in(const struct agent_core *core, int64_t ms);
/* Sets the attempt's timer to the least of its deadlines. */
void core_arm(struct agent_core *core, struct attempt *attempt);
/* False when a number of the key is out of range. */
bool core_key_pack(struct attempt_key key, uint64_t *packed_out);

/* ---- core_attempt.c: life of an attempt ---- */

struct attempt *attempt_by_key(struct agent_core *core, struct attempt_key key);
struct attempt *attempt_create(struct agent_core *core, struct attempt_key key);
/* Frees it and all traces but files. */
void attempt_destroy(struct agent_core *core, struct attempt *attempt);
/* Drops its reports; kills it if it runs; removed at once or when it has ended. */
void attempt_forget(struct agent_core *core, struct attempt *attempt);
/* Removes it when it has ended and everything was acknowledged. */
void attempt_settle(struct agent_core *core, struct attempt *attempt);
void attempt_stop(struct agent_core *core,
                  struct attempt *attempt,
                  enum attempt_stop stop,
                  const char *cause);
void attempt_on_timer(struct agent_core *core, struct attempt *attempt);
/* The only writer of attempt.state. */
void attempt_move(struct agent_core *core,
                  struct attempt *attempt,
                  enum attempt_state to);
/* An attempt in that state has a slot. */
bool state_occupies(enum attempt_state state);
/* Another attempt of the same trial. */
bool attempt_is_sibling(const struct attempt *a, const struct attempt *b);
enum attempt_end end_of_stop(enum attempt_stop stop);
/* It is over, or never began: reports the end (takes its cause) … */
void attempt_close(struct agent_core *core,
                   struct attempt *attempt,
                   const struct ending *ending);
/* … and frees the slot. */
void attempt_over(struct agent_core *core,
                  struct attempt *attempt,
                  const struct ending *ending);
/* Ends one that has not begun. */
void attempt_end_early(struct agent_core *core,
                       struct attempt *attempt,
                       enum attempt_end end,
                       const char *cause);

void on_stop(struct agent_core *core, const struct msg_stop *ev);
void on_drop(struct agent_core *core, const struct msg_drop *ev);
void on_posted(struct agent_core *core, const struct msg_posted *ev);
void on_started(struct agent_core *core,
                struct attempt *attempt,
                const struct agent_ev_started *ev);
void on_exec_failed(struct agent_core *core,
                    struct attempt *attempt,
                    const struct agent_ev_exec_failed *ev);
void on_exited(struct agent_core *core,
               struct attempt *attempt,
               const struct agent_ev_exited *ev);

/* ---- core_start.c: sweeps, slots, what starts when ---- */

struct sweep_info *sweep_get(struct agent_core *core, uint32_t sweep);
/* NULL when that revision was not heard of. */
struct sweep_revision *
sweep_revision(struct agent_core *core, uint32_t sweep, uint32_t revision);
void sweeps_fini(struct agent_core *core);
/* Takes the attempt out of the list in which it waits for its start, if it does. */
void queue_leave(struct agent_core *core, struct attempt *attempt);
/* Nobody may take the place of the ended attempt any more. */
void place_shut(struct agent_core *core, struct attempt *attempt);
/* An attempt that ran has ended: its place goes to a prefetched one of its sweep. */
void place_hand_over(struct agent_core *core, struct attempt *attempt);
/* Asks the shell to start its program. */
void start_ask(struct agent_core *core, const struct attempt *attempt);
/* Everything is there: starts its program. */
void attempt_launch(struct agent_core *core,
                    struct attempt *attempt,
                    const struct agent_ev_sweep *file);
/* Starts what may start. An attempt that cannot be started ends at once and leaves its
 * slot to the next. */
void start_due(struct agent_core *core);

void on_sweep(struct agent_core *core, const struct agent_ev_sweep *ev);
void on_assign(struct agent_core *core, const struct msg_assign *ev);

/* ---- core_prepare.c: what a sweep's programs need ---- */

/* The attempt has a slot: waits there until its revision is prepared. */
void attempt_prepare(struct agent_core *core, struct attempt *attempt);
/* … once more: somebody removed what was there. */
void attempt_prepare_again(struct agent_core *core, struct attempt *attempt);
/* The attempt, which has not begun, cannot on this agent: ends it and gives back all
 * others that wait for the same. */
void attempt_unprepared(struct agent_core *core,
                        struct sweep_revision *revision,
                        struct attempt *attempt,
                        const char *cause);
/* Another home: what is prepared is another home's. */
void preparations_forget(struct agent_core *core);
void on_preparation(struct agent_core *core, const struct agent_ev_preparation *ev);

/* ---- core_share.c: CPUs of an attempt ---- */

/* Says how many it should use, and binds it to CPUs of its own if there are enough. */
void cpus_take(struct agent_core *core,
               struct attempt *attempt,
               const struct agent_ev_sweep *file);
void cpus_give(struct agent_core *core, struct attempt *attempt);
/* An attempt of the sweep ran so long. */
void cpus_learn(struct agent_core *core, uint32_t sweep, uint64_t wall_ms);

/* ---- core_memory.c ---- */

/* Why it ended, if that was for want of memory (owned), else NULL. */
char *memory_cause(const struct attempt *attempt,
                   const struct agent_ev_exited *ev) MUST_USE;

/* ---- core_limits.c: stopping while the coordinator is away ---- */

/* No coordinator acknowledges the attempt's reports. */
bool attempt_is_alone(const struct agent_core *core, const struct attempt *attempt);
void limits_fini(struct attempt_limits *limits);
void on_limits(struct agent_core *core, const struct limits *ev);
/* Takes in points, and stops the attempt if the coordinator is away and a limit says
 * so. */
void limits_points(struct agent_core *core,
                   struct attempt *attempt,
                   const struct agent_ev_points *ev);
/* The end is the limits' doing: says so in it. */
void limits_ended(const struct attempt_limits *limits, struct ending *ending);

/* ---- core_advice.c: pruning without signals ---- */

bool attempt_is_advisory(struct agent_core *core, const struct attempt *attempt);
/* True if the message gives or withdraws advice, and so must not stop the attempt. */
bool advice_take(struct agent_core *core,
                 struct attempt *attempt,
                 const struct msg_stop *ev);
/* The cause of an attempt that pruned itself (mem_free). */
char *advice_end_cause(const struct attempt *attempt) MUST_USE;

/* ---- core_exit_grace.c: exits that the batch system may have caused ---- */

/* True when the end is not believed yet; takes its cause then. */
bool exit_grace_begin(struct agent_core *core,
                      struct attempt *attempt,
                      const struct agent_ev_exited *ev,
                      const struct ending *ending);
/* True if its program had exited and the grace period ends now, because `stop` came or
 * (ATTEMPT_STOP_NONE) the time is up. */
bool exit_grace_settle(struct agent_core *core,
                       struct attempt *attempt,
                       enum attempt_stop stop,
                       const char *cause);

/* ---- core_log.c: rules of `on_log` ---- */

void on_log_rule(struct agent_core *core,
                 struct attempt *attempt,
                 const struct agent_ev_log_rule *ev);
/* The program has ended: what the rules make of it. */
void log_rules_ended(const struct attempt *attempt, struct ending *ending);

/* ---- core_verdict.c ---- */

void on_verdicts(struct agent_core *core, const struct msg_welcome *ev);
bool verdicts_cover_all(struct agent_core *core, const struct msg_welcome *ev);

/* ---- core_thin.c ---- */

/* False: the point is held back. `flush`: it is asked for one by one. */
bool thin_passes(struct agent_core *core,
                 struct attempt *attempt,
                 const struct agent_point *point,
                 bool flush);
/* Reports what is held; while the spool is short only before the end. */
void thin_release(struct agent_core *core, struct attempt *attempt, bool at_end);
/* Forgets what is held. */
void thin_drop(struct thinner *thin);
void thin_fini(struct thinner *thin);

/* ---- core_report.c: entries, reports, logs and their acknowledgement ---- */

void report_started(struct agent_core *core,
                    struct attempt *attempt,
                    const struct agent_ev_started *ev);
/* Adds one point to the batch. */
void report_point(struct agent_core *core,
                  struct attempt *attempt,
                  const struct agent_point *point);
void report_points(struct agent_core *core,
                   struct attempt *attempt,
                   const struct agent_ev_points *ev);
void report_note(struct agent_core *core,
                 struct attempt *attempt,
                 const struct agent_ev_note *ev);
/* Takes the end's cause. */
void report_ended(struct agent_core *core,
                  struct attempt *attempt,
                  const struct ending *ending);
/* Puts the gathered entries into a report, if there are any. */
void report_close(struct agent_core *core, struct attempt *attempt);
/* As report_close, if the rules of gathering say that it is time. */
void report_consider(struct agent_core *core, struct attempt *attempt);
/* Its turn has come: what was held back, entries and log, may go. */
void report_paced(struct agent_core *core, struct attempt *attempt);
void report_ack(struct agent_core *core, struct attempt *attempt, uint64_t seq);
/* Everything unacknowledged is to be sent again. */
void report_rewind(struct agent_core *core, struct attempt *attempt);
/* Forgets all reports and entries. */
void report_drop_all(struct agent_core *core, struct attempt *attempt);
/* Takes up a report of the spool at start. */
void report_restore(struct agent_core *core,
                    struct attempt *attempt,
                    const struct agent_ev_restored *ev);
/* The attempt left files; their bytes are blobs (below). */
void report_files(struct agent_core *core,
                  struct attempt *attempt,
                  const struct agent_ev_files *ev);
/* Files of an attempt of an earlier process; they follow its end. */
void report_recovered(struct agent_core *core, const struct agent_ev_files *ev);
void log_grew(struct agent_core *core, struct attempt *attempt, uint64_t size);
void log_ack(struct agent_core *core, struct attempt *attempt, uint64_t offset);
void log_rewind(struct agent_core *core, struct attempt *attempt);
/* Sends what the windows allow. */
void report_pump(struct agent_core *core);

/* ---- core_blobs.c: the bytes of files ---- */

void blobs_init(struct agent_core *core);
void blobs_fini(struct agent_core *core);
/* The depot has these bytes for the coordinator. `serial` is their attempt, or 0. */
void blob_add(struct agent_core *core, const struct agent_file *file, uint64_t serial);
/* Nobody will hear of the files of an attempt that reports nothing any more. */
void files_refuse(struct agent_core *core, const struct agent_event *event);
/* AGENT_EV_BLOB and AGENT_EV_BLOB_HAVE. */
void blobs_step(struct agent_core *core, const struct agent_event *event);
/* The session is over: all are to be offered again. */
void blobs_unsent(struct agent_core *core);
/* Those that found no space are to be offered again. */
void blobs_retry(struct agent_core *core);
/* Sends what the window allows, once no report waits. */
void blobs_pump(struct agent_core *core);
void blobs_on_timer(struct agent_core *core);
/* The least deadline of all, or NEVER. */
int64_t blobs_deadline(const struct agent_core *core);
/* Nothing waits or is under way. Files that found no room do not count. */
bool blobs_are_sent(const struct agent_core *core);
void blobs_check(const struct agent_core *core, uint64_t inflight_bytes);

#endif
