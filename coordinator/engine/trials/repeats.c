/* SPDX-License-Identifier: Apache-2.0 */
/* repeats.c – decides whether a trial is repeated, and combines the results of its runs
 * with the statistics of core/repeat.h.
 *
 * With `stop: clear`, a trial doubles its number of runs, up to the limit in the sweep
 * file, as long as it may still be better than the best trial. */
#include "coordinator/engine/trials/trials.h"

#include <math.h>

#include "base/base.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/apply/seeds.h"
#include "coordinator/engine/engine_sweep.h"
#include "coordinator/engine/schedule/schedule.h"
#include "core/seed_tags.h"
#include "core/spec/spec_continue.h"

/* ---- the runs of a trial ---- */

static void queue(struct engine *engine,
                  const struct trial *trial,
                  enum trial_state state,
                  enum requeue how,
                  const char *cause,
                  struct effects *effects)
{
    struct record record = {
        .kind = REC_TRIAL_STATE,
        .key = { .sweep = trial->sweep->key, .trial = trial->number },
        .run_key = trial->run_key,
        .cause = cause,
        .as.trial_state = { .state = state,
                            .by_user = how != REQUEUE_AUTOMATIC,
                            .from_scratch = how == REQUEUE_CLEAN }
    };
    engine_emit(engine, effects, &record);
}

static void tag_run(struct engine *engine,
                    const struct trial *run,
                    const char *name,
                    const char *value,
                    struct effects *effects)
{
    const struct rec_note tag = { .kind = NOTE_TAG, .name = name, .value = value };
    struct record record = { .kind = REC_NOTES,
                             .key = { .sweep = run->sweep->key, .trial = run->number },
                             .run_key = run->run_key,
                             .as.notes = { &tag, 1 } };
    engine_emit(engine, effects, &record);
}

void engine_tag_moved_seed(struct engine *engine,
                           const struct trial *run,
                           struct effects *effects)
{
    if (run_seed_has_moved(run, run->live->revision)) {
        AUTO_FREE char *seed = mem_printf("%u", run->seed);
        tag_run(engine, run, TAG_SEED, seed, effects);
    }
}

/* Tags the runs that do not count, or did not with the file `was`. */
static void tag_removed_runs(struct engine *engine,
                             const struct trial *trial,
                             const struct sweep_spec *was,
                             struct effects *effects)
{
    for (uint32_t i = 0; i < trial_run_count(trial); i++) {
        const struct trial *run = trial_run_at(trial, i);
        bool counts = run_counts(run, trial->sweep->spec);
        if (!counts || !run_counts(run, was)) {
            tag_run(engine, run, TAG_SEED_REMOVED, counts ? "false" : "true", effects);
        }
    }
}

static double first_value(const struct trial *trial)
{
    return trial->runs != NULL ? trial->runs->first : trial->value;
}

/* The state of a trial's runs so far. Only `open` and `moving` include removed seeds.
 */
struct tale {
    uint32_t total;
    uint32_t open;   /* queued or running */
    uint32_t failed; /* through their own fault, or pruned */
    uint32_t pruned; /* pruned themselves, and so have no result */
    uint32_t cancelled;
    struct run_summary runs; /* of the finished runs */
    uint32_t moving;         /* failed runs that wait for a second node */
};

static struct tale tell(const struct trial *trial)
{
    double values[RUNS_MAX] = { first_value(trial) };
    struct tale tale = { .total = run_counts(trial, trial->sweep->spec),
                         .failed = first_run_failed(trial) };
    size_t len = tale.total - tale.failed;
    for (uint32_t i = 1; i < trial_run_count(trial); i++) {
        const struct trial *run = trial_run_at(trial, i);
        tale.moving += run->move_waits > 0 ? 1 : 0;
        tale.open += trial_state_is_final(run->state) ? 0 : 1;
        if (!run_counts(run, trial->sweep->spec)) {
            continue;
        }
        tale.total++;
        tale.failed += run->state == TRIAL_FAILED && run->at_fault ? 1 : 0;
        tale.failed += run->state == TRIAL_PRUNED ? 1 : 0;
        tale.pruned += run->state == TRIAL_PRUNED ? 1 : 0;
        tale.cancelled += run->state == TRIAL_CANCELLED ? 1 : 0;
        if (run->state == TRIAL_FINISHED) {
            values[len++] = run->value;
        }
    }
    tale.runs = runs_summarize(&trial->sweep->spec->repeats, values, len);
    return tale;
}

