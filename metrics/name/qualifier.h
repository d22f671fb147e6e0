/* SPDX-License-Identifier: Apache-2.0 */
/* qualifier.h – words before a name that qualify it. */
#ifndef METRICS_NAME_QUALIFIER_H
#define METRICS_NAME_QUALIFIER_H

#include "metrics/state/scan.h"

/* *bytes_out of the text before the name become part of the name. */
enum qualifier pair_qualifier(const struct metric_pair *pair, size_t *bytes_out);
/* Renames the pair of "Accuracy of the network on 10,000 images: 75 %" to "Accuracy".
 */
void pair_rename_from_sentence(struct metric_pair *pair);
/* Names the pair of "score is: 0.5" after the word before the verb. */
void pair_skip_verb(struct metric_pair *pair);

#endif
