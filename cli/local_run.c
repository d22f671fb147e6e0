/* SPDX-License-Identifier: Apache-2.0 */
/* local_run.c – one sweep in one process.
 *
 *   starting ──reply──► sweeping ──sweep at rest──────────────┐
 *      │ error              │ Ctrl-C                          ▼
 *      │                 draining ──drained, or Ctrl-C──► ending: agent says goodbye,
 *      └──────────────────────────────────────────────►   agent closed, coordinator
 * closed
 *
 * If another process holds the home, this one is its guest: it has only an agent, polls
 * the sweep, and creates its own coordinator when the other one is gone.
 *
 * Owns the wiring of coordinator, agent, loop and signals, and the order of their end.
 * Knows both libraries. Does not know how either works. */
#include "cli/local_run.h"

#include <signal.h>
#include <string.h>
#include <unistd.h>

#include <uv.h>

#include "agent/agent.h"
#include "base/assert.h"
#include "base/json.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/sys/log.h"
#include "cli/cli.h"
#include "cli/internal.h"
#include "cli/io/output.h"
#include "cli/term/progress.h"
#include "client/connection/where.h"
#include "client/launch/launch.h"
#include "client/local_cluster/local_cluster.h"
#include "client/plan/plan.h"
#include "client/project/keep_project.h"
#include "client/project/project.h"
#include "client/reports/reports.h"
#include "coordinator/coordinator.h"
#include "store/s3/s3.h"

/* Below the redraw time of progress, so that it is the one that decides. */
#define TICK_MS      100
#define HOST_TICK_MS 20

void local_summary(const struct local *local, struct sweep_summary *out)
{
    if (local->cluster.coordinator != NULL) {
        coordinator_summary(local->cluster.coordinator, local->sweep, out);
    } else {
        guest_summary(&local->guest, out);
    }
}

/* ---- the end --------------------------------------------------------------------- */

static void on_coordinator_closed(void *ctx)
{
    struct local *local = ctx;
    uv_close((uv_handle_t *)&local->timer, NULL);
    end_signals_close(&local->signals);
    guest_close(&local->guest);
}

static void keep_if_due(struct local *local)
{
    if (local->keep_due) {
        local->keep_due = false;
        keep_project_start(&local->keep, &local->loop, local->config->file,
                           local->config->spec, local->config->home);
    }
}

/* When neither the agent nor the pool has anything more to say. */
static void close_coordinator(struct local *local)
{
    keep_if_due(local); /* all was over before the first tick */
    /* Jobs that an earlier run had left are being cancelled; each tick looks again. */
    bool cancels =
        !local->has_pool && !local->is_guest && !local->keeps_jobs
        && local->agent_closed && coordinator_jobs(local->cluster.coordinator) > 0
        && !local_pool_end(&local->pool, local->cluster.coordinator, output_say);
    if (local->agent_closed && !local->keep.running && !cancels && !local->closing) {
        local->closing = true;
        if (local->cluster.coordinator != NULL) {
            coordinator_close(local->cluster.coordinator, on_coordinator_closed, local);
        } else {
            on_coordinator_closed(local);
        }
    }
}

static void on_agent_closed(void *ctx)
{
    struct local *local = ctx;
    local->agent_closed = true;
    close_coordinator(local);
}

/* What was found out of the project belongs to the sweep that began. */
static void on_project_kept(void *ctx, const struct sent_project *sent)
{
    struct local *local = ctx;
    struct ev_steer steer = { .verb = STEER_PROJECT,
                              .sweep = local->sweep_id,
                              .cause = "packed where it runs",
                              .origin = sent->origin };
    progress_clear(&local->progress);
    if (sent->problem != NULL) {
        output_say("%s", sent->problem);
    }
    coordinator_steer(local->cluster.coordinator, &steer, NULL, NULL);
    close_coordinator(local);
}

