/* SPDX-License-Identifier: Apache-2.0 */
/* widths.c – gaps between neighbours without sorting.
 * Owns nothing. Knows the rule of the gaps. Does not know what the kernels are for.
 *
 * No width is less than one bin when the range is cut into `bins`. Inside a bin no gap
 * is wider than that; only a bin's least and greatest point can have a wider one, and
 * it leads to the nearest bin that has points. Observations outside the range (they
 * were made in another range) do not fit into bins; then all are sorted. */
#include "samplers/tpe/widths.h"

#include <math.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/compiler.h"
#include "base/mem.h"
#include "base/minmax.h"

/* An observation and its place in the order given. */
struct place {
    double z;
    size_t index;
};

struct bins {
    size_t len;
    uint64_t used[(WIDTHS_BINS_MAX + 63) / 64]; /* a bit for each that has points */
    double least[WIDTHS_BINS_MAX], greatest[WIDTHS_BINS_MAX];
    uint32_t first[WIDTHS_BINS_MAX]; /* who that is: the first of equal least ones … */
    uint32_t last[WIDTHS_BINS_MAX];  /* … the last of equal greatest ones */
};

size_t widths_bins(size_t m, size_t finer)
{
    return m < WIDTHS_BINS_MAX / finer && finer * m + 2 < WIDTHS_BINS_MAX
               ? finer * m + 2
               : WIDTHS_BINS_MAX;
}

static double clip(double gap, size_t bins)
{
    double least = 1 / (double)bins;
    double wide = MAX_OF(least, gap);
    return MIN_OF(1, wide);
}

static double alone(double z)
{
    return MAX_OF(z, 1 - z);
}

static size_t bin_of(const struct bins *bins, double z)
{
    size_t at = (size_t)(z * (double)bins->len);
    return at < bins->len ? at : bins->len - 1;
}

/* False when an observation lies outside the range. Without jumps where processors
 * would guess half of them wrong. */
static bool fill_bins(const double *z, size_t n, struct bins *bins)
{
    for (size_t b = 0; b < bins->len; b++) {
        bins->least[b] = HUGE_VAL;
        bins->greatest[b] = -HUGE_VAL;
        bins->first[b] = 0;
        bins->last[b] = 0;
    }
    for (size_t i = 0; i < n; i++) {
        if (!(z[i] >= 0 && z[i] <= 1)) {
            if (isnan(z[i])) {
                continue;
            }
            return false;
        }
        size_t at = bin_of(bins, z[i]);
        double least = bins->least[at];
        double greatest = bins->greatest[at];
        bins->used[at / 64] |= (uint64_t)1 << at % 64;
        bins->first[at] += ((uint32_t)i - bins->first[at]) * (z[i] < least);
        bins->last[at] += ((uint32_t)i - bins->last[at]) * (z[i] >= greatest);
        bins->least[at] = MIN_OF(z[i], least);
        bins->greatest[at] = MAX_OF(z[i], greatest);
    }
    return true;
}

static void widen(double *sigma, double gap, size_t bins)
{
    *sigma = clip(MAX_OF(gap, *sigma), bins);
}

/* Gives those beside gaps of more than a bin their widths. */
static void widen_gaps(const struct bins *bins, double *sigma)
{
    size_t before = bins->len; /* the bin on the left that has points */
    for (size_t word = 0; word < ARRAY_LEN(bins->used); word++) {
        for (uint64_t left = bins->used[word]; left != 0; left &= left - 1) {
            size_t b = word * 64 + (size_t)__builtin_ctzll(left);
            double gap =
                bins->least[b] - bins->greatest[before < bins->len ? before : b];
            if (before < bins->len && gap * (double)bins->len > 1) {
                widen(&sigma[bins->first[b]], gap, bins->len);
                widen(&sigma[bins->last[before]], gap, bins->len);
            }
            before = b;
        }
    }
}

static int by_place(const void *a, const void *b)
{
    const struct place *x = a;
    const struct place *y = b;
    if (x->z != y->z) {
        return x->z < y->z ? -1 : 1;
    }
    return x->index < y->index ? -1 : 1;
}

static void
sorted_widths(const double *z, size_t n, size_t m, size_t bins, double *sigma)
{
    struct place *AUTO_FREE places = mem_alloc_array(m, sizeof *places);
    size_t len = 0;
    for (size_t i = 0; i < n; i++) {
        if (!isnan(z[i])) {
            places[len++] = (struct place){ z[i], i };
        }
    }
    ASSERT(len == m);
    qsort(places, len, sizeof *places, by_place);
    for (size_t i = 0; i < len; i++) {
        double left = i > 0 ? places[i].z - places[i - 1].z : 0;
        double right = i + 1 < len ? places[i + 1].z - places[i].z : 0;
        double gap = MAX_OF(left, right);
        sigma[places[i].index] = clip(gap, bins);
    }
}

/* The only one there is: the ends of the range are its neighbours. */
static void widen_alone(const double *z, size_t n, size_t bins, double *sigma)
{
    for (size_t i = 0; i < n; i++) {
        if (!isnan(z[i])) {
            sigma[i] = clip(alone(z[i]), bins);
        }
    }
}

void widths_of(const double *z, size_t n, size_t m, size_t bins_len, double *sigma_out)
{
    ASSERT(bins_len >= 2 && bins_len <= WIDTHS_BINS_MAX && n < UINT32_MAX);
    struct bins bins;
    double least = 1 / (double)bins_len;
    bins.len = bins_len;
    memset(bins.used, 0, sizeof bins.used);
    for (size_t i = 0; i < n; i++) {
        sigma_out[i] = least;
    }
    for (size_t i = 0; i < n && m < n; i++) {
        sigma_out[i] = isnan(z[i]) ? 1 : least;
    }
    if (m == 1) {
        widen_alone(z, n, bins_len, sigma_out);
    } else if (m > 1 && fill_bins(z, n, &bins)) {
        widen_gaps(&bins, sigma_out);
    } else if (m > 1) {
        sorted_widths(z, n, m, bins_len, sigma_out);
    }
}
