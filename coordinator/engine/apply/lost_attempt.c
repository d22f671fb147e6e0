/* SPDX-License-Identifier: Apache-2.0 */
/* lost_attempt.c – keeps and restores a trial's state at the loss of an attempt. */
#include "coordinator/engine/apply/lost_attempt.h"

#include "coordinator/engine/agents/agents.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/apply/apply_internal.h"
#include "coordinator/engine/schedule/schedule.h"
#include "coordinator/engine/trials/trials.h"

static struct curve *curve_clone(const struct curve *curve)
{
    if (curve == NULL) {
        return NULL;
    }
    struct curve *clone = mem_alloc(sizeof *clone);
    clone->line = curve->line;
    for (size_t i = 0; i < curve->len; i++) {
        IGNORE_ERR(!curve_add(clone, curve->steps[i], curve->losses[i]),
                   "its steps are distinct");
    }
    return clone;
}

static struct attempt *attempt_clone(const struct attempt *attempt)
{
    struct attempt *clone = mem_dup(attempt, sizeof *attempt);
    size_t more = results_len(attempt->trial->sweep->gathers->spec) - 1;
    clone->more = more > 0 ? mem_dup(attempt->more, more * sizeof *clone->more) : NULL;
    clone->agent_node = (struct list_node){};
    clone->limits_sent = 0;
    clone->may_continue = attempt->was_silent;
    return clone;
}

void lost_attempts_see_end(const struct engine *engine,
                           const struct attempt *attempt,
                           const struct rec_ended *ended)
{
    struct trial *trial = attempt->trial;
    if (ended->state != TRIAL_QUEUED) {
        trial_forget_lost(trial, 0);
        return;
    }
    for (struct lost_attempt *lost = trial->lost; lost != NULL; lost = lost->older) {
        lost->later_entries += attempt->seq;
    }
    if (attempt->suspect) {
        struct lost_attempt lost = { .older = trial->lost,
                                     .number = attempt->number,
                                     .attempt = attempt_clone(attempt),
                                     .counted = ended->counts,
                                     .has_points = engine->started,
                                     .joined = joined_clone(trial->joined),
                                     .curve = curve_clone(trial->curve),
                                     .curve_old = trial->curve_old,
                                     .resumed = trial->resumed,
                                     .curve_from = trial->curve_from,
                                     .ran_ms = trial->ran_ms,
                                     .assigned_ms = trial->assigned_ms,
                                     .seed = trial->seed,
                                     .gathers = trial->sweep->gathers,
                                     .stopping_since = trial->sweep->stopping.since };
        trial->lost = mem_dup(&lost, sizeof lost);
    }
}

struct lost_attempt *trial_lost_attempt(const struct trial *trial, uint32_t number)
{
    struct lost_attempt *lost = trial->lost;
    while (lost != NULL && lost->number != number) {
        lost = lost->older;
    }
    return lost;
}

void trial_forget_lost(struct trial *trial, uint32_t from)
{
    while (trial->lost != NULL && trial->lost->number >= from) {
        struct lost_attempt *lost = trial->lost;
        trial->lost = lost->older;
        attempt_free(lost->attempt);
        joined_destroy(lost->joined);
        if (lost->curve != NULL) {
            curve_fini(lost->curve);
        }
        mem_free(lost->curve);
        mem_free(lost);
    }
}

static void restore_history(struct trial *trial, struct lost_attempt *lost)
{
    if (trial_holder(trial) != NULL && trial_holder(trial) != lost->attempt->agent) {
        trial_leave_files(trial);
    }
    trial->sweep->waiting -= trial->joined != NULL && trial->joined->waits;
    joined_destroy(trial->joined);
    trial_drop_curve(trial);
    trial->joined = mem_take(&lost->joined);
    trial->curve = mem_take(&lost->curve);
    trial->curve_old = lost->curve_old;
    trial->curve_from = lost->curve_from;
    trial->resumed = lost->resumed;
    trial->ran_ms = lost->ran_ms;
}

enum err_code
lost_attempt_restore(struct trial *trial, uint32_t number, struct err *err)
{
    struct lost_attempt *lost = trial_lost_attempt(trial, number);
    if (lost == NULL || trial->live != NULL) {
        return err_set(err, ERR_CORRUPT, "attempt %u of trial %u cannot return", number,
                       trial->number);
    }
    restore_history(trial, lost);
    struct attempt *attempt = mem_take(&lost->attempt);
    if (lost->counted) {
        past_uncount(trial, attempt->agent, RETRY_LOST);
    }
    assignment_withdraw_later(trial, attempt);
    trial->ran_as = attempt->revision->number;
    trial->assigned_ms = lost->assigned_ms;
    trial->seed = lost->seed;
    trial->live = attempt;
    list_add_tail(&attempt->agent->attempts, &attempt->agent_node);
    trial_forget_lost(trial, number);
    return ERR_OK;
}
