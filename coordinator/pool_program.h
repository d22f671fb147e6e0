/* SPDX-License-Identifier: Apache-2.0 */
/* pool_program.h – finds a pool's program, and asks it what it can do (`describe` in
 * docs/reference/pools.md). */
#ifndef COORDINATOR_POOL_PROGRAM_H
#define COORDINATOR_POOL_PROGRAM_H

#include "core/spec/pool_spec.h"

/* The directory of the built-in programs (owned); NULL: they are not installed. */
char *pool_programs(void);

/* A job's work directory, as its last poll found it. Owns its strings. */
struct kept_directory {
    char *job, *place;
    char *sweeps;        /* the ids of those that it served, separated by spaces */
    bool is_undelivered; /* it may have results, and not only checkpoints or a cache */
    bool is_running;     /* its job was, when the host was last reached */
};

struct pool_description {
    unsigned features; /* enum pool_feature */
    char *missing;     /* a command that this machine lacks; NULL: none */
    char *gpu_request; /* the argument or variable that requests GPUs; NULL: none */
    char *warning;     /* about its settings; NULL: none */
    VEC(char *) coordinator_args;
    VEC(struct kept_directory) kept;
};

/* Owned. A relative path starts at `directory`; NULL: here. */
char *pool_program_path(const struct pool_spec *pool, const char *directory) MUST_USE;
/* Waits for that program. */
struct pool_description pool_describe(const struct pool_spec *pool,
                                      const char *directory);
void pool_description_fini(struct pool_description *description);
#define AUTO_POOL_DESCRIPTION CLEANUP(pool_description_fini)

bool pool_program_has(const struct pool_spec *pool, enum pool_feature feature);

struct kept_work {
    uint32_t undelivered, running;
};
/* Counts the kept directories of the pool with this text, which may be NULL. */
struct kept_work pool_text_kept_work(const char *text);
/* Whether the pool with this text, which may be NULL, needs a surrounding job. */
bool pool_text_runs_steps(const char *text);

#endif
