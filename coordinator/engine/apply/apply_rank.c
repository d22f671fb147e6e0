/* SPDX-License-Identifier: Apache-2.0 */
/* apply_rank.c – keeps a sweep's best trial up to date as results are applied. */
#include "coordinator/engine/apply/apply.h"

#include "coordinator/engine/apply/apply_internal.h"

#include <math.h>

#include "base/compiler.h"
#include "base/mem.h"
#include "base/owned.h"
#include "coordinator/engine/apply/seeds.h"
#include "coordinator/engine/trials/trials.h"
#include "core/merit.h"
#include "core/spec/fidelity.h"

void trial_results(const struct trial *trial, double *out)
{
    const struct revision *newest = sweep_newest(trial->sweep);
    for (size_t i = 0; i < results_len(newest->spec); i++) {
        size_t from = newest->from[i];
        out[i] = from == 0             ? trial->value
                 : trial->more != NULL ? trial->more[from - 1]
                                       : (double)NAN;
    }
}

double trial_shortfall(const struct trial *trial)
{
    const struct fidelity *fidelity = &trial->sweep->spec->fidelity;
    const struct space *space = fidelity->name != NULL && trial->revision != NULL
                                    ? trial->revision->spec->space
                                    : NULL;
    int32_t i = space != NULL ? space_find(space, fidelity->name) : -1;
    double value = (double)NAN;
    return i >= 0 && value_number(space_value(space, (size_t)i, trial->x[i]), &value)
               ? fidelity_shortfall(fidelity, value)
               : 0;
}

double trial_missed(const struct trial *trial)
{
    double results[RESULTS_MAX];
    bool judged = trial->more == NULL && results_len(trial->sweep->gathers->spec) > 1;
    /* judged: a placeholder for the best trial (engine_status.c) */
    if (trial->sweep->spec->constraints_len == 0 || judged) {
        return trial_shortfall(trial);
    }
    trial_results(trial, results);
    return results_missed(trial->sweep->spec, results);
}

/* Whether a pruned trial has all results, each read as the best of its steps. Any
 * reading counts for the members of a population that has ended before they did. */
static bool keeps_results(const struct trial *trial)
{
    const struct sweep *sweep = trial->sweep;
    const struct sweep_spec *spec = sweep->spec;
    double results[RESULTS_MAX];
    if (spec->outputs_len > 0) {
        return false; /* it was stopped before it wrote them */
    }
    bool is_member = spec->population != nullptr
                     && standby_rung(&sweep->stopping.standby, trial->number) >= 0;
    if (spec->population != nullptr && !is_member
        && rules_rank_only_members(sweep->rules)) {
        return false;
    }
    bool is_final = is_member && sweep_state_is_final(sweep->state)
                    && sweep->counts[TRIAL_FINISHED] == 0;
    trial_results(trial, results);
    for (size_t i = 0; i < results_len(spec); i++) {
        if ((!is_final && !objective_keeps_best(results_at(spec, i)))
            || isnan(results[i])) {
            return false;
        }
    }
    return true;
}

bool trial_has_result(const struct trial *trial)
{
    return trial->of == NULL
           && (trial->state == TRIAL_FINISHED || trial->state == TRIAL_PRUNED);
}

bool trial_ranks(const struct trial *trial)
{
    return trial->has_value && trial->of == NULL && !trial->excluded
           && (trial->state == TRIAL_FINISHED
               || (trial->state == TRIAL_PRUNED && keeps_results(trial)));
}

bool trial_lacks_validation(const struct trial *trial)
{
    const struct sweep *sweep = trial->sweep;
    /* The members of a population wait at the same step, and train on. */
    if (!sweep->has_validated || sweep->spec->population != nullptr
        || !trial_has_result(trial) || trial->was_excluded) {
        return false;
    }
    /* Pruners compare training curves if only the end has a held-out value. Such a
     * trial is harmless unless it can win. */
    if (trial->state == TRIAL_PRUNED
        && !objective_keeps_best(&sweep->spec->objective)) {
        return false;
    }
    for (uint32_t i = 0; i < trial_run_count(trial); i++) {
        const struct trial *run = trial_run_at(trial, i);
        if (run->unvalidated && run_counts(run, sweep->spec)) {
            return true;
        }
    }
    return false;
}

static double ranked_value(const struct trial *trial)
{
    return trial_is_confirmed(trial) ? trial->runs->ranked_value : trial->value;
}

static uint32_t lost_runs(const struct trial *trial)
{
    return trial->runs != NULL && !trial->runs->confirmed ? trial->runs->failed : 0;
}

