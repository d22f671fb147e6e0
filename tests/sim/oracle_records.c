/* SPDX-License-Identifier: Apache-2.0 */
/* oracle_records.c – what must be true of the committed records.
 * Owns the reading of records into the oracle's books. Knows budgets, grids and how an
 * objective is read, from the sweep file. Does not know
 * coordinator/engine/apply/apply.c. */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "base/minmax.h"
#include "base/strbuf.h"
#include "core/continuation.h"
#include "core/matrix_tags.h"
#include "pruners/registry.h"
#include "samplers/registry.h"
#include "tests/sim/keys.h"
#include "tests/sim/node.h"
#include "tests/sim/oracle_internal.h"
#include "tests/sim/trial_model.h"

static unsigned long long named(struct attempt_key key)
{
    return key_pack(key);
}

/* ---- sweeps ---- */

static void take_file(struct sim *sim, struct o_sweep *sweep, const char *text)
{
    struct sweep_spec_input input = { .text = text,
                                      .text_len = strlen(text),
                                      .source = "sweep.yaml",
                                      .samplers = &sampler_registry_all,
                                      .pruners = &pruner_registry_all };
    struct sweep_spec *spec = NULL;
    struct err err = {};
    enum err_code code = sweep_spec_parse(&input, &spec, &err);
    SIM_CHECK(sim, code == ERR_OK, "sweeps: %s", err.msg);
    vec_push(&sweep->specs, spec);
    vec_push(&sweep->edited_at, sim->oracle->records);
    sweep->spec = spec;
}

static void on_created(struct sim *sim, const struct record *record)
{
    const struct rec_sweep_created *created = &record->as.sweep_created;
    struct o_sweep *sweep = mem_alloc(sizeof *sweep);
    SIM_CHECK(sim, record->key.sweep == sim->oracle->sweeps.len + 1,
              "sweeps: key %u after %zu sweeps", record->key.sweep,
              sim->oracle->sweeps.len);
    take_file(sim, sweep, created->text);
    for (size_t i = 0; i < created->tags_len; i++) {
        sweep->is_cell |= strcmp(created->tags[i].name, TAG_CELL) == 0;
    }
    for (size_t i = 0; i < sim->oracle->sweeps.len; i++) {
        const struct o_sweep *other = sim->oracle->sweeps.ptr[i];
        SIM_CHECK(sim,
                  sweep->is_cell || strcmp(other->spec->name, sweep->spec->name) != 0
                      || other->state == SWEEP_STOPPED || other->state == SWEEP_FAILED,
                  "sweeps: '%s' was made twice", sweep->spec->name);
        SIM_CHECK(sim, strcmp(other->run_id.hex, created->run_id.hex) != 0,
                  "sweeps: run id used twice");
    }
    sweep->run_id = created->run_id;
    sweep->most = sweep->spec->budget.trials;
    map_str_init(&sweep->cells);
    map_str_init(&sweep->rungs);
    map_u64_init(&sweep->runs);
    vec_push(&sim->oracle->sweeps, sweep);
}

static uint32_t begun(const struct o_sweep *sweep)
{
    return sweep->counts[TRIAL_FINISHED] + sweep->counts[TRIAL_PRUNED]
           + sweep->counts[TRIAL_QUEUED] + sweep->counts[TRIAL_RUNNING];
}

/* What is queued beyond a smaller budget need not go away at once. */
static void on_edited(struct sim *sim, const struct record *record)
{
    const struct rec_sweep_edited *edited = &record->as.sweep_edited;
    struct o_sweep *sweep = oracle_sweep(sim, record->key);
    const struct sweep_spec *was = sweep->spec;
    SIM_CHECK(sim, edited->revision == sweep->specs.len + 1, "revisions: %u after %zu",
              edited->revision, sweep->specs.len);
    take_file(sim, sweep, edited->text);
    vec_reset(&sweep->excluded);
    SIM_CHECK(sim,
              (sweep->is_cell || strcmp(was->name, sweep->spec->name) == 0)
                  && was->objective.goal == sweep->spec->objective.goal,
              "revisions: sweep %u became another", record->key.sweep);
    if (strcmp(was->sampler->name, "grid") == 0 && sweep->trials.len > 0) {
        SIM_CHECK(sim,
                  was->space->len == sweep->spec->space->len
                      && was->sampler->count(was->space)
                             == sweep->spec->sampler->count(sweep->spec->space),
                  "revisions: the grid of sweep %u has other cells", record->key.sweep);
    }
    AUTO_STRBUF struct strbuf keys = STRBUF_INIT(4096);
    IGNORE_ERR(sweep_spec_diff(was, sweep->spec, &keys) > 0, "the keys say it");
    if (strstr(strbuf_cstr(&keys), "stop") != NULL && was->population == NULL) {
        oracle_rules_changed(sweep);
    }
    uint32_t budget = sweep->spec->budget.trials;
    sweep->most = budget == 0 || begun(sweep) < budget ? budget : begun(sweep);
}

