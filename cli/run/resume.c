/* SPDX-License-Identifier: Apache-2.0 */
/* resume.c – resumes or cleans up a sweep, using its launch record. */
#include "cli/run/resume.h"

#include "base/json_reader.h"
#include "base/shell_word.h"
#include "base/sys/fsx.h"
#include "cli/io/interrupted.h"
#include "cli/run/earlier_sweep.h"
#include "cli/run/failed_trials.h"
#include "cli/run/internal.h"
#include "cli/run/place.h"
#include "client/project/inputs.h"
#include "client/project/project.h"
#include "client/project/shell_environment.h"
#include "client/project/spec_load.h"
#include "client/start/decide.h"
#include "core/spec/next_command.h"
#include "core/spec/spec_continue.h"

bool revision_has_program(const json_t *revision)
{
    return sweep_text_has_program(json_text(revision, "text"));
}

/* Its own program runs the trials. This only ends a pause or a stop. */
static int resume_study(const struct where *where, const json_t *sweep)
{
    AUTO_JSON json_t *response = NULL;
    struct err err = {};
    const struct ev_steer steer = { .verb = STEER_RESUME,
                                    .sweep = json_text(sweep, "id"),
                                    .cause = "resumed from the command line" };
    if (strcmp(json_text(sweep, "state"), "running") == 0) {
        AUTO_FREE char *next = interrupted_next(where, sweep);
        (void)err_set(
            &err, ERR_STATE,
            "sweep '%s' has no command, so winnow cannot run its trials; continue "
            "it with %s",
            json_text(sweep, "name"), next);
    } else if (where_steer(where, &steer, NULL, &response, &err) == ERR_OK) {
        interrupted_say(where, steer.sweep);
        return 0;
    }
    return output_fail(&err);
}

/* A file that is run again after its sweep has ended may start a new one, which gets
 * the shell's environment. Returns whether the sweep is running. */
static bool restore_environment(const char *home, const char *ref, bool if_unfinished)
{
    const struct where where = { .home = home };
    AUTO_JSON json_t *sweep = NULL;
    if (where_ask(&where, "show", "ref", ref, &sweep, NULL) == ERR_OK
        && (!if_unfinished || !start_has_ended(sweep))
        && where_needs_workers(&where, json_text(sweep, "id"))) {
        shell_environment_restore(home, json_text(sweep, "id"), output_say);
    }
    return strcmp(json_text(sweep, "state"), "running") == 0;
}

void resume_warn_of_changes(const struct opts *opts,
                            const char *home,
                            const char *sweep)
{
    AUTO_FREE char *warning =
        place_is_pool(opts, home, sweep)
            ? project_change_warning(home, sweep, NULL, PROJECT_SNAPSHOT, NULL)
            : NULL;
    if (warning != NULL) {
        output_say("%s", warning);
    }
}

