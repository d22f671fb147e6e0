/* SPDX-License-Identifier: Apache-2.0 */
/* engine_confirm.c – handles `winnow confirm`, which repeats the best trials, also in a
 * finished sweep. Selects the trials unless the user lists them, and queues their runs
 * (repeats.c). The caller reads the results from the store. */
#include "coordinator/engine/trials/trials.h"

#include <math.h>

#include "base/base.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/apply/seeds.h"
#include "coordinator/engine/commands/commands.h"
#include "coordinator/engine/engine_sweep.h"
#include "coordinator/engine/schedule/schedule.h"

/* The number of runs that count, and have finished or may still finish. */
static uint32_t usable_runs(const struct trial *trial)
{
    uint32_t runs = 0;
    for (uint32_t i = 0; i < trial_run_count(trial); i++) {
        const struct trial *run = trial_run_at(trial, i);
        runs += run->state != TRIAL_FAILED && run->state != TRIAL_CANCELLED
                && run_counts(run, trial->sweep->spec);
    }
    return runs;
}

static bool has_search_left(const struct engine *engine, const struct sweep *sweep)
{
    enum sweep_end end = SWEEP_END_NONE;
    return sweep->state != SWEEP_FINISHED
           && !sweep_has_used_up(engine, sweep, &sweep->spec->budget, &end);
}

static enum err_code check(const struct engine *engine,
                           const struct sweep *sweep,
                           struct trial *const *best,
                           size_t len,
                           struct err *err)
{
    const char *name = sweep->spec->name;
    if (sweep->misfit) {
        return err_set(err, ERR_STATE,
                       "the stored events of sweep '%s' are inconsistent", name);
    }
    if (sweep->spec->population != NULL) {
        return err_set(err, ERR_STATE,
                       "the trials of '%s' cannot be repeated alone, because their "
                       "parameters changed during training; winnow reproduce %s/best "
                       "follows that schedule",
                       name, name);
    }
    if ((sweep->state == SWEEP_STOPPED || sweep->state == SWEEP_FAILED)
        && !sweep->spec->of_optuna && has_search_left(engine, sweep)) {
        return err_set(
            err, ERR_STATE,
            "sweep '%s' is %s, and confirming would resume its search: finish it first "
            "with winnow edit %s --resume --set budget.trials=%u",
            name, sweep_state_name(sweep->state), name,
            sweep->counts[TRIAL_FINISHED] + sweep->counts[TRIAL_PRUNED]);
    }
    if (len == 0) {
        return err_set(err, ERR_STATE, "sweep '%s' has no finished trial %s", name,
                       sweep->counts[TRIAL_FINISHED] > 0 ? "whose result counts"
                                                         : "yet");
    }
    for (size_t i = 0; i < len; i++) {
        if (best[i]->number >= RUNS_TRIALS_MAX) {
            return err_set(err, ERR_TOOBIG,
                           "only the first %u trials of a sweep can be repeated",
                           RUNS_TRIALS_MAX);
        }
    }
    return ERR_OK;
}

/* Moves up to `most` finished trials of the highest fidelity to the front, and returns
 * their number. */
static size_t pick_finished(struct trial **best, size_t len, size_t most)
{
    size_t picked = 0;
    double shortfall = len > 0 ? trial_shortfall(best[0]) : 0;
    for (size_t i = 0; i < len && picked < most; i++) {
        if (best[i]->state == TRIAL_FINISHED && isfinite(best[i]->value)
            && trial_shortfall(best[i]) == shortfall) {
            best[picked++] = best[i];
        }
    }
    return picked;
}

