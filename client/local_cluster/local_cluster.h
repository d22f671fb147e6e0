/* SPDX-License-Identifier: Apache-2.0 */
/* local_cluster.h – the workers that a command brings to the coordinator of its
 * home. */
#ifndef CLIENT_LOCAL_CLUSTER_LOCAL_CLUSTER_H
#define CLIENT_LOCAL_CLUSTER_LOCAL_CLUSTER_H

#include <uv.h>

#include "agent/agent.h"
#include "base/base.h"
#include "base/json.h"
#include "client/connection/connection.h"
#include "client/launch/attachment.h"
#include "coordinator/thread_pool.h"

/* The resources that the user gave to an agent; it detects the rest. Borrowed. */
struct offer {
    uint32_t slots; /* 0: the number of CPUs */
    struct resources_wanted resources;
    bool no_bind;     /* do not pin trials to CPUs */
    int64_t usage_ms; /* usage sampling interval; 0: the default; negative: off */
};

/* ---- agent_dirs.c: gives each command in a home its own agent work directory. */

struct agent_dir {
    char *path;           /* owned; NULL: none was chosen */
    int lock_fd;          /* passes to the agent */
    bool has_sweep_ended; /* so it is freed, unless results or files remain in it */
};

/* Locks the one that is kept for the sweep (NULL: none), or else a free one. `adopts`:
 * the command is alone, and continues the interrupted sweeps. ERR_STATE: another
 * process is running that sweep. */
enum err_code agent_dir_choose(const char *home,
                               const char *sweep_id,
                               bool adopts,
                               struct agent_dir *out,
                               struct err *err);
/* NULL frees it for other sweeps. */
void agent_dir_keep_for(const struct agent_dir *dir, const char *sweep_id);
/* Removes the working copies of killed agents: the home's, and those of jobs beside it
 * or in the current directory. `is_alone`: no other command is using the home. */
void agent_dirs_remove_stale_copies(const char *home, bool is_alone);
/* For a sweep that has been removed. */
void agent_dirs_remove_checkpoints(const char *home, const char *sweep_id);
/* Whether one has results or checkpoints of that sweep, which others could not use. */
bool agent_dir_is_kept_for(const char *home, const char *sweep_id);

/* ---- local_workers.c: holds a command's sweeps, and runs their trials on an agent in
 * this process or in a pool, through any number of coordinators.
 *
 *     open → start_agent, unless it has a pool → hold → run → close
 */

/* In order of urgency. */
enum local_end {
    LOCAL_END_NONE,
    LOCAL_END_DRAIN,  /* as FINISH, once the running trials have ended */
    LOCAL_END_FINISH, /* as STOP, once the pool's agents have sent their files */
    LOCAL_END_STOP,   /* stops the trials, and cancels the pool's jobs */
    LOCAL_END_LEAVE   /* at once; the pool's jobs keep running */
};

/* What it points to outlives the workers. The callbacks are called on the thread that
 * runs the loop, and each may be NULL. */
struct local_workers_config {
    struct attachment_config attachment;
    struct offer offer;
    const char *cache_dir;                 /* NULL: the default */
    uint64_t cache_bytes_max;              /* 0: the default */
    const char *packaged_sweep;            /* see struct agent_config */
    const struct trial_observer *observer; /* may be NULL */
    const char *pool;           /* added to those of the sweep files; may be NULL */
    uint32_t undelivered;       /* of that pool, as in struct pool */
    bool has_kept_work;         /* its hosts may have results of an earlier command */
    bool expects_no_gpu_trials; /* see struct agent_config */
    bool keeps_pool;            /* no job is ever cancelled */
    bool uses_shared_pools;     /* those of `winnow coordinator`, which outlive it */
    bool is_shared;             /* see struct ev_hold, also for … */
    bool is_unattended;         /* … this */
    void (*before_output)(void *ctx);
    void (*on_status)(void *ctx); /* several times a second */
    void (*on_closed)(void *ctx); /* the loop ends with the owner's handles */
    void *ctx;
};

