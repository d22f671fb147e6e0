/* SPDX-License-Identifier: Apache-2.0 */
/* launch.h – how sweeps with a pool or with --detach were started, so that a
 * coordinator job or `winnow resume` continues them in the same way.
 *
 *   HOME/launch.json          the home's last coordinator, with the state of its jobs
 *   HOME/launches/SWEEP_ID    the last one that was started for that sweep */
#ifndef CLIENT_LAUNCH_LAUNCH_H
#define CLIENT_LAUNCH_LAUNCH_H

#include <stdbool.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"

/* Strings are borrowed, from `json` if the launch was read. */
struct launch {
    const char *sweep_id;
    const char *sweep_name;
    /* A command of winnow and its arguments, without --home; NULL: jobs run the sweep.
     * The two fields above then identify the command (detached_command.h). */
    const json_t *command;
    const char *directory;  /* absolute; jobs are submitted there */
    const char *first_pool; /* of all; NULL: trials run where the coordinator does */
    const char *pool;       /* beside those of the sweep file; NULL: none */
    const char *listen;     /* NULL: the default, as for `http` */
    const char *http;
    int64_t artifact_quota_bytes, log_limit_bytes, log_age_ms;
    bool detached;
    const char *job_pool; /* describes the coordinator's own jobs; NULL: it has none */
    uint32_t job_number;  /* of the newest one; older ones exit when they start */
    uint32_t job_starts;  /* since the sweep last made progress */
    uint32_t job_yields;  /* to pending jobs of the pool, since one of those last ran */
    const char *halted;   /* why no job is to become the coordinator; NULL: one is */
    json_t *json;
};

/* False if the home has none, or one that cannot be read. launch_fini in either case.
 */
bool launch_read(const char *home, struct launch *out);
enum err_code
launch_write(const char *home, const struct launch *launch, struct err *err) MUST_USE;

/* Whether any sweep of the home has a launch. */
bool launch_is_any(const char *home);
/* As launch_read. */
bool launch_read_sweep(const char *home, const char *sweep_id, struct launch *out);
/* Makes it the launch of the home and of that sweep. */
enum err_code launch_record(const char *home,
                            const char *sweep_id,
                            const struct launch *launch,
                            struct err *err) MUST_USE;

/* Gives a backup the launches of the home's sweeps, without the home's own jobs. */
enum err_code
launch_copy_all(const char *home, const char *to, struct err *err) MUST_USE;

/* The command line that continues that sweep of a detached launch; owned. */
char *launch_resume_command(const struct launch *launch,
                            const char *sweep_name) MUST_USE;

void launch_fini(struct launch *launch);
#define AUTO_LAUNCH CLEANUP(launch_fini)

#endif
