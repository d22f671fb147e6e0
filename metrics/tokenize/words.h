/* SPDX-License-Identifier: Apache-2.0 */
/* words.h – pairs without a separator: "train loss 0.41". */
#ifndef METRICS_TOKENIZE_WORDS_H
#define METRICS_TOKENIZE_WORDS_H

#include "metrics/state/scan.h"

/* Adds them to names->pairs. */
void tokenize_words(struct line_scan *scan, struct str line);
/* Whether the word is "nan" or "inf". */
bool word_is_not_finite(struct str word);

#endif