static void on_state(struct sim *sim, const struct record *record)
{
    struct o_sweep *sweep = oracle_sweep(sim, record->key);
    bool reopened =
        record->as.sweep_state.by_user && record->as.sweep_state.state == SWEEP_RUNNING;
    SIM_CHECK(sim, !sweep_state_is_final(sweep->state) || reopened,
              "ends: sweep %u changes after its end", record->key.sweep);
    if (record->as.sweep_state.state == SWEEP_FINISHED && record->cause != NULL
        && (strcmp(record->cause, "trial budget used up") == 0
            || strcmp(record->cause, "every point tried") == 0)) {
        oracle_nobody_goes_on(sim, record->key.sweep);
    }
    if (record->as.sweep_state.end == SWEEP_END_TRIED
        && sweep->spec->population != NULL) {
        oracle_population_finished(sim, record->key.sweep);
    }
    oracle_check_no_point_lost(sim, record);
    sweep->state = record->as.sweep_state.state;
    if (sweep_state_is_final(sweep->state) && sweep->spec->population == NULL) {
        sweep->generation++; /* who stood by does not any more */
    }
    sweep->must_pause = false;
    SIM_CHECK(sim, !sweep->must_fail || sweep->state == SWEEP_FAILED,
              "log rules: sweep %u should have failed", record->key.sweep);
    sweep->must_fail = false;
    if (reopened) {
        vec_reset(&sweep->excluded);
    }
    if (sweep->state == SWEEP_PAUSED) {
        oracle_paused(sim, record);
    } else if (sweep->state == SWEEP_RUNNING) {
        sweep->resumed_at = sim->oracle->records;
    }
    sweep->states |= 1u << sweep->state;
    mem_free(sweep->cause);
    sweep->cause = mem_strdup(record->cause);
}

/* ---- trials ---- */

/* No cell of a grid is tried twice; one that was enqueued counts as tried. */
static void check_cell(struct sim *sim, struct o_sweep *sweep, const struct record *r)
{
    const struct rec_trial_created *created = &r->as.trial_created;
    AUTO_STRBUF struct strbuf cell = STRBUF_INIT(4096);
    for (size_t i = 0; i < created->x_len; i++) {
        strbuf_addf(&cell, "%a ", created->x[i]);
    }
    SIM_CHECK(sim, created->enqueued || !map_str_has(&sweep->cells, strbuf_str(&cell)),
              "grid: trial %u/%u tries a cell again", r->key.sweep, r->key.trial);
    map_str_set(&sweep->cells, strbuf_str(&cell), sweep);
}

static void on_trial(struct sim *sim, const struct record *record)
{
    struct o_sweep *sweep = oracle_sweep(sim, record->key);
    SIM_CHECK(sim, record->key.trial == sweep->trials.len,
              "trials: number %u after %zu trials", record->key.trial,
              sweep->trials.len);
    SIM_CHECK(sim, !sweep_state_is_final(sweep->state),
              "ends: sweep %u gets a trial after its end", record->key.sweep);
    if (strcmp(sweep->spec->sampler->name, "grid") == 0) {
        check_cell(sim, sweep, record);
    }
    const struct rec_trial_created *created = &record->as.trial_created;
    SIM_CHECK(sim, created->x_len == sweep->spec->space->len,
              "revisions: trial %u/%u is a point of another space", record->key.sweep,
              record->key.trial);
    struct o_trial trial = { .state = TRIAL_QUEUED,
                             .again = created->by_user,
                             .revision = sweep->specs.len,
                             .x = mem_dup(created->x,
                                          created->x_len * sizeof *created->x) };
    if (sweep->spec->fidelity.name != NULL) {
        trial.cheaper = sweep->spec->fidelity.full - created->x[created->x_len - 1];
    }
    vec_push(&sweep->trials, trial);
    sweep->counts[TRIAL_QUEUED]++;
    uint32_t budget = sweep->spec->budget.trials;
    SIM_CHECK(sim,
              trial.cheaper == 0 || created->enqueued
                  || created->progress.begun + 1 < budget,
              "fidelity: the last trial of sweep %u is a cheap one", record->key.sweep);
    SIM_CHECK(sim, budget == 0 || created->by_user || begun(sweep) <= budget,
              "budget: sweep %u makes trial %u of %u", record->key.sweep, begun(sweep),
              budget);
    if (created->source > 0) {
        oracle_copied(sim, record);
    }
    sim->totals.trials++;
}

