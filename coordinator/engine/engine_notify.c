/* SPDX-License-Identifier: Apache-2.0 */
/* engine_notify.c – decides which changes trigger a notification. Delivery and rate
 * limits are in coordinator/notify/. */
#include "coordinator/engine/engine_notify.h"

#include <math.h>

#include "base/base.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/cells.h"
#include "coordinator/engine/selection.h"

/* The longest expected pause between the submissions of two cells. */
#define NEXT_CELL_MS 2000

static void
tell(const struct sweep *sweep, struct fx_notify what, struct effects *effects)
{
    what.sweep = sweep->key;
    struct effect effect = { .kind = FX_NOTIFY,
                             .after_commit = true,
                             .as.notify = what };
    vec_push(&effects->list, effect);
}

static bool wants(const struct sweep *sweep, enum notify_event event)
{
    return (sweep_spec_notifies(sweep->spec) >> event & 1u) != 0;
}

void engine_notify_nothing_old(struct sweep *sweep)
{
    bool good = sweep->best != NULL && trial_missed(sweep->best) == 0.0;
    sweep->best_notified = good ? sweep->best->value : (double)NAN;
    for (size_t i = 0; i < sweep->pareto.len; i++) {
        sweep->pareto.ptr[i]->told = true;
    }
}

static enum notify_event event_of(enum sweep_state state)
{
    switch (state) {
    case SWEEP_FINISHED:
        return NOTIFY_FINISHED;
    case SWEEP_PAUSED:
        return NOTIFY_PAUSED;
    case SWEEP_FAILED:
        return NOTIFY_FAILED;
    case SWEEP_STOPPED:
        return NOTIFY_STOPPED;
    case SWEEP_RUNNING:
    case SWEEP_STATE_NR:
        break;
    }
    UNREACHABLE();
}

/* Whether a rule wants `best`, but not the event that would include the best trial. */
static bool misses_best(const struct sweep_spec *spec, enum notify_event event)
{
    unsigned best = 1u << NOTIFY_BEST;
    for (size_t i = 0; i < spec->notify_len; i++) {
        if ((spec->notify[i].on & (best | 1u << event)) == best) {
            return true;
        }
    }
    return false;
}

/* A command that runs the cells itself holds them only after it has submitted all. */
void engine_notify_submitted(const struct engine *engine, const struct sweep *sweep)
{
    if (sweep->matrix != NULL && sweep->is_adopted && !engine->is_on_demand) {
        sweep->matrix->complete_at = mono_add_ms(engine->now, NEXT_CELL_MS);
    }
}

static void notify_matrix(const struct engine *engine,
                          const struct cells *cells,
                          struct effects *effects)
{
    AUTO_SWEEP_SELECTION struct sweep_selection matrix =
        engine_select(engine, cells->all.ptr[0]->key, NULL);
    const struct sweep *cell = engine_sweep(engine, matrix.summary.sweep);
    if (matrix.keys.len == 0 || !wants(cell, event_of(cell->state))) {
        return;
    }
    AUTO_STRBUF struct strbuf cause = STRBUF_INIT(SIZE_MAX / 2);
    strbuf_addf(&cause, "%u of %zu cells finished", matrix.states[SWEEP_FINISHED],
                matrix.keys.len);
    if (cell->state != SWEEP_FINISHED && cell->cause != NULL) {
        strbuf_addf(&cause, "; %s: %s", cell->spec->name, cell->cause);
    }
    tell(cell,
         (struct fx_notify){ .event = event_of(cell->state),
                             .cause = strbuf_take(&cause) },
         effects);
}

void engine_notify_matrices(struct engine *engine, struct effects *effects)
{
    struct heap_node *node = NULL;
    while ((node = heap_min(&engine->resting)) != NULL && node->key <= engine->now.ns) {
        const struct cells *cells = container_of(node, struct cells, rest_node);
        heap_remove(&engine->resting, node);
        if (mono_before(engine->now, cells->complete_at)) {
            heap_push(&engine->resting, node, cells->complete_at.ns);
        } else if (cells_are_at_rest(cells)) {
            notify_matrix(engine, cells, effects);
        }
    }
}

void engine_notify_rest(struct engine *engine,
                        struct sweep *sweep,
                        struct effects *effects)
{
    if (sweep->matrix != NULL) {
        engine_notify_best(sweep, effects);
        if (cell_is_current(sweep)) {
            heap_update(&engine->resting, &sweep->matrix->rest_node, engine->now.ns);
        }
        return;
    }
    enum notify_event event = event_of(sweep->state);
    if (misses_best(sweep->spec, event)) {
        engine_notify_best(sweep, effects);
    }
    if (wants(sweep, event)) {
        engine_notify_nothing_old(
            sweep); /* this notification includes the best trial */
        tell(sweep,
             (struct fx_notify){ .event = event, .cause = mem_strdup(sweep->cause) },
             effects);
    }
}

static void
tell_best(const struct sweep *sweep, const struct trial *best, struct effects *effects)
{
    tell(sweep,
         (struct fx_notify){
             .event = NOTIFY_BEST, .trial = best->number, .value = best->value },
         effects);
}

/* Notifies once of each trial that joins the Pareto front. */
static void notify_pareto(struct sweep *sweep, struct effects *effects)
{
    for (size_t i = 0; i < sweep->pareto.len; i++) {
        struct trial *trial = sweep->pareto.ptr[i];
        if (!trial->told && trial_missed(trial) == 0.0) {
            trial->told = true;
            tell_best(sweep, trial, effects);
        }
    }
}

void engine_notify_best(struct sweep *sweep, struct effects *effects)
{
    const struct trial *best = sweep->best;
    if (best == NULL || !wants(sweep, NOTIFY_BEST) || trial_missed(best) > 0.0) {
        return;
    }
    if (sweep->spec->more_len > 0) {
        notify_pareto(sweep, effects);
        return;
    }
    if (!objective_better(&sweep->spec->objective, best->value, sweep->best_notified)) {
        return;
    }
    sweep->best_notified = best->value;
    tell_best(sweep, best, effects);
}

void engine_notify_quarantine(const struct agent *agent,
                              const char *cause,
                              struct effects *effects)
{
    for (size_t i = 0; i < agent->node->failures.len; i++) {
        const struct sweep *sweep = agent->node->failures.ptr[i].trial->sweep;
        bool told = false;
        for (size_t k = 0; k < i && !told; k++) {
            told = sweep_representative(agent->node->failures.ptr[k].trial->sweep)
                   == sweep_representative(sweep);
        }
        if (!told && wants(sweep, NOTIFY_ASIDE)) {
            tell(sweep,
                 (struct fx_notify){ .event = NOTIFY_ASIDE,
                                     .agent = mem_strdup(agent->id),
                                     .cause = mem_strdup(cause) },
                 effects);
        }
    }
}