/* Jobs are given back before the coordinator goes: nobody would do it after. */
static void pool_end(struct local *local)
{
    /* The last trials' files should be there when the summary names them. */
    bool waits = local->status == 0 && !local->keeps_jobs && !local->agent_closed
                 && coordinator_is_receiving(local->cluster.coordinator);
    if (!local->agent_closed && !waits
        && (local->keeps_jobs || local->config->keeps_pool
            || local_pool_end(&local->pool, local->cluster.coordinator, output_say))) {
        on_agent_closed(local);
    }
}

static void agent_close_once(struct local *local)
{
    if (local->has_pool) {
        pool_end(local);
    } else {
        local_cluster_close_agent(&local->cluster);
    }
}

static void release_work_dir(const struct local *local)
{
    struct sweep_summary summary;
    local_summary(local, &summary);
    if (sweep_state_is_final(summary.state)) {
        agent_dir_keep_for(&local->setup.work_dir, NULL);
    }
}

/* Ends everything in order; the loop runs out of handles afterwards. */
void local_end(struct local *local, int status)
{
    if (local->phase == LOCAL_ENDING) {
        return;
    }
    if (status == 0 && local->sweep_id != NULL) {
        release_work_dir(local);
    }
    local->phase = LOCAL_ENDING;
    local->status = status;
    progress_clear(&local->progress);
    if (local->cluster.coordinator != NULL) {
        coordinator_refuse_work(local->cluster.coordinator);
    }
    local_cluster_shutdown(&local->cluster);
    if (local->has_pool) {
        pool_end(local);
    }
}

void local_fail(struct local *local, enum err_code code, const char *text)
{
    progress_clear(&local->progress);
    output_say("%s", text);
    local_end(local, err_exit_status(code));
}

/* ---- what is heard --------------------------------------------------------------- */

static void report_to_driver(struct local *local, const struct sweep_summary *summary)
{
    const uint32_t *counts = summary->counts;
    driver_pipe_report(local->config->driver, local->sweep_id,
                       (uint64_t)counts[TRIAL_FINISHED] + counts[TRIAL_PRUNED]
                           + counts[TRIAL_FAILED] + counts[TRIAL_CANCELLED]);
}

void local_show(struct local *local)
{
    struct sweep_summary summary;
    struct progress_view view;
    local_summary(local, &summary);
    report_to_driver(local, &summary);
    progress_from_summary(&summary, &view);
    progress_show(&local->progress, &view, clock_mono());
}

static void announce_end(const struct local *local, const char *failure)
{
    const struct local_run_hooks *hooks = &local->config->hooks;
    if (hooks->ending != NULL) {
        hooks->ending(hooks->ctx, failure);
    }
}

/* Nobody at the keyboard of a batch system's login node waits for a job that never
 * comes. */
static void pool_tick(struct local *local)
{
    const char *why = coordinator_pools_stuck(local->cluster.coordinator);
    if (local->phase == LOCAL_ENDING) {
        pool_end(local);
    } else if (local->phase != LOCAL_STARTING && why != NULL) {
        AUTO_FREE char *text = mem_printf("the pool cannot start any job: %s", why);
        announce_end(local, text);
        local_fail(local, ERR_STATE, text);
    }
}

static bool is_running(const struct local *local)
{
    return local->config->host == NULL
           && (local->phase == LOCAL_SWEEPING || local->phase == LOCAL_DRAINING);
}

static bool serves_another(const struct local *local)
{
    return local->config->serves_later_sweeps
           && coordinator_next_running_sweep(local->cluster.coordinator, local->sweep)
                  > 0;
}

/* A sweep may have come to rest before this coordinator started, or before another one.
 */
static void check_unattended(struct local *local)
{
    const struct local_run_config *config = local->config;
    struct sweep_summary summary;
    local_summary(local, &summary);
    uint64_t ended = (uint64_t)summary.counts[TRIAL_FINISHED]
                     + summary.counts[TRIAL_PRUNED] + summary.counts[TRIAL_FAILED];
    if (summary.state != SWEEP_RUNNING && !summary.registers && !serves_another(local)
        && coordinator_attempts_live(local->cluster.coordinator) == 0) {
        announce_end(local, NULL);
        local_end(local, 0);
    } else if (config->hooks.tick != NULL
               && config->hooks.tick(config->hooks.ctx, local->cluster.coordinator,
                                     ended)) {
        local->keeps_jobs = true;
        local_end(local, LOCAL_RUN_HANDED_OVER);
    }
}

