/* SPDX-License-Identifier: Apache-2.0 */
/* trial_ranking.c – sorts trials by all of their results, and finds the Pareto front. A
 * pruned trial counts only if the objective is the best of its values, or if no trial
 * has finished. */
#include "store/track/trial_ranking.h"

#include <math.h>
#include <stdlib.h>

#include "core/spec/fidelity.h"
#include "core/spec/population.h"
#include "core/states.h"

/* Columns of SQL_RESULTS_OF_SWEEP. */
enum {
    COL_RUN,
    COL_NUMBER,
    COL_STATE,
    COL_VALUE,
    COL_METRIC,
    COL_READ,
    COL_RESULT,
};

void trial_ranking_fini(struct trial_ranking *ranking)
{
    sweep_spec_destroy(ranking->spec);
    vec_fini(&ranking->trials);
}

static struct sweep_spec *
read_spec(struct db *db, uint64_t sweep_run, bool *has_population_out)
{
    struct sweep_spec *spec = NULL;
    struct stmt *row = stmt_of(db, SQL_SWEEP_TEXT_OF, sweep_run);
    if (stmt_next(row)) {
        spec = sweep_spec_results(col_text(row, 0));
        *has_population_out =
            spec != nullptr && spec_text_has_population(col_text(row, 0));
        stmt_end(row);
    }
    return spec;
}

static void apply_confirmed(const confirmed_list *all, struct ranked_trial *trial)
{
    const struct confirmed *found = confirmed_find(all, (uint32_t)trial->number);
    if (found != NULL) {
        trial->confirmed = true;
        trial->losses[0] = found->rank;
    }
}

/* ---- reading ---- */

struct reading {
    struct trial_ranking *ranking;
    const confirmed_list *confirmed;
    const struct map_u64 *replaced;
    bool finished; /* a trial has */
};

static double read_level(struct db *db, const struct sweep_spec *spec, uint64_t run)
{
    double level = (double)NAN;
    if (spec->fidelity.name != NULL) {
        struct stmt *row = stmt_of(db, SQL_PARAM_ONE, run);
        bind_text(row, spec->fidelity.name);
        while (stmt_next(row)) {
            IGNORE_ERR(num_parse_f64(str_from(col_text(row, 0)), &level),
                       "it stays NaN");
        }
    }
    return level;
}

static void begin_trial(struct reading *reading, struct stmt *row)
{
    struct ranked_trial trial = { .run = col_u64(row, COL_RUN),
                                  .number = col_i64(row, COL_NUMBER) };
    trial.pruned = col_u32(row, COL_STATE) != TRIAL_FINISHED;
    for (size_t i = 0; i < RESULTS_MAX; i++) {
        trial.results[i] = (double)NAN;
    }
    trial.results[0] = col_f64(row, COL_VALUE);
    trial.level = read_level(row->db, reading->ranking->spec, trial.run);
    vec_push(&reading->ranking->trials, trial);
    reading->finished = reading->finished || !trial.pruned;
}

static void add_result(struct trial_ranking *ranking, struct stmt *row)
{
    const struct sweep_spec *spec = ranking->spec;
    struct ranked_trial *trial = &ranking->trials.ptr[ranking->trials.len - 1];
    const char *metric = col_text(row, COL_METRIC);
    for (size_t i = 0; metric != NULL && i < results_len(spec); i++) {
        const struct objective *result = results_at(spec, i);
        if (strcmp(result->metric, metric) == 0
            && (uint32_t)objective_reads(result) == col_u32(row, COL_READ)) {
            trial->results[i] = col_f64(row, COL_RESULT);
        }
    }
}

/* Constraints may look at the objective, which is not among the rows. */
static void judge(const struct sweep_spec *spec, struct ranked_trial *trial)
{
    const struct objective *first = &spec->objective;
    for (size_t i = 1; i < results_len(spec); i++) {
        const struct objective *result = results_at(spec, i);
        if (strcmp(result->metric, first->metric) == 0
            && objective_reads(result) == objective_reads(first)) {
            trial->results[i] = trial->results[0];
        }
    }
    trial->missed = results_missed(spec, trial->results)
                    + fidelity_shortfall(&spec->fidelity, trial->level);
    for (size_t i = 0; i < objectives_len(spec); i++) {
        trial->losses[i] = objective_loss(results_at(spec, i), trial->results[i]);
    }
}

static bool keeps_all(const struct sweep_spec *spec, const struct ranked_trial *trial)
{
    bool keeps = true;
    for (size_t i = 0; i < results_len(spec); i++) {
        keeps = keeps && objective_keeps_best(results_at(spec, i))
                && !isnan(trial->results[i]);
    }
    return keeps;
}

