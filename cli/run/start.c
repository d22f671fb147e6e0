/* SPDX-License-Identifier: Apache-2.0 */
/* start.c – starts the coordinator of a sweep or a command, and writes the launch
 * record. */
#include "cli/run/internal.h"

#include <stdlib.h>
#include <sys/stat.h>

#include "base/json_reader.h"
#include "base/shell_word.h"
#include "base/sys/clock.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"
#include "base/sys/process.h"
#include "cli/io/output.h"
#include "cli/pool/pool_options.h"
#include "cli/snapshot.h"
#include "client/local_cluster/local_cluster.h"
#include "client/project/project.h"
#include "coordinator/pool_program.h"
#include "core/spec/pool_spec.h"
#include "store/move_home.h"
#include "store/shared_home.h"
#include "store/store.h"

/* After this long in the queue, the coordinator's job is no longer waited for. */
#define QUEUE_WAIT_MS   60000
#define POLL_MS         250
#define STATUS_EVERY_MS 2000
#define LIMIT_RETRY_MS  10000

void start_fini(struct start *start)
{
    json_cleanup(&start->command);
    mem_free(start->id);
    mem_free(start->name);
    mem_free(start->first_pool);
    mem_free(start->job_pool);
    mem_free(start->directory);
}

void start_config_from(const struct launch *launch, struct local_run_config *config)
{
    struct attachment_config *setup = &config->workers.attachment;
    struct coordinator_options *options = &setup->options;
    struct kept_work kept = pool_text_kept_work(launch->first_pool);
    config->workers.undelivered = kept.undelivered;
    config->workers.has_kept_work = kept.undelivered + kept.running > 0;
    /* A finished sweep's file adds no pool. */
    config->workers.pool = config->workers.has_kept_work
                               ? text_or(launch->pool, launch->first_pool)
                               : launch->pool;
    config->workers.uses_shared_pools = launch->is_submitted;
    setup->has_pool = launch->first_pool != NULL;
    setup->listen = text_or(setup->listen, launch->listen);
    setup->http = text_or(setup->http, launch->http);
    if (options->artifact_quota_bytes == 0) {
        options->artifact_quota_bytes = (uint64_t)launch->artifact_quota_bytes;
    }
    if (options->log_limit_bytes == 0) {
        options->log_limit_bytes = (uint64_t)launch->log_limit_bytes;
    }
    if (options->log_age_ms == 0) {
        options->log_age_ms = launch->log_age_ms;
    }
}

static const char *job_args(const struct start *start)
{
    const struct launch *place = start->config->request.place;
    return text_or(start->opts->values[OPT_COORDINATOR_ARGS],
                   place != NULL ? place->job_args : NULL);
}

static enum err_code choose_job_pool(struct start *start, struct err *err)
{
    const struct opts *opts = start->opts;
    const struct launch *earlier = start->config->request.place;
    AUTO_POOL_SPEC struct pool_spec *pool = NULL;
    if (start->first_pool != NULL
        && pool_spec_parse(start->first_pool, "pool", &pool, err) != ERR_OK) {
        return err->code;
    }
    const char *place = opts->values[OPT_COORDINATOR];
    const char *args = opts->values[OPT_COORDINATOR_ARGS];
    bool detach = opt_given(opts, OPT_DETACH);
    if (place != NULL && strcmp(place, "here") != 0 && strcmp(place, "job") != 0) {
        return err_set(err, ERR_USAGE, "--coordinator is '%s', expected here or job",
                       place);
    }
    bool is_job = place != NULL ? strcmp(place, "job") == 0
                                : detach && pool != NULL
                                      && pool_program_has(pool, POOL_RUNS_COORDINATOR);
    if ((place != NULL || args != NULL) && !detach) {
        return err_set(err, ERR_USAGE,
                       "--coordinator and --coordinator-args need --detach");
    }
    if (detach && pool_text_runs_steps(start->first_pool)
        && strcmp(environ_or("ENVIRONMENT", ""), "BATCH") == 0) { /* set by sbatch */
        output_say("trials stop when this batch script ends; omit --detach to wait");
    }
    if (!is_job) {
        return args == NULL
                   ? ERR_OK
                   : err_set(
                       err, ERR_USAGE,
                       "--coordinator-args needs a coordinator that runs as a job");
    }
    if (pool == NULL
        || (!pool_program_has(pool, POOL_RUNS_COORDINATOR)
            && strchr(pool->kind, '/') == NULL)) {
        return err_set(err, ERR_USAGE,
                       "--coordinator job needs a pool of Slurm or another batch "
                       "system, or a program of "
                       "your own");
    }
    if (args == NULL && earlier != NULL && earlier->job_pool != NULL) {
        start->job_pool = mem_strdup(earlier->job_pool);
        return ERR_OK;
    }
    return coordinator_job_describe(pool, job_args(start), &start->job_pool, err);
}