static void print_warnings(struct local *local, json_t *owned_texts)
{
    AUTO_JSON json_t *texts = owned_texts;
    for (size_t i = 0; i < json_array_size(texts); i++) {
        progress_clear(&local->progress);
        output_say("%s", json_string_value(json_array_get(texts, i)));
    }
}

static bool is_released(const struct local *local)
{
    const struct local_run_config *config = local->config;
    return config->host != NULL && config->host->is_released
           && (!config->serves_later_sweeps
               || coordinator_attempts_live(local->cluster.coordinator) == 0);
}

static void on_tick(uv_timer_t *timer)
{
    struct local *local = timer->data;
    keep_if_due(local);
    if (local->closing) {
        return;
    }
    if (local->is_guest && !local->cluster.agent_closing && !local->agent_closed) {
        local_guest_tick(local);
    }
    if (is_released(local)) {
        local_end(local, 0);
    }
    if (local->has_pool) {
        pool_tick(local);
    } else if (local->agent_closed) {
        close_coordinator(local);
        return;
    }
    if (is_running(local) && !local->config->once) {
        print_warnings(local, live_warnings_poll(&local->warnings, local->config->home,
                                                 local->sweep_id, clock_mono()));
    }
    if (is_running(local)) {
        local_show(local);
    }
    if (is_running(local)
        && (local->config->serves_later_sweeps || local->config->keeps_pool
            || local->config->mode == LOCAL_RUN_CONTINUE)) {
        check_unattended(local);
    }
}

/* The exit status comes from the store when all is closed; here only: it is over. */
static void on_sweep_ended(void *ctx, uint32_t sweep, enum sweep_state state)
{
    struct local *local = ctx;
    UNUSED(state);
    if (is_running(local) && sweep == local->sweep
        && !local->config->serves_later_sweeps) {
        local_show(local);
        local_end(local, 0);
    }
}

static void on_drained(void *ctx)
{
    local_end(ctx, LOCAL_RUN_INTERRUPTED);
}

/* Nothing can be stored any more, so no goodbye would be answered. */
static void on_fatal(void *ctx, const struct err *err)
{
    struct local *local = ctx;
    progress_clear(&local->progress);
    output_say("%s; run the same command again to resume", err->msg);
    local->phase = LOCAL_ENDING;
    local->status = 1;
    local->keeps_jobs = true;
    agent_close_once(local);
}

static void on_agent_message(void *ctx, const char *text)
{
    struct local *local = ctx;
    progress_clear(&local->progress);
    output_say("%s", text);
}

static void drain(struct local *local)
{
    size_t running = 0;
    local->phase = LOCAL_DRAINING;
    if (local->is_guest) {
        struct agent_status status;
        agent_status(local->cluster.agent, &status);
        running = status.running;
        local->status = LOCAL_RUN_INTERRUPTED;
        agent_shutdown(local->cluster.agent, AGENT_SHUTDOWN_DRAIN);
    } else {
        running = coordinator_attempts_live(local->cluster.coordinator);
        coordinator_shutdown(local->cluster.coordinator, true);
    }
    output_say(
        "waiting for %zu running trials to finish; press Ctrl-C again to stop them",
        running);
}