static bool state_is_open(enum trial_state state)
{
    return state == TRIAL_QUEUED || state == TRIAL_RUNNING;
}

static void trial_becomes(struct sim *sim, struct attempt_key key, enum trial_state to)
{
    struct o_sweep *sweep = oracle_sweep(sim, key);
    struct o_trial *trial = oracle_trial(sim, key);
    bool goes_on = trial->state == TRIAL_PRUNED && to == TRIAL_RUNNING;
    uint32_t one = key.trial < RUN_NUMBERS ? 1 : 0;
    SIM_CHECK(sim, state_is_open(trial->state) || goes_on,
              "ends: trial %u/%u ends twice", key.sweep, key.trial);
    sweep->counts[trial->state] -= one;
    trial->state = to;
    trial->cut_by_stop =
        to == TRIAL_CANCELLED
        && (sweep->state == SWEEP_STOPPED || sweep->spec->population != NULL);
    trial->was_over = to == TRIAL_FINISHED || to == TRIAL_PRUNED
                      || (to == TRIAL_CANCELLED && !trial->cut_by_stop) || trial->awaits
                      || (trial->was_over && !goes_on);
    sweep->counts[to] += one;
    trial->again = trial->again && state_is_open(to);
    trial->awaits = trial->awaits && to == TRIAL_RUNNING;
    uint32_t done = sweep->counts[TRIAL_FINISHED] + sweep->counts[TRIAL_PRUNED];
    uint32_t open = sweep->counts[TRIAL_QUEUED] + sweep->counts[TRIAL_RUNNING];
    SIM_CHECK(sim, sweep->most == 0 || done + open <= sweep->most,
              "budget: sweep %u has %u trials done and %u open, at most %u", key.sweep,
              done, open, sweep->most);
}

/* A failed or cancelled trial may end once more for each time the user says so. */
static void trial_again(struct sim *sim, const struct record *record)
{
    struct o_sweep *sweep = oracle_sweep(sim, record->key);
    struct o_trial *trial = oracle_trial(sim, record->key);
    enum trial_state was = trial->state;
    SIM_CHECK(sim, trial->state == TRIAL_FAILED || trial->state == TRIAL_CANCELLED,
              "ends: trial %u/%u is %s and runs again", record->key.sweep,
              record->key.trial, trial_state_name(trial->state));
    SIM_CHECK(sim, !sweep_state_is_final(sweep->state),
              "ends: sweep %u gets a trial back after its end", record->key.sweep);
    /* An edit takes back what the end of a sweep cancelled. */
    bool allowed = record->as.trial_state.by_user || was == TRIAL_CANCELLED;
    SIM_CHECK(sim, allowed || oracle_moves(sim, record),
              "ends: trial %u/%u runs again though nobody said so", record->key.sweep,
              record->key.trial);
    uint32_t one = record->key.trial < RUN_NUMBERS ? 1 : 0;
    sweep->counts[trial->state] -= one;
    trial->not_before_ms = 0;
    trial->state = record->as.trial_state.state;
    sweep->counts[trial->state] += one;
    trial->awaits = trial->state == TRIAL_RUNNING;
    trial->again = record->as.trial_state.by_user;
    trial->moves = trial->again ? 0 : trial->moves;
    trial->failed_at = trial->again ? 0 : trial->failed_at;
    if (sweep->most > 0 && begun(sweep) > sweep->most) {
        sweep->most = begun(sweep);
    }
}

static void on_trial_state(struct sim *sim, const struct record *record)
{
    const struct rec_trial_state *to = &record->as.trial_state;
    if (to->runs.len > 0) {
        oracle_runs_over(sim, record);
        if (oracle_trial(sim, record->key)->state == TRIAL_FINISHED) {
            oracle_sweep(sim, record->key)->revalued++;
            return; /* they confirm it */
        }
    }
    if (state_is_open(to->state)) {
        trial_again(sim, record);
    } else {
        trial_becomes(sim, record->key, to->state);
    }
}

