/* SPDX-License-Identifier: Apache-2.0 */
/* simulate.c – recorded learning curves replayed through a rule.
 * Owns the virtual clock and the slots of one replay. Knows the contract of rules, and
 * shows a rule no more than a live sweep would. Does not know any rule or file. */
#include "pruners/simulate.h"

#include <math.h>
#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "core/forecast_row.h"
#include "core/promote.h"
#include "core/spec/space.h"
#include "pruners/internal.h"

void sim_curve_fini(struct sim_curve *curve)
{
    curve_fini(&curve->curve);
    mem_free(curve->seconds);
    mem_free(curve->x);
    *curve = (struct sim_curve){};
}

double sim_objective(const struct curve *curve, enum objective_read read, bool maximize)
{
    if (objective_read_window(read) == 0) { /* the curve holds losses */
        bool best = read == READ_BEST || read == (maximize ? READ_MAX : READ_MIN);
        read = best ? READ_MIN : READ_MAX;
    }
    return reduce_curve(curve->losses, curve->len, read);
}

/* A trial that runs, or was stopped and may go on. */
struct slot {
    const struct sim_curve *record; /* NULL: free */
    uint32_t trial;
    size_t reported; /* reports so far … */
    size_t counted;  /* … whose steps are in the outcome */
    double began;    /* seconds */
    double due;      /* its next report */
    double forecast; /* by which it was stopped; NaN: none */
};

struct replay {
    const struct sim_request *request;
    const struct sim_source *source;
    struct sim_search *search; /* NULL: no sampler chooses */
    uint32_t next;             /* trial to start */
    double now;
    struct slot *slots;
    const struct curve **finished;
    uint32_t *finished_trials;
    double *finished_losses;
    size_t finished_len;
    struct rung_table rungs;
    const struct stop_rule *promoting; /* NULL: who is stopped never goes on */
    struct standby standby;
    struct promotions promotions;
    struct slot *left; /* by trial: how it was when it was stopped */
    struct sim_outcome *outcome;
};

/* Steps of the trial up to this report. Counted from 0, the first costs one too. */
static double steps_to(const struct curve *curve, size_t report)
{
    return (double)curve->steps[report] + (curve->steps[0] == 0 ? 1 : 0);
}

static double seconds_to(const struct sim_curve *record, size_t report)
{
    return record->seconds != NULL ? record->seconds[report]
                                   : steps_to(&record->curve, report);
}

static bool point_of(const void *ctx, uint32_t trial, double *x_out)
{
    const struct sim_search *search = ctx;
    if (search != NULL) {
        memcpy(x_out, sim_search_point(search, trial),
               search->history.dims * sizeof *x_out);
    }
    return true;
}

/* What the rules see of the sweep. */
static struct prune_view view_of(const struct replay *replay)
{
    const struct stop_rules *rules = replay->request->rules;
    static const struct space no_parameters = { .len = 0 };
    const struct sim_sampler *sampler = replay->request->sampler;
    const struct space *space = sampler != NULL ? sampler->space : &no_parameters;
    return (struct prune_view){ .rules = rules->rules,
                                .rule = rules->rules,
                                .sweep = "simulated",
                                .maximize = replay->request->maximize,
                                .finished = replay->finished,
                                .finished_trials = replay->finished_trials,
                                .finished_losses = replay->finished_losses,
                                .finished_len = replay->finished_len,
                                .rungs = &replay->rungs,
                                .space = space,
                                .sampler_learns =
                                    sampler != NULL && sampler->ops->learns,
                                .point_of = point_of,
                                .points = replay->search };
}

static bool would_end_unfinished(const struct replay *replay)
{
    for (uint32_t i = 0; i < replay->request->parallel; i++) {
        if (replay->slots[i].record != NULL) {
            return false;
        }
    }
    return replay->finished_len == 0 && replay->next == replay->outcome->trials;
}

/* Lets the best stopped trial that may go on do so, after its last report. */
static bool go_on(struct replay *replay, struct slot *slot)
{
    struct prune_view view = view_of(replay);
    if (replay->standby.len == 0) {
        return false;
    }
    view.rule = replay->promoting;
    promotions_find(&view, &replay->standby, replay->outcome->trials,
                    &replay->promotions);
    if (replay->promotions.now.len == 0 && would_end_unfinished(replay)) {
        promotions_find_all(&view, &replay->standby, &replay->promotions);
    }
    if (replay->promotions.now.len == 0) {
        return false;
    }
    uint32_t trial = replay->promotions.now.ptr[0].trial;
    *slot = replay->left[trial];
    slot->began = replay->now - seconds_to(slot->record, slot->reported - 1);
    slot->due = slot->began + seconds_to(slot->record, slot->reported);
    standby_set(&replay->standby, trial, -1);
    replay->outcome->stopped--;
    return true;
}