static void on_signal(void *ctx, enum end_level level)
{
    struct local *local = ctx;
    progress_clear(&local->progress);
    if (local->config->host != NULL) {
        local->config->host->is_draining = true;
    }
    /* Only Ctrl-C comes from a person: the others mean that a terminal was lost, or
     * that a watchdog or a time limit ends this process. In a job, LSF sends INT. */
    bool leaves_pool =
        local->has_pool
        && (local->signals.signum != SIGINT || local->config->job_lines != NULL);
    if (leaves_pool && local->phase != LOCAL_ENDING) {
        output_say("exiting; the pool's jobs keep running, and %s continues with them",
                   local->config->host != NULL || local->config->keeps_pool
                       ? "the same command"
                       : "winnow resume");
        local->keeps_jobs = true;
        local_end(local, LOCAL_RUN_INTERRUPTED);
    } else if (leaves_pool) { /* it was waiting for cancelled jobs to disappear */
        local->keeps_jobs = true;
    } else if (level == END_LEVEL_NOW) {
        local->keeps_jobs = local->keeps_jobs || !local->has_pool;
        local->phase = LOCAL_ENDING;
        local->status = LOCAL_RUN_INTERRUPTED;
        agent_close_once(local);
    } else if (level == END_LEVEL_STOP) {
        output_say(local->config->once
                       ? "stopping the trial"
                       : "stopping the running trials; the sweep can be resumed");
        local_end(local, LOCAL_RUN_INTERRUPTED);
    } else if (local->is_guest
               && (local->phase == LOCAL_STARTING || local->cluster.agent_closing)) {
        local_end(local, LOCAL_RUN_INTERRUPTED);
    } else if (local->phase != LOCAL_ENDING) {
        drain(local);
    }
}

/* ---- the beginning --------------------------------------------------------------- */

void local_say_begin(struct local *local, const char *status)
{
    struct sweep_summary summary;
    local_summary(local, &summary);
    uint32_t done = summary.counts[TRIAL_FINISHED] + summary.counts[TRIAL_PRUNED];
    if (local->config->quiet || strcmp(status, "finished") == 0) {
        return;
    }
    if (done > 0 && summary.trials_total == 0) {
        output_say("resuming sweep %s (%.8s) at %u trials, home %s", summary.name,
                   local->sweep_id, (unsigned)done, local->config->home);
    } else if (done > 0) {
        output_say("resuming sweep %s (%.8s) at %u of %llu trials, home %s",
                   summary.name, local->sweep_id, (unsigned)done,
                   (unsigned long long)summary.trials_total, local->config->home);
    } else {
        output_say("sweep %s (%.8s), home %s", summary.name, local->sweep_id,
                   local->config->home);
    }
    const char *http = local->cluster.coordinator != NULL
                           ? coordinator_http_address(local->cluster.coordinator)
                           : json_str(local->guest.response, "http");
    if (http != NULL) {
        output_say("watch it at http://%s/#/sweeps/%.8s", http, local->sweep_id);
    }
}

/* Returns whether trials get the changed files. */
bool local_warn_of_changes(struct local *local, bool has_ended)
{
    if (local->config->once || local->config->runs_package
        || local->warned_of_changes) {
        return false;
    }
    bool affects_trials = false;
    enum project_use use = has_ended         ? PROJECT_UNUSED
                           : local->has_pool ? PROJECT_SNAPSHOT
                                             : PROJECT_IN_PLACE;
    AUTO_FREE char *warning = project_change_warning(
        local->config->home, local->sweep_id, use, &affects_trials);
    if (warning != NULL) {
        local->warned_of_changes = true;
        output_say("%s", warning);
    }
    return affects_trials;
}

/* A coordinator's job has the environment of the command that submitted it. */
void local_check_environment(const struct local *local)
{
    const struct local_run_config *config = local->config;
    if (config->once || config->mode == LOCAL_RUN_CONTINUE) {
        return;
    }
    AUTO_FREE char *warning = shell_environment_warning(config->home, local->sweep_id);
    if (warning != NULL) {
        output_say("%s", warning);
    } else if (config->spec != NULL) {
        shell_environment_record(config->home, local->sweep_id, config->spec,
                                 config->pool);
    }
}

void local_sweep_started(struct local *local, const char *name)
{
    const struct local_run_hooks *hooks = &local->config->hooks;
    struct err err = { 0 };
    if (hooks->started != NULL
        && hooks->started(hooks->ctx, local->sweep_id, name, &err) != ERR_OK) {
        local_fail(local, err.code, err.msg);
    } else if (local->config->mode == LOCAL_RUN_SUBMIT_ONLY) {
        local->submitted = true;
        local_end(local, 0);
    } else {
        local->progress.tty = local->progress.tty && isatty(STDERR_FILENO);
        local_show(local);
    }
}

