/* SPDX-License-Identifier: Apache-2.0 */
/* outcomes.c – keeps "Improved: epoch 6 loss=0.4" and "No improvement: epoch 7
 * loss=0.45" in one curve. Pure.
 *
 * Such lines are one series only as long as each step has a single value. A program
 * that prints the best value in addition to the current one has two series. */
#include "metrics/name/name.h"

#include <string.h>

/* Series of batches may simply be logged at different steps, so their words must show
 * that they are outcomes. */
static bool are_alike(const struct series *series, const struct series *chosen)
{
    const struct series_traits *a = &series->traits;
    const struct series_traits *b = &chosen->traits;
    bool same_name = a->rank == b->rank && strcmp(series->name, chosen->name) == 0;
    return (a->outcome || b->outcome || (a->has_epoch && !a->has_batch))
           && (same_name || a->best != b->best) && a->rank != RANK_NEVER
           && a->phase == b->phase && a->part == b->part && a->reference == b->reference
           && !a->running && !b->running && a->has_epoch == b->has_epoch
           && a->has_batch == b->has_batch;
}

static bool is_alone(const struct metric_names *names, const struct observation *seen)
{
    for (size_t i = 0; i < names->observed.len; i++) {
        const struct observation *other = &names->observed.ptr[i];
        if (other != seen && other->series->choice == seen->series->choice) {
            return false;
        }
    }
    return true;
}

void join_outcomes(struct line_scan *scan)
{
    struct metric_names *names = scan->names;
    for (size_t i = 0; i < names->observed.len && scan->step_rank < STEP_NONE; i++) {
        struct observation *seen = &names->observed.ptr[i];
        struct series *chosen = seen->series->choice->chosen;
        if (chosen != NULL && chosen != seen->series && chosen->stepped
            && seen->series->count == 0 && chosen->repeats == 0
            && scan->step > chosen->last_step && are_alike(seen->series, chosen)
            && is_alone(names, seen)) {
            seen->series = chosen;
        }
    }
}
