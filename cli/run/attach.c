/* SPDX-License-Identifier: Apache-2.0 */
/* attach.c – follows or reports a sweep that is already running in the home. */
#include "cli/run/internal.h"

#include "base/json_reader.h"
#include "base/shell_word.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "cli/cli.h"
#include "cli/io/output.h"
#include "cli/run/resume.h"
#include "client/local_cluster/local_cluster.h"
#include "core/spec/spec.h"
#include "store/shared_home.h"

#define EXIT_POLL_MS 100
/* From a coordinator's last response until it has released the home. */
#define RELEASE_MS_MAX 30000

void attach_print_help(const char *home, const char *name, bool is_command)
{
    const struct where where = { .home = home };
    AUTO_STRBUF struct strbuf word = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_STRBUF struct strbuf options = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_FREE char *log = fsx_path_join(home, COORDINATOR_LOG_FILE);
    strbuf_addc(&word, ' ');
    shell_word_add(name, " ", &word);
    where_add_options(&where, &options);
    strbuf_addf(&out, "  browse: winnow ui%s\n", strbuf_cstr(&options));
    strbuf_addf(&out,
                "  watch:  winnow top%s%s\n  stop:   winnow stop%s%s\n  output: %s\n",
                is_command ? "" : strbuf_cstr(&word), strbuf_cstr(&options),
                strbuf_cstr(&word), strbuf_cstr(&options), log);
    output_chatter(strbuf_cstr(&out));
}

static bool is_exiting(const struct where *where)
{
    AUTO_JSON json_t *response = NULL;
    return where_request(where, "ping", NULL, &response, NULL) == ERR_OK
           && json_flag(response, "exiting");
}

static bool is_closing(const struct where *where)
{
    AUTO_LOOK struct look *look = NULL;
    return where_request(where, "ping", NULL, NULL, NULL) != ERR_OK
           && look_open(where, &look, NULL) == ERR_OK && look_is_held(look);
}

void attach_await_exit(const char *home)
{
    const struct where where = { .home = home };
    if (!is_exiting(&where)) {
        return;
    }
    output_say("waiting for the previous coordinator to exit");
    while (is_exiting(&where)) {
        clock_sleep_ms(EXIT_POLL_MS);
    }
    struct mono deadline = mono_add_ms(clock_mono(), RELEASE_MS_MAX);
    while (is_closing(&where) && mono_before(clock_mono(), deadline)) {
        clock_sleep_ms(EXIT_POLL_MS);
    }
}

/* The unfinished sweep that the command means; NULL: there is none. */
static json_t *find_sweep(const struct local_run_config *config,
                          const struct where *where)
{
    AUTO_JSON json_t *sweep = NULL;
    const char *ref = config->file != NULL ? config->spec->name : config->sweep;
    if (config->force_new
        || where_ask(where, "show", "ref", ref, &sweep, NULL) != ERR_OK) {
        return NULL;
    }
    const char *state = json_text(sweep, "state");
    bool is_own = json_str(sweep, "owner") == NULL;
    bool is_meant =
        config->file == NULL || (is_own && strcmp(json_text(sweep, "name"), ref) == 0);
    return is_meant && (strcmp(state, "running") == 0 || strcmp(state, "paused") == 0)
               ? json_incref(sweep)
               : NULL;
}

/* As when starting: a file that differs from the sweep's is refused, and a pause ends.
 * `pool` replaces the pool with its name; may be NULL. */
static int submit_again(const struct local_run_config *config,
                        const struct where *where,
                        const char *pool,
                        bool is_held)
{
    AUTO_FREE char *id = NULL;
    struct err err = { 0 };
    if (!is_held) {
        struct local_run_config submitting = *config;
        submitting.mode = LOCAL_RUN_SUBMIT_ONLY;
        submitting.has_pool = true;
        submitting.pool = pool;
        submitting.quiet = true;
        submitting.sweep_id_out = &id;
        return local_run(&submitting);
    }
    if (config->file == NULL) {
        return 0;
    }
    struct ev_submit submit = spec_file_submit(config->file, false);
    submit.text = config->spec->text;
    enum err_code code = where_submit(where, &submit, NULL, &err);
    if (code == ERR_OK && pool != NULL) {
        AUTO_JSON json_t *args = json_object_with("do", "add");
        json_put_str(args, "text", pool);
        code = where_request(where, "pool", args, NULL, &err);
    }
    return code == ERR_OK ? 0 : output_fail(&err);
}

static bool is_same(const char *given, const char *stored)
{
    return given != NULL && stored != NULL && strcmp(given, stored) == 0;
}

/* The command's pool if it is the launch's with other options; else NULL. */
static const char *
changed_pool(const struct opts *opts, const char *pool, const struct launch *launch)
{
    AUTO_POOL_SPEC struct pool_spec *given = NULL;
    AUTO_POOL_SPEC struct pool_spec *stored = NULL;
    if (!opt_given(opts, OPT_POOL) || is_same(pool, launch->pool)) {
        return NULL;
    }
    if (launch->pool != NULL && launch->command == NULL
        && pool_spec_parse(pool, "pool", &given, NULL) == ERR_OK
        && pool_spec_parse(launch->pool, "pool", &stored, NULL) == ERR_OK
        && is_same(given->name, stored->name)) {
        return pool;
    }
    output_say("the sweep keeps its pools; winnow pool add changes or adds one");
    return NULL;
}

