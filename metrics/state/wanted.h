/* SPDX-License-Identifier: Apache-2.0 */
/* wanted.h – matches printed names against the metric names in the sweep file, ignoring
 * case and separators: "Val Loss" is "val_loss". */
#ifndef METRICS_STATE_WANTED_H
#define METRICS_STATE_WANTED_H

#include "metrics/state/scan.h"

/* The pair's name with the text before it on the line. */
struct str pair_with_prefix(const struct metric_pair *pair);
/* The number of bytes at the end of the text that match the name; 0: no match. */
size_t wanted_suffix_len(struct str text, struct str name);
/* The sweep file's name that matches this one; else the name itself. */
struct str wanted_spelling(const struct metric_names *names, struct str name);
/* Sets the phase, base and has_label from the name. */
void wanted_find_base(struct wanted_name *wanted);
/* Whether the pair has the name's base, so that its context decides. */
bool wanted_has_base(const struct wanted_name *wanted, const struct metric_pair *pair);
/* Whether the pair may be a metric of the sweep file. */
bool metric_is_wanted(const struct metric_names *names, const struct metric_pair *pair);

#endif
