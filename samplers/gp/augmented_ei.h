/* SPDX-License-Identifier: Apache-2.0 */
/* augmented_ei.h – how much another look at a place would tell, when results are noisy
 * (Huang and others, "Global optimization of stochastic black-box systems via
 * sequential kriging meta-models", 2006).
 *
 * Without this the search looks again and again where it expects the best, though there
 * it knows more than a noisy value says. */
#ifndef SAMPLERS_GP_AUGMENTED_EI_H
#define SAMPLERS_GP_AUGMENTED_EI_H

/* The logarithm of a share: 0 without noise, ever less the better a place is known
 * beside it. `noise` is a variance, of values that have 1; *slope_out is the derivative
 * by the deviation. */
double news_log(double deviation, double noise, double *slope_out);

#endif
