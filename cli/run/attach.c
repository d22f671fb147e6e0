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
#include "core/spec/pool_spec.h"
#include "store/shared_home.h"

#define EXIT_POLL_MS 50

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

json_t *attach_find_service(const struct where *where, const char *sweep)
{
    json_t *service = where_service(where, sweep);
    if (json_flag(service, "leaving")) {
        output_say("waiting for the sweep's previous command to exit");
    }
    while (json_flag(service, "leaving")) {
        clock_sleep_ms(EXIT_POLL_MS);
        json_decref(service);
        service = where_service(where, sweep);
    }
    return service;
}

/* The unfinished sweep that the command means; NULL: there is none. */
static json_t *find_sweep(const struct local_run_config *config,
                          const struct where *where)
{
    AUTO_JSON json_t *sweep = NULL;
    const char *ref = start_request_ref(&config->request);
    if (config->request.wish == WISH_NEW
        || where_ask(where, "show", "ref", ref, &sweep, NULL) != ERR_OK) {
        return NULL;
    }
    const char *state = json_text(sweep, "state");
    bool is_own = json_str(sweep, "owner") == NULL;
    bool is_meant = config->request.file == NULL
                    || (is_own && strcmp(json_text(sweep, "name"), ref) == 0);
    return is_meant && (strcmp(state, "running") == 0 || strcmp(state, "paused") == 0)
               ? json_incref(sweep)
               : NULL;
}

/* As when starting: a file that differs from the sweep's is refused, and a pause ends.
 * `pool` replaces the pool with its name; may be NULL. */
static int submit_again(const struct local_run_config *config,
                        const struct launch *launch,
                        const char *pool,
                        json_t **out)
{
    struct local_run_config again = *config;
    struct err err = {};
    again.workers.pool = pool;
    again.request.place = NULL; /* it stays where it is */
    again.request.launch_id = launch->sweep_id;
    again.request.origin = config->request.origin != NULL
                               ? config->request.origin
                               : &(struct origin){ .tags = NULL };
    if (start_record(&again.request, again.home, &again.workers, output_say, out, &err)
        != ERR_OK) {
        return output_fail(&err);
    }
    local_sweep_say_changes(config->home, *out);
    return 0;
}

static bool is_same(const char *given, const char *stored)
{
    return given != NULL && stored != NULL && strcmp(given, stored) == 0;
}

/* The command's pool if it is the launch's with other options; else NULL. */
static const char *changed_pool(const char *pool, const struct launch *launch)
{
    AUTO_POOL_SPEC struct pool_spec *given = NULL;
    AUTO_POOL_SPEC struct pool_spec *stored = NULL;
    if (pool == NULL || is_same(pool, launch->pool)) {
        return NULL;
    }
    if (launch->pool != NULL && launch->command == NULL
        && pool_spec_parse(pool, "pool", &given, NULL) == ERR_OK
        && pool_spec_parse(launch->pool, "pool", &stored, NULL) == ERR_OK
        && is_same(given->name, stored->name)) {
        return pool;
    }
    output_say(
        launch->first_pool != NULL
            ? "the sweep keeps its pools; winnow pool add changes or adds one"
            : "the sweep is running without a pool; use winnow stop, and repeat this "
              "command");
    return NULL;
}

/* For later coordinators. The launch is read again, because its jobs also write it. */
static int record_pool(const char *home, const json_t *sweep, const char *pool)
{
    AUTO_LAUNCH struct launch launch;
    struct err err = {};
    AUTO_POOL_SPEC struct pool_spec *spec = NULL;
    AUTO_FREE char *job_pool = NULL;
    output_say("the pool's new and pending jobs use the changed options");
    if (!launch_read_for(home, sweep, &launch)) {
        return 0;
    }
    if (launch.job_pool != NULL
        && (pool_spec_parse(pool, "pool", &spec, &err) != ERR_OK
            || coordinator_job_describe(spec, launch.job_args, &job_pool, &err)
                   != ERR_OK)) {
        return output_fail(&err);
    }
    launch.job_pool = job_pool;
    launch.first_pool = pool;
    launch.pool = pool;
    return launch_record(home, launch.sweep_id, &launch, &err) == ERR_OK
               ? 0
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
        [OPT_SLOTS] = config->workers.pool != NULL ? opts->values[OPT_SLOTS] : NULL,
    };
    struct opts unused = *opts;
    for (size_t i = 0; i < OPT_NR; i++) {
        if (is_same(opts->values[i], in_effect[i])) {
            unused.values[i] = NULL;
        }
    }
    offer_warn_unused(&unused, OPT_HTTP);
}

