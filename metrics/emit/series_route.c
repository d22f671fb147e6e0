/* SPDX-License-Identifier: Apache-2.0 */
/* series_route.c – chooses among the series of a metric, and names their points. Pure.
 *
 * A reported point cannot be withdrawn, and training lines usually precede the first
 * validation line. That does not affect the last value, but it can affect the best one.
 * So if the sweep reads the best value or prunes, the first points wait in a queue for
 * a better series. series_note.c warns if they were released too early. */
#include "metrics/emit/emit.h"

#include <math.h>

#include "base/minmax.h"
#include "metrics/emit/series_note.h"

/* How long points wait if they look like training values, and if nothing suggests so.
 * Progress is invisible meanwhile. */
#define WAIT_TRAINING_MS 60000
#define WAIT_OTHER_MS    1000
#define WAIT_UNTIL_EXIT  INT64_MAX
#define QUEUE_MAX        10000u
/* A short trial gets one note at its exit; a long one gets it after this time. */
#define NOTE_AFTER_MS 30000
/* A value that is printed again may be rounded differently. */
#define ECHO_TOLERANCE 1e-3
/* A field that appears in some lines only changes the layout twice. */
#define LAYOUT_CHANGES_MAX 2u

/* ---- the choice ---- */

static bool is_echo(double value, double earlier)
{
    return fabs(value - earlier) <= ECHO_TOLERANCE * fabs(earlier)
           || (isnan(value) && isnan(earlier));
}

/* Between equals the later series wins once it recurs, because summaries follow what
 * they summarise. */
static bool displaces(const struct series *series, const struct series *chosen)
{
    int order = series_compare(series, chosen);
    if (order != 0) {
        /* "Saving (val_loss=0.5)" repeats "Val Loss: 0.5", but only on some epochs. */
        bool repeats = !series->differs && chosen->stepped
                       && series->traits.rank == chosen->traits.rank
                       && series->traits.exact && !chosen->traits.exact;
        return order > 0 && !repeats;
    }
    if (series->traits.best != chosen->traits.best) {
        return chosen->traits.best;
    }
    if (series->order < chosen->order) {
        return chosen->count == 1 && series->count >= 2;
    }
    bool may_be_result = series->traits.unlabelled || chosen->count > 1;
    return series->differs && (series->count >= 1 || !may_be_result);
}

/* Its bit in struct series_history. */
static uint64_t history_bit(const struct metric_names *names,
                            const struct series_choice *choice)
{
    size_t index = (size_t)(choice->wanted - names->wanted.ptr);
    return index < 64 ? UINT64_C(1) << index : 0;
}

static bool expects_validation(const struct metric_names *names,
                               const struct series_choice *choice)
{
    return names->history != NULL
           && (names->history->validated[choice->origin] & history_bit(names, choice))
                  != 0;
}

static bool has_seen_whole_run(const struct metric_names *names)
{
    return names->history != NULL && names->history->completed;
}

static int64_t wait_ms_for(const struct metric_names *names,
                           const struct series *series)
{
    const struct series_choice *choice = series->choice;
    const struct wanted_name *wanted = choice->wanted;
    const struct series_traits *traits = &series->traits;
    bool evaluated =
        traits->phase > DATA_PHASE_TRAIN || wanted->phase != DATA_PHASE_NONE;
    bool reads_best = (wanted->use & (USE_LEAST | USE_MOST)) != 0;
    bool prunes = (wanted->use & USE_PRUNED) != 0 && !wanted->has_label;
    if (!(reads_best || prunes) || choice->emitted
        || choice->origin == ORIGIN_OTHER_CASE) {
        return 0;
    }
    if (!evaluated && expects_validation(names, choice)) {
        return WAIT_UNTIL_EXIT;
    }
    bool of_batch =
        traits->has_epoch && traits->has_batch && wanted->phase == DATA_PHASE_NONE;
    if (traits->reference || traits->part || of_batch
        || (traits->training && !evaluated)) {
        return reads_best || !has_seen_whole_run(names) ? WAIT_TRAINING_MS : 0;
    }
    bool may_wait =
        reads_best && choice->origin == ORIGIN_OUTPUT && !(wanted->use & USE_RESUMED);
    return may_wait && !evaluated ? WAIT_OTHER_MS : 0;
}

