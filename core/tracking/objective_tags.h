/* SPDX-License-Identifier: Apache-2.0 */
/* objective_tags.h – the tags in which a parent run or an experiment remembers how its
 * runs are ranked. The goal, "min" or "max", applies only to that metric. An empty
 * value is the same as no tag. */
#ifndef CORE_TRACKING_OBJECTIVE_TAGS_H
#define CORE_TRACKING_OBJECTIVE_TAGS_H

#define TAG_OBJECTIVE_METRIC "winnow.objective.metric"
#define TAG_OBJECTIVE_GOAL   "winnow.objective.goal"

#endif
