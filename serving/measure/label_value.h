/* SPDX-License-Identifier: Apache-2.0 */
/* label_value.h – a label or a prediction in comparable form: 1, 1.0, "1" and true are
 * the same class. Private to this module. */
#ifndef SERVING_MEASURE_LABEL_VALUE_H
#define SERVING_MEASURE_LABEL_VALUE_H

#include <stdbool.h>
#include <stddef.h>

#include "base/json.h"
#include "base/map.h"
#include "base/vec.h"

struct label_value {
    const char *text; /* NULL: it is a number. Equal texts are one copy, of `texts` */
    double number;
};

/* Keeps one copy of each text. Zeroed: none. */
struct label_value_texts {
    struct map_str map;
};
void label_value_texts_fini(struct label_value_texts *texts);

/* False: the value is no text, number or boolean. */
bool label_value_read(struct label_value_texts *texts,
                      const json_t *value,
                      struct label_value *out);
struct label_value label_value_text(struct label_value_texts *texts, const char *text);

bool label_value_eq(struct label_value a, struct label_value b);

/* Different ones, numbers before texts, each in order. */
struct label_value_set {
    VEC(struct label_value) list;
};
/* Adds all of them; the set is in order only after label_value_set_sort. */
void label_value_set_add(struct label_value_set *set,
                         const struct label_value *list,
                         size_t len);
void label_value_set_sort(struct label_value_set *set);
/* The place in the sorted set; its length: not in it. */
size_t label_value_set_find(const struct label_value_set *set,
                            struct label_value value);
void label_value_set_fini(struct label_value_set *set);
#define AUTO_LABEL_VALUE_SET CLEANUP(label_value_set_fini)

#endif
