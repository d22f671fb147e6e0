/* SPDX-License-Identifier: Apache-2.0 */
/* emit.c – the last stage: gives points their steps, drops repeats, and holds back the
 * points of a progress bar that is redrawn. Pure. */
#include "metrics/emit/emit.h"

#include <math.h>

#include "base/base.h"
#include "base/minmax.h"

/* Points of names with other capitals that are kept; of more the last one is. */
#define CAPITAL_POINTS_MAX 10000u

struct name_entry *name_entry_of(const struct agent_point *point)
{
    /* Points are given out read-only, but the entry is ours. */
    const char *base = point->name - offsetof(struct name_entry, text);
    struct name_entry *entry = NULL;
    memcpy(&entry, &base, sizeof(void *));
    return entry;
}

/* An earlier source of this line gave this name already. */
static bool scan_has(const struct line_scan *scan, struct str name)
{
    for (size_t i = scan->first; i < scan->source_first; i++) {
        if (str_eq_c(name, scan->points->items.ptr[i].name)) {
            return true;
        }
    }
    for (size_t i = 0; i < scan->names->held.len && scan->drew; i++) {
        if (str_eq_c(name, scan->names->held.ptr[i].name)) {
            return true;
        }
    }
    return false;
}

void scan_entry(struct line_scan *scan, struct name_entry *entry, double value)
{
    bool earlier = scan->source_first > scan->first || scan->drew;
    if (!earlier || !scan_has(scan, str_from(entry->text))) {
        struct agent_point point = { .name = entry->text,
                                     .time_ms = scan->time_ms,
                                     .value = value };
        vec_push(&scan->points->items, point);
    }
}

void scan_observe(struct line_scan *scan, struct observation seen, double value)
{
    seen.point = scan->points->items.len;
    scan_entry(scan, seen.series->target, value);
    if (scan->points->items.len > seen.point && !scan->muted) {
        vec_push(&scan->names->observed, seen);
    }
}

void scan_point(struct line_scan *scan, struct str name, double value)
{
    struct name_entry *entry = map_str_get(&scan->names->entries, name);
    if (entry == NULL && metric_name_is_valid(name)) { /* known ones are */
        entry = metric_names_intern(scan->names, name);
    }
    if (entry != NULL) {
        scan_entry(scan, entry, value);
    }
}

void scan_set_step(struct line_scan *scan, int64_t step)
{
    scan->step_rank = 0;
    scan->step = step;
}

/* The program printed the same value for the same step again. */
static bool is_repeated(const struct name_entry *entry, const struct agent_point *point)
{
    bool same = entry->last_value == point->value
                || (isnan(entry->last_value) && isnan(point->value));
    return entry->last_step == point->step && same;
}

static bool is_new(const struct line_scan *scan,
                   const struct name_entry *entry,
                   const struct agent_point *point,
                   bool stepped)
{
    if (entry->count == 0) {
        return true;
    }
    if (scan->drawn && !stepped && entry->last_value == point->value) {
        return false; /* only something beside it has changed */
    }
    return !(stepped && scan->once && is_repeated(entry, point))
           && !(scan->rereads && point->step <= entry->top_step);
}

/* The point counts, as one of its name. */
static void take_point(struct metric_names *names, const struct agent_point *point)
{
    struct name_entry *entry = name_entry_of(point);
    name_entry_count(entry, point);
    if (entry->capital_of > 0) {
        struct wanted_name *wanted = &names->wanted.ptr[entry->capital_of - 1];
        wanted->capital.len -= wanted->capital.len == CAPITAL_POINTS_MAX;
        vec_push(&wanted->capital, *point);
    }
}

void scan_append(struct line_scan *scan, const struct agent_point *point)
{
    scan_flush_held(scan); /* those are older */
    take_point(scan->names, point);
    vec_push(&scan->points->items, *point);
}

void scan_finish(struct line_scan *scan)
{
    series_finish(scan);
    for (size_t i = 0; i < scan->names->wanted.len; i++) {
        struct wanted_name *wanted = &scan->names->wanted.ptr[i];
        const struct name_entry *entry = wanted->entry;
        bool found = entry->count > 0 || wanted->choices[ORIGIN_OUTPUT].least_score > 0;
        size_t len = found ? 0 : wanted->capital.len;
        for (size_t p = 0; p < len; p++) {
            struct agent_point point = wanted->capital.ptr[p];
            point.name = entry->text;
            point.time_ms = scan->time_ms;
            vec_push(&scan->points->items, point);
        }
        vec_reset(&wanted->capital);
    }
}

