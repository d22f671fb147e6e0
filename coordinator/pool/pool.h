/* SPDX-License-Identifier: Apache-2.0 */
/* pool.h – decides which batch jobs to submit and cancel. Pure. */
#ifndef COORDINATOR_POOL_POOL_H
#define COORDINATOR_POOL_POOL_H

#include "base/base.h"
#include "base/times.h"
#include "core/record.h"

struct pool_spec;

/* ---- pool.c: pools of batch jobs that run agents: how many jobs are needed, and the
 * state of each.
 *
 * A pool makes three calls to its batch system: `ask` submits a job, `look` polls jobs,
 * and `back` cancels them. The caller uses this order:
 *
 *     pools_apply(record)*                  replay the stored state
 *     pools_next(…) → act                   the next action, one at a time
 *     pools_handle_response(…) → records    the result of a call
 *
 * A job is recorded before it is submitted, under a name that is never reused. After
 * any crash, the next poll therefore shows whether the job exists. Pure: each call
 * passes in the time. */

/* A job that the batch system does not list counts as pending for this long … */
#define POOL_UNSURE_MS ((int64_t)60 * MS_PER_S)
/* … and is looked for as long: batch systems under load accept jobs late. */
#define POOL_LOST_MS ((int64_t)600 * MS_PER_S)
/* Consecutive failed jobs before the pool stops submitting (fewer if no job has ever
 * worked), and the delay after the first, which doubles. A pool with working jobs is
 * not stopped: it submits again when one of them has ended. */
#define POOL_FAILS_MAX   6u
#define POOL_FAILS_FIRST 3u
/* Errors of `ask` cost no job, so their delay doubles only this often. */
#define POOL_REFUSED_DOUBLINGS 3u
#define POOL_BACKOFF_MS        ((int64_t)10 * MS_PER_S)
/* Interval between polls; doubles while nothing changes. */
#define POOL_LOOK_MS_MIN ((int64_t)2 * MS_PER_S)
#define POOL_LOOK_MS_MAX ((int64_t)30 * MS_PER_S)
#define POOL_TICK_MS     ((int64_t)500)
/* A cancellation is repeated after this time if the job is still listed. */
#define POOL_TOLD_MS ((int64_t)60 * MS_PER_S)
/* Polls stay frequent for this long after it. */
#define POOL_ENDING_MS ((int64_t)20 * MS_PER_S)
/* Pending jobs that are not needed are cancelled after this time. */
#define POOL_SURPLUS_MS ((int64_t)5 * MS_PER_S)
/* A running job whose agent has been gone this long no longer covers a waiting trial
 * … */
#define POOL_SILENT_MS ((int64_t)10 * MS_PER_S)
/* … and is cancelled after this if max_jobs keeps it from being replaced. */
#define POOL_REPLACE_MS ((int64_t)60 * MS_PER_S)
/* A command waits this long for files that are on an unreachable host. */
#define POOL_OUTAGE_MS ((int64_t)300 * MS_PER_S)
/* An agent that has come back offers its files within this time. */
#define POOL_OFFER_MS ((int64_t)2 * MS_PER_S)
/* A longer gap between two ticks means that the coordinator was suspended. */
#define POOL_GAP_MS ((int64_t)10 * MS_PER_S)
/* Exit status of `ask` for a submit limit: EX_TEMPFAIL. */
#define POOL_EXIT_LIMIT 75
/* Longest wait at a submit limit while the pool has jobs, whose progress ends the wait.
 * Without jobs it is POOL_LOOK_MS_MAX. */
#define POOL_LIMIT_MS_MAX ((int64_t)120 * MS_PER_S)

struct pool_job {
    uint32_t number;
    enum job_state state;
    bool spoke;
    bool refused; /* `ask` failed, which is recorded as JOB_ASKED with a cause */
    /* By this coordinator. An earlier one may have seen the job just before a crash. */
    bool is_found_absent;
    struct job_size size;
    char *id; /* NULL: not known */
    /* not recorded: */
    char *words;         /* the batch system's reason why it is pending; NULL: none */
    struct mono since;   /* asked for, or restarted */
    bool seen;           /* its agent came, since the last restart */
    bool connected;      /* it is there now … */
    bool busy;           /* … and has trials */
    bool worked;         /* … or had */
    bool leaving;        /* it is to be cancelled … */
    bool told;           /* … and the cancellation was sent … */
    struct mono told_at; /* … then */
    uint32_t spare;      /* slots that no trial is for, while it is on its way */
    unsigned missed;     /* looks in a row that did not find it */
    /* The job may have started while no coordinator was listening, until this many more
     * polls have found it waiting. */
    unsigned unobserved;
    bool started; /* its agent has connected since it last waited */
    /* It has been running without an agent since then. Silence counts only while its
     * host can be reached, so an outage renews this, but not `lost_at`. */
    struct mono silent_since, lost_at;
    struct mono returned_at; /* when an agent last connected to deliver something */
    struct mono reached_at;  /* by the last poll that did */
    bool delivers;           /* it was submitted for what an ended job has left */
    bool awaited;       /* set by the caller: its silent agent still has its trials */
    bool unreachable;   /* `look` cannot reach its host */
    bool outage_warned; /* set by the caller, until its agent is back */
    /* Its agent first connected during this call, so the response may be stale. */
    bool started_during_call;
    size_t secrets_len; /* it was submitted for so many of the pool's first secrets */
};

