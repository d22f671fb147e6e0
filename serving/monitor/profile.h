/* SPDX-License-Identifier: Apache-2.0 */
/* profile.h – the distribution of each column of a sample, as counts in the bins of
 * drift.h. A reference defines the bins:
 *
 *   {"id", "rows", "layout": as in row.h,
 *    "columns": [{"name", "edges" or "categories", COUNTS}, …]}
 *
 * The profile of a window only counts in them, and contains no value of any row:
 *
 *   {"reference": ID, "rows", "unmatched", "new_columns": {NAME: true},
 *    "columns": [{COUNTS}, …]}
 *
 * A column with values outside its categories also counts them by hash, in "hashed".
 * COUNTS are "counts" (the last bin: missing values), "seen" (rows that have the
 * column) and "texts" (in a numeric column; they count in the last bin). `unmatched`
 * rows have none of the reference's inputs, which count as missing. Pure. */
#ifndef SERVING_MONITOR_PROFILE_H
#define SERVING_MONITOR_PROFILE_H

#include "serving/monitor/sample.h"

/* New; NULL: the sample has no cells. is_classifier: integer predictions are
 * categories. */
json_t *profile_reference(const struct sample *sample,
                          json_t *layout,
                          bool is_classifier) MUST_USE;
/* New. */
json_t *profile_count(const json_t *reference, const struct sample *sample) MUST_USE;

/* Of a column of a reference: from 2 to DRIFT_BINS_MAX. */
size_t profile_bins(const json_t *column);

#endif
