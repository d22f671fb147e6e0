/* SPDX-License-Identifier: Apache-2.0 */
/* replay_stop.c – every rung and every stop made again from the records.
 *
 * Owns the verdict that the next records must agree with, and how far each trial's
 * curve was brought. Knows the engine's books of early stopping. Does not know rules,
 * nor where points are kept.
 *
 * A verdict is asked for at the step of the first record that it should have led to,
 * with the curve up to there and the rungs as they are. So a rule without rungs that
 * said nothing is not asked; a trial of it that ended pruned without a stop is told.
 * What agents decided while the coordinator was away is taken as it is.
 */
#include "coordinator/engine/replay/replay_stop.h"

#include <math.h>
#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/strbuf.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/apply/lost_attempt.h"
#include "coordinator/engine/engine_state.h"
#include "coordinator/engine/trials/trials.h"
#include "core/cause.h"
#include "core/entry.h"

#define NOTHING "nothing"

void replay_stop_fini(struct replay_stop *stop)
{
    vec_fini(&stop->fed);
    vec_fini(&stop->got.steps);
    vec_fini(&stop->got.values);
}

/* ---- in words ---- */

static double reported(const struct sweep_spec *spec, double loss)
{
    return spec->stop_goal == GOAL_MAX ? -loss : loss;
}

static void put_number(double value, struct strbuf *out)
{
    char text[NUM_TEXT_SIZE];
    num_format_f64(value, text);
    strbuf_adds(out, text);
}

/* "rung 1 at step 9, value 0.5", "rung 1 of bracket 2 of rule 3 at …" */
static void put_rung(const struct rec_rung *rung, struct strbuf *out)
{
    strbuf_addf(out, "rung %u", rung->key.number);
    if (rung->key.bracket != 0) {
        strbuf_addf(out, " of bracket %u", rung->key.bracket);
    }
    if (rung->key.leaf != 0) {
        strbuf_addf(out, " of pruner %u", rung->key.leaf);
    }
    strbuf_addf(out, " at step %lld, value ", (long long)rung->step);
    put_number(rung->value, out);
}

/* "asha at rung 1, step 9, value 0.5, threshold 0.7, compared 12" */
static void put_stop(const struct rec_verdict *said, struct strbuf *out)
{
    strbuf_adds(out, said->rule != NULL ? said->rule : "no pruner");
    if (said->rung >= 0) {
        strbuf_addf(out, " at rung %d", said->rung);
    }
    strbuf_addf(out, ", step %lld, value ", (long long)said->step);
    put_number(said->value, out);
    strbuf_adds(out, ", threshold ");
    put_number(said->threshold, out);
    strbuf_addf(out, ", compared %u", said->compared);
}

static void put_record(const struct record *record, struct strbuf *out)
{
    if (record->kind == REC_RUNG) {
        put_rung(&record->as.rung, out);
    } else {
        put_stop(&record->as.stop_requested.verdict, out);
    }
}

static enum replay_subject subject_of(const struct record *record)
{
    return record->kind == REC_RUNG             ? REPLAY_RUNG
           : record->kind == REC_STOP_REQUESTED ? REPLAY_STOP
                                                : REPLAY_PROMOTION;
}

static void tell(const struct replay_stop *stop,
                 const struct record *of,
                 const char *stored,
                 const char *derived)
{
    struct replay_difference found = { .subject = subject_of(of),
                                       .key = of->key,
                                       .kind = of->kind,
                                       .stored = stored,
                                       .derived = derived };
    stop->fn(stop->ctx, &found);
}

/* The record is there, and this is why it should not be. */
static void tell_surplus(const struct replay_stop *stop,
                         const struct record *record,
                         const char *why)
{
    AUTO_STRBUF struct strbuf stored = STRBUF_INIT(CAUSE_BYTES_MAX);
    put_record(record, &stored);
    tell(stop, record, strbuf_cstr(&stored), why);
}

/* ---- the verdict as records ---- */