/* Fills `results` if the sweep has more than its objective. */
static struct merit merit_of(const struct trial *trial, double *results)
{
    const struct sweep_spec *spec = trial->sweep->spec;
    struct merit merit = {
        .missed = trial_shortfall(trial),
        .lost_runs = spec->more_len == 0 ? lost_runs(trial) : 0,
        .loss = objective_loss(&spec->objective, ranked_value(trial)),
    };
    if (results_len(spec) > 1) {
        trial_results(trial, results);
        merit.missed += results_missed(spec, results);
    }
    return merit;
}

static int trials_cmp(const struct trial *a, const struct trial *b)
{
    const struct sweep_spec *spec = a->sweep->spec;
    double of_a[RESULTS_MAX] = {};
    double of_b[RESULTS_MAX] = {};
    const struct merit merits[] = { merit_of(a, of_a), merit_of(b, of_b) };
    int order = merit_cmp(&merits[0], &merits[1]);
    for (size_t i = 1; i < objectives_len(spec) && order == 0; i++) {
        order = loss_cmp(objective_loss(results_at(spec, i), of_a[i]),
                         objective_loss(results_at(spec, i), of_b[i]));
    }
    return order;
}

bool trials_tie(const struct trial *a, const struct trial *b)
{
    return trials_cmp(a, b) == 0;
}

bool trial_is_before(const struct trial *a, const struct trial *b)
{
    int order = trials_cmp(a, b);
    /* The store breaks ties by number, and its best trial must keep its files. */
    return order < 0
           || (order == 0 && rules_break_ties_by_number(a->sweep->rules)
               && a->number < b->number);
}

static void rank(struct trial *trial)
{
    struct sweep *sweep = trial->sweep;
    if (trial_ranks(trial) && !objective_diverged(&sweep->spec->objective, trial->value)
        && (sweep->best == NULL || trial_is_before(trial, sweep->best))) {
        sweep->best = trial;
    }
}

void trial_set_value(struct trial *trial, double value, int64_t step)
{
    trial->has_value = true;
    trial->value = value;
    trial->step = step;
    rank(trial);
}

void sweep_find_best(struct sweep *sweep)
{
    sweep->best = NULL;
    for (size_t i = 0; i < sweep->trials.len; i++) {
        rank(sweep->trials.ptr[i]);
    }
}

void trial_goes_on(const struct trial *trial)
{
    struct sweep *sweep = trial->sweep;
    keep_forget(trial);
    improve_forget(&sweep->improved, trial->number);
    if (sweep->best != trial) {
        return;
    }
    sweep_find_best(sweep);
    /* The runner-up was no improvement when it ended, so patience would count from an
     * even earlier trial. */
    if (sweep->best != NULL && sweep->best != trial) {
        trial_improves(sweep->best);
    }
}

static void add_front(struct sweep *sweep, struct improvement found)
{
    const struct sweep_spec *spec = sweep->spec;
    size_t dims = spec->more_len + 1;
    double *AUTO_FREE rows = mem_alloc_array(sweep->pareto.len * dims, sizeof *rows);
    double results[RESULTS_MAX] = {};
    for (size_t i = 0; i < sweep->pareto.len; i++) {
        trial_results(sweep->pareto.ptr[i], results);
        for (size_t k = 0; k < dims; k++) {
            double loss = objective_loss(results_at(spec, k), results[k]);
            rows[i * dims + k] = isnan(loss) ? HUGE_VAL : loss;
        }
    }
    improve_add_front(&sweep->improved, found,
                      (struct results){ rows, sweep->pareto.len, dims });
}

void trial_improves(const struct trial *trial)
{
    struct sweep *sweep = trial->sweep;
    struct improvements *improved = &sweep->improved;
    struct improvement found = { .trial = trial->number,
                                 .done = sweep_compared(sweep) };
    if (trial_missed(trial) > 0.0) {
        return;
    }
    if (sweep->spec->more_len == 0 && sweep->best == trial) {
        found.loss = objective_loss(&sweep->spec->objective, trial->value);
        /* It may have overtaken better values of trials with failed seeds. */
        if (sweep->spec->repeats.most > 1 && !trial_is_confirmed(trial)) {
            improve_forget_overtaken(improved, found);
        }
        improve_add(improved, found);
    } else if (sweep->spec->more_len > 0 && keep_is_news(trial)) {
        add_front(sweep, found);
    }
}

void sweep_rank_again(struct sweep *sweep)
{
    sweep_find_best(sweep);
    keep_rank_again(sweep);
    improve_fini(&sweep->improved); /* resets the patience */
    if (sweep->best != NULL) {
        trial_improves(sweep->best);
    }
}
