/* SPDX-License-Identifier: Apache-2.0 */
/* agent.h – an agent as a library: it executes attempts and reports what they said.
 *
 * Wiring, the same for a remote agent and for `winnow run`:
 *
 *     agent_create(&config, &agent, &err);
 *     transport_zmq_connect(… .cb = *agent_transport_callbacks(), .ctx = agent …, &t);
 *       or t = transport_loop_connect(server, agent_transport_callbacks(), agent);
 *     agent_start(agent, t);
 *     uv_run(…)
 *     agent_shutdown(agent, …), wait for AGENT_NOTICE_EXITED, agent_close(agent, …)
 *
 * The work-dir holds the agent's identity, the spool of reports that are not yet
 * acknowledged, the logs and scratch folders of attempts, the depot of their files. Two
 * agents never share one: the second takes a folder beside it (agent/identity.h).
 *
 * Single-threaded: everything on the thread of the uv loop. */
#ifndef AGENT_AGENT_H
#define AGENT_AGENT_H

#include <stddef.h>
#include <stdint.h>

#include "agent/machine/resources.h"
#include "base/compiler.h"
#include "base/err.h"
#include "base/times.h"
#include "proto/transport.h"

struct agent;
struct sampler_registry;
struct trial_observer;
struct uv_loop_s;
struct lifetime;

/* What the owner is told; from the loop only, never from inside a call of this header.
 */
enum agent_notice {
    AGENT_NOTICE_READY,        /* the coordinator said welcome; text: its home id */
    AGENT_NOTICE_DISCONNECTED, /* attempts run on; the transport keeps trying */
    AGENT_NOTICE_REFUSED,      /* text says why; tried again at long intervals */
    AGENT_NOTICE_TROUBLE,      /* no connection; text says why; may repeat */
    AGENT_NOTICE_TRIALS,       /* what users should know of their programs; once */
    AGENT_NOTICE_EXITED, /* a shutdown is complete: call agent_close now or later */
    AGENT_NOTICE_FAILED, /* it cannot continue; text says why. Call agent_close */
    AGENT_NOTICE_NR
};

typedef void (*agent_notice_fn)(void *ctx, enum agent_notice notice, const char *text);

/* Where the results are that the agent has produced. */
enum agent_results {
    AGENT_RESULTS_DELIVERED, /* the coordinator has all of them */
    AGENT_RESULTS_PUBLISHED, /* the rest is in the shared directory */
    AGENT_RESULTS_HELD       /* some are only in the work-dir */
};

/* All pointers are borrowed for the call of agent_create unless it says otherwise. */
struct agent_config {
    struct uv_loop_s *loop;                  /* outlives the agent */
    const struct pruner_registry *pruners;   /* as samplers */
    const struct sampler_registry *samplers; /* needed to read sweep files; outlives
                                                the agent */
    const char *work_dir;                    /* made if absent */
    const char *job; /* that a pool asked for and that it runs in; outlives the agent;
                        NULL: none */
    const struct lifetime *lifetime; /* outlives the agent; may be NULL */
    /* Whether the batch system has preempted that job, which may signal trials long
     * before the agent. Blocking, called on the thread pool. NULL: there is no job. */
    bool (*is_preempted)(void);
    int lock_fd; /* of identity_lock, which gave work_dir; taken. 0: not locked yet */
    const char *access_dir; /* shared with the coordinator: results that cannot be
                               delivered are left there; NULL: there is none */
    enum agent_results *results_out; /* set when the agent has closed; may be NULL */
    const char *key_name;            /* of the key that it connects with; NULL: none */
    const char *host;                /* NULL: the machine's name */
    /* Ids of sweeps that run their stored packages despite `in_place`; may be NULL.
     * Borrowed for the agent's life. */
    const char *packaged_sweep;
    const char *program;     /* "winnow 0.1.0", for people; NULL: "winnow" */
    const char *exe_path;    /* the program itself (WINNOW_EXE); NULL: /proc/self/exe */
    const char *helper_path; /* NULL: `winnow-trial` beside exe_path */
    uint32_t slots;          /* attempts at once; 0: the number of CPUs */
    struct resources_wanted resources; /* in place of what is found … */
    const char *nodes; /* … of machines for one trial, see nodes_find; NULL: that */
    bool no_bind;      /* trials run on any CPU */
    const char *recorder; /* a verb of exe_path that trials' programs are started
                             through, as `EXE VERB -- PROGRAM …`; NULL: none */
    bool in_place;        /* it works for the coordinator in whose home its work-dir is:
                             projects are used where they lie, and not their packages */
    const char *cache_dir;    /* shared with other agents of this machine, made when it
                                 is needed; NULL: $XDG_CACHE_HOME/winnow, as usual */
    uint64_t cache_bytes_max; /* 0: 20 GiB */
    int64_t usage_ms; /* between two measurements of a trial; 0: 10 s; below: none */
    bool expects_no_gpu_trials; /* so it connects without checking for busy GPUs */
    uint64_t spool_bytes_max;   /* 0: 1 GiB */
    uint64_t depot_bytes_max;   /* files that wait for the coordinator; 0: 64 GiB */
    int64_t shutdown_ms;        /* wait for acknowledgements at exit; 0: 5000 */
    agent_notice_fn notice;     /* may be NULL */
    void *notice_ctx;
    const struct trial_observer *observer; /* outlives the agent; may be NULL */
};

