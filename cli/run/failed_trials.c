/* SPDX-License-Identifier: Apache-2.0 */
/* failed_trials.c – retries the trials that failed before their program was changed. */
#include "cli/run/failed_trials.h"

#include "base/json_reader.h"
#include "base/shell_word.h"
#include "cli/io/output.h"
#include "cli/io/prompt.h"
#include "cli/run/place.h"
#include "cli/snapshot.h"
#include "client/project/project.h"
#include "core/spec/spec_keys.h"

#define TRIALS_EXAMINED 100

/* The files that differ from the snapshot which the trials run; owned. NULL: none, or
 * the sweep is frozen and takes them when it continues. */
static char *
outdated_files(const struct opts *opts, const struct where *where, const char *sweep)
{
    bool runs_snapshot =
        where->connect == NULL && !project_sweep_is_frozen(where->home, sweep)
        && project_runs_snapshot(where->home, sweep,
                                 place_is_pool(opts, where->home, sweep));
    return runs_snapshot
               ? project_changed_files(where->home, sweep, PROJECT_LAST_REVISION)
               : NULL;
}

static void
update_snapshot(const struct opts *opts, const struct where *where, const char *sweep)
{
    AUTO_FREE char *files = outdated_files(opts, where, sweep);
    if (files != NULL) {
        snapshot_update(where, sweep, (struct snapshot_request){ .retries = true });
    }
}

void failed_trials_update_snapshot(const struct opts *opts,
                                   const struct where *where,
                                   const char *sweep)
{
    if (where->connect == NULL && project_sweep_is_frozen(where->home, sweep)) {

        snapshot_update(where, sweep, (struct snapshot_request){});
        return;
    }
    AUTO_JSON json_t *cells = NULL;
    if (where_ask(where, "cells", "ref", sweep, &cells, NULL) != ERR_OK
        || json_array_size(cells) == 0) {
        update_snapshot(opts, where, sweep);
    }
    for (size_t i = 0; i < json_array_size(cells); i++) {
        const json_t *cell = json_array_get(cells, i);
        if (json_int(json_object_get(cell, "trials"), "queued") > 0) {
            update_snapshot(opts, where, json_text(cell, "id"));
        }
    }
}

static bool failed_before_a_change(const struct where *where, const char *id)
{
    AUTO_JSON json_t *args = json_object_with("sweep", id);
    AUTO_JSON json_t *failures = NULL;
    AUTO_JSON json_t *trials = NULL;
    json_put_str(args, "state", "failed");
    json_put_i64(args, "limit", TRIALS_EXAMINED);
    if (where_ask(where, "failures", "sweep", id, &failures, NULL) != ERR_OK
        || where_call(where, "trials", args, &trials, NULL) != ERR_OK) {
        return false;
    }
    int64_t files_ms = project_change_time(where->home, id);
    int64_t edit_ms = json_int(failures, "edit_time");
    bool found = false;
    for (size_t i = 0; i < json_array_size(trials) && !found; i++) {
        int64_t end_ms = json_int(json_array_get(trials, i), "end_time");
        found = end_ms <= files_ms || end_ms <= edit_ms;
    }
    return found;
}

/* Whether this command is going to run the sweep, or to show it as finished. */
static bool will_continue(const struct local_run_config *config, const json_t *sweep)
{
    const struct spec_key_names keys = spec_keys_with(KEY_RESUMES);
    const char *state = json_text(sweep, "state");
    if (config->request.file == NULL) { /* `winnow resume` */
        return json_str(sweep, "owner") == NULL;
    }
    AUTO_SWEEP_SPEC struct sweep_spec *stored =
        edited_file_parse(config->request.file, json_text(sweep, "text"));
    return config->request.wish != WISH_NEW && stored != NULL
           && json_str(sweep, "owner") == NULL
           && (strcmp(state, "finished") == 0 || strcmp(state, "paused") == 0
               || json_flag(sweep, "interrupted"))
           && sweep_spec_differs_only_in(stored, config->request.spec, keys.ptr,
                                         keys.len);
}

static bool user_agrees(long long failed)
{
    AUTO_FREE char *question =
        mem_printf("The program has changed. Retry the %lld failed trial%s? [Y/n] ",
                   failed, failed == 1 ? "" : "s");
    AUTO_FREE char *answer = prompt_ask(question);
    return answer != NULL
           && (answer[0] == '\0' || answer[0] == 'y' || answer[0] == 'Y');
}

static void advise_retry(const struct where *where, const char *name, long long failed)
{
    AUTO_STRBUF struct strbuf words = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    shell_word_add(name, " ", &words);
    where_add_options(where, &words);
    output_say("the program has changed; to rerun the %lld failed trial%s: winnow "
               "retry %s",
               failed, failed == 1 ? "" : "s", strbuf_cstr(&words));
}

/* A running trial may still deliver one, from a job that has outlived its command. */
static bool may_have_results(const json_t *counts)
{
    return json_int(counts, "finished") > 0 || json_int(counts, "pruned") > 0
           || json_int(counts, "running") > 0;
}

/* `winnow retry` updates the snapshot only while no command is running the sweep. */
static bool retry_runs_old_code(const struct opts *opts,
                                const struct where *where,
                                const json_t *sweep)
{
    AUTO_FREE char *files = outdated_files(opts, where, json_text(sweep, "id"));
    return files != NULL && strcmp(json_text(sweep, "state"), "finished") != 0;
}

enum err_code failed_trials_offer(const struct opts *opts,
                                  struct local_run_config *config,
                                  json_t **sweep,
                                  struct err *err)
{
    const struct where where = { .home = config->home };
    AUTO_FREE char *id = mem_strdup(json_text(*sweep, "id"));
    const json_t *counts = json_object_get(*sweep, "trials");
    long long failed = json_int(counts, "failed");
    bool adopts = config->request.file != NULL && !may_have_results(counts);
    if (failed == 0 || !will_continue(config, *sweep)) {
        return ERR_OK;
    }
    /* Those would start the retried trials at once, with the code that they have. */
    AUTO_JSON json_t *service = where_service(&where, id);
    if (json_flag(service, "has_agents") || json_flag(service, "has_command")) {
        return ERR_OK;
    }
    if (adopts) {
        update_snapshot(opts, &where, id);
    }
    bool asks = prompt_is_typed();
    if (!failed_before_a_change(&where, id)
        || (!asks && retry_runs_old_code(opts, &where, *sweep))) {
        return ERR_OK;
    }
    config->offered_retry = !asks || user_agrees(failed);
    if (!asks) {
        advise_retry(&where, text_or(config->request.sweep, json_text(*sweep, "name")),
                     failed);
    }
    if (!asks || !config->offered_retry) {
        return ERR_OK;
    }
    const struct ev_steer steer = { .verb = STEER_RETRY,
                                    .sweep = id,
                                    .cause = "retried after a change of the program" };
    AUTO_JSON json_t *response = NULL;
    failed_trials_update_snapshot(opts, &where, id);
    if (where_steer(&where, &steer, NULL, &response, err) != ERR_OK) {
        return err->code;
    }
    json_decref(mem_take(sweep));
    return where_ask(&where, "show", "ref", id, sweep, err);
}
