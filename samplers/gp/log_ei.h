/* SPDX-License-Identifier: Apache-2.0 */
/* log_ei.h – log expected improvement and the log of the normal CDF, with derivatives.
 */
#ifndef SAMPLERS_GP_LOG_EI_H
#define SAMPLERS_GP_LOG_EI_H

struct log_ei {
    double log;          /* of the expected improvement, in standard deviations */
    double by_mean;      /* its derivative by the mean's distance from the best, … */
    double by_deviation; /* … and by the deviation, both in deviations */
};

/* z: by how many deviations the mean is above the best. Exact for any finite z. */
struct log_ei log_ei_at(double z);

/* The logarithm of the probability that a normal variable is below z, and its
 * derivative. */
double log_normal_cdf(double z, double *slope_out);

/* The same of LOG_CDF_LANES numbers at once. */
enum {
    LOG_CDF_LANES = 8
};
void log_normal_cdf_lanes(const double *z, double *logs_out, double *slopes_out);

#endif
