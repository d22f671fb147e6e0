/* SPDX-License-Identifier: Apache-2.0 */
/* context.h – what the rest of a line, and a heading above it, show about a pair. */
#ifndef METRICS_NAME_CONTEXT_H
#define METRICS_NAME_CONTEXT_H

#include "metrics/state/scan.h"

#define LABEL_BYTES_MAX 128u

struct pair_context {
    enum data_phase phase;
    bool reference, part, best, outcome, training, has_epoch,
        has_batch; /* as in series_traits */
    /* The line's fixed words, in lower case: "epoch batch". Empty: it has none. */
    char label[LABEL_BYTES_MAX];
};

void pair_context(const struct line_scan *scan,
                  const struct metric_pair *pair,
                  struct pair_context *out);
/* The last word of the text if it changes the meaning of a name that follows, as in
 * "policy loss"; else empty. */
struct str modifier_before(struct str text);

/* The phase that a line without metrics announces: "Validation results:". */
enum data_phase heading_phase(struct str line);

#endif