static const struct sim_curve *next_training(struct replay *replay)
{
    const struct sim_source *source = replay->source;
    struct sim_search *search = replay->search;
    if (search == NULL) {
        return source->start(source->ctx, replay->next, NULL);
    }
    AUTO_FREE double *x = mem_alloc_array(search->sampler->space->len, sizeof *x);
    bool found = sim_search_suggest(search, x);
    const struct sim_curve *record =
        source->start(source->ctx, replay->next, found ? x : NULL);
    if (record != NULL) {
        sim_search_start(search, record->x);
    }
    return record;
}

static void start_next(struct replay *replay, struct slot *slot)
{
    *slot = (struct slot){ .record = NULL };
    if (go_on(replay, slot) || replay->next == replay->outcome->trials) {
        return;
    }
    slot->record = next_training(replay);
    if (slot->record == NULL) {
        replay->outcome->trials = replay->next;
        return;
    }
    slot->trial = replay->next++;
    slot->began = replay->now;
    slot->due = slot->began + seconds_to(slot->record, 0);
}

/* The slot whose report comes next; NULL: all are free. */
static struct slot *next_slot(const struct replay *replay)
{
    struct slot *next = NULL;
    for (uint32_t i = 0; i < replay->request->parallel; i++) {
        struct slot *slot = &replay->slots[i];
        if (slot->record == NULL) {
            continue;
        }
        if (next == NULL || slot->due < next->due
            || (slot->due <= next->due && slot->trial < next->trial)) {
            next = slot;
        }
    }
    return next;
}

/* A trial stopped by the rule that lets trials go on may do so from that rung. */
static void stand_by(struct replay *replay,
                     const struct slot *slot,
                     const struct prune_verdict *verdict)
{
    const struct stop_rule *rule = replay->promoting;
    if (rule != NULL && verdict->rung >= 0
        && strcmp(verdict->rule, rule->ops->name) == 0) {
        replay->left[slot->trial] = *slot;
        replay->left[slot->trial].counted = slot->reported;
        standby_set(&replay->standby, slot->trial, verdict->rung);
    }
}

/* Asks the rule after the slot's newest report and records what it wants recorded. */
static bool is_stopped(struct replay *replay, struct slot *slot)
{
    struct curve own = slot->record->curve; /* as far as it is known */
    struct prune_view view = view_of(replay);
    struct prune_verdict verdict;
    own.len = slot->reported;
    view.trial = slot->trial;
    view.own = &own;
    view.length = own.steps[slot->record->curve.len - 1];
    view.newest = own.steps[own.len - 1];
    if (replay->request->rules->len == 0) {
        return false;
    }
    pruner_judge(&view, &verdict);
    for (size_t i = 0; i < verdict.reached_len; i++) {
        struct rung_entry entry = { .trial = slot->trial,
                                    .loss = verdict.reached[i].loss };
        rung_table_add(&replay->rungs, verdict.reached[i].key, entry);
    }
    if (verdict.stop && own.len < slot->record->curve.len) {
        stand_by(replay, slot, &verdict);
    }
    slot->forecast = verdict.has_forecast ? verdict.forecast : (double)NAN;
    return verdict.stop;
}

/* Tells the sampler. */
static void learn(struct replay *replay, const struct slot *slot, bool ended)
{
    struct curve own = slot->record->curve;
    own.len = slot->reported;
    double loss =
        ended ? slot->record->objective
              : sim_objective(&own, replay->request->read, replay->request->maximize);
    struct history_row row = { .trial = slot->trial,
                               .state = !ended        ? TRIAL_PRUNED
                                        : isnan(loss) ? TRIAL_FAILED
                                                      : TRIAL_FINISHED,
                               .loss = loss,
                               .step = own.steps[own.len - 1] };
    if (!ended && !isnan(slot->forecast)) {
        const struct sim_request *request = replay->request;
        enum objective_read best = request->maximize ? READ_MAX : READ_MIN;
        forecast_row_set(&row, slot->forecast,
                         request->read == READ_BEST || request->read == best);
    }
    if (replay->search != NULL) {
        sim_search_learn(replay->search, row);
    }
}

static void finish(struct replay *replay, const struct slot *slot)
{
    double loss = slot->record->objective;
    size_t at = replay->finished_len;
    if (isnan(loss)) { /* such a trial fails */
        return;
    }
    replay->finished[at] = &slot->record->curve;
    replay->finished_trials[at] = slot->trial;
    replay->finished_losses[at] = loss;
    replay->finished_len++;
    if (replay->source->finish != NULL) {
        replay->source->finish(replay->source->ctx, slot->trial, replay->now);
    }
    if (!(replay->outcome->best <= loss)) {
        replay->outcome->best = loss;
    }
}

