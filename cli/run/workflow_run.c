/* SPDX-License-Identifier: Apache-2.0 */
/* workflow_run.c – `winnow run` and `winnow submit` for a workflow file.
 *
 * Workers are started only when a step must run, and only if the coordinator has none
 * to offer. With --detach, `run` may submit a job instead, which runs the same command
 * and continues the same workflow run. */
#include "cli/run/internal.h"

#include <inttypes.h>
#include <signal.h>

#include "base/json_reader.h"
#include "cli/io/output.h"
#include "cli/run/place.h"
#include "client/local_cluster/local_cluster.h"
#include "client/project/shell_environment.h"
#include "core/spec/pool_spec.h"
#include "store/s3/s3.h"
#include "workflow/workflow.h"

/* Airflow's BashOperator reports this status as "skipped". */
#define EXIT_REFUSED     99
#define EXIT_INTERRUPTED 130

struct runner {
    const struct opts *opts;
    struct where *where;
    enum output_format format;
    struct call call;
    struct progress progress;
    bool is_run;                    /* and not `submit` */
    struct local_run_config config; /* of the workers */
    struct command_workers workers;
    struct progress workers_progress; /* only cleared, on their thread */
    bool is_attached;                 /* they are running */
    bool has_workers;                 /* … with an agent or a pool */
    bool has_warned_of_environment;
    bool was_connected;
    bool is_lost;     /* … and that has been reported */
    bool must_detach; /* as soon as a step runs */
    struct start start;
    struct launch place; /* owns what config.request.place has */
    char *key;           /* the same for all calls of this file */
    bool needs_job;      /* a step must run, and start.job_pool is set */
};

static atomic_bool is_signalled;

static void on_signal(int)
{
    is_signalled = true;
}

/* The first signal stops the call gracefully. Workers replace these handlers. */
static void catch_signals(void)
{
    static const int signals[] = { SIGINT, SIGTERM, SIGHUP };
    const struct sigaction action = { .sa_handler = on_signal,
                                      .sa_flags = (int)(SA_RESETHAND | SA_RESTART) };
    for (size_t i = 0; i < ARRAY_LEN(signals); i++) {
        struct sigaction before;
        if (signals[i] != SIGHUP
            || (sigaction(SIGHUP, NULL, &before) == 0
                && before.sa_handler != SIG_IGN)) {
            IGNORE_ERR(sigaction(signals[i], &action, NULL),
                       "it ends the process then");
        }
    }
}

/* ---- the coordinator ---- */

/* Reads the place of an interrupted step, or else of the newest step. */
static void read_last_place(struct runner *self)
{
    const struct workflow *workflow = resolver_file(self->call.run.resolver)->workflow;
    AUTO_JSON json_t *names = json_object();
    for (size_t i = 0; i < workflow->len; i++) {
        AUTO_FREE char *name =
            mem_printf("%s.%s", workflow->name, workflow->steps[i].name);
        json_put_bool(names, name, true);
    }
    AUTO_JSON json_t *sweeps = NULL;
    const char *id = NULL;
    IGNORE_ERR(where_call(self->where, "ls", NULL, &sweeps, NULL), "then it has none");
    for (size_t i = 0; i < json_array_size(sweeps); i++) {
        const json_t *sweep = json_array_get(sweeps, i);
        bool is_latest = json_str(sweep, "owner") == NULL
                         && json_object_del(names, json_text(sweep, "name")) == 0;
        if (is_latest && (id == NULL || json_flag(sweep, "interrupted"))) {
            id = json_text(sweep, "id");
        }
    }
    place_read(self->where->home, id, &self->place);
    self->place.directory = NULL; /* the file's paths are relative to this one */
}

