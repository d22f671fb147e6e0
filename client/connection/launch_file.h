/* SPDX-License-Identifier: Apache-2.0 */
/* launch_file.h – where and how sweeps were started, so that a coordinator job or
 * another command continues them in the same place.
 *
 *   HOME/launches/SWEEP_ID    the sweep's place: the launch it was last part of
 *   HOME/launch.d/ID          a launch, with the state of its jobs
 *   HOME/launch.json          the only launch of an earlier release, until launch_write
 *                             moves it to launch.d */
#ifndef CLIENT_CONNECTION_LAUNCH_FILE_H
#define CLIENT_CONNECTION_LAUNCH_FILE_H

#include "base/base.h"
#include "base/json.h"

/* Strings are borrowed, from `json` if the launch was read. */
struct launch {
    const char *sweep_id; /* also the id of the launch, and the name of its holder */
    const char *sweep_name;
    /* A command of winnow and its arguments, without --home; NULL: jobs run the sweep.
     * The two fields above then identify the command (detached_command.c). */
    const json_t *command;
    const char *directory;  /* absolute; jobs are submitted there */
    const char *first_pool; /* of all; NULL: trials run where the coordinator does */
    const char *pool;       /* beside those of the sweep file; NULL: none */
    bool is_submitted;      /* it runs on the workers of `winnow coordinator` */
    const char *machine;    /* that ran it without a pool; NULL: not known */
    const json_t *limits; /* by machine, options such as {"--gpus": "2"}; may be NULL */
    const char *listen;   /* NULL: the default, as for `http` */
    const char *http;
    int64_t artifact_quota_bytes, log_limit_bytes, log_age_ms;
    bool detached;
    const char *job_pool; /* describes the coordinator's own jobs; NULL: it has none */
    const char *job_args; /* --coordinator-args; may be NULL */
    uint32_t job_number;  /* of the newest one; older ones exit when they start */
    uint32_t job_starts;  /* since the sweep last made progress */
    uint32_t job_yields;  /* to pending jobs of the pool, since one of those last ran */
    const char *halted;   /* why no job is to become the coordinator; NULL: one is */
    json_t *json;
};

/* In a job: the id of its launch. */
#define LAUNCH_ENV "WINNOW_LAUNCH"

/* False if the home has no launch with that id (which may be NULL), or it cannot be
 * read. launch_fini in either case. */
bool launch_read(const char *home, const char *id, struct launch *out);
/* An array of the ids that launch_read knows. */
json_t *launch_ids(const char *home) MUST_USE;
enum err_code
launch_write(const char *home, const struct launch *launch, struct err *err);

/* As launch_read, but without the state of jobs. */
bool launch_read_sweep(const char *home, const char *sweep_id, struct launch *out);
/* Makes that sweep part of it, and writes the launch itself if it has the same id. */
enum err_code launch_record(const char *home,
                            const char *sweep_id,
                            const struct launch *launch,
                            struct err *err);

/* Stores the place of a sweep that was just submitted or resumed, unless it has ended.
 * `sweep` is the response. Without a sweep_id, the launch is the sweep's own. */
enum err_code launch_store(const char *home,
                           const struct launch *place,
                           const json_t *sweep,
                           struct err *err);

/* The place that where_submit stores for held sweeps; borrowed, or NULL. Set it before
 * other threads submit. */
struct held_sweeps;
void held_sweeps_set_place(struct held_sweeps *held, const struct launch *place);
const struct launch *held_sweeps_place(const struct held_sweeps *held);

/* HOME/listen: the TCP address of the last `winnow coordinator`, to which the jobs of
 * its pools keep reporting. The result is owned; NULL: there is none. */
enum err_code
launch_record_listen(const char *home, const char *endpoint, struct err *err);
char *launch_read_listen(const char *home) MUST_USE;

/* Gives a backup the launches of the home's sweeps, without the home's own jobs. */
enum err_code launch_copy_all(const char *home, const char *to, struct err *err);

/* The command line that continues that sweep of a detached launch; owned. */
char *launch_resume_command(const struct launch *launch,
                            const char *sweep_name) MUST_USE;

void launch_fini(struct launch *launch);
#define AUTO_LAUNCH CLEANUP(launch_fini)

#endif