/* The stop of an overrun has no rule. */
static bool is_of_rule(const struct record *record)
{
    const struct rec_stop_requested *stop = &record->as.stop_requested;
    return record->kind == REC_RUNG
           || (record->kind == REC_STOP_REQUESTED && stop->reason == STOP_PRUNED
               && (stop->by_agent || stop->verdict.rule != NULL));
}

/* The verdict's entry `stop->next` as it should be stored. */
static struct record expected(const struct replay_stop *stop,
                              const struct engine *engine)
{
    const struct prune_verdict *verdict = &stop->verdict;
    const struct sweep_spec *spec = engine_sweep(engine, stop->key.sweep)->spec;
    struct record record = { .kind = REC_RUNG, .key = stop->key };
    if (stop->next < verdict->reached_len) {
        const struct prune_rung *reached = &verdict->reached[stop->next];
        record.as.rung = (struct rec_rung){ .key = reached->key,
                                            .step = verdict->step,
                                            .value = reported(spec, reached->loss) };
        return record;
    }
    record.kind = REC_STOP_REQUESTED;
    record.as.stop_requested = (struct rec_stop_requested){
        .reason = STOP_PRUNED,
        .verdict = verdict_recorded(spec, verdict),
    };
    return record;
}

/* The same bits, or both not a number: a store keeps no kinds of those. */
static bool same_number(double a, double b)
{
    /* Bits are meant. NOLINTNEXTLINE(bugprone-suspicious-memory-comparison) */
    return (isnan(a) && isnan(b)) || memcmp(&a, &b, sizeof a) == 0;
}

static bool same_rung(const struct rec_rung *a, const struct rec_rung *b)
{
    return a->key.leaf == b->key.leaf && a->key.bracket == b->key.bracket
           && a->key.number == b->key.number && a->step == b->step
           && same_number(a->value, b->value);
}

static bool same_stop(const struct rec_verdict *a, const struct rec_verdict *b)
{
    return a->rule != NULL && strcmp(a->rule, b->rule) == 0 && a->rung == b->rung
           && a->step == b->step && a->compared == b->compared
           && same_number(a->value, b->value) && same_number(a->threshold, b->threshold)
           && a->has_forecast == b->has_forecast
           && (!a->has_forecast || same_number(a->forecast, b->forecast));
}

static void step_on(struct replay_stop *stop)
{
    const struct prune_verdict *verdict = &stop->verdict;
    stop->next++;
    stop->waiting = stop->next < verdict->reached_len + (verdict->stop ? 1 : 0);
}

static void tell_missing(struct replay_stop *stop, const struct engine *engine)
{
    AUTO_STRBUF struct strbuf derived = STRBUF_INIT(CAUSE_BYTES_MAX);
    struct record missing = expected(stop, engine);
    put_record(&missing, &derived);
    if (missing.kind == REC_STOP_REQUESTED) {
        stop->derived++;
        stop->stop_missed = stop->key.trial + 1;
    }
    tell(stop, &missing, NOTHING, strbuf_cstr(&derived));
    step_on(stop);
}

static void compare(struct replay_stop *stop,
                    const struct engine *engine,
                    const struct record *record)
{
    struct record want = expected(stop, engine);
    bool rung = want.kind == REC_RUNG;
    bool same = rung ? same_rung(&record->as.rung, &want.as.rung)
                     : same_stop(&record->as.stop_requested.verdict,
                                 &want.as.stop_requested.verdict);
    if (!same) {
        AUTO_STRBUF struct strbuf derived = STRBUF_INIT(CAUSE_BYTES_MAX);
        put_record(&want, &derived);
        tell_surplus(stop, record, strbuf_cstr(&derived));
    }
    stop->derived += rung ? 0 : 1;
    step_on(stop);
}

/* ---- asking ---- */

