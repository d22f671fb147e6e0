/* SPDX-License-Identifier: Apache-2.0 */
/* engine_exclude.c – handles `winnow exclude`: selects trials and records that their
 * results are to be ignored, or count again. apply.c rebuilds all that depends on them.
 */
#include "coordinator/engine/commands/commands.h"

#include "base/base.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/commands/trial_filter.h"
#include "coordinator/engine/engine_model.h"
#include "coordinator/engine/engine_sweep.h"
#include "coordinator/engine/trials/trials.h"

/* A range may include failed trials, which are skipped. An unfinished trial is an
 * error, because its result would count later although the user excluded it. */
static enum err_code check_named(const struct sweep *sweep,
                                 const struct steer_trials *wanted,
                                 struct err *err)
{
    for (size_t i = 0; i < wanted->ranges_len; i++) {
        struct trial_range range = wanted->ranges[i];
        for (uint32_t n = range.first; n <= range.last; n++) {
            const struct trial *trial = sweep->trials.ptr[n];
            bool is_open = !trial_state_is_final(trial->state);
            if (!trial_has_result(trial) && (is_open || range.first == range.last)) {
                return err_set(err, ERR_STATE,
                               "trial %u of sweep '%s' is %s, so it has no result to "
                               "exclude%s",
                               n, sweep->spec->name, trial_state_name(trial->state),
                               is_open ? " yet" : "");
            }
        }
    }
    return ERR_OK;
}

static enum err_code check_exclusion(const struct sweep *sweep,
                                     const struct ev_steer *steer,
                                     struct err *err)
{
    const char *reason = steer->exclude.reason;
    if (steer->exclude.undo) {
        return ERR_OK;
    }
    if (steer->trials.ranges_len == 0 && steer->trials.where == NULL) {
        return err_set(err, ERR_INVALID,
                       "name the trials to exclude, or select them with an expression");
    }
    if (reason != NULL && strlen(reason) > CAUSE_BYTES_MAX) {
        return err_set(err, ERR_TOOBIG, "the reason is longer than %u bytes",
                       (unsigned)CAUSE_BYTES_MAX);
    }
    return check_named(sweep, &steer->trials, err);
}

/* Naming an excluded trial again replaces its reason. */
static void keep_changed(struct trial_list *trials, const struct ev_steer *steer)
{
    const struct steer_exclude *exclude = &steer->exclude;
    bool replaces = exclude->reason != NULL && steer->trials.ranges_len > 0;
    size_t kept = 0;
    for (size_t i = 0; i < trials->len; i++) {
        struct trial *trial = trials->ptr[i];
        bool changes = exclude->undo ? trial->excluded : !trial->excluded || replaces;
        if (trial_has_result(trial) && changes) {
            trials->ptr[kept++] = trial;
        }
    }
    trials->len = kept;
}

static void record_all(struct engine *engine,
                       const struct trial_list *trials,
                       const struct steer_exclude *exclude,
                       struct effects *effects)
{
    for (size_t i = 0; i < trials->len; i++) {
        const struct trial *trial = trials->ptr[i];
        const struct sweep *sweep = trial->sweep;
        struct record record = {
            .kind = REC_EXCLUDED,
            .key = { .sweep = sweep->key, .trial = trial->number },
            .run_key = trial->run_key,
            .cause = exclude->reason,
            .as.excluded = { .undo = exclude->undo,
                             .standby =
                                 standby_rung(&sweep->stopping.standby, trial->number)
                                 >= 0,
                             .continues = i + 1 < trials->len },
        };
        engine_emit(engine, effects, &record);
    }
}

/* Reopens a sweep that a bogus result has ended. A grid visits each point once, so the
 * trials that were cancelled then are queued again. */
static void reopen_below_target(struct engine *engine,
                                const struct sweep *sweep,
                                struct effects *effects)
{
    static const char cause[] = "the trial that reached the target is excluded";
    enum sweep_end end = SWEEP_END_NONE;
    if (sweep->state != SWEEP_FINISHED || sweep->end != SWEEP_END_TARGET
        || sweep_has_used_up(engine, sweep, &sweep->spec->budget, &end)) {
        return;
    }
    engine_reopen_sweep(engine, sweep, cause, effects);
    for (size_t i = sweep->trials.len; i > 0 && sweep->spec->sampler->count != NULL;
         i--) {
        struct trial *trial = sweep->trials.ptr[i - 1];
        if (trial->state == TRIAL_CANCELLED && trial->outside == 0 && !trial->replaced
            && trial->attempts < ATTEMPTS_MAX) {
            engine_queue_again(engine, trial, REQUEUE_AUTOMATIC, cause, effects);
        }
    }
}

void engine_on_exclude(struct engine *engine,
                       struct sweep *sweep,
                       const struct event *event,
                       struct effects *effects)
{
    const struct ev_steer *steer = &event->as.steer;
    AUTO_VEC struct trial_list trials = {};
    struct err err = {};
    if (trials_select(sweep, &steer->trials, &trials, &err) != ERR_OK
        || check_exclusion(sweep, steer, &err) != ERR_OK) {
        engine_reply(effects, event->token, err.code, mem_strdup(err.msg));
        return;
    }
    keep_changed(&trials, steer);
    if (!steer->trials.dry_run) {
        record_all(engine, &trials, &steer->exclude, effects);
        reopen_below_target(engine, sweep, effects);
    }
    AUTO_JSON json_t *response =
        trials_response(sweep, &trials, steer->exclude.undo ? "included" : "excluded",
                        steer->trials.dry_run);
    if (sweep_registers(sweep)) {
        json_put_bool(response, "registers_model", true);
    }
    engine_reply(effects, event->token, ERR_OK, json_dump_line(response));
}