int resume_sweep(const struct opts *opts,
                 const struct where *where,
                 const char *sweep,
                 const char *packaged,
                 char **sweep_id_out)
{
    AUTO_FREE char *cache_dir = NULL;
    AUTO_FREE char *pool = NULL;
    struct local_run_config config = { .home = where->home,
                                       .quiet = opt_given(opts, OPT_QUIET),
                                       .workers.attachment.http =
                                           opts->values[OPT_HTTP],
                                       .request.sweep = sweep,
                                       .workers.packaged_sweep = packaged,
                                       .sweep_id_out = sweep_id_out };
    AUTO_JSON json_t *shown = NULL;
    struct err err = {};
    if (where_ask(where, "show", "ref", sweep, &shown, NULL) == ERR_OK
        && json_str(shown, "text") != NULL && !revision_has_program(shown)) {
        return resume_study(where, shown);
    }
    if (place_read_pool(opts, &pool, &err) != ERR_OK
        || where_cache(opts, &cache_dir, &config.workers.cache_bytes_max, &err)
               != ERR_OK
        || inputs_check_resume(where, sweep, &err) != ERR_OK
        || project_check_config(where->home, sweep, PROJECT_LAST_REVISION, &err)
               != ERR_OK
        || (sweep_id_out == NULL && packaged == NULL
            && failed_trials_offer(opts, &config, &shown, &err) != ERR_OK)) {
        return output_fail(&err);
    }
    if (sweep_id_out == NULL
        && strstr(json_text(shown, "text"), OPTUNA_RUNNER) != NULL) {
        output_say("these trials run without their script's callbacks, timeout and "
                   "changed variables, so they may overwrite its best model, and a "
                   "script that has ended does not get their results; the same "
                   "winnow optuna command continues its study");
    }
    config.workers.cache_dir = cache_dir;
    config.workers.pool = pool;
    AUTO_FREE char *edited =
        sweep_id_out == NULL ? edited_file_warning(where, shown) : NULL;
    if (edited != NULL) {
        AUTO_STRBUF struct strbuf options = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
        where_add_options(where, &options);
        output_say("%s%s", edited, strbuf_cstr(&options));
    }
    if (sweep_id_out == NULL && strcmp(json_text(shown, "state"), "finished") != 0) {
        project_warn_of_checkpoint(where->home, sweep, output_say);
    }
    config.request.only_running =
        sweep_id_out != NULL && json_object_get(shown, "matrix") != NULL;
    config.request.was_running = restore_environment(where->home, sweep, false);
    return place_start(opts, sweep, &config);
}

/* The default home is that of the working directory, not of the file. */
static void warn_of_other_home(const struct opts *opts,
                               const struct local_run_config *config)
{
    AUTO_FREE char *home =
        fsx_path_join(config->request.file->directory, text_base_name(DEFAULT_HOME));
    const struct where other = { .home = home };
    if (!opt_given(opts, OPT_HOME) && config->request.wish != WISH_NEW
        && fsx_is_dir(home)
        && where_ask(&other, "show", "ref", config->request.spec->name, NULL, NULL)
               == ERR_OK) {
        AUTO_STRBUF struct strbuf word = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
        shell_word_add(home, " ", &word);
        output_say("starting anew in the home %s; to continue the sweep %s beside the "
                   "file, pass --home %s",
                   config->home, config->request.spec->name, strbuf_cstr(&word));
    }
}

/* A sweep that continues another starts in its place. */
static const char *first_place(const struct sweep_spec *spec)
{
    return spec->continues != NULL ? spec->continues->sweep : NULL;
}

static int start_matrix(const struct opts *opts, struct local_run_config *config)
{
    const char *id = json_str(config->request.matrix->parent, "id");
    struct err err = {};
    if (id != NULL) {
        if (earlier_sweep_check_project(opts, config, config->request.matrix->parent,
                                        &err)
            != ERR_OK) {
            return output_fail(&err);
        }
        restore_environment(config->home, id, true);
        config->request.wish = WISH_NONE; /* --new is for the selected cells */
    } else {
        config->request.wish = WISH_NEW; /* a sweep may have its name */
    }
    return place_start(opts, text_or(id, first_place(config->request.spec)), config);
}

