/* SPDX-License-Identifier: Apache-2.0 */
/* engine_suggest.c – asking a sweep's sampler, and making trials of its answers.
 * Owns what a suggestion may know: the rows of the history, the open trials, the points
 * that were tried. Knows trials by their states. Does not know when more are wanted
 * (sched.c), nor any algorithm.
 *
 * One request a sweep is out at a time. Its history stands still meanwhile, so that a
 * sampler may read it on another thread; and the number of rows it saw is stored with
 * each trial, so that the suggestion can be derived again.
 */
#include "coordinator/engine/schedule/schedule.h"

#include <math.h>
#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/strbuf.h"
#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/engine_sweep.h"
#include "coordinator/engine/trials/population.h"
#include "coordinator/engine/trials/trials.h"
#include "core/forecast_row.h"
#include "core/seed_tags.h"
#include "core/spec/command.h"
#include "core/spec/space_map.h"
#include "core/spec/spec_config.h"
#include "core/spec/spec_continue.h"

/* ---- what is known ---- */

/* The trial's point in the space of `known`; false when it is not one there. */
static bool
point_in(const struct knowledge *known, const struct trial *trial, double *x_out)
{
    const struct space *space = known->revision->spec->space;
    if (trial->revision == known->revision) {
        memcpy(x_out, trial->x, space->len * sizeof *x_out);
        return true;
    }
    return space_map_point(trial->revision->spec->space, space, trial->x, x_out);
}

/* The same for the point that its results belong to. */
static bool
used_point_in(const struct knowledge *known, const struct trial *trial, double *x_out)
{
    return trial->revision->spec->space->open
               ? trial_used_point(trial, known->revision->spec->space, x_out)
               : point_in(known, trial, x_out);
}

bool sweep_point_of(const void *ctx, uint32_t number, double *x_out)
{
    const struct sweep *sweep = ctx;
    const struct trial *trial = sweep->trials.ptr[number];
    const struct command_template *then = trial->revision->spec->command;
    const struct command_template *now = sweep->spec->command;
    if (then != now && (then == NULL || now == NULL || !command_eq(then, now))) {
        return false;
    }
    if (config_spec_base_differs(trial->revision->spec->config, sweep->spec->config)) {
        return false;
    }
    if (trial->state == TRIAL_FINISHED && sweep->spec->constraints_len > 0) {
        double results[RESULTS_MAX];
        trial_results(trial, results);
        if (results_missed(sweep->spec, results) > 0) {
            return false; /* it would set a bar that no allowed trial can reach */
        }
    }
    return used_point_in(sweep->known, trial, x_out);
}

/* A row whose point is none of the space says nothing but that its trial ended. */
static void forget(struct history_row *row, double *x, size_t width)
{
    row->loss = (double)NAN;
    row->step = 0;
    row->seconds = 0;
    for (size_t i = 0; i < width; i++) {
        x[i] = (double)NAN;
    }
}

/* What follows the point in a row: see struct history_more. */
static void put_more(const struct sweep_spec *spec, const double *results, double *more)
{
    size_t objectives = spec->more_len;
    for (size_t i = 0; i < objectives; i++) {
        more[i] = objective_loss(&spec->more[i], results[1 + i]);
    }
    for (size_t i = 0; i < spec->constraints_len; i++) {
        more[objectives + i] =
            constraint_missed(&spec->constraints[i], results[1 + objectives + i]);
    }
}

