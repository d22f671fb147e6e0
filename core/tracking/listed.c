/* SPDX-License-Identifier: Apache-2.0 */
/* listed.c – adds an entry to a list of inputs or outputs without duplicates. */
#include "core/tracking/tracking.h"

static bool is_same_member(const json_t *a, const json_t *b, const char *name)
{
    const json_t *x = json_object_get(a, name);
    return x != NULL && json_equal(x, json_object_get(b, name));
}

static bool is_same(const json_t *a, const json_t *b)
{
    const json_t *dataset = json_object_get(a, "dataset");
    const json_t *other = json_object_get(b, "dataset");
    return is_same_member(a, b, "model_id")
           || (is_same_member(dataset, other, "name")
               && is_same_member(dataset, other, "digest"));
}

void listed_put(json_t *list, json_t *item)
{
    size_t i = 0;
    while (i < json_array_size(list) && !is_same(json_array_get(list, i), item)) {
        i++;
    }
    if (i == json_array_size(list)) {
        json_push(list, json_incref(item));
    } else if (json_object_get(item, "model_id") != NULL) {
        IGNORE_ERR(json_array_set(list, i, item) == 0, "the place is there");
    }
}