/* With pools there is no local agent. So steps without a pool get the first one. */
static enum err_code choose_place(struct runner *self, struct err *err)
{
    struct local_run_config *config = &self->config;
    if (config->request.place != NULL) {
        return ERR_OK;
    }
    const struct workflow_file *file = resolver_file(self->call.run.resolver);
    AUTO_STRBUF struct strbuf first = STRBUF_INIT(YAML_BYTES_MAX);
    bool all_have_pools = true;
    for (size_t i = 0; i < file->workflow->len; i++) {
        AUTO_SPEC_FILE struct spec_file step = { .text = NULL };
        AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
        if (file->workflow->steps[i].kind != STEP_CHECK
            && workflow_file_step(file, i, NULL, &step, &spec, err) != ERR_OK) {
            return err->code;
        }
        bool has_pool = spec != NULL && spec->pools_len > 0;
        all_have_pools = all_have_pools && has_pool;
        if (has_pool && first.len == 0) {
            pool_spec_print(spec->pools[0], &first);
        }
    }
    if (config->request.launch_id == NULL && first.len == 0
        && where_needs_workers(self->where, NULL)) {
        read_last_place(self);
    }
    config->workers.attachment.has_pool = first.len > 0;
    if (place_choose(self->opts, &self->place, config, err) != ERR_OK) {
        return err->code;
    }
    self->start.first_pool = config->workers.pool == NULL && first.len > 0
                                 ? strbuf_take(&first)
                                 : mem_strdup(self->place.first_pool);
    config->workers.attachment.has_pool = self->start.first_pool != NULL;
    if (!all_have_pools && !self->place.is_submitted) {
        config->workers.pool = self->start.first_pool;
    }
    return ERR_OK;
}

/* Until a call of this file succeeds, its steps keep the first call's environment. */
static void check_environment(const struct runner *self)
{
    const char *home = self->where->home;
    if (!self->was_connected) { /* later, steps may have threads */
        shell_environment_restore(home, self->key, output_say);
    }
    AUTO_FREE char *warning = shell_environment_warning(home, self->key);
    if (warning != NULL) {
        output_say("%s", warning);
    }
    shell_environment_record(home, self->key, NULL, self->config.workers.pool);
}

static enum err_code start_workers(struct runner *self, struct err *err)
{
    struct command_workers *command = &self->workers;
    self->config.workers.is_shared = true;
    progress_init(&self->workers_progress, true);
    self->workers_progress.is_shared = true;
    if (command_workers_open(command, &self->config, NULL, &self->workers_progress, err)
            != ERR_OK
        || (self->has_workers && !self->config.workers.attachment.has_pool
            && command_workers_start_agent(command, NULL, false, err) != ERR_OK)
        || local_workers_hold(&command->workers,
                              text_or(self->config.request.launch_id, self->key), err)
               != ERR_OK) {
        command_workers_close(command);
        catch_signals();
        return err->code;
    }
    const char *http = attachment_state(command->workers.attachment).http;
    if (http != NULL && self->has_workers && !opt_given(self->opts, OPT_QUIET)) {
        output_say("watch it at http://%s/", http);
    }
    if (self->has_workers) {
        self->start.place = start_describe(&self->start);
        self->start.place.sweep_id = self->key;
        self->start.place.command = NULL;
        held_sweeps_set_place(command->workers.held, &self->start.place);
    }
    self->where->held = command->workers.held;
    self->is_attached = true;
    local_workers_run_thread(&command->workers);
    return ERR_OK;
}

static enum err_code attach_workers(struct runner *self, struct err *err)
{
    self->has_workers = self->config.workers.pool != NULL
                        || self->config.request.launch_id != NULL
                        || where_needs_workers(self->where, NULL);
    if (!self->has_workers) {
        offer_warn_unused(self->opts, OPT_HTTP);
        opt_warn_unused(self->opts, OPTS(OPT_POOL, POOL_KEY_OPTIONS),
                        "on a running coordinator: use winnow pool add");
        self->config = (struct local_run_config){ .home = self->config.home,
                                                  .workers.attachment.http = "none" };
        return start_workers(self, err);
    }
    if (where_prepare_home(self->where, err) != ERR_OK
        || choose_place(self, err) != ERR_OK) {
        return err->code;
    }
    if (self->config.place_note != NULL) {
        output_say("%s", self->config.place_note);
    }
    check_environment(self);
    resolver_disconnect(self->call.run.resolver);
    if (self->start.job_pool != NULL) {
        if (start_share_home(self->where->home, err) != ERR_OK) {
            return err->code;
        }
        self->needs_job = true;
        return err_set(err, ERR_STATE, "the call continues in a job");
    }
    self->call.has_fixed_agents = !self->config.workers.attachment.has_pool;
    offer_warn_of_pool(self->opts, self->config.workers.attachment.has_pool);
    return start_workers(self, err);
}

static bool should_attach(const struct runner *self)
{
    if (self->is_attached || self->where->connect != NULL || self->is_run) {
        return !self->is_attached && self->is_run;
    }
    AUTO_JSON json_t *service = where_service(self->where, NULL);
    return json_flag(service, "on_demand");
}

