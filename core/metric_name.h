/* SPDX-License-Identifier: Apache-2.0 */
/* metric_name.h – what the name of a metric suggests: its goal, and how likely it is to
 * be the objective. */
#ifndef CORE_METRIC_NAME_H
#define CORE_METRIC_NAME_H

#include "base/base.h"

/* Whether a capital at `at` starts a new word, as in "valAcc" and "AUCScore". */
bool name_splits_at(struct str name, size_t at);

/* Whether greater is better, judging by the name; *known_out: the name suggests
 * a goal. */
bool metric_is_max(struct str name, bool *known_out);
/* Stricter than *known_out: people also call an error a "score". */
bool metric_goal_is_certain(struct str name);
/* Whether it is named like a run time or a latency. */
bool metric_is_duration(struct str name);
/* Whether it is named like work per time. */
bool metric_is_speed(struct str name);

/* Followed by a metric; the value is the unit that a trial last printed for it. */
#define TAG_UNIT "winnow.unit."
/* The warning that trials differ in it. */
#define WARNING_UNITS "units"

/* In ascending order of the likelihood of being the objective. */
enum metric_role {
    METRIC_ROLE_AUXILIARY, /* times, counters, deviations, results of single folds */
    METRIC_ROLE_TRAINING,
    METRIC_ROLE_UNKNOWN,
    METRIC_ROLE_LOSS, /* a plain loss is usually that of the training */
    METRIC_ROLE_RESULT,
    METRIC_ROLE_TEST,
    METRIC_ROLE_VALIDATION,
    METRIC_ROLE_OBJECTIVE
};
enum metric_role metric_role_of(struct str name);

/* As "bm25 recall" is of "recall". */
bool metric_is_row_of(struct str name, struct str column);

#endif