struct pool_secret {
    char *name;
    uint32_t misses; /* jobs that lacked it since an agent of the pool last had it */
};

struct pool {
    uint32_t key;
    uint32_t sweep;  /* that it serves; 0: all */
    uint64_t holder; /* as in its record */
    struct pool_spec *spec;
    char *text;                  /* as in its record */
    char *stopped;               /* why no more is asked for; NULL: it is in use */
    VEC(struct pool_job *) jobs; /* that have not ended */
    bool leaving;                /* it goes when its jobs have */
    uint32_t ended;              /* jobs that have */
    char *last_words;            /* why the newest of them ended; NULL: none did */
    struct job_size last_size;   /* of its newest record of a job */
    /* not recorded: */
    unsigned features;      /* enum pool_feature, from its program's last response */
    bool unused;            /* set by the caller: no sweep file defines it any more */
    bool is_frozen;         /* … no command is there to make its calls */
    bool is_unattended;     /* … nobody is there to restart it after it has stopped */
    bool is_of_command;     /* … its calls have a command's environment */
    bool trials_wait;       /* … some wait for the agent that has their checkpoints */
    uint64_t group;         /* … it serves the needs of this group */
    bool avoids_drained;    /* its last `ask` excluded hosts that a user has drained */
    bool lacked_hosts;      /* its `limit` came from those, or from unreachable ones */
    bool busy;              /* a call is out … */
    bool proven;            /* one of its agents came */
    bool refused;           /* the last failure was an error of `ask` */
    bool is_used_up;        /* … or a step that got no trial */
    unsigned fails;         /* in a row */
    struct mono not_before; /* asks for nothing until then */
    struct mono look_at;    /* the next look, while there are jobs … */
    int64_t look_ms;        /* … and the wait for the one after */
    char *poll_error;       /* why the last look failed; NULL: it did not */
    uint32_t undelivered;   /* directories of ended jobs that await another agent */
    bool wanted;            /* trials were waiting for it at the last check */
    bool surplus;           /* more jobs wait than are needed … */
    struct mono surplus_since; /* … since then */
    char *limit;          /* the submit limit that the last `ask` met; NULL: none */
    int64_t limit_ms;     /* the current wait at that limit */
    bool limit_warned;    /* set by the caller */
    VEC(char *) excluded; /* nodes that new jobs avoid; see pool_exclude.c */
    VEC(const char *) suspected;     /* set by the caller: they avoid these for now */
    VEC(struct pool_secret) secrets; /* of its sweeps; see pool_secrets.c */
};

struct pools {
    VEC(struct pool *) list; /* in order of their making */
    uint32_t next_pool, next_job;
    struct mono ticked; /* last call of pools_next */
    bool held; /* set by the caller: the needs are unknown, so no job is submitted or
                  cancelled because of them */
};

void pools_init(struct pools *pools);
void pools_fini(struct pools *pools);
struct pool *pools_find(const struct pools *pools, uint32_t key);
/* Of those that were added to `winnow coordinator`; NULL: there is none. */
const struct pool *pools_first_shared(const struct pools *pools);
/* The job with that number; *pool_out (may be NULL) gets its pool. NULL: none. */
struct pool_job *
pools_job(const struct pools *pools, uint32_t number, struct pool **pool_out);

/* REC_POOL and REC_JOB. now: 0 in a replay. */
enum err_code pools_apply(struct pools *pools,
                          const struct record *record,
                          struct mono now,
                          struct err *err);

/* Trials that no agent has capacity for. */
struct pool_need {
    uint32_t sweep;
    uint64_t group;
    uint32_t cpus, gpus; /* of one trial */
    uint32_t gpu_share;  /* see core/gpu_share.h */
    uint64_t memory_bytes;
    uint32_t nodes; /* machines that one trial spans */
    uint64_t trials;
    char *const *secrets; /* the sweep's */
    size_t secrets_len;
};

struct resources;
/* Without sweep, group and trials. */
struct pool_need pool_need_of(const struct resources *need);
struct job_size pool_job_size(const struct pool_spec *spec,
                              const struct pool_need *need);

enum pool_act_kind {
    POOL_ASK,  /* record the job, then submit it */
    POOL_LOOK, /* ask what became of all its jobs */
    POOL_BACK, /* cancel the jobs that are `leaving` and not `told` */
    POOL_STOP, /* record that it asks for nothing more, and why: pool->last_words */
    POOL_DROP, /* record that it is gone */
    POOL_ACT_NR
};

struct pool_act {
    enum pool_act_kind kind;
    struct pool *pool;
    struct job_size size; /* POOL_ASK */
    bool delivers;        /* … for `undelivered` */
};

