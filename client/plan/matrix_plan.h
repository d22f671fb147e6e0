/* SPDX-License-Identifier: Apache-2.0 */
/* matrix_plan.h – previews a matrix, and suggests one. */
#ifndef CLIENT_PLAN_MATRIX_PLAN_H
#define CLIENT_PLAN_MATRIX_PLAN_H

#include "client/project/matrix_file.h"

/* Fills the object `plan` as in docs/reference/json.md. */
enum err_code matrix_preview(const struct spec_file *file,
                             const struct sweep_matrix *matrix,
                             json_t *plan,
                             struct err *err);

/* Warns if the sampler or pruner would compare results on different datasets. */
void matrix_suggest(const struct sweep_spec *spec, warn_fn *warn);

#endif
