/* SPDX-License-Identifier: Apache-2.0 */
/* snapshot.h – updates the package of a stored sweep; see cmd_edit.c. */
#ifndef CLI_SNAPSHOT_H
#define CLI_SNAPSHOT_H

#include "client/connection/where.h"

struct snapshot_request {
    bool is_local;     /* its agents can reach the project's directory */
    bool resumes;      /* a stopped sweep is about to run too */
    bool retries;      /* … and so is a finished one */
    bool keeps_config; /* cells were matched by the values of their config files */
};

/* Replaces the package of an unfinished sweep, or those of a matrix's unfinished cells,
 * with the project as it is now. Prints which files have changed. */
void snapshot_update(const struct where *where,
                     const char *ref,
                     struct snapshot_request request);

#endif