/* ---- attempts ---- */

/* Each value is one that the newest file allows; the simulated files have no other
 * conditions. */
static void check_point_is_allowed(struct sim *sim, const struct record *record)
{
    const struct o_sweep *sweep = oracle_sweep(sim, record->key);
    const struct o_trial *trial = oracle_trial(sim, record->key);
    const struct space *from = sweep->specs.ptr[trial->revision - 1]->space;
    const struct space *to = sweep->spec->space;
    for (size_t i = 0; i < to->len; i++) {
        const struct param *param = &to->params[i];
        int32_t at = space_find(from, param->name);
        double v = at >= 0 ? trial->x[at] : (double)NAN;
        bool inside = v >= param->low && v <= param->high;
        SIM_CHECK(sim, inside || param->when != NULL,
                  "revisions: %llx begins with '%s' = %g", named(record->key),
                  param->name, v);
    }
    SIM_CHECK(sim, from->len <= to->len || sweep->specs.len == trial->revision,
              "revisions: %llx begins with a parameter that is gone",
              named(record->key));
}

static void check_begins_in_budget(struct sim *sim, const struct record *record)
{
    const struct o_sweep *sweep = oracle_sweep(sim, record->key);
    uint32_t budget = sweep->spec->budget.trials;
    uint32_t before = sweep->counts[TRIAL_FINISHED] + sweep->counts[TRIAL_PRUNED]
                      + sweep->counts[TRIAL_RUNNING]
                      - (oracle_trial(sim, record->key)->state == TRIAL_PRUNED);
    SIM_CHECK(sim,
              budget == 0 || before < budget || oracle_trial(sim, record->key)->again
                  || record->key.trial >= RUN_NUMBERS,
              "budget: %llx begins as number %u of %u", named(record->key), before + 1,
              budget);
}

/* An attempt begins where the files are, or else with an empty folder. */
static void check_folder(struct sim *sim, const struct record *record)
{
    const struct rec_assigned *assigned = &record->as.assigned;
    const struct o_trial *trial = oracle_trial(sim, record->key);
    enum checkpoint_kind kind = oracle_checkpoint(sim, record->key);
    bool elsewhere = kind == CHECKPOINT_LOCAL && trial->holder != 0
                     && trial->holder != assigned->agent;
    bool fresh = elsewhere || trial->from_scratch;
    SIM_CHECK(sim, assigned->checkpoint == (kind != CHECKPOINT_NONE),
              "checkpoint: %llx has a folder: %d", named(record->key),
              (int)assigned->checkpoint);
    SIM_CHECK(
        sim, assigned->fresh == fresh,
        "checkpoint: %llx begins with an empty folder: %d, the files are at agent "
        "%u, it goes to agent %u",
        named(record->key), (int)assigned->fresh, trial->holder, assigned->agent);
    SIM_CHECK(sim,
              !fresh || record->cause != NULL || trial->is_copy || trial->has_waited,
              "checkpoint: %llx begins anew and does not say why", named(record->key));
}

/* Rules of `on_log` that matched before. */
static void check_rules(struct sim *sim, const struct record *record)
{
    const struct o_sweep *sweep = oracle_sweep(sim, record->key);
    SIM_CHECK(sim, !sweep->must_fail, "log rules: %llx of a sweep that has to fail",
              named(record->key));
    for (size_t i = 0; i < sweep->excluded.len; i++) {
        SIM_CHECK(sim, sweep->excluded.ptr[i] != record->as.assigned.agent,
                  "log rules: %llx is given to an agent that was excluded",
                  named(record->key));
    }
}