struct launch start_describe(const struct start *start)
{
    const struct local_run_config *config = start->config;
    const struct launch *place = config->request.place != NULL
                                     ? config->request.place
                                     : &(struct launch){ .json = NULL };
    return (struct launch){
        .sweep_id = start->id,
        .sweep_name = start->name,
        .command = start->command,
        .directory = start->directory,
        .first_pool = start->first_pool,
        .pool = config->workers.pool,
        .is_submitted = place->is_submitted,
        .machine = place->machine,
        .limits = place->limits,
        .job_args = job_args(start),
        .listen = config->workers.attachment.listen,
        .http = config->workers.attachment.http,
        .artifact_quota_bytes =
            (int64_t)config->workers.attachment.options.artifact_quota_bytes,
        .log_limit_bytes = (int64_t)config->workers.attachment.options.log_limit_bytes,
        .log_age_ms = config->workers.attachment.options.log_age_ms,
        .detached = opt_given(start->opts, OPT_DETACH),
        .job_pool = start->job_pool,
    };
}

enum err_code start_leave_terminal(struct start *start, struct err *err)
{
    AUTO_FREE char *log = fsx_path_join(start->config->home, COORDINATOR_LOG_FILE);
    AUTO_FREE char *process = process_describe_self();
    output_say("%s continues in the background as %s", start->name, process);
    if (start->script != NULL) { /* `winnow stop` knows its name only in a job */
        output_say("its output is in %s; winnow ls lists its sweeps", log);
    } else {
        attach_print_help(start->config->home, start->name, start->command != NULL);
    }
    return background_leave_terminal(&start->background, log, err);
}

/* ---- as a job ---- */

static bool is_local_home(const char *home)
{
    AUTO_FREE char *db = fsx_path_join(home, "store.db");
    return !home_is_shared(home) && fsx_exists(db);
}

/* Converting a home needs it to be closed. */
static bool is_local_and_in_use(const char *home)
{
    const struct where where = { .home = home };
    return is_local_home(home)
           && where_request(&where, "ping", NULL, NULL, NULL) == ERR_OK;
}

/* Compute nodes must mount the working directory. A local home elsewhere is probably on
 * this machine's own disk, where converting it would not help. */
static enum err_code check_home_is_reachable(const char *home, struct err *err)
{
    struct stat here;
    struct stat there;
    if (is_local_home(home) && stat(".", &here) == 0 && stat(home, &there) == 0
        && here.st_dev != there.st_dev) {
        return err_set(err, ERR_STATE,
                       "a coordinator in a job cannot use the local home '%s': run "
                       "winnow move-home first, or pass --coordinator here",
                       home);
    }
    return ERR_OK;
}

enum err_code start_share_home(const char *home, struct err *err)
{
    AUTO_FREE char *unused = NULL;
    if (home_is_shared(home)) {
        return ERR_OK;
    }
    if (is_local_home(home)) {
        if (home_move(home, home, &unused, err) != ERR_OK) {
            return err_wrap(err, "cannot convert '%s' to a shared home", home);
        }
        output_say("converted '%s' to a shared home, so that jobs can use it", home);
        return ERR_OK;
    }
    enum err_code code = fsx_mkdirs(home, 0700, err);
    return code == ERR_OK ? home_make_shared(home, NULL, err) : code;
}

