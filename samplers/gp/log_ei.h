/* SPDX-License-Identifier: Apache-2.0 */
/* log_ei.h – how much better than the best one a point is expected to be. */
#ifndef SAMPLERS_GP_LOG_EI_H
#define SAMPLERS_GP_LOG_EI_H

struct excess {
    double log;          /* of the expected improvement, in standard deviations */
    double by_mean;      /* its derivative by the mean's distance from the best, … */
    double by_deviation; /* … and by the deviation, both in deviations */
};

/* z: by how many deviations the mean is above the best. Exact for any finite z. */
struct excess excess_at(double z);

/* The logarithm of the probability that a normal variable is below z, and its
 * derivative. */
double excess_log_below(double z, double *slope_out);

/* The same of EXCESS_LANES numbers at once. */
enum {
    EXCESS_LANES = 8
};
void excess_logs_below(const double *z, double *logs_out, double *slopes_out);

#endif
