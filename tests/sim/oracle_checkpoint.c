/* SPDX-License-Identifier: Apache-2.0 */
/* oracle_checkpoint.c – trials that resume from checkpoints: no value from a history
 * with missing steps, no rerun without cause, no retry used by a job's planned end.
 * Knows which steps the programs really computed, which the coordinator does not. */
#include <string.h>

#include "core/continuation.h"
#include "tests/sim/keys.h"
#include "tests/sim/oracle_internal.h"
#include "tests/sim/proc.h"

static unsigned long long named(const struct o_attempt *attempt)
{
    return (unsigned long long)key_pack(attempt->key);
}

/* NULL: it never started. */
static const struct proc *proc_of(const struct sim *sim, struct attempt_key key)
{
    for (size_t i = sim->procs.len; i-- > 0;) {
        if (key_pack(sim->procs.ptr[i]->key) == key_pack(key)) {
            return sim->procs.ptr[i];
        }
    }
    return NULL;
}

/* Bit i: step i of the metric is on disk. Programs have fewer than 64 steps. */
static uint64_t committed_steps(const struct o_attempt *attempt, unsigned name)
{
    uint64_t steps = 0;
    for (size_t i = 0; i < attempt->entries.len; i++) {
        const struct entry *entry = &attempt->entries.ptr[i];
        if (entry->kind == ENTRY_POINT && entry->name == name && entry->committed) {
            steps |= (uint64_t)1 << entry->step;
        }
    }
    return steps;
}

/* The steps of the history that ends with this attempt. */
static uint64_t
history_steps(struct sim *sim, const struct o_attempt *attempt, unsigned name)
{
    struct attempt_key key = attempt->key;
    uint64_t steps = committed_steps(attempt, name);
    for (bool more = attempt->resumed; more && --key.attempt > 0;) {
        const struct o_attempt *older = oracle_attempt(sim->oracle, key);
        uint64_t below_first = (steps & (~steps + 1)) - 1;
        steps |= committed_steps(older, name) & below_first;
        more = !older->started || older->is_silent || older->resumed;
    }
    return steps;
}

/* Each step that a result depends on is in the history. */
static void
check_whole(struct sim *sim, const struct o_attempt *attempt, uint32_t steps)
{
    const struct sweep_spec *spec = oracle_sweep(sim, attempt->key)->spec;
    for (size_t i = 0; i < results_len(spec); i++) {
        const struct objective *of = results_at(spec, i);
        unsigned name = strcmp(of->metric, trial_metric_names[0]) == 0 ? 0 : 1;
        uint64_t last = (uint64_t)1 << (steps - 1);
        /* The earlier steps of a copy are its source's. */
        uint64_t needed =
            of->read == READ_LAST || oracle_trial(sim, attempt->key)->is_copy
                ? last
                : last | (last - 1);
        uint64_t missing = needed & ~history_steps(sim, attempt, name);
        SIM_CHECK(sim, missing == 0,
                  "checkpoint: %llx has a value though steps %llx of '%s' are missing",
                  named(attempt), (unsigned long long)missing, of->metric);
    }
}

/* Not so when agents thin points out, when reports are lost within a connection, which
 * nobody can see, or when clients post points far beyond the program's steps. */
static bool reports_all_steps(const struct sim *sim)
{
    return !plan_thins_points(&sim->plan) && !plan_has(&sim->plan, FAULT_UNTIDY)
           && !plan_has(&sim->plan, FAULT_POSTED);
}

static bool follows_a_loss(struct sim *sim, struct attempt_key key)
{
    bool lost = false;
    while (!lost && --key.attempt > 0) {
        lost = !oracle_attempt(sim->oracle, key)->complete;
    }
    return lost;
}

void oracle_check_history(struct sim *sim,
                          const struct o_attempt *attempt,
                          const struct record *record)
{
    const struct rec_ended *ended = &record->as.ended;
    /* A gap that is only suspected, or cannot change the winner, gets a warning. */
    bool is_warned = record->cause != NULL
                     && strstr(record->cause, "that of the other reports") != NULL;
    const struct proc *proc = proc_of(sim, attempt->key);
    if (ended->has_value && attempt->resumed && reports_all_steps(sim) && !is_warned
        && !oracle_may_be_cut(sim, attempt)
        && (!oracle_trial(sim, attempt->key)->is_copy
            || committed_steps(attempt, 0) != 0)) {
        check_whole(sim, attempt, proc->printed);
    }
    SIM_CHECK(sim,
              !(ended->from_scratch || is_warned)
                  || (attempt->resumed && follows_a_loss(sim, attempt->key)),
              "checkpoint: %llx is repeated from scratch though nothing was lost",
              named(attempt));
    bool first_save = proc != NULL && proc->saved && attempt->started
                      && !attempt->resumed && !attempt->fresh;
    SIM_CHECK(sim, ended->end != END_PREEMPTED || !first_save || !ended->counts,
              "retries: %llx saved a checkpoint and its preemption counts",
              named(attempt));
    oracle_trial(sim, attempt->key)->from_scratch |= ended->from_scratch;
}

void oracle_check_continuation(struct sim *sim,
                               const struct o_attempt *attempt,
                               const struct record *record)
{
    bool joins = continuation_of(record) == CONTINUATION_JOINED;
    SIM_CHECK(sim, joins == attempt->resumes || !reports_all_steps(sim),
              "checkpoint: the curve of %llx is joined: %d", named(attempt),
              (int)joins);
}

bool oracle_shares_steps(struct sim *sim, struct attempt_key key, unsigned name)
{
    for (; key.attempt > 0; key.attempt--) {
        const struct o_attempt *attempt = oracle_attempt(sim->oracle, key);
        int64_t previous = -1;
        for (size_t i = 0; i < attempt->entries.len; i++) {
            const struct entry *entry = &attempt->entries.ptr[i];
            if (entry->kind != ENTRY_POINT || entry->name != name
                || !entry->committed) {
                continue;
            }
            if (entry->step == previous) {
                return true;
            }
            previous = entry->step;
        }
    }
    return false;
}
