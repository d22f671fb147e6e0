/* SPDX-License-Identifier: Apache-2.0 */
/* local_sweep.c – the requests with which a command's sweep begins. */
#include "cli/local_run.h"

#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "cli/io/interrupted.h"
#include "cli/io/io.h"
#include "cli/io/output.h"
#include "client/connection/where.h"
#include "client/launch/launch.h"
#include "client/project/keep_project.h"
#include "client/project/project.h"
#include "client/project/shell_environment.h"
#include "coordinator/requests/requests.h"

#define CAUSE_RESUMED "resumed from the command line"

/* Queries who runs the sweep that the command would continue; NULL: no such sweep. */
static json_t *find_earlier(const struct local_run_config *config,
                            struct attachment *attachment,
                            struct err *err)
{
    const char *ref = config->file != NULL ? config->spec->name
                                           : text_or(config->sweep, config->launch_id);
    AUTO_JSON json_t *args = json_object_with("sweep", ref);
    json_t *sweep = NULL;
    return !config->force_new
                   && attachment_request(attachment, "guest", args, &sweep, err)
                          == ERR_OK
               ? sweep
               : NULL;
}

static enum err_code check_earlier(const struct local_run_config *config,
                                   const json_t *sweep,
                                   bool has_pool,
                                   struct err *err)
{
    const char *state = json_text(sweep, "state");
    bool is_over = strcmp(state, "running") != 0 && strcmp(state, "paused") != 0;
    if (json_str(sweep, "other_user") != NULL && config->file == NULL && !has_pool
        && !is_over) {
        return err_set(
            err, ERR_DENIED,
            "the sweep belongs to '%s', whose code must not run as the home's "
            "owner: start `winnow coordinator` and an agent to continue it",
            json_str(sweep, "other_user"));
    }
    bool is_running =
        json_flag(sweep, "has_agents") || (json_flag(sweep, "has_command") && !is_over);
    return is_running && config->launch_id == NULL
                   && json_str(sweep, "other_user") == NULL
               ? sweep_already_running(json_text(sweep, "id"), err)
               : ERR_OK;
}

/* A response that was lost must not make --new start two sweeps. */
static enum err_code submit(const struct local_run_config *config,
                            struct attachment *attachment,
                            bool reserve,
                            json_t **out,
                            struct err *err)
{
    AUTO_SENT_PROJECT struct sent_project sent = { .problem = NULL };
    /* An earlier release cannot be given the package later. */
    if (config->origin == NULL && attachment_state(attachment).is_older) {
        const struct package_limits limits = { .bytes_max = KEEP_BYTES_MAX,
                                               .files_max = KEEP_FILES_MAX };
        AUTO_FREE char *blobs = fsx_path_join(config->home, BLOB_FOLDER);
        project_pack_if_possible(config->file, config->spec, blobs, &limits, &sent);
    }
    if (sent.problem != NULL) {
        output_say("%s", sent.problem);
    }
    struct ev_submit event = spec_file_submit(config->file, config->force_new);
    event.origin = config->origin != NULL ? *config->origin : sent.origin;
    event.reserve = reserve;
    event.edits = !attachment_state(attachment).is_older;
    event.continues = config->continues;
    AUTO_JSON json_t *args = where_submit_args(&event);
    return config->force_new
               ? attachment_send(attachment, "submit", args, STR_LIT(""), out, err)
               : attachment_request(attachment, "submit", args, out, err);
}

static enum err_code resume(struct attachment *attachment,
                            const char *sweep,
                            bool reserve,
                            json_t **out,
                            struct err *err)
{
    const struct ev_steer steer = {
        .verb = STEER_RESUME, .sweep = sweep, .reserve = reserve, .cause = CAUSE_RESUMED
    };
    AUTO_JSON json_t *args = steer_args_write(&steer);
    return attachment_request(attachment, "resume", args, out, err);
}

static enum err_code hold(const struct local_run_config *config,
                          struct local_workers *workers,
                          const char *id,
                          struct err *err)
{
    held_sweeps_add(workers->held, id);
    enum err_code code =
        local_workers_hold(workers, text_or(config->launch_id, id), err);
    if (code == ERR_OK) {
        agent_dir_keep_for(&workers->dir, id);
    }
    return code == ERR_EXISTS ? sweep_already_running(id, err) : code;
}