static void choose(const struct line_scan *scan, struct series *series)
{
    struct series_choice *choice = series->choice;
    struct series *previous = choice->chosen;
    if (previous != NULL) {
        previous->differs = true;
        choice->step_source = previous->stepped ? previous : choice->step_source;
    }
    if (choice->origin == ORIGIN_OTHER_CASE) {
        vec_reset(&choice->wanted->capital);
    }
    choice->chosen = series;
    choice->chosen_ms = scan->time_ms;
    choice->chosen_epoch = scan->epoch;
    choice->wait_ms = wait_ms_for(scan->names, series);
    scan->names->state_changed = true;
    choice->note_due = true;
}

static void consider(const struct line_scan *scan, struct series *series, double value)
{
    const struct series *chosen = series->choice->chosen;
    if (series->traits.rank == RANK_NEVER) {
        series->differs = true;
        return;
    }
    series->differs |= chosen != NULL && !is_echo(value, chosen->last_value);
    if (chosen == NULL || displaces(series, chosen)) {
        choose(scan, series);
    }
}

/* ---- points ---- */

/* Looks for signs that lines with the same wording are different series. */
static void
check_mixing(const struct line_scan *scan, const struct observation *seen, double value)
{
    struct series *series = seen->series;
    bool stepped = scan->step_rank < STEP_NONE;
    if (series->count == 0 || (stepped && scan->step != series->last_step) || scan->once
        || value == series->last_value) {
        return;
    }
    if (seen->layout != series->layout && seen->layout != 0 && series->layout != 0
        && !scan->drawn && (stepped || ++series->layout_changes > LAYOUT_CHANGES_MAX)) {
        series->doubts |= DOUBT_LAYOUTS;
    } else if (stepped != scan->drawn && seen->batch < 0) {
        series->doubts |= DOUBT_PER_BATCH;
        series->repeats += stepped ? 1u : 0u;
    }
}

static void record_emitted(struct series *series, double value)
{
    series->emitted++;
    series->least = MIN_OF(value, series->least);
    series->most = MAX_OF(value, series->most);
    series->choice->emitted = true;
}

/* NULL: its points are dropped. */
static struct name_entry *own_entry(struct metric_names *names, struct series *series)
{
    struct str name =
        series->entry == NULL ? str_from(series_name(series)) : STR_LIT("");
    if (name.len > 0 && metric_name_is_valid(name)) {
        series->entry = metric_names_intern(names, name);
    }
    /* A name in the sweep file gets the point through its own choice. */
    return series->entry != NULL && !series->entry->wanted ? series->entry : NULL;
}

/* A series without steps continues those of the series that it displaced. So does one
 * that counts epochs, if a pruner would ignore epoch 1 after step 500. */
static bool inherits_step(const struct line_scan *scan, const struct series *series)
{
    const struct series *source = series->choice->step_source;
    if (source == NULL || source == series) {
        return false;
    }
    return scan->step_rank == STEP_NONE
           || (source->counts_steps && scan->step_rank == STEP_EPOCH
               && (series->choice->wanted->use & USE_PRUNED) != 0);
}

/* The point replaces the last queued one: a later batch of a running mean, or a later
 * drawing of a progress bar. */
static bool replaces(const struct line_scan *scan,
                     const struct queued_point *point,
                     const struct queued_point *last)
{
    if (last->series != point->series) {
        return false;
    }
    if (last->batch >= 0) {
        return point->batch >= last->batch + (scan->drawn ? 0 : 1)
               && (!point->stepped || point->step == last->step);
    }
    bool same_step = point->stepped && last->stepped && point->step == last->step;
    bool same_value = point->value == last->value;
    return scan->drawn ? same_step || (!point->stepped && same_value)
                       : scan->once && same_step && same_value;
}

/* Waiting delays the pruner, so it lasts beyond the first step or epoch only if a
 * validation line is likely. `last`: the previous point in the queue, or NULL. */
static bool pruner_ends_wait(const struct line_scan *scan,
                             const struct queued_point *point,
                             const struct queued_point *last)
{
    const struct series_choice *choice = point->series->choice;
    if ((choice->wanted->use & USE_PRUNED) == 0 || choice->wait_ms == WAIT_UNTIL_EXIT) {
        return false;
    }
    if (has_seen_whole_run(scan->names)) {
        return true;
    }
    if (choice->chosen->traits.phase == DATA_PHASE_TRAIN) {
        return false;
    }
    if (scan->has_epoch && choice->wait_ms == WAIT_TRAINING_MS) {
        return scan->epoch != choice->chosen_epoch;
    }
    return scan->step_rank == STEP_NONE || (last != NULL && last->step != point->step);
}

