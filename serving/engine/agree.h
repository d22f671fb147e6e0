/* SPDX-License-Identifier: Apache-2.0 */
/* agree.h – whether two responses of a model differ by more than rounding. Pure.
 *
 * A library sums in another order when it computes more rows at once, so the last
 * digits may change. The tolerance for each number of a prediction follows from the
 * values that the model has returned in that position. */
#ifndef SERVING_ENGINE_AGREE_H
#define SERVING_ENGINE_AGREE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/str.h"

/* Further numbers of a prediction share the ranges of these. */
#define OUTPUT_RANGES_MAX 32

struct output_range {
    double low, high;
    bool is_set;
    bool is_double; /* some value was not a float32 */
};

/* Zeroed: nothing has been seen. */
struct output_ranges {
    struct output_range of[OUTPUT_RANGES_MAX];
    bool is_varied; /* they cover different inputs; set by the caller */
};

/* response: JSON with the predictions for `rows` rows. */
void output_ranges_add(struct output_ranges *ranges,
                       struct str response,
                       uint32_t rows);
/* The largest difference in units of the tolerance: up to 1, they agree. Infinite if
 * anything but numbers differs. `a` must have been added to the ranges. */
double responses_distance(const struct output_ranges *ranges,
                          struct str a,
                          struct str b,
                          uint32_t rows);

#endif
