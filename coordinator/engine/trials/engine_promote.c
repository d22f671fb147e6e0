/* SPDX-License-Identifier: Apache-2.0 */
/* engine_promote.c – trials that a rule stopped at a rung and may let go on from their
 * checkpoints.
 *
 *   ENDED `standby` ─► pruned, stands by ─► ASSIGNED with the reason ─► running
 *                            │
 *                            └ the sweep has ended, or its rules have changed: pruned
 *                              for good
 *
 * Owns which of them goes on next and where, and who is told that its files are not
 * needed. Knows promotions (core/promote.h) and that checkpoints may be at one agent.
 * Does not know rules, nor when there is room. */
#include "coordinator/engine/trials/trials.h"

#include <math.h>
#include <string.h>

#include "base/assert.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/num.h"
#include "coordinator/engine/agents/agents.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/schedule/schedule.h"
#include "coordinator/engine/trials/population.h"

/* ---- who stands by; for apply.c ---- */

bool sweep_promotes(const struct sweep *sweep)
{
    return promoting_rule(&sweep->spec->stop) != NULL;
}

int32_t stopped_at_rung(const struct sweep *sweep, const struct rec_verdict *verdict)
{
    const struct stop_rule *rule = promoting_rule(&sweep->spec->stop);
    bool by_it = rule != NULL && verdict->rule != NULL
                 && strcmp(verdict->rule, rule->ops->name) == 0;
    return by_it && !isnan(verdict->value) ? verdict->rung : -1;
}

bool attempt_may_return(const struct attempt *attempt)
{
    const struct trial *trial = attempt->trial;
    const struct sweep *sweep = trial->sweep;
    const struct stop_rule *rule = promoting_rule(&sweep->spec->stop);
    if (sweep->spec->population != NULL) {
        return attempt->stop_rung >= 0; /* also after the sweep was stopped */
    }
    if (attempt->stop_rung < 0 || rule == NULL || !trial_has_checkpoint(trial)
        || sweep_state_is_final(sweep->state)) {
        return false;
    }
    struct rung_key key = { .leaf = rule->leaf,
                            .number = (uint16_t)attempt->stop_rung };
    const struct rung *rung = rung_table_find(&sweep->stopping.rungs, key);
    /* Its agent may have stopped it by a value that got lost. */
    return rung != NULL && rung_has(rung, trial->number);
}

void trial_leave_files(struct trial *trial)
{
    if (trial->joined != NULL && trial->joined->holder != NULL
        && !trial->joined->let_go) {
        trial->joined->let_go = true;
        vec_push(&trial->sweep->stopping.let_go,
                 ((struct left_files){ trial_holder(trial), trial->number }));
    }
}

void trial_end_standby(struct trial *trial)
{
    standby_set(&trial->sweep->stopping.standby, trial->number, -1);
    trial_leave_files(trial);
    trial_drop_curve(trial);
    joined_destroy(mem_take(&trial->joined));
}

void sweep_end_standby(struct sweep *sweep)
{
    struct standby *standby = &sweep->stopping.standby;
    for (uint32_t i = 0; i < standby->rungs.len && standby->len > 0; i++) {
        if (standby_rung(standby, i) >= 0) {
            trial_end_standby(sweep->trials.ptr[i]);
        }
    }
    for (size_t i = 0; i < sweep->trials.len;
         i++) { /* told to stop by the rule before */
        if (sweep->trials.ptr[i]->live != NULL) {
            sweep->trials.ptr[i]->live->stop_rung = -1;
        }
    }
}

/* ---- who may go on ---- */

/* Trials that can reach a rung in the end: those that the budget counts, and those that
 * it does not. More can fail yet; then a trial begins anew that was given up too soon.
 */
static uint64_t most_at_rungs(const struct sweep *sweep)
{
    uint64_t budget = sweep->spec->budget.trials;
    uint64_t beside =
        (uint64_t)(sweep->spec->budget.count_failed ? 0 : sweep->counts[TRIAL_FAILED])
        + sweep->counts[TRIAL_CANCELLED];
    return budget > 0 ? budget + beside : 0;
}

