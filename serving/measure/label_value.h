/* SPDX-License-Identifier: Apache-2.0 */
/* label_value.h – a label or a prediction in comparable form: 1, 1.0, "1" and true are
 * the same class. Private to this module. */
#ifndef SERVING_MEASURE_LABEL_VALUE_H
#define SERVING_MEASURE_LABEL_VALUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/json.h"
#include "base/map.h"
#include "base/vec.h"

struct label_value {
    const char *text; /* NULL: it is a number. Equal texts are one copy, of `texts` */
    double number;
    int64_t exact;        /* an integer too large for `number` to identify; else 0 */
    const char *spelling; /* the string that it was read from, of `texts`; or NULL */
};

/* Keeps one copy of each text. Zeroed: none. */
struct label_value_texts {
    struct map_str map;
    bool is_verbatim; /* strings are no longer read as numbers */
};
void label_value_texts_fini(struct label_value_texts *texts);

/* False: the value is no text, number or boolean. */
bool label_value_read(struct label_value_texts *texts,
                      const json_t *value,
                      struct label_value *out);
struct label_value label_value_text(struct label_value_texts *texts, const char *text);

/* As a text: its spelling, or else its digits. */
struct label_value label_value_verbatim(struct label_value_texts *texts,
                                        struct label_value value);

bool label_value_eq(struct label_value a, struct label_value b);

/* Owned. */
char *label_value_print(struct label_value value) MUST_USE;
/* For messages: shortened, safe for a terminal, and in quotes if it is a string. */
struct label_quote {
    char text[72];
};
struct label_quote label_value_quote(struct label_value value);

typedef bool label_value_test_fn(struct label_value value);
bool label_value_is_text(struct label_value value);
/* It was not read from a string. */
bool label_value_is_unquoted(struct label_value value);
/* A number that is not an integer. */
bool label_value_is_fraction(struct label_value value);
/* Anything but a number within 0..1. */
bool label_value_is_no_probability(struct label_value value);
/* The index of the first value that passes the test; len if none does. */
size_t
label_value_find(const struct label_value *list, size_t len, label_value_test_fn *test);
bool label_value_any(const struct label_value *list,
                     size_t len,
                     label_value_test_fn *test);

/* Different ones, numbers before texts, each in order. */
struct label_value_set {
    VEC(struct label_value) list;
    const char *merged[2]; /* two spellings of one member, once sorted; NULL: none */
};
/* Adds all of them; the set is in order only after label_value_set_sort. */
void label_value_set_add(struct label_value_set *set,
                         const struct label_value *list,
                         size_t len);
void label_value_set_sort(struct label_value_set *set);
/* The place in the sorted set; its length: not in it. */
size_t label_value_set_find(const struct label_value_set *set,
                            struct label_value value);
bool label_value_set_has(const struct label_value_set *set, struct label_value value);
/* Whether the set is one or both of two classes whose positive one is a convention,
 * such as 0 and 1, or no and yes. pair_out: the negative class, then the positive one.
 */
bool label_value_set_as_binary(const struct label_value_set *set,
                               struct label_value_texts *texts,
                               struct label_value pair_out[2]);
void label_value_set_fini(struct label_value_set *set);
#define AUTO_LABEL_VALUE_SET CLEANUP(label_value_set_fini)

#endif
