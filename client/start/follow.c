/* SPDX-License-Identifier: Apache-2.0 */
/* follow.c – ends the workers with their sweep, and records changes of its files. */
#include "client/start/follow.h"

#include "base/json_reader.h"
#include "client/connection/where.h"
#include "client/project/project.h"
#include "coordinator/requests/requests.h"

const json_t *start_own_sweep(const struct local_workers *workers)
{
    return json_array_get(json_object_get(workers->status, "sweeps"), 0);
}

static bool has_state(const json_t *sweep, const char *state)
{
    return strcmp(json_text(sweep, "state"), state) == 0;
}

uint64_t start_trials_ended(const struct local_workers *workers)
{
    const json_t *sweep = start_own_sweep(workers);
    return (uint64_t)(json_int(sweep, "finished") + json_int(sweep, "pruned")
                      + json_int(sweep, "failed"));
}

/* Somebody who pauses the sweep of a command in a terminal will resume it there. */
bool start_is_over(const struct local_workers *workers)
{
    const json_t *status = workers->status;
    const json_t *sweep = start_own_sweep(workers);
    if (has_state(sweep, "running") || json_flag(sweep, "registers")
        || json_int(sweep, "live") > 0 || json_flag(status, "unsaved")
        || (!workers->config.is_unattended && has_state(sweep, "paused")
            && json_flag(sweep, "by_user"))) {
        return false;
    }
    return !workers->config.attachment.is_detached
           || (json_array_size(json_object_get(status, "adopted")) == 0
               && json_int(status, "live") == 0);
}

bool start_follow(struct local_workers *workers, const struct start_hooks *hooks)
{
    if (start_is_over(workers)) {
        workers->dir.has_sweep_ended = !has_state(start_own_sweep(workers), "paused");
        local_workers_end(workers, LOCAL_END_FINISH);
        if (hooks->ending != NULL) {
            hooks->ending(hooks->ctx, NULL);
        }
    } else if (hooks->tick != NULL
               && hooks->tick(hooks->ctx, workers->status,
                              start_trials_ended(workers))) {
        local_workers_end(workers, LOCAL_END_LEAVE);
        return true;
    }
    return false;
}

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

void start_tag_changed(const char *home, const char *id)
{
    send_tag(home, "project", id,
             (struct rec_note){ .name = TAG_PROJECT_CHANGED, .value = "true" });
}

void start_tag_change_time(const char *home, const char *id)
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
