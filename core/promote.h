/* SPDX-License-Identifier: Apache-2.0 */
/* promote.h – trials that were stopped at a rung and stand by there: which of them may
 * go on now, and which never will. Pure: rules say what a value must be (`passes` of
 * core/pruner.h), here it is held against the values.
 */
#ifndef CORE_PROMOTE_H
#define CORE_PROMOTE_H

#include <stddef.h>
#include <stdint.h>

#include "base/vec.h"
#include "core/pruner.h"
#include "core/record.h"

/* By trial: the rung at which it was stopped, + 1; 0: it does not stand by. */
struct standby {
    VEC(uint16_t) rungs;
    uint32_t len; /* trials that stand by */
};

void standby_fini(struct standby *standby);
/* rung: -1: it does not stand by any more. */
void standby_set(struct standby *standby, uint32_t trial, int32_t rung);
/* -1: it does not. */
int32_t standby_rung(const struct standby *standby, uint32_t trial);

/* A trial that may go on. */
struct promotion {
    uint32_t trial;
    double loss; /* its, at the rung */
    struct prune_pass pass;
};

struct promotions {
    VEC(struct promotion) now; /* highest rung first, there the best first */
    VEC(uint32_t) never;       /* trials that too many are better than */
};

void promotions_fini(struct promotions *promotions);

/* The rule that lets trials of the sweep go on; NULL: none does. */
const struct stop_rule *promoting_rule(const struct stop_rules *rules);

/* Fills *promotions_out anew. view: of the sweep; trial, own and newest are not read.
 * most: trials that can reach a rung in the end; 0: no bound. */
void promotions_find(const struct prune_view *view,
                     const struct standby *standby,
                     uint64_t most,
                     struct promotions *promotions_out);

/* For a sweep that would end without a finished trial, because too few reached the
 * highest rung: fills promotions_out->now with all trials on standby. Their passes have
 * no places. */
void promotions_find_all(const struct prune_view *view,
                         const struct standby *standby,
                         struct promotions *promotions_out);

/* Why it goes on, as it is recorded. */
struct rec_verdict promotion_reason(const struct prune_view *view,
                                    const struct promotion *promotion);
/* "asha at rung 0: acc 0.81 is among the best 4 of 13" */
void promotion_print(const struct promotion *promotion,
                     const struct rec_verdict *reason,
                     const char *metric,
                     struct strbuf *out);

#endif