static void
enqueue(struct line_scan *scan, const struct observation *seen, double value)
{
    struct series *series = seen->series;
    struct series_choice *choice = series->choice;
    const struct series *source = choice->step_source;
    bool stepped = scan->step_rank < STEP_NONE;
    bool inherited = inherits_step(scan, series);
    struct queued_point point = {
        .series = series,
        .step = inherited ? source->last_step : scan->step,
        .time_ms = scan->time_ms,
        .value = value,
        .stepped = stepped && !inherited,
        .inherited = inherited,
        .heading = scan->printed ? scan->names->heading : 0,
        .batch = !stepped || scan->step_rank == STEP_EPOCH ? seen->batch : -1,
    };
    struct queued_point *last =
        choice->queue.len > 0 ? &choice->queue.ptr[choice->queue.len - 1] : NULL;
    if (last != NULL && replaces(scan, &point, last)) {
        *last = point;
        return;
    }
    if (last != NULL) {
        last->batch = -1;
    }
    if (pruner_ends_wait(scan, &point, last)) {
        choice->wait_ms = 0;
    }
    vec_push(&choice->queue, point);
    scan->names->has_queued = true;
}

/* The entry for the point; NULL: it was queued, or is dropped. */
static struct name_entry *
route(struct line_scan *scan, const struct observation *seen, double value)
{
    struct series *series = seen->series;
    struct series_choice *choice = series->choice;
    if (!series_is_used(series)) {
        if (choice->queue.len > 0) {
            choice->queue.ptr[choice->queue.len - 1].batch = -1; /* its pass is over */
        }
        return own_entry(scan->names, series);
    }
    /* A single value may be a final result, for which no pruner can wait. */
    if (series->traits.phase > DATA_PHASE_TRAIN && series->count == 2
        && scan->names->history != NULL) {
        scan->names->history->validated[choice->origin] |=
            history_bit(scan->names, choice);
    }
    if (choice->wait_ms > 0 || choice->queue.len > 0 || seen->batch >= 0
        || (choice->step_source != NULL && inherits_step(scan, series))) {
        enqueue(scan, seen, value);
        return NULL;
    }
    record_emitted(series, value);
    return series->target;
}

/* False: an earlier reading of the file had this point. */
static bool
record(const struct line_scan *scan, const struct observation *seen, double value)
{
    struct series *series = seen->series;
    bool stepped = scan->step_rank < STEP_NONE;
    if (scan->rereads && series->count > 0 && scan->step <= series->last_step) {
        return false;
    }
    check_mixing(scan, seen, value);
    series->count++;
    series->stepped = stepped;
    series->counts_steps = scan->step_rank == 0;
    series->last_step = stepped ? scan->step : series->last_step;
    series->last_value = value;
    series->layout = seen->layout;
    return true;
}

static void remove_unnamed(struct line_scan *scan, size_t from)
{
    struct metric_points *points = scan->points;
    size_t len = from;
    for (size_t i = from; i < points->items.len; i++) {
        if (points->items.ptr[i].name != NULL) {
            points->items.ptr[len++] = points->items.ptr[i];
        }
    }
    scan->settled += points->items.len - len;
    points->items.len = len;
}

/* A resumed attempt that has not seen its series yet has made no choice. */
static void
note_choice(struct metric_names *names, struct series_choice *choice, bool complete)
{
    if (choice->chosen == NULL || series_is_used(choice->chosen)) {
        series_note(names, choice, complete);
    }
}

void series_route(struct line_scan *scan)
{
    struct metric_names *names = scan->names;
    struct agent_point *points = scan->points->items.ptr;
    const struct observation *first = names->observed.ptr;
    const struct observation *end = first + names->observed.len;
    bool removes = false;
    /* The whole line first: it may have the better series further right. */
    for (const struct observation *seen = first; seen < end; seen++) {
        if (seen->series != seen->series->choice->chosen) {
            consider(scan, seen->series, points[seen->point].value);
        }
    }
    for (const struct observation *seen = first; seen < end; seen++) {
        struct series_choice *choice = seen->series->choice;
        double value = points[seen->point].value;
        bool is_new = record(scan, seen, value);
        double mean = series_fold_mean(seen->series, scan, value);
        value = points[seen->point].value = series_is_used(seen->series) ? mean : value;
        const struct name_entry *entry = is_new ? route(scan, seen, value) : NULL;
        points[seen->point].name = entry != NULL ? entry->text : NULL;
        removes |= entry == NULL;
        if (choice->note_due && scan->time_ms - choice->chosen_ms >= NOTE_AFTER_MS) {
            note_choice(names, choice, false);
        }
    }
    if (removes) {
        remove_unnamed(scan, first->point);
    }
    names->observed.len = 0;
}

