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
#include "coordinator/engine/engine_sweep.h"
#include "coordinator/engine/schedule/schedule.h"
#include "core/spec/space_map.h"
#include "core/spec/spec_seeds.h"

/* ---- the runs of a trial ---- */

static uint32_t count_runs(const struct trial *trial)
{
    return 1 + (trial->runs != NULL ? (uint32_t)trial->runs->more.len : 0);
}

/* The state of a trial's runs so far. */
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
    double values[RUNS_MAX] = { trial->runs->first };
    size_t len = 1;
    struct tale tale = { .total = 1 + (uint32_t)trial->runs->more.len };
    for (size_t i = 0; i < trial->runs->more.len; i++) {
        const struct trial *run = trial->runs->more.ptr[i];
        tale.moving += run->move_waits > 0 ? 1 : 0;
        tale.open += trial_state_is_final(run->state) ? 0 : 1;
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
    for (size_t i = 1; i < results_len(gathers); i++) {
        const struct objective *of = results_at(gathers, i);
        double values[RUNS_MAX] = { trial->runs->first_more[i - 1] };
        size_t len = 1;
        for (size_t k = 0; k < trial->runs->more.len; k++) {
            const struct trial *run = trial->runs->more.ptr[k];
            if (run->state == TRIAL_FINISHED) {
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
        || best == trial
        || !objective_better(&sweep->spec->objective, best->value, runs->value)) {
        return NULL;
    }
    uint32_t len = best->runs != NULL ? tell(best).runs.len : 1;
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
    if (total >= rules->most || trial->number >= RUNS_TRIALS_MAX
        || clearly_better(trial, runs) != NULL) {
        return 0;
    }
    uint32_t left = rules->most - total;
    return rules->clear && left > total ? total : left;
}

/* "2 of 10 runs: clearly worse than trial 3", if that is why there are no more. */
static void print_why(const struct trial *trial,
                      uint32_t total,
                      const struct run_summary *runs,
                      struct strbuf *out)
{
    uint32_t most = trial->sweep->spec->repeats.most;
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
    const struct run_summary own = { .len = 1, .value = value };
    if (trial->of != NULL) {
        return false;
    }
    print_why(trial, 1, &own, cause);
    return lacks(trial, 1, &own) > 0;
}

void engine_run_again(struct engine *engine,
                      const struct trial *trial,
                      uint32_t count,
                      bool by_user,
                      struct effects *effects)
{
    uint32_t total = count_runs(trial);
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
    } else if (!had_ended && cut_short) {
        to->state = TRIAL_CANCELLED;
        strbuf_addf(&why, "ended after %u of %u runs", tale->runs.len,
                    trial->sweep->spec->repeats.most);
    } else {
        to->state = TRIAL_FINISHED;
        to->runs = tale->runs;
        to->first = trial->runs->first;
        to->step = trial->runs->step;
        to->results = results;
        to->results_len = tell_results(trial, results);
        print_why(trial, tale->total, &tale->runs, &why);
        if (tale->failed > 0) {
            strbuf_addf(&why, "%s%u of %u runs %s", why.len > 0 ? "; " : "",
                        tale->failed, tale->total, failed);
        }
    }
    record.cause = why.len > 0 ? strbuf_cstr(&why) : NULL;
    engine_emit(engine, effects, &record);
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
    bool hopeless = tale.failed > tale.runs.len;
    if (more > 0 && !hopeless && tale.cancelled == 0
        && may_go_on(engine, trial->sweep, retried)) {
        engine_run_again(engine, trial, more, retried, effects);
    } else {
        conclude(engine, trial, &tale, more > 0 || tale.cancelled > 0, effects);
    }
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
    uint32_t most = spec->repeats.most;
    if (most <= was->repeats.most || most <= count_runs(trial)
        || trial->state != TRIAL_FINISHED || trial->excluded
        || trial->number >= RUNS_TRIALS_MAX || !trial_is_allowed(trial, spec)) {
        return 0;
    }
    const struct run_summary runs = { .len = trial->runs != NULL ? tell(trial).runs.len
                                                                 : 1,
                                      .value = trial->value };
    bool is_worse = spec->repeats.clear && clearly_better(trial, &runs) != NULL;
    return is_worse ? 0 : most - count_runs(trial);
}

bool sweep_lacks_runs(const struct sweep *sweep,
                      const struct sweep_spec *was,
                      const struct sweep_spec *spec)
{
    for (size_t i = 0; i < sweep->trials.len; i++) {
        if (missing_runs(sweep->trials.ptr[i], was, spec) > 0) {
            return true;
        }
    }
    return false;
}

void engine_add_missing_runs(struct engine *engine,
                             const struct sweep *sweep,
                             const struct sweep_spec *was,
                             struct effects *effects)
{
    for (size_t i = 0; i < sweep->trials.len; i++) {
        const struct trial *trial = sweep->trials.ptr[i];
        engine_run_again(engine, trial, missing_runs(trial, was, sweep->spec), true,
                         effects);
    }
}

/* `file` is the one that the trial's runs get after an edit to `spec`. */
static enum err_code check_seeds(const struct trial *trial,
                                 const struct sweep_spec *file,
                                 const struct sweep_spec *spec,
                                 struct err *err)
{
    const struct sweep_spec *was = trial->sweep->spec;
    uint32_t existing = trial->ran_as != 0 ? count_runs(trial) : 0;
    bool gets_runs =
        !trial_state_is_final(trial->state) || missing_runs(trial, was, spec) > 0;
    for (uint32_t run = 1; run <= existing || (gets_runs && run <= spec->repeats.most);
         run++) {
        uint32_t number = run_number(trial->number, run);
        uint32_t seed = spec_run_seed(spec, number);
        if (run <= existing && spec_run_seed(was, number) != seed) {
            return err_set(
                err, ERR_STATE,
                "'repeats' cannot give seed %u to run %u of trial %u, which already "
                "has seed %u; list the used seeds first and in order, also those of "
                "winnow confirm, or submit the file with --new",
                seed, run, trial->number, spec_run_seed(was, number));
        }
        bool is_pending =
            run > existing
            || (run > 1
                && !trial_state_is_final(trial->runs->more.ptr[run - 2]->state));
        if (is_pending && spec_run_seed(file, number) != seed) {
            return err_set(err, ERR_STATE,
                           "'repeats' cannot give seed %u to trial %u, which keeps its "
                           "earlier sweep file because the command, project or space "
                           "differs; submit the file with --new",
                           seed, trial->number);
        }
    }
    return ERR_OK;
}

enum err_code sweep_check_seeds(const struct sweep *sweep,
                                const struct revision *next,
                                struct err *err)
{
    const struct revision *newest = sweep_newest(sweep);
    const struct sweep_spec *spec = next->spec;
    if (spec->seeds_len + newest->spec->seeds_len == 0) {
        return ERR_OK;
    }
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < sweep->trials.len && i < RUNS_TRIALS_MAX && code == ERR_OK;
         i++) {
        const struct trial *trial = sweep->trials.ptr[i];
        const struct revision *first =
            trial->ran_as != 0 ? sweep->revisions.ptr[trial->ran_as - 1] : NULL;
        /* Agents read seeds from the file that a run gets; see trial_file. */
        const struct revision *file =
            space_extends_layout(trial->revision->spec->space, spec->space)
                ? next
                : trial->revision->runs_as;
        file = first != NULL ? revision_of_repeat(first, file, true) : file;
        code = check_seeds(trial, file->spec, spec, err);
    }
    return code;
}

