/* SPDX-License-Identifier: Apache-2.0 */
/* oracle_stop.c – what must hold of early stopping, whatever the rule.
 * Owns the books of rungs. Knows that decisions follow from what is durable. Does not
 * know rules: derive.c asks them again. */
#include "tests/sim/oracle_internal.h"

#include <math.h>
#include <string.h>

#include "base/mem.h"
#include "core/spec/population.h"
#include "tests/sim/keys.h"
#include "tests/sim/posted.h"
#include "tests/sim/proc.h"
#include "tests/sim/sim.h"
#include "tests/sim/trial_model.h"

static unsigned long long named(const struct o_attempt *attempt)
{
    return (unsigned long long)key_pack(attempt->key);
}

/* A point of the attempt that is on disk. */
static const struct entry *
committed_at(const struct o_attempt *attempt, const char *metric, int64_t step)
{
    for (size_t i = 0; i < attempt->entries.len; i++) {
        const struct entry *entry = &attempt->entries.ptr[i];
        if (entry->kind == ENTRY_POINT && entry->committed && entry->step == step
            && strcmp(trial_metric_names[entry->name], metric) == 0) {
            return entry;
        }
    }
    return NULL;
}

static bool has_rule(const struct sweep_spec *spec, const char *name)
{
    bool found = sweep_spec_stops(spec) && strcmp(name, "diverged") == 0;
    for (size_t i = 0; i < spec->stop.len; i++) {
        found = found || strcmp(spec->stop.rules[i].ops->name, name) == 0;
    }
    return found;
}

/* What agents can hold a report against by themselves. */
static bool agents_know(const struct sweep_spec *spec, const char *name)
{
    bool found = strcmp(name, "diverged") == 0;
    for (size_t i = 0; i < spec->stop.len; i++) {
        const struct pruner_ops *ops = spec->stop.rules[i].ops;
        found = found || (strcmp(ops->name, name) == 0 && ops->limits != NULL);
    }
    return found;
}

/* Steps that the attempt's program had printed by now. */
static int64_t steps_printed(const struct sim *sim, struct attempt_key key)
{
    for (size_t i = 0; i < sim->procs.len; i++) {
        if (key_pack(sim->procs.ptr[i]->key) == key_pack(key)) {
            return sim->procs.ptr[i]->printed;
        }
    }
    return 0;
}

/* The program printed that value of the metric at that step or, where the rule looks at
 * several reports, at one before. */
static bool was_printed(const struct sim *sim,
                        const struct o_attempt *attempt,
                        const char *metric,
                        const struct rec_verdict *said)
{
    unsigned name = strcmp(metric, trial_metric_names[0]) == 0 ? 0 : 1;
    bool one = strcmp(said->rule, "patience") != 0;
    bool posted = said->step >= POSTED_STEP_FIRST;
    if (said->step < 0 || (!posted && said->step >= steps_printed(sim, attempt->key))) {
        return false;
    }
    for (int64_t step = one ? said->step : 0; step <= said->step; step++) {
        double value = trial_value_of(sim, attempt->key, name, step);
        if (value == said->value || (isnan(value) && isnan(said->value))) {
            return true;
        }
    }
    return false;
}

/* It may be by an earlier file's rule, and by a point that was thinned out; but the
 * program must have printed it, and the limit must have been missed. */
static void check_agents_stop(struct sim *sim,
                              const struct o_attempt *attempt,
                              const struct rec_verdict *said)
{
    const struct o_sweep *sweep = oracle_sweep(sim, attempt->key);
    bool found = false;
    for (size_t i = 0; i < sweep->specs.len; i++) {
        const struct sweep_spec *spec = sweep->specs.ptr[i];
        bool max = spec->stop_goal == GOAL_MAX;
        bool worse =
            max ? said->value < said->threshold : said->value > said->threshold;
        bool outside =
            strcmp(said->rule, "threshold") == 0 && said->value != said->threshold;
        bool nobody_yet =
            (said->rung >= 0 || spec->population != NULL) && isnan(said->threshold);
        bool stalled =
            strcmp(said->rule, "patience") == 0 && said->value == said->threshold;
        bool missed = isnan(said->value) || worse || stalled || outside || nobody_yet;
        found = found
                || (has_rule(spec, said->rule) && missed
                    && was_printed(sim, attempt, spec->stop_metric, said));
    }
    SIM_CHECK(sim, found,
              "stops: %llx by its agent, by rule %s at step %lld with %g, which it did "
              "not print, or which met %g",
              named(attempt), said->rule, (long long)said->step, said->value,
              said->threshold);
}

