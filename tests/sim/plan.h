/* SPDX-License-Identifier: Apache-2.0 */
/* plan.h – what a seed decides before anything runs: how many agents, which kinds of
 * faults and how often. */
#ifndef TESTS_SIM_PLAN_H
#define TESTS_SIM_PLAN_H

#include <stddef.h>
#include <stdint.h>

#include "base/assert.h"

#define SIM_AGENTS_MAX 6u
#define SWEEPS_MAX     3u

/* X(SUFFIX, "name", shortest, longest time between two in ms) */
#define FAULTS(X)                                                                      \
    X(COORD_CRASH, "coordinator-crash", 5000, 120000)                                  \
    X(COORD_STOP, "coordinator-stop", 60000, 400000)                                   \
    X(AGENT_CRASH, "agent-crash", 10000, 150000)                                       \
    X(AGENT_LEAVE, "agent-leave", 30000, 300000)                                       \
    X(BREAK, "connection-break", 2000, 60000)                                          \
    X(HALF_OPEN, "half-open", 10000, 100000)                                           \
    X(PARTITION, "partition", 10000, 120000)                                           \
    X(STALL, "one-way-stall", 5000, 60000)                                             \
    X(SLOW, "slow-link", 5000, 60000)                                                  \
    X(FREEZE, "freeze", 10000, 100000)                                                 \
    X(DISK_FULL, "disk-full", 20000, 200000)                                           \
    X(DISK_SLOW, "disk-slow", 10000, 100000)                                           \
    X(CLOCK, "clock-jump", 20000, 200000)                                              \
    X(STEER, "steer", 10000, 100000)                                                   \
    X(CARRY, "carried-over", 0, 0)                                                     \
    X(UNTIDY, "untidy-transport", 0, 0)                                                \
    X(BAD_AGENT, "bad-agent", 0, 0)                                                    \
    X(TRIALS, "bad-trials", 0, 0)                                                      \
    X(DISK_ERROR, "disk-error", 20000, 200000)                                         \
    X(POWER, "power-loss", 20000, 300000)                                              \
    X(AGENT_POWER, "agent-power-loss", 20000, 300000)                                  \
    X(AGENT_FULL, "agent-disk-full", 20000, 200000)                                    \
    X(PREPARE, "preparation", 0, 0)                                                    \
    X(LOG_RULE, "log-rule", 0, 0)                                                      \
    X(POSTED, "posted-points", 500, 20000)                                             \
    X(JOB_SIGNAL, "job-signal", 20000, 200000)                                         \
    X(COPY, "copied-agent", 10000, 100000)                                             \
    X(DRAIN, "agent-drained", 10000, 100000)                                           \
    X(SITE, "site-trouble", 0, 0)

#define FAULT_ENUM(suffix, name, low, high) FAULT_##suffix,
enum fault {
    FAULTS(FAULT_ENUM) FAULT_NR
};

#define FAULTS_ALL ((UINT32_C(1) << FAULT_NR) - 1)
/* In a mask of faults: every run has a real SQLite store, not only some. */
#define PLAN_STORE (UINT32_C(1) << 31)
/* Messages cross the network as bytes in every run, not only in some. */
#define PLAN_WIRE (UINT32_C(1) << 30)
/* Agents live in jobs of a batch system in every run, not only in some. */
#define PLAN_JOBS (UINT32_C(1) << 29)
/* Sweeps are held by commands in every run, not only in some. */
#define PLAN_COMMANDS (UINT64_C(1) << 32)
/* A user edits a matrix in every run that allows one, or else in none, which also rules
 * out drawn populations and files. */
#define PLAN_MATRIX    (UINT64_C(1) << 33)
#define PLAN_NO_MATRIX (UINT64_C(1) << 34)
/* The jobs run on hosts that have outages, in every run. */
#define PLAN_HOSTS (UINT64_C(1) << 35)
/* All sweep files have a population, in every run that allows it. */
#define PLAN_POPULATIONS (UINT64_C(1) << 36)
/* Programs with checkpoints leave files in every run, not only in some. */
#define PLAN_FILES (UINT64_C(1) << 37)
static_assert(FAULT_NR <= 29, "faults and plans share the bits of a mask");

struct plan_agent {
    uint32_t slots;
    uint32_t gpus; /* devices 0..gpus-1 */
    uint32_t nodes;
    bool is_broken;       /* every program fails there … */
    uint64_t broken_gpus; /* … or on these devices */
    uint64_t busy_gpus;   /* other people use these at times */
    uint64_t spool_bytes_max;
};

struct plan {
    uint32_t faults;      /* bit of enum fault: it happens in this run */
    int64_t pace_percent; /* of the times between faults */
    int64_t faults_ms;    /* they happen that long */
    size_t agents_len;
    bool is_quiet;     /* a lab (lab.h) whose agents and coordinator stay up */
    bool always_fails; /* every program does, on its only agent */
    bool packs;        /* its sweeps have `gpus: auto`; see lab.h */
    struct plan_agent agents[SIM_AGENTS_MAX];
    uint32_t sweeps;
    bool handed_on; /* one sweep, held by `parallel`, of trials longer than a lease */
    bool jobs;      /* all agents but the first live in jobs (site.h) … */
    uint32_t job_slots; /* … of so many slots */
    bool hosts;         /* the jobs run on hosts (outage.h) … */
    bool only_outages;  /* … to which nothing else happens */
    bool look_fails;    /* … while all of them are cut off */
    bool commands;    /* all agents but the first belong to commands (commands.h) … */
    bool on_demand;   /* … which also start the coordinator */
    bool matrix;      /* a user also edits and runs a matrix (matrix.h) */
    bool populations; /* the sweep files have the pruner `pbt` */
    bool files;       /* programs with checkpoints leave files (files.h) */
    bool store;       /* the coordinator has a real SQLite store (home.h) */
    bool wire;        /* messages cross the network as bytes (frames.h) */
    uint32_t user_slots; /* of the coordinator; 0: any number */
    size_t batch_max;    /* most records of one commit */
    int64_t commit_ms_max;
};

struct sim;

/* Decides everything from sim->seed; kinds of faults outside the mask never happen, and
 * leaving one out does not change when the others do. */
void plan_make(struct sim *sim, uint64_t faults_mask);
bool plan_has(const struct plan *plan, enum fault fault);
const char *fault_name(enum fault fault);

/* An agent without room reports the least, the greatest and the last of many points. */
bool plan_thins_points(const struct plan *plan);

#endif