static enum err_code on_connect(void *ctx, struct err *err)
{
    struct runner *self = ctx;
    progress_clear(&self->progress);
    enum err_code code = should_attach(self)
                             ? attach_workers(self, err)
                             : where_request(self->where, "ping", NULL, NULL, err);
    if (code == ERR_CLOSED && !self->was_connected) {
        return self->where->connect != NULL
                   ? err_set(err, ERR_STATE, "%s", err->msg)
                   : err_set(err, ERR_STATE,
                             "no coordinator is running in the home '%s': start winnow "
                             "coordinator there, pass --connect, or use winnow run",
                             self->where->home);
    }
    if (code != ERR_OK && self->was_connected && !self->is_lost && !self->is_attached) {
        output_say("%s; trying again", err->msg);
    }
    self->is_lost = code != ERR_OK;
    self->was_connected = self->was_connected || code == ERR_OK;
    return code;
}

/* ---- the call ---- */

static enum err_code leave_terminal(struct runner *self, struct err *err)
{
    self->must_detach = false;
    self->progress.tty = false;
    if (call_run_flush(&self->call.run, err) != ERR_OK) {
        return err->code;
    }
    IGNORE_ERR(view_result(&self->call, "running", NULL, self->format),
               "it continues anyway");
    return start_leave_terminal(&self->start, err);
}

static enum err_code on_tick(void *ctx, struct err *err)
{
    struct runner *self = ctx;
    self->call.is_draining =
        is_signalled || (self->is_attached && self->workers.is_interrupted);
    if (is_signalled || (self->is_attached && self->workers.workers.is_closed)) {
        return err_set(
            err, ERR_STATE, "%s; run the same command again to continue",
            !self->call.is_draining ? "the workers have exited"
            : self->has_workers
                ? "interrupted"
                : "interrupted: running steps continue, but no further one starts");
    }
    if (self->must_detach && self->call.is_connected
        && call_count(&self->call, STEP_RUNNING) > 0) {
        return leave_terminal(self, err);
    }
    if (!self->must_detach) {
        view_status(&self->progress, &self->call);
    }
    return ERR_OK;
}

static void on_changed(void *ctx, const struct call_step *step)
{
    struct runner *self = ctx;
    const struct resolved_step *resolved = &step->resolved;
    if (step->state == STEP_RUNNING && resolved->spec != NULL
        && !self->has_warned_of_environment) {
        progress_clear(&self->progress);
        self->has_warned_of_environment = shell_environment_warn_unsent(
            &resolved->file, resolved->spec, self->config.workers.pool, output_say);
    }
    view_step(&self->progress, &self->call, step);
}

/* The run is created here, so that it can be shown and stopped while the job is
 * queued. */
static int submit_job(struct runner *self)
{
    struct call *call = &self->call;
    struct err err = {};
    offer_warn_of_pool(self->opts, true);
    enum err_code code = call_run_end(&call->run, "SCHEDULED", &err);
    self->start.id = mem_strdup(call->run.id);
    int status = code == ERR_OK ? start_submit_job(&self->start) : output_fail(&err);
    const char *state = status == 0              ? "running"
                        : status == EXIT_REFUSED ? "refused"
                                                 : "failed";
    int written = view_result(call, state, NULL, self->format);
    return status != 0 ? status : written;
}

static void stop_workers(struct runner *self)
{
    self->where->held = NULL;
    if (self->is_attached && command_workers_close(&self->workers)) {
        offload_rest(self->where->home, self->config.quiet, output_say);
    }
}

static int run_call(struct runner *self)
{
    static const struct outcome {
        const char *state, *run_status;
        int status;
    } finished = { "finished", "FINISHED", 0 }, failed = { "failed", "FAILED", 1 },
      refused = { "refused", "FINISHED", EXIT_REFUSED },
      interrupted = { "interrupted", "KILLED", EXIT_INTERRUPTED };
    struct call *call = &self->call;
    struct err err = {};
    catch_signals();
    enum err_code code = call_run_steps(call, &err);
    progress_clear(&self->progress);
    if (self->needs_job) {
        return submit_job(self);
    }
    int status = code != ERR_OK ? output_fail(&err) : 0;
    const struct outcome *outcome =
        code != ERR_OK && call->is_draining                   ? &interrupted
        : code != ERR_OK || call_count(call, STEP_FAILED) > 0 ? &failed
        : call_count(call, STEP_REFUSED) > 0                  ? &refused
                                                              : &finished;
    if (outcome != &failed || status == 0) {
        status = outcome->status;
    }
    AUTO_FREE char *error = code != ERR_OK ? mem_strdup(err.msg) : NULL;
    bool has_run = call->run.id != NULL || outcome != &failed;
    if (call_run_end(&call->run, outcome->run_status, &err) != ERR_OK && has_run) {
        output_say("%s", err.msg);
        error = error != NULL ? error : mem_strdup(err.msg);
        outcome = status == 0 ? &failed : outcome;
        status = outcome->status;
    }
    int written = view_result(call, outcome->state, error, self->format);
    stop_workers(self);
    return status != 0 ? status : written;
}