/* Appends the first `len` points that are held. */
static void flush_held(struct line_scan *scan, size_t len)
{
    struct metric_names *names = scan->names;
    for (size_t i = 0; i < len; i++) {
        struct agent_point point = names->held.ptr[i];
        struct name_entry *entry = name_entry_of(&point);
        if (!entry->in_file && (entry->count == 0 || !is_repeated(entry, &point))) {
            point.time_ms = scan->time_ms;
            take_point(names, &point);
            name_entry_anchor(entry);
            vec_push(&scan->points->items, point);
        }
    }
    for (size_t i = len; i < names->held.len; i++) {
        names->held.ptr[i - len] = names->held.ptr[i];
    }
    names->held.len -= len;
}

void scan_flush_held(struct line_scan *scan)
{
    flush_held(scan, scan->names->held.len);
}

/* The values of the newest drawing, behind `old`, take the places of earlier ones. */
static void merge_held(struct metric_names *names, size_t old)
{
    size_t len = old;
    for (size_t i = old; i < names->held.len; i++) {
        struct agent_point point = names->held.ptr[i];
        size_t at = i - old; /* where it was when the same is drawn again */
        if (at >= old || names->held.ptr[at].name != point.name) {
            at = 0;
            while (at < old && names->held.ptr[at].name != point.name) {
                at++;
            }
        }
        names->held.ptr[at < old ? at : len++] = point;
    }
    names->held.len = len;
}

/* Of a step that is drawn again and again the last drawing counts, but one a second
 * does, so that a long one is seen. */
static void hold(struct line_scan *scan, size_t from)
{
    struct metric_names *names = scan->names;
    size_t old = names->held.len;
    for (size_t i = from; i < scan->points->items.len; i++) {
        struct agent_point point = scan->points->items.ptr[i];
        point.step = scan->step;
        vec_push(&names->held, point);
    }
    scan->points->items.len = from;
    int64_t waited = scan->time_ms - names->held_ms;
    bool due = waited < 0 || waited >= HELD_MS_MAX;
    if (old > 0 && (due || names->held.ptr[0].step != scan->step)) {
        flush_held(scan, old);
        old = 0;
    }
    if (old == 0) {
        names->held_ms = scan->time_ms;
    }
    merge_held(names, old);
    scan->drew = true;
}

bool name_entry_take_heading(struct name_entry *entry, int64_t heading)
{
    bool is_next = entry->count == 0 ? entry->count_before == 0
                                           && (entry->headed || entry->anchor == 0)
                                     : entry->headed && heading - 1 > entry->last_step;
    if (heading == 0 || entry->counted || !is_next) {
        return false;
    }
    entry->count_before = heading - 1 - (int64_t)entry->count;
    entry->anchor = heading - 1;
    entry->headed = true;
    return true;
}

static void number_points(struct line_scan *scan, size_t from)
{
    bool stepped = scan->step_rank < STEP_NONE;
    size_t len = from;
    for (size_t i = from; i < scan->points->items.len; i++) {
        struct agent_point point = scan->points->items.ptr[i];
        struct name_entry *entry = name_entry_of(&point);
        bool admitted =
            !scan->muted && files_first_admits(scan->names, entry, !scan->printed);
        bool headed = !stepped && admitted && scan->printed
                      && name_entry_take_heading(entry, scan->names->heading);
        point.step = stepped ? scan->step : name_entry_next_step(entry);
        if (!stepped && scan->names->clock.begun && entry->last_step > point.step) {
            point.step = entry->last_step; /* a count is far below thousandths */
        }
        scan->settled++;
        if (admitted && is_new(scan, entry, &point, stepped || headed)) {
            entry->counted |= !(stepped || headed) || scan->numbered;
            entry->positioned |= (stepped || headed) && !scan->numbered;
            take_point(scan->names, &point);
            if (stepped && scan->printed) {
                name_entry_anchor(entry);
            }
            scan->points->items.ptr[len++] = point;
        }
    }
    scan->points->items.len = len;
}

