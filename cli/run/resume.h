/* SPDX-License-Identifier: Apache-2.0 */
/* resume.h – continuing a sweep of a home in which no coordinator runs. Both functions
 * give an exit status. */
#ifndef CLI_RUN_RESUME_H
#define CLI_RUN_RESUME_H

#include "cli/io/opt.h"
#include "cli/io/where.h"

/* In the pool that it was launched with, else on this machine. sweep_id_out as in
 * struct local_run_config. */
int resume_sweep(const struct opts *opts,
                 const struct where *where,
                 const char *sweep,
                 char **sweep_id_out);

/* For a sweep that was stopped, whose jobs would otherwise keep running. Changes the
 * working directory. */
int resume_to_cancel_jobs(const char *home, const char *sweep_id);

#endif