/* The combined results other than the objective; list has capacity for RESULTS_MAX. */
static size_t tell_results(const struct trial *trial, struct rec_result *list)
{
    const struct sweep *sweep = trial->sweep;
    const struct sweep_spec *gathers = sweep->gathers->spec;
    const double *first = trial->runs != NULL ? trial->runs->first_more : trial->more;
    for (size_t i = 1; i < results_len(gathers); i++) {
        const struct objective *of = results_at(gathers, i);
        double values[RUNS_MAX] = { first[i - 1] };
        size_t len = run_counts(trial, sweep->spec) && !first_run_failed(trial);
        for (uint32_t k = 1; k < trial_run_count(trial); k++) {
            const struct trial *run = trial_run_at(trial, k);
            if (run->state == TRIAL_FINISHED && run_counts(run, sweep->spec)) {
                values[len++] = run->more[i - 1];
            }
        }
        list[i - 1] = (struct rec_result){
            .metric = of->metric,
            .read = (uint32_t)objective_reads(of),
            .value = runs_summarize(&sweep->spec->repeats, values, len).value,
        };
    }
    return results_len(gathers) - 1;
}

/* ---- deciding whether to repeat ---- */

/* The best trial if it is better by more than the noise margin, or else NULL. */
static const struct trial *clearly_better(const struct trial *trial,
                                          const struct run_summary *runs)
{
    const struct sweep *sweep = trial->sweep;
    const struct trial *best = sweep->best;
    /* With several results, one alone cannot decide. */
    if (!sweep->spec->repeats.clear || results_len(sweep->spec) > 1 || best == NULL
        || best == trial || trial_shortfall(trial) != trial_shortfall(best)
        || !objective_better(&sweep->spec->objective, best->value, runs->value)) {
        return NULL;
    }
    uint32_t len = tell(best).runs.len;
    return fabs(runs->value - best->value)
                   > run_noise_margin(&sweep->noise, runs->len, len)
               ? best
               : NULL;
}

/* The number of runs to add to the existing `total`. */
static uint32_t
lacks(const struct trial *trial, uint32_t total, const struct run_summary *runs)
{
    const struct repeat_rules *rules = &trial->sweep->spec->repeats;
    uint32_t most = spec_trial_runs(trial->sweep->spec, trial->number);
    if (total >= most || trial->number >= RUNS_TRIALS_MAX
        || clearly_better(trial, runs) != NULL) {
        return 0;
    }
    uint32_t left = most - total;
    return rules->clear && total > 0 && left > total ? total : left;
}

/* "2 of 10 runs: clearly worse than trial 3", if that is why there are no more. */
static void print_why(const struct trial *trial,
                      uint32_t total,
                      const struct run_summary *runs,
                      struct strbuf *out)
{
    uint32_t most = spec_trial_runs(trial->sweep->spec, trial->number);
    const struct trial *best = total < most ? clearly_better(trial, runs) : NULL;
    if (best != NULL) {
        strbuf_addf(out, "%u of %u runs: clearly worse than trial %u", total, most,
                    best->number);
    }
}

/* Whether more runs may start; a user's retry may exceed the budget. */
static bool
may_go_on(const struct engine *engine, const struct sweep *sweep, bool retried)
{
    return !sweep_is_over(engine, sweep, NULL)
           || (retried && sweep->state == SWEEP_RUNNING);
}

bool trial_runs_again(const struct trial *trial, double value, struct strbuf *cause)
{
    const struct run_summary own = { .len = run_counts(trial, trial->sweep->spec),
                                     .value = value };
    if (trial->of != NULL) {
        return false;
    }
    print_why(trial, own.len, &own, cause);
    return lacks(trial, own.len, &own) > 0;
}