static enum err_code
submit_first_job(const char *home, struct launch *launch, struct err *err)
{
    AUTO_FREE char *real = NULL;
    enum err_code code = fsx_real_path(home, &real, err);
    if (code == ERR_OK && launch->command != NULL) {
        code = detached_command_prepare(home, launch, err);
    }
    code = code == ERR_OK ? coordinator_job_submit(real, launch, err) : code;
    if (code == ERR_AGAIN) {
        output_say("waiting for a submit limit to allow the coordinator's job: %s",
                   err->msg);
    }
    while (code == ERR_AGAIN) {
        clock_sleep_ms(LIMIT_RETRY_MS);
        code = coordinator_job_submit(real, launch, err);
    }
    if (code == ERR_STATE) {
        output_say("the batch system refused the coordinator's job: %s", err->msg);
        return err_set(err, code,
                       "after an outage, run the same command again; otherwise change "
                       "the job (one CPU, no GPU) with --coordinator-args, or pass "
                       "--coordinator here");
    }
    return code;
}

/* Returns when the job holds its sweep, has ended, or it has been queued for
 * long. */
static void await_job(const char *home,
                      const struct launch *launch,
                      struct coordinator_job_status *job)
{
    struct mono begun = clock_mono();
    struct mono asked = begun;
    *job = (struct coordinator_job_status){ .exists = true, .queued = true };
    while (job->exists && mono_diff_ms(clock_mono(), begun) < QUEUE_WAIT_MS) {
        struct coordinator_job_status now;
        clock_sleep_ms(POLL_MS);
        bool responds = launch_is_held(home, launch->sweep_id);
        if (responds || mono_diff_ms(clock_mono(), asked) >= STATUS_EVERY_MS) {
            *job = coordinator_job_status(launch, &now, NULL) == ERR_OK ? now : *job;
            asked = clock_mono();
        }
        if (responds) {
            return;
        }
    }
}

/* A short sweep may be over before its coordinator was seen. */
static int report_ended_job(const char *home, const struct launch *launch, bool quiet)
{
    const struct where where = { .home = home };
    AUTO_FREE char *log = fsx_path_join(home, COORDINATOR_LOG_FILE);
    int status = launch->command != NULL
                     ? detached_command_status(home, launch)
                     : local_run_result(&where, launch->sweep_name, true, quiet);
    if ((status != 0 || launch->command != NULL) && fsx_exists(log)) {
        output_say("the coordinator's output is in '%s'", log);
    } else if (status != 0) {
        output_say(
            "the job wrote nothing to '%s': check that the compute nodes mount it",
            log);
    }
    return status < 0 ? 1 : status;
}

static void print_job_arguments(const struct launch *launch)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_POOL_SPEC struct pool_spec *pool = NULL;
    IGNORE_ERR(pool_spec_parse(launch->job_pool, "pool", &pool, NULL),
               "it was just printed");
    for (size_t i = 0; pool != NULL && i < pool->args_len; i++) {
        strbuf_adds(&text, i == 0 ? " and the arguments " : " ");
        shell_word_add(pool->args[i], " ", &text);
    }
    output_say("submitting the coordinator as a job with one CPU%s",
               strbuf_cstr(&text));
}

int start_submit_job(const struct start *start)
{
    const char *home = start->config->home;
    struct launch launch = start_describe(start);
    struct coordinator_job_status job;
    struct err err = {};
    AUTO_LAUNCH struct launch last;
    launch.job_number = launch_read(home, start->id, &last) ? last.job_number : 0;
    print_job_arguments(&launch);
    if (submit_first_job(home, &launch, &err) != ERR_OK) {
        return output_fail(&err);
    }
    await_job(home, &launch, &job);
    AUTO_LAUNCH struct launch now;
    if (launch_read(home, start->id, &now) && !job.exists
        && !place_is_same(&now, &launch)) {
        output_say("another command has replaced the coordinator's job");
        return 0;
    }
    AUTO_FREE char *text = coordinator_job_status_text(&job);
    output_say("%s", text);
    if (!job.exists) {
        return report_ended_job(home, &launch, start->config->quiet);
    }
    attach_print_help(home, start->name, start->command != NULL);
    return 0;
}

