/* SPDX-License-Identifier: Apache-2.0 */
/* local_run.c – opens a sweep, shows its progress until it ends, and prints the result.
 */
#include "cli/local_run.h"

#include <unistd.h>

#include "base/json_reader.h"
#include "base/sys/anchor.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "cli/follow.h"
#include "cli/io/output.h"
#include "cli/tables/tables.h"
#include "client/connection/where.h"
#include "client/plan/preload_advice.h"
#include "client/project/project.h"
#include "client/project/project_send.h"
#include "client/project/shell_environment.h"
#include "client/reports/live_warnings.h"
#include "coordinator/requests/requests.h"
#include "core/metric_name.h"
#include "core/project_tags.h"
#include "core/work_files.h"
#include "store/s3/s3.h"

/* A larger project that is used in place is not stored: nobody asked for a copy. */
#define KEEP_BYTES_MAX ((uint64_t)32 * 1024 * 1024)
#define KEEP_FILES_MAX 2000

struct local {
    const struct local_run_config *config;
    struct command_workers command;
    struct progress progress;
    struct live_warnings warnings;
    json_t *selected; /* see matrix_start_submit */
    char *sweep_id;
    json_t *kept; /* the request that registers the package, until it has succeeded */
    bool did_run; /* the sweep had work to do */
    bool warned_of_changes;
    bool is_handed_over;
};

static bool has_state(const json_t *sweep, const char *state)
{
    return strcmp(json_text(sweep, "state"), state) == 0;
}

static bool is_of_optuna(const struct local_run_config *config)
{
    return config->request.spec != NULL && config->request.spec->of_optuna;
}

/* The script knows which versions of its files it has loaded. */
static bool has_optuna_driver(const struct local_run_config *config)
{
    return is_of_optuna(config) && config->driver != NULL && config->driver->fd >= 0;
}

/* ---- the project ---- */

static void send_kept(struct local *local)
{
    const struct where where = { .home = local->config->home };
    if (local->kept != NULL
        && where_request(&where, "hold", local->kept, NULL, NULL) != ERR_CLOSED) {
        json_decref(mem_take(&local->kept));
    }
}

/* Before the first trial, because later ones fall back on it after an edit. */
static void keep_project(struct local *local)
{
    const struct start_request *request = &local->config->request;
    const struct package_limits limits = { .bytes_max = KEEP_BYTES_MAX,
                                           .files_max = KEEP_FILES_MAX };
    AUTO_FREE char *blobs = fsx_path_join(local->config->home, BLOB_FOLDER);
    AUTO_SENT_PROJECT struct sent_project sent = {};
    project_pack_if_possible(request->file, request->spec, blobs, &limits, &sent);
    if (sent.problem != NULL) {
        output_say("%s", sent.problem);
    }
    local->kept = json_object_with("do", "project");
    json_put_str(local->kept, "sweep", local->sweep_id);
    json_put_str(local->kept, "cause", "packed where it runs");
    origin_write(&sent.origin, local->kept);
    send_kept(local);
}

static bool runs_snapshot(const struct local *local)
{
    return project_runs_snapshot(local->config->home, local->sweep_id,
                                 local->config->workers.attachment.has_pool);
}

/* Returns whether trials get the changed files. Without results, there is nothing that
 * theirs could be mixed with. */
static bool warn_of_changes(struct local *local, bool has_ended, bool has_results)
{
    if (local->config->once || local->config->workers.packaged_sweep != NULL
        || local->warned_of_changes || has_optuna_driver(local->config)) {
        return false;
    }
    bool affects_trials = false;
    enum project_use use = has_ended              ? PROJECT_UNUSED
                           : runs_snapshot(local) ? PROJECT_SNAPSHOT
                                                  : PROJECT_IN_PLACE;
    const struct spec_file *file = local->config->request.file;
    AUTO_FREE char *warning = project_change_warning(
        local->config->home, local->sweep_id, file != NULL ? file->source : NULL, use,
        &affects_trials);
    if (warning != NULL) {
        local->warned_of_changes = true;
    }
    bool is_news = use == PROJECT_SNAPSHOT
                   || !(local->config->offered_retry
                        || (local->config->takes_changes && !has_ended));
    if (warning != NULL && is_news && (has_results || use != PROJECT_IN_PLACE)) {
        output_say("%s", warning);
    }
    return affects_trials;
}