/* Selects the trials that the user listed, or else the best ones. */
static enum err_code pick(const struct sweep *sweep,
                          const struct steer_confirm *confirm,
                          struct trial ***picked_out,
                          size_t *len_out,
                          struct err *err)
{
    if (confirm->trials_len == 0) {
        *picked_out = keep_best_now(sweep, len_out);
        *len_out = pick_finished(*picked_out, *len_out, confirm->best);
        return ERR_OK;
    }
    *picked_out = mem_alloc_array(confirm->trials_len, sizeof(struct trial *));
    *len_out = confirm->trials_len;
    for (size_t i = 0; i < confirm->trials_len; i++) {
        struct trial *trial = sweep_trial(sweep, confirm->trials[i]);
        if (trial == NULL || trial->state != TRIAL_FINISHED) {
            return err_set(err, ERR_NOTFOUND, "sweep '%s' has no finished trial %u",
                           sweep->spec->name, confirm->trials[i]);
        }
        if (trial->excluded) {
            return err_set(err, ERR_STATE, "trial %u of sweep '%s' is excluded",
                           trial->number, sweep->spec->name);
        }
        (*picked_out)[i] = trial;
    }
    return ERR_OK;
}

static char *
print_reply(const struct sweep *sweep, struct trial *const *best, size_t len)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
    strbuf_addf(&text, "{\"id\":\"%s\",\"name\":\"%s\",\"state\":\"%s\",\"trials\":[",
                sweep->run_id.hex, sweep->spec->name, sweep_state_name(sweep->state));
    for (size_t i = 0; i < len; i++) {
        strbuf_addf(&text, "%s%u", i > 0 ? "," : "", best[i]->number);
    }
    strbuf_adds(&text, "]}");
    return strbuf_take(&text);
}

static uint32_t missing_runs(const struct trial *trial,
                             const struct steer_confirm *confirm)
{
    uint32_t has = usable_runs(trial);
    return 1 + confirm->runs > has ? 1 + confirm->runs - has : 0;
}

/* New trials of an Optuna sweep need their script's variables, callbacks and timeout.
 * If the client reserves the sweep, no script is running it. */
static void allow_repeats(struct engine *engine,
                          struct sweep *sweep,
                          const struct ev_steer *steer,
                          bool adds_runs,
                          struct effects *effects)
{
    bool has_ended = sweep_state_is_final(sweep->state);
    if (!sweep->spec->of_optuna || !has_search_left(engine, sweep)) {
        if (adds_runs && has_ended) {
            engine_reopen_sweep(engine, sweep, steer->cause, effects);
        }
    } else if ((has_ended || steer->reserve) && !sweep->only_requested) {
        if (sweep->state == SWEEP_RUNNING) {
            engine_set_sweep_state(engine, sweep, SWEEP_PAUSED,
                                   "its script was interrupted", effects);
        }
        if (adds_runs || (!has_ended && sweep->retried_open > 0)) {
            engine_run_requested(engine, sweep, steer->cause, effects);
        }
    }
}

void engine_on_confirm(struct engine *engine,
                       struct sweep *sweep,
                       const struct event *event,
                       struct effects *effects)
{
    const struct ev_steer *steer = &event->as.steer;
    struct err err = {};
    size_t len = 0;
    AUTO_FREE struct trial **best = NULL;
    if (pick(sweep, &steer->confirm, &best, &len, &err) != ERR_OK
        || check(engine, sweep, best, len, &err) != ERR_OK) {
        engine_reply(effects, event->token, err.code, mem_strdup(err.msg));
        return;
    }
    bool adds_runs = false;
    for (size_t i = 0; i < len; i++) {
        adds_runs |= missing_runs(best[i], &steer->confirm) > 0;
    }
    allow_repeats(engine, sweep, steer, adds_runs, effects);
    for (size_t i = 0; i < len; i++) {
        engine_run_again(engine, best[i], missing_runs(best[i], &steer->confirm), true,
                         effects);
    }
    /* The client runs only a running sweep, so any other keeps its holder. */
    if (steer->reserve && sweep->state == SWEEP_RUNNING) {
        sweep_reserve(engine, sweep);
    }
    engine_reply(effects, event->token, ERR_OK, print_reply(sweep, best, len));
}