/* Adds a row; x is room for one. */
static void learn(struct knowledge *known,
                  const struct trial *trial,
                  enum trial_state state,
                  double *x)
{
    const struct sweep_spec *spec = known->revision->spec;
    struct history *history = &known->history;
    if (trial->excluded && trial_state_is_final(state)) {
        state = TRIAL_CANCELLED; /* nothing is known of its point */
    }
    if (state == TRIAL_FAILED && trial_ran_old_program(trial)) {
        state = TRIAL_CANCELLED; /* the cause may have been fixed */
    }
    bool counts =
        trial->has_value && (state == TRIAL_FINISHED || state == TRIAL_PRUNED);
    double results[RESULTS_MAX];
    struct history_row row = { .trial = trial->number,
                               .state = state,
                               .loss = (double)NAN,
                               .seconds = (double)trial->ran_ms / MS_PER_S };
    for (size_t i = history->dims; i < history->width; i++) {
        x[i] = (double)NAN;
    }
    if (counts) {
        row.loss = objective_loss(&spec->objective, trial->value);
        row.step = trial->step;
    }
    if (counts && trial->state == TRIAL_PRUNED && trial->has_forecast
        && history->width == history->dims) {
        forecast_row_set(&row, objective_loss(&spec->objective, trial->forecast),
                         trial_ranks(trial));
    }
    if (counts && history->width > history->dims) {
        trial_results(trial, results);
        put_more(spec, results, x + history->dims);
    }
    if (!used_point_in(known, trial, x)) {
        forget(&row, x, history->width);
    }
    history_add(history, row, x);
}

/* The state that samplers see. */
static enum trial_state learned_state(const struct trial *trial)
{
    if (trial_ranks(trial)) {
        return TRIAL_FINISHED; /* to a sampler a pruned one did not get as far */
    }
    if (trial_awaits_runs(trial)) {
        return TRIAL_QUEUED; /* open again */
    }
    if (trial->state == TRIAL_FAILED && !trial->at_fault) {
        return TRIAL_CANCELLED; /* that it failed says nothing of its point */
    }
    return trial->state;
}

void sweep_learn(struct sweep *sweep, const struct trial *trial)
{
    if (trial->of != NULL) {
        return; /* it counts when all runs of its trial are over */
    }
    AUTO_FREE double *x = mem_alloc_array(sweep->known->history.width, sizeof *x);
    learn(sweep->known, trial, learned_state(trial), x);
}

void knowledge_destroy(struct knowledge *known)
{
    if (known != NULL) {
        history_fini(&known->history);
        open_trials_fini(&known->open);
        tried_fini(&known->tried);
        mem_free(known);
    }
}

static bool
same_constraint(const struct sweep_spec *a, const struct sweep_spec *b, size_t i)
{
    const struct constraint *was = &a->constraints[i];
    const struct constraint *is = &b->constraints[i];
    return strcmp(was->of.metric, is->of.metric) == 0 && was->of.goal == is->of.goal
           && was->of.read == is->of.read && was->bound == is->bound
           && was->strict == is->strict;
}

/* Of an imported result only what the old row says is known. */
static void map_more(const struct history *old,
                     const struct sweep_spec *was,
                     const struct sweep_spec *is,
                     const double *x_old,
                     double *x)
{
    const double *more_old = x_old + old->dims;
    double *more = x + is->space->len;
    for (size_t i = 0; i < is->more_len; i++) {
        more[i] = more_old[i]; /* these are not edited */
    }
    for (size_t i = 0; i < is->constraints_len; i++) {
        bool same = i < was->constraints_len && same_constraint(was, is, i);
        more[is->more_len + i] = same ? more_old[is->more_len + i] : (double)NAN;
    }
}

/* Row by row, so that numbers of rows keep their meaning. */
static void learn_rows(const struct sweep *sweep,
                       const struct history *old,
                       const struct sweep_spec *old_spec,
                       struct knowledge *known)
{
    const struct sweep_spec *spec = known->revision->spec;
    size_t width = known->history.width;
    AUTO_FREE double *x = mem_alloc_array(width, sizeof *x);
    AUTO_FREE double *x_old = mem_alloc_array(old->width, sizeof *x_old);
    for (size_t i = 0; i < history_total(old); i++) {
        struct history_row row = history_row_at(old, i, x_old);
        if (row.trial != HISTORY_PRIOR) {
            const struct trial *trial = sweep->trials.ptr[row.trial];
            bool was_hidden = trial->was_excluded && trial_state_is_final(row.state)
                              && trial_state_is_final(trial->state);
            learn(known, trial, was_hidden ? learned_state(trial) : row.state, x);
            continue;
        }
        map_more(old, old_spec, spec, x_old, x);
        if (!space_map_point(old_spec->space, spec->space, x_old, x)) {
            forget(&row, x, width);
        }
        history_add(&known->history, row, x);
    }
}