static void tag_edit_during_run(const struct local *local)
{
    const struct local_run_config *config = local->config;
    if (local->did_run && !config->once && config->workers.packaged_sweep == NULL
        && !has_optuna_driver(config) && !runs_snapshot(local)) {
        start_tag_change_time(config->home, local->sweep_id);
    }
}

/* ---- while it runs ---- */

static void print_warnings(struct local *local, json_t *owned_texts)
{
    AUTO_JSON json_t *texts = owned_texts;
    const char *kind = NULL;
    json_t *text = NULL;
    json_object_foreach(texts, kind, text)
    {
        AUTO_STRBUF struct strbuf options = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
        if (local->config->sweep_id_out != NULL
            && (strcmp(kind, WARNING_CHANGED_DATA) == 0
                || (strcmp(kind, WARNING_CODE_CHANGE) == 0
                    && local->config->request.sweep != NULL))) {
            continue; /* `confirm` or `reproduce` prints it with its result */
        }
        if (strcmp(kind, WARNING_CODE_CHANGE) == 0) {
            if (local->warned_of_changes || runs_snapshot(local)) {
                continue; /* the change was announced when the command began */
            }
            local->warned_of_changes = true;
            strbuf_adds(&options, is_of_optuna(local->config)
                                      ? ""
                                      : "; set project.freeze to true to keep edits "
                                        "out of a running sweep");
        }
        progress_clear(&local->progress);
        if (strcmp(kind, WARNING_REPLACED) == 0) {
            kept_files_say_replaced(json_string_value(text));
        } else {
            output_say("%s%s", json_string_value(text), strbuf_cstr(&options));
        }
    }
}

static void print_notices(struct local *local)
{
    json_t *notices = json_object_get(local->command.workers.status, "notices");
    for (size_t i = 0; i < json_array_size(notices) && !local->config->quiet; i++) {
        progress_clear(&local->progress);
        output_say("%s", json_string_value(json_array_get(notices, i)));
    }
    json_array_clear(notices);
}

static void report_to_driver(struct local *local)
{
    const json_t *sweep = start_own_sweep(&local->command.workers);
    driver_pipe_report(local->config->driver, local->sweep_id,
                       start_trials_ended(&local->command.workers)
                           + (uint64_t)json_int(sweep, "cancelled"));
}

static void show(struct local *local)
{
    struct progress_view view;
    report_to_driver(local);
    progress_from_status(start_own_sweep(&local->command.workers), &view);
    /* Optuna prints the best of the whole study, under the study's own numbers. */
    view.has_best = view.has_best && !is_of_optuna(local->config);
    view.describe = local->config->describe_progress;
    view.left_ms = follow_left_ms;
    view.where = &(struct where){ .home = local->config->home };
    view.id = local->sweep_id;
    progress_show(&local->progress, &view, clock_mono());
}

static void on_status(void *ctx)
{
    struct local *local = container_of(ctx, struct local, command);
    struct local_workers *workers = &local->command.workers;
    const struct start_hooks *hooks = &local->config->hooks;
    send_kept(local);
    if (workers->failure.code != ERR_OK && local->did_run) {
        local->did_run = false;
        if (hooks->ending != NULL) {
            hooks->ending(hooks->ctx, workers->failure.msg);
        }
    }
    if (workers->end >= LOCAL_END_FINISH) {
        return;
    }
    print_notices(local);
    if (!local->config->once) {
        print_warnings(local, live_warnings_poll(&local->warnings, local->config->home,
                                                 local->sweep_id, clock_mono()));
    }
    if (start_own_sweep(&local->command.workers) != NULL) {
        show(local);
    }
    if (start_is_over(workers)) {
        local->command.is_interrupted = false;
        progress_clear(&local->progress);
    }
    local->is_handed_over = start_follow(workers, hooks);
}

/* ---- the beginning ---- */

static void
say_begin(const struct local_run_config *config, const json_t *sweep, const char *http)
{
    const char *name = json_text(sweep, "name");
    const char *id = json_text(sweep, "id");
    long long done = json_int(sweep, "finished") + json_int(sweep, "pruned");
    done += is_of_optuna(config) ? json_int(sweep, "failed") : 0;
    long long total = json_int(sweep, "total");
    if (json_int(sweep, "cells") > 0) {
        output_say("matrix %s (%.8s), %lld of %lld cells done, home %s", name, id,
                   json_int(sweep, "cells_done"), json_int(sweep, "cells"),
                   config->home);
    } else if (done > 0 && total == 0) {
        output_say("resuming sweep %s (%.8s) at %lld trials, home %s", name, id, done,
                   config->home);
    } else if (done > 0) {
        output_say("resuming sweep %s (%.8s) at %lld of %lld trials, home %s", name, id,
                   done, total, config->home);
    } else {
        output_say("sweep %s (%.8s), home %s", name, id, config->home);
    }
    if (http != NULL) {
        output_say("watch it at http://%s/#/sweeps/%.8s", http, id);
    }
}

