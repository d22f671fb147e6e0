/* SPDX-License-Identifier: Apache-2.0 */
/* engine_notify.c – decides which changes trigger a notification. Delivery and rate
 * limits are in coordinator/notify/. */
#include "coordinator/engine/engine_notify.h"

#include <math.h>

#include "base/base.h"
#include "coordinator/engine/apply/apply.h"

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

void engine_notify_rest(struct sweep *sweep, struct effects *effects)
{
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
    for (size_t i = 0; i < agent->failure_streak.len; i++) {
        const struct sweep *sweep = agent->failure_streak.ptr[i].trial->sweep;
        bool told = false;
        for (size_t k = 0; k < i && !told; k++) {
            told = agent->failure_streak.ptr[k].trial->sweep == sweep;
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