void scan_settle(struct line_scan *scan, size_t from)
{
    if (scan->names->observed.len > 0) {
        series_route(scan);
    }
    if (scan->drawn && scan->step_rank < STEP_NONE && scan->points->items.len > from) {
        hold(scan, from);
    } else {
        number_points(scan, from);
    }
    scan->step_rank = STEP_NONE;
    scan->has_epoch = false;
    if (scan->names->has_queued) {
        series_release(scan);
    }
}

void scan_fractional(struct metric_names *names, size_t rank)
{
    if ((names->fractions & 1u << rank) == 0) {
        names->meant++;
        names->fractions |= 1u << rank;
        names->state_changed = true;
    }
}

void scan_split_epoch(struct line_scan *scan, double epoch)
{
    struct metric_names *names = scan->names;
    if (scan->step_rank > STEP_EPOCH
        && epoch_clock_step(&names->clock, names, epoch, &scan->step)) {
        scan->step_rank = STEP_EPOCH;
        /* After a resume, a whole epoch before the first fraction is not comparable. */
        scan->numbered = names->had_whole_epochs;
    }
}

void scan_step(struct line_scan *scan, size_t rank, int64_t step)
{
    struct metric_names *names = scan->names;
    if (names->splits_epochs && rank == STEP_EPOCH) {
        if ((names->fractions & 1u << rank) != 0) {
            scan_split_epoch(scan, (double)step);
            return;
        }
        names->had_whole_epochs |= step != 0;
    }
    if (rank < scan->step_rank) {
        scan->step_rank = rank;
        scan->step = step;
    }
    if (rank == STEP_EPOCH) {
        scan->has_epoch = true;
        scan->epoch = step;
    }
}

void scan_step_pair(struct line_scan *scan, struct str name, size_t rank, double value)
{
    int64_t step = 0;
    if (i64_from_f64(value, &step) != ERR_OK) {
        scan_fractional(scan->names, rank);
    }
    if ((scan->names->fractions & 1u << rank) == 0) {
        scan_step(scan, rank, step);
        return;
    }
    scan_point(scan, name, value); /* epoch=0.5, so epoch=1 is a metric too */
    if (rank == STEP_EPOCH && scan->names->splits_epochs) {
        scan_split_epoch(scan, value);
    }
}

void scan_set_position(struct line_scan *scan, double value, struct str text)
{
    struct metric_names *names = scan->names;
    int64_t step = 0;
    bool whole = i64_from_f64(value, &step) == ERR_OK;
    if (!whole || (names->splits_epochs && str_chr(text, '.') < text.len)) {
        names->state_changed |= (names->fractions & FRACTIONAL_PATTERN) == 0;
        names->fractions |= FRACTIONAL_PATTERN;
    }
    if ((names->fractions & FRACTIONAL_PATTERN) != 0) {
        whole = names->splits_epochs
                && epoch_clock_step(&names->clock, names, value, &step);
    }
    if (whole) {
        scan_set_step(scan, step);
    }
}

/* The checkpoint may be from any epoch, and all are taken to be equally long. */
static void resume_at_epoch(struct epoch_steps *steps, int64_t epoch)
{
    double before = (double)steps->before
                    + ((double)epoch - (double)steps->epoch) * (double)steps->length;
    if (steps->length > 0 && before >= 0
        && i64_from_f64(before, &steps->before) == ERR_OK) {
        steps->epoch = epoch;
        steps->top = 0;
    }
    steps->resumed = false;
}

/* "epoch=2 step=100" behind "epoch=1 step=200" is step 300. */
void scan_accumulate_step(struct line_scan *scan)
{
    struct epoch_steps *steps = &scan->names->epoch;
    if (!scan->has_epoch || scan->step_rank == STEP_EPOCH) {
        return;
    }
    if (steps->resumed) {
        resume_at_epoch(steps, scan->epoch);
    }
    if (!steps->begun || scan->epoch != steps->epoch) {
        bool restarted =
            steps->begun && scan->epoch > steps->epoch && scan->step <= steps->top;
        steps->begun = true;
        if (restarted) {
            int64_t first = scan->step == 0 ? 1 : 0;
            scan->names->state_changed |= steps->length == 0;
            steps->length = num_add_sat_i64(steps->top, first);
            steps->before = num_add_sat_i64(steps->before, steps->length);
        }
        steps->epoch = scan->epoch;
        steps->top = scan->step;
    }
    steps->top = MAX_OF(scan->step, steps->top);
    scan->step = num_add_sat_i64(steps->before, scan->step);
}
