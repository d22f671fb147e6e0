/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of metrics/tokenize/ use. */
#ifndef METRICS_TOKENIZE_INTERNAL_H
#define METRICS_TOKENIZE_INTERNAL_H

#include "metrics/state/state.h"

/* ---- json_line.c: pairs from a JSON object on one line. */

/* Adds them to names->pairs. False if the line is not an object; the pairs before the
 * error stay. */
bool tokenize_json(struct line_scan *scan, struct str line);

/* ---- mentions.c: metrics of the sweep file on lines that have no regular format. */

/* Adds those that names->pairs lacks. */
void tokenize_mentions(struct line_scan *scan, struct str line);

/* ---- more_values.c: values that are followed by a slash or arrow and another number.
 */

/* For the metrics of the sweep file on the line: splits "loss (train/val): 0.3/0.6"
 * into a pair for each phase, marks other slashes as doubtful, and follows arrows. */
void tokenize_more_values(struct line_scan *scan);

/* ---- pairs.c: pairs with a separator: "loss=0.4", "acc: 92%". */

/* Adds them to names->pairs. */
void tokenize_pairs(struct line_scan *scan, struct str line);

/* ---- words.c: pairs without a separator: "train loss 0.41". */

/* Adds them to names->pairs. */
void tokenize_words(struct line_scan *scan, struct str line);
/* Whether the word is "nan" or "inf". */
bool word_is_not_finite(struct str word);

#endif
