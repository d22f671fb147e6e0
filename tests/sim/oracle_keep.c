/* SPDX-License-Identifier: Apache-2.0 */
/* oracle_keep.c – whose files are left when a sweep is over: the best trials', and
 * nobody else's; and which trial's model went into the registry. Owns its own idea of
 * which trials are the best. Does not know files.
 */
#include "tests/sim/oracle_internal.h"

#include <math.h>

#include "core/spec/results.h"
#include "core/work_files.h"
#include "tests/sim/sim.h"

static bool keeps_best(const struct objective *objective)
{
    return objective->read == READ_BEST
           || (objective->read == READ_MAX && objective->goal == GOAL_MAX)
           || (objective->read == READ_MIN && objective->goal == GOAL_MIN);
}

/* One that was pruned is among the best only if its best values count. */
static bool may_be_best(const struct o_sweep *sweep, const struct o_trial *trial)
{
    bool has_members = sweep->spec->population != NULL;
    bool best =
        trial->state == TRIAL_PRUNED && (!has_members || trial->standby_rung >= 0);
    bool is_final = has_members && sweep_state_is_final(sweep->state)
                    && sweep->counts[TRIAL_FINISHED] == 0;
    for (size_t i = 0; i < results_len(sweep->spec); i++) {
        best = best && (is_final || keeps_best(results_at(sweep->spec, i)))
               && !isnan(trial->results[i]);
    }
    return trial->state == TRIAL_FINISHED || best;
}

static bool is_before(const struct sweep_spec *spec,
                      const struct o_trial *a,
                      const struct o_trial *b)
{
    if (a->cheaper != b->cheaper) {
        return a->cheaper < b->cheaper;
    }
    bool same_constraints =
        results_missed(spec, a->results) == results_missed(spec, b->results);
    return same_constraints && a->failed_runs != b->failed_runs
               ? a->failed_runs < b->failed_runs
               : results_before(spec, a->results, b->results);
}

/* A trial that has its files must not be behind so many others. */
static size_t count_better(const struct o_sweep *sweep, const struct o_trial *trial)
{
    const struct sweep_spec *spec = sweep->spec;
    size_t better = 0;
    for (size_t i = 0; i < sweep->trials.len; i++) {
        const struct o_trial *other = &sweep->trials.ptr[i];
        if (!may_be_best(sweep, other)) {
            continue;
        }
        if (spec->more_len > 0) { /* one that beats it is enough */
            better += results_beat(spec, other->results, trial->results)
                          ? spec->artifacts[0].keep_len
                          : 0;
        } else {
            better += is_before(spec, other, trial);
        }
    }
    return better;
}

void oracle_patient(struct sim *sim, const struct o_sweep *sweep)
{
    const struct patience *patience = &sweep->spec->budget.patience;
    const struct o_trial *best = NULL;
    uint32_t since = 0;
    if (sweep->spec->more_len > 0 || sweep->is_confirmed
        || (sweep->spec->constraints_len > 0 && sweep->specs.len > 1)) {
        return; /* it is the front that must not change, or another one was best then */
    }
    for (size_t i = 0; i < sweep->trials.len; i++) {
        const struct o_trial *trial = &sweep->trials.ptr[i];
        bool better = may_be_best(sweep, trial)
                      && (best == NULL || is_before(sweep->spec, trial, best)
                          || (!is_before(sweep->spec, best, trial)
                              && trial->ended_at < best->ended_at));
        best = better ? trial : best;
    }
    for (size_t i = 0; best != NULL && i < sweep->trials.len; i++) {
        const struct o_trial *trial = &sweep->trials.ptr[i];
        bool done = trial->state == TRIAL_FINISHED || trial->state == TRIAL_PRUNED;
        since += done && trial->cheaper == 0 && trial->ended_at > best->ended_at;
    }
    SIM_CHECK(sim,
              patience->trials > 0 && (patience->gain > 0 || since >= patience->trials),
              "patience: '%s' ended %u trials after its best, not %u",
              sweep->spec->name, since, patience->trials);
}

void oracle_kept(struct sim *sim, const struct o_sweep *sweep)
{
    const struct artifact_rule *rule = &sweep->spec->artifacts[0];
    uint32_t kept = 0;
    uint32_t most = 0;
    /* A pruned one that goes on may come to less, after another has lost its files. */
    bool goes_on = sweep->spec->run.checkpoint != CHECKPOINT_NONE;
    bool judged_anew = sweep->specs.len > 1 && sweep->spec->constraints_len > 0;
    bool front = sweep->spec->more_len > 0;
    /* Deleted files cannot follow a trial that a retried repeat moves past another. */
    uint32_t misplaced = 0;
    uint32_t moves = sweep->revalued * (front ? rule->keep_len : 1);
    if (sweep->is_confirmed || sweep->spec->population != NULL) {
        return; /* confirming deletes no files, and members keep theirs longer */
    }
    for (size_t i = 0; i < sweep->trials.len; i++) {
        const struct o_trial *trial = &sweep->trials.ptr[i];
        most += may_be_best(sweep, trial) && most < rule->keep_len;
        if (trial->dropped || !may_be_best(sweep, trial)) {
            continue;
        }
        kept++;
        misplaced += count_better(sweep, trial) >= rule->keep_len;
        SIM_CHECK(sim, judged_anew || (front && goes_on) || misplaced <= moves,
                  "artifacts: trial %zu has its files and is not among the best", i);
    }
    SIM_CHECK(sim,
              kept <= most + moves && (kept >= most || goes_on || judged_anew || front),
              "artifacts: %u trials have their files, not %u", kept, most);
    SIM_CHECK(sim, kept > 0 || most == 0 || goes_on || judged_anew,
              "artifacts: none of %u good trials has its files", most);
}

