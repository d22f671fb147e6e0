/* SPDX-License-Identifier: Apache-2.0 */
/* booster_categories.h – the categories of a pandas column. A model sees a value's
 * code, which is its index in the list. */
#ifndef SERVING_MODEL_BOOSTER_CATEGORIES_H
#define SERVING_MODEL_BOOSTER_CATEGORIES_H

#include <stdbool.h>
#include <stddef.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/map.h"
#include "base/str.h"

struct categories {
    size_t len;
    bool has_strings;
    bool has_empty;   /* the string "" */
    bool is_words;    /* strings, none of which is a number or a boolean */
    bool is_identity; /* 0, 1, 2, …: each value is its own code */
    /* private: both map to an item of `codes` */
    struct map_str by_text;
    struct map_u64 by_number;
    double *codes;
};

/* list: a validated JSON array (base/json_view.h). False: an item is not a string,
 * number or boolean, or occurs twice. Needs categories_fini in either case. */
bool categories_read(struct str list, struct categories *out);
void categories_fini(struct categories *categories);

/* The code of a cell, which is JSON and not null; NaN for an unseen value, as in
 * pandas. ERR_USAGE: the cell has the wrong type or is ambiguous. */
enum err_code categories_code(const struct categories *categories,
                              struct str cell,
                              double *out,
                              struct err *err) MUST_USE;

#endif