static struct replay_fed *fed_of(struct replay_stop *stop, struct attempt_key key)
{
    while (stop->fed.len <= key.trial) {
        vec_push(&stop->fed, ((struct replay_fed){}));
    }
    struct replay_fed *fed = &stop->fed.ptr[key.trial];
    if (fed->attempt != key.attempt) {
        *fed = (struct replay_fed){ .attempt = key.attempt };
    }
    return fed;
}

static void
get_points(struct replay_stop *stop, struct replay_ask *ask, const char *metric)
{
    ask->metric = metric;
    vec_reset(&stop->got.steps);
    vec_reset(&stop->got.values);
    stop->points(stop->points_ctx, ask, &stop->got);
}

/* What else the trial is judged by, see is_spared in engine_stop.c. */
static void
feed_results(struct replay_stop *stop, struct trial *trial, struct replay_ask *ask)
{
    const struct sweep_spec *gathers = trial->sweep->gathers->spec;
    for (size_t i = 0; results_len(gathers) > 1 && i < results_len(gathers); i++) {
        get_points(stop, ask, results_at(gathers, i)->metric);
        for (size_t k = 0; k < stop->got.steps.len; k++) {
            attempt_see(trial->live, i,
                        (struct report_point){ stop->got.steps.ptr[k],
                                               .value = stop->got.values.ptr[k] });
        }
    }
}

/* Adds what the live attempt had reported when the record was made. */
static void
feed(struct replay_stop *stop, struct trial *trial, const struct record *record)
{
    const struct sweep_spec *spec = trial->sweep->spec;
    struct replay_fed *fed = fed_of(stop, record->key);
    struct replay_ask ask = { .key = record->key,
                              .run_key = trial->run_key,
                              .behind = fed->seq,
                              .upto = entries_in_time(trial->live, record) };
    if (stop->points == NULL || !sweep_spec_stops(spec) || ask.upto <= ask.behind) {
        return;
    }
    fed->seq = ask.upto;
    feed_results(stop, trial, &ask);
    get_points(stop, &ask, spec->stop_metric);
    AUTO_FREE uint32_t *name = mem_alloc_array(stop->got.steps.len, sizeof *name);
    struct rec_points points = { .len = stop->got.steps.len,
                                 .names = &ask.metric,
                                 .names_len = 1,
                                 .name = name,
                                 .step = stop->got.steps.ptr,
                                 .value = stop->got.values.ptr };
    trial_add_points(trial, &points);
}

/* False: the trial reported nothing at that step. */
static bool find_step(const struct trial *trial, int64_t step, size_t *at_out)
{
    const struct curve *curve = trial->curve;
    if (curve == NULL || trial->curve_old) {
        return false;
    }
    for (size_t i = 0; i < curve->len; i++) {
        if (curve->steps[i] == step) {
            *at_out = i;
            return true;
        }
    }
    return false;
}

/* The record is the first of a verdict. */
static void ask(struct replay_stop *stop,
                const struct engine *engine,
                const struct trial *trial,
                const struct record *record)
{
    bool rung = record->kind == REC_RUNG;
    int64_t step = rung ? record->as.rung.step : record->as.stop_requested.verdict.step;
    size_t at = 0;
    if (trial->live->stop == STOP_PRUNED) {
        tell_surplus(stop, record, "nothing, the trial was already being stopped");
        return;
    }
    if (!find_step(trial, step, &at)) {
        tell_surplus(stop, record, "nothing, no value was reported at that step");
        return;
    }
    bool judged = rung ? record->as.rung.by_agent : record->as.stop_requested.judged;
    stop->key = record->key;
    trial_verdict(trial, at, judged, &stop->verdict);
    stop->verdict.stop = verdict_requests_stop(trial->live, &stop->verdict);
    stop->next = 0;
    stop->waiting = stop->verdict.reached_len > 0 || stop->verdict.stop;
    if (!stop->waiting) {
        tell_surplus(stop, record, rung ? "no such rung" : "no stop");
        return;
    }
    while (stop->waiting && expected(stop, engine).kind != record->kind) {
        tell_missing(stop, engine);
    }
    if (stop->waiting) {
        compare(stop, engine, record);
    }
}

