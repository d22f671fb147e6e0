/* SPDX-License-Identifier: Apache-2.0 */
/* expect.h – ranks noisy trials by a model of all results, which separates good points
 * from lucky runs. */
#ifndef SAMPLERS_GP_EXPECT_H
#define SAMPLERS_GP_EXPECT_H

#include <stddef.h>
#include <stdint.h>

#include "core/history.h"
#include "core/spec/space.h"

struct expected_trial {
    uint32_t row; /* of the history */
    double loss;  /* posterior mean */
    double bound; /* pessimistic: one standard deviation worse */
};

/* Ranks the finished trials by `bound`, the best first, and returns their number.
 * Returns 0 if the model finds no noise (or roughness that looks like it), or if there
 * are too few trials. The caller frees *out.
 *
 * Pass at most TRAINING_BEST + TRAINING_LATEST trials (training_set.h): of more, the
 * model is trained on the best, which are also the luckiest. */
size_t expect_trials(const struct space *space,
                     const struct history *history,
                     struct expected_trial **out);

#endif
