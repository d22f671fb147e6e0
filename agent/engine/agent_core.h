/* SPDX-License-Identifier: Apache-2.0 */
/* agent_core.h – the agent's brain: agent_step(core, event) → effects.
 *
 * Pure: no clock, no sockets, no files. Time comes with the event; what is to be done
 * comes out as effects, to be carried out in order before the next step.
 *
 * An attempt has two names: its key (the coordinator's, used by messages) and its
 * serial (the core's own, never used twice; used by everything local, so that an
 * attempt that is still being killed is never mixed up with a later one of equal key).
 *
 * Reports are numbered by spool ids. The core decides what a report holds, when it is
 * made, sent, sent again and dropped; the shell keeps the bytes. */
#ifndef AGENT_ENGINE_AGENT_CORE_H
#define AGENT_ENGINE_AGENT_CORE_H

#include <stddef.h>
#include <stdint.h>

#include "agent/engine/core_cpus.h"
#include "base/compiler.h"
#include "base/times.h"
#include "base/vec.h"
#include "core/ids.h"
#include "core/limit.h"
#include "core/message.h"
#include "core/report.h"
#include "core/spec/sweep_spec.h"
#include "core/states.h"

struct agent_core;

/* Hex digits of a SHA-256. */
#define AGENT_HASH_LEN 64

/* Points and packed bytes (estimated) that close a report. */
#define AGENT_REPORT_POINTS_MAX 4096u
#define AGENT_REPORT_BYTES_MAX  ((size_t)256 * 1024)
/* Largest piece of a log in one message. */
#define AGENT_LOG_PIECE_MAX ((uint64_t)128 * 1024)
/* "Started" alone waits so long for company: most trivial trials end within it. */
#define AGENT_STARTED_LINGER_MS 10
/* Entries gathered in memory reach the spool at the latest after this. */
#define AGENT_GATHER_MS 1000
/* An attempt that goes on and on has something to say so often, because each time costs
 * a message and a commit … */
#define AGENT_PACE_MS 50
/* … but may do so several times at once after it was quiet. */
#define AGENT_PACE_BURST 4
/* What a program prints is a log and metrics: both go at the same moment. */
#define AGENT_PACE_TOGETHER_MS 5
/* Nothing acknowledged for so long: the coordinator is away, whatever the connection
 * looks like. */
#define AGENT_ALONE_MS 3000
/* Nothing acknowledged for so long: send again what is out. */
#define AGENT_RESEND_MS 10000
/* Rewinds of a log without any progress after which an ended attempt gives it up. */
#define AGENT_LOG_REWINDS_MAX 30u
/* A start that another attempt is in the way of is tried again after this. */
#define AGENT_TAKEN_RETRY_MS 250
/* A start that finds no space in the work-dir is tried again after this … */
#define AGENT_START_RETRY_MS 1000
/* … and for so long; then the attempt has failed, so that somebody looks. */
#define AGENT_START_WAIT_MS 60000
/* Files that one report names; the coordinator takes no more notes at once. */
#define AGENT_REPORT_NOTES_MAX 500u
/* Names of metrics in one report: clients of the coordinator may log many at once. */
#define AGENT_REPORT_NAMES_MAX 500u
/* Piece of a file in one message, and what may be out of all files together: little, as
 * reports and logs queue up behind it on the connection. */
#define AGENT_BLOB_PIECE_MAX    ((uint64_t)256 * 1024)
#define AGENT_BLOB_WINDOW_BYTES ((uint64_t)1024 * 1024)
/* Files that are offered or sent at once: small ones do not wait for one another. */
#define AGENT_BLOBS_OPEN_MAX 8u
/* Nothing heard of a file for so long: it is offered again. */
#define AGENT_BLOB_SILENCE_MS 10000
/* The coordinator has no room for a file: it is offered again after this. */
#define AGENT_BLOB_HELD_MS 600000
/* One that has to wait for the files of a better trial is offered again after this. */
#define AGENT_BLOB_DEFERRED_MS 1000
/* A file that arrived damaged so often is damaged here. */
#define AGENT_BLOB_DAMAGED_MAX 3u
/* TERM waits this long for a save to finish, or as long as the grace if that is longer.
 * With the default grace, it fits the default lead time. Pruning is in no hurry. */
#define AGENT_SAVE_WAIT_MS        30000
#define AGENT_PRUNED_SAVE_WAIT_MS 300000
/* KILL follows the helper's own escalation after this. */
#define AGENT_KILL_SLACK_MS 5000
/* An end that may be a batch system's doing is believed after this, unless the agent is
 * told to end as well. */