void engine_run_again(struct engine *engine,
                      const struct trial *trial,
                      uint32_t count,
                      bool by_user,
                      struct effects *effects)
{
    uint32_t total = trial_run_count(trial);
    for (uint32_t i = 1; i <= count && total + i <= RUNS_MAX; i++) {
        struct new_trial made = { .x = trial->x,
                                  .enqueued = true,
                                  .by_user = by_user,
                                  .again = trial,
                                  .run = total + i };
        engine_create_trial(engine, trial->sweep, made, effects);
    }
}

/* ---- the combined result ---- */

static void conclude(struct engine *engine,
                     const struct trial *trial,
                     const struct tale *tale,
                     bool cut_short,
                     struct effects *effects)
{
    AUTO_STRBUF struct strbuf why = STRBUF_INIT(CAUSE_BYTES_MAX);
    struct record record = { .kind = REC_TRIAL_STATE,
                             .key = { .sweep = trial->sweep->key,
                                      .trial = trial->number },
                             .run_key = trial->run_key };
    struct rec_trial_state *to = &record.as.trial_state;
    struct rec_result results[RESULTS_MAX];
    bool had_ended = trial->state == TRIAL_FINISHED;
    const char *failed = tale->pruned > 0 ? "failed or pruned themselves" : "failed";
    if (!had_ended && tale->failed > tale->runs.len) {
        to->state = TRIAL_FAILED;
        strbuf_addf(&why, "%u of %u runs %s", tale->failed, tale->total, failed);
    } else if (!had_ended && (cut_short || tale->runs.len == 0)) {
        to->state = TRIAL_CANCELLED;
        strbuf_addf(&why, "ended after %u of %u runs", tale->runs.len,
                    spec_trial_runs(trial->sweep->spec, trial->number));
    } else {
        to->state = TRIAL_FINISHED;
        to->runs = tale->runs;
        to->first = first_value(trial);
        to->step = trial->runs != NULL ? trial->runs->step : trial->step;
        to->results = results;
        to->results_len = tell_results(trial, results);
        print_why(trial, tale->total, &tale->runs, &why);
        if (tale->runs.len == 0) {
            to->runs.len = 1; /* a finished trial must have a value, here NaN */
            strbuf_adds(&why, "no run with the current seeds has finished");
        }
        if (tale->failed > 0) {
            strbuf_addf(&why, "%s%u of %u runs %s", why.len > 0 ? "; " : "",
                        tale->failed, tale->total, failed);
        }
    }
    tag_removed_runs(engine, trial, trial->sweep->spec, effects);
    record.cause = why.len > 0 ? strbuf_cstr(&why) : NULL;
    engine_emit(engine, effects, &record);
    validation_review(engine, trial, effects);
    /* An unfinished trial's files stay for a retry. Later runs add no files, and must
     * not delete any: the trial that now ranks higher may have lost its own. */
    if (to->state == TRIAL_FINISHED && !had_ended) {
        keep_decide(engine, trial, effects);
    }
    if (to->state == TRIAL_FAILED) {
        engine_check_failures(engine, trial->sweep, effects);
    }
}

void engine_run_over(struct engine *engine,
                     const struct trial *run,
                     bool retried,
                     struct effects *effects)
{
    const struct trial *trial = run->of != NULL ? run->of : run;
    bool waits = trial_awaits_runs(trial);
    bool confirms = run != trial && trial->state == TRIAL_FINISHED;
    if (trial->runs == NULL || !(waits || confirms)) {
        return;
    }
    struct tale tale = tell(trial);
    if (tale.open > 0
        || (tale.moving > 0 && !sweep_is_over(engine, trial->sweep, NULL))) {
        return;
    }
    uint32_t more = waits ? lacks(trial, tale.total, &tale.runs) : 0;
    bool hopeless = tale.failed > tale.runs.len && !trial->sweep->spec->once;
    if (more > 0 && !hopeless && trial_run_count(trial) < RUNS_MAX
        && tale.cancelled == 0 && may_go_on(engine, trial->sweep, retried)) {
        engine_run_again(engine, trial, more, retried, effects);
    } else {
        conclude(engine, trial, &tale, more > 0 || tale.cancelled > 0, effects);
    }
}

