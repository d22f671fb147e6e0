/* SPDX-License-Identifier: Apache-2.0 */
/* margin.h – keeps a minimum probability of leaving the cell of a stepped value (Hamano
 * and others, "CMA-ES with margin", 2022). Otherwise the distribution may shrink into
 * one cell and never try its neighbours. */
#ifndef SAMPLERS_CMA_MARGIN_H
#define SAMPLERS_CMA_MARGIN_H

#include <stddef.h>

#include "samplers/cma/evolution.h"

/* low and high: the ends of the cell in which the mean of coordinate k lies; in the
 * first and in the last cell both are the end that it shares with the next one. Values
 * are taken from where a point lies when its distance from the mean is *stretch times
 * as long; that and the mean may change. */
void margin_keep(
    struct evolution *evolution, size_t k, double low, double high, double *stretch);

#endif