/* ---- sweeps ---- */

static void note_start(struct start *start, const char *id, const char *name)
{
    start->id = mem_strdup(id);
    start->name = mem_strdup(name);
    if (start->config->place_note != NULL) {
        output_say("%s", start->config->place_note);
    }
}

static enum err_code
on_started(void *ctx, const char *id, const char *name, struct err *err)
{
    struct start *start = ctx;
    if (start->id != NULL) { /* it could not move into a job */
        return ERR_OK;
    }
    note_start(start, id, name);
    return start->config->workers.attachment.is_detached
               ? start_leave_terminal(start, err)
               : ERR_OK;
}

/* A frozen sweep takes the edits, but for `winnow confirm` only with --current. */
static void on_continuing(void *ctx, const char *id)
{
    const struct start *start = ctx;
    const struct local_run_config *config = start->config;
    bool takes_changes =
        config->takes_changes && config->request.matrix == nullptr
        && project_runs_snapshot(config->home, id, config->workers.attachment.has_pool);
    if (config->workers.packaged_sweep != NULL
        || !(takes_changes || project_sweep_is_frozen(config->home, id))) {
        return;
    }
    const struct snapshot_request request = {
        .is_local = pool_text_shares_files(start->first_pool),
        .keeps_config = config->request.matrix != NULL,
        .resumes = config->request.sweep != NULL && !config->request.only_running
    };
    snapshot_update(&(struct where){ .home = config->home }, id, request);
    if (opt_given(start->opts, OPT_CURRENT)) {
        start_tag_changed(config->home, id);
    }
}

static bool is_last_command(void *ctx, const json_t *status, uint64_t)
{
    const struct start *start = ctx;
    const struct where where = { .home = start->config->home };
    AUTO_JSON json_t *service =
        json_int(status, "commands") == 1 ? where_service(&where, NULL) : NULL;
    return json_flag(service, "on_demand");
}

/* Runs in the background until the other commands have left the local home. */
static int move_into_job_later(struct start *start, struct local_run_config *config)
{
    start->place.job_pool = NULL;
    int status = 0;
    output_say("other commands are using this local home; the coordinator moves into a "
               "job when they have exited");
    config->hooks.tick = is_last_command;
    while ((status = local_run(config)) == LOCAL_RUN_HANDED_OVER
           && start_share_home(config->home, &(struct err){}) != ERR_OK) {
        config->request.file = NULL;
        config->request.sweep = NULL;
        config->request.launch_id = start->id;
        config->hooks.tick = is_local_and_in_use(config->home) ? is_last_command : NULL;
    }
    return status == LOCAL_RUN_HANDED_OVER ? start_submit_job(start) : status;
}

static int start_in_job(struct start *start)
{
    const struct local_run_config *config = start->config;
    const struct where where = { .home = config->home };
    AUTO_JSON json_t *sweep = NULL;
    struct err err = {};
    if (start_share_home(config->home, &err) != ERR_OK
        || start_record(&config->request, config->home, &config->workers, output_say,
                        &sweep, &err)
               != ERR_OK) {
        return output_fail(&err);
    }
    const char *id = json_text(sweep, "id");
    if (!local_run_announce(config, sweep)) {
        return local_run_result(&where, id, true, config->quiet);
    }
    note_start(start, id, json_text(sweep, "name"));
    return start_submit_job(start);
}

