/* SPDX-License-Identifier: Apache-2.0 */
/* downsample.h – few points of a curve that look like all of them: its first and last,
 * and of equal parts in between the least and the greatest each. So no peak is lost,
 * however narrow it is. Values that are no numbers are left out between the ends. Pure.
 */
#ifndef CORE_TRACKING_DOWNSAMPLE_H
#define CORE_TRACKING_DOWNSAMPLE_H

#include <stddef.h>
#include <stdint.h>

#include "base/vec.h"

/* Fewer cannot hold the ends, the least and the greatest. */
#define DOWNSAMPLE_MIN 4

struct sample {
    int64_t step, time_ms;
    double value;
};

struct downsample {
    VEC(struct sample) kept; /* in the order in which they came */
    /* private: */
    size_t total, parts, seen, part;
    bool any; /* of the part at hand there are … */
    struct sample least, greatest;
    size_t least_at, greatest_at;
    struct sample last;
};

/* Of `total` points, as far as is known, at most `max` ≥ DOWNSAMPLE_MIN are kept; all
 * when there are no more than that. */
void downsample_init(struct downsample *down, size_t total, size_t max);
/* The next point; more or fewer than `total` may come. */
void downsample_add(struct downsample *down, struct sample sample);
/* All have come: `kept` is complete. */
void downsample_end(struct downsample *down);
void downsample_fini(struct downsample *down);

#endif