void engine_fail_queued(struct engine *engine,
                        struct trial *trial,
                        const char *cause,
                        struct effects *effects)
{
    bool retried = trial->retried;
    queue(engine, trial, TRIAL_FAILED, REQUEUE_AUTOMATIC, cause, effects);
    engine_run_over(engine, trial, retried, effects);
    engine_check_failures(engine, trial->sweep, effects);
}

void engine_conclude_trials(struct engine *engine,
                            struct sweep *sweep,
                            struct effects *effects)
{
    bool is_due = sweep->has_failed_repeats
                  || (sweep->moves_waiting > 0 && sweep_is_over(engine, sweep, NULL));
    sweep->has_failed_repeats = false;
    for (size_t i = 0; is_due && i < sweep->trials.len; i++) {
        engine_run_over(engine, sweep->trials.ptr[i], false, effects);
    }
}

/* ---- edits of `repeats` ---- */

/* An unfinished trial gets its runs from engine_run_over. */
static uint32_t missing_runs(const struct trial *trial,
                             const struct sweep_spec *was,
                             const struct sweep_spec *spec)
{
    if (trial->state != TRIAL_FINISHED || trial->excluded
        || trial->number >= RUNS_TRIALS_MAX) {
        return 0;
    }
    uint32_t missing = 0;
    bool has_new_seed = false;
    uint32_t most = spec_trial_runs(spec, trial->number);
    for (uint32_t i = 1; i <= most; i++) {
        uint32_t seed = seed_in_file(trial, spec, i);
        missing += !trial_has_seed(trial, seed);
        has_new_seed |= !file_has_seed(trial, was, seed);
    }
    if (missing == 0 || !trial_is_allowed(trial, spec)) {
        return 0;
    }
    if (missing == most) {
        return missing; /* no run is left to judge it by */
    }
    const struct run_summary runs = tell(trial).runs;
    bool is_worse = spec->repeats.clear && clearly_better(trial, &runs) != NULL;
    return !is_worse && (has_new_seed || !trial_is_allowed(trial, was)) ? missing : 0;
}

/* Whether a repeat that was cancelled is needed again, because its seed is back. */
static bool is_restored(const struct trial *run,
                        const struct sweep_spec *was,
                        const struct sweep_spec *spec)
{
    return run->state == TRIAL_CANCELLED && run->of != NULL
           && (run->of->state == TRIAL_FINISHED || trial_awaits_runs(run->of))
           && !run_counts(run, was) && run_counts(run, spec);
}

bool sweep_lacks_runs(const struct sweep *sweep,
                      const struct sweep_spec *was,
                      const struct sweep_spec *spec)
{
    bool found = false;
    for (size_t i = 0; i < sweep->trials.len && !found; i++) {
        const struct trial *trial = sweep->trials.ptr[i];
        found = missing_runs(trial, was, spec) > 0;
        for (uint32_t k = 1; k < trial_run_count(trial); k++) {
            found |= is_restored(trial_run_at(trial, k), was, spec);
        }
    }
    return found;
}

/* For a trial whose own run has finished. */
static void recount_runs(struct engine *engine,
                         const struct trial *trial,
                         const struct sweep_spec *was,
                         struct effects *effects)
{
    const struct sweep_spec *spec = trial->sweep->spec;
    bool has_changed = false;
    for (uint32_t i = 0; i < trial_run_count(trial); i++) {
        const struct trial *run = trial_run_at(trial, i);
        has_changed |= run_counts(run, was) != run_counts(run, spec);
        if (is_restored(run, was, spec)) {
            queue(engine, run, TRIAL_QUEUED, REQUEUE_BY_USER, "its seed was restored",
                  effects);
        } else if (run->state == TRIAL_QUEUED && run->live == NULL
                   && !run_counts(run, spec)) {
            queue(engine, run, TRIAL_CANCELLED, REQUEUE_BY_USER, "its seed was removed",
                  effects);
            has_changed = true;
        }
    }
    if (!has_changed) {
        return;
    }
    tag_removed_runs(engine, trial, was, effects);
    if (trial->state == TRIAL_FINISHED) {
        const struct tale tale = tell(trial);
        conclude(engine, trial, &tale, false, effects);
    } else {
        engine_run_over(engine, trial, false, effects);
    }
}

