/* SPDX-License-Identifier: Apache-2.0 */
/* trial_repeats.h – summarises the repeated runs of a stored trial. */
#ifndef STORE_QUERY_TRIAL_REPEATS_H
#define STORE_QUERY_TRIAL_REPEATS_H

#include "core/repeat.h"
#include "store/query/internal.h"

struct repeats {
    struct run_summary runs; /* that finished */
    uint32_t total, failed;  /* that ended; `failed` includes the diverged */
    double low, high;        /* of the values of `runs` */
};

/* Without repeats, `runs` is the trial's own value. */
struct repeats trial_repeats_read(const struct subject *subject,
                                  const struct columns *columns,
                                  size_t row);

/* Whether trials with equal points may differ in more than noise. `rows` has the row of
 * the columns for each of them. */
bool trials_hide_differences(struct db *db,
                             const struct trials *trials,
                             const struct columns *columns,
                             const size_t *rows);

#endif