#define AGENT_EXIT_GRACE_MS 1000
/* Hello is said again after this without a Welcome, and after a Refuse. */
#define AGENT_HELLO_RETRY_MS  5000
#define AGENT_REFUSE_RETRY_MS 30000
/* Least time between two Hellos of one connection. */
#define AGENT_HELLO_GAP_MS 500
/* Checkpoints that are here are told of with each welcome and so often: nobody knows of
 * those whose attempts were lost before they reported. */
#define AGENT_KEPT_MS ((int64_t)3600 * 1000)
/* Used until (or unless) Welcome says otherwise. */
#define AGENT_LEASE_MS_DEFAULT         30000u
#define AGENT_WINDOW_BYTES_DEFAULT     ((uint64_t)1024 * 1024)
#define AGENT_LOG_WINDOW_BYTES_DEFAULT ((uint64_t)512 * 1024)

/* Everything is copied by agent_core_create. */
struct agent_core_config {
    const char *agent_id;
    const char *key_name; /* as in struct msg_hello */
    const char *host;
    const char *program;
    const char *home_id; /* that restored attempts belong to; NULL: none known */
    uint64_t boot;
    uint32_t pid;
    uint32_t slots; /* > 0 */
    uint32_t cpus;
    uint64_t memory_bytes;
    uint32_t nodes;       /* machines of its job */
    const uint32_t *gpus; /* device indexes, each below 64 */
    size_t gpus_len;
    const struct cpu_place *places; /* CPUs that attempts are bound to … */
    size_t places_len;              /* … as many as cpus, or 0: they are not bound */
    uint64_t spool_bytes_max;       /* above it points are thinned */
    bool publishes;       /* what is unacknowledged at the end is collected later */
    bool waits_for_space; /* to start an attempt, beyond AGENT_START_WAIT_MS */
    int64_t shutdown_ms;  /* longest wait for acknowledgements at the end */
};

/* ---- reports ----------------------------------------------------------------------
 */

/* What reports point to: columns of points, and texts that others point to. */
struct agent_entries {
    VEC(const char *) names;
    VEC(uint32_t) point_name;
    VEC(int64_t) point_step;
    VEC(int64_t) point_time_ms;
    VEC(double) point_value;
    VEC(struct rec_note) notes;
    VEC(uint64_t) posted; /* tickets, see msg_posted */
    VEC(char *) texts;    /* owned: names, and texts of notes and of the end */
};

/* A report with all that it points to. */
struct agent_report {
    struct report said;
    struct run_id run_id;
    uint64_t boot; /* under which the attempt ran */
    struct agent_entries own;
};

void agent_report_destroy(struct agent_report *report);

/* ---- events -------------------------------------------------------------------------
 */

enum agent_event_kind {
    AGENT_EV_PEER_UP,      /* a connection to the coordinator */
    AGENT_EV_PEER_DOWN,    /* it is gone */
    AGENT_EV_GPU_LOAD,     /* other people's use of GPUs has changed */
    AGENT_EV_HELLO_WANTED, /* messages; see winnow.proto for their meaning */
    AGENT_EV_WELCOME,
    AGENT_EV_REFUSE,
    AGENT_EV_SWEEP,
    AGENT_EV_ASSIGN,
    AGENT_EV_STOP,
    AGENT_EV_ACK,
    AGENT_EV_LOG_ACK,
    AGENT_EV_LIMITS,
    AGENT_EV_DROP,
    AGENT_EV_POSTED,
    AGENT_EV_PREPARATION, /* of a sweep's revision, see agent/prepare/prepare.h */
    AGENT_EV_BLOB_HAVE,
    AGENT_EV_STARTED,     /* of the attempt `serial`: its program runs */
    AGENT_EV_EXEC_FAILED, /* … nothing was executed */
    AGENT_EV_EXITED,      /* … over, nothing of it is left, all output was given */
    AGENT_EV_POINTS,      /* … metric points */
    AGENT_EV_NOTE,        /* … a parameter or tag */
    AGENT_EV_LOG_RULE,    /* … printed a line that a rule of `on_log` waits for */
    AGENT_EV_FILES,       /* … files that it left; their bytes are in the depot */
    AGENT_EV_LOG_GREW,    /* … its log on disk has as.log_size bytes */
    AGENT_EV_RESTORED,    /* a report found in the spool; before any PEER_UP */
    AGENT_EV_BLOB,        /* bytes found in the depot; before any PEER_UP */
    AGENT_EV_RESTORE_DONE,
    AGENT_EV_SHUTDOWN,
    AGENT_EV_TIMER, /* agent_core_deadline has come */
    AGENT_EV_NR
};

