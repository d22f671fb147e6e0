/* SPDX-License-Identifier: Apache-2.0 */
/* saves.c – passes events to the engine's parts, and follows the results of actions. */
#include "agent/saves/engine/internal.h"

static const struct {
    enum saves_phase from, to;
    void (*handle)(struct saves *saves, const struct saves_event *event);
} transitions[] = {
    [SAVES_OPENED] = { SAVES_OPENING, SAVES_OPENING, saves_on_opened },
    [SAVES_STARTED] = { SAVES_READY, SAVES_RUNNING, saves_on_started },
    [SAVES_POLLED] = { SAVES_RUNNING, SAVES_RUNNING, saves_on_polled },
    [SAVES_EXITED] = { SAVES_RUNNING, SAVES_SETTLING, saves_on_exited },
};

struct saves saves_init(struct saves_config config)
{
    return (struct saves){ .config = config };
}

void saves_fini(struct saves *saves)
{
    vec_fini(&saves->config.metric_files);
    mem_free(saves->config.source_model.name);
    mem_free(saves->start.latest);
    vec_fini(&saves->kept_files);
    vec_fini(&saves->watch.files);
    vec_fini(&saves->snapshots);
    rollback_fini(&saves->rollback);
    vec_fini(&saves->closed);
    vec_fini(&saves->actions);
}

void saves_step(struct saves *saves, const struct saves_event *event)
{
    ASSERT(saves->phase == transitions[event->kind].from && saves->actions.len == 0);
    saves->phase = transitions[event->kind].to;
    saves->progress = event->progress;
    saves->in_use = event->in_use;
    rollback_fini(&saves->rollback);
    if (saves->phase != SAVES_RUNNING) {
        vec_reset(&saves->snapshots);
        for (size_t i = 0; i < event->snapshots.len; i++) {
            vec_push(&saves->snapshots, event->snapshots.ptr[i]);
        }
    }
    transitions[event->kind].handle(saves, event);
}

void saves_queue(struct saves *saves, struct saves_action action)
{
    vec_push(&saves->actions, action);
}

void saves_queue_marks(struct saves *saves)
{
    saves_queue(saves, (struct saves_action){ SAVES_MARK, .marks = saves->marks });
}

void saves_notify(struct saves *saves, enum saves_notice notice)
{
    saves->notices |= 1u << notice;
}

bool saves_next_action(struct saves *saves, struct saves_action *action_out)
{
    if (saves->actions.len == 0) {
        return false;
    }
    *action_out = saves->actions.ptr[0];
    vec_remove_at(&saves->actions, 0);
    return true;
}

static void on_snapshot_taken(struct saves *saves, const struct saves_action *action)
{
    vec_push(
        &saves->snapshots,
        ((struct snapshot){ action->number, .is_unfinished = action->is_unfinished }));
    /* Going back passes over an unfinished snapshot. */
    bool is_behind =
        !action->replaces && !snapshot_find(saves, action->earlier).is_unfinished;
    saves->marks.gap -= saves->marks.gap > (is_behind ? GAP_NONE : GAP_BEFORE_NEWEST);
    saves_queue_marks(saves);
    snapshots_drop_between(saves, saves->inherited, action->earlier);
    if (action->replaces) {
        snapshots_drop_between(saves, action->earlier - 1, action->number);
    }
    if (!action->is_running) {
        saves_queue(saves, (struct saves_action){ .kind = SAVES_RELEASE });
        return;
    }
    saves->watch.saved = saves->watch.version;
    /* The report before it confirms a snapshot that finishes a step. */
    saves->reports_at_snapshot = saves->progress.reports.count - saves->ends_step;
}

void saves_action_done(struct saves *saves,
                       const struct saves_action *action,
                       enum err_code code)
{
    if (action->kind == SAVES_KEEP) { /* the trial can do without it */
        saves->kept = code == ERR_OK ? action->model : saves->kept;
        return;
    }
    if (code != ERR_OK && saves->phase != SAVES_RUNNING) {
        vec_reset(&saves->actions);
    }
    if (action->kind == SAVES_SNAPSHOT && code == ERR_OK) {
        on_snapshot_taken(saves, action);
    } else if (action->is_running && code != ERR_AGAIN) {
        saves_miss_snapshot(saves);
    } else if (action->kind == SAVES_RELEASE && code == ERR_OK
               && saves->phase == SAVES_SETTLING) {
        saves->phase = SAVES_SETTLED;
    }
}
