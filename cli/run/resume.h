/* SPDX-License-Identifier: Apache-2.0 */
/* resume.h – continuing a sweep in the way that it was launched. The functions give an
 * exit status. */
#ifndef CLI_RUN_RESUME_H
#define CLI_RUN_RESUME_H

#include "cli/io/io.h"
#include "cli/local_run.h"
#include "client/launch/launch.h"

/* For a sweep that needs workers: in the sweep's place. `packaged` is packaged_sweep of
 * struct agent_config, and sweep_id_out as in struct local_run_config. */
int resume_sweep(const struct opts *opts,
                 const struct where *where,
                 const char *sweep,
                 const char *packaged,
                 char **sweep_id_out);

/* Whether winnow can run the trials of this row of the `revisions` query. It cannot for
 * a Python study or another ask-and-tell sweep. */
bool revision_has_program(const json_t *revision);

/* Starts the sweep of config->request.file. One that it continues stays in its place,
 * unless the options say otherwise. */
int resume_or_start(const struct opts *opts, struct local_run_config *config);

/* For a sweep that was stopped, whose jobs would otherwise keep running. Changes the
 * working directory. */
int resume_to_cancel_jobs(const char *home, const json_t *sweep);

/* Ends a detached command permanently, with its jobs. Changes the working directory. */
int resume_to_end_command(const char *home, const struct launch *launch);

/* For a sweep that another process continues: warns if it runs in a pool, from a
 * snapshot that differs from the project. */
void resume_warn_of_changes(const struct opts *opts,
                            const char *home,
                            const char *sweep);

#endif