/* What the core needs of a sweep's file. */
struct agent_ev_sweep {
    uint32_t sweep;
    uint32_t revision;
    int64_t grace_ms;
    int64_t time_limit_ms; /* 0: none */
    struct resources resources;
    uint32_t parallel; /* attempts at once over all agents; 0: any number */
    bool checkpoints;  /* a trial's attempts have a folder in common */
    bool keeps_files;  /* those of a pruned trial may be stored or resumed */
    bool advisory;     /* a decision to prune sends no signal */
    bool has_workers;  /* of a model: the coordinator may overcommit slots for them */
    bool prepare;      /* its attempts wait until it is prepared */
    const char *error; /* NULL, or why its attempts cannot start here */
};

enum agent_preparation {
    AGENT_PREPARATION_READY,  /* attempts of the revision may start */
    AGENT_PREPARATION_FAILED, /* cause says why; the next attempt tries anew */
    AGENT_PREPARATION_GONE    /* what was ready was let go, because nobody used it */
};

struct agent_ev_preparation {
    uint32_t sweep;
    uint32_t revision;
    enum agent_preparation what;
    const char *cause; /* of a failure */
};

struct agent_ev_started {
    uint32_t pid;
    bool resumed, is_in_home; /* as in rec_started */
};

struct agent_ev_exec_failed {
    const char *cause;
    bool never; /* stopped before it was started: not the program's fault */
    bool full;  /* the work-dir had no space: START may be asked for again */
    bool gone;  /* what was prepared is not there any more: PREPARE may be */
    bool taken; /* another attempt has what it needs: START is asked for again */
};

/* Whether something of an attempt was killed for want of memory. */
enum agent_memory {
    AGENT_MEMORY_UNKNOWN, /* nobody can tell */
    AGENT_MEMORY_FINE,    /* not that */
    AGENT_MEMORY_LIMIT,   /* it wanted more than it asked for */
    AGENT_MEMORY_MACHINE, /* the machine, or what is ours of it, had no more */
    AGENT_MEMORY_NR
};

struct agent_ev_exited {
    bool unknown;    /* its watcher was killed from outside: nothing below is known */
    bool term_sent;  /* TERM went to the tree while the program ran */
    bool kill_sent;  /* KILL did */
    bool signalled;  /* somebody else signalled all processes around it */
    bool preempted;  /* … or may have: the batch system has preempted its job */
    bool job_ends;   /* the agent shuts down for its job's time limit */
    bool files_lost; /* what it wrote was removed, or there was no time to capture it */
    bool resumable;  /* it has a checkpoint directory */
    bool self_pruned;    /* the program logged that state, or followed advice to stop */
    uint64_t wall_ms;    /* that the program ran */
    const char *restart; /* why it asks for another attempt; NULL: it does not */
    const char *spoiled; /* why the agent's disk is at fault; NULL: it is not */
    enum agent_memory memory;
    const char *failure; /* why it fails even with exit status 0; NULL: it does not */
    /* An input changed while it ran, so no result of it counts; NULL: none did. */
    const char *input_change;
    bool input_was_shared; /* another program may have changed it: try again */
    /* As it is reported: the shell says exit_status (-1 when a signal ended it),
     * signal, what was used, and names_refused. max_rss_bytes is of its largest
     * process, or of all together where that was looked at. */
    struct rec_ended ended;
};

struct agent_ev_points {
    const struct agent_point *points;
    size_t len;
    bool flush;      /* in the spool when this step's effects are done */
    uint64_t ticket; /* for the report that has the last of them; 0: none */
};

struct agent_ev_note {
    enum note_kind kind;
    const char *name;
    const char *value;
};

struct agent_ev_log_rule {
    enum log_action action; /* one of LOG_ACTIONS_OF_ENDS */
    const char *line;       /* for causes */
};

/* A file by the SHA-256 of its bytes. */
struct agent_blob {
    const char *hash; /* 64 lower-case hex digits */
    uint64_t size;
};

struct agent_file {
    struct agent_blob blob;
    const char *path; /* below the run's artifacts */
    int64_t time_ms;  /* when it was last changed */
};

/* An attempt of an earlier agent process, whose files were found. */
struct agent_recovered {
    struct attempt_key key;
    struct run_id run_id;
    uint64_t boot;
    bool complete; /* these are all that it left */
};

struct agent_ev_files {
    const struct agent_file *files;
    size_t len;
    const char *run; /* whose they are: another run's or model's; NULL: the trial's */
    const struct agent_recovered *of; /* NULL: of the attempt with the event's serial */
};

