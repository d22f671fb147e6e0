/* SPDX-License-Identifier: Apache-2.0 */
/* engine_retry.c – the user's retry: which trials run again, and that they do.
 * Does not know what happens to the trials then: they are queued like others, and
 * apply.c and sched.c see to the rest.
 *
 * An excluded trial keeps its result, so its point runs again as a new trial. */
#include "coordinator/engine/commands/commands.h"

#include "base/base.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/commands/trial_filter.h"
#include "coordinator/engine/engine_sweep.h"
#include "coordinator/engine/schedule/schedule.h"
#include "coordinator/engine/trials/trials.h"

#define RETRIABLE ((1u << TRIAL_FAILED) | (1u << TRIAL_CANCELLED))

/* ---- the choice ---- */

static bool may_run_again(const struct trial *trial, unsigned states)
{
    return ((states >> trial->state & 1u) != 0 || trial_has_lost_runs(trial, states))
           && trial->attempts < ATTEMPTS_MAX && !trial->replaced && trial->outside == 0;
}

/* The trial's point in the newest space; NULL if it has none there. */
static double *point_of(const struct trial *trial)
{
    const struct space *space = trial->sweep->spec->space;
    AUTO_FREE double *x = mem_alloc_array(space->len + 1, sizeof *x);
    return trial->outside == 0 && trial_used_point(trial, space, x) ? mem_take(&x)
                                                                    : NULL;
}

/* A trial that was named must be one that can be retried. */
static enum err_code
check_named(const struct trial *trial, unsigned states, struct err *err)
{
    const char *name = trial->sweep->spec->name;
    if (trial->excluded || trial->outside != 0) {
        AUTO_FREE double *x = point_of(trial);
        return x != NULL ? ERR_OK
                         : err_set(err, ERR_STATE,
                                   "trial %u of sweep '%s' is outside the edited space",
                                   trial->number, name);
    }
    if (trial_has_lost_runs(trial, states)) {
        return ERR_OK;
    }
    if ((RETRIABLE >> trial->state & 1u) == 0) {
        return err_set(
            err, ERR_STATE,
            "trial %u of sweep '%s' is %s; only failed, cancelled and excluded "
            "trials can be retried",
            trial->number, name, trial_state_name(trial->state));
    }
    if ((states >> trial->state & 1u) == 0) {
        return err_set(
            err, ERR_STATE,
            "trial %u of sweep '%s' is %s, which is not one of the requested states",
            trial->number, name, trial_state_name(trial->state));
    }
    if (trial->replaced) {
        return err_set(
            err, ERR_STATE,
            "trial %u of sweep '%s' cannot be retried, because the edited grid "
            "gives its point to a new trial",
            trial->number, name);
    }
    if (trial->attempts >= ATTEMPTS_MAX) {
        return err_set(err, ERR_STATE,
                       "trial %u of sweep '%s' has reached the limit of %d attempts",
                       trial->number, name, ATTEMPTS_MAX);
    }
    return ERR_OK;
}

/* The ranges are within the sweep. */
static enum err_code check_retry(const struct sweep *sweep,
                                 const struct steer_trials *retry,
                                 unsigned states,
                                 struct err *err)
{
    for (unsigned state = 0; state < TRIAL_STATE_NR; state++) {
        if ((states & ~RETRIABLE) >> state & 1u) {
            return err_set(err, ERR_INVALID,
                           "only failed and cancelled trials can be retried, not %s",
                           trial_state_name((enum trial_state)state));
        }
    }
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < retry->ranges_len; i++) {
        struct trial_range range = retry->ranges[i];
        for (uint32_t n = range.first; n <= range.last && code == ERR_OK; n++) {
            code = check_named(sweep->trials.ptr[n], states, err);
        }
    }
    return code;
}

/* Whether a copy of the excluded trial is queued or running already. */
static bool has_open_copy(const struct trial *trial)
{
    const struct sweep *sweep = trial->sweep;
    AUTO_FREE double *x = point_of(trial);
    bool found = false;
    for (size_t i = trial->number + 1; x != NULL && !found && i < sweep->trials.len;
         i++) {
        const struct trial *other = sweep->trials.ptr[i];
        AUTO_FREE double *y = other->retried ? point_of(other) : NULL;
        found = y != NULL && memcmp(x, y, sweep->spec->space->len * sizeof *x) == 0;
    }
    return found;
}