static enum err_code read_options(struct runner *self, struct err *err)
{
    const struct opts *opts = self->opts;
    if (opt_given(opts, OPT_NEW)) {
        return err_set(err, ERR_USAGE,
                       "--new does not apply to a workflow: use --again STEP");
    }
    return output_format_get(opts, &self->format, err);
}

static int run_file(struct runner *self)
{
    struct err err = {};
    if (self->is_run) {
        pool_warn_of_settings(NULL, self->config.workers.pool, output_say);
        self->start.name =
            mem_strdup(resolver_file(self->call.run.resolver)->workflow->name);
        if ((self->must_detach && choose_place(self, &err) != ERR_OK)
            || start_place_command(&self->start, &err) != ERR_OK) {
            return output_fail(&err);
        }
    }
    if (self->start.is_running) {
        self->call.run.id = mem_take(&self->start.id);
        return view_result(&self->call, "running", NULL, self->format);
    }
    int status = run_call(self);
    if (status == 0 && self->where->connect == NULL && !self->needs_job) {
        shell_environment_forget(self->where->home, self->key);
    }
    return status;
}

int workflow_run(const struct opts *opts,
                 struct where *where,
                 const struct local_run_config *local)
{
    static const struct call_ops ops = { on_connect, on_changed, on_tick };
    AUTO_RESOLVER struct resolver *resolver = NULL;
    AUTO_LAUNCH struct launch own = { .json = NULL }; /* in a coordinator's job */
    AUTO_FREE char *job_lines = NULL;
    struct runner self = { .opts = opts,
                           .where = where,
                           .start = { .opts = opts, .config = &self.config },
                           .config = { .home = where->home,
                                       .workers.attachment.http = "none",
                                       .quiet = opt_given(opts, OPT_QUIET) },
                           .is_run = local != NULL,
                           .must_detach = opt_given(opts, OPT_DETACH) };
    struct err err = {};
    int status = 0;
    if (read_options(&self, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (self.must_detach && !background_fork(&self.start.background, &status)) {
        return status;
    }
    if (local != NULL) {
        self.config = *local;
        job_lines = job_command_configure(&self.config, &own);
        UNUSED(job_lines); /* owns what the configuration points to */
        /* The job's command line lacks a pool that was remembered. */
        if (own.json != NULL) {
            IGNORE_ERR(launch_read(where->home, own.sweep_id, &self.place),
                       "it was just read");
        }
        self.config.workers.attachment.is_detached = self.must_detach;
    }
    bool is_local = local != NULL && pool_text_shares_files(local->workers.pool);
    if (workflow_options_open(opts, where, is_local, own.sweep_id, &resolver, &err)
        != ERR_OK) {
        return output_fail(&err);
    }
    self.call = (struct call){
        .ops = &ops,
        .ctx = &self,
        .run = { .where = where,
                 .resolver = resolver,
                 .path = opts->args[0],
                 .continued = own.sweep_id },
    };
    progress_init(&self.progress, opt_given(opts, OPT_QUIET));
    self.key = mem_printf("workflow-%" PRIx64,
                          str_hash64(str_from(text_base_name(opts->args[0]))));
    call_init(&self.call);
    status = run_file(&self);
    call_fini(&self.call);
    start_fini(&self.start);
    launch_fini(&self.place);
    mem_free(self.key);
    return status;
}

enum err_code workflow_refuse_options(const struct opts *opts, struct err *err)
{
    static const enum opt_id ids[] = { WORKFLOW_OPTIONS, OPT_OUTPUT };
    for (size_t i = 0; i < ARRAY_LEN(ids); i++) {
        if (opt_given(opts, ids[i])) {
            return err_set(err, ERR_USAGE,
                           "%s applies to workflows, and '%s' has no 'steps'",
                           opt_name(ids[i]), opts->args[0]);
        }
    }
    return ERR_OK;
}
