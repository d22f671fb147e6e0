/* SPDX-License-Identifier: Apache-2.0 */
/* pool_options.h – a pool of jobs, as options on a command line say it. */
#ifndef CLI_POOL_POOL_OPTIONS_H
#define CLI_POOL_POOL_OPTIONS_H

#include "base/err.h"
#include "cli/io/opt.h"

struct sweep_spec;

/* Options that say what a pool is like, for OPTS. */
#define POOL_OPTIONS                                                                   \
    OPT_PARTITION, OPT_MAX_JOBS, OPT_MAX_WAITING, OPT_TIME, OPT_BEFORE, OPT_IMAGE,     \
        OPT_HOSTS, OPT_SET

/* As core/spec/pool_spec.h reads it, and checked; owned. words: for the site's own
 * command. */
enum err_code pool_text(const struct opts *opts,
                        const char *kind,
                        const char *const *words,
                        size_t words_len,
                        char **out,
                        struct err *err) MUST_USE;

/* Warns if jobs will request GPUs that trials do not get. sweep: with its pools; NULL:
 * not known yet. text: a pool from pool_text; NULL: none. */
void pool_warn_idle_gpus(const struct sweep_spec *sweep, const char *text);

/* Where the programs for sites are; owned, NULL: not installed. */
char *pool_programs(void);

#endif
