/* SPDX-License-Identifier: Apache-2.0 */
/* augmented_ei.h – augmented expected improvement for noisy results (Huang and others,
 * "Global optimization of stochastic black-box systems via sequential kriging
 * meta-models", 2006).
 *
 * Without it the search keeps sampling the predicted optimum, where one more noisy
 * value adds little. */
#ifndef SAMPLERS_GP_AUGMENTED_EI_H
#define SAMPLERS_GP_AUGMENTED_EI_H

/* The log of the factor: 0 without noise, and lower the smaller `deviation` is relative
 * to the noise. `noise` is a variance, for targets with variance 1; *slope_out is the
 * derivative by the deviation. */
double augmented_ei_log_factor(double deviation, double noise, double *slope_out);

#endif
