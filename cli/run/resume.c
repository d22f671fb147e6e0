/* SPDX-License-Identifier: Apache-2.0 */
/* resume.c – see resume.h. */
#include "cli/run/resume.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "cli/io/output.h"
#include "cli/pool/coordinator_job.h"
#include "cli/run/start.h"

/* Continues in the directory from which the pool's jobs were submitted. *home_out is
 * the home's absolute path; owned. */
static enum err_code enter_launch(const char *home,
                                  const struct launch *launch,
                                  char **home_out,
                                  struct err *err)
{
    enum err_code code = fsx_real_path(home, home_out, err);
    return code == ERR_OK && chdir(launch->directory) != 0 ? err_set_errno(
               err, errno, "cannot enter '%s', where the sweep's jobs were submitted",
               launch->directory)
                                                           : code;
}

int resume_to_cancel_jobs(const char *home, const char *sweep_id)
{
    AUTO_LAUNCH struct launch launch;
    AUTO_FREE char *real = NULL;
    AUTO_FREE char *id = NULL;
    struct err err = { 0 };
    if (!launch_read(home, &launch) || launch.first_pool == NULL
        || strcmp(launch.sweep_id, sweep_id) != 0) {
        return 0;
    }
    output_say("cancelling the sweep's jobs");
    if (enter_launch(home, &launch, &real, &err) != ERR_OK
        || (launch.job_pool != NULL
            && coordinator_job_cancel(&launch, &err) != ERR_OK)) {
        return output_fail(&err);
    }
    struct local_run_config config = { .home = real,
                                       .sweep = sweep_id,
                                       .mode = LOCAL_RUN_CONTINUE,
                                       .quiet = true,
                                       .sweep_id_out = &id };
    start_config_from(&launch, &config);
    config.pool = NULL;
    config.http = "none";
    return local_run(&config);
}

static bool
is_launched(const struct where *where, const char *ref, struct launch *launch)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *found = NULL;
    return launch_read(where->home, launch) && launch->first_pool != NULL
           && look_open(where, &look, NULL) == ERR_OK
           && look_ask(look, "resolve", "ref", ref, &found, NULL) == ERR_OK
           && strcmp(json_text(found, "sweep_id"), launch->sweep_id) == 0;
}

int resume_sweep(const struct opts *opts,
                 const struct where *where,
                 const char *sweep,
                 char **sweep_id_out)
{
    AUTO_LAUNCH struct launch launch = { .json = NULL };
    AUTO_FREE char *cache_dir = NULL;
    AUTO_FREE char *home = NULL;
    AUTO_FREE char *here = NULL;
    struct local_run_config config = { .home = where->home,
                                       .quiet = opt_given(opts, OPT_QUIET),
                                       .sweep = sweep,
                                       .sweep_id_out = sweep_id_out };
    struct err err = { 0 };
    bool in_pool =
        !opt_given(opts, OPT_SLOTS) && is_launched(where, config.sweep, &launch);
    if (offer_read(opts, &config.offer, &err) != ERR_OK
        || where_cache(opts, &cache_dir, &config.cache_bytes_max, &err) != ERR_OK
        || (in_pool
            && (fsx_real_path(".", &here, &err) != ERR_OK
                || enter_launch(where->home, &launch, &home, &err) != ERR_OK))) {
        return output_fail(&err);
    }
    config.cache_dir = cache_dir;
    if (!in_pool) {
        return start_sweep(opts, NULL, &config);
    }
    if (!config.quiet) {
        output_say("continuing in the sweep's pool; with --slots N trials run on this "
                   "machine");
    }
    config.home = home;
    start_config_from(&launch, &config);
    int status = start_sweep(opts, &launch, &config);
    return chdir(here) == 0 ? status : 1; /* where->home may be relative to it */
}
