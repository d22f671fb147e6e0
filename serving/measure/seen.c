/* SPDX-License-Identifier: Apache-2.0 */
/* seen.c – normalises, interns and sorts labels and predictions. */
#include "serving/measure/seen.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/mem.h"
#include "base/num.h"

void seen_texts_fini(struct seen_texts *texts)
{
    size_t at = 0;
    void *text = NULL;
    while (map_str_next(&texts->map, &at, NULL, &text)) {
        mem_free(text);
    }
    map_str_fini(&texts->map);
}

struct seen seen_text(struct seen_texts *texts, const char *text)
{
    struct seen seen = { .text = NULL };
    if (num_parse_f64(str_from(text), &seen.number) == ERR_OK) {
        return seen;
    }
    if (strcasecmp(text, "true") == 0 || strcasecmp(text, "false") == 0) {
        seen.number = strcasecmp(text, "true") == 0 ? 1.0 : 0.0;
        return seen;
    }
    char *copy = map_str_get(&texts->map, str_from(text));
    if (copy == NULL) {
        copy = mem_strdup(text);
        map_str_set(&texts->map, str_from(text), copy);
    }
    seen.text = copy;
    return seen;
}

bool seen_read(struct seen_texts *texts, const json_t *value, struct seen *out)
{
    if (json_is_string(value)) {
        *out = seen_text(texts, json_string_value(value));
        return true;
    }
    if (json_is_boolean(value)) {
        *out = (struct seen){ .number = json_is_true(value) ? 1.0 : 0.0 };
        return true;
    }
    *out = (struct seen){ .number = json_number_value(value) };
    return json_is_number(value);
}

static int compare(const void *left, const void *right)
{
    const struct seen *a = left;
    const struct seen *b = right;
    if (a->text != NULL && b->text != NULL) {
        return strcmp(a->text, b->text);
    }
    if (a->text != NULL || b->text != NULL) {
        return a->text != NULL ? 1 : -1;
    }
    return (a->number > b->number) - (a->number < b->number);
}

bool seen_eq(struct seen a, struct seen b)
{
    return a.text == b.text && (a.text != NULL || a.number == b.number);
}

void seen_set_add(struct seen_set *set, const struct seen *list, size_t len)
{
    vec_reserve(&set->list, set->list.len + len);
    for (size_t i = 0; i < len; i++) {
        vec_push(&set->list, list[i]);
    }
}

void seen_set_sort(struct seen_set *set)
{
    size_t kept = 0;
    if (set->list.len > 0) {
        qsort(set->list.ptr, set->list.len, sizeof *set->list.ptr, compare);
    }
    for (size_t i = 0; i < set->list.len; i++) {
        if (kept == 0 || !seen_eq(set->list.ptr[i], set->list.ptr[kept - 1])) {
            set->list.ptr[kept++] = set->list.ptr[i];
        }
    }
    set->list.len = kept;
}

size_t seen_set_find(const struct seen_set *set, struct seen value)
{
    const struct seen *found = set->list.len == 0
                                   ? NULL
                                   : bsearch(&value, set->list.ptr, set->list.len,
                                             sizeof *set->list.ptr, compare);
    return found != NULL ? (size_t)(found - set->list.ptr) : set->list.len;
}

void seen_set_fini(struct seen_set *set)
{
    vec_fini(&set->list);
}