static bool is_withdrawal(const struct record *record)
{
    return record->kind == REC_STOP_REQUESTED
           && record->as.stop_requested.reason == STOP_NONE;
}

/* If the verdict that withdrew the advice passed rungs, it was derived for their
 * records, and would be another one now. */
static void check_withdrawal(struct replay_stop *stop,
                             const struct trial *trial,
                             const struct record *record)
{
    int64_t step = record->as.stop_requested.verdict.step;
    bool derived = attempt_key_eq(stop->key, record->key) && stop->verdict.step == step
                   && stop->verdict.reached_len > 0 && !stop->verdict.stop;
    size_t at = 0;
    if (derived || !find_step(trial, step, &at)) { /* an edit may drop the curve */
        return;
    }
    struct prune_verdict verdict;
    trial_verdict(trial, at, false, &verdict);
    if (!verdict_withdraws_advice(trial->live, &verdict)) {
        tell(stop, record, "advice withdrawn", "nothing, the advice stands");
    }
}

/* At a rung the value is that of the step; else it may be the best of some reports, and
 * an agent without room thins what it reports: it need not be stored. */
static bool
was_reported(const struct trial *trial, size_t at, const struct rec_verdict *said)
{
    ASSERT(trial->curve != NULL); /* the step was found in it */
    double newest = trial->curve->losses[at];
    double loss = reported(trial->sweep->spec, said->value);
    return same_number(loss, newest)
           || (said->rung < 0 && !(loss > newest)); /* newest: perhaps not a number */
}

/* It also stops a trial that only equals its threshold. */
static bool is_patience(const struct rec_verdict *said)
{
    return said->rule != NULL && strcmp(said->rule, "patience") == 0;
}

/* The agent's own stop is a fact: what limits it had been told is not stored. But the
 * trial must have had that value, and it must be worse; unless an edit changed what is
 * looked at, since when the trial has no curve. */
static void check_agents(struct replay_stop *stop,
                         const struct trial *trial,
                         const struct record *record)
{
    const struct rec_verdict *said = &record->as.stop_requested.verdict;
    const struct sweep_spec *spec = trial->sweep->spec;
    bool better = spec->stop_goal == GOAL_MAX ? said->value >= said->threshold
                                              : said->value <= said->threshold;
    if (said->rung < 0) { /* of fixed limits either side may be the wrong one */
        better = said->value == said->threshold && !is_patience(said);
    }
    size_t at = 0;
    stop->derived++;
    if (said->rule == NULL || (better && trial->curve != NULL)) {
        tell_surplus(stop, record, "no stop, its agent's limit was met");
    } else if (find_step(trial, said->step, &at) && !was_reported(trial, at, said)) {
        tell_surplus(stop, record, "another value at that step");
    }
}

/* ---- trials that go on ---- */

/* Which of those that may go on does depends on the agents that had room; why it may
 * does not. */
static void check_promotion(struct replay_stop *stop,
                            const struct trial *trial,
                            const struct record *record)
{
    const struct rec_verdict *said = &record->as.assigned.promotion;
    AUTO_STRBUF struct strbuf stored = STRBUF_INIT(CAUSE_BYTES_MAX);
    AUTO_STRBUF struct strbuf derived = STRBUF_INIT(CAUSE_BYTES_MAX);
    AUTO_STRBUF struct strbuf words = STRBUF_INIT(CAUSE_BYTES_MAX);
    struct rec_verdict want = { .rule = NULL };
    if (trial != NULL && trial_is_promotable(trial)) {
        want = trial_promotion(trial, &words);
    }
    stop->derived++;
    if (want.rule != NULL && same_stop(said, &want)) {
        return;
    }
    put_stop(said, &stored);
    if (want.rule != NULL) {
        put_stop(&want, &derived);
    } else {
        strbuf_adds(&derived, "nothing, the trial cannot be promoted");
    }
    tell(stop, record, strbuf_cstr(&stored), strbuf_cstr(&derived));
}