static bool has_diverged(const struct sweep_spec *spec,
                         const struct ranked_trial *trial)
{
    bool diverged = false;
    for (size_t i = 0; i < objectives_len(spec); i++) {
        diverged =
            diverged || objective_diverged(results_at(spec, i), trial->results[i]);
    }
    return diverged;
}

static void drop_unranked(struct reading *reading)
{
    struct trial_ranking *ranking = reading->ranking;
    size_t kept = 0;
    for (size_t i = 0; i < ranking->trials.len; i++) {
        struct ranked_trial *trial = &ranking->trials.ptr[i];
        judge(ranking->spec, trial);
        apply_confirmed(reading->confirmed, trial);
        if (!has_diverged(ranking->spec, trial)
            && !map_u64_has(reading->replaced, (uint64_t)trial->number)
            && (!trial->pruned || !reading->finished
                || keeps_all(ranking->spec, trial))) {
            ranking->trials.ptr[kept++] = *trial;
        }
    }
    ranking->trials.len = kept;
}

/* ---- the order ---- */

struct merit ranked_trial_merit(const struct ranked_trial *trial)
{
    return (struct merit){ .missed = trial->missed,
                           .lost_runs = trial->lost_runs,
                           .loss = trial->losses[0] };
}

/* Ties go to the lowest number. */
static int by_results(const void *a, const void *b)
{
    const struct ranked_trial *x = a;
    const struct ranked_trial *y = b;
    const struct merit merits[] = { ranked_trial_merit(x), ranked_trial_merit(y) };
    int order = merit_cmp(&merits[0], &merits[1]);
    for (size_t i = 1; i < OBJECTIVES_MAX && order == 0; i++) {
        order = loss_cmp(x->losses[i], y->losses[i]);
    }
    return order != 0 ? order : (x->number > y->number) - (x->number < y->number);
}

/* Of two trials in order: the first beats the second, unless they are equal. */
static bool is_beaten(const struct ranked_trial *a, const struct ranked_trial *b)
{
    bool better = false;
    for (size_t i = 0; i < OBJECTIVES_MAX; i++) {
        if (b->losses[i] < a->losses[i]) {
            return false;
        }
        better = better || a->losses[i] < b->losses[i];
    }
    return better;
}

/* Moves the Pareto front before the other trials; both keep their order. */
static void find_pareto(struct trial_ranking *ranking)
{
    VEC(struct ranked_trial) rest = {};
    struct ranked_trial *trials = ranking->trials.ptr;
    size_t pareto_len = 0;
    for (size_t i = 0; i < ranking->trials.len; i++) {
        bool beaten = trials[i].missed != trials[0].missed
                      || trials[i].lost_runs != trials[0].lost_runs;
        for (size_t k = 0; k < pareto_len && !beaten; k++) {
            beaten = is_beaten(&trials[k], &trials[i]);
        }
        if (beaten) {
            vec_push(&rest, trials[i]);
        } else {
            trials[pareto_len++] = trials[i];
        }
    }
    if (rest.len > 0) {
        memcpy(trials + pareto_len, rest.ptr, rest.len * sizeof *trials);
    }
    ranking->pareto_len = pareto_len;
    vec_fini(&rest);
}

bool trial_ranking_read(struct db *db, uint64_t sweep_run, struct trial_ranking *out)
{
    bool has_population = false;
    *out = (struct trial_ranking){ .spec = read_spec(db, sweep_run, &has_population) };
    if (out->spec == NULL) {
        return false;
    }
    AUTO_VEC confirmed_list confirmed = {};
    CLEANUP(map_u64_fini) struct map_u64 lost = {};
    if (out->spec->more_len == 0) {
        confirmed = confirmed_read(db, sweep_run);
        lost = lost_runs_read(db, sweep_run, &confirmed);
    }
    CLEANUP(map_u64_fini) struct map_u64 replaced = {};
    if (has_population) {
        replaced = replaced_members_read(db, sweep_run, &out->spec->objective);
    }
    struct reading reading = { out, &confirmed, .replaced = &replaced };
    struct stmt *row = stmt_of(db, SQL_RESULTS_OF_SWEEP, sweep_run);
    while (stmt_next(row)) {
        size_t len = out->trials.len;
        if (len == 0 || out->trials.ptr[len - 1].run != col_u64(row, COL_RUN)) {
            begin_trial(&reading, row);
            struct ranked_trial *trial = &out->trials.ptr[len];
            trial->lost_runs =
                (uint32_t)(uintptr_t)map_u64_get(&lost, (uint64_t)trial->number);
        }
        add_result(out, row);
    }
    drop_unranked(&reading);
    if (out->trials.len > 0) {
        qsort(out->trials.ptr, out->trials.len, sizeof *out->trials.ptr, by_results);
    }
    find_pareto(out);
    return true;
}
