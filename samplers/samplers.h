/* SPDX-License-Identifier: Apache-2.0 */
/* samplers.h – the single samplers, for registry.c and their own tests. */
#ifndef SAMPLERS_SAMPLERS_H
#define SAMPLERS_SAMPLERS_H

#include "core/sampler.h"

/* Asks one of the others for each point; see auto/auto.c. */
extern const struct sampler_ops sampler_auto;
/* Its `suggest` once scales and divergence are learnt. Benchmarks compare the two. */
enum err_code auto_plain_suggest(const struct suggest_request *request,
                                 double *x_out,
                                 uint64_t *cursor_out,
                                 struct err *err);

/* Independent draws; see random.c. */
extern const struct sampler_ops sampler_random;

/* Every cell of a finite space once; see grid.c. */
extern const struct sampler_ops sampler_grid;

/* Low-discrepancy sequences; see qmc.c. */
extern const struct sampler_ops sampler_qmc;

/* Learns where good points lie; see tpe/tpe.c. */
extern const struct sampler_ops sampler_tpe;

/* Moves a normal distribution to where good points lie; see cma/cma.c. */
extern const struct sampler_ops sampler_cma;

/* Models the objective; see gp/gp.c. */
extern const struct sampler_ops sampler_gp;
/* `gp` for `auto`, which learns scales and divergence for all its samplers. */
extern const struct sampler_ops sampler_gp_plain;

/* How well `gp` predicts each of the better trials from all others: the mean squared
 * error, where results have variance 1. */
double gp_held_out_error(const struct suggest_request *request);

#endif
