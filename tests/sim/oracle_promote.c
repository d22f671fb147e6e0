/* SPDX-License-Identifier: Apache-2.0 */
/* oracle_promote.c – trials that a rule stopped at a rung and lets go on later.
 * Owns the books of values at rungs. Knows successive halving as its users read it: the
 * best 1/eta at a rung go on. Does not know how the engine finds them. */
#include "tests/sim/oracle_internal.h"

#include <math.h>
#include <string.h>

#include "core/option.h"
#include "tests/sim/keys.h"
#include "tests/sim/sim.h"

static unsigned long long named(struct attempt_key key)
{
    return key_pack(key);
}

static double option_of(const struct stop_rule *rule, const char *name)
{
    return rule->options[option_find(rule->ops->options, rule->ops->options_len, name)];
}

/* The sweep's rule that lets trials go on; NULL: none. */
static const struct stop_rule *promoting(const struct o_sweep *sweep)
{
    const struct stop_rules *stop = &sweep->spec->stop;
    for (size_t i = 0; i < stop->len; i++) {
        if (strcmp(stop->rules[i].ops->name, "asha") == 0
            && option_of(&stop->rules[i], "mode") > 0) {
            return &stop->rules[i];
        }
    }
    return NULL;
}

void oracle_rules_changed(struct o_sweep *sweep)
{
    vec_reset(&sweep->values);
    sweep->generation++;
}

void oracle_at_rung(struct o_sweep *sweep, const struct record *record)
{
    struct o_value value = { .key = record->as.rung.key,
                             .trial = record->key.trial,
                             .step = record->as.rung.step,
                             .value = record->as.rung.value };
    vec_push(&sweep->values, value);
}

/* Trials at the rung, and those of them that are better than this one. */
struct place {
    bool known; /* it is there itself */
    uint32_t reached, better;
    const struct stop_rule *rule;
};

static struct place place_of(const struct o_sweep *sweep, uint32_t trial, int32_t rung)
{
    struct place place = { .rule = promoting(sweep) };
    double own = (double)NAN; /* it may be lost */
    bool max = sweep->spec->stop_goal == GOAL_MAX;
    for (int pass = 0; pass < 2 && place.rule != NULL; pass++) {
        for (size_t i = 0; i < sweep->values.len; i++) {
            const struct o_value *value = &sweep->values.ptr[i];
            if (value->key.number != rung || value->key.leaf != place.rule->leaf) {
                continue;
            }
            if (pass == 0) {
                own = value->trial == trial ? value->value : own;
                place.known = place.known || value->trial == trial;
                place.reached++;
            } else {
                place.better += max ? value->value > own : value->value < own;
            }
        }
    }
    return place;
}

static bool is_among_best(struct place place)
{
    uint32_t eta = (uint32_t)option_of(place.rule, "eta");
    return place.reached > option_of(place.rule, "bootstrap")
           && place.better < place.reached / eta;
}

void oracle_stands_by(struct sim *sim,
                      const struct o_attempt *attempt,
                      const struct rec_ended *ended)
{
    struct o_sweep *sweep = oracle_sweep(sim, attempt->key);
    struct o_trial *trial = oracle_trial(sim, attempt->key);
    bool at_rung = attempt->stop_rung >= 0 && promoting(sweep) != NULL
                   && attempt->generation == sweep->generation
                   && sweep->spec->run.checkpoint != CHECKPOINT_NONE
                   && place_of(sweep, attempt->key.trial, attempt->stop_rung).known;
    bool expected = attempt->has_arrived
                    || (ended->state == TRIAL_PRUNED && at_rung
                        && !sweep_state_is_final(sweep->state));
    SIM_CHECK(sim, ended->standby == expected,
              "promotion: %llx stands by: %d, by its stop %d", named(attempt->key),
              (int)ended->standby, (int)expected);
    trial->standby_rung = attempt->has_arrived ? 0
                          : ended->standby     ? attempt->stop_rung
                                               : -1;
    trial->was_hopeless = false;
    trial->generation = sweep->generation;
}