static void on_assigned(struct sim *sim, const struct record *record)
{
    check_rules(sim, record);
    /* A repeated trial or a waiting member may have begun before an edit. */
    if (record->key.trial < RUN_NUMBERS
        && (oracle_sweep(sim, record->key)->spec->population == NULL
            || record->as.assigned.promotion.rule == NULL)) {
        check_point_is_allowed(sim, record);
    }
    check_begins_in_budget(sim, record);
    struct o_trial *trial = oracle_trial(sim, record->key);
    struct attempt_key before = record->key;
    before.attempt = trial->attempts;
    const struct o_attempt *old = oracle_attempt_known(sim->oracle, before);
    SIM_CHECK(sim, record->key.attempt == ++trial->assigned,
              "attempts: %llx after attempt %u", named(record->key), trial->attempts);
    if (record->as.assigned.promotion.rule != NULL) {
        oracle_promoted(sim, record);
    } else {
        SIM_CHECK(sim, trial->state == TRIAL_QUEUED,
                  "attempts: %llx of a trial not queued", named(record->key));
    }
    SIM_CHECK(sim, old == NULL || old->ended,
              "attempts: %llx while the one before has not ended", named(record->key));
    SIM_CHECK(sim, oracle_sweep(sim, record->key)->state == SWEEP_RUNNING,
              "attempts: %llx of a sweep that does not run", named(record->key));
    SIM_CHECK(sim, !oracle_sweep(sim, record->key)->must_pause,
              "attempts: %llx though the sweep cannot be prepared", named(record->key));
    SIM_CHECK(sim,
              plan_has(&sim->plan, FAULT_CLOCK)
                  || record->time.ms >= trial->not_before_ms,
              "back-off: %llx is given out too early", named(record->key));
    oracle_check_pause_not_due(sim, record);
    oracle_check_taker(sim, record);
    oracle_check_not_stranded(sim, old);
    oracle_check_not_repeated(sim, old);
    struct o_attempt *attempt = oracle_attempt(sim->oracle, record->key);
    check_folder(sim, record);
    attempt->prefetch = record->as.assigned.prefetch;
    attempt->fresh = record->as.assigned.fresh;
    attempt->agent = record->as.assigned.agent;
    attempt->revision = record->as.assigned.revision;
    attempt->assigned_at = sim->oracle->records;
    attempt->gpu_mask = record->as.assigned.gpu_mask;
    oracle_check_level(sim, attempt);
    trial->attempts = record->key.attempt;
    trial_becomes(sim, record->key, TRIAL_RUNNING);
}

/* The attempt that a record may speak of: assigned, not ended, not superseded. */
static struct o_attempt *live_of(struct sim *sim, const struct record *record)
{
    struct o_attempt *attempt = oracle_attempt(sim->oracle, record->key);
    const struct o_trial *trial = oracle_trial(sim, record->key);
    SIM_CHECK(sim, attempt->agent != 0, "attempts: %s of %llx, never assigned",
              record_kind_name(record->kind), named(record->key));
    SIM_CHECK(sim, trial->attempts == record->key.attempt,
              "fencing: %s of superseded %llx", record_kind_name(record->kind),
              named(record->key));
    SIM_CHECK(sim, !attempt->ended, "ends: %s of %llx after its end",
              record_kind_name(record->kind), named(record->key));
    return attempt;
}

static void on_started(struct sim *sim, const struct record *record)
{
    struct o_attempt *attempt = live_of(sim, record);
    if (record_amends_start(record)) {
        oracle_check_continuation(sim, attempt, record);
        attempt->is_silent = continuation_of(record) == CONTINUATION_SILENT;
        attempt->resumed = continuation_of(record) == CONTINUATION_JOINED;
        return;
    }
    SIM_CHECK(sim, record->as.started.resumed == attempt->resumes,
              "checkpoint: %llx resumed: %d, its program did: %d", named(record->key),
              (int)record->as.started.resumed, (int)attempt->resumes);
    attempt->started = true;
    attempt->resumed = record->as.started.resumed;
    struct o_trial *trial = oracle_trial(sim, record->key);
    trial->holder = attempt->agent;
    trial->from_scratch &= attempt->resumed && !trial->is_copy && !trial->has_waited;
}

/* What was printed, from the newest attempt back. */
struct read {
    enum objective_read read;
    bool any;
    double value;
    int64_t limit;    /* first step of the attempts that were looked at */
    bool keeps_limit; /* earlier points at that step still count */
};

static void read_value(struct read *read, double value)
{
    bool better = !read->any || isnan(read->value)
                  || (read->read == READ_MAX && value > read->value)
                  || (read->read == READ_MIN && value < read->value);
    if (better && (!read->any || !isnan(value))) {
        read->value = value;
    }
    read->any = true;
}