/* Keeps the trials that run again, and returns how many of them are excluded. Those
 * must be named, since each retry of them makes another trial. */
static size_t keep_retriable(struct trial_list *trials, unsigned states, bool are_named)
{
    size_t kept = 0;
    size_t excluded = 0;
    for (size_t i = 0; i < trials->len; i++) {
        struct trial *trial = trials->ptr[i];
        if (trial->excluded ? are_named && !has_open_copy(trial)
                            : may_run_again(trial, states)) {
            trials->ptr[kept++] = trial;
            excluded += trial->excluded ? 1 : 0;
        }
    }
    trials->len = kept;
    return excluded;
}

/* ---- doing it ---- */

void engine_reopen_sweep(struct engine *engine,
                         const struct sweep *sweep,
                         const char *cause,
                         struct effects *effects)
{
    struct record record = { .kind = REC_SWEEP_STATE,
                             .key = { .sweep = sweep->key },
                             .run_key = sweep->run_key,
                             .cause = cause,
                             .as.sweep_state = { .state = SWEEP_RUNNING,
                                                 .by_user = true } };
    engine_emit(engine, effects, &record);
}

static void
queue_copy(struct engine *engine, const struct trial *trial, struct effects *effects)
{
    struct sweep *sweep = trial->sweep;
    AUTO_FREE double *x = point_of(trial);
    AUTO_FREE char *cause = mem_printf("the point of excluded trial %u", trial->number);
    struct new_trial made = { .x = x,
                              .cursor = sweep->cursor,
                              .enqueued = true,
                              .by_user = true,
                              .cause = cause };
    engine_create_trial(engine, sweep, made, effects);
}

/* Replaces each excluded trial in the list by its copy. */
static void queue_again(struct engine *engine,
                        struct sweep *sweep,
                        struct trial_list *trials,
                        const struct ev_steer *steer,
                        struct effects *effects)
{
    enum requeue how = steer->trials.clean ? REQUEUE_CLEAN : REQUEUE_BY_USER;
    if (trials->len > 0 && sweep_state_is_final(sweep->state)) {
        engine_reopen_sweep(engine, sweep, steer->cause, effects);
    }
    /* Each goes to the head of the queue: the last one first. */
    for (size_t i = trials->len; i > 0; i--) {
        if (!trials->ptr[i - 1]->excluded) {
            engine_queue_again(engine, trials->ptr[i - 1], how, steer->cause, effects);
        }
    }
    for (size_t i = 0; i < trials->len; i++) {
        if (trials->ptr[i]->excluded) {
            queue_copy(engine, trials->ptr[i], effects);
            trials->ptr[i] = sweep->trials.ptr[sweep->trials.len - 1];
        }
    }
}

void engine_on_retry(struct engine *engine,
                     struct sweep *sweep,
                     const struct event *event,
                     struct effects *effects)
{
    const struct ev_steer *steer = &event->as.steer;
    const struct steer_trials *retry = &steer->trials;
    unsigned named = retry->ranges_len > 0 ? RETRIABLE : 1u << TRIAL_FAILED;
    unsigned states = retry->states != 0 ? retry->states : named;
    AUTO_VEC struct trial_list trials = {};
    struct err err = {};
    enum err_code code = trials_select(sweep, retry, &trials, &err);
    if (code == ERR_OK) {
        code = check_retry(sweep, retry, states, &err);
    }
    size_t copies = keep_retriable(&trials, states, retry->ranges_len > 0);
    if (code == ERR_OK && sweep->trials.len + copies > TRIALS_MAX) {
        code = err_set(&err, ERR_TOOBIG, "a sweep has at most %u trials", TRIALS_MAX);
    }
    if (code != ERR_OK) {
        engine_reply(effects, event->token, code, mem_strdup(err.msg));
        return;
    }
    if (!retry->dry_run) {
        queue_again(engine, sweep, &trials, steer, effects);
    }
    AUTO_JSON json_t *response =
        trials_response(sweep, &trials, "retried", retry->dry_run);
    if (copies > 0 && !retry->dry_run) {
        json_put_i64(response, "first_new", (int64_t)(sweep->trials.len - copies));
    }
    engine_reply(effects, event->token, ERR_OK, json_dump_line(response));
}