/* A coordinator's job has the environment of the command that submitted it. */
static bool is_continued(const struct local_run_config *config)
{
    return config->request.file == NULL && config->request.sweep == NULL;
}

static void check_environment(const struct local_run_config *config, const char *id)
{
    if (config->once || is_continued(config)) {
        return;
    }
    AUTO_FREE char *warning = shell_environment_warning(config->home, id);
    if (warning != NULL) {
        output_say("%s", warning);
    } else if (config->request.spec != NULL) {
        shell_environment_record(config->home, id, config->request.spec,
                                 config->workers.pool);
    }
    const struct start_request *request = &config->request;
    if (request->file != NULL && request->spec != NULL) {
        shell_environment_warn_unsent(
            request->file, request->spec,
            request->place != NULL ? request->place->first_pool : config->workers.pool,
            output_say);
    }
}

/* `sweep` is as local_sweep_open gives it. Returns whether it has work to do. */
static bool announce(struct local *local, const json_t *sweep, const char *http)
{
    const struct local_run_config *config = local->config;
    const char *status = json_text(sweep, "status");
    local->sweep_id = mem_strdup(json_text(sweep, "id"));
    if (!config->quiet && strcmp(status, "finished") != 0) {
        say_begin(config, sweep, http);
    }
    local_sweep_say_changes(config->home, sweep);
    if (progress_shares_terminal()) {
        /* The script has asked for each parameter. */
        live_warnings_skip(&local->warnings, "identical");
    }
    /* An Optuna script imports only its own study. */
    if (!is_of_optuna(config)) {
        spec_file_report_imports(config->request.file, status, output_say);
    }
    if (!has_state(sweep, "running") && !has_state(sweep, "paused")) {
        IGNORE_ERR(!is_continued(config) && warn_of_changes(local, true, true),
                   "no trial runs");
        return false;
    }
    bool has_results = json_int(sweep, "finished") + json_int(sweep, "pruned") > 0;
    if (strcmp(status, "created") != 0 && warn_of_changes(local, false, has_results)) {
        start_tag_change_time(config->home, local->sweep_id);
        start_tag_changed(config->home, local->sweep_id);
    }
    if (local->warned_of_changes && json_flag(sweep, "added")) {
        /* New cells run the changed files, also in a pool. */
        start_tag_change_time(config->home, local->sweep_id);
    }
    check_environment(config, local->sweep_id);
    return true;
}

bool local_run_announce(const struct local_run_config *config, const json_t *sweep)
{
    struct local local = { .config = config };
    bool has_work = announce(&local, sweep, NULL);
    mem_free(local.sweep_id);
    return has_work;
}

static enum err_code begin(struct local *local, struct err *err)
{
    const struct local_run_config *config = local->config;
    struct local_workers *workers = &local->command.workers;
    AUTO_JSON json_t *sweep = NULL;
    if (local_sweep_open(config, &local->command, &sweep, err) != ERR_OK) {
        return err->code;
    }
    local->selected = json_incref(json_object_get(sweep, "selected"));
    struct attachment_state state = attachment_state(workers->attachment);
    bool is_unpacked = (strcmp(json_text(sweep, "status"), "created") == 0
                        || json_flag(sweep, "added"))
                       && config->request.origin == NULL;
    bool has_work = announce(
        local, sweep,
        state.is_remote ? state.http : text_or(state.http, json_str(sweep, "http")));
    if (is_unpacked) {
        keep_project(local);
    }
    report_to_driver(local);
    if (has_work || config->workers.attachment.is_detached) {
        local_sweep_adopt_others(config, workers, sweep);
    }
    if (!has_work && start_is_over(workers)) {
        start_follow(workers, &config->hooks);
        return ERR_OK;
    }
    local->did_run = true;
    if (config->hooks.started != NULL
        && config->hooks.started(config->hooks.ctx, local->sweep_id,
                                 json_text(sweep, "name"), err)
               != ERR_OK) {
        return err->code;
    }
    local->progress.tty = local->progress.tty && isatty(STDERR_FILENO);
    return ERR_OK;
}