/* The points on disk of one attempt, as far as no later attempt printed them again. */
static void
read_attempt(struct read *read, const struct o_attempt *attempt, unsigned name)
{
    int64_t first = read->limit;
    bool begun = read->any;
    for (size_t i = 0; i < attempt->entries.len; i++) {
        const struct entry *entry = &attempt->entries.ptr[i];
        if (entry->kind != ENTRY_POINT || entry->name != name || !entry->committed) {
            continue;
        }
        first = MIN_OF(entry->step, first);
        if (entry->step > read->limit
            || (entry->step == read->limit && !read->keeps_limit)) {
            continue;
        }
        if (read->read != READ_LAST) {
            read_value(read, entry->value);
        } else if (!begun) {
            read->value = entry->value;
            read->any = true;
        }
    }
    read->limit = first;
}

/* The objective as the sweep file says it is read, over the attempt and those it went
 * on from. */
static bool objective_of(struct sim *sim,
                         const struct o_attempt *attempt,
                         const struct objective *objective,
                         double *value_out)
{
    struct read read = { .read = objective->read, .limit = INT64_MAX };
    struct attempt_key key = attempt->key;
    unsigned name = strcmp(objective->metric, trial_metric_names[0]) == 0 ? 0 : 1;
    if (read.read == READ_BEST) {
        read.read = objective->goal == GOAL_MAX ? READ_MAX : READ_MIN;
    }
    read.keeps_limit = oracle_shares_steps(sim, key, name);
    read_attempt(&read, attempt, name);
    for (bool more = attempt->resumed; more && --key.attempt > 0;) {
        const struct o_attempt *older = oracle_attempt(sim->oracle, key);
        read_attempt(&read, older, name);
        more = !older->started || older->is_silent || older->resumed;
    }
    *value_out = read.value;
    return read.any;
}

static void check_finished(struct sim *sim,
                           const struct o_attempt *attempt,
                           const struct rec_ended *ended)
{
    const struct sweep_spec *spec = oracle_sweep(sim, attempt->key)->spec;
    double value = 0;
    if (oracle_may_be_cut(sim, attempt)) {
        return;
    }
    bool any = objective_of(sim, attempt, &spec->objective, &value);
    SIM_CHECK(sim, any && ended->has_value && ended->value == value,
              "value: %llx finished with %g, printed %g", named(attempt->key),
              ended->value, value);
    const double *results = oracle_trial(sim, attempt->key)->results;
    for (size_t i = 1; i < results_len(spec); i++) {
        any = objective_of(sim, attempt, results_at(spec, i), &value);
        SIM_CHECK(sim, any && results[i] == value,
                  "value: %llx finished with %g as result %zu, printed %g",
                  named(attempt->key), results[i], i, value);
    }
}

/* The trial's results by the newest file. */
static void keep_results(struct sim *sim, const struct record *record)
{
    const struct rec_ended *ended = &record->as.ended;
    double *results = oracle_trial(sim, record->key)->results;
    results[0] = ended->has_value ? ended->value : (double)NAN;
    results_from_record(oracle_sweep(sim, record->key)->spec, ended->results,
                        ended->results_len, results + 1);
}

/* Its program printed lines that rules of `on_log` wait for. */
static void obey_rules(struct sim *sim,
                       const struct o_attempt *attempt,
                       const struct rec_ended *ended)
{
    struct o_sweep *sweep = oracle_sweep(sim, attempt->key);
    unsigned printed = trial_plan_of(sim, attempt->key).log_actions;
    SIM_CHECK(sim, (ended->log_actions & ~printed) == 0,
              "log rules: %llx ended by a line that was not printed",
              named(attempt->key));
    SIM_CHECK(sim,
              (ended->log_actions & (LOG_NO_RETRY | LOG_FAIL_SWEEP)) == 0
                  || ended->state != TRIAL_QUEUED || ended->end == END_PREEMPTED
                  || ended->end == END_LOST || ended->end == END_CANCELLED,
              "log rules: %llx is tried again", named(attempt->key));
    if ((ended->log_actions & LOG_EXCLUDE_AGENT) != 0) {
        vec_push(&sweep->excluded, attempt->agent);
        sim->totals.excluded++;
    }
    sweep->must_fail |= (ended->log_actions & LOG_FAIL_SWEEP) != 0
                        && !sweep_state_is_final(sweep->state);
}