/* The next action; false: none now. The caller carries it out before calling again, and
 * passes the result of each call to pools_handle_response. */
bool pools_next(struct pools *pools,
                const struct pool_need *needs,
                size_t needs_len,
                struct mono now,
                struct pool_act *out) MUST_USE;
/* Whether there may be something to do without anything else happening: the caller asks
 * again after POOL_TICK_MS. */
bool pools_mark_dirty(const struct pools *pools);

/* The result of a call. Results for a removed pool are ignored. */
struct pool_answer {
    uint32_t pool;
    enum pool_act_kind call;
    const uint32_t *jobs; /* that the call was about */
    size_t jobs_len;
    bool ok;
    bool limited;      /* it failed at a submit limit: the job was not submitted */
    unsigned features; /* enum pool_feature */
    bool terminated;   /* by SIGTERM, as all processes are when a job ends */
    const char *text;  /* the pool program's output, or why it failed */
};

/* Changes of jobs that follow from it, to be recorded in order. */
struct pool_change {
    struct rec_job job;  /* its id is owned */
    char *cause;         /* owned; NULL: none */
    bool is_interrupted; /* it has ended, and the next agent on its host has its work */
};
typedef VEC(struct pool_change) pool_changes;
void pool_changes_fini(pool_changes *changes);
void pools_handle_response(struct pools *pools,
                           const struct pool_answer *answer,
                           struct mono now,
                           pool_changes *out);

/* Whether the job is listed as running although its agent or its host has stopped
 * responding. */
bool pool_job_is_lost(const struct pool_job *job, struct mono now);

/* NULL: the pool is not at one, or only waits for its hosts. */
const char *pool_submit_limit(const struct pool *pool);

/* Those that count towards max_jobs. */
size_t pool_live_jobs(const struct pool *pool, struct mono now);

/* ---- pool_agents.c ---- */

/* Whether an agent that may hold results is about to connect. */
bool pool_awaits_agent(const struct pool *pool, struct mono now);
/* Whether one has lost its connection, and may well return. */
bool pool_has_lost_agent(const struct pool *pool, struct mono now);

/* How the job's agent is now. */
void pool_job_seen(struct pool *pool,
                   struct pool_job *job,
                   bool connected,
                   bool busy,
                   struct mono now);

/* ---- pool_call.c: one call of a pool program, as arguments and environment variables.
 * Pure. */

/* "winnow-", digits of the home, a number. */
#define POOL_JOB_NAME_SIZE 48

/* Owns all that it points to, so that it may be carried out at any later time. */
struct pool_call {
    uint32_t pool;
    enum pool_act_kind call; /* POOL_ASK, POOL_LOOK or POOL_BACK */
    char *program;           /* a kind, or the path of a custom program */
    VEC(char *) words;       /* after the program's name */
    VEC(char *) env;         /* "WINNOW_JOB=…" */
    VEC(uint32_t) jobs;      /* that it is about */
};

/* job: POOL_ASK only. POOL_BACK sets `told` of the jobs. */
struct pool_call *pool_call_make(struct pool *pool,
                                 enum pool_act_kind call,
                                 const struct pool_job *job,
                                 const char *home_id);
void pool_call_destroy(struct pool_call *call);

void pool_job_name(const char *home_id, uint32_t number, char out[POOL_JOB_NAME_SIZE]);
/* The number of a job of that home; 0: it is none. */
uint32_t pool_job_number(const char *name, const char *home_id);

/* ---- pool_secrets.c: a pool submits no more jobs for a sweep once they keep lacking
 * one of its secrets. That is not recorded, and any change to the pool undoes it. */

void pool_add_secrets(struct pool *pool, char *const *names, size_t len);
void pool_forget_secrets(struct pool *pool);
/* Call it before pool_job_seen. `variables` are those of the job's connected agent. */
void pool_see_variables(struct pool *pool,
                        const struct pool_job *job,
                        const char *variables);
bool pool_lacks_secret(const struct pool *pool);
/* The first of these that its jobs keep lacking; NULL: none. */
const char *
pool_missing_secret(const struct pool *pool, char *const *names, size_t len);
/* How its jobs can get the secret; owned. */
char *pool_secret_advice(const struct pool *pool, const char *name) MUST_USE;

/* ---- pool_exclude.c: keeps a pool's new jobs off nodes on which trials keep failing.
 * The list is not recorded, and any change to the pool empties it. Pure. */

bool pool_excludes(const struct pool *pool, const char *node);
/* The pool program can exclude nodes, and does not exclude this one yet. */
bool pool_can_exclude(const struct pool *pool, const char *node);
/* Whether a job has yet to start, perhaps on another node. */
bool pool_has_pending_job(const struct pool *pool);
/* Has the next job avoid that node too, whose name is borrowed. */
void pool_avoid_drained(struct pool *pool, const char *node);
/* Whether a call or a cancellation may be delaying its next job. */
bool pool_is_making_room(const struct pool *pool);

#endif
