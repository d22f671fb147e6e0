/* SPDX-License-Identifier: Apache-2.0 */
/* engine_replace.c – a sweep without results takes any file by giving way to a new
 * sweep of its name, which inherits no objective, failures or used budget. */
#include "coordinator/engine/commands/commands.h"

#include "coordinator/engine/cells.h"
#include "coordinator/engine/engine_sweep.h"
#include "coordinator/engine/trials/trials.h"
#include "core/internal_sweep.h"
#include "core/matrix_tags.h"
#include "core/step_tags.h"

bool sweep_has_no_results(const struct sweep *sweep)
{
    for (size_t i = 0; i < sweep->trials.len; i++) {
        const struct trial *trial = sweep->trials.ptr[i];
        if (trial->has_value || trial->live != NULL || trial_has_checkpoint(trial)) {
            return false;
        }
    }
    return true;
}

/* Python programs and workflows hold on to the ids of their sweeps. */
bool sweep_is_replaceable(const struct sweep *sweep)
{
    const struct history *history = &sweep->known->history;
    for (size_t i = 0; i < history->len; i++) {
        if (history->trial[i] == HISTORY_PRIOR) {
            return false;
        }
    }
    return sweep_has_no_results(sweep) && sweep->spec->command != NULL
           && sweep->step_key == NULL
           && !internal_sweep_matches(sweep->spec->name, sweep->spec->text);
}

bool sweep_lacks_metric(const struct sweep *sweep)
{
    for (size_t i = 0; i < sweep->trials.len; i++) {
        const struct trial *trial = sweep->trials.ptr[i];
        if (trial->state == TRIAL_FAILED && trial->last_end == END_EXITED) {
            return true;
        }
    }
    return false;
}

void engine_retire_sweep(struct engine *engine,
                         struct sweep *sweep,
                         struct effects *effects)
{
    if (!sweep_state_is_final(sweep->state)) {
        engine_set_sweep_state(engine, sweep, SWEEP_STOPPED,
                               "replaced by a new sweep before it had results",
                               effects);
    }
}

typedef VEC(struct rec_note) tag_list;

/* The successor of a cell is the same cell. */
static tag_list successor_tags(const struct sweep *old, const struct origin *origin)
{
    tag_list tags = {};
    for (size_t i = 0; i < origin->tags_len; i++) {
        vec_push(&tags, origin->tags[i]);
    }
    if (old->matrix != NULL && cell_is_current(old)) {
        vec_push(&tags, ((struct rec_note){ .name = TAG_STEP_PARENT,
                                            .value = old->matrix->id.hex }));
        vec_push(&tags, ((struct rec_note){ .name = TAG_CELL_OF,
                                            .value = old->matrix->name }));
        vec_push(&tags, ((struct rec_note){ .name = TAG_CELL, .value = old->cell }));
    }
    return tags;
}

struct sweep *engine_replace_sweep(struct engine *engine,
                                   struct sweep *old,
                                   const char *mlproject,
                                   const char *package,
                                   const struct event *event,
                                   struct effects *effects)
{
    const struct ev_steer *steer = &event->as.steer;
    uint32_t key = engine->next_sweep;
    AUTO_VEC tag_list tags = successor_tags(old, &steer->edit.origin);
    struct event step = { .kind = EV_SUBMIT, .now = event->now, .wall = event->wall };
    step.as.submit = (struct ev_submit){
        .run_id = steer->run_id,
        .text = steer->edit.text,
        .text_len = strlen(steer->edit.text),
        .source = steer->edit.source,
        .mlproject = mlproject,
        .directory = old->directory,
        .force_new = true,
        .reserve = engine->is_on_demand,
        .user = old->user->name[0] != '\0' ? old->user->name : NULL,
        .origin = { package, tags.ptr, tags.len },
    };
    engine_on_submit(engine, &step, effects);
    if (engine->next_sweep == key) {
        return NULL;
    }
    if (old->state == SWEEP_PAUSED && old->paused_by_user && !steer->edit.resume) {
        step.kind = EV_STEER;
        step.as.steer = (struct ev_steer){ .verb = STEER_PAUSE,
                                           .sweep = steer->run_id.hex,
                                           .cause = old->cause };
        engine_on_steer(engine, &step, effects);
    }
    engine_retire_sweep(engine, old, effects);
    return engine_sweep(engine, key);
}
