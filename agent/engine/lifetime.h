/* SPDX-License-Identifier: Apache-2.0 */
/* lifetime.h – decides when an agent exits by itself: before its job's time limit, or
 * when it is idle or abandoned.
 *
 * A batch system kills whatever still runs at the end of a job, so the agent gives
 * running trials time to save. Pure. */
#ifndef AGENT_ENGINE_LIFETIME_H
#define AGENT_ENGINE_LIFETIME_H

#include <stddef.h>
#include <stdint.h>

/* Default time between SIGTERM and the end of the job, for trials to save. */
#define LIFETIME_SAVE_MS ((int64_t)45000)

/* All times use the same clock. */
struct lifetime {
    int64_t begun_ms;
    int64_t ends_ms;         /* of the job; 0: it has no end */
    int64_t lead_ms;         /* between SIGTERM and ends_ms; 0: the default */
    int64_t idle_exit_ms;    /* idle timeout; 0: none */
    int64_t offline_exit_ms; /* without a coordinator and programs; 0: no limit */
    int64_t offline_from_ms; /* set by lifetime_decide */
    int64_t idle_from_ms;    /* start of the idle period; set by lifetime_decide */
    int64_t decided_ms;      /* time of the last call of lifetime_decide */
    int64_t lost_ms;         /* job time that passed while the agent was suspended */
};

/* The agent's current state. */
struct lifetime_facts {
    int64_t now_ms;
    size_t running;
    bool is_offline; /* it has no connection, and runs no program */
};

enum lifetime_verdict {
    LIFETIME_CONTINUE,
    LIFETIME_EXIT,      /* stop the running trials now */
    LIFETIME_IDLE,      /* exit: the idle timeout has expired */
    LIFETIME_ABANDONED, /* exit, even with results */
    LIFETIME_NR
};

/* The lead time in effect: at most half of the job, so that trials get some work done.
 * By default LIFETIME_SAVE_MS, or a tenth of a short job. */
int64_t lifetime_lead_ms(const struct lifetime *lifetime);

/* When running trials are stopped, in a job with a time limit. */
int64_t lifetime_deadline_ms(const struct lifetime *lifetime);

/* Whether the agent was paused for several seconds, in a job with a time limit. */
bool lifetime_was_suspended(const struct lifetime *lifetime, int64_t now_ms);

/* Extends the deadline after a suspension, because Slurm does not count suspended time.
 * left_ms: the remaining time that the batch system reports; 0: unknown. */
void lifetime_resume(struct lifetime *lifetime, int64_t now_ms, int64_t left_ms);

/* A trial that started before this time has had the whole job. */
int64_t lifetime_whole_job_ms(const struct lifetime *lifetime);

enum lifetime_verdict lifetime_decide(struct lifetime *lifetime,
                                      const struct lifetime_facts *facts);

#endif
