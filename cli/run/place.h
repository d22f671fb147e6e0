/* SPDX-License-Identifier: Apache-2.0 */
/* place.h – decides where a command runs a sweep's trials: where they last ran, with
 * the changes that its options ask for. */
#ifndef CLI_RUN_PLACE_H
#define CLI_RUN_PLACE_H

#include "cli/local_run.h"
#include "cli/pool/pool_options.h"
#include "client/launch/launch.h"

/* For the verbs that continue a stored sweep. Arguments after `--` go with --pool. */
#define PLACE_POOL_OPTIONS OPT_POOL, OPT_LISTEN, POOL_KEY_OPTIONS, OPT_SET
/* clang-format off */
#define PLACE_GROUPS                                                                   \
    { "background options", OPTS(START_OPTIONS) },                                     \
    { "resource options", OPTS(RESOURCE_OPTIONS) },                                    \
    { "pool options", OPTS(PLACE_POOL_OPTIONS) },                                      \
    { "storage options", OPTS(CACHE_OPTIONS) }
#define PLACE_SAYS                                                                     \
    { OPT_LISTEN, "with a pool, the address for its agents" },                         \
    { OPT_SET, "with --pool, set a key of the pool (repeatable)" }
/* clang-format on */

/* The pool of --pool, with the arguments after the first; owned, or NULL. */
enum err_code place_read_pool(const struct opts *opts, char **out, struct err *err);
/* For a verb with PLACE_GROUPS, before it changes anything. */
enum err_code place_check_options(const struct opts *opts, struct err *err);
bool place_names_pool(const struct opts *opts);
/* For such a verb, if another process runs the trials. */
void place_warn_unused(const struct opts *opts);

/* Whether place_start would use a pool, whose agents run the packaged project. */
bool place_is_pool(const struct opts *opts, const char *home, const char *sweep);

/* Starts the sweep of `config` in the place of `sweep`, which is that sweep or one that
 * it repeats; NULL: it has no place yet. config->workers.pool is that of
 * place_read_pool. Returns the exit status. */
int place_start(const struct opts *opts,
                const char *sweep,
                const struct local_run_config *config);

/* For a new sweep without a pool: says if the last one of its name ran elsewhere. */
void place_warn_of_earlier(const struct opts *opts, const char *home, const char *name);

/* Applies the options to a result of place_read, and sets up `config`, which borrows
 * from it, to run trials there. */
enum err_code place_choose(const struct opts *opts,
                           struct launch *place,
                           struct local_run_config *config,
                           struct err *err);

/* Continues in the directory from which the pool's jobs were submitted. *home_out is
 * the home's absolute path; owned. */
enum err_code place_enter(const char *home,
                          const struct launch *launch,
                          char **home_out,
                          struct err *err);

#endif
