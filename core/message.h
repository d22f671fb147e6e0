/* SPDX-License-Identifier: Apache-2.0 */
/* message.h – the messages between coordinator and agents, except reports
 * (core/report.h). Both sides use these structs; proto/winnow.proto describes each
 * message. Strings and arrays are borrowed unless stated otherwise. */
#ifndef CORE_MESSAGE_H
#define CORE_MESSAGE_H

#include "base/base.h"
#include "base/limits.h"
#include "core/ids.h"
#include "core/record.h"
#include "core/states.h"

/* ---- an agent says ---- */

/* An attempt that an agent runs, has queued, or has ended without the end being
 * acknowledged. */
struct held_attempt {
    struct attempt_key key;
    bool started;
    bool ended;
    bool is_intact;    /* it runs undisturbed, or has ended with a result */
    uint64_t next_seq; /* number that its next entry will get */
    uint64_t boot;     /* under which it ran */
};

/* The state of an agent's GPUs. All zero: not known. */
struct gpu_load {
    uint64_t busy; /* bit i: other people's processes hold much memory on device i */
    uint32_t free_mib[GPUS_PER_AGENT_MAX]; /* that they leave, by device index */
    uint64_t exclusive;                    /* bit i: device i admits only one process */
    uint32_t total_mib[GPUS_PER_AGENT_MAX];
    uint32_t used_mib[GPUS_PER_AGENT_MAX]; /* by trials with `gpus: auto` */
    uint64_t host_mib; /* the most host memory that one of those holds */
};

struct msg_hello {
    const char *agent_id;
    const char *key_name; /* which its id begins with; NULL: the id is all there is */
    int64_t time_ms;      /* its wall clock; 0: not sent */
    bool may_take_name;   /* it is new: it may be called like its key if nobody is */
    const char *host;
    const char *program;  /* "winnow 0.1.0", for people */
    const char *job;      /* that a pool asked for, and that it runs in; NULL: none */
    const char *job_id;   /* of the batch job that it runs in; NULL: none */
    const char *job_node; /* the batch system's name for `host`; NULL: the same */
    int64_t left_ms;      /* that trials can still run in its job … */
    int64_t job_ms;       /* … and could when it started; 0: there is no time limit */
    uint64_t boot;
    uint32_t pid;
    uint32_t slots, cpus;
    uint64_t memory_bytes;
    uint64_t gpu_mask; /* bit i: device index i */
    struct gpu_load gpu_load;
    bool uses_busy_gpus;   /* the user named the devices */
    uint32_t nodes;        /* machines of its job; 0: 1 */
    const char *variables; /* names in its environment, ",A,B,"; NULL: not sent */
    const char *holder;    /* name of the command that it works for; NULL: none */
    const char *home_id;   /* NULL when nothing is held */
    const struct held_attempt *held;
    size_t held_len;
    /* Not sent; the receiver fills these in. */
    const char *user;    /* name of the CURVE key, NULL without CURVE */
    const char *owner;   /* it runs only this user's sweeps; NULL: everybody's */
    bool confined;       /* it may concern itself only with its own attempts */
    bool is_alone;       /* with only_sweep: no other client of it will come back */
    uint32_t only_sweep; /* 0: it runs commands of every sweep. Otherwise it passes this
                            sweep's points to an ask-and-tell client, gets as many as
                            EV_WANT requests and needs no resources */
};

struct msg_heartbeat {
    uint64_t boot;
    bool leaving;    /* the agent is shutting down */
    int64_t time_ms; /* its wall clock; 0: not sent */
    struct gpu_load gpu_load;
};

struct msg_log {
    struct attempt_key key;
    uint64_t offset; /* bytes from the start of the attempt's log */
    const uint8_t *data;
    size_t len;
};

/* Checkpoints that an agent has on its disk. */
struct msg_kept {
    const char *sweep_id; /* run id; perhaps of a sweep that is not the home's */
    const uint32_t *trials;
    size_t len;
};

/* ---- the coordinator says ---- */

/* What becomes of an attempt that was presented. The numbers are sent. */
enum verdict_kind {
    VERDICT_KEEP = 1, /* it runs on */
    VERDICT_STOP = 2, /* stop it, but keep reporting */
    VERDICT_FORGET = 3
};

struct verdict {
    struct attempt_key key;
    enum verdict_kind verdict;
    uint64_t acked_seq;
    uint64_t log_acked;
};