void oracle_stop(struct sim *sim,
                 struct o_attempt *attempt,
                 const struct record *record)
{
    const struct rec_stop_requested *stop = &record->as.stop_requested;
    const struct sweep_spec *spec = oracle_sweep(sim, record->key)->spec;
    bool is_overrun = attempt->resumed && !stop->by_agent && stop->verdict.rule == NULL;
    bool pruned = stop->reason == STOP_PRUNED && !is_overrun;
    SIM_CHECK(sim, pruned == (stop->verdict.rule != NULL),
              "stops: of %llx for reason %d, by rule %d", named(attempt),
              (int)stop->reason, (int)(stop->verdict.rule != NULL));
    attempt->stop = stop->reason;
    attempt->stop_rung = -1;
    attempt->stop_step = stop->verdict.step;
    if (!pruned) {
        return;
    }
    sim->totals.stops++;
    if (strcmp(stop->verdict.rule, "asha") == 0 && !isnan(stop->verdict.value)) {
        attempt->stop_rung = stop->verdict.rung;
        attempt->generation = oracle_sweep(sim, record->key)->generation;
    }
    if (stop->by_agent) {
        check_agents_stop(sim, attempt, &stop->verdict);
        return;
    }
    SIM_CHECK(sim, sweep_spec_stops(spec), "stops: '%s' has no rule", spec->name);
    const struct entry *entry =
        committed_at(attempt, spec->stop_metric, stop->verdict.step);
    SIM_CHECK(sim, entry != NULL, "stops: %llx at step %lld, which is not on disk",
              named(attempt), (long long)stop->verdict.step);
    SIM_CHECK(sim, !entry->judged || !agents_know(spec, stop->verdict.rule),
              "stops: %llx by %s at step %lld, which its agent let pass",
              named(attempt), stop->verdict.rule, (long long)stop->verdict.step);
}

static char *rung_name(const struct o_sweep *sweep, struct rung_key key, uint32_t trial)
{
    return mem_printf("%zu %u %u %u %u", sweep->specs.len, key.leaf, key.bracket,
                      key.number, trial);
}

/* A drop that was decided while a trial was hopeless may reach the agent later. */
static void note_hopeless(struct sim *sim, struct attempt_key key)
{
    struct o_sweep *sweep = oracle_sweep(sim, key);
    for (key.trial = 0; key.trial < sweep->trials.len; key.trial++) {
        struct o_trial *trial = oracle_trial(sim, key);
        if (oracle_may_go_on(sweep, trial) && oracle_is_hopeless(sim, key)) {
            trial->was_hopeless = true;
        }
    }
}

/* The trial will be judged again where its attempt was stopped. */
static void leave_rungs(struct o_sweep *sweep, const struct o_attempt *attempt)
{
    size_t kept = 0;
    for (size_t i = 0; i < sweep->values.len; i++) {
        struct o_value value = sweep->values.ptr[i];
        if (value.trial != attempt->key.trial || value.step < attempt->stop_step) {
            sweep->values.ptr[kept++] = value;
        } else {
            AUTO_FREE char *name = rung_name(sweep, value.key, value.trial);
            map_str_del(&sweep->rungs, str_from(name));
        }
    }
    sweep->values.len = kept;
}

void oracle_rung(struct sim *sim,
                 struct o_attempt *attempt,
                 const struct record *record)
{
    SIM_CHECK(sim, oracle_trial(sim, record->key)->cheaper == 0,
              "fidelity: the cheap trial %u enters a rung", record->key.trial);
    const struct rec_rung *rung = &record->as.rung;
    struct o_sweep *sweep = oracle_sweep(sim, record->key);
    const struct entry *entry =
        committed_at(attempt, sweep->spec->stop_metric, rung->step);
    SIM_CHECK(sim, attempt->stop == STOP_NONE,
              "rungs: %llx reached one after it was told to stop", named(attempt));
    SIM_CHECK(sim, entry != NULL && entry->value == rung->value,
              "rungs: of %llx at step %lld is not what it said", named(attempt),
              (long long)rung->step);
    char *AUTO_FREE text = rung_name(sweep, rung->key, record->key.trial);
    struct str name = str_from(text);
    SIM_CHECK(sim, !map_str_has(&sweep->rungs, name), "rungs: %llx is at %s twice",
              named(attempt), text);
    map_str_set(&sweep->rungs, name, sweep);
    oracle_at_rung(sweep, record);
}

/* Its program was ended with all others of a job before it was done. */
static bool was_cut(const struct sim *sim, struct attempt_key key)
{
    for (size_t i = 0; i < sim->procs.len; i++) {
        if (key_pack(sim->procs.ptr[i]->key) == key_pack(key)) {
            return sim->procs.ptr[i]->cut;
        }
    }
    return false;
}

void oracle_judge_end(struct sim *sim,
                      const struct o_attempt *attempt,
                      const struct rec_ended *ended)
{
    const struct population *population =
        oracle_sweep(sim, attempt->key)->spec->population;
    bool passed_max =
        population != NULL && steps_printed(sim, attempt->key) > population->max + 1;
    bool own = (ended->end == END_EXITED && !passed_max) || ended->end == END_FAILED;
    SIM_CHECK(sim, !own || ended->log_actions != 0 || !was_cut(sim, attempt->key),
              "ends: %llx was ended with its job, and it counts as its own end",
              named(attempt));
    if (attempt->has_arrived) {
        return; /* by a stop, or because the program exits at its rung */
    }
    SIM_CHECK(sim, ended->state != TRIAL_PRUNED || attempt->stop == STOP_PRUNED,
              "stops: %llx ended pruned, and no rule told it to", named(attempt));
    SIM_CHECK(sim,
              ended->state != TRIAL_FINISHED || attempt->done || passed_max
                  || oracle_may_be_cut(sim, attempt),
              "stops: %llx finished though it did not end by itself", named(attempt));
    SIM_CHECK(sim, ended->state != TRIAL_PRUNED || !attempt->done || !ended->has_value,
              "stops: %llx ended pruned though it had done all its work",
              named(attempt));
    if (attempt->stop == STOP_PRUNED
        && (ended->state == TRIAL_QUEUED || ended->state == TRIAL_FAILED)) {
        note_hopeless(sim, attempt->key);
        leave_rungs(oracle_sweep(sim, attempt->key), attempt);
    }
}