bool trial_fits_sweep(const struct trial *trial)
{
    return trial->attempts < ATTEMPTS_MAX
           && same_needs(&trial->revision->runs_as->spec->run.resources,
                         &trial->sweep->spec->run.resources);
}

/* Where more is done and runs than the budget has, because it was lowered or because
 * the user asked for trials again, nothing is begun any more. */
static bool may_go_on(const struct sweep *sweep, const struct trial *trial)
{
    uint32_t begun =
        sweep_spent(sweep, &sweep->spec->budget) + sweep->counts[TRIAL_RUNNING];
    uint32_t budget = sweep->spec->budget.trials;
    return (budget == 0 || begun <= budget) && trial->outside == 0
           && trial_fits_sweep(trial);
}

static void
keep_eligible(const struct sweep *sweep, struct promotions *found, size_t max)
{
    size_t kept = 0;
    for (size_t i = 0; i < found->now.len && kept < max; i++) {
        if (may_go_on(sweep, sweep->trials.ptr[found->now.ptr[i].trial])) {
            found->now.ptr[kept++] = found->now.ptr[i];
        }
    }
    found->now.len = kept;
}

static bool is_idle_without_result(const struct sweep *sweep)
{
    return sweep->stopping.standby.len > 0 && sweep->stopping.finished.len == 0
           && sweep->counts[TRIAL_QUEUED] == 0 && sweep->counts[TRIAL_RUNNING] == 0;
}

static bool has_started_last_trial(const struct sweep *sweep)
{
    return sweep_budget_left(sweep) == 0
           || (sweep_is_exhausted(sweep) && sweep_enqueued_left(sweep) == 0)
           || improve_has_ended(&sweep->improved, sweep_compared(sweep),
                                &sweep->spec->budget.patience);
}

const struct promotions *sweep_promotions(const struct sweep *sweep)
{
    struct promotion_cache *cache = sweep->stopping.promotions;
    struct promotions *found = &cache->found;
    if (!cache->old) {
        return found;
    }
    cache->old = false;
    if (sweep->spec->population != NULL) {
        population_promotions(sweep, found);
        return found;
    }
    struct prune_view view = sweep_view(sweep);
    view.rule = promoting_rule(&sweep->spec->stop);
    promotions_find(&view, &sweep->stopping.standby, most_at_rungs(sweep), found);
    keep_eligible(sweep, found, SIZE_MAX);
    if (found->now.len == 0 && is_idle_without_result(sweep)) {
        promotions_find_all(&view, &sweep->stopping.standby, found);
        keep_eligible(sweep, found, 1);
    }
    return found;
}

bool sweep_goes_on(const struct sweep *sweep)
{
    if (sweep->stopping.standby.len == 0 || sweep_promotions(sweep)->now.len == 0) {
        return false;
    }
    /* A trial without a place is the last resort. This is not part of sweep_promotions,
     * because a replay does not know when the sampler was exhausted. */
    return sweep_promotions(sweep)->now.ptr[0].pass.places > 0
           || has_started_last_trial(sweep);
}

void sweep_promotions_changed(struct sweep *sweep)
{
    struct stopping *stopping = &sweep->stopping;
    if (stopping->promotions == NULL && stopping->standby.len > 0) {
        stopping->promotions = mem_alloc(sizeof *stopping->promotions);
    }
    if (stopping->promotions != NULL) {
        stopping->promotions->old = true;
    }
}

/* ---- where ---- */

/* Nothing goes on at the agent that has the files, and that will not change soon. After
 * a restart nobody has been heard, so all get a lease. */