/* Embedded in its owner, which may read the fields up to `failure`. */
struct local_workers {
    struct local_workers_config config;
    uv_loop_t loop;
    struct attachment *attachment; /* for the owner until the loop runs */
    struct held_sweeps *held;
    struct agent *agent; /* NULL: there is none */
    struct agent_dir dir;
    bool is_primary;
    json_t *status; /* the last response to a poll; see hold_respond */
    _Atomic enum local_end end;
    _Atomic bool is_closed;
    struct err failure; /* why they stopped; already printed */

    char *holder;
    json_t *cells;        /* the held ones of a matrix, as {id: true}; NULL: all */
    const char *pool;     /* that is still to be added */
    uint32_t connections; /* of the attachment, at the last response */
    bool is_agent_started, is_agent_lost, is_agent_refused, is_agent_closing;
    enum local_end agent_end; /* last passed to the agent */
    bool found_staged_files;  /* in the home, when the command began */
    struct mono ending_since, cancelling_since, storing_line_at; /* zero: not yet */
    uv_async_t wake;
    uv_thread_t thread;
    bool has_thread;
    struct thread_pool *poller;
    struct {
        struct thread_pool_job job;
        json_t *args, *response;
        struct err err;
        uv_timer_t pause; /* active while the next one waits for a pool program */
    } poll;
    struct {
        struct batch_system *batch_system;
        struct notifier *notifier;
        json_t *answers;  /* of pool programs; not reported yet */
        json_t *failures; /* of the notifier, which they outlive */
        int64_t taken;    /* on this connection … */
        int64_t calls;    /* … and the pool programs that still run */
        bool owes_report; /* after the notifier has closed */
    } tasks;
};

/* Connects to the coordinator. Close them after an error too. */
enum err_code local_workers_open(struct local_workers *self,
                                 const struct local_workers_config *config,
                                 struct err *err);
/* The arguments are those of agent_dir_choose. */
enum err_code local_workers_start_agent(struct local_workers *self,
                                        const char *sweep_id,
                                        bool adopts,
                                        struct err *err);
/* Holds the sweeps in `held` under that name, from now on. Without an agent or a pool,
 * they are left to the coordinator's agents until that coordinator disappears. */
enum err_code
local_workers_hold(struct local_workers *self, const char *holder, struct err *err);
/* After that: also runs this sweep, until another command wants it. */
void local_workers_adopt(struct local_workers *self, const char *sweep_id);

/* Returns when they have ended. */
void local_workers_run(struct local_workers *self);
/* The same on a thread of its own; returns at once. */
void local_workers_run_thread(struct local_workers *self);
/* From any thread. Does nothing if they are ending more urgently. */
void local_workers_end(struct local_workers *self, enum local_end how);
/* Waits for the thread, ends the hold and frees them. Returns whether the coordinator
 * has exited with that. Does nothing if `self` is zeroed. */
bool local_workers_close(struct local_workers *self);

/* ---- local_tasks.c: the pool programs and notifications of local_workers.c, on its
 * loop. */

void local_tasks_open(struct local_workers *self);
/* For the next poll; it takes the answers. */
json_t *local_tasks_report(struct local_workers *self) MUST_USE;
/* Starts the tasks in self->status. */
void local_tasks_take(struct local_workers *self, bool is_new_connection);
/* After the last poll. The loop runs until the last notifications have been tried. */
void local_tasks_close(struct local_workers *self);
/* Ends the pause before the next poll, if there is one. */
void local_workers_poll_now(struct local_workers *self);

/* ---- local_agent.c: the agent of local_workers.c, on its loop. */

/* Gives it a transport to the attachment's current coordinator. */
enum err_code local_agent_connect(struct local_workers *self, struct err *err);
/* Follows self->end. Once it has closed, self->agent is NULL and `wake` is sent. */
void local_agent_end(struct local_workers *self);
/* Prints the first error, and ends them. */
void local_workers_fail(struct local_workers *self,
                        const struct err *err,
                        enum local_end how);
void local_workers_say(const struct local_workers *self, const char *text);

#endif
