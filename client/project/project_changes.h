/* SPDX-License-Identifier: Apache-2.0 */
/* project_changes.h – what has changed in the directory of a stored sweep. Trials that
 * run there would mix the results of two programs. */
#ifndef CLIENT_PROJECT_PROJECT_CHANGES_H
#define CLIENT_PROJECT_PROJECT_CHANGES_H

#include <stdbool.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"

/* Set once a sweep has continued with files that differ from its package. */
#define TAG_PROJECT_CHANGED "winnow.project.changed"

/* For `since_ms`: only changes after the sweep's last revision. */
#define PROJECT_LAST_REVISION INT64_MAX

/* Lists the code and configuration files that were changed or removed after that time,
 * as "'a.py', 'b.py' and 3 more"; owned. NULL: none, or it cannot be told. The base
 * file of `config` is not among them, since trials get its recorded version. */
char *
project_changed_files(const char *home, const char *sweep, int64_t since_ms) MUST_USE;

/* The same for the scripts that the sweep's command names. */
char *
project_changed_scripts(const char *home, const char *sweep, int64_t since_ms) MUST_USE;

/* Whether the sweep's packages hold the whole directory, with the code of that time,
 * and trials would import nothing from the directory itself. */
bool project_package_is_complete(const char *home, const char *sweep, int64_t since_ms);

/* Which files a sweep's next trials run. */
enum project_use {
    PROJECT_UNUSED, /* it has ended */
    PROJECT_IN_PLACE,
    PROJECT_SNAPSHOT
};

/* The warning for changes since the sweep's last revision, with the remedy (owned);
 * NULL: there are none. *affects_trials_out, which may be NULL, is set only then. */
char *project_change_warning(const char *home,
                             const char *sweep,
                             enum project_use use,
                             bool *affects_trials_out) MUST_USE;

/* Fails if a revision in use since then has a base file of `config` that has changed,
 * and no package with the recorded one. */
enum err_code project_check_config(const char *home,
                                   const char *sweep,
                                   int64_t since_ms,
                                   struct err *err) MUST_USE;

#endif