static inline bool end_is_result(enum attempt_end end)
{
    return end == END_EXITED || end == END_PRUNED;
}

struct agent_ev_restored {
    struct attempt_key key;
    struct run_id run_id;
    uint64_t boot;
    uint64_t id; /* spool id */
    uint64_t first_seq;
    uint64_t last_seq;
    size_t bytes;
    bool has_started;
    bool has_ended;
    bool has_result;   /* see end_is_result */
    uint64_t log_size; /* of its log file, 0: none */
};

/* Everything pointed to is borrowed for the step. */
struct agent_event {
    enum agent_event_kind kind;
    struct mono now;
    struct wall wall;
    uint64_t serial; /* of the attempt, where the kind says so */
    bool linger;     /* of a drain: the agent stays until the next shutdown */
    union {
        struct msg_welcome welcome;
        struct msg_refuse refuse;
        struct agent_ev_sweep sweep;
        struct msg_assign assign;
        struct msg_stop stop;
        struct msg_ack ack;
        struct msg_log_ack log_ack;
        struct limits limits;
        struct msg_drop drop;
        struct msg_posted posted;
        struct agent_ev_preparation preparation;
        struct agent_ev_started started;
        struct agent_ev_exec_failed exec_failed;
        struct agent_ev_exited exited;
        struct agent_ev_points points;
        struct agent_ev_note note;
        struct agent_ev_log_rule log_rule;
        struct agent_ev_files files;
        struct agent_blob blob;
        struct msg_blob_have blob_have;
        uint64_t log_size;
        struct agent_ev_restored restored;
        bool shutdown_now; /* else drain */
    } as;
};

/* ---- effects ------------------------------------------------------------------------
 */

enum agent_effect_kind {
    AGENT_FX_HELLO,        /* send Hello */
    AGENT_FX_HEARTBEAT,    /* send Heartbeat */
    AGENT_FX_BYE,          /* send Bye */
    AGENT_FX_PREPARE,      /* attempt `serial` waits until its revision is prepared */
    AGENT_FX_LEAVE,        /* … and does so no more: it ended */
    AGENT_FX_START,        /* start the program of attempt `serial` */
    AGENT_FX_TERM,         /* TERM, grace, KILL to its tree */
    AGENT_FX_KILL,         /* KILL to its tree */
    AGENT_FX_SPOOL_APPEND, /* keep this report under spool id `id` */
    AGENT_FX_REPORT_SEND,  /* send the report kept under `id` */
    AGENT_FX_SPOOL_TRIM,   /* the report under `id` is not needed any more */
    AGENT_FX_LOG_SEND,     /* send a piece of the attempt's log */
    AGENT_FX_BLOB_SEND,    /* send a piece of a file of the depot; len 0: offer it */
    AGENT_FX_BLOB_DROP,    /* the depot may let go of the file */
    AGENT_FX_FORGET,       /* remove the attempt's files; `serial` is gone */
    AGENT_FX_DROP,         /* remove the checkpoints of a trial */
    AGENT_FX_KEPT,         /* say which checkpoints are here */
    AGENT_FX_HOME,         /* remember this home id across restarts */
    AGENT_FX_READY,        /* welcome was said */
    AGENT_FX_REFUSED,      /* refused; text says why */
    AGENT_FX_NOTE,         /* a line for the log */
    AGENT_FX_WARNING,      /* a line for the user */
    AGENT_FX_EXIT,         /* the shutdown is complete */
    AGENT_FX_NR
};

struct agent_fx_prepare {
    struct run_id run_id;
    uint32_t revision;
};

struct agent_fx_start {
    struct run_id run_id;
    const double *x; /* borrowed from the core until the attempt has ended */
    size_t x_len;
    uint64_t gpu_mask;
    uint32_t cpus;               /* it should use; 0: nothing was said */
    const struct cpu_set *bound; /* and may run on; NULL: on any; borrowed as x */
    uint32_t revision;
    int64_t grace_ms;
    bool fresh;    /* with an empty checkpoint folder */
    bool has_seed; /* as in msg_assign */
    uint32_t seed;
    bool may_download;
    int64_t gap_step;
    struct member_start member;
};

struct agent_fx_term {
    int64_t grace_ms;
    int64_t save_ms;     /* the longest wait for a save before it; 0: none */
    bool follows_report; /* whose save may be about to begin */
};

struct agent_fx_log_send {
    struct run_id run_id;
    uint64_t offset;
    size_t len;
};

struct agent_fx_blob {
    char hash[AGENT_HASH_LEN + 1];
    uint64_t size; /* of the whole file */
    uint64_t offset;
    size_t len;
};

