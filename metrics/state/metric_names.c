/* SPDX-License-Identifier: Apache-2.0 */
/* metric_names.c – the metric names of an attempt: their counts and limits, and what
 * presets remember. */
#include "metrics/state/state.h"

#include <string.h>
#include <strings.h>

#include "base/limits.h"
#include "base/owned.h"
#include "core/entry.h"

/* Distinct refused names that are told apart; more are not counted. */
#define REFUSED_NAMES_MAX 10000u
/* What a search costs that finds no place to start. */
#define SEARCH_STEPS_LEAST 5
/* Ordinary patterns need less for a line, so they never skip one. */
#define FREE_STEPS_PER_LINE 1000

struct metric_names *metric_names_create(void)
{
    struct metric_names *names = mem_alloc(sizeof *names);
    strbuf_init(&names->plain, METRIC_TEXT_MAX);
    strbuf_init(&names->phrase, LINE_BYTES_MAX);
    strbuf_init(&names->header, LINE_BYTES_MAX);
    strbuf_init(&names->table.header, LINE_BYTES_MAX);
    strbuf_init(&names->series_name, LINE_BYTES_MAX);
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
    names->search_credit += may ? FREE_STEPS_PER_LINE : 0;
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

static void preset_memory_fini(struct preset_memory *memory)
{
    strbuf_fini(&memory->held);
    metric_folds_fini(&memory->folds);
    mem_free(memory->set);
    mem_free(memory->name);
}

void metric_pairs_reset(struct metric_names *names)
{
    for (size_t i = 0; i < names->pairs.len; i++) {
        mem_free(names->pairs.ptr[i].owned);
    }
    names->pairs.len = 0;
}

void metric_names_destroy(struct metric_names *names)
{
    if (names == NULL) {
        return;
    }
    map_str_destroy_all(&names->entries, mem_free);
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
        for (size_t origin = 0; origin < ORIGIN_NR; origin++) {
            series_choice_fini(&names->wanted.ptr[i].choices[origin]);
        }
    }
    for (size_t i = 0; i < names->notes.len; i++) {
        mem_free(names->notes.ptr[i].text);
    }
    vec_fini(&names->notes);
    vec_fini(&names->observed);
    strbuf_fini(&names->series_name);
    strbuf_fini(&names->table.header);
    vec_fini(&names->wanted);
    strbuf_fini(&names->phrase);
    strbuf_fini(&names->header);
    vec_fini(&names->held);
    vec_fini(&names->waiting);
    vec_destroy_all(&names->remarks, mem_free);
    mem_free(names);
}

uint64_t metric_names_refused(const struct metric_names *names)
{
    return map_str_len(&names->refused);
}

bool metric_names_counted(const struct metric_names *names, const char *name)
{
    const struct name_entry *entry = map_str_get(&names->entries, str_from(name));
    bool shifted =
        names->epoch.before > 0 || names->clock.before > 0 || names->clock.went_back;
    return entry != NULL && (entry->counted || shifted);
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
    entry->anchor = names->closing_step;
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
    struct name_entry *entry = entry_add(names, text);
    struct wanted_name wanted = { .name = str_from(entry->text), .entry = entry };
    entry->wanted = true;
    wanted_find_base(&wanted);
    vec_push(&names->wanted, wanted);
}

void metric_names_use(struct metric_names *names, const char *name, unsigned use)
{
    metric_names_want(names, name);
    for (size_t i = 0; i < names->wanted.len; i++) {
        struct wanted_name *wanted = &names->wanted.ptr[i];
        wanted->use |= str_eq(wanted->name, str_from(name)) ? use : 0;
    }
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
    point_out->step = step != NULL ? *step : name_entry_next_step(entry);
    entry->counted |= step == NULL;
    name_entry_count(entry, point_out);
    if (step != NULL) {
        name_entry_anchor(entry);
    }
    return true;
}

void metric_names_remark(struct metric_names *names, char *text)
{
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&names->remarks, text);
}

bool metric_names_take_note(struct metric_names *names, struct metric_note *note_out)
{
    if (names->notes.len == 0) {
        return false;
    }
    *note_out = names->notes.ptr[0];
    vec_remove_at(&names->notes, 0);
    return true;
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
