/* SPDX-License-Identifier: Apache-2.0 */
/* seen.h – a label or a prediction in comparable form: 1, 1.0, "1" and true are
 * the same class. Private to this module. */
#ifndef SERVING_MEASURE_SEEN_H
#define SERVING_MEASURE_SEEN_H

#include <stdbool.h>
#include <stddef.h>

#include "base/json.h"
#include "base/map.h"
#include "base/vec.h"

struct seen {
    const char *text; /* NULL: it is a number. Equal texts are one copy, of `texts` */
    double number;
};

/* Keeps one copy of each text. Zeroed: none. */
struct seen_texts {
    struct map_str map;
};
void seen_texts_fini(struct seen_texts *texts);

/* False: the value is no text, number or boolean. */
bool seen_read(struct seen_texts *texts, const json_t *value, struct seen *out);
struct seen seen_text(struct seen_texts *texts, const char *text);

bool seen_eq(struct seen a, struct seen b);

/* Different ones, numbers before texts, each in order. */
struct seen_set {
    VEC(struct seen) list;
};
/* Adds all of them; the set is in order only after seen_set_sort. */
void seen_set_add(struct seen_set *set, const struct seen *list, size_t len);
void seen_set_sort(struct seen_set *set);
/* The place in the sorted set; its length: not in it. */
size_t seen_set_find(const struct seen_set *set, struct seen value);
void seen_set_fini(struct seen_set *set);
#define AUTO_SEEN_SET CLEANUP(seen_set_fini)

#endif
