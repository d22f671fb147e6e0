/* SPDX-License-Identifier: Apache-2.0 */
/* metric_advice.h – what to do about a metric that a program printed, but that was not
 * parsed. */
#ifndef ANALYSIS_CHECKS_METRIC_ADVICE_H
#define ANALYSIS_CHECKS_METRIC_ADVICE_H

#include "base/compiler.h"
#include "base/json.h"
#include "base/str.h"

/* Returns a new object, or NULL if the output does not mention the metric:
 *
 *   advice       one line of text
 *   suggestion   {pattern, metrics, values: [{step, value}]}; only if the metric parser
 * read exactly the metric's values with that pattern. `metrics` is the new value of
 *                that key in `sweep_text`
 *   candidates   otherwise, some lines that mention the metric */
json_t *
metric_advice(const char *metric, struct str output, const char *sweep_text) MUST_USE;

#endif
