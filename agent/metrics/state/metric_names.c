/* SPDX-License-Identifier: Apache-2.0 */
/* metric_names.c – the metric names of an attempt, and points on the way to their
 * steps.
 *
 * Owns: counts and limits of names, what presets remember, the rule by which a point
 * gets its step. Does not know: any grammar. */
#include "agent/metrics/state/scan.h"

#include <math.h>
#include <string.h>
#include <strings.h>

#include "base/limits.h"
#include "core/entry.h"

/* Distinct refused names that are told apart; more are not counted. */
#define REFUSED_NAMES_MAX 10000u
/* What a search costs that finds no place to start. */
#define SEARCH_STEPS_LEAST 5
/* So long a bar that is drawn again and again for one step says nothing. */
#define HELD_MS_MAX 1000
/* Points of names with other capitals that are kept; of more the last one is. */
#define CAPITAL_POINTS_MAX 10000u

struct metric_names *metric_names_create(void)
{
    struct metric_names *names = mem_alloc(sizeof *names);
    strbuf_init(&names->plain, METRIC_TEXT_MAX);
    strbuf_init(&names->phrase, LINE_BYTES_MAX);
    strbuf_init(&names->header, LINE_BYTES_MAX);
    return names;
}

bool metric_names_has_credit(struct metric_names *names, int64_t time_ms)
{
    int64_t passed = time_ms - names->search_ms;
    if (passed < 0 || passed > 1000) {
        passed = 1000; /* also when the clock was set back */
    }
    if (passed > 0) {
        names->search_ms = time_ms;
        names->search_credit += passed * (SEARCH_STEPS_PER_SECOND / 1000);
        if (names->search_credit > SEARCH_STEPS_PER_SECOND) {
            names->search_credit = SEARCH_STEPS_PER_SECOND;
        }
    }
    return names->search_credit > 0;
}

bool metric_names_may_search(struct metric_names *names, int64_t time_ms)
{
    bool may = metric_names_has_credit(names, time_ms);
    names->unsearched += may ? 0u : 1u;
    return may;
}

void metric_names_charge(struct metric_names *names, uint64_t steps)
{
    names->search_credit -= (int64_t)steps + SEARCH_STEPS_LEAST;
}

uint64_t metric_names_unsearched(const struct metric_names *names)
{
    return names->unsearched;
}

bool metric_names_take_hit(struct metric_names *names, struct log_hit *hit_out)
{
    if (names->hits.len == 0) {
        return false;
    }
    *hit_out = names->hits.ptr[0];
    vec_remove_at(&names->hits, 0);
    return true;
}

void metric_names_remember(struct metric_names *names, size_t len)
{
    if (names->presets_len >= len) {
        return;
    }
    ASSERT(names->presets_len == 0); /* an attempt has one sweep file */
    names->presets = mem_alloc_array(len, sizeof *names->presets);
    names->presets_len = len;
    for (size_t i = 0; i < len; i++) {
        strbuf_init(&names->presets[i].held, METRIC_TEXT_MAX);
    }
}

void metric_names_destroy(struct metric_names *names)
{
    if (names == NULL) {
        return;
    }
    size_t pos = 0;
    void *value = NULL;
    while (map_str_next(&names->entries, &pos, NULL, &value)) {
        mem_free(value);
    }
    map_str_fini(&names->entries);
    map_str_fini(&names->refused);
    for (size_t i = 0; i < names->presets_len; i++) {
        preset_memory_fini(&names->presets[i]);
    }
    mem_free(names->presets);
    strbuf_fini(&names->plain);
    struct log_hit hit;
    while (metric_names_take_hit(names, &hit)) {
        mem_free(hit.name);
        mem_free(hit.text);
    }
    vec_fini(&names->hits);
    metric_pairs_reset(names);
    vec_fini(&names->pairs);
    for (size_t i = 0; i < names->wanted.len; i++) {
        vec_fini(&names->wanted.ptr[i].capital);
    }
    vec_fini(&names->wanted);
    strbuf_fini(&names->phrase);
    strbuf_fini(&names->header);
    vec_fini(&names->held);
    for (size_t i = 0; i < names->remarks.len; i++) {
        mem_free(names->remarks.ptr[i]);
    }
    vec_fini(&names->remarks);
    mem_free(names);
}