enum err_code local_sweep_open(const struct local_run_config *config,
                               struct command_workers *command,
                               json_t **out,
                               struct err *err)
{
    struct local_workers *workers = &command->workers;
    struct attachment *attachment = workers->attachment;
    bool has_pool = workers->config.attachment.has_pool;
    struct err missing = { 0 };
    AUTO_JSON json_t *earlier = find_earlier(config, attachment, &missing);
    const char *id = json_str(earlier, "id");
    if (attachment_state(attachment).is_older
        && (has_pool || config->is_detached || missing.code == ERR_UNSUPPORTED
            || json_flag(earlier, "users"))) {
        return err_set(err, ERR_LOCKED,
                       "a coordinator of an earlier release holds the home '%s': wait "
                       "for it, or add this sweep with winnow submit",
                       config->home);
    }
    if (config->file == NULL && id == NULL) {
        return err_set(err, missing.code, "%s", missing.msg);
    }
    if (check_earlier(config, earlier, has_pool, err) != ERR_OK
        || (!has_pool && command_workers_start_agent(command, id, err) != ERR_OK)) {
        return err->code;
    }
    if (config->file != NULL && submit(config, attachment, true, out, err) != ERR_OK) {
        return err->code;
    }
    id = config->file != NULL ? json_text(*out, "id") : id;
    if (hold(config, workers, id, err) != ERR_OK) {
        return err->code;
    }
    enum err_code code =
        config->sweep != NULL ? resume(attachment, id, false, out, err) : ERR_OK;
    bool delivers = code == ERR_STATE && workers->agent != NULL
                    && strcmp(json_text(earlier, "state"), "finished") == 0
                    && agent_undelivered(workers->agent).files > 0;
    if (delivers) {
        *out = json_object_with("status", "finished");
        output_say("the sweep has finished; storing the files that were still waiting");
    } else if (code == ERR_STATE && config->was_running) {
        *out = find_earlier(config, attachment, err);
    } else if (code != ERR_OK) {
        return code;
    }
    *out = *out != NULL ? *out : json_object();
    json_object_update_missing(
        *out, json_array_get(json_object_get(workers->status, "sweeps"), 0));
    return config->file != NULL || config->sweep != NULL
               ? launch_store(config->home, config->place, *out, err)
               : ERR_OK;
}

enum err_code
local_sweep_record(const struct local_run_config *config, json_t **out, struct err *err)
{
    AUTO_FREE char *home = NULL;
    if (fsx_real_path(config->home, &home, err) != ERR_OK) {
        return err->code;
    }
    const struct attachment_config setup = {
        .home = home, .options = config->coordinator, .http = "none", .warn = output_say
    };
    struct attachment *attachment = attachment_create(&setup);
    enum err_code code = attachment_connect(attachment, err);
    /* An earlier release would keep the sweep for an agent that this command lacks. */
    bool reserve = !attachment_state(attachment).is_older;
    if (code == ERR_OK) {
        code = config->file != NULL
                   ? submit(config, attachment, reserve, out, err)
                   : resume(attachment, config->sweep, reserve, out, err);
    }
    if (code == ERR_OK && config->pool != NULL
        && strcmp(json_text(*out, "state"), "running") == 0) {
        AUTO_JSON json_t *args = json_object_with("do", "add");
        json_put_str(args, "text", config->pool);
        if (!attachment_state(attachment).is_older) {
            json_put_str(args, "holder",
                         text_or(config->launch_id, json_text(*out, "id")));
        }
        code = attachment_request(attachment, "pool", args, NULL, err);
    }
    if (code == ERR_OK) {
        const struct where where = { .home = home };
        AUTO_JSON json_t *counts = where_service(&where, json_text(*out, "id"));
        json_object_update_missing(*out, counts);
        code = launch_store(home, config->place, *out, err);
    }
    attachment_close(attachment);
    return code;
}

/* ---- other sweeps ---- */

static void
send_tag(const char *home, const char *step, const char *id, struct rec_note tag)
{
    const struct where where = { .home = home };
    AUTO_JSON json_t *args = json_object_with("do", step);
    tag.kind = NOTE_TAG;
    json_put_str(args, "sweep", id);
    json_put_str(args, "cause", "its files have changed");
    origin_write(&(struct origin){ .tags = &tag, .tags_len = 1 }, args);
    IGNORE_ERR(where_request(&where, "hold", args, NULL, NULL), "the user was warned");
}

void local_sweep_tag_changed(const char *home, const char *id)
{
    send_tag(home, "project", id,
             (struct rec_note){ .name = TAG_PROJECT_CHANGED, .value = "true" });
}