void sweep_learn_again(struct sweep *sweep)
{
    struct knowledge *old = sweep->known;
    struct knowledge *known = mem_alloc(sizeof *known);
    known->revision = sweep_newest(sweep);
    const struct sweep_spec *spec = known->revision->spec;
    history_init_more(&known->history, spec->space->len,
                      (struct history_more){ .objectives = spec->more_len,
                                             .constraints = spec->constraints_len });
    tried_init(&known->tried, known->revision->spec->space->len);
    if (old != NULL) {
        learn_rows(sweep, &old->history, old->revision->spec, known);
    }
    sweep->known = known;
    if (sweep->suggesting && sweep->lent == NULL) {
        sweep->lent = old; /* until the answer comes */
    } else {
        knowledge_destroy(old);
    }
}

struct history_row
sweep_prior_row(const struct sweep *sweep, const struct rec_prior *prior, double *x)
{
    const struct sweep_spec *spec = sweep->spec;
    double results[RESULTS_MAX] = { prior->value };
    results_from_record(spec, prior->results, prior->results_len, results + 1);
    memcpy(x, prior->x, spec->space->len * sizeof *x);
    put_more(spec, results, x + spec->space->len);
    return (struct history_row){ .trial = HISTORY_PRIOR,
                                 .state = prior->state,
                                 .loss = objective_loss(&spec->objective, prior->value),
                                 .step = prior->step };
}

void sweep_learn_prior(struct sweep *sweep, const struct rec_prior *prior)
{
    AUTO_FREE double *x = mem_alloc_array(sweep->known->history.width, sizeof *x);
    struct history_row row = sweep_prior_row(sweep, prior, x);
    history_add(&sweep->known->history, row, x);
}

/* Imported points are tried too. */
static void catch_up_prior(struct knowledge *known, double *x)
{
    const struct history *history = &known->history;
    for (; known->tried_rows < history->len; known->tried_rows++) {
        if (history->trial[known->tried_rows] != HISTORY_PRIOR) {
            continue;
        }
        (void)history_row_at(history, known->tried_rows, x);
        tried_add_prior(&known->tried, x);
    }
}

/* Brings the tried points up to the trials that exist. Not done when a trial is made:
 * a sampler may be reading them then. */
static void catch_up(const struct sweep *sweep, struct knowledge *known)
{
    AUTO_FREE double *x = mem_alloc_array(known->history.width, sizeof *x);
    while (known->tried_upto < sweep->trials.len) {
        const struct trial *trial = sweep->trials.ptr[known->tried_upto++];
        if (!trial->replaced && point_in(known, trial, x)) {
            tried_add(&known->tried, x, trial->number);
        }
    }
    catch_up_prior(known, x);
}

struct suggest_known
engine_known(struct engine *engine, uint32_t key, uint32_t revision)
{
    struct sweep *sweep = engine_sweep(engine, key);
    ASSERT(sweep != NULL);
    struct knowledge *known = sweep->lent != NULL ? sweep->lent : sweep->known;
    ASSERT(known != NULL && known->revision->number == revision);
    const struct sweep_spec *spec = known->revision->spec;
    if (!known->history.frozen && spec->avoid_duplicates) {
        catch_up(sweep, known);
    }
    return (struct suggest_known){
        .spec = spec,
        .history = &known->history,
        .tried = spec->avoid_duplicates ? &known->tried : NULL,
    };
}

double *engine_open_points(const struct engine *engine,
                           uint32_t key,
                           struct open_points_of of,
                           size_t *len_out)
{
    const struct sweep *sweep = engine_sweep(engine, key);
    ASSERT(sweep != NULL && of.before <= sweep->trials.len);
    size_t dims = sweep->spec->space->len;
    struct knowledge *known = sweep->known;
    open_trials_at(&known->open, &known->history, of.rows, of.before);
    size_t most = known->open.list.len + of.room;
    double *points = mem_alloc_array(most * dims, sizeof *points);
    size_t len = 0;
    for (size_t i = 0; i < known->open.list.len; i++) {
        const struct trial *trial = sweep->trials.ptr[known->open.list.ptr[i]];
        len += point_in(known, trial, points + len * dims) ? 1u : 0u;
    }
    *len_out = len;
    return points;
}

