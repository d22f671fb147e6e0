/* SPDX-License-Identifier: Apache-2.0 */
/* extrapolate.c – fits a robust line from each rung to the next, and chains them. */
#include "analysis/analysis.h"

#include <math.h>

#include "base/minmax.h"
#include "base/sort.h"

#define RUNGS_MAX 16
/* Each rung is at least this much later than the one before. */
#define RUNG_RATIO 1.4
/* Values this many median deviations from the median have diverged, and fit no line. */
#define OUTLIER_DEVIATIONS 30
/* Fewer pairs do not show how a proxy metric relates to the objective. */
#define PROXY_PAIRS_MIN 3

/* to = to_mean + slope * (from - from_mean). */
struct link {
    double from_mean, to_mean, slope;
    double error; /* standard deviation, in units of `to` */
    size_t pairs;
};

struct ladder {
    const struct learning_curve *curves;
    size_t len;
    enum objective_read read;
    bool proxy;
    size_t rungs[RUNGS_MAX]; /* numbers of reports */
    size_t rungs_len;
    struct link links[RUNGS_MAX]; /* from each rung to the next, or to the end */
    double remaining[RUNGS_MAX];
};

static void find_rungs(struct ladder *ladder)
{
    size_t from = 1;
    while (ladder->rungs_len < RUNGS_MAX) {
        size_t next = SIZE_MAX;
        for (size_t i = 0; i < ladder->len; i++) {
            const struct learning_curve *curve = &ladder->curves[i];
            if (curve->stopped && curve->len >= from && curve->len < next
                && isfinite(curve->reports[curve->len - 1])) {
                next = curve->len;
            }
        }
        if (next == SIZE_MAX) {
            return;
        }
        ladder->rungs[ladder->rungs_len++] = next;
        from = (size_t)ceil((double)next * RUNG_RATIO);
    }
}

/* The value after `len` reports. For `read: last` it is the mean of the last quarter,
 * which is less noisy. */
static double
value_after(const struct ladder *ladder, const double *reports, size_t len)
{
    size_t window = (len + 3) / 4;
    bool trailing = ladder->read == READ_LAST || ladder->read > READ_MEAN;
    double value = trailing ? 0 : reports[0];
    for (size_t i = 0; i < len; i++) {
        if (trailing) {
            value += i + window >= len ? reports[i] / (double)window : 0;
        } else {
            value = (ladder->read == READ_MAX ? fmax : fmin)(value, reports[i]);
        }
    }
    return value;
}

/* Rung `rungs_len` is the end. A trial that finished before a rung keeps its last
 * value there; a stopped one has NaN. */
static double value_at_rung(const struct ladder *ladder, size_t i, size_t rung)
{
    const struct learning_curve *curve = &ladder->curves[i];
    if (rung == ladder->rungs_len) {
        return curve->stopped ? (double)NAN : curve->final;
    }
    size_t len = ladder->rungs[rung];
    if (curve->len == 0 || (curve->stopped && curve->len < len)) {
        return (double)NAN;
    }
    return value_after(ladder, curve->reports, MIN_OF(len, curve->len));
}

/* Removes the pairs whose `tested` value is an outlier; returns how many stay. */
static size_t drop_outliers(double *tested, double *other, size_t len)
{
    AUTO_FREE double *sorted = mem_alloc_array(len + 1, sizeof *sorted);
    for (size_t i = 0; i < len; i++) {
        sorted[i] = tested[i];
    }
    sort_doubles(sorted, len);
    double median = sorted[len / 2];
    for (size_t i = 0; i < len; i++) {
        sorted[i] = fabs(tested[i] - median);
    }
    sort_doubles(sorted, len);
    double reach = OUTLIER_DEVIATIONS * sorted[len / 2];
    size_t kept = 0;
    for (size_t i = 0; i < len; i++) {
        if (reach == 0 || fabs(tested[i] - median) <= reach) {
            other[kept] = other[i];
            tested[kept++] = tested[i];
        }
    }
    return kept;
}

/* The trials that pass a rung are alike, so that a least-squares slope would mostly fit
 * their noise and be near 0. The slope is the ratio of the standard deviations instead,
 * and closer to 1 (parallel curves) the weaker the correlation is. */