struct msg_welcome {
    const struct verdict *verdicts;
    size_t verdicts_len;
    const char *home_id;
    uint32_t lease_ms;         /* 0: the default, as for the windows */
    uint32_t window_bytes;     /* unacknowledged report bytes that may be out */
    uint32_t log_window_bytes; /* … and log bytes */
    bool has_key_name;         /* the agent's id is the name of its key */
};

struct msg_refuse {
    enum err_code code;
    const char *text;
};

/* A revision of a sweep's file. */
struct msg_sweep {
    uint32_t sweep;
    uint32_t revision;
    const char *sweep_id; /* run id */
    const char *name;
    const char *spec;
    const char *mlproject; /* NULL: none */
    const char *directory;
    const char *project;    /* hash of the project's package; NULL: use `directory` */
    uint64_t project_bytes; /* of the package; 0: the coordinator does not have it */
    const char *experiment; /* its name in the sweep file; NULL: Default */
    int64_t experiment_id;
    const char *experiment_location; /* of its runs' artifacts; NULL: the home */
    uint32_t rules;                  /* see core/stored_rules.h */
    uint64_t kept_bytes;       /* of an attempt's working copy, at most; 0: none */
    uint64_t checkpoint_bytes; /* the same of its checkpoint directory */
    int64_t created_ms;        /* 0: unknown */
    bool preload;              /* run.preload, which `spec` lacks */
};

/* For a member of a population; otherwise zeroed. */
struct member_start {
    int64_t stop_step;   /* the program may exit after it */
    uint32_t origin;     /* its first ancestor, whose number the program gets */
    uint32_t source;     /* 1 + the trial whose stored files it needs if it has none */
    int64_t source_step; /* the last one of that trial, which may be itself */
};

struct msg_assign {
    struct attempt_key key;
    struct run_id run_id;
    const double *x;
    size_t x_len;
    uint64_t gpu_mask;  /* bit i: device index i */
    uint32_t gpu_level; /* trials that may share its device; 0: its file says so */
    bool prefetch;
    bool fresh; /* empty its checkpoint directory first */
    uint32_t revision;
    bool has_seed; /* else the sweep file gives it (spec_run_seed) */
    uint32_t seed;
    bool may_download; /* the coordinator may have a save from another agent */
    int64_t gap_step;  /* a first report at this step skips one; 0: unknown */
    struct member_start member;
};

struct msg_stop {
    struct attempt_key key;
    enum stop_reason reason;
    bool only_unstarted;
    bool discards_files; /* they are neither kept nor resumed, so a save may be cut
                            short */
    const char *cause;   /* may be NULL */
};

struct msg_ack {
    struct attempt_key key;
    uint64_t seq;
    bool resend;
    bool drop_checkpoint; /* the agent's checkpoint of the trial is obsolete */
};

struct msg_log_ack {
    struct attempt_key key;
    uint64_t offset;
};

/* Checkpoints that no trial will resume from. */
struct msg_drop {
    uint32_t sweep;
    struct run_id sweep_id;
    const char *path; /* the directory that all agents share; NULL: their own */
    const uint32_t *trials;
    size_t len;
    const char *directory; /* not sent: the base directory of `path` */
};

/* Points that a client logged, for an attempt that runs there, to be reported as its
 * own. */
struct msg_posted {
    struct attempt_key key;
    uint64_t ticket;
    struct rec_points points; /* only the columns are sent */
    struct record *record;    /* not sent: the owner of the points, if any */
};

/* ---- files; each is named by the SHA-256 of its bytes in 64 lower-case digits ---- */

/* An agent requests a chunk of a file … */
struct msg_blob_get {
    const char *hash;
    uint64_t offset;
    uint32_t window; /* most bytes that the answer may hold */
};

/* … and gets it. */
struct msg_blob_data {
    const char *hash;
    uint64_t offset;
    uint64_t size; /* of the whole file */
    const uint8_t *data;
    size_t len;
    const char *error; /* NULL, or why there is no data */
};

/* An agent sends a chunk of a file, or offers the file if there is no data … */
struct msg_blob_put {
    const char *hash;
    uint64_t size; /* of the whole file */
    uint64_t offset;
    const uint8_t *data;
    size_t len;
};

/* … and the reply has the number of bytes received. */
struct msg_blob_have {
    const char *hash;
    uint64_t have; /* bytes [0, have) are there; the size: all, on disk */
    bool resend;   /* resend from offset `have` */
    /* ERR_NOTFOUND: no run references the file. ERR_CORRUPT: the data did not match the
     * hash. ERR_AGAIN: other files go first. Any other error: there is currently no
     * space. */
    enum err_code refused;
    const char *text; /* why; may be NULL */
};

#endif