/* ---- the queue ---- */

static void
release_point(struct line_scan *scan, const struct queued_point *queued, bool from_file)
{
    struct series *series = queued->series;
    bool used = series_is_used(series);
    struct name_entry *entry = used ? series->target : own_entry(scan->names, series);
    if (entry == NULL || !files_first_admits(scan->names, entry, from_file)) {
        return;
    }
    struct agent_point point = { .name = entry->text,
                                 .step = queued->step,
                                 .time_ms = queued->time_ms,
                                 .value = queued->value };
    bool headed = !queued->stepped
                  && (!queued->inherited || queued->step == queued->heading - 1)
                  && name_entry_take_heading(entry, queued->heading);
    if (!queued->stepped && !queued->inherited) {
        point.step = name_entry_next_step(entry);
    } else if (queued->inherited && series->emitted > 0
               && point.step <= entry->last_step) {
        point.step = entry->last_step + (entry->last_step < INT64_MAX ? 1 : 0);
    }
    entry->counted |= !queued->stepped && !headed;
    entry->positioned |= queued->stepped || queued->inherited || headed;
    if (used) {
        record_emitted(series, point.value);
    }
    scan_append(scan, &point);
    if (queued->stepped && !from_file) {
        name_entry_anchor(entry);
    }
}

static void
release_queue(struct line_scan *scan, struct series_choice *choice, bool all)
{
    int64_t waited_ms = scan->time_ms - choice->chosen_ms;
    size_t len = choice->queue.len;
    if (all || len >= QUEUE_MAX || waited_ms < 0 || waited_ms >= choice->wait_ms) {
        choice->wait_ms = 0;
    }
    if (len == 0 || choice->wait_ms > 0) {
        return;
    }
    struct queued_point last = choice->queue.ptr[len - 1];
    bool keeps_last = last.batch >= 0 && !all
                      && (last.heading == 0 || last.heading == scan->names->heading);
    for (size_t i = 0; i < len - (keeps_last ? 1 : 0); i++) {
        release_point(scan, &choice->queue.ptr[i], choice->origin == ORIGIN_FILES);
    }
    choice->queue.ptr[0] = last;
    choice->queue.len = keeps_last ? 1 : 0;
}

void series_release(struct line_scan *scan)
{
    struct metric_names *names = scan->names;
    names->has_queued = false;
    for (size_t w = 0; w < names->wanted.len; w++) {
        for (size_t origin = 0; origin < ORIGIN_NR; origin++) {
            struct series_choice *choice = &names->wanted.ptr[w].choices[origin];
            release_queue(scan, choice, false);
            names->has_queued |= choice->queue.len > 0;
        }
    }
}

void series_interrupt(struct metric_names *names)
{
    for (size_t w = 0; w < names->wanted.len; w++) {
        for (size_t origin = 0; origin < ORIGIN_NR; origin++) {
            struct series_choice *choice = &names->wanted.ptr[w].choices[origin];
            if (choice->wait_ms == WAIT_UNTIL_EXIT && series_is_used(choice->chosen)) {
                choice->least_score = series_score(choice->chosen) + 1;
            }
        }
    }
}

void series_finish(struct line_scan *scan)
{
    struct metric_names *names = scan->names;
    for (size_t w = 0; w < names->wanted.len; w++) {
        struct wanted_name *wanted = &names->wanted.ptr[w];
        struct series_choice *choice =
            &wanted->choices[scan->printed ? ORIGIN_OUTPUT : ORIGIN_FILES];
        struct series_choice *other_case = &wanted->choices[ORIGIN_OTHER_CASE];
        release_queue(scan, choice, true);
        release_queue(scan, other_case, true);
        note_choice(names, wanted->entry->count > 0 ? choice : other_case, true);
    }
}