/* ---- asking ---- */

/* Without the time that it has waited at its agent. */
static uint32_t running_ms(const struct engine *engine, const struct attempt *attempt)
{
    int64_t ms = 0;
    if (attempt != NULL && attempt->trial->sweep->has_told_clock) {
        ms = attempt->trial->sweep->told_clock_ms - attempt->told_clock_ms;
    } else if (attempt != NULL && attempt->start_ms > 0) {
        ms = engine->wall.ms - attempt->start_ms;
    }
    return (uint32_t)MIN_OF(MAX_OF(ms, 0), UINT32_MAX);
}

/* After engine_open_points. */
static struct budget_progress
progress_of(const struct engine *engine, const struct sweep *sweep, uint32_t count)
{
    const struct sweep_spec *spec = sweep->spec;
    const struct open_trials *open = &sweep->known->open;
    if (spec->fidelity.name == NULL
        && !(spec->sampler->uses_budget && spec->budget.time_ms > 0)) {
        return (struct budget_progress){ .slots = 0 };
    }
    struct budget_progress progress = { .slots = sweep->occupying + count,
                                        .begun = sweep_begun(sweep),
                                        .clock_ms =
                                            sweep->has_told_clock
                                                ? sweep->told_clock_ms
                                                : sweep_elapsed_ms(engine, sweep) };
    for (size_t i = 0; i < open->list.len && i < PROGRESS_RUNNING_MAX; i++) {
        progress.running_ms[i] =
            running_ms(engine, sweep->trials.ptr[open->list.ptr[i]]->live);
    }
    return progress;
}

void engine_ask_sampler(struct engine *engine,
                        struct sweep *sweep,
                        uint32_t count,
                        struct effects *effects)
{
    ASSERT(!sweep->suggesting && count > 0);
    struct fx_suggest ask = { .sweep = sweep->key,
                              .revision = sweep_newest(sweep)->number,
                              .first = (uint32_t)sweep->trials.len,
                              .count = count,
                              .cursor = sweep->cursor,
                              .history_len = sweep->known->history.len };
    if (sweep->spec->sampler->learns) {
        ask.open = engine_open_points(engine, sweep->key,
                                      (struct open_points_of){ .rows = ask.history_len,
                                                               .before = ask.first,
                                                               .room = count },
                                      &ask.open_len);
        ask.progress = progress_of(engine, sweep, count);
    }
    (void)engine_known(engine, sweep->key,
                       ask.revision); /* catches up before the sampler reads */
    sweep->suggesting = true;
    history_freeze(&sweep->known->history);
    struct effect effect = { .kind = FX_SUGGEST, .as.suggest = ask };
    vec_push(&effects->list, effect);
}

/* ---- the answer ---- */

/* Prints the active parameters, except those that the trial has yet to ask for; *params
 * and *texts hold them until freed. */
static size_t print_params(const struct space *space,
                           const double *x,
                           struct rec_param *params,
                           struct strbuf *texts)
{
    size_t len = 0;
    for (size_t i = 0; i < space_len_all(space); i++) {
        struct value value = space_value(space, i, space_at(space, i, x));
        if (value.kind == VALUE_NONE || space_is_on_request(space, i)) {
            continue;
        }
        params[len++] =
            (struct rec_param){ .name = space->params[i].name, .kind = value.kind };
        value_print(value, texts);
        strbuf_addc(texts, '\0');
    }
    const char *text = strbuf_cstr(texts);
    for (size_t i = 0; i < len; i++) {
        params[i].text = text;
        text += strlen(text) + 1;
    }
    return len;
}