static struct link
fit_link(const double *from, const double *to, size_t len, bool other_metric)
{
    struct link link = { .slope = other_metric ? (double)NAN : 1, .pairs = len };
    double n = (double)len;
    double xx = 0;
    double xy = 0;
    double yy = 0;
    for (size_t i = 0; i < len; i++) {
        link.from_mean += from[i] / n;
        link.to_mean += to[i] / n;
    }
    for (size_t i = 0; i < len; i++) {
        xx += (from[i] - link.from_mean) * (from[i] - link.from_mean);
        xy += (from[i] - link.from_mean) * (to[i] - link.to_mean);
        yy += (to[i] - link.to_mean) * (to[i] - link.to_mean);
    }
    if (len >= PROXY_PAIRS_MIN && xx > 0 && yy > 0) {
        double correlation = fmax(xy / sqrt(xx) / sqrt(yy), 0);
        double trust = correlation * correlation * (n - 2) / n;
        double ratio = sqrt(yy / xx);
        link.slope = other_metric ? copysign(ratio, xy) : pow(ratio, trust);
    }
    double squares = yy - 2 * link.slope * xy + link.slope * link.slope * xx;
    link.error = len > 1 ? sqrt(fmax(squares, 0) / (n - 1)) : 0;
    return link;
}

static struct link link_from(const struct ladder *ladder, size_t rung)
{
    AUTO_FREE double *from = mem_alloc_array(ladder->len, sizeof *from);
    AUTO_FREE double *to = mem_alloc_array(ladder->len, sizeof *to);
    size_t len = 0;
    for (size_t i = 0; i < ladder->len; i++) {
        from[len] = value_at_rung(ladder, i, rung);
        to[len] = value_at_rung(ladder, i, rung + 1);
        len += isfinite(from[len]) && isfinite(to[len]) ? 1 : 0;
    }
    len = drop_outliers(to, from, drop_outliers(from, to, len));
    return fit_link(from, to, len, ladder->proxy && rung + 1 == ladder->rungs_len);
}

/* A link's part of the extrapolation is its error in units of the final value. That of
 * a link with few pairs is uncertain, and is drawn towards the mean of all. */
static void find_remaining(struct ladder *ladder)
{
    double errors[RUNGS_MAX];
    double slope = 1;
    double mean = 0;
    double sum = 0;
    for (size_t k = ladder->rungs_len; k-- > 0;) {
        errors[k] = ladder->links[k].error * slope;
        slope *= fabs(ladder->links[k].slope);
        mean += errors[k] / (double)ladder->rungs_len;
    }
    for (size_t k = ladder->rungs_len; k-- > 0;) {
        double pairs = fmax((double)ladder->links[k].pairs - 1, 0);
        sum += mean > 0 ? (pairs * errors[k] / mean + 1) / (pairs + 1) : 1;
        ladder->remaining[k] = sum;
    }
    for (size_t k = 0; k < ladder->rungs_len; k++) {
        ladder->remaining[k] /= sum;
    }
}

static double forecast_from(const struct ladder *ladder, size_t i, size_t rung)
{
    double value = value_at_rung(ladder, i, rung);
    for (size_t k = rung; k < ladder->rungs_len; k++) {
        const struct link *link = &ladder->links[k];
        value = link->to_mean + link->slope * (value - link->from_mean);
    }
    return isfinite(value) ? value : (double)NAN;
}

static struct extrapolation extrapolate_one(const struct ladder *ladder, size_t i)
{
    const struct learning_curve *curve = &ladder->curves[i];
    struct extrapolation found = { .value = curve->final, .revision = (double)NAN };
    size_t passed = 0;
    while (passed < ladder->rungs_len && ladder->rungs[passed] <= curve->len) {
        passed++;
    }
    if (curve->stopped) {
        bool usable = passed > 0 && isfinite(curve->reports[curve->len - 1]);
        found.value = usable ? forecast_from(ladder, i, passed - 1) : (double)NAN;
        found.remaining = usable ? ladder->remaining[passed - 1] : 1;
    }
    if (passed > (curve->stopped ? 1 : 0)) {
        found.revision = found.value - forecast_from(ladder, i, 0);
    }
    return found;
}

void extrapolate_curves(const struct learning_curve *curves,
                        size_t len,
                        enum objective_read read,
                        bool proxy,
                        struct extrapolation *out)
{
    struct ladder ladder = {
        .curves = curves, .len = len, .read = read, .proxy = proxy
    };
    find_rungs(&ladder);
    for (size_t k = 0; k < ladder.rungs_len; k++) {
        ladder.links[k] = link_from(&ladder, k);
    }
    find_remaining(&ladder);
    for (size_t i = 0; i < len; i++) {
        out[i] = extrapolate_one(&ladder, i);
    }
}
