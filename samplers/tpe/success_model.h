/* SPDX-License-Identifier: Apache-2.0 */
/* success_model.h – how likely a trial at some point is to end well, learned from those
 * that ended and those that failed.
 *
 * A small decision tree: each cut parts the space by one parameter where failures lie
 * mostly on one side, and stays only if chance would hardly give such a difference. So
 * failures that depend on nothing cut nothing, and a part where trials failed keeps
 * some chance. The tree is grown anew for each suggestion, from a bounded number of
 * trials.
 */
#ifndef SAMPLERS_TPE_SUCCESS_MODEL_H
#define SAMPLERS_TPE_SUCCESS_MODEL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/history.h"
#include "samplers/tpe/axis.h"
#include "samplers/tpe/split.h"

enum {
    CHANCE_DEPTH_MAX = 6,
    CHANCE_NODES_MAX = 31
};

/* Children stand behind their parents, the right one behind the left. */
struct chance_node {
    uint32_t left;  /* 0: a leaf */
    uint32_t param; /* what is compared */
    bool choice;    /* it is a choice: that with the index `from` goes left, others
                       right */
    uint64_t seen;  /* choices there were, a bit for each: others stay here */
    double from;    /* of a number: up to here all go left … */
    double to;      /* … from here on all right, and between them partly so */
    double share;   /* of the trials here that ended well, doubted if they are few */
    uint32_t tried; /* trials here */
};

struct chance {
    size_t len; /* 1: the same chance everywhere */
    struct chance_node nodes[CHANCE_NODES_MAX];
};

/* axes: one for each parameter of the history's space. */
void chance_init(struct chance *chance,
                 const struct axis *axes,
                 const struct history *history,
                 const struct split *split);

/* A part where a few trials failed is asked about again from time to time, the more
 * failed there the later. If that is due, only that part seems to have a chance. */
void chance_doubt(struct chance *chance);

/* Writes ln of the chance at each of n points, rows of `dims` internal values. */
void chance_of(const struct chance *chance,
               const struct axis *axes,
               size_t dims,
               size_t n,
               const double *points,
               double *out);

#endif
