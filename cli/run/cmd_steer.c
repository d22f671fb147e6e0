/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_steer.c – pause, resume and stop.
 * Knows who may be asked (where.h). Does not know what the coordinator does. */
#include "cli/io/cmd.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "cli/io/output.h"
#include "cli/io/where.h"
#include "cli/local_run.h"
#include "cli/pool/coordinator_job.h"
#include "cli/run/start.h"

/* Prints the answer: one line for people, or the object. */
static int print_answer(const struct opts *opts, const json_t *answer)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    enum output_format format = OUTPUT_TABLE;
    struct err err = { 0 };
    if (output_format_get(opts, &format, &err) != ERR_OK) {
        return output_fail(&err);
    }
    const char *name = json_string_value(json_object_get(answer, "name"));
    const char *state = json_string_value(json_object_get(answer, "state"));
    if (format == OUTPUT_TABLE && name != NULL && state != NULL) {
        strbuf_addf(&out, "%s %s\n", name, state);
    } else {
        output_object(answer, format, &out);
    }
    return output_flush_as(&out, format);
}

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

/* Without a coordinator, the jobs of a stopped sweep would run on. */
static int cancel_jobs(const char *home, const char *sweep_id)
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

static int steer(const struct opts *opts, enum steer_verb verb, const char *cause)
{
    AUTO_JSON json_t *answer = NULL;
    struct where where;
    struct err err = { 0 };
    struct ev_steer steer = { .verb = verb,
                              .sweep = opts->args[0],
                              .drain = opt_given(opts, OPT_DRAIN),
                              .cause = cause };
    enum output_format format = OUTPUT_TABLE;
    bool held = true;
    where_resolve(opts, &where);
    enum err_code code = output_format_get(opts, &format, &err);
    if (code == ERR_OK) {
        code = where_steer(&where, &steer, &held, &answer, &err);
    }
    int status = code == ERR_OK ? print_answer(opts, answer) : output_fail(&err);
    return status == 0 && !held && verb == STEER_STOP && !steer.drain
               ? cancel_jobs(where.home, json_text(answer, "id"))
               : status;
}

int cmd_pause(const struct opts *opts)
{
    return steer(opts, STEER_PAUSE, WHERE_CAUSE_PAUSED);
}

int cmd_stop(const struct opts *opts)
{
    return steer(opts, STEER_STOP, "stopped from the command line");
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

static int resume_here(const struct opts *opts, const struct where *where)
{
    AUTO_LAUNCH struct launch launch = { .json = NULL };
    AUTO_FREE char *cache_dir = NULL;
    AUTO_FREE char *home = NULL;
    struct local_run_config config = { .home = where->home,
                                       .quiet = opt_given(opts, OPT_QUIET),
                                       .sweep = opts->args[0] };
    struct err err = { 0 };
    bool in_pool =
        !opt_given(opts, OPT_SLOTS) && is_launched(where, config.sweep, &launch);
    if (offer_read(opts, &config.offer, &err) != ERR_OK
        || where_cache(opts, &cache_dir, &config.cache_bytes_max, &err) != ERR_OK
        || (in_pool && enter_launch(where->home, &launch, &home, &err) != ERR_OK)) {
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
    return start_sweep(opts, &launch, &config);
}

int cmd_resume(const struct opts *opts)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *answer = NULL;
    struct where where;
    struct err err = { 0 };
    where_resolve(opts, &where);
    enum err_code code =
        where.connect == NULL ? where_check_home(&where, &err) : ERR_OK;
    if (code != ERR_OK) {
        return output_fail(&err);
    }
    json_put_str(args, "sweep", opts->args[0]);
    json_put_str(args, "cause", "resumed from the command line");
    code = where_request(&where, "resume", args, &answer, &err);
    if (code == ERR_CLOSED && where.connect == NULL) {
        return resume_here(opts, &where);
    }
    return code == ERR_OK ? print_answer(opts, answer) : output_fail(&err);
}
