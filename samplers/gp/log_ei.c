/* SPDX-License-Identifier: Apache-2.0 */
/* log_ei.c – the logarithm of the expected improvement (Ament, Daulton, Eriksson,
 * Balandat and Bakshy, "Unexpected improvements to expected improvement", 2023).
 *
 * Far below the incumbent the direct formula cancels, so an asymptotic series replaces
 * it. */
#include "samplers/gp/gp.h"

#include "core/spec/logscale.h"
#include "samplers/tpe/score.h"

#include <assert.h>

#define TAIL_FROM     (-25.0)
#define DENSITY_0     0.39894228040143267794
#define LOG_DENSITY_0 (-0.91893853320467274178)

static double below(double z)
{
    double x[SCORE_LANES] = { z };
    double out[SCORE_LANES];
    score_best()->ndtr(SCORE_LANES, x, out);
    return out[0];
}

struct log_ei log_ei_at(double z)
{
    if (z < TAIL_FROM) {
        double q = 1 / (z * z);
        double all = 1 - q * (3 - q * (15 - q * (105 - 945 * q)));
        double part = 1 - q * (1 - q * (3 - q * (15 - 105 * q)));
        return (struct log_ei){
            .log = -0.5 * z * z + LOG_DENSITY_0 + logscale_log(all * q),
            .by_mean = -z * part / all,
            .by_deviation = 1 / (q * all),
        };
    }
    double density = DENSITY_0 * logscale_exp(-0.5 * z * z);
    double mass = below(z);
    double h = density + z * mass;
    return (struct log_ei){ .log = logscale_log(h),
                            .by_mean = mass / h,
                            .by_deviation = density / h };
}

static double log_of_tail(double z, double *slope_out)
{
    double q = 1 / (z * z);
    double part = 1 - q * (1 - q * (3 - q * (15 - 105 * q)));
    *slope_out = -z / part;
    return -0.5 * z * z + LOG_DENSITY_0 + logscale_log(part / -z);
}

static double log_of_mass(double z, double mass, double *slope_out)
{
    *slope_out = DENSITY_0 * logscale_exp(-0.5 * z * z) / mass;
    return logscale_log(mass);
}

double log_normal_cdf(double z, double *slope_out)
{
    return z < TAIL_FROM ? log_of_tail(z, slope_out)
                         : log_of_mass(z, below(z), slope_out);
}

void log_normal_cdf_lanes(const double *z, double *logs_out, double *slopes_out)
{
    static_assert((int)LOG_CDF_LANES == (int)SCORE_LANES,
                  "they are looked up together");
    double masses[LOG_CDF_LANES];
    score_best()->ndtr(LOG_CDF_LANES, z, masses);
    for (size_t i = 0; i < LOG_CDF_LANES; i++) {
        logs_out[i] = z[i] < TAIL_FROM ? log_of_tail(z[i], &slopes_out[i])
                                       : log_of_mass(z[i], masses[i], &slopes_out[i]);
    }
}
