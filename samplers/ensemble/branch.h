/* SPDX-License-Identifier: Apache-2.0 */
/* branch.h – chooses which branch of a conditional space gets another trial. A branch
 * is a set of active parameters, such as one model family.
 *
 * A single model over all branches dismisses a family that is poor at most settings,
 * although such families often win once they are tuned. */
#ifndef SAMPLERS_ENSEMBLE_BRANCH_H
#define SAMPLERS_ENSEMBLE_BRANCH_H

#include "samplers/ensemble/model.h"

/* The best observation of the branch with the greatest upper bound: its best mean plus
 * a bonus that grows with the spread of its results and falls with their number. */
size_t branch_most_promising(const struct ensemble_model *model);

#endif