/* Any report may let a stopped trial go on. */
static void fill(struct replay *replay)
{
    for (uint32_t i = 0; i < replay->request->parallel; i++) {
        if (replay->slots[i].record == NULL) {
            start_next(replay, &replay->slots[i]);
        }
    }
}

static void report(struct replay *replay, struct slot *slot)
{
    const struct curve *curve = &slot->record->curve;
    replay->now = slot->due;
    slot->reported++;
    bool ended = slot->reported == curve->len;
    bool stopped = is_stopped(replay, slot) && !ended; /* its end comes first */
    if (!ended && !stopped) {
        slot->due = slot->began + seconds_to(slot->record, slot->reported);
        return;
    }
    replay->outcome->steps += steps_to(curve, slot->reported - 1);
    replay->outcome->steps -=
        slot->counted > 0 ? steps_to(curve, slot->counted - 1) : 0;
    replay->outcome->stopped += stopped ? 1u : 0u;
    learn(replay, slot, ended);
    if (ended) {
        finish(replay, slot);
    }
    slot->record = NULL;
}

/* Runs all trials; fills in best, steps, seconds and stopped. */
static void run(const struct sim_request *request,
                const struct sim_source *source,
                struct sim_search *search,
                struct sim_outcome *outcome)
{
    uint32_t trials = outcome->trials;
    AUTO_FREE struct slot *slots = mem_alloc_array(request->parallel, sizeof *slots);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    AUTO_FREE const struct curve **finished = mem_alloc_array(trials, sizeof *finished);
    AUTO_FREE uint32_t *numbers = mem_alloc_array(trials, sizeof *numbers);
    AUTO_FREE double *losses = mem_alloc_array(trials, sizeof *losses);
    AUTO_FREE struct slot *left = mem_alloc_array(trials, sizeof *left);
    struct replay replay = { .request = request,
                             .source = source,
                             .search = search,
                             .slots = slots,
                             .finished = finished,
                             .finished_trials = numbers,
                             .finished_losses = losses,
                             .promoting = promoting_rule(request->rules),
                             .left = left,
                             .outcome = outcome };
    outcome->best = (double)NAN;
    fill(&replay);
    for (struct slot *slot = NULL; (slot = next_slot(&replay)) != NULL;) {
        if (source->seconds > 0 && slot->due > source->seconds) {
            break;
        }
        report(&replay, slot);
        fill(&replay);
    }
    outcome->seconds = replay.now;
    rung_table_fini(&replay.rungs);
    standby_fini(&replay.standby);
    promotions_fini(&replay.promotions);
}

void simulate_source(const struct sim_request *request,
                     const struct sim_source *source,
                     struct sim_outcome *outcome_out)
{
    struct sim_search search;
    ASSERT(request->parallel > 0);
    *outcome_out = (struct sim_outcome){ .trials = request->trials };
    if (request->sampler == NULL) {
        run(request, source, NULL, outcome_out);
        return;
    }
    sim_search_init(&search, request->sampler, request->seed);
    run(request, source, &search, outcome_out);
    sim_search_fini(&search);
}

static const struct sim_curve *start_from_table(void *ctx, uint32_t, const double *x)
{
    struct sim_table *table = ctx;
    return sim_table_take(table, x);
}

static struct sim_outcome run_table(struct sim_request request,
                                    const struct stop_rules *rules)
{
    struct sim_table table;
    struct sim_outcome outcome;
    const struct sim_source source = { .start = start_from_table, .ctx = &table };
    request.rules = rules;
    if (request.trials > request.curves_len) {
        request.trials = (uint32_t)request.curves_len;
    }
    sim_table_init(&table, &request);
    simulate_source(&request, &source, &outcome);
    sim_table_fini(&table);
    return outcome;
}

void simulate_run(const struct sim_request *request, struct sim_outcome *outcome_out)
{
    static const struct stop_rules nothing = { .len = 0 };
    struct sim_outcome full =
        request->full != NULL ? *request->full : run_table(*request, &nothing);
    *outcome_out = run_table(*request, request->rules);
    outcome_out->best_full = full.best;
    outcome_out->steps_full = full.steps;
    outcome_out->seconds_full = full.seconds;
}

double sim_outcome_gap(const struct sim_outcome *outcome)
{
    double worse = outcome->best - outcome->best_full;
    if (isnan(outcome->best)) {
        return isnan(outcome->best_full) ? 0 : HUGE_VAL;
    }
    return worse > 0 ? worse / fabs(outcome->best_full) : 0;
}
