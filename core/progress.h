/* SPDX-License-Identifier: Apache-2.0 */
/* progress.h – how much of its budget a sweep had used when a point was asked for. It
 * is recorded with the trial, so that a suggestion which depends on it can be replayed.
 */
#ifndef CORE_PROGRESS_H
#define CORE_PROGRESS_H

#include <stdint.h>

#define PROGRESS_RUNNING_MAX 16u

struct budget_progress {
    uint32_t slots; /* trials that can run at once; 0: nothing was noted */
    uint32_t begun; /* trials that count against `budget.trials`, or are open */
    int64_t clock_ms;
    uint32_t running_ms[PROGRESS_RUNNING_MAX]; /* of the first open trials */
};

#endif