/* The sweep ends because all is done: nobody may go on. */
static void check_nobody_left(const struct replay_stop *stop,
                              const struct sweep *sweep,
                              const struct record *record)
{
    enum sweep_end end = record->as.sweep_state.end;
    bool done =
        end == SWEEP_END_TRIALS || end == SWEEP_END_TRIED || end == SWEEP_END_PATIENCE;
    if (done && sweep_goes_on(sweep)) {
        struct record missing = { .kind = REC_ASSIGNED, .key = record->key };
        missing.key.trial = sweep_promotions(sweep)->now.ptr[0].trial;
        tell(stop, &missing, NOTHING, "a promotion before the sweep finishes");
    }
}

/* A program ends pruned only after a stop or advice, or if it reports that state; a
 * study over ask-tell may end its trials so by itself. */
static void check_pruned(const struct replay_stop *stop,
                         const struct attempt *attempt,
                         const struct record *record)
{
    struct record missing = { .kind = REC_STOP_REQUESTED, .key = record->key };
    const struct rec_ended *ended = &record->as.ended;
    bool program = ended->max_rss_bytes != 0;
    bool has_reason = attempt->stop == STOP_PRUNED || attempt->advice.given
                      || ended->standby || cause_is(record->cause, CAUSE_SELF_PRUNED);
    if (ended->state == TRIAL_PRUNED && !has_reason && program
        && stop->stop_missed != record->key.trial + 1) {
        tell(stop, &missing, NOTHING, "a stop, because the trial was pruned");
    }
}

static bool is_by_agent(const struct record *record)
{
    return record->kind == REC_STOP_REQUESTED && record->as.stop_requested.by_agent;
}

static bool goes_on(const struct replay_stop *stop, const struct record *record)
{
    return is_of_rule(record) && record->key.trial == stop->key.trial
           && record->key.attempt == stop->key.attempt;
}

void replay_stop_record(struct replay_stop *stop,
                        struct engine *engine,
                        const struct record *record)
{
    while (stop->waiting) {
        bool mine = goes_on(stop, record);
        if (mine && expected(stop, engine).kind == record->kind) {
            compare(stop, engine, record);
            return;
        }
        tell_missing(stop, engine);
    }
    struct trial *trial = engine_trial(engine, record->key);
    struct attempt *live = trial != NULL ? trial->live : NULL;
    const struct sweep *sweep = engine_sweep(engine, record->key.sweep);
    if (record->kind == REC_ASSIGNED && record->as.assigned.promotion.rule != NULL) {
        check_promotion(stop, trial, record);
    } else if (record->kind == REC_SWEEP_STATE && sweep != NULL) {
        check_nobody_left(stop, sweep, record);
    }
    const struct lost_attempt *lost =
        trial != NULL && trial->of == NULL && record_revives_attempt(record)
            ? trial_lost_attempt(trial, record->key.attempt)
            : NULL;
    if (lost != NULL) { /* its curve comes back with what its end had fed to it */
        fed_of(stop, record->key)->seq = lost->attempt->seq;
    }
    if (live == NULL || live->number != record->key.attempt || trial->of != NULL) {
        return;
    }
    if (is_of_rule(record)) {
        feed(stop, trial, record);
        if (is_by_agent(record)) {
            check_agents(stop, trial, record);
        } else {
            ask(stop, engine, trial, record);
        }
    } else if (is_withdrawal(record)) {
        feed(stop, trial, record);
        check_withdrawal(stop, trial, record);
    } else if (record->kind == REC_POPULATION) {
        feed(stop, trial, record);
    } else if (record->kind == REC_ENDED) {
        feed(stop, trial, record);
        check_pruned(stop, live, record);
    }
}

void replay_stop_finish(struct replay_stop *stop, const struct engine *engine)
{
    while (stop->waiting) {
        tell_missing(stop, engine);
    }
}
