/* SPDX-License-Identifier: Apache-2.0 */
/* identical.h – detects that different parameters keep giving identical results. */
#ifndef ANALYSIS_CHECKS_IDENTICAL_H
#define ANALYSIS_CHECKS_IDENTICAL_H

#include <stdbool.h>

#include "base/compiler.h"
#include "base/json.h"

/* Whether two finished trials have the same value. If not, there is no warning, so
 * their `metrics` need not be read. */
bool identical_is_possible(const json_t *trials);

/* `trials` are ended trials as the query `trials` lists them, with the last value of
 * each metric. `final`: no more will follow. Returns the warning, owned, or NULL.
 * Quadratic in the number of trials. */
char *identical_warning(const json_t *trials, const char *metric, bool final) MUST_USE;

#endif