void local_sweep_tag_change_time(const char *home, const char *id)
{
    const struct where where = { .home = home };
    AUTO_JSON json_t *sweep = NULL;
    int64_t ms = project_change_time(home, id);
    AUTO_FREE char *text = mem_printf("%lld", (long long)ms);
    if (ms > 0 && where_ask(&where, "show", "ref", id, &sweep, NULL) == ERR_OK
        && strcmp(json_text(json_object_get(sweep, "tags"), TAG_PROJECT_CHANGED_AT),
                  text)
               != 0) {
        send_tag(home, "changed", id,
                 (struct rec_note){ .name = TAG_PROJECT_CHANGED_AT, .value = text });
    }
}

/* Why the sweep must not continue as a side effect; owned. NULL: it may. */
static char *find_obstacle(const struct local_workers *workers,
                           const json_t *sweep,
                           const json_t *own)
{
    const char *home = workers->config.attachment.home;
    const char *id = json_text(sweep, "id");
    if (strcmp(json_text(sweep, "name"), json_text(own, "name")) == 0) {
        return mem_strdup("another sweep of that name is running now");
    }
    AUTO_FREE char *files = workers->agent != NULL
                                ? project_changed_files(home, id, PROJECT_LAST_REVISION)
                                : NULL;
    if (files != NULL) {
        return mem_printf("its project has changed since it started (%s)", files);
    }
    AUTO_FREE char *difference = shell_environment_warning(home, id);
    return difference != NULL ? mem_strdup("it was started in another environment")
                              : NULL;
}

/* A sweep without a launch was submitted to an earlier command, or is from a release
 * that recorded no launch on this machine. */
static bool has_same_place(const struct local_run_config *config, const char *id)
{
    AUTO_LAUNCH struct launch other;
    return launch_read_sweep(config->home, id, &other)
               ? place_is_same(config->place, &other)
               : config->place->first_pool == NULL || config->uses_shared_pools;
}

void local_sweep_adopt_others(const struct local_run_config *config,
                              struct local_workers *workers,
                              const json_t *own)
{
    const json_t *sweeps = attachment_state(workers->attachment).interrupted;
    const char *own_id = json_text(own, "id");
    for (size_t i = 0; i < json_array_size(sweeps); i++) {
        const json_t *sweep = json_array_get(sweeps, i);
        const char *id = json_text(sweep, "id");
        const char *name = json_text(sweep, "name");
        AUTO_LAUNCH struct launch launch;
        bool has_launch = launch_read_for(config->home, sweep, &launch);
        bool is_ours =
            has_launch && config->is_detached
            && strcmp(launch.sweep_id, text_or(config->launch_id, own_id)) == 0;
        bool has_jobs = launch.job_pool != NULL && launch.halted == NULL;
        bool is_free = config->continues_others && workers->is_primary && !has_jobs
                       && !json_flag(sweep, "replaced") && has_same_place(config, id)
                       && !agent_dir_is_kept_for(config->home, id);
        if (strcmp(id, own_id) == 0 || !(is_ours || is_free)) {
            continue;
        }
        AUTO_FREE char *obstacle = is_ours ? NULL : find_obstacle(workers, sweep, own);
        if (obstacle != NULL) {
            AUTO_FREE char *next =
                interrupted_next(&(struct where){ .home = config->home }, sweep);
            output_say("the interrupted sweep %s does not continue, because %s; "
                       "continue it with %s",
                       name, obstacle, next);
        } else {
            local_workers_adopt(workers, id);
            output_say("the unfinished sweep %s also continues; to prevent that, run "
                       "winnow pause %.8s",
                       name, id);
        }
    }
}

/* ---- messages ---- */

void local_sweep_say_changes(const struct local_run_config *config, const json_t *sweep)
{
    const char *name = json_text(sweep, "name");
    const char *next = json_str(sweep, "add_trials");
    if (json_str(sweep, "changed") != NULL) {
        output_say("applied the file's changes to sweep %s: %s", name,
                   json_text(sweep, "changed"));
    }
    if (json_str(sweep, "kept_edit") != NULL) {
        output_say("sweep %s keeps its edit of %s, which the file does not have", name,
                   json_text(sweep, "kept_edit"));
    }
    if (json_str(sweep, "replaces") != NULL) {
        output_say("this sweep replaces %.8s, which had no results",
                   json_text(sweep, "replaces"));
    }
    if (next != NULL) {
        AUTO_STRBUF struct strbuf options = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
        if (str_starts(str_from(next), STR_LIT("winnow "))) {
            where_add_options(&(struct where){ .home = config->home }, &options);
        }
        output_say("nothing is left to run; add trials with %s%s", next,
                   strbuf_cstr(&options));
    }
}
