/* SPDX-License-Identifier: Apache-2.0 */
/* label_value.c – normalises, interns and sorts labels and predictions. */
#include "serving/measure/label_value.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/mem.h"
#include "base/num.h"
#include "base/owned.h"

void label_value_texts_fini(struct label_value_texts *texts)
{
    map_str_destroy_all(&texts->map, mem_free);
}

struct label_value label_value_text(struct label_value_texts *texts, const char *text)
{
    struct label_value seen = { .text = NULL };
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

bool label_value_read(struct label_value_texts *texts,
                      const json_t *value,
                      struct label_value *out)
{
    if (json_is_string(value)) {
        *out = label_value_text(texts, json_string_value(value));
        return true;
    }
    if (json_is_boolean(value)) {
        *out = (struct label_value){ .number = json_is_true(value) ? 1.0 : 0.0 };
        return true;
    }
    *out = (struct label_value){ .number = json_number_value(value) };
    return json_is_number(value);
}

static int compare(const void *left, const void *right)
{
    const struct label_value *a = left;
    const struct label_value *b = right;
    if (a->text != NULL && b->text != NULL) {
        return strcmp(a->text, b->text);
    }
    if (a->text != NULL || b->text != NULL) {
        return a->text != NULL ? 1 : -1;
    }
    return (a->number > b->number) - (a->number < b->number);
}

bool label_value_eq(struct label_value a, struct label_value b)
{
    return a.text == b.text && (a.text != NULL || a.number == b.number);
}

void label_value_set_add(struct label_value_set *set,
                         const struct label_value *list,
                         size_t len)
{
    vec_reserve(&set->list, set->list.len + len);
    for (size_t i = 0; i < len; i++) {
        vec_push(&set->list, list[i]);
    }
}

void label_value_set_sort(struct label_value_set *set)
{
    size_t served = 0;
    if (set->list.len > 0) {
        qsort(set->list.ptr, set->list.len, sizeof *set->list.ptr, compare);
    }
    for (size_t i = 0; i < set->list.len; i++) {
        if (served == 0
            || !label_value_eq(set->list.ptr[i], set->list.ptr[served - 1])) {
            set->list.ptr[served++] = set->list.ptr[i];
        }
    }
    set->list.len = served;
}

size_t label_value_set_find(const struct label_value_set *set, struct label_value value)
{
    const struct label_value *found =
        set->list.len == 0 ? NULL
                           : bsearch(&value, set->list.ptr, set->list.len,
                                     sizeof *set->list.ptr, compare);
    return found != NULL ? (size_t)(found - set->list.ptr) : set->list.len;
}

void label_value_set_fini(struct label_value_set *set)
{
    vec_fini(&set->list);
}
