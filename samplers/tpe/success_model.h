/* SPDX-License-Identifier: Apache-2.0 */
/* success_model.h – predicts the probability that a trial at a point succeeds.
 *
 * The model is a small decision tree whose cuts must be statistically significant.
 * Random failures therefore cause no cut, and a region where trials failed keeps a
 * small probability. The tree is regrown for each suggestion from a bounded sample of
 * trials. */
#ifndef SAMPLERS_TPE_SUCCESS_MODEL_H
#define SAMPLERS_TPE_SUCCESS_MODEL_H

#include <stddef.h>
#include <stdint.h>

#include "core/history.h"
#include "samplers/tpe/axis.h"
#include "samplers/tpe/split.h"

enum {
    SUCCESS_DEPTH_MAX = 6,
    SUCCESS_NODES_MAX = 31
};

/* Children stand behind their parents, the right one behind the left. */
struct success_node {
    uint32_t left;  /* 0: a leaf */
    uint32_t param; /* what is compared */
    bool choice;    /* it is a choice: that with the index `from` goes left, others
                       right */
    uint64_t seen;  /* choices there were, a bit for each: others stay here */
    double from;    /* of a number: up to here all go left … */
    double to;      /* … from here on all right, and between them partly so */
    double share;   /* success rate here, smoothed towards the parent's */
    uint32_t tried; /* trials here */
};

struct success_model {
    size_t len; /* 1: the same chance everywhere */
    struct success_node nodes[SUCCESS_NODES_MAX];
};

/* axes: one for each parameter of the history's space. */
void success_model_init(struct success_model *success,
                        const struct axis *axes,
                        const struct history *history,
                        const struct split *split);

/* Regions with few failures are retested occasionally, later the more failed there. If
 * a retest is due, this makes that region the only promising one. */
void success_model_retest(struct success_model *success);

/* Writes ln of the chance at each of n points, rows of `dims` internal values. */
void success_log_probability(const struct success_model *success,
                             const struct axis *axes,
                             size_t dims,
                             size_t n,
                             const double *points,
                             double *out);

/* False for a point that an edited space does not have. */
bool row_has_point(const struct history *history, size_t row);

#endif
