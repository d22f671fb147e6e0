/* SPDX-License-Identifier: Apache-2.0 */
/* shape_learn.h – records the shapes of lines that took the full parse. */
#ifndef METRICS_NAME_SHAPE_LEARN_H
#define METRICS_NAME_SHAPE_LEARN_H

#include "metrics/state/scan.h"

/* Call it before the line is tokenized. */
void shape_begin(struct metric_names *names, struct str line);
/* Adds a number that was used, and sets the slot's position. An empty number makes the
 * line uncacheable. */
void shape_add(struct metric_names *names, struct str number, struct shape_slot slot);
/* Stores the shape once the line has been parsed. */
void shape_learn(struct metric_names *names, struct str line);

#endif