/* For later coordinators. The launch is read again, because its jobs also write it. */
static int record_pool(const char *home, const char *sweep_id, const char *pool)
{
    AUTO_LAUNCH struct launch launch;
    struct err err = { 0 };
    output_say("the pool's new jobs use the changed options");
    if (!launch_read(home, &launch)) {
        return 0;
    }
    launch.first_pool = pool;
    launch.pool = pool;
    return launch_record(home, sweep_id, &launch, &err) == ERR_OK ? 0
                                                                  : output_fail(&err);
}

static void warn_of_other_options(const struct opts *opts,
                                  const struct local_run_config *config,
                                  const struct launch *launch)
{
    const char *in_effect[OPT_NR] = {
        [OPT_LISTEN] = launch->listen,
        [OPT_HTTP] = launch->http,
        [OPT_COORDINATOR] = launch->job_pool != NULL ? "job" : "here",
        [OPT_SLOTS] = config->pool != NULL ? opts->values[OPT_SLOTS] : NULL,
    };
    struct opts unused = *opts;
    for (size_t i = 0; i < OPT_NR; i++) {
        if (is_same(opts->values[i], in_effect[i])) {
            unused.values[i] = NULL;
        }
    }
    offer_warn_unused(&unused, OPT_HTTP);
}

static int follow_to_end(const struct local_run_config *config,
                         const struct where *where,
                         const char *id)
{
    struct err err = { 0 };
    uint64_t total = config->spec != NULL ? sweep_spec_trials(config->spec) : 0;
    driver_pipe_report(config->driver, id, 0);
    output_say("following it; Ctrl-C exits this command and leaves the sweep running");
    return follow_sweep(where, id, total, config->quiet, &err) == ERR_OK
               ? local_run_result(where, id, true, config->quiet)
               : output_fail(&err);
}

enum err_code attach_find_job(const char *home,
                              const struct launch *launch,
                              struct coordinator_job_status *job,
                              struct err *err)
{
    *job = (struct coordinator_job_status){ .exists = false };
    /* The job of a halted launch may still be listed, but runs no sweep any more. */
    if (launch->job_pool == NULL || launch->halted != NULL
        || !fsx_is_dir(launch->directory) || detached_command_has_ended(home, launch)) {
        return ERR_OK;
    }
    return coordinator_job_status(launch, job, err) == ERR_OK
               ? ERR_OK
               : err_wrap(err, "cannot tell whether this home has a coordinator job");
}

bool attach(const struct opts *opts,
            const struct local_run_config *config,
            int *status_out)
{
    bool detach = opt_given(opts, OPT_DETACH);
    const struct where where = { .home = config->home };
    AUTO_LAUNCH struct launch launch;
    struct coordinator_job_status job = { .exists = false };
    struct err err = { 0 };
    attach_await_exit(config->home);
    bool is_detached = launch_read(config->home, &launch) && launch.detached;
    if (!detach && !is_detached && !home_is_shared(config->home)) {
        return false;
    }
    bool is_held = !takeover_is_active(config->home)
                   && where_request(&where, "ping", NULL, NULL, NULL) == ERR_OK;
    if (!is_held && attach_find_job(config->home, &launch, &job, &err) != ERR_OK) {
        output_say("%s; if it has none, delete launch.json in the home", err.msg);
        *status_out = 1;
        return true;
    }
    AUTO_JSON json_t *sweep = is_held || job.exists ? find_sweep(config, &where) : NULL;
    if (sweep == NULL && job.exists && (job.queued || launch.command != NULL)) {
        output_say("the coordinator's job %s for %s%s is %s in this home: use another "
                   "--home, or winnow submit once it runs",
                   job.id, launch.command != NULL ? "" : "sweep ", launch.sweep_name,
                   job.queued ? "queued" : "starting");
        *status_out = 1;
        return true;
    }
    if (sweep == NULL) {
        return false;
    }
    AUTO_FREE char *text = coordinator_job_status_text(&job);
    const char *pool = changed_pool(opts, config->pool, &launch);
    *status_out = submit_again(config, &where, pool, is_held);
    if (*status_out == 0 && pool != NULL) {
        *status_out = record_pool(config->home, json_text(sweep, "id"), pool);
    }
    if (*status_out != 0) {
        return true;
    }
    output_say("sweep %s (%.8s) has been started already%s%s", json_text(sweep, "name"),
               json_text(sweep, "id"), is_held ? "" : "; ", is_held ? "" : text);
    warn_of_other_options(opts, config, &launch);
    resume_warn_of_changes(opts, config->home, json_text(sweep, "id"));
    if (detach) {
        attach_print_help(config->home, json_text(sweep, "name"), false);
    } else {
        *status_out = follow_to_end(config, &where, json_text(sweep, "id"));
    }
    return true;
}