bool oracle_may_go_on(struct o_sweep *sweep, const struct o_trial *trial)
{
    return trial->state == TRIAL_PRUNED && trial->standby_rung >= 0
           && trial->generation == sweep->generation
           && (!sweep_state_is_final(sweep->state) || sweep->spec->population != NULL);
}

/* Nothing runs, and no trial on standby is ahead of this one. After an edit, finished
 * trials may not count, and better ones may be unable to run. */
static bool is_last_resort(struct sim *sim, struct attempt_key key, struct place own)
{
    struct o_sweep *sweep = oracle_sweep(sim, key);
    int32_t rung = oracle_trial(sim, key)->standby_rung;
    for (key.trial = 0; key.trial < sweep->trials.len && sweep->specs.len == 1;
         key.trial++) {
        const struct o_trial *other = oracle_trial(sim, key);
        bool ahead = other->standby_rung > rung
                     || (other->standby_rung == rung
                         && place_of(sweep, key.trial, rung).better < own.better);
        if ((other->state == TRIAL_FINISHED && other->cheaper == 0)
            || (oracle_may_go_on(sweep, other) && ahead)) {
            return false;
        }
    }
    return sweep->counts[TRIAL_QUEUED] + sweep->counts[TRIAL_RUNNING] == 0;
}

void oracle_promoted(struct sim *sim, const struct record *record)
{
    const struct rec_verdict *why = &record->as.assigned.promotion;
    struct o_sweep *sweep = oracle_sweep(sim, record->key);
    struct o_trial *trial = oracle_trial(sim, record->key);
    SIM_CHECK(sim, oracle_may_go_on(sweep, trial),
              "promotion: %llx goes on and did not stand by", named(record->key));
    if (sweep->spec->population != NULL) {
        oracle_member_promoted(sim, record);
        return;
    }
    struct place place = place_of(sweep, record->key.trial, trial->standby_rung);
    SIM_CHECK(sim,
              why->rung == trial->standby_rung
                  && (is_among_best(place) || is_last_resort(sim, record->key, place)),
              "promotion: %llx goes on from rung %d, where %u of %u are better",
              named(record->key), why->rung, place.better, place.reached);
    SIM_CHECK(sim, record->cause != NULL,
              "promotion: %llx goes on and does not say why", named(record->key));
    sim->totals.promotions++;
}

/* It was given up too early only if more trials came than the budget has. */
bool oracle_is_hopeless(struct sim *sim, struct attempt_key key)
{
    const struct o_sweep *sweep = oracle_sweep(sim, key);
    const struct o_trial *trial = oracle_trial(sim, key);
    struct place place = place_of(sweep, key.trial, trial->standby_rung);
    uint32_t budget = UINT32_MAX;
    for (size_t i = 0; i < sweep->specs.len; i++) {
        uint32_t trials = sweep->specs.ptr[i]->budget.trials;
        budget = trials > 0 && trials < budget ? trials : budget;
    }
    return budget < UINT32_MAX
           && place.better >= budget / (uint32_t)option_of(place.rule, "eta");
}

void oracle_nobody_goes_on(struct sim *sim, uint32_t key)
{
    struct attempt_key at = { .sweep = key };
    struct o_sweep *sweep = oracle_sweep(sim, at);
    uint32_t budget = sweep->spec->budget.trials;
    uint32_t done = sweep->counts[TRIAL_FINISHED] + sweep->counts[TRIAL_PRUNED];
    if (budget > 0 && done > budget) {
        return; /* with what the user asked for again there is more than enough */
    }
    for (; at.trial < sweep->trials.len; at.trial++) {
        const struct o_trial *trial = oracle_trial(sim, at);
        if (sweep->specs.len > 1 || !oracle_may_go_on(sweep, trial)) {
            continue; /* an edit may have left its point or its needs behind */
        }
        struct place place = place_of(sweep, at.trial, trial->standby_rung);
        SIM_CHECK(sim, !is_among_best(place),
                  "promotion: '%s' ends though trial %u may go on: %u of %u are better",
                  sweep->spec->name, at.trial, place.better, place.reached);
    }
}