uint64_t metric_names_refused(const struct metric_names *names)
{
    return map_str_len(&names->refused);
}

bool metric_names_counted(const struct metric_names *names, const char *name)
{
    const struct name_entry *entry = map_str_get(&names->entries, str_from(name));
    return entry != NULL && entry->counted;
}

bool metric_name_is_valid(struct str name)
{
    return entry_name_fault(ENTRY_METRIC, name) == NULL;
}

static struct name_entry *entry_add(struct metric_names *names, struct str name)
{
    ASSERT(name.ptr != NULL);
    struct name_entry *entry = mem_alloc(sizeof *entry + name.len + 1);
    memcpy(entry->text, name.ptr, name.len);
    map_str_set(&names->entries, name, entry);
    return entry;
}

void metric_names_reserve(struct metric_names *names, struct str name)
{
    if (!map_str_has(&names->entries, name)) {
        entry_add(names, name);
    }
}

void metric_names_want(struct metric_names *names, const char *name)
{
    struct str text = str_from(name);
    if (!metric_name_is_valid(text) || map_str_has(&names->entries, text)) {
        return;
    }
    const struct name_entry *entry = entry_add(names, text);
    struct wanted_name wanted = { .name = str_from(entry->text) };
    vec_push(&names->wanted, wanted);
}

/* 1 + the place of the wanted name that differs in capitals only; 0: there is none. */
static size_t capital_of(const struct metric_names *names, struct str name)
{
    for (size_t i = 0; i < names->wanted.len; i++) {
        struct str wanted = names->wanted.ptr[i].name;
        if (wanted.len == name.len
            && strncasecmp(wanted.ptr, name.ptr, name.len) == 0) {
            return i + 1;
        }
    }
    return 0;
}

struct name_entry *metric_names_intern(struct metric_names *names, struct str name)
{
    struct name_entry *entry = map_str_get(&names->entries, name);
    if (entry != NULL) {
        return entry;
    }
    size_t wanted = capital_of(names, name);
    bool may_be_it = wanted > 0 && names->wanted.ptr[wanted - 1].capital.len == 0;
    if (names->found < METRIC_NAMES_PER_ATTEMPT_MAX || may_be_it) {
        names->found++;
        entry = entry_add(names, name);
        entry->capital_of = wanted;
        return entry;
    }
    if (map_str_len(&names->refused) < REFUSED_NAMES_MAX) {
        map_str_set(&names->refused, name, NULL);
    }
    return NULL;
}

/* Of a name that the program gave itself. */
static struct name_entry *entry_given(struct metric_names *names, struct str name)
{
    struct name_entry *entry = map_str_get(&names->entries, name);
    bool full = map_str_len(&names->entries)
                >= METRIC_NAMES_LOGGED_MAX + METRIC_NAMES_PER_ATTEMPT_MAX;
    return entry != NULL || full ? entry : entry_add(names, name);
}

bool metric_names_has_room(struct metric_names *names, struct str name)
{
    return entry_given(names, name) != NULL;
}

static struct name_entry *entry_of(const struct agent_point *point)
{
    /* Points are given out read-only, but the entry is ours. */
    const char *base = point->name - offsetof(struct name_entry, text);
    struct name_entry *entry = NULL;
    memcpy(&entry, &base, sizeof(void *));
    return entry;
}

static void entry_count(struct name_entry *entry, const struct agent_point *point)
{
    if (entry->count == 0 || point->step > entry->top_step) {
        entry->top_step = point->step;
    }
    entry->counted |= entry->count > 0 && point->step < entry->last_step;
    entry->count++;
    entry->last_step = point->step;
    entry->last_value = point->value;
}