int attach_follow(const struct where *where,
                  const json_t *response,
                  uint64_t total,
                  bool to_stdout,
                  bool quiet)
{
    json_t *selected = json_object_get(response, "selected");
    const char *id = json_text(response, "id");
    struct err err = {};
    enum err_code code =
        selected == NULL ? follow_sweep(where, id, total, quiet, &err) : ERR_OK;
    for (void *at = json_object_iter(selected); at != NULL && code == ERR_OK;
         at = json_object_iter_next(selected, at)) {
        code = follow_sweep(where, json_object_iter_key(at), 0, quiet, &err);
    }
    return code == ERR_OK
               ? local_run_result_without(where, id, to_stdout, quiet, NULL, selected)
               : output_fail(&err);
}

static int follow_to_end(const struct local_run_config *config,
                         const struct where *where,
                         const json_t *response)
{
    driver_pipe_report(config->driver, json_text(response, "id"), 0);
    output_say("following it; Ctrl-C exits this command and leaves the sweep running");
    return attach_follow(where, response, start_request_trials(&config->request), true,
                         config->quiet);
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
               : err_wrap(err, "cannot tell whether the sweep has a coordinator job");
}

/* A coordinator that gives no answer may be running the sweep. */
static bool is_served(const json_t *service)
{
    return json_flag(service, "has_agents") || json_flag(service, "has_command")
           || (service != NULL && json_object_size(service) == 0);
}

static int join(const struct opts *opts,
                const struct local_run_config *config,
                const json_t *sweep,
                const struct launch *launch,
                const struct coordinator_job_status *job)
{
    const struct where where = { .home = config->home };
    AUTO_FREE char *text = coordinator_job_status_text(job);
    const char *pool = changed_pool(config->workers.pool, launch);
    AUTO_JSON json_t *response = NULL;
    int status = submit_again(config, launch, pool, &response);
    if (status == 0 && pool != NULL) {
        status = record_pool(config->home, sweep, pool);
    }
    if (status != 0) {
        return status;
    }
    output_say("sweep %s (%.8s) has been started already%s%s", json_text(sweep, "name"),
               json_text(sweep, "id"), job->exists ? "; " : "",
               job->exists ? text : "");
    warn_of_other_options(opts, config, launch);
    resume_warn_of_changes(opts, config->home, json_text(sweep, "id"));
    if (!opt_given(opts, OPT_DETACH)) {
        return follow_to_end(config, &where, response);
    }
    attach_print_help(config->home, json_text(sweep, "name"), false);
    return 0;
}

/* Whether the command asks for another job than the launch's queued one. */
static bool corrects_job(const struct opts *opts,
                         const struct local_run_config *config,
                         const struct launch *launch)
{
    const char *args = opts->values[OPT_COORDINATOR_ARGS];
    return launch->command == NULL
           && (!place_is_same(config->request.place, launch)
               || (args != NULL && !is_same(args, launch->job_args))
               || is_same(opts->values[OPT_COORDINATOR], "here"));
}

bool attach(const struct opts *opts,
            const struct local_run_config *config,
            int *status_out)
{
    const struct where where = { .home = config->home };
    AUTO_JSON json_t *sweep = find_sweep(config, &where);
    if (sweep == NULL) {
        return false;
    }
    AUTO_JSON json_t *service = attach_find_service(&where, json_text(sweep, "id"));
    AUTO_LAUNCH struct launch launch;
    struct coordinator_job_status job = { .exists = false };
    struct err err = {};
    IGNORE_ERR(launch_read_for(config->home, sweep, &launch), "then it has no job");
    if (!is_served(service)
        && attach_find_job(config->home, &launch, &job, &err) != ERR_OK) {
        output_say("%s; if it has none, delete launch.d/%s or launch.json in the home",
                   err.msg, launch.sweep_id);
        *status_out = 1;
        return true;
    }
    if (job.queued && corrects_job(opts, config, &launch)) {
        output_say("cancelling the coordinator's queued job %s, which has the former "
                   "options",
                   job.id);
        coordinator_job_withdraw(&launch);
        return false;
    }
    const struct matrix_start *matrix = config->request.matrix;
    /* Otherwise it runs in another terminal, and this command is probably a mistake. */
    bool may_join = opt_given(opts, OPT_DETACH) || launch.detached
                    || (matrix != NULL && matrix->matrix.has_selection)
                    || home_is_shared(config->home)
                    || strcmp(json_text(sweep, "state"), "paused") == 0;
    if (job.exists || (is_served(service) && may_join)) {
        *status_out = join(opts, config, sweep, &launch, &job);
        return true;
    }
    return false;
}