int resume_or_start(const struct opts *opts, struct local_run_config *config)
{
    if (config->request.matrix != NULL) {
        return start_matrix(opts, config);
    }
    const struct where where = { .home = config->home };
    const char *name = config->request.spec->name;
    AUTO_JSON json_t *sweep = NULL;
    if (where_ask(&where, "show", "ref", name, &sweep, NULL) != ERR_OK) {
        warn_of_other_home(opts, config);
        spec_file_warn_of_checkpoint(config->request.file, config->request.spec, 0,
                                     output_say);
        return place_start(opts, first_place(config->request.spec), config);
    }
    if (json_object_get(sweep, "matrix") != NULL) { /* which the file no longer is */
        config->request.wish = WISH_NEW;
    }
    struct err err = {};
    if (earlier_sweep_check_project(opts, config, sweep, &err) != ERR_OK
        || failed_trials_offer(opts, config, &sweep, &err) != ERR_OK) {
        return output_fail(&err);
    }
    enum file_decision decision;
    if (earlier_sweep_choose(opts, &where, &config->request, sweep, &decision, &err)
        != ERR_OK) {
        return output_fail(&err);
    }
    bool starts_new =
        decision == FILE_NEW || (decision == FILE_REPLACE && start_has_ended(sweep));
    if (decision != FILE_NOTHING) {
        spec_file_warn_of_checkpoint(
            config->request.file, config->request.spec,
            starts_new ? 0 : json_int(sweep, "first_start_time"), output_say);
    }
    if (starts_new) {
        earlier_sweep_offer_stop(opts, &where, name);
    }
    if (config->request.wish != WISH_NEW) {
        restore_environment(config->home, name, config->request.wish != WISH_CONTINUE);
    }
    const char *first = first_place(config->request.spec);
    if (starts_new && first == NULL && !config->workers.attachment.has_pool) {
        place_warn_of_earlier(opts, config->home, name);
    }
    return place_start(opts,
                       starts_new                 ? first
                       : decision == FILE_NOTHING ? NULL
                                                  : name,
                       config);
}

/* The name of a running sweep that is part of the launch; owned. NULL: none is. */
static char *find_running(const char *home, const struct launch *launch)
{
    const struct where where = { .home = home };
    AUTO_JSON json_t *sweeps = NULL;
    IGNORE_ERR(where_call(&where, "ls", NULL, &sweeps, NULL), "then there are none");
    for (size_t i = 0; i < json_array_size(sweeps); i++) {
        const json_t *sweep = json_array_get(sweeps, i);
        AUTO_LAUNCH struct launch own = { .json = NULL };
        if (strcmp(json_text(sweep, "state"), "running") == 0
            && launch_read_for(home, sweep, &own)
            && strcmp(own.sweep_id, launch->sweep_id) == 0) {
            return mem_strdup(json_text(sweep, "name"));
        }
    }
    return NULL;
}

int resume_to_cancel_jobs(const char *home, const json_t *sweep)
{
    AUTO_LAUNCH struct launch launch;
    AUTO_FREE char *real = NULL;
    struct err err = {};
    if (!launch_read_for(home, sweep, &launch) || launch.first_pool == NULL) {
        return 0;
    }
    if (launch.command != NULL && launch.halted == NULL
        && !detached_command_has_ended(home, &launch)) {
        if (!detached_command_is_self(home, &launch)) {
            output_say("the detached command continues in its next job; end it with "
                       "winnow stop %s",
                       launch.sweep_name);
        }
        return 0;
    }
    AUTO_FREE char *other = find_running(home, &launch);
    if (other != NULL) {
        output_say("the pool's jobs keep running for sweep %s; the stopped sweep's "
                   "trials are terminated when a coordinator next runs",
                   other);
        return 0;
    }
    output_say("cancelling the pool's jobs");
    if (place_enter(home, &launch, &real, &err) != ERR_OK
        || (launch.job_pool != NULL
            && coordinator_job_cancel(&launch, &err) != ERR_OK)) {
        return output_fail(&err);
    }
    return command_workers_cancel_jobs(real, launch.sweep_id);
}

int resume_to_end_command(const char *home, const struct launch *launch)
{
    AUTO_FREE char *real = NULL;
    struct err err = {};
    if (detached_command_end(home, launch, LOCAL_RUN_INTERRUPTED, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (detached_command_is_running(home, launch)) {
        return 0; /* the job that runs it does the rest */
    }
    output_say("cancelling the pool's jobs");
    return place_enter(home, launch, &real, &err) == ERR_OK
               ? job_command_cancel_jobs(real, launch)
               : output_fail(&err);
}
