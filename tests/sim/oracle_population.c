/* SPDX-License-Identifier: Apache-2.0 */
/* oracle_population.c – populations: who waits, who is replaced by whose copy, and
 * whose stored files must stay. */
#include "tests/sim/oracle_internal.h"

#include <math.h>

#include "base/minmax.h"
#include "core/spec/population.h"
#include "tests/sim/sim.h"
#include "tests/sim/trial_model.h"

static bool is_open(const struct o_trial *trial)
{
    return !trial_state_is_final(trial->state);
}

static bool
is_better(const struct o_sweep *sweep, const struct o_trial *a, const struct o_trial *b)
{
    return objective_better(&sweep->spec->objective, a->rung_value, b->rung_value);
}

/* Of the members that wait, those that are better than `than`; NULL: all. */
static uint32_t count_waiting(struct o_sweep *sweep, const struct o_trial *than)
{
    uint32_t count = 0;
    for (size_t i = 0; i < sweep->trials.len; i++) {
        const struct o_trial *other = &sweep->trials.ptr[i];
        count += oracle_may_go_on(sweep, other)
                 && (than == NULL || is_better(sweep, other, than));
    }
    return count;
}

/* Edits may leave members that cannot run or be copied. */
static bool is_unedited(const struct o_sweep *sweep)
{
    return sweep->specs.len == 1;
}

static void
check_arrival(struct sim *sim, struct o_sweep *sweep, const struct record *record)
{
    const struct rec_population *arrival = &record->as.population;
    struct o_trial *trial = oracle_trial(sim, record->key);
    struct attempt_key key = record->key;
    while (key.attempt > 0
           && trial_value_of(sim, key, 0, arrival->step) != arrival->value) {
        key.attempt--;
    }
    bool is_sources =
        trial->is_copy
        && arrival->value
               == (trial->has_waited ? trial : &sweep->trials.ptr[trial->source])
                      ->rung_value;
    bool is_paused = arrival->event == POPULATION_PAUSED;
    SIM_CHECK(sim,
              (key.attempt > 0 || is_sources)
                  && (is_paused || arrival->step >= sweep->ranked_step),
              "population: trial %u waits at step %lld with a value that it did not "
              "print there",
              key.trial, (long long)arrival->step);
    oracle_attempt(sim->oracle, record->key)->has_arrived = true;
    trial->has_waited = true;
    trial->rung_step = arrival->step;
    trial->rung_value = arrival->value;
}

static void check_ranked(struct sim *sim, struct o_sweep *sweep, int64_t step)
{
    for (size_t i = 0; i < sweep->trials.len; i++) {
        struct o_trial *trial = &sweep->trials.ptr[i];
        SIM_CHECK(sim, !is_open(trial), "population: ranked while trial %zu is open",
                  i);
        SIM_CHECK(sim,
                  !oracle_may_go_on(sweep, trial) || trial->rung_step + 1 >= step
                      || !is_unedited(sweep),
                  "population: trial %zu is ranked at step %lld, before the rung", i,
                  (long long)trial->rung_step);
        trial->new_source = 0;
    }
    sweep->ranked_step = step;
}

static void
check_replaced(struct sim *sim, struct o_sweep *sweep, const struct record *record)
{
    struct o_trial *trial = oracle_trial(sim, record->key);
    uint32_t size = sweep->spec->population->size;
    size -= MIN_OF(sweep->counts[TRIAL_FINISHED], size);
    SIM_CHECK(sim, oracle_may_go_on(sweep, trial),
              "population: trial %u is replaced, but was no member", record->key.trial);
    uint32_t as_good = 0;
    for (size_t i = 0; i < sweep->trials.len; i++) {
        const struct o_trial *other = &sweep->trials.ptr[i];
        as_good += other != trial && oracle_may_go_on(sweep, other)
                   && !is_better(sweep, trial, other);
    }
    SIM_CHECK(sim, !is_unedited(sweep) || as_good + (size + 3) / 4 >= size,
              "population: trial %u is replaced, but is not among the worst",
              record->key.trial);
    trial->standby_rung = -1;
}

void oracle_population(struct sim *sim, const struct record *record)
{
    struct o_sweep *sweep = oracle_sweep(sim, record->key);
    if (record->as.population.event == POPULATION_RANKED) {
        check_ranked(sim, sweep, record->as.population.step);
    } else if (record_replaces_member(record)) {
        check_replaced(sim, sweep, record);
    } else {
        check_arrival(sim, sweep, record);
    }
}

void oracle_copied(struct sim *sim, const struct record *record)
{
    struct o_sweep *sweep = oracle_sweep(sim, record->key);
    struct o_trial *copy = oracle_trial(sim, record->key);
    const struct o_trial *source =
        &sweep->trials.ptr[record->as.trial_created.source - 1];
    uint32_t size = sweep->spec->population->size;
    copy->is_copy = true;
    copy->source = record->as.trial_created.source - 1;
    copy->new_source = record->as.trial_created.source;
    SIM_CHECK(
        sim,
        oracle_may_go_on(sweep, source)
            && (!is_unedited(sweep) || count_waiting(sweep, source) < (size + 3) / 4),
        "population: trial %u copies one that is not among the best",
        record->key.trial);
    SIM_CHECK(sim,
              !is_unedited(sweep) || (copy->x[0] == source->x[0])
                  || sweep->spec->population->mutated.len > 1,
              "population: trial %u has changed 'a' too", record->key.trial);
    SIM_CHECK(sim, sweep->counts[TRIAL_QUEUED] < size || size == 1,
              "population: it has more copies than members");
}

void oracle_member_promoted(struct sim *sim, const struct record *record)
{
    const struct o_sweep *sweep = oracle_sweep(sim, record->key);
    for (size_t i = 0; i < sweep->trials.len; i++) {
        const struct o_trial *copy = &sweep->trials.ptr[i];
        SIM_CHECK(sim,
                  copy->new_source != record->key.trial + 1 || !is_open(copy)
                      || copy->holder != 0,
                  "population: trial %u continues before its copy %zu has started",
                  record->key.trial, i);
    }
}

bool oracle_needs_stored_files(struct o_sweep *sweep, const struct o_trial *trial)
{
    bool is_needed = sweep->spec->population != NULL && oracle_may_go_on(sweep, trial);
    for (size_t i = 0; sweep->ranked_step > 0 && i < sweep->trials.len && !is_needed;
         i++) {
        const struct o_trial *copy = &sweep->trials.ptr[i];
        is_needed = is_open(copy) && !copy->has_waited
                    && copy->new_source == (uint32_t)(trial - sweep->trials.ptr) + 1;
    }
    return is_needed;
}

void oracle_population_finished(struct sim *sim, uint32_t key)
{
    struct o_sweep *sweep = oracle_sweep(sim, (struct attempt_key){ .sweep = key });
    SIM_CHECK(sim, count_waiting(sweep, NULL) == 0 && sweep->counts[TRIAL_FINISHED] > 0,
              "population: '%s' has finished, but its members have not",
              sweep->spec->name);
}