struct agent_effect {
    enum agent_effect_kind kind;
    uint64_t serial;        /* PREPARE, LEAVE, START, TERM, KILL, LOG_SEND, FORGET */
    struct attempt_key key; /* PREPARE, START, LOG_SEND, FORGET, DROP */
    uint64_t id;            /* SPOOL_APPEND, REPORT_SEND, SPOOL_TRIM */
    union {
        struct {
            struct held_attempt *held; /* owned */
            size_t held_len;
        } hello;
        struct agent_fx_prepare prepare;
        struct agent_fx_start start;
        struct agent_fx_term term;
        bool leaving;                /* HEARTBEAT: a shutdown has begun */
        struct agent_report *report; /* owned */
        struct agent_fx_log_send log_send;
        struct agent_fx_blob blob; /* BLOB_SEND, BLOB_DROP */
        struct {
            struct run_id run_id;
            bool drop_checkpoint; /* remove the trial's checkpoint folder too */
        } forget;
        struct {
            struct run_id sweep_id;
            char *path; /* owned; NULL: this agent's folder */
        } drop;
        char *text; /* owned: HOME, BYE, REFUSED, NOTE */
    } as;
};

/* Zeroed struct is a valid empty list. */
struct agent_effects {
    VEC(struct agent_effect) items;
};

/* Empties it and frees what the effects own; memory is kept for the next step. */
void agent_effects_reset(struct agent_effects *effects);
void agent_effects_fini(struct agent_effects *effects);

/* ---- the core
 * ------------------------------------------------------------------------ */

struct agent_core *agent_core_create(const struct agent_core_config *config) MUST_USE;
/* NULL allowed. */
void agent_core_destroy(struct agent_core *core);

/* Takes in one event; effects are appended to `out`. Events about unknown attempts and
 * messages that do not fit the session's state are ignored. */
void agent_step(struct agent_core *core,
                const struct agent_event *event,
                struct agent_effects *out);

/* When AGENT_EV_TIMER is due; false: never. */
bool agent_core_deadline(const struct agent_core *core, struct mono *at_out);

/* The spool can take less than configured (its disk is full). */
void agent_core_limit_spool(struct agent_core *core, uint64_t bytes_max);

/* What Hello says besides `held`; valid as long as the core. */
const struct agent_core_config *agent_core_identity(const struct agent_core *core);
/* What such an agent says first; borrows from both. */
struct msg_hello agent_hello(const struct agent_core_config *identity,
                             const struct held_attempt *held,
                             size_t held_len);

struct agent_core_counts {
    size_t held;     /* attempts not yet forgotten */
    size_t queued;   /* … not started */
    size_t occupied; /* … preparing, starting, running or stopping */
    uint64_t inflight_bytes;
    uint64_t log_inflight_bytes;
    uint64_t spool_bytes; /* estimated */
    size_t blobs;         /* files whose bytes the coordinator does not have */
    bool is_uploading;    /* some of those, for which it has space */
    uint64_t blob_inflight_bytes;
    bool ready;
    int64_t lease_ms; /* of the last welcome */
};
void agent_core_counts(const struct agent_core *core, struct agent_core_counts *out);
/* Attempts that have ended, and of which only some of the log is unacknowledged. */
size_t agent_core_unsent_logs(const struct agent_core *core);

/* The log of an attempt, of which the coordinator has the first `acked` bytes. */
struct agent_log {
    uint64_t serial;
    struct attempt_key key;
    struct run_id run_id;
    uint64_t acked, size;
};
void agent_core_each_log(const struct agent_core *core,
                         void (*fn)(void *ctx, const struct agent_log *log),
                         void *ctx);

/* The number of the last entry in the attempt's reports; 0: none, or no such attempt.
 */
uint64_t agent_core_reported(const struct agent_core *core, uint64_t serial);
/* A coordinator is there and has the attempt's entries up to that one on disk. */
bool agent_core_has_heard(const struct agent_core *core, uint64_t serial, uint64_t seq);
/* The pruner of an advisory sweep advises the attempt to stop. */
bool agent_core_advises_stop(const struct agent_core *core, uint64_t serial);
/* The attempt runs, and a responsive coordinator has yet to acknowledge its entries up
 * to `seq`. A decision to prune arrives before that acknowledgement. */
bool agent_core_awaits_decision(const struct agent_core *core,
                                uint64_t serial,
                                uint64_t seq);
/* The coordinator has answered the hello. */
bool agent_core_is_ready(const struct agent_core *core);

/* Asserts the relations between the core's parts; for tests. */
void agent_core_check(const struct agent_core *core);

#endif