/* Nobody will be there to see the jobs refused. */
static enum err_code check_request(const struct start *start, struct err *err)
{
    const struct sweep_spec *spec = start->config->request.spec;
    if (start->first_pool == NULL || spec == NULL) {
        return ERR_OK;
    }
    enum err_code code =
        pool_check_request(start->first_pool, &spec->run.resources, err);
    if (code == ERR_AGAIN) {
        output_say("jobs for trials cannot start at present: %s", err->msg);
    }
    return code != ERR_STATE
               ? ERR_OK
               : err_wrap(err, "the batch system refuses the jobs for trials; "
                               "check run.resources and the pool's options");
}

static int detach_sweep(struct start *start, struct local_run_config *config)
{
    struct err err = {};
    int status = 0;
    config->workers.attachment.is_detached = true;
    if ((start->job_pool != NULL
         && check_home_is_reachable(config->home, &err) != ERR_OK)
        || check_request(start, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (start->job_pool != NULL && !is_local_and_in_use(config->home)) {
        return start_in_job(start);
    }
    if (!background_fork(&start->background, &status)) {
        return status;
    }
    /* Only the parent may return to the caller. */
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): the workers' threads have ended */
    exit(start->job_pool != NULL ? move_into_job_later(start, config)
                                 : local_run(config));
}

int start_sweep(const struct opts *opts, struct local_run_config *config)
{
    CLEANUP(start_fini)
    struct start start = { .opts = opts, .config = config };
    struct err err = {};
    int status = 0;
    start.first_pool = mem_strdup(config->request.place->first_pool);
    if (choose_job_pool(&start, &err) != ERR_OK
        || fsx_real_path(".", &start.directory, &err) != ERR_OK) {
        return output_fail(&err);
    }
    AUTO_LAUNCH struct launch own;
    AUTO_FREE char *job_lines = job_command_configure(config, &own);
    if (job_lines != NULL) { /* in a detached script, which reports the result */
        AUTO_FREE char *unused = NULL;
        struct local_run_config in_command = *config;
        in_command.sweep_id_out = &unused;
        in_command.request.place = &own;
        return local_run(&in_command);
    }
    if (attach(opts, config, &status)) {
        return status;
    }
    if (pool_text_check_allocation(start.first_pool, &err) != ERR_OK) {
        return output_fail(&err);
    }
    offer_warn_of_pool(opts, config->workers.attachment.has_pool);
    start.place = start_describe(&start);
    config->request.place = &start.place;
    config->request.continuing = on_continuing;
    config->request.ctx = &start;
    config->hooks = (struct start_hooks){ .started = on_started, .ctx = &start };
    return opt_given(opts, OPT_DETACH) ? detach_sweep(&start, config)
                                       : local_run(config);
}

/* ---- commands ---- */

void start_add_options(const struct opts *opts,
                       const uint8_t *except,
                       start_words *words)
{
    for (size_t i = 0; i < OPT_NR; i++) {
        enum opt_id id = (enum opt_id)i;
        size_t before = words->len;
        struct opt_about about;
        if (!opt_given(opts, id) || !opt_about(&cli_run, id, &about)
            || opts_have(except, id)) {
            continue;
        }
        for (size_t k = 0; k < opts->repeats_len; k++) {
            if (opts->repeats[k].id == id) {
                vec_push(words,
                         mem_printf("%s=%s", about.name, opts->repeats[k].value));
            }
        }
        if (words->len == before) {
            vec_push(words, about.value != NULL
                                ? mem_printf("%s=%s", about.name, opts->values[id])
                                : mem_strdup(about.name));
        }
    }
}

/* Without the options that apply only to this start. */
static json_t *command_words(const struct opts *opts, char **script)
{
    json_t *words = json_array();
    start_words options = {};
    json_push(words, json_utf8(script != NULL ? "optuna" : "run"));
    start_add_options(opts, OPTS(START_OPTIONS, OPT_HOME, OPT_NEW, OPT_OUTPUT),
                      &options);
    for (size_t i = 0; i < options.len; i++) {
        json_push(words, json_utf8(options.ptr[i]));
    }
    vec_destroy_all(&options, mem_free);
    if (opts->args_len > 0) {
        json_push(words, json_utf8("--"));
    }
    for (size_t i = 0; i < opts->args_len; i++) {
        json_push(words, json_utf8(opts->args[i]));
    }
    for (char **word = script; word != NULL && *word != NULL; word++) {
        json_push(words, json_utf8(*word));
    }
    return words;
}

/* ERR_LOCKED: it is another command with the same name, and has not ended. */
static enum err_code
check_other_launch(struct start *start, const struct launch *launch, struct err *err)
{
    const char *home = start->config->home;
    struct coordinator_job_status job;
    if (launch->command == NULL || strcmp(launch->sweep_name, start->name) != 0
        || detached_command_is_self(home, launch)
        || detached_command_has_ended(home, launch)) {
        return ERR_OK;
    }
    if (attach_find_job(home, launch, &job, err) != ERR_OK) {
        return err->code;
    }
    if (!job.exists && !detached_command_is_running(home, launch)) {
        /* This command replaces it. */
        return opt_given(start->opts, OPT_DETACH)
                   ? detached_command_end(home, launch, LOCAL_RUN_INTERRUPTED, err)
                   : ERR_OK;
    }
    if (!opt_given(start->opts, OPT_DETACH) || opt_given(start->opts, OPT_NEW)
        || !json_equal(start->command, launch->command)
        || strcmp(start->directory, launch->directory) != 0) {
        return err_set(err, ERR_LOCKED,
                       "%s is detached in the home '%s': end it with winnow stop %s, "
                       "or use another --home",
                       launch->sweep_name, home, launch->sweep_name);
    }
    AUTO_FREE char *text = coordinator_job_status_text(&job);
    output_say("%s has been started already%s%s", start->name, job.exists ? "; " : "",
               job.exists ? text : "");
    attach_print_help(home, start->name, true);
    start->id = mem_strdup(launch->sweep_id);
    start->is_running = true;
    return ERR_OK;
}

/* Calls of a workflow can share their steps. */
static enum err_code check_other_launches(struct start *start, struct err *err)
{
    const char *home = start->config->home;
    bool may_clash = start->script != NULL || opt_given(start->opts, OPT_DETACH);
    AUTO_JSON json_t *ids = may_clash ? launch_ids(home) : NULL;
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < json_array_size(ids) && code == ERR_OK && !start->is_running;
         i++) {
        AUTO_LAUNCH struct launch launch;
        if (launch_read(home, json_string_value(json_array_get(ids, i)), &launch)) {
            code = check_other_launch(start, &launch, err);
        }
    }
    return code;
}

