/* SPDX-License-Identifier: Apache-2.0 */
/* apply_runs.c – applies the records of a trial's repeated runs. Called only by
 * apply.c. */
#include "coordinator/engine/trials/repeats.h"

#include <string.h>

#include "base/mem.h"
#include "coordinator/engine/apply/apply_internal.h"
#include "coordinator/engine/trials/retention.h"

/* The outcome of its own run. */
static void keep_first(struct runs *runs, const struct trial *trial)
{
    size_t more = results_len(trial->sweep->gathers->spec) - 1;
    runs->first = trial->value;
    runs->step = trial->step;
    mem_free(runs->first_more);
    runs->first_more = mem_dup(trial->more, more * sizeof *trial->more);
}

/* Its value is that of its own run until others are there. */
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
    trial->retried = false;         /* its further runs are */
    trial_count(trial, 1);
}

enum err_code
apply_runs_over(struct trial *trial, const struct rec_trial_state *to, struct err *err)
{
    if (trial->state != TRIAL_FINISHED) {
        run_noise_add(&trial->sweep->noise, &to->runs);
    }
    enum err_code code = trial_move(trial, to->state, err);
    if (code == ERR_OK) {
        trial->value = to->runs.value;
        trial_set_more(trial, to->results, to->results_len);
        trial_goes_on(trial); /* what it was worth before counts no more */
        trial_set_value(trial, to->runs.value, to->step);
        keep_rank(trial);
        trial_improves(trial);
    }
    return code;
}
