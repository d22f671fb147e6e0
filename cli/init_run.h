/* SPDX-License-Identifier: Apache-2.0 */
/* init_run.h – hands the file of `winnow init --run` over to `winnow run`. */
#ifndef CLI_INIT_RUN_H
#define CLI_INIT_RUN_H

#include "base/base.h"

struct init_run {
    VEC(const char *) options; /* for `run`; borrowed */
    VEC(char *) environment;   /* the user's, which trying the program changes */
};

void init_run_init(struct init_run *run);
void init_run_fini(struct init_run *run);

/* Takes an option of `run` from the start of `words`. Returns how many words it has, or
 * 0 if there is none. */
size_t init_run_take_option(struct init_run *run, char *const *words);

/* Sets the budget in the file of an existing sweep, which will then continue. */
enum err_code init_run_set_trials(struct init_run *run,
                                  const char *file,
                                  uint32_t trials,
                                  struct err *err);

/* Replaces this process. Returns only errors. */
enum err_code
init_run_exec(const struct init_run *run, const char *file, struct err *err);

#endif
