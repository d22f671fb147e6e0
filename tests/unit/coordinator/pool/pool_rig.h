/* SPDX-License-Identifier: Apache-2.0 */
/* pool_rig.h – pools on a bench: needs in, acts and records out. Records are kept, so
 * that a restart can be tried at any point. */
#ifndef TESTS_UNIT_COORDINATOR_POOL_POOL_RIG_H
#define TESTS_UNIT_COORDINATOR_POOL_POOL_RIG_H

#include "coordinator/pool/pool.h"

/* One CPU a trial, of sweep 1. */
#define NEED(n)     ((struct pool_need){ .sweep = 1, .cpus = 1, .trials = (n) })
#define NO_ACT      POOL_ACT_NR
#define LONG_MS     (POOL_LOST_MS + 10 * MS_PER_S)
#define SLURM(more) "{kind: slurm" more "}"

struct pool_rig {
    struct pools pools;
    int64_t now_ms;
    struct pool_need needs[4];
    size_t needs_len;
    struct pool_act act; /* the newest */
    uint32_t asked;      /* number of the newest job */
    VEC(struct record *) records;
};

void pool_rig_init(struct pool_rig *rig);
void pool_rig_fini(struct pool_rig *rig);
/* Pools as their records make them, a long time after the start of the machine. */
void pool_rig_restart(struct pool_rig *rig);

/* A new pool; gives its key. sweep: that it serves; 0: all. */
uint32_t pool_rig_add(struct pool_rig *rig, const char *text, uint32_t sweep);
void pool_rig_record(struct pool_rig *rig, const struct record *record);
/* From now on so many trials of sweep 1 wait, and no others. */
void pool_rig_wait(struct pool_rig *rig, uint64_t trials);

/* The next act, or NO_ACT. Records what goes with it, but hears nothing of calls. */
enum pool_act_kind pool_rig_next(struct pool_rig *rig);
/* Passes time until the next act, `most_ms` at most. */
enum pool_act_kind pool_rig_pass(struct pool_rig *rig, int64_t most_ms);

/* The site's answer to the newest act. */
void pool_rig_said(struct pool_rig *rig, bool ok, const char *text);
/* The newest act, an `ask`, met a submit limit. */
void pool_rig_limited(struct pool_rig *rig, const char *text);
/* The next act that is no look, of which each finds that text; NULL: they fail. NO_ACT:
 * none came for half an hour. */
enum pool_act_kind pool_rig_look_until(struct pool_rig *rig, const char *text);
/* A job is asked for and the site takes it; gives its number. */
uint32_t pool_rig_ask(struct pool_rig *rig);
/* Looks until the site has been asked once; it says that text. */
void pool_rig_look(struct pool_rig *rig, const char *text);
/* The job's agent comes (and is at work), or goes. */
void pool_rig_agent(struct pool_rig *rig, uint32_t number, bool connected, bool busy);

struct pool *pool_rig_pool(const struct pool_rig *rig, uint32_t key);
/* NULL: it has ended. */
struct pool_job *pool_rig_job(const struct pool_rig *rig, uint32_t number);

#endif
