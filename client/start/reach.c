/* SPDX-License-Identifier: Apache-2.0 */
/* reach.c – the requests with which a sweep begins. */
#include "client/start/reach.h"

#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "client/connection/where.h"
#include "client/launch/launch.h"
#include "client/project/project.h"
#include "client/project/shell_environment.h"
#include "coordinator/requests/requests.h"

#define CAUSE_RESUMED "resumed from the command line"

struct start_request start_request_of(const struct spec_file *file,
                                      const struct sweep_spec *spec,
                                      const struct matrix_start *matrix)
{
    if (matrix->matrix.len == 0) {
        return (struct start_request){ .file = file, .spec = spec };
    }
    return (struct start_request){ .file = &matrix->first->file,
                                   .spec = matrix->first->spec,
                                   .matrix = matrix };
}

uint64_t start_request_trials(const struct start_request *request)
{
    return request->matrix != NULL ? request->matrix->trials
           : request->spec != NULL ? sweep_spec_trials(request->spec)
                                   : 0;
}

const char *start_request_ref(const struct start_request *request)
{
    return request->matrix != NULL ? request->matrix->matrix.name
           : request->file != NULL ? request->spec->name
                                   : text_or(request->sweep, request->launch_id);
}

/* Queries who runs the sweep that the command would continue; NULL: no such sweep. */
static json_t *find_earlier(const struct start_request *request,
                            struct attachment *attachment,
                            struct err *err)
{
    AUTO_JSON json_t *args = json_object_with("sweep", start_request_ref(request));
    json_t *sweep = NULL;
    return request->wish != WISH_NEW
                   && attachment_request(attachment, "guest", args, &sweep, err)
                          == ERR_OK
               ? sweep
               : NULL;
}

static enum err_code check_earlier(const struct start_request *request,
                                   const json_t *sweep,
                                   bool has_pool,
                                   struct err *err)
{
    const char *state = json_text(sweep, "state");
    bool is_over = strcmp(state, "running") != 0 && strcmp(state, "paused") != 0;
    if (json_str(sweep, "other_user") != NULL && request->file == NULL && !has_pool
        && !is_over) {
        return err_set(
            err, ERR_DENIED,
            "the sweep belongs to '%s', whose code must not run as the home's "
            "owner: start `winnow coordinator` and an agent to continue it",
            json_str(sweep, "other_user"));
    }
    bool is_running =
        json_flag(sweep, "has_agents") || (json_flag(sweep, "has_command") && !is_over);
    return is_running && request->launch_id == NULL
                   && json_str(sweep, "other_user") == NULL
               ? sweep_already_running(json_text(sweep, "id"), err)
               : ERR_OK;
}

/* A response that was lost must not make --new start two sweeps. */
static enum err_code submit(const struct start_request *request,
                            const struct attachment_config *setup,
                            struct attachment *attachment,
                            json_t **out,
                            struct err *err)
{
    struct ev_submit event = spec_file_submit(request->file, request->wish == WISH_NEW);
    if (request->origin != NULL) {
        event.origin = *request->origin;
    }
    event.reserve = true;
    if (request->matrix != NULL) {
        const struct where where = { .home = setup->home, .warn = setup->warn };
        return matrix_start_submit(request->matrix, &where, &event, out, err);
    }
    event.edits = true;
    event.continues = request->wish == WISH_CONTINUE;
    AUTO_JSON json_t *args = where_submit_args(&event);
    return request->wish == WISH_NEW
               ? attachment_send(attachment, "submit", args, STR_LIT(""), out, err)
               : attachment_request(attachment, "submit", args, out, err);
}

static enum err_code resume(const struct start_request *request,
                            struct attachment *attachment,
                            const char *sweep,
                            bool reserve,
                            json_t **out,
                            struct err *err)
{
    if (request->only_running) {
        *out = find_earlier(request, attachment, err);
        return *out != NULL ? ERR_OK : err->code;
    }
    const struct ev_steer steer = {
        .verb = STEER_RESUME, .sweep = sweep, .reserve = reserve, .cause = CAUSE_RESUMED
    };
    AUTO_JSON json_t *args = steer_args_write(&steer);
    return attachment_request(attachment, "resume", args, out, err);
}

static void notify_continuing(const struct start_request *request, const json_t *sweep)
{
    if (request->continuing == NULL || (request->file == NULL && request->sweep == NULL)
        || strcmp(json_text(sweep, "status"), "created") == 0) {
        return;
    }
    json_t *selected = json_object_get(sweep, "selected");
    if (selected == NULL) {
        request->continuing(request->ctx, json_text(sweep, "id"));
    }
    for (void *at = json_object_iter(selected); at != NULL;
         at = json_object_iter_next(selected, at)) {
        request->continuing(request->ctx, json_object_iter_key(at));
    }
}

/* A selection of cells has workers of its own, which the same command finds again. The
 * name has the form of an id; owned. */
static char *name_selection(const char *matrix_id, const json_t *cells)
{
    AUTO_FREE char *ids = json_dump_line(cells);
    return mem_printf("%016llx%.16s", (unsigned long long)str_hash64(str_from(ids)),
                      matrix_id);
}

/* A detached launch is continued by its id alone, so it holds the whole matrix. */
static enum err_code hold(const struct start_request *request,
                          struct local_workers *workers,
                          const json_t *sweep,
                          struct err *err)
{
    const char *id = json_text(sweep, "id");
    if (request->launch_id == NULL && !workers->config.attachment.is_detached) {
        workers->cells = json_deep_copy(json_object_get(sweep, "selected"));
    }
    AUTO_FREE char *holder = workers->cells != NULL
                                 ? name_selection(id, workers->cells)
                                 : mem_strdup(text_or(request->launch_id, id));
    held_sweeps_add(workers->held, id);
    enum err_code code = local_workers_hold(workers, holder, err);
    if (code == ERR_OK) {
        agent_dir_keep_for(&workers->dir, id);
    }
    return code == ERR_EXISTS ? sweep_already_running(id, err) : code;
}

