/* SPDX-License-Identifier: Apache-2.0 */
/* lifetime.h – when an agent ends by itself: before its job does, and when nobody needs
 * it.
 *
 * A batch system kills what runs at the end of a job. So the agent takes nothing new
 * once a trial would not be finished by then, and lets what still runs save in time.
 * Pure. */
#ifndef AGENT_ENGINE_LIFETIME_H
#define AGENT_ENGINE_LIFETIME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Before the end trials get TERM, and time to save. */
#define LIFE_SAVE_MS ((int64_t)45000)

/* All times are of one clock. */
struct life {
    int64_t begun_ms;
    int64_t ends_ms;      /* of the job; 0: it has no end */
    int64_t lead_ms;      /* trials get TERM so long before; 0: the default */
    int64_t idle_exit_ms; /* ends after so long without a trial; 0: never */
    int64_t idle_from_ms; /* kept by life_judge */
};

/* What the agent knows at that moment. */
struct life_facts {
    int64_t now_ms;
    int64_t trial_ms; /* how long a trial takes; 0: none has ended */
    size_t running;
};

enum life_verdict {
    LIFE_GO_ON,
    LIFE_DRAIN, /* take nothing new: another trial would not be finished */
    LIFE_LEAVE, /* end what runs, now */
    LIFE_IDLE,  /* end: there was nothing to do for too long */
    LIFE_NR
};

/* The lead time in effect: at most half of the job, so that trials get some work done.
 * By default LIFE_SAVE_MS, or a tenth of a short job. */
int64_t life_lead_ms(const struct life *life);

enum life_verdict life_judge(struct life *life, const struct life_facts *facts);

#endif
