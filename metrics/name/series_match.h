/* SPDX-License-Identifier: Apache-2.0 */
/* series_match.h – finds the series of a pair that matches a metric of the sweep file.
 */
#ifndef METRICS_NAME_SERIES_MATCH_H
#define METRICS_NAME_SERIES_MATCH_H

#include "metrics/state/scan.h"

/* A pair and its name, unless it matches a metric of the sweep file. */
struct candidate {
    const struct metric_pair *pair;
    struct str name;
    enum qualifier qualifier;
    bool duplicated; /* the line has such a name twice */
};

/* Adds the series if it is new. `match` is how the name alone matches, without its
 * context. NULL: the pair is not a value of that metric. */
struct series *series_match(struct line_scan *scan,
                            const struct candidate *candidate,
                            struct wanted_name *wanted,
                            enum qualifier match);

#endif