bool metric_names_point(struct metric_names *names,
                        struct str name,
                        const int64_t *step,
                        struct agent_point *point_out)
{
    struct name_entry *entry = entry_given(names, name);
    if (entry == NULL) {
        return false;
    }
    point_out->name = entry->text;
    point_out->step = step != NULL ? *step : (int64_t)entry->count;
    entry->counted |= step == NULL;
    entry_count(entry, point_out);
    return true;
}

/* ---- points of a line -------------------------------------------------------------
 */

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

void scan_unclear(struct line_scan *scan, struct str number)
{
    if (!scan->names->has_unclear) {
        scan->names->has_unclear = true;
        metric_names_remark(
            scan->names, mem_printf("'%.*s' is not read as a metric: its comma may be "
                                    "a decimal one or part thousands",
                                    STR_ARG(number)));
    }
}

void metric_names_remark(struct metric_names *names, char *text)
{
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&names->remarks, text);
}

char *metric_names_take_remark(struct metric_names *names)
{
    if (names->remarks.len == 0) {
        return NULL;
    }
    char *oldest = names->remarks.ptr[0];
    vec_remove_at(&names->remarks, 0);
    return oldest;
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

static bool is_news(const struct line_scan *scan,
                    const struct name_entry *entry,
                    const struct agent_point *point,
                    bool stepped)
{
    if (scan->muted || entry->count == 0) {
        return !scan->muted;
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
    struct name_entry *entry = entry_of(point);
    entry_count(entry, point);
    if (entry->capital_of > 0) {
        struct wanted_name *wanted = &names->wanted.ptr[entry->capital_of - 1];
        wanted->capital.len -= wanted->capital.len == CAPITAL_POINTS_MAX;
        vec_push(&wanted->capital, *point);
    }
}

void scan_tell_capitals(struct line_scan *scan)
{
    for (size_t i = 0; i < scan->names->wanted.len; i++) {
        struct wanted_name *wanted = &scan->names->wanted.ptr[i];
        struct name_entry *entry = map_str_get(&scan->names->entries, wanted->name);
        size_t len = entry->count == 0 ? wanted->capital.len : 0;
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
static void tell_held(struct line_scan *scan, size_t len)
{
    struct metric_names *names = scan->names;
    for (size_t i = 0; i < len; i++) {
        struct agent_point point = names->held.ptr[i];
        struct name_entry *entry = entry_of(&point);
        if (entry->count == 0 || !is_repeated(entry, &point)) {
            point.time_ms = scan->time_ms;
            take_point(names, &point);
            vec_push(&scan->points->items, point);
        }
    }
    for (size_t i = len; i < names->held.len; i++) {
        names->held.ptr[i - len] = names->held.ptr[i];
    }
    names->held.len -= len;
}

void scan_tell_held(struct line_scan *scan)
{
    tell_held(scan, scan->names->held.len);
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
        tell_held(scan, old);
        old = 0;
    }
    if (old == 0) {
        names->held_ms = scan->time_ms;
    }
    merge_held(names, old);
    scan->drew = true;
}

void scan_settle(struct line_scan *scan, size_t from)
{
    bool stepped = scan->step_rank < STEP_NONE;
    if (scan->drawn && stepped && scan->points->items.len > from) {
        hold(scan, from);
        scan->step_rank = STEP_NONE;
        scan->has_epoch = false;
        return;
    }
    size_t len = from;
    for (size_t i = from; i < scan->points->items.len; i++) {
        struct agent_point point = scan->points->items.ptr[i];
        struct name_entry *entry = entry_of(&point);
        point.step = stepped ? scan->step : (int64_t)entry->count;
        scan->settled++;
        if (is_news(scan, entry, &point, stepped)) {
            entry->counted |= !stepped || scan->numbered;
            take_point(scan->names, &point);
            scan->points->items.ptr[len++] = point;
        }
    }
    scan->points->items.len = len;
    scan->step_rank = STEP_NONE;
    scan->has_epoch = false;
}
