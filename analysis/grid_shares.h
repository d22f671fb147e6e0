/* SPDX-License-Identifier: Apache-2.0 */
/* grid_shares.h – splits the variance of a complete grid's results by parameter.
 *
 * The split is exact, but describes only those results. A small grid without repeats
 * cannot distinguish interactions from noise, so analysis/importance.h may claim no
 * effect even where the results differ widely. */
#ifndef ANALYSIS_GRID_SHARES_H
#define ANALYSIS_GRID_SHARES_H

#include "analysis/table.h"
#include "base/compiler.h"

/* Writes the share of each parameter's main effect. Returns false unless the counted
 * trials are finished, have different results, and have each combination of at least
 * two parameters' values exactly once. */
bool grid_shares(const struct trials *trials,
                 const struct counted *counted,
                 double *shares_out) MUST_USE;

#endif