static void tag_source(struct engine *engine,
                       const struct sweep *sweep,
                       const struct record *created,
                       struct effects *effects)
{
    const struct trial_source *source = spec_source(sweep->spec, created->key.trial);
    const struct trial *member = trial_source_of(engine_trial(engine, created->key));
    if (source == NULL && member == NULL) {
        return;
    }
    const struct run_id run =
        run_id_of_trial(&sweep->run_id, member != NULL ? member->number : 0);
    AUTO_FREE char *name = member != NULL
                               ? mem_printf("%s/%u", sweep->spec->name, member->number)
                               : mem_strdup(source->name);
    AUTO_FREE char *step =
        member != NULL ? mem_printf("%lld", (long long)member->member->last.step)
                       : NULL;
    AUTO_FREE char *seed = member != NULL ? mem_printf("%u", member->seed) : NULL;
    const struct rec_note tags[] = {
        { NOTE_TAG, TAG_SOURCE, .value = name },
        { NOTE_TAG, TAG_SOURCE_RUN, .value = member != NULL ? run.hex : source->run },
        { NOTE_TAG, TAG_SOURCE_STEP, .value = step }, /* these two only for a copy */
        { NOTE_TAG, TAG_SEED, .value = seed },
    };
    struct record record = { .kind = REC_NOTES,
                             .key = created->key,
                             .run_key = created->run_key,
                             .as.notes = { tags,
                                           member != NULL ? ARRAY_LEN(tags) : 2 } };
    engine_emit(engine, effects, &record);
}

void engine_create_trial(struct engine *engine,
                         struct sweep *sweep,
                         struct new_trial made,
                         struct effects *effects)
{
    const struct space *space =
        made.again != NULL ? made.again->revision->spec->space : sweep->spec->space;
    uint32_t number = made.again != NULL ? run_number(made.again->number, made.run)
                                         : (uint32_t)sweep->trials.len;
    AUTO_FREE struct rec_param *params =
        mem_alloc_array(space_len_all(space), sizeof *params);
    AUTO_STRBUF struct strbuf texts = STRBUF_INIT(SIZE_MAX / 2);
    struct record record = {
        .kind = REC_TRIAL_CREATED,
        .key = { .sweep = sweep->key, .trial = number },
        .run_key = engine->next_run_key,
        .cause = made.cause,
        .as.trial_created = { .x = made.x,
                              .x_len = space->len,
                              .cursor = made.cursor,
                              .history = made.history,
                              .progress = made.progress,
                              .enqueued = made.enqueued,
                              .by_user = made.by_user,
                              .guess = made.guess,
                              .related = made.related,
                              .source =
                                  made.source != NULL ? made.source->number + 1 : 0,
                              .run_id = run_id_of_trial(&sweep->run_id, number),
                              .params = params },
    };
    record.as.trial_created.params_len = print_params(space, made.x, params, &texts);
    engine_emit(engine, effects, &record);
    tag_source(engine, sweep, &record, effects);
}

void engine_on_suggested(struct engine *engine,
                         const struct event *event,
                         struct effects *effects)
{
    const struct ev_suggested *suggested = &event->as.suggested;
    struct sweep *sweep = engine_sweep(engine, suggested->sweep);
    if (sweep == NULL || !sweep->suggesting) {
        return;
    }
    sweep->suggesting = false;
    sweep_mark_dirty(engine, sweep);
    if (sweep->lent != NULL) {
        knowledge_destroy(sweep->lent);
        sweep->lent = NULL;
        return; /* it was asked before an edit or an exclusion */
    }
    history_thaw(&sweep->known->history);
    if (sweep->state != SWEEP_RUNNING || suggested->first != sweep->trials.len) {
        return; /* asked again when it is wanted again */
    }
    size_t stride = sweep->spec->space->len;
    uint64_t wants = sweep_wants(engine, sweep);
    size_t len = suggested->len < wants ? suggested->len : (size_t)wants;
    for (size_t i = 0; i < len; i++) {
        struct new_trial made = { .x = suggested->x + i * stride,
                                  .cursor = suggested->cursor[i],
                                  .history = suggested->history,
                                  .progress = suggested->progress };
        made.progress.begun += made.progress.slots > 0 ? (uint32_t)i : 0;
        engine_create_trial(engine, sweep, made, effects);
    }
    sweep->exhausted = suggested->exhausted && len == suggested->len;
    if (sweep->exhausted) { /* before it ends, its failed trials may need a second node
                             */
        engine->review_at = engine->now;
    }
    if (suggested->error != NULL) {
        engine_set_sweep_state(engine, sweep, SWEEP_FAILED, suggested->error, effects);
    }
}