static bool
is_gone(struct engine *engine, const struct agent *agent, const struct sweep *sweep)
{
    const struct resources *need = &sweep->spec->run.resources;
    struct mono heard =
        mono_before(agent->seen, engine->began) ? engine->began : agent->seen;
    struct mono until = mono_add_ms(heard, engine->lease_ms);
    if (agent->peer != 0) {
        return agent->quarantined || agent_lacks(engine, agent, sweep) != NULL
               || !agent_is_eligible(agent, sweep)
               || (!agent->leaving && !agent_could(agent, need));
    }
    if (mono_before(engine->now, until)) {
        engine_wait(engine, until);
        return false;
    }
    return true;
}

struct trial *engine_next_promotion(struct engine *engine,
                                    const struct sweep *sweep,
                                    struct agent *anywhere,
                                    struct agent **agent_out)
{
    if (!sweep_goes_on(sweep)
        || !same_needs(&sweep->spec->run.resources, sweep_next_needs(sweep))) {
        return NULL;
    }
    const struct promotions *found = sweep_promotions(sweep);
    for (size_t i = 0; i < found->now.len; i++) {
        struct trial *trial = sweep->trials.ptr[found->now.ptr[i].trial];
        struct agent *holder = trial_holder(trial);
        bool at_home = holder != NULL && agent_room(engine, holder, sweep) > 0;
        if (at_home || holder == NULL || is_gone(engine, holder, sweep)) {
            *agent_out = at_home ? holder : anywhere;
            return trial;
        }
    }
    return NULL;
}

bool trial_is_promotable(const struct trial *trial)
{
    const struct promotions *found =
        trial->sweep->stopping.standby.len > 0 ? sweep_promotions(trial->sweep) : NULL;
    for (size_t i = 0; found != NULL && i < found->now.len; i++) {
        if (found->now.ptr[i].trial == trial->number) {
            return true;
        }
    }
    return false;
}

/* What a value at that rung must be now. */
static struct prune_pass pass_at(const struct sweep *sweep, int32_t rung)
{
    struct prune_pass passes[PRUNE_RUNGS_MAX];
    struct prune_view view = sweep_view(sweep);
    view.rule = promoting_rule(&sweep->spec->stop);
    size_t len =
        view.rule->ops->passes(&view, most_at_rungs(sweep), passes, PRUNE_RUNGS_MAX);
    size_t i = 0;
    while (i < len && passes[i].key.number != rung) {
        i++;
    }
    ASSERT(i < len);
    return passes[i];
}

void standby_print(const struct trial *trial, struct strbuf *out)
{
    const struct sweep *sweep = trial->sweep;
    int32_t rung = standby_rung(&sweep->stopping.standby, trial->number);
    char least[NUM_TEXT_SIZE];
    if (sweep_goes_on(sweep) && trial_is_promotable(trial)) {
        strbuf_adds(out, "it resumes from its checkpoint as soon as a slot is free: ");
        IGNORE_ERR(trial_promotion(trial, out).rule == NULL, "the words are wanted");
        return;
    }
    if (sweep->spec->population != NULL) {
        strbuf_addf(out,
                    "it waits at step %lld for the other members of the population",
                    (long long)trial->member->last.step);
        return;
    }
    struct prune_pass pass = pass_at(sweep, rung);
    strbuf_addf(out,
                "it resumes from its checkpoint if it becomes one of the best at rung "
                "%d: currently %u of %u qualify",
                rung, pass.places, pass.reached);
    if (pass.places > 0) {
        num_format_f64_about(sweep->spec->stop_goal == GOAL_MAX ? -pass.now : pass.now,
                             least);
        strbuf_addf(out, ", with %s %s or better", sweep->spec->stop_metric, least);
    }
}

struct rec_verdict trial_promotion(const struct trial *trial, struct strbuf *why)
{
    const struct sweep *sweep = trial->sweep;
    struct prune_view view = sweep_view(sweep);
    const struct promotions *found = sweep_promotions(sweep);
    size_t i = 0;
    while (i < found->now.len && found->now.ptr[i].trial != trial->number) {
        i++;
    }
    ASSERT(i < found->now.len);
    view.rule = promoting_rule(&sweep->spec->stop);
    struct rec_verdict reason = promotion_reason(&view, &found->now.ptr[i]);
    if (sweep->spec->population != NULL) {
        strbuf_addf(why, "pbt: continues after step %lld", (long long)reason.step);
    } else {
        promotion_print(&found->now.ptr[i], &reason, sweep->spec->stop_metric, why);
    }
    return reason;
}