/* The sweep is there; follow it unless it is over. */
static void sweep_begin(struct local *local, const char *id, const char *status)
{
    struct err err = { 0 };
    enum err_code code =
        local_cluster_find_sweep(&local->cluster, id, &local->sweep, &err);
    if (code != ERR_OK) {
        local_fail(local, code, err.msg);
        return;
    }
    struct sweep_summary summary;
    local_summary(local, &summary);
    local->sweep_id = mem_strdup(summary.run_id.hex);
    agent_dir_keep_for(&local->setup.work_dir, local->sweep_id);
    report_to_driver(local, &summary);
    local_say_begin(local, status);
    spec_file_report_imports(local->config->file, status, output_say);
    if (strcmp(status, "created") == 0 && local->config->origin == NULL) {
        local->keep_due = true;
    }
    local->phase = local->phase == LOCAL_STARTING ? LOCAL_SWEEPING : local->phase;
    if (sweep_state_is_final(summary.state) && !summary.registers
        && !serves_another(local)
        && coordinator_attempts_live(local->cluster.coordinator) == 0) {
        if (local->config->mode != LOCAL_RUN_CONTINUE) {
            local_warn_of_changes(local, true);
        }
        announce_end(local, NULL);
        local_end(local, 0);
        return;
    }
    if (strcmp(status, "created") != 0 && local_warn_of_changes(local, false)) {
        resumed_sweep_tag_changed(local->cluster.coordinator, local->sweep_id);
    }
    local_check_environment(local);
    print_warnings(local,
                   resumed_sweeps_check_others(local->cluster.coordinator, local->sweep,
                                               local->config->home, !local->has_pool));
    local->did_run = true;
    local_sweep_started(local, summary.name);
}

/* Answer to the submission or to `resume`. */
static void on_reply(void *ctx, enum err_code code, const char *text)
{
    struct local *local = ctx;
    AUTO_JSON json_t *answer = NULL;
    struct err err = { 0 };
    const char *id = NULL;
    const char *status = "";
    if (local->phase == LOCAL_ENDING) {
        return;
    }
    if (code != ERR_OK) {
        local_fail(local, code, text);
        return;
    }
    if (json_parse(text, str_from(text).len, &answer, &err) != ERR_OK
        || json_get_str(answer, "id", "", &id, &err) != ERR_OK
        || json_opt_str(answer, "status", "", &status, &err) != ERR_OK) {
        local_fail(local, err.code, err.msg);
        return;
    }
    sweep_begin(local, id, status);
}

void local_submit(struct local *local)
{
    const struct local_run_config *config = local->config;
    if (config->mode == LOCAL_RUN_HOST) {
        const char *http = coordinator_http_address(local->cluster.coordinator);
        if (http != NULL && !config->quiet) {
            output_say("watch it at http://%s/", http);
        }
        local->phase = LOCAL_SWEEPING;
        config->host->is_ready = true;
        return;
    }
    if (config->mode == LOCAL_RUN_CONTINUE) {
        sweep_begin(local, config->sweep, "resumed");
        return;
    }
    if (config->file != NULL) {
        struct ev_submit submit = spec_file_submit(config->file, config->force_new);
        if (config->origin != NULL) {
            submit.origin = *config->origin;
        }
        coordinator_submit(local->cluster.coordinator, &submit, on_reply, local);
        return;
    }
    struct ev_steer steer = { .verb = STEER_RESUME,
                              .sweep = config->sweep,
                              .cause = "resumed from the command line" };
    coordinator_steer(local->cluster.coordinator, &steer, on_reply, local);
}

static bool may_be_guest(const struct local *local)
{
    const struct local_run_config *config = local->config;
    return config->mode == LOCAL_RUN_WHOLE && !local->has_pool
           && !config->serves_later_sweeps && !config->keeps_pool;
}