enum err_code start_find(const struct start_request *request,
                         struct local_workers *workers,
                         json_t **earlier_out,
                         struct err *err)
{
    const struct attachment_config *setup = &workers->config.attachment;
    struct attachment *attachment = workers->attachment;
    struct err missing = {};
    *earlier_out = find_earlier(request, attachment, &missing);
    const json_t *earlier = *earlier_out;
    if (request->file == NULL && json_str(earlier, "id") == NULL) {
        return err_set(err, missing.code, "%s", missing.msg);
    }
    return check_earlier(request, earlier, setup->has_pool, err);
}

enum err_code start_reach(const struct start_request *request,
                          struct local_workers *workers,
                          const json_t *earlier,
                          json_t **out,
                          struct err *err)
{
    const struct attachment_config *setup = &workers->config.attachment;
    struct attachment *attachment = workers->attachment;
    if (request->file != NULL
        && submit(request, setup, attachment, out, err) != ERR_OK) {
        return err->code;
    }
    const json_t *sweep = request->file != NULL ? *out : earlier;
    const char *id = json_text(sweep, "id");
    notify_continuing(request, sweep);
    if (hold(request, workers, sweep, err) != ERR_OK) {
        return err->code;
    }
    enum err_code code = request->sweep != NULL
                             ? resume(request, attachment, id, false, out, err)
                             : ERR_OK;
    bool delivers =
        code == ERR_STATE && strcmp(json_text(earlier, "state"), "finished") == 0
        && (workers->found_staged_files || workers->config.has_kept_work
            || json_flag(workers->status, "awaits_agent")
            || (workers->agent != NULL && agent_undelivered(workers->agent).files > 0));
    if (delivers) {
        *out = json_object_with("status", "finished");
        setup->warn(
            "the sweep has finished; storing the files that were still waiting");
    } else if (code == ERR_STATE && request->was_running) {
        *out = find_earlier(request, attachment, err);
    } else if (code != ERR_OK) {
        return code;
    }
    *out = *out != NULL ? *out : json_object();
    json_object_update_missing(
        *out, json_array_get(json_object_get(workers->status, "sweeps"), 0));
    return request->file != NULL || request->sweep != NULL
               ? launch_store(setup->home, request->place, *out, err)
               : ERR_OK;
}

enum err_code start_record(const struct start_request *request,
                           const char *home,
                           const struct local_workers_config *workers,
                           warn_fn *warn,
                           json_t **out,
                           struct err *err)
{
    AUTO_FREE char *real = NULL;
    if (fsx_real_path(home, &real, err) != ERR_OK) {
        return err->code;
    }
    const struct attachment_config setup = { .home = real,
                                             .options = workers->attachment.options,
                                             .http = "none",
                                             .warn = warn };
    struct attachment *attachment = attachment_create(&setup);
    enum err_code code = attachment_connect(attachment, err);
    if (code == ERR_OK) {
        code = request->file != NULL
                   ? submit(request, &setup, attachment, out, err)
                   : resume(request, attachment, request->sweep, true, out, err);
    }
    if (code == ERR_OK) {
        notify_continuing(request, *out);
    }
    if (code == ERR_OK && workers->pool != NULL
        && strcmp(json_text(*out, "state"), "running") == 0) {
        AUTO_JSON json_t *args = json_object_with("do", "add");
        json_put_str(args, "text", workers->pool);
        json_put_str(args, "holder",
                     text_or(request->launch_id, json_text(*out, "id")));
        code = attachment_request(attachment, "pool", args, NULL, err);
    }
    if (code == ERR_OK) {
        const struct where where = { .home = home };
        AUTO_JSON json_t *counts = where_service(&where, json_text(*out, "id"));
        json_object_update_missing(*out, counts);
        code = launch_store(home, request->place, *out, err);
    }
    attachment_close(attachment);
    return code;
}

/* ---- other sweeps ---- */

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

/* A sweep without a launch is from an earlier release, or from another machine. */
static bool has_same_place(const char *home, const struct launch *place, const char *id)
{
    AUTO_LAUNCH struct launch other;
    return launch_read_sweep(home, id, &other)
               ? place_is_same(place, &other)
               : place->first_pool == NULL || place->is_submitted;
}

bool start_may_adopt(const struct start_request *request,
                     const struct local_workers *workers,
                     bool takes_any,
                     const json_t *own,
                     const json_t *sweep,
                     char **obstacle_out)
{
    const char *home = workers->config.attachment.home;
    const char *own_id = json_text(own, "id");
    const char *id = json_text(sweep, "id");
    if (strcmp(id, own_id) == 0) {
        return false;
    }
    AUTO_LAUNCH struct launch launch;
    if (launch_read_for(home, sweep, &launch) && workers->config.attachment.is_detached
        && strcmp(launch.sweep_id, text_or(request->launch_id, own_id)) == 0) {
        return true;
    }
    bool has_jobs = launch.job_pool != NULL && launch.halted == NULL;
    bool is_free =
        takes_any && workers->is_primary && !has_jobs && !json_flag(sweep, "replaced")
        && has_same_place(home, request->place, id) && !agent_dir_is_kept_for(home, id);
    *obstacle_out = is_free ? find_obstacle(workers, sweep, own) : NULL;
    return is_free;
}