/* ---- files that nobody needs ---- */

static void send_drop(const struct agent *agent,
                      const struct sweep *sweep,
                      const uint32_t *trials,
                      size_t len,
                      struct effects *effects)
{
    for (size_t from = 0; from < len; from += DROP_TRIALS_MAX) {
        size_t n = MIN_OF(len - from, DROP_TRIALS_MAX);
        struct message message = {
            .kind = TO_AGENT_DROP,
            .as.drop = { .sweep = sweep->key,
                         .sweep_id = sweep->run_id,
                         .directory = sweep->directory,
                         .path = sweep->spec->run.checkpoint_path,
                         .trials = mem_dup(trials + from, n * sizeof *trials),
                         .len = n },
        };
        engine_send(effects, agent->peer, message);
    }
}

/* The agent's, and those that every agent sees. What is left over is asked about when
 * its agent says hello. */
static void
tell_agent(struct sweep *sweep, struct agent *agent, struct effects *effects)
{
    struct stopping *stopping = &sweep->stopping;
    AUTO_VEC VEC(uint32_t) trials = {};
    size_t kept = 0;
    for (size_t i = 0; i < stopping->let_go.len; i++) {
        struct left_files files = stopping->let_go.ptr[i];
        if (files.agent == NULL || files.agent == agent) {
            vec_push(&trials, files.trial);
        } else {
            stopping->let_go.ptr[kept++] = files;
        }
    }
    stopping->let_go.len = kept;
    send_drop(agent, sweep, trials.ptr, trials.len, effects);
}

void engine_let_go(struct engine *engine, struct sweep *sweep, struct effects *effects)
{
    struct stopping *stopping = &sweep->stopping;
    size_t pos = 0;
    void *item = NULL;
    if (stopping->standby.len > 0) {
        const struct promotions *found = sweep_promotions(sweep);
        for (size_t i = 0; i < found->never.len; i++) {
            struct trial *trial = sweep->trials.ptr[found->never.ptr[i]];
            if (!trial_is_promotable(trial)) { /* as the last resort */
                trial_leave_files(trial);
            }
        }
    }
    while (stopping->let_go.len > 0
           && map_u64_next(&engine->peers, &pos, NULL, &item)) {
        if (agent_serves_owner(item, sweep)) {
            tell_agent(sweep, item, effects); /* any of these can remove shared files */
            break;
        }
    }
    while (item != NULL && stopping->let_go.len > 0) {
        struct agent *holder = stopping->let_go.ptr[stopping->let_go.len - 1].agent;
        if (holder != NULL && holder->peer != 0) {
            tell_agent(sweep, holder, effects);
        } else {
            stopping->let_go.len--;
        }
    }
    vec_reset(&stopping->let_go);
}

void engine_on_kept(struct engine *engine,
                    const struct event *event,
                    struct effects *effects)
{
    const struct msg_kept *kept = &event->as.kept;
    const struct agent *agent = engine_heard(engine, event, effects);
    const struct sweep *sweep = engine_sweep_by_run(engine, kept->sweep_id);
    AUTO_VEC VEC(uint32_t) over = {};
    for (size_t i = 0; agent != NULL && sweep != NULL && i < kept->len; i++) {
        const struct trial *trial = sweep_trial(sweep, kept->trials[i]);
        if (trial != NULL && agent_serves_owner(agent, sweep)
            && checkpoint_is_over(trial, agent)) {
            vec_push(&over, kept->trials[i]);
        }
    }
    if (over.len > 0) {
        send_drop(agent, sweep, over.ptr, over.len, effects);
    }
}