void oracle_files_ranked(struct sim *sim, const struct record *record)
{
    struct o_sweep *sweep = oracle_sweep(sim, record->key);
    const struct keep_entry *first = &record->as.files_ranked.trials[0];
    /* The oracle's results do not follow confirmation or edited constraints. */
    bool knows_order = !sweep->is_confirmed
                       && (sweep->specs.len == 1 || sweep->spec->constraints_len == 0);
    bool has_best = false;
    bool is_best = false;
    for (size_t i = 0; i < sweep->trials.len; i++) {
        const struct o_trial *trial = &sweep->trials.ptr[i];
        bool is_needed = oracle_needs_stored_files(sweep, trial);
        for (size_t k = 0; is_needed && k < record->as.files_ranked.len; k++) {
            SIM_CHECK(sim,
                      first[k].run != trial->run_key
                          || first[k].standing == STANDING_BEST,
                      "population: trial %zu may lose files that are needed", i);
        }
        if (may_be_best(sweep, trial)) {
            has_best = true;
            is_best |= trial->run_key == first->run
                       && (!knows_order || count_better(sweep, trial) == 0);
        }
    }
    SIM_CHECK(sim, !has_best || (is_best && first->standing == STANDING_BEST),
              "artifacts: the ranking of '%s' does not start with its best trial",
              sweep->spec->name);
}

/* In one seed of a thousand, the random lengths of attempts make a program look as if
 * it ran all its steps again after resuming. */
void oracle_project(struct sim *sim, const struct record *record)
{
    for (size_t i = 0; i < record->as.project.tags_len; i++) {
        if (strcmp(record->as.project.tags[i].name, TAG_SAVES_OVERRUN) == 0) {
            oracle_sweep(sim, record->key)->has_overrun = true;
        }
    }
}

bool oracle_may_be_cut(struct sim *sim, const struct o_attempt *attempt)
{
    return attempt->resumed && oracle_sweep(sim, attempt->key)->has_overrun;
}

/* Only for an overrun. As after a confirmation, the order is then not known. */
void oracle_excluded(struct sim *sim, const struct record *record)
{
    const struct o_trial *trial = oracle_trial(sim, record->key);
    SIM_CHECK(sim, trial->state == TRIAL_FINISHED && trial->attempts > 1,
              "overrun: trial %u is excluded, but was not resumed", record->key.trial);
    struct o_sweep *sweep = oracle_sweep(sim, record->key);
    sweep->is_confirmed = true;
    for (size_t i = sweep->values.len; i-- > 0;) {
        if (sweep->values.ptr[i].trial == record->key.trial) {
            vec_remove_at(&sweep->values, i);
        }
    }
}

void oracle_model(struct sim *sim, const struct record *record)
{
    struct o_sweep *sweep = oracle_sweep(sim, record->key);
    uint32_t trial = record->as.model.trial;
    SIM_CHECK(sim, sweep->spec->model.path != NULL, "models: '%s' has none",
              sweep->spec->name);
    SIM_CHECK(sim, !sweep->has_model || sweep->model_trial != trial,
              "models: '%s' registered trial %u twice in a row", sweep->spec->name,
              trial);
    SIM_CHECK(sim, (trial == MODEL_NO_TRIAL) == (record->as.model.version == 0),
              "models: '%s' has version %lld of trial %u", sweep->spec->name,
              (long long)record->as.model.version, trial);
    sweep->has_model = true;
    sweep->model_trial = trial;
}

void oracle_model_at_end(struct sim *sim, const struct o_sweep *sweep)
{
    bool wanted = sweep->spec->model.path != NULL && sweep->state != SWEEP_FAILED;
    SIM_CHECK(sim, !wanted || sweep->has_model,
              "liveness: '%s' is over and its best model is not registered",
              sweep->spec->name);
    if (!wanted || sweep->model_trial == MODEL_NO_TRIAL || sweep->specs.len > 1
        || sweep->spec->more_len > 0 || sweep->is_confirmed) {
        return;
    }
    const struct o_trial *trial = &sweep->trials.ptr[sweep->model_trial];
    SIM_CHECK(sim,
              may_be_best(sweep, trial) && trial->cheaper == 0
                  && count_better(sweep, trial) == 0,
              "models: trial %u of '%s' was registered and is not the best",
              sweep->model_trial, sweep->spec->name);
}