enum err_code start_place_command(struct start *start, struct err *err)
{
    bool is_explicit = opt_given(start->opts, OPT_COORDINATOR)
                       || opt_given(start->opts, OPT_COORDINATOR_ARGS);
    start->command = command_words(start->opts, start->script);
    if (fsx_real_path(".", &start->directory, err) != ERR_OK) {
        return err->code;
    }
    enum err_code in_use = check_other_launches(start, err);
    if (start->is_running || (in_use != ERR_OK && start->script != NULL)) {
        return in_use;
    }
    enum err_code code = choose_job_pool(start, err);
    if (start->job_pool != NULL && in_use != ERR_OK && in_use != ERR_LOCKED) {
        return in_use; /* a job may be running this command already */
    }
    if (start->job_pool != NULL) {
        code = in_use != ERR_OK ? in_use
                                : check_home_is_reachable(start->config->home, err);
    }
    if (code == ERR_OK && start->job_pool != NULL
        && is_local_and_in_use(start->config->home)) {
        code = err_set(err, ERR_LOCKED,
                       "a job cannot use the local home '%s' while other commands do",
                       start->config->home);
    }
    if (code == ERR_OK || is_explicit) {
        return code;
    }
    output_say("staying on this machine: %s", err->msg);
    mem_free(mem_take(&start->job_pool));
    return ERR_OK;
}