/* Opens the work-dir, restores the spool, starts the helper. ERR_NOTFOUND: no helper
 * program. ERR_IO: a library cannot be loaded. After an error the loop must run once
 * more to let go of what was begun. */
enum err_code agent_create(const struct agent_config *config,
                           struct agent **agent_out,
                           struct err *err);

/* For making the transport; its ctx is the agent. Static memory. */
const struct transport_callbacks *agent_transport_callbacks(void);

/* Before agent_start: it takes only the sweeps of the holder with this name. */
void agent_restrict(struct agent *agent, const char *holder);

/* Takes the transport (a client) and lets it begin. Call once. */
void agent_start(struct agent *agent, struct transport *transport);

/* Closes that transport and takes another one: the coordinator has moved. */
void agent_reconnect(struct agent *agent, struct transport *transport);

enum agent_shutdown {
    AGENT_SHUTDOWN_DRAIN,  /* what runs may end by itself, nothing new starts */
    AGENT_SHUTDOWN_LINGER, /* the same, but it does not exit before the next call */
    AGENT_SHUTDOWN_NOW     /* TERM, grace, KILL; they end `preempted` */
};

/* Begins an orderly end: attempts end, their reports are given config.shutdown_ms to be
 * acknowledged, and their files as long as they get on; a goodbye is said, then
 * AGENT_NOTICE_EXITED. A second call with NOW hurries a drain. */
void agent_shutdown(struct agent *agent, enum agent_shutdown how);
/* Before a shutdown for the job's time limit: trials that started before `start` have
 * had the whole job. */
void agent_note_time_limit(struct agent *agent, struct mono start);

/* Ends the agent at once, orderly or not: running attempts are taken along by the
 * helper. Call once; `closed` (may be NULL) comes from the loop when all memory is
 * gone.
 */
void agent_close(struct agent *agent, void (*closed)(void *), void *closed_ctx);

/* For status lines. */
struct agent_status {
    const char *agent_id; /* borrowed from the agent */
    const char *work_dir; /* that it uses; borrowed */
    uint64_t boot;
    uint32_t slots;
    const struct resources_found *resources; /* what it offers; borrowed */
    const char *nodes;   /* machines for one trial, "a,b"; NULL: this one; borrowed */
    const char *unbound; /* why trials are not bound to CPUs; NULL: they are, or were
                            not to be; borrowed */
    size_t running;      /* attempts whose program is starting or runs */
    size_t programs;     /* of those, the ones that have started */
    size_t held;         /* all attempts not yet forgotten */
    size_t files;        /* that the coordinator does not have yet */
    bool is_uploading;   /* some of those, now or once it is connected */
    int64_t lease_ms;    /* silence after which the coordinator gives it up */
    bool ready;          /* the coordinator said welcome */
};
void agent_status(const struct agent *agent, struct agent_status *status_out);
enum agent_results agent_results(const struct agent *agent);

/* What the coordinator does not have, for an agent that is about to close. */
struct agent_undelivered {
    size_t results, files; /* stay in the work-dir, for its next agent */
    size_t lost_results;   /* are only in memory */
    size_t lost_logs;      /* of attempts whose results were delivered */
};
struct agent_undelivered agent_undelivered(struct agent *agent);

#endif