enum err_code local_make_coordinator(struct local *local, struct err *err)
{
    struct coordinator_config config =
        local_cluster_defaults(&local->loop, &local->setup);
    config.artifact_quota_bytes = local->config->artifact_quota_bytes;
    config.artifacts = local->config->artifacts;
    config.log_age_ms = local->config->log_age_ms;
    config.log_limit_bytes = local->config->log_limit_bytes;
    config.cb = (struct coordinator_callbacks){ .on_sweep_ended = on_sweep_ended,
                                                .on_drained = on_drained,
                                                .on_fatal = on_fatal };
    config.ctx = local;
    if (local->config->mode == LOCAL_RUN_SUBMIT_ONLY) {
        config.pools.no_jobs = true;
        config.http = NULL;
    }
    config.pools.unattended =
        local->config->serves_later_sweeps || local->config->keeps_pool;
    config.pools.job_lines = local->config->job_lines;
    mem_free(local->pool.programs); /* a guest comes here again to take over */
    local->pool.programs = pool_programs();
    config.pools.programs = local->pool.programs;
    if (local->is_guest) {
        config.pools.no_jobs = true; /* they belong to other commands */
        config.http_optional = true;
        return coordinator_create(&config, &local->cluster.coordinator, err);
    }
    if (may_be_guest(local)) {
        return guest_join(&local->guest, &config, &local->cluster.coordinator, err);
    }
    enum err_code code =
        local->has_pool && !config.pools.no_jobs
            ? local_pool_prepare(&local->pool, local->config->listen, &config, err)
            : ERR_OK;
    if (code == ERR_OK) {
        code = takeover_reclaim(&config, &local->cluster.coordinator, err);
    }
    return code;
}

/* Jobs that an interrupted run has left, when this one does without. */
static void forget_pools(struct local *local)
{
    struct ev_pool all = { .verb = POOL_VERB_REMOVE };
    coordinator_pool(local->cluster.coordinator, &all);
}

static enum err_code make_agent(struct local *local, struct err *err)
{
    const struct local_cluster_config *cluster = &local->setup;
    const struct sweep_spec *spec = local->config->spec;
    enum err_code code = offer_check_secrets(local->config->listen ? NULL : spec, err);
    code = code == ERR_OK ? local_choose_work_dir(local, err) : code;
    if (code == ERR_OK) {
        code = local_cluster_start_agent(&local->cluster, &local->loop, cluster, err);
    }
    if (code == ERR_OK && !local->config->quiet) {
        struct agent_status status;
        agent_status(local->cluster.agent, &status);
        offer_say_shortage(&cluster->offer, &status,
                           spec != NULL ? &spec->run.resources : NULL);
        if (spec != NULL) {
            parallel_warn(spec, offer_capacity(&status, &spec->run.resources),
                          output_say);
        }
    }
    return code;
}

static void make_handles(struct local *local)
{
    int status = uv_loop_init(&local->loop);
    ASSERT(status == 0);
    /* A closed pipe at the other end of stdout must not end the sweep. */
    IGNORE_ERR(signal(SIGPIPE, SIG_IGN) == SIG_ERR, "cannot fail");
    uv_timer_init(&local->loop, &local->timer);
    local->timer.data = local;
    end_signals_init(&local->signals, &local->loop, !local->config->once, on_signal,
                     local);
    uint64_t tick_ms = local->config->host != NULL ? HOST_TICK_MS : TICK_MS;
    uv_timer_start(&local->timer, on_tick, tick_ms, tick_ms);
}

/* ---- all of it ------------------------------------------------------------------- */

