/* SPDX-License-Identifier: Apache-2.0 */
/* dataset.h – builds the inputs of a Gaussian process from trials. */
#ifndef SAMPLERS_GP_DATASET_H
#define SAMPLERS_GP_DATASET_H

#include "samplers/gp/layout.h"
#include "samplers/gp/process.h"
#include "samplers/gp/training_set.h"

/* The trials of the training set, then open_len rows of open points. The caller sets
 * the targets, `y`. */
void dataset_init(struct dataset *data,
                  const struct layout *layout,
                  const struct history *history,
                  const struct training_set *training,
                  const double *open,
                  size_t open_len);
void dataset_fini(struct dataset *data);

#endif