static void on_ended(struct sim *sim, const struct record *record)
{
    struct o_attempt *attempt = live_of(sim, record);
    const struct rec_ended *ended = &record->as.ended;
    keep_results(sim, record);
    oracle_judge_end(sim, attempt, ended);
    oracle_check_history(sim, attempt, record);
    oracle_stands_by(sim, attempt, ended);
    if (ended->state == TRIAL_FINISHED || ended->state == TRIAL_RUNNING) {
        check_finished(sim, attempt, ended);
        oracle_run_finished(sim, record->key, ended);
    }
    SIM_CHECK(sim, ended->end != END_EXITED || attempt->starts == 1,
              "ends: %llx exited and was never started", named(record->key));
    obey_rules(sim, attempt, ended);
    attempt->ended = true;
    attempt->ended_session = sim->oracle->sessions;
    attempt->holder_then = oracle_trial(sim, record->key)->holder;
    attempt->from_scratch_then = oracle_trial(sim, record->key)->from_scratch;
    attempt->complete = ended->end != END_LOST;
    attempt->must_survive &= !ended->from_scratch; /* see oracle_check_history */
    attempt->is_given_up = ended->state == TRIAL_CANCELLED;
    attempt->left &=
        record->seq < attempt->entries.len && ended->state != TRIAL_CANCELLED;
    oracle_check_crowded_end(sim, attempt, ended);
    oracle_learn(sim, attempt, ended);
    trial_becomes(sim, record->key, ended->state);
    SIM_CHECK(sim, !ended->unprepared || attempt->starts == 0,
              "ends: %llx was started and could not be prepared", named(record->key));
    if (ended->unprepared && ended->state == TRIAL_FAILED) {
        oracle_sweep(sim, record->key)->must_pause = true;
    }
    const struct o_agent *health = oracle_health(sim, attempt->agent);
    bool is_aside = health != NULL && health->aside;
    SIM_CHECK(sim,
              ended->end != END_FAILED || ended->counts || is_aside
                  || ended->gpu_out_of_memory || ended->gpu_was_shared
                  || ended->unprepared || ended->log_actions != 0,
              "retries: %llx failed and costs no try", named(record->key));
    bool spared = (ended->unprepared || ended->log_actions != 0 || is_aside
                   || ended->gpu_out_of_memory || ended->gpu_was_shared)
                  && !ended->counts;
    if (!spared
        && (ended->end == END_FAILED || ended->end == END_TIMEOUT
            || ended->end == END_EXITED)) {
        oracle_trial(sim, record->key)->not_before_ms =
            record->time.ms
            + oracle_sweep(sim, record->key)->spec->run.retry.backoff_ms;
    }
    oracle_trial(sim, record->key)->value =
        ended->has_value ? ended->value : (double)NAN;
    oracle_trial(sim, record->key)->run_key = record->run_key;
    oracle_trial(sim, record->key)->dropped = false; /* it has left files anew */
}

static void on_dropped(struct sim *sim, const struct record *record)
{
    struct o_trial *trial = oracle_trial(sim, record->key);
    SIM_CHECK(sim, trial_state_is_final(trial->state),
              "artifacts: %llx lost its files and may go on", named(record->key));
    SIM_CHECK(sim,
              !oracle_needs_stored_files(oracle_sweep(sim, record->key), trial)
                  || strcmp(record->as.artifacts_dropped.path, "m") != 0,
              "population: %llx lost files that are needed", named(record->key));
    trial->dropped |= strcmp(record->as.artifacts_dropped.path, "m") == 0;
}

static void on_requeued(struct sim *sim, const struct record *record)
{
    struct o_attempt *attempt = live_of(sim, record);
    SIM_CHECK(sim, !attempt->suspect, "attempts: %llx is suspect twice",
              named(record->key));
    attempt->suspect = true;
    trial_becomes(sim, record->key, TRIAL_QUEUED);
}

static void on_adopted(struct sim *sim, const struct record *record)
{
    if (record_revives_attempt(record)) {
        oracle_revived(sim, record->key);
    }
    struct o_attempt *attempt = live_of(sim, record);
    attempt->prefetch = false;
    SIM_CHECK(sim, attempt->suspect, "attempts: %llx is adopted and was not suspect",
              named(record->key));
    attempt->suspect = false;
    attempt->adopted_at = sim->oracle->records;
    trial_becomes(sim, record->key, TRIAL_RUNNING);
}

/* ---- points ---- */