/* Coordinator and agent exist, or nothing does and the error was told. */
static int local_open(struct local *local, const char *home)
{
    struct err err = { 0 };
    local->guest.home = home;
    local->setup = (struct local_cluster_config){
        .home = home,
        .http = local->config->http,
        .offer = local->config->offer,
        .cache_dir = local->config->cache_dir,
        .cache_bytes_max = local->config->cache_bytes_max,
        .observer = local->config->observer,
        .packaged_sweep = local->config->runs_package ? local->config->sweep : NULL,
    };
    local->cluster = (struct local_cluster){ .message = on_agent_message,
                                             .agent_closed = on_agent_closed,
                                             .ctx = local };
    enum err_code code = local_make_coordinator(local, &err);
    if (code != ERR_OK) {
        on_coordinator_closed(local);
        if (code == ERR_LOCKED && local->config->host != NULL) {
            local->config->host->is_locked = true;
            return err_exit_status(code);
        }
        int status = output_fail(&err);
        if (code == ERR_LOCKED) {
            output_say("control the running sweeps with winnow pause, resume or stop, "
                       "or add this sweep with winnow submit");
        }
        return status;
    }
    local->is_guest = local->cluster.coordinator == NULL;
    if (local->has_pool) {
        code = local_pool_begin(&local->pool, local->cluster.coordinator,
                                local->config->pool, &err);
    } else {
        if (!local->is_guest) {
            forget_pools(local);
        }
        code = make_agent(local, &err);
    }
    if (code != ERR_OK) {
        on_agent_closed(local);
        return output_fail(&err);
    }
    return 0;
}

static int local_result(struct local *local)
{
    struct where where = { .home = local->config->home };
    if (local->sweep_id == NULL || local->status == 2 || local->submitted
        || local->status == LOCAL_RUN_HANDED_OVER) {
        return local->status;
    }
    if (local->did_run) {
        local_warn_of_changes(local, false);
    }
    if (local->config->driver != NULL && local->config->driver->fd >= 0) {
        /* A script discards the summary, which has the latest warnings. */
        print_warnings(
            local, live_warnings_read(&local->warnings, where.home, local->sweep_id));
    }
    if (local->config->sweep_id_out != NULL) {
        *local->config->sweep_id_out = mem_take(&local->sweep_id);
        return local->status;
    }
    int status =
        local_run_result_without(&where, local->sweep_id, true, local->config->quiet,
                                 local->has_pool ? NULL : "series");
    return local->status != 0 || local->config->mode == LOCAL_RUN_CONTINUE
               ? local->status
               : status;
}

int local_run(const struct local_run_config *config)
{
    struct local local = { .config = config, .keep.done = on_project_kept };
    local.has_pool =
        config->has_pool || (config->spec != NULL && config->spec->pools_len > 0);
    local.keeps_jobs = config->mode == LOCAL_RUN_SUBMIT_ONLY;
    AUTO_FREE char *home = NULL;
    struct err err = { 0 };
    if (fsx_mkdirs(config->home, 0700, &err) != ERR_OK
        || fsx_real_path(config->home, &home, &err) != ERR_OK) {
        return output_fail(&err);
    }
    log_set_level(LOG_LEVEL_WARN); /* the agent's own lines too */
    local.keep.ctx = &local;
    progress_init(&local.progress,
                  config->quiet && !(config->once && isatty(STDERR_FILENO)));
    local.progress.is_shared = config->host != NULL;
    if (!local.has_pool) { /* the agent in this process prints these itself */
        live_warnings_skip(&local.warnings, "series");
        live_warnings_skip(&local.warnings, "config");
    }
    make_handles(&local);
    int status = local_open(&local, home);
    if (status == 0 && !local.is_guest) {
        local_submit(&local);
    }
    int open = uv_run(&local.loop, UV_RUN_DEFAULT);
    ASSERT(open == 0);
    int closed = uv_loop_close(&local.loop);
    ASSERT(closed == 0);
    status = status != 0 ? status : local_result(&local);
    /* Not while another coordinator has the home, or waits for it. */
    if (!local.keeps_jobs && !(local.is_guest && local.cluster.coordinator == NULL)) {
        offload_rest(home, config->quiet, output_say);
    }
    mem_free(local.sweep_id);
    mem_free(local.reply_status);
    mem_free(local.setup.work_dir.path);
    live_warnings_fini(&local.warnings);
    local_pool_fini(&local.pool);
    return status;
}
