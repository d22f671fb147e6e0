/* SPDX-License-Identifier: Apache-2.0 */
/* local_search.h – from a spot to a better one nearby. */
#ifndef SAMPLERS_GP_LOCAL_SEARCH_H
#define SAMPLERS_GP_LOCAL_SEARCH_H

#include "samplers/gp/candidates.h"

/* Moves a judged spot uphill: in turn all continuous numbers at once along the slope,
 * then every other parameter by itself, until nothing helps. */
void climb_up(const struct judge *judge, struct spots *spots, size_t spot);

#endif
