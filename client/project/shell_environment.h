/* SPDX-License-Identifier: Apache-2.0 */
/* shell_environment.h – the program and the Python environment that a sweep or
 * workflow was started with, recorded in HOME/environments/KEY. Trials inherit both
 * from the user's shell, and a later login may have others. */
#ifndef CLIENT_PROJECT_SHELL_ENVIRONMENT_H
#define CLIENT_PROJECT_SHELL_ENVIRONMENT_H

#include "base/base.h"
#include "base/warn.h"

struct spec_file;
struct sweep_spec;

/* The directory of the environment that the user has activated; NULL: none. */
const char *shell_environment_chosen(void);

/* Does nothing if the key has a record, or if the sweep sets up its own environment.
 * `spec` is NULL for a workflow. `pool` is the text of --pool, or NULL. */
void shell_environment_record(const char *home,
                              const char *key,
                              const struct sweep_spec *spec,
                              const char *pool);
void shell_environment_forget(const char *home, const char *key);

/* Activates the recorded environment in this process, unless the user has activated
 * another one. No other thread may be running. */
void shell_environment_restore(const char *home, const char *key, warn_fn *warn);

/* A warning if trials would now get another program or environment (owned); else NULL.
 */
char *shell_environment_warning(const char *home, const char *key) MUST_USE;

/* Warns if the command uses that environment, and a pool's hosts will not have it.
 * `pool_text` is as for shell_environment_record. Returns whether it did. */
bool shell_environment_warn_unsent(const struct spec_file *file,
                                   const struct sweep_spec *spec,
                                   const char *pool_text,
                                   warn_fn *warn);

#endif
