/* SPDX-License-Identifier: Apache-2.0 */
/* pool_options.h – builds a pool definition from command-line options. */
#ifndef CLI_POOL_POOL_OPTIONS_H
#define CLI_POOL_POOL_OPTIONS_H

#include "base/err.h"
#include "cli/io/io.h"

/* Options that define a pool, for OPTS. */
#define POOL_KEY_OPTIONS                                                               \
    OPT_PARTITION, OPT_MAX_JOBS, OPT_MAX_WAITING, OPT_TIME, OPT_BEFORE, OPT_IMAGE,     \
        OPT_HOSTS
#define POOL_ADD_OPTIONS OPT_NAME, OPT_SLOTS, OPT_IDLE_EXIT, POOL_KEY_OPTIONS, OPT_SET

/* Whether `--set KEY=VALUE` goes to the pool of `--pool`, and not to the sweep file. */
bool pool_has_key(const struct opts *opts, const char *item);

/* The validated definition, as core/spec/pool_spec.c parses it; owned. `words` are
 * arguments for the batch system's submit command. */
enum err_code pool_text(const struct opts *opts,
                        const char *kind,
                        const char *const *words,
                        size_t words_len,
                        char **out,
                        struct err *err);

/* A result of pool_text, with the values of the POOL_KEY_OPTIONS that are given. */
enum err_code pool_text_change(const struct opts *opts,
                               const char *text,
                               char **out,
                               struct err *err);

/* pool_spec_shares_files for a result of pool_text; true for NULL. */
bool pool_text_shares_files(const char *text);
/* Fails if the pool runs steps, and has no Slurm job to run them in. */
enum err_code pool_text_check_allocation(const char *text, struct err *err);

#endif
