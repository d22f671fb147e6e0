/* SPDX-License-Identifier: Apache-2.0 */
/* trial_rank.h – compares the rows of a response to the `columns` query. */
#ifndef FIGURE_PLOTS_TRIAL_RANK_H
#define FIGURE_PLOTS_TRIAL_RANK_H

#include "base/json.h"

/* Less is better. NaN if that trial cannot be the best, or has no finite value. */
double trial_rank(const json_t *columns, size_t row);

#endif