static void check_point(struct sim *sim,
                        struct o_attempt *attempt,
                        const struct rec_points *points,
                        size_t i)
{
    uint64_t seq = points->first_seq + i;
    SIM_CHECK(sim, seq <= attempt->entries.len,
              "points: entry %llu of %llx was never spooled", (unsigned long long)seq,
              named(attempt->key));
    struct entry *entry = &attempt->entries.ptr[seq - 1];
    bool same_value = entry->value == points->value[i]
                      || (isnan(entry->value) && isnan(points->value[i]));
    SIM_CHECK(
        sim, entry->kind == ENTRY_POINT && entry->step == points->step[i] && same_value,
        "points: entry %llu of %llx is not what its agent said",
        (unsigned long long)seq, named(attempt->key));
    SIM_CHECK(sim, !entry->committed || !oracle_is_current(sim, attempt),
              "points: entry %llu of %llx is recorded twice", (unsigned long long)seq,
              named(attempt->key));
    sim->totals.points += !entry->committed;
    entry->committed = true;
}

static void on_points(struct sim *sim, const struct record *record)
{
    const struct rec_points *points = &record->as.points;
    struct o_attempt *attempt = oracle_attempt(sim->oracle, record->key);
    const struct o_trial *trial = oracle_trial(sim, record->key);
    SIM_CHECK(sim, attempt->agent != 0, "points: of %llx, never assigned",
              named(record->key));
    SIM_CHECK(sim, points->fenced == (record->key.attempt != trial->attempts),
              "fencing: points of %llx are marked %d, newest attempt is %u",
              named(record->key), (int)points->fenced, trial->attempts);
    attempt->has_late_points |= attempt->ended;
    for (size_t i = 0; i < points->len; i++) {
        check_point(sim, attempt, points, i);
    }
}

/* ---- all ---- */

static void on_judged(struct sim *sim, const struct record *record)
{
    (record->kind == REC_RUNG ? oracle_rung : oracle_stop)(sim, live_of(sim, record),
                                                           record);
}

static void on_files(struct sim *sim, const struct record *record)
{
    (record->kind == REC_PROJECT ? oracle_project : oracle_files_ranked)(sim, record);
}

static void check_record(struct sim *sim, const struct record *record)
{
    switch (record->kind) {
    case REC_SWEEP_CREATED:
        on_created(sim, record);
        return;
    case REC_SWEEP_STATE:
    case REC_SWEEP_EDITED:
        (record->kind == REC_SWEEP_STATE ? on_state : on_edited)(sim, record);
        return;
    case REC_TRIAL_CREATED:
        (record->key.trial >= RUN_NUMBERS ? oracle_run_created : on_trial)(sim, record);
        return;
    case REC_ASSIGNED:
        on_assigned(sim, record);
        return;
    case REC_STARTED:
        on_started(sim, record);
        return;
    case REC_STOP_REQUESTED:
    case REC_RUNG:
        on_judged(sim, record);
        return;
    case REC_REQUEUED:
        on_requeued(sim, record);
        return;
    case REC_ADOPTED:
        on_adopted(sim, record);
        return;
    case REC_ENDED:
        on_ended(sim, record);
        return;
    case REC_TRIAL_STATE:
        on_trial_state(sim, record);
        return;
    case REC_POINTS:
        on_points(sim, record);
        return;
    case REC_PACKING:
    case REC_POPULATION:
        (record->kind == REC_PACKING ? oracle_packing : oracle_population)(sim, record);
        return;
    case REC_AGENT:
    case REC_AGENT_STATE:
        (record->kind == REC_AGENT ? oracle_agent : oracle_agent_state)(sim, record);
        return;
    case REC_ARTIFACTS_DROPPED:
        on_dropped(sim, record);
        return;
    case REC_FILES_RANKED:
    case REC_PROJECT:
        on_files(sim, record);
        return;
    case REC_MODEL:
    case REC_EXCLUDED:
        (record->kind == REC_MODEL ? oracle_model : oracle_excluded)(sim, record);
        return;
    case REC_POOL:
    case REC_JOB:
        (record->kind == REC_POOL ? oracle_pool : oracle_job)(sim, record);
        return;
    case REC_LATE_END:
    case REC_TAKEN:
    case REC_SESSION:
    case REC_PRIOR:
    case REC_NOTES:
    case REC_LOG:
    case REC_MARK:
    case RECORD_KIND_NR:
        return;
    }
}

void oracle_committed(struct sim *sim, const struct record *record)
{
    TRACE(sim, "committed: kind %llu of %llx, seq %llu", record->kind,
          key_pack(record->key), record->seq);
    sim->oracle->records++;
    sim->oracle->sessions += record->kind == REC_SESSION && record->key.sweep == 0
                             && !record->as.session.continues;
    check_record(sim, record);
    oracle_files_committed(sim, record);
}
