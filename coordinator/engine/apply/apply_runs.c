/* SPDX-License-Identifier: Apache-2.0 */
/* apply_runs.c – applies the records of a trial's repeated runs. Called only by
 * apply.c. */
#include "coordinator/engine/trials/trials.h"

#include <math.h>

#include "base/base.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/apply/apply_internal.h"
#include "coordinator/engine/apply/seeds.h"

/* Saves the results of the trial's first run. */
static void keep_first(struct runs *runs, const struct trial *trial)
{
    size_t more = results_len(trial->sweep->gathers->spec) - 1;
    runs->first = trial->value;
    runs->step = trial->step;
    mem_free(runs->first_more);
    runs->first_more = mem_dup(trial->more, more * sizeof *trial->more);
}

/* Creates trial->runs on first use, starting with the first run's results. */
static struct runs *runs_of(struct trial *trial)
{
    if (trial->runs == NULL) {
        trial->runs = mem_alloc(sizeof *trial->runs);
        keep_first(trial->runs, trial);
    }
    return trial->runs;
}

enum err_code apply_run_created(const struct sweep *sweep,
                                const struct record *record,
                                struct err *err)
{
    const struct rec_trial_created *created = &record->as.trial_created;
    struct run_of of = run_of_number(record->key.trial);
    struct trial *trial =
        of.trial < sweep->trials.len ? sweep->trials.ptr[of.trial] : NULL;
    size_t runs = trial != NULL && trial->runs != NULL ? trial->runs->more.len : 0;
    if (trial == NULL || (trial->runs == NULL && !trial->has_value)
        || of.run != runs + 2 || created->x_len != trial->revision->spec->space->len
        || (created->x_len > 0
            && memcmp(created->x, trial->x, created->x_len * sizeof *trial->x) != 0)) {
        return err_set(err, ERR_CORRUPT, "run %u of trial %u is out of order", of.run,
                       of.trial);
    }
    size_t bytes = created->x_len * sizeof(double);
    struct trial *run = mem_alloc(sizeof *run + bytes);
    run->sweep = trial->sweep;
    run->of = trial;
    run->revision = trial->revision;
    run->number = record->key.trial;
    run->run_key = record->run_key;
    run->state = TRIAL_QUEUED;
    run->retried = created->by_user;
    repeat_choose_seed(run, !created->enqueued && first_run_failed(trial));
    memcpy(run->x, trial->x, bytes);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&runs_of(trial)->more, run);
    queue_add_new(run);
    trial_count(run, 1);
    return ERR_OK;
}

void apply_own_run_over(struct trial *trial)
{
    if (!trial_awaits_runs(trial)) {
        return;
    }
    keep_first(runs_of(trial), trial);
    trial_count(trial, UINT32_MAX); /* minus one */
    trial->retried = false;         /* its repeats carry the flag */
    trial_count(trial, 1);
}

bool trial_is_confirmed(const struct trial *trial)
{
    return trial->runs != NULL && trial->runs->confirmed;
}

/* False if the trial is not confirmed. If its own seed was removed, its first run is
 * the first repeat that counts and has a value. */
static bool read_confirmed(const struct trial *trial, struct confirmed *out)
{
    const struct sweep_spec *spec = trial->sweep->spec;
    *out = (struct confirmed){ .trial = trial->number };
    bool has_first = run_counts(trial, spec);
    for (size_t i = 0; i < trial->runs->more.len; i++) {
        const struct trial *run = trial->runs->more.ptr[i];
        if (!run_counts(run, spec)) {
            continue;
        }
        if (!has_first && run->state == TRIAL_FINISHED && !isnan(run->value)) {
            has_first = true;
        } else if (run->state == TRIAL_FINISHED) {
            confirmed_add(out, objective_loss(&spec->objective, run->value));
        } else if (run->state == TRIAL_FAILED) {
            confirmed_add(out, (double)NAN);
        }
    }
    return trial->state == TRIAL_FINISHED && !trial->excluded
           && out->len + out->failed + has_first > spec->repeats.most;
}

void sweep_rank_confirmed(struct sweep *sweep)
{
    if (!rules_rank_by_repeats(sweep->rules) || sweep->spec->more_len > 0) {
        return;
    }
    AUTO_VEC VEC(struct confirmed) all = {};
    bool affected = false;
    for (size_t i = 0; i < sweep->trials.len; i++) {
        struct trial *trial = sweep->trials.ptr[i];
        struct confirmed one;
        if (trial->runs == NULL) {
            continue;
        }
        affected |= trial->runs->confirmed;
        trial->runs->confirmed = read_confirmed(trial, &one);
        if (trial->runs->confirmed) {
            vec_push(&all, one);
        }
    }
    confirmed_rank(all.ptr, all.len, sweep->spec->repeats.most);
    for (size_t i = 0; i < all.len; i++) {
        sweep->trials.ptr[all.ptr[i].trial]->runs->ranked_value =
            objective_loss(&sweep->spec->objective, all.ptr[i].rank);
    }
    if (affected || all.len > 0) {
        sweep_find_best(sweep);
        keep_rank_again(sweep);
    }
}

enum err_code
apply_runs_over(struct trial *trial, const struct rec_trial_state *to, struct err *err)
{
    if (trial->state != TRIAL_FINISHED) {
        run_noise_add(&trial->sweep->noise, &to->runs);
    } else {
        (void)runs_of(trial); /* the seed of its only run may have been removed */
    }
    enum err_code code = trial_move(trial, to->state, err);
    if (code == ERR_OK) {
        trial->excluded |= trial_lacks_validation(trial);
        trial->value = to->runs.value;
        if (trial->runs != NULL) {
            trial->runs->combined = to->runs.len;
            trial->runs->failed = trial_failed_repeats(trial);
        }
        trial_set_more(trial, to->results, to->results_len);
        trial_goes_on(trial); /* discards its previous rank */
        trial_set_value(trial, to->runs.value, to->step);
        if (trial->runs != NULL
            && trial->runs->more.len >= trial->sweep->spec->repeats.most) {
            sweep_rank_confirmed(trial->sweep);
        }
        keep_rank(trial);
        trial_improves(trial);
    }
    return code;
}
