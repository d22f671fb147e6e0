/* SPDX-License-Identifier: Apache-2.0 */
/* line_step.h – finds the step of a line. */
#ifndef METRICS_NAME_LINE_STEP_H
#define METRICS_NAME_LINE_STEP_H

#include "metrics/state/scan.h"

/* Whether a pair with the name of a step is a time: "Step: 41ms", "per iter: 0.3". */
bool pair_is_duration(const struct line_scan *scan, const struct metric_pair *pair);
/* Finds a step without a separator ("Epoch 3") in the text before the first name. */
void step_before(struct line_scan *scan, struct str text);

#endif
