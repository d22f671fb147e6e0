/* SPDX-License-Identifier: Apache-2.0 */
/* rereading.c – compares the winners by the last, the best and the mean report. */
#include "analysis/findings/findings.h"

#include "base/minmax.h"

#include <math.h>

#define WINDOW_MAX 20u
/* More than the usual two, because the challenger is the best of many. */
#define MARGIN_DEVIATIONS 3.0
/* The mean absolute second difference of standard normal noise: sqrt(12 / pi). */
#define SECOND_DIFFERENCE 1.954

size_t rereading_window(size_t len)
{
    return len < 8 ? 2 : MIN_OF(len / 4, WINDOW_MAX);
}

/* Second differences ignore a trend. The steep first half of a curve is left out. */
static double jitter_of(const double *losses, size_t len)
{
    size_t from = len / 2;
    double sum = 0;
    for (size_t i = from; i < len; i++) {
        sum += fabs(losses[i] - 2 * losses[i - 1] + losses[i - 2]);
    }
    return sum / (double)(len - from) / SECOND_DIFFERENCE;
}

struct curve_summary curve_summarize(const double *losses, size_t len, size_t window)
{
    enum objective_read read = (enum objective_read)(READ_MEAN + window);
    double mean = reduce_curve(losses, len, read);
    double before = len > window ? reduce_curve(losses, len - window, read) : mean;
    return (struct curve_summary){
        .window = window,
        .best = reduce_curve(losses, len, READ_MIN),
        .mean = mean,
        .progress = fmax(0, before - mean),
        .jitter = len >= REREADING_REPORTS_MIN ? jitter_of(losses, len) : (double)NAN,
    };
}

static double loss_by(const struct curve_summary *curve, enum objective_read read)
{
    return read == READ_BEST ? curve->best : curve->mean;
}

/* Averaging reduces the jitter, but not the noise that shifts a whole curve. */
static double
variance_of(const struct curve_summary *curve, enum objective_read read, double noise)
{
    double jitter = curve->jitter * curve->jitter;
    return fmax(0, noise * noise - jitter)
           + jitter / (read == READ_BEST ? 1 : (double)curve->window);
}

static struct rereading find_by(const struct curve_summary *curves,
                                size_t len,
                                enum objective_read read,
                                double noise)
{
    double leader = loss_by(curves, read);
    struct rereading found = { .read = read, .loss = leader, .leader_loss = leader };
    /* A mean lags behind a curve that is still improving. */
    double lag = read == READ_BEST ? 0 : curves->progress;
    for (size_t i = 1; i < len; i++) {
        double loss = loss_by(&curves[i], read);
        double deviation = sqrt(variance_of(curves, read, noise)
                                + variance_of(&curves[i], read, noise));
        if (isfinite(loss) && loss < found.loss
            && leader - loss > lag + MARGIN_DEVIATIONS * deviation) {
            found.winner = i;
            found.loss = loss;
        }
    }
    return found;
}

struct rereading
rereading_find(const struct curve_summary *curves, size_t len, double noise)
{
    if (len == 0) {
        return (struct rereading){ .winner = 0 };
    }
    const struct rereading best = find_by(curves, len, READ_BEST, noise);
    enum objective_read mean = (enum objective_read)(READ_MEAN + curves->window);
    return best.winner > 0 ? best : find_by(curves, len, mean, noise);
}