void engine_follow_seeds(struct engine *engine,
                         const struct sweep *sweep,
                         const struct sweep_spec *was,
                         struct effects *effects)
{
    for (size_t i = 0; i < sweep->trials.len; i++) {
        const struct trial *trial = sweep->trials.ptr[i];
        if (!sweep_state_is_final(sweep->state)) {
            engine_run_again(engine, trial, missing_runs(trial, was, sweep->spec), true,
                             effects);
        }
        if (trial->runs != NULL || trial->state == TRIAL_FINISHED) {
            recount_runs(engine, trial, was, effects);
        }
    }
}

void engine_drop_removed_seeds(struct engine *engine,
                               const struct sweep *sweep,
                               struct effects *effects)
{
    if (rules_drop_removed_seeds(sweep->rules) || sweep->matrix == NULL
        || sweep->misfit) {
        return;
    }
    for (size_t i = 0; i < sweep->trials.len; i++) {
        const struct trial *trial = sweep->trials.ptr[i];
        if (trial->runs == NULL || trial->state != TRIAL_FINISHED) {
            continue;
        }
        const struct tale tale = tell(trial);
        if (tale.runs.len > 0 && tale.runs.len < trial->runs->combined) {
            conclude(engine, trial, &tale, false, effects);
        }
    }
}

enum err_code sweep_check_seeds(const struct sweep *sweep,
                                const struct sweep_spec *spec,
                                struct err *err)
{
    for (size_t i = 0; i < sweep->trials.len; i++) {
        const struct trial *trial = sweep->trials.ptr[i];
        uint32_t runs = spec->repeats.most;
        for (uint32_t k = 0; trial->ran_as != 0 && k < trial_run_count(trial); k++) {
            runs += !file_has_seed(trial, spec, trial_run_at(trial, k)->seed);
        }
        if (runs > RUNS_MAX) {
            return err_set(err, ERR_STATE,
                           "'repeats' would give trial %u more than %u runs, including "
                           "those with earlier seeds; submit the file with --new",
                           trial->number, RUNS_MAX);
        }
    }
    return ERR_OK;
}

/* ---- the user's retry ---- */

static bool can_retry_first_run(const struct trial *trial)
{
    return first_run_failed(trial) && trial_run_count(trial) < RUNS_MAX;
}

bool trial_has_lost_runs(const struct trial *trial, unsigned states)
{
    bool found = (states >> TRIAL_FAILED & 1u) != 0 && can_retry_first_run(trial);
    for (size_t i = 0; trial->runs != NULL && i < trial->runs->more.len; i++) {
        const struct trial *run = trial->runs->more.ptr[i];
        found |= (states >> run->state & 1u) != 0 && run->attempts < ATTEMPTS_MAX
                 && run_counts(run, trial->sweep->spec);
    }
    return found && trial->state == TRIAL_FINISHED;
}

void engine_queue_again(struct engine *engine,
                        const struct trial *trial,
                        enum requeue how,
                        const char *cause,
                        struct effects *effects)
{
    bool by_user = how != REQUEUE_AUTOMATIC;
    if (trial->runs == NULL) {
        queue(engine, trial, TRIAL_QUEUED, how, cause, effects);
        return;
    }
    if (trial->state != TRIAL_FINISHED) {
        queue(engine, trial, TRIAL_RUNNING, how, cause, effects);
    }
    for (size_t i = 0; i < trial->runs->more.len; i++) {
        const struct trial *run = trial->runs->more.ptr[i];
        bool missing =
            run->state == TRIAL_CANCELLED || (by_user && run->state == TRIAL_FAILED);
        if (missing && run->attempts < ATTEMPTS_MAX
            && run_counts(run, trial->sweep->spec)) {
            queue(engine, run, TRIAL_QUEUED, how, cause, effects);
        }
    }
    if (by_user && can_retry_first_run(trial)) {
        /* The trial holds the others' results, so a repeat takes its seed. That is the
         * only kind of repeat without `enqueued`. */
        struct new_trial made = { .x = trial->x,
                                  .by_user = true,
                                  .again = trial,
                                  .run = trial_run_count(trial) + 1 };
        engine_create_trial(engine, trial->sweep, made, effects);
    }
    engine_run_over(engine, trial, by_user, effects); /* in case no run was queued */
}
