/* SPDX-License-Identifier: Apache-2.0 */
/* pool_spec.h – the settings of a pool: its batch system, and the number and size
 * of its jobs. `pools` in a sweep file is a list of them; `winnow pool add` and the
 * store use a map with the same keys. Pure. */
#ifndef CORE_SPEC_POOL_SPEC_H
#define CORE_SPEC_POOL_SPEC_H

#include "base/base.h"

struct spec_item;

/* Pools of one sweep file. */
#define POOLS_MAX     16
#define POOL_JOBS_MAX 10000u
/* Words for the site's own command. */
#define POOL_ARGS_MAX 64
/* Of one option, such as all hosts: it becomes a variable of a program. */
#define POOL_OPTION_BYTES_MAX 65536

/* An option specific to one batch system: PARTITION=short. */
struct pool_option {
    char *name, *value;
};

/* As the pool's program gets it; owned. */
char *pool_option_variable(const struct pool_option *option) MUST_USE;

struct pool_spec {
    char *name; /* its kind's, unless it is given */
    char *kind; /* slurm, kubernetes, …, or the path of a program of the site's */
    uint32_t max_jobs;    /* at once */
    uint32_t max_waiting; /* of those, in the queue; 0: no limit */
    uint32_t slots;       /* concurrent trials per job; 0: as many as fit its machine */
    int64_t time_ms;      /* of a job; 0: the batch system's default */
    int64_t lead_ms; /* trials are signalled so long before its end; 0: the default */
    int64_t idle_ms; /* an agent without a trial ends after this */
    char *before;    /* shell lines that run first in each job; NULL: none */
    char **args;     /* for the site's own command */
    size_t args_len;
    struct pool_option *options;
    size_t options_len;
};

/* A map, or only the word for its kind. Gives NULL when something is wrong with it. */
struct pool_spec *pool_spec_read(struct spec_item item);
/* The same from a text, as pool_spec_print makes it. */
enum err_code pool_spec_parse(const char *text,
                              const char *source,
                              struct pool_spec **out,
                              struct err *err);
/* The key of any kind of pool that equals `name` or is spelled most like it; static.
 * NULL: none is close. */
const char *pool_spec_nearest_key(struct str name);
/* As a map on one line, with all defaults filled in. */
void pool_spec_print(const struct pool_spec *spec, struct strbuf *out);

/* What a pool's program declares; see `describe` in docs/reference/pools.md. */
enum pool_feature {
    POOL_IS_DESCRIBED = 1u << 0,
    POOL_SHARES_FILES = 1u << 1,
    POOL_EXCLUDES_NODES = 1u << 2,
    POOL_RUNS_COORDINATOR = 1u << 3,
    POOL_HAS_DEFAULT_TIME = 1u << 4,
    POOL_CHECKS_REQUESTS = 1u << 5,
    POOL_RUNS_STEPS = 1u << 6,
    POOL_FILLS_NODES = 1u << 7,
    POOL_SENDS_SECRETS = 1u << 8,
};
/* For programs without that call, which earlier releases told apart by their names. */
unsigned pool_features_by_name(const char *kind);

/* Why some of a job's GPUs stay idle, and the remedy, as the end of a warning; owned.
 * NULL: `slots` trials with `trial_gpus` each (gpu_share.h) use all of them. */
char *pool_idle_gpus(uint32_t job_gpus,
                     uint32_t slots,
                     uint32_t trial_gpus,
                     uint32_t gpu_share) MUST_USE;
void pool_spec_destroy(struct pool_spec *spec);
void pool_spec_cleanup(struct pool_spec **spec);
#define AUTO_POOL_SPEC CLEANUP(pool_spec_cleanup)

#endif