/* ---- the result ---- */

#define TRIALS_TIMED 50

/* `preload: false` silences this. */
static void suggest_preload(const struct local *local, const struct where *where)
{
    const struct local_run_config *config = local->config;
    if (!local->did_run || config->quiet || config->request.file == NULL
        || config->request.file->project.folder == NULL
        || config->workers.attachment.has_pool
        || str_contains(
            str_from_n(config->request.file->text, config->request.file->text_len),
            "preload")) {
        return;
    }
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *trials = NULL;
    json_put_str(args, "sweep", local->sweep_id);
    json_put_i64(args, "limit", TRIALS_TIMED);
    if (where_call(where, "trials", args, &trials, NULL) == ERR_OK
        && preload_would_help(config->request.spec,
                              config->request.file->project.folder, trials)) {
        output_say("imports take over a third of the trials' time; add 'preload: true' "
                   "under 'run' in the sweep file to import the libraries only once");
    }
}

static bool has_several_versions(const struct local *local)
{
    const struct where where = { .home = local->config->home };
    AUTO_JSON json_t *warnings = NULL;
    return where_ask(&where, "warnings", "sweep", local->sweep_id, &warnings, NULL)
               == ERR_OK
           && json_str(warnings, WARNING_CODE_CHANGE) != NULL;
}

/* `status` is that of the run so far. */
static int print_result(struct local *local, int status)
{
    const struct local_run_config *config = local->config;
    const struct where where = { .home = config->home };
    if (local->did_run && (runs_snapshot(local) || !has_several_versions(local))) {
        warn_of_changes(local, false, true);
    }
    if (config->driver != NULL && config->driver->fd >= 0) {
        /* A script discards the summary, which has the latest warnings. */
        print_warnings(
            local, live_warnings_read(&local->warnings, where.home, local->sweep_id));
    }
    if (config->sweep_id_out != NULL) {
        *config->sweep_id_out = mem_take(&local->sweep_id);
        return status;
    }
    /* Only the summary has all trials of each version. */
    json_object_del(local->warnings.reported, WARNING_CODE_CHANGE);
    /* These may change the winner. */
    json_object_del(local->warnings.reported, WARNING_UNITS);
    json_object_del(local->warnings.reported, WARNING_OVERRUN);
    int of_sweep =
        local_run_result_without(&where, local->sweep_id, true, config->quiet,
                                 local->warnings.reported, local->selected);
    if (status == 0 && of_sweep == 0) {
        suggest_preload(local, &where);
    }
    return status != 0 || is_continued(config) ? status : of_sweep;
}

static int run(struct local *local)
{
    struct local_workers *workers = &local->command.workers;
    struct err err = {};
    if (command_workers_open(&local->command, local->config, on_status,
                             &local->progress, &err)
            != ERR_OK
        || begin(local, &err) != ERR_OK) {
        return output_fail(&err);
    }
    /* The agent in this process prints these itself. */
    if (!local->config->workers.attachment.has_pool) {
        live_warnings_skip(&local->warnings, "series");
        live_warnings_skip(&local->warnings, "config");
    }
    local_workers_run(workers);
    uv_run(&workers->loop, UV_RUN_DEFAULT);
    tag_edit_during_run(local);
    progress_clear(&local->progress);
    return local->is_handed_over           ? LOCAL_RUN_HANDED_OVER
           : local->command.is_interrupted ? LOCAL_RUN_INTERRUPTED
                                           : err_exit_status(workers->failure.code);
}

int local_run(const struct local_run_config *config)
{
    struct local local = { .config = config };
    progress_init(&local.progress,
                  config->quiet && !(config->once && isatty(STDERR_FILENO)));
    int status = run(&local);
    bool has_result =
        local.sweep_id != NULL && anchor_check_path(local.command.home, NULL) == ERR_OK;
    bool is_last = command_workers_close(&local.command);
    if (has_result && status != 2 && status != LOCAL_RUN_HANDED_OVER) {
        status = print_result(&local, status);
    }
    if (is_last) {
        offload_rest(config->home, config->quiet, output_say);
    }
    mem_free(local.sweep_id);
    json_decref(local.kept);
    json_decref(local.selected);
    live_warnings_fini(&local.warnings);
    return status;
}
