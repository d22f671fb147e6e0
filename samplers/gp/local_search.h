/* SPDX-License-Identifier: Apache-2.0 */
/* local_search.h – improves a candidate by local search. */
#ifndef SAMPLERS_GP_LOCAL_SEARCH_H
#define SAMPLERS_GP_LOCAL_SEARCH_H

#include "samplers/gp/candidates.h"

/* Improves a scored candidate. Alternates between BFGS on all continuous parameters and
 * single moves of each other parameter, until neither helps. */
void local_search_from(const struct scorer *scorer,
                       struct gp_candidates *candidates,
                       size_t index);

#endif