/* ---- the user's retry ---- */

static void queue(struct engine *engine,
                  const struct trial *trial,
                  enum trial_state state,
                  bool by_user,
                  const char *cause,
                  struct effects *effects)
{
    struct record record = { .kind = REC_TRIAL_STATE,
                             .key = { .sweep = trial->sweep->key,
                                      .trial = trial->number },
                             .run_key = trial->run_key,
                             .cause = cause,
                             .as.trial_state = { .state = state, .by_user = by_user } };
    engine_emit(engine, effects, &record);
}

bool trial_has_lost_runs(const struct trial *trial, unsigned states)
{
    bool found = false;
    for (size_t i = 0; trial->runs != NULL && i < trial->runs->more.len; i++) {
        const struct trial *run = trial->runs->more.ptr[i];
        found |= (states >> run->state & 1u) != 0 && run->attempts < ATTEMPTS_MAX;
    }
    return found && trial->state == TRIAL_FINISHED;
}

void engine_queue_again(struct engine *engine,
                        const struct trial *trial,
                        bool by_user,
                        const char *cause,
                        struct effects *effects)
{
    if (trial->runs == NULL) {
        queue(engine, trial, TRIAL_QUEUED, by_user, cause, effects);
        return;
    }
    if (trial->state != TRIAL_FINISHED) {
        queue(engine, trial, TRIAL_RUNNING, by_user, cause, effects);
    }
    for (size_t i = 0; i < trial->runs->more.len; i++) {
        const struct trial *run = trial->runs->more.ptr[i];
        bool missing =
            run->state == TRIAL_CANCELLED || (by_user && run->state == TRIAL_FAILED);
        if (missing && run->attempts < ATTEMPTS_MAX) {
            queue(engine, run, TRIAL_QUEUED, by_user, cause, effects);
        }
    }
    engine_run_over(engine, trial, by_user, effects); /* in case no run was queued */
}
