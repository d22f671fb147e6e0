/* SPDX-License-Identifier: Apache-2.0 */
/* clip.c – outliers that the parameters explain, as above some learning rate, are an
 * effect and keep much of their distance. Scattered ones are noise, and count as the
 * most extreme ordinary result. */
#include "analysis/analysis.h"
#include "analysis/failures.h"
#include "base/minmax.h"

#include <float.h>
#include <math.h>

/* Whether the outliers have the least or the greatest values of x. */
static bool is_at_an_end(const double *x, const bool *outlier, size_t len)
{
    double least[2] = { (double)NAN, (double)NAN };
    double greatest[2] = { (double)NAN, (double)NAN };
    for (size_t i = 0; i < len; i++) {
        least[outlier[i]] = fmin(least[outlier[i]], x[i]);
        greatest[outlier[i]] = fmax(greatest[outlier[i]], x[i]);
    }
    return least[1] > greatest[0] || greatest[1] < least[0];
}

static bool are_explained(const struct trials *trials,
                          const struct counted *counted,
                          const bool *outlier)
{
    size_t len = counted->len;
    size_t width = trials->space->len;
    AUTO_FREE double *x = mem_alloc_array(width * len + 1, sizeof *x);
    AUTO_FREE struct trait *traits = mem_alloc_array(width + 1, sizeof *traits);
    for (size_t p = 0; p < width; p++) {
        for (size_t i = 0; i < len; i++) {
            x[p * len + i] = trials->x[counted->rows[i] * width + p];
        }
        if (is_at_an_end(x + p * len, outlier, len)) {
            return true; /* also if they are too few for a rule */
        }
        traits[p] = (struct trait){ x + p * len,
                                    trials->space->params[p].kind == PARAM_CHOICE };
    }
    return failures_rule(traits, width, outlier, len).len > 0;
}

struct clip clip_find(const struct trials *trials, const struct counted *counted)
{
    struct clip clip = { HUGE_VAL, -HUGE_VAL, trials->maximize };
    AUTO_FREE bool *outlier = mem_alloc_array(counted->len + 1, sizeof *outlier);
    size_t outliers = 0;
    for (size_t i = 0; i < counted->len; i++) {
        double value = trials->values[counted->rows[i]];
        outlier[i] = counted_is_outlier(counted, value);
        if (outlier[i]) {
            outliers++;
        } else {
            clip.low = fmin(clip.low, value);
            clip.high = fmax(clip.high, value);
        }
    }
    if (outliers == counted->len) {
        clip.low = clip.high = 0;
    } else if (outliers > 1 && are_explained(trials, counted, outlier)) {
        /* A result of the usual order of magnitude, such as an accuracy, stays exact.
         */
        double margin = fmax(fabs(clip.low), fabs(clip.high));
        clip.low = fmax(clip.low - margin, -DBL_MAX);
        clip.high = fmin(clip.high + margin, DBL_MAX);
    }
    return clip;
}

double clip_value(const struct clip *clip, double value)
{
    if (isinf(value)) {
        return clip->maximize ? clip->low : clip->high;
    }
    return value < clip->low ? clip->low : MIN_OF(clip->high, value);
}
