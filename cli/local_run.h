/* SPDX-License-Identifier: Apache-2.0 */
/* local_run.h – a coordinator and an agent in one process and one loop, until one sweep
 * comes to rest: what `run FILE` and `resume SWEEP` without a coordinator do. */
#ifndef CLI_LOCAL_RUN_H
#define CLI_LOCAL_RUN_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "cli/cli.h"
#include "cli/offer.h"
#include "client/project/spec_file.h"

/* The exit status when hooks.tick has ended the run. */
#define LOCAL_RUN_HANDED_OVER 75
/* The exit status after a signal. */
#define LOCAL_RUN_INTERRUPTED 130

enum local_run_mode {
    LOCAL_RUN_WHOLE,
    /* Records the sweep and its pool for a later coordinator, and submits no job. */
    LOCAL_RUN_SUBMIT_ONLY,
    /* Does what is left of `sweep` without changing its state. The exit status is 0
     * once it rests, in whichever state. */
    LOCAL_RUN_CONTINUE,
    /* Has no sweep of its own, and runs those that are submitted until it is released.
     */
    LOCAL_RUN_HOST
};

/* Shared with the thread that uses a LOCAL_RUN_HOST. Zeroed at first. */
struct local_run_host {
    atomic_bool is_ready;    /* it accepts requests */
    atomic_bool is_locked;   /* another process holds the home; nothing was printed */
    atomic_bool is_draining; /* after a signal */
    atomic_bool is_released; /* set by the other thread */
};

struct coordinator;

/* Each may be NULL. */
struct local_run_hooks {
    /* The sweep is in the store and has work to do. An error ends the run. */
    enum err_code (*started)(void *ctx,
                             const char *sweep_id,
                             const char *name,
                             struct err *err);
    /* Several times a second from then on. True: exit now, and leave the jobs running.
     */
    bool (*tick)(void *ctx, struct coordinator *coordinator, uint64_t trials_ended);
    /* Before the pool's jobs are cancelled. `failure` says why it cannot start any;
     * NULL: no sweep is running any more. */
    void (*ending)(void *ctx, const char *failure);
    void *ctx;
};

/* Borrowed for the call. */
struct local_run_config {
    const char *home;
    struct offer offer;            /* of its agent */
    uint64_t artifact_quota_bytes; /* 0: as the disk allows */
    const char *artifacts;         /* bucket for them, s3://…; NULL: as before */
    int64_t log_age_ms;            /* 0: no log is cleaned */
    uint64_t log_limit_bytes;      /* 0: the usual one */
    const char *http; /* address of the web page; NULL: the usual one or, if that is
                       * taken, a free port; "none" */
    bool quiet;
    const struct spec_file *file;  /* to submit; NULL: resume `sweep` */
    const struct sweep_spec *spec; /* what stands in it */
    const struct origin *origin;   /* of its project; NULL: found out while it runs */
    const char *sweep;
    bool runs_package; /* `sweep` is an id, and its trials run its stored files */
    bool force_new;    /* submit as a new sweep */
    bool once;         /* it is only looked at: an interrupt ends it at once */
    enum local_run_mode mode;
    bool
        serves_later_sweeps; /* stays until those that were submitted to it rest, too */
    struct local_run_hooks hooks;
    struct local_run_host *host;           /* for LOCAL_RUN_HOST; else NULL */
    struct driver_pipe *driver;            /* may be NULL */
    const struct trial_observer *observer; /* of its agent; may be NULL */
    bool has_pool;    /* jobs run the trials, and not this process */
    const char *pool; /* added to those of the sweep file (core/spec/pool_spec.c); may
                         be NULL */
    bool keeps_pool;  /* its jobs outlive the run, and it survives outages of the batch
                         system */
    const char *job_lines;    /* start each of their scripts; may be NULL */
    const char *listen;       /* for their agents; NULL: all addresses */
    const char *cache_dir;    /* NULL: the usual one */
    uint64_t cache_bytes_max; /* 0: the usual size */
    /* Gets the sweep's id (mem_free) and nothing is printed of how it ended; NULL: it
     * is told. */
    char **sweep_id_out;
};

/* Runs; prints progress to stderr and the best trial to stdout; gives the exit status
 * (docs/commands.md). */
int local_run(const struct local_run_config *config);

struct where;
/* Tells how the sweep ended and its best trials, the latter on stdout or, if stdout is
 * for something else, on stderr, and unless quiet what to do now; gives the exit status
 * for its state (0 finished, 1 otherwise). where: a home or a coordinator. */
int local_run_result(const struct where *where,
                     const char *sweep_id,
                     bool to_stdout,
                     bool quiet);
/* The same without the notes of the kind `printed`, which may be NULL. */
int local_run_result_without(const struct where *where,
                             const char *sweep_id,
                             bool to_stdout,
                             bool quiet,
                             const char *printed);

#endif
