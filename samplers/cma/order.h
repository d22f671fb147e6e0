/* SPDX-License-Identifier: Apache-2.0 */
/* order.h – the ranking of trials for CMA-ES, including pruned and failed ones. */
#ifndef SAMPLERS_CMA_ORDER_H
#define SAMPLERS_CMA_ORDER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/history.h"

/* The row says something of its point. */
bool order_counts(const struct history *history, size_t row);

/* It misses no constraint. */
bool order_keeps(const struct history *history, size_t row);

/* Sorts rows that count, the best first; ties keep their order in the history. Feasible
 * finished trials come first, by loss (with several objectives by Pareto rank, then
 * crowding distance). Then pruned ones, by last step and loss; infeasible ones, by
 * violation; and failed ones. */
void order_rows(const struct history *history, uint32_t *rows, size_t len);

#endif
