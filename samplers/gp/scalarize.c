/* SPDX-License-Identifier: Apache-2.0 */
/* scalarize.c – random Chebyshev scalarization of several objectives.
 *
 * A ray from a point beyond the worst corner, in a random direction, meets the boundary
 * of the dominated region at one point, and the trial tries to push that point
 * outwards. Trials thus spread over the whole Pareto front, including its concave
 * parts, and many objectives cost no more than two. Some rays optimize one objective
 * alone and let the others get worse, in case the front is wider than it seems. */
#include "samplers/gp/internal.h"

#include <math.h>

#include "base/minmax.h"
#include "base/rng.h"
#include "core/pareto.h"
#include "core/spec/logscale.h"

/* This share of the trials optimizes a single objective … */
#define ALONE 0.2
/* … and gives up this multiple of the front's range in the others. */
#define GIVEN 3.0
/* Other rays start this share of the range beyond the front. */
#define MARGIN 0.1
/* The front's range counts as at least this share of the range of all trials. */
#define RANGE_LEAST 0.3
/* Minimum weight of an objective, relative to the mean weight. */
#define SHARE_LEAST 1e-3

/* ---- what trials are expected to reach ---- */

struct expectations {
    struct results results; /* negated means: less is better */
    double *rows;
    size_t observed;  /* the first ones are trials with results, the others open ones */
    uint32_t *trials; /* indexes into the training set, `observed` of them */
};

static void add_observed(struct expectations *all,
                         const struct training_set *training,
                         const struct process *processes)
{
    size_t dims = all->results.dims;
    for (size_t i = 0; i < training->len; i++) {
        if (!training->allowed[i] && training->constraints > 0) {
            continue;
        }
        for (size_t k = 0; k < dims; k++) {
            /* The posterior mean at a training point follows from alpha. */
            double luck = processes[k].noise * processes[k].alpha[i];
            all->rows[all->observed * dims + k] =
                luck - training_targets(training, k)[i];
        }
        all->trials[all->observed++] = (uint32_t)i;
    }
    all->results.len = all->observed;
}

static void add_open(struct expectations *all,
                     const struct dataset *data,
                     const struct process *processes)
{
    size_t len = data->len - data->observed;
    size_t padded = dense_pad(len);
    if (len == 0) {
        return;
    }
    struct matrix places = { mem_alloc_array(processes->dims * padded, sizeof(double)),
                             padded };
    struct gp_prediction *AUTO_FREE expected =
        mem_alloc_array(padded, sizeof *expected);
    for (size_t d = 0; d < processes->dims; d++) {
        memcpy(places.at + d * padded, data->x.at + d * data->x.stride + data->observed,
               len * sizeof(double));
    }
    for (size_t k = 0; k < all->results.dims; k++) {
        process_at_many(&processes[k], padded, places, expected);
        for (size_t i = 0; i < len; i++) {
            all->rows[(all->observed + i) * all->results.dims + k] = -expected[i].mean;
        }
    }
    all->results.len += len;
    mem_free(places.at);
}

/* ---- the front ---- */

/* By objective: the best of all trials, how far they spread from there, and the worst
 * that the ends of the front have. */
struct extent {
    double best[OBJECTIVES_MAX];
    double spread[OBJECTIVES_MAX];
    double worst[OBJECTIVES_MAX];
};

/* The extreme point for objective k: all other objectives are near their best there.
 * The worst point of the front would not do, since it may gain almost nothing in one
 * objective and be terrible in another. */
static size_t find_end(const struct results *results,
                       const uint32_t *ranks,
                       const struct extent *extent,
                       size_t k)
{
    size_t end = 0;
    double least = HUGE_VAL;
    for (size_t i = 0; i < results->len; i++) {
        double most = 0;
        double sum = 0;
        for (size_t j = 0; j < results->dims; j++) {
            double far = (results->rows[i * results->dims + j] - extent->best[j])
                         / extent->spread[j];
            sum += far;
            most = j != k && far > most ? far : most;
        }
        if (ranks[i] == 0 && most + 0.05 * sum < least) {
            least = most + 0.05 * sum;
            end = i;
        }
    }
    return end;
}

static void measure(const struct results *results, struct extent *extent)
{
    uint32_t *AUTO_FREE ranks = mem_alloc_array(results->len, sizeof *ranks);
    pareto_ranks(*results, ranks);
    for (size_t k = 0; k < results->dims; k++) {
        double low = HUGE_VAL;
        double high = -HUGE_VAL;
        for (size_t i = 0; i < results->len; i++) {
            double v = results->rows[i * results->dims + k];
            low = MIN_OF(v, low);
            high = MAX_OF(v, high);
        }
        extent->best[k] = low;
        extent->spread[k] = high > low ? high - low : 1;
        extent->worst[k] = low;
    }
    for (size_t k = 0; k < results->dims; k++) {
        size_t end = find_end(results, ranks, extent, k);
        for (size_t j = 0; j < results->dims; j++) {
            double v = results->rows[end * results->dims + j];
            extent->worst[j] = MAX_OF(v, extent->worst[j]);
        }
    }
}

/* ---- rays ---- */

static void draw_ray(const struct suggest_request *request,
                     const struct extent *extent,
                     struct ray *ray)
{
    struct rng rng =
        rng_stream(request->seed, request->trial, STR_LIT("weights"), RNG_ORDER);
    bool alone = rng_uniform(&rng) < ALONE;
    size_t output = (size_t)rng_below(&rng, ray->dims);
    for (size_t k = 0; k < ray->dims; k++) {
        double range = extent->worst[k] - extent->best[k];
        double least = RANGE_LEAST * extent->spread[k];
        range = MAX_OF(range, least);
        double share =
            alone ? (double)(k == output) : -logscale_log(1 - rng_uniform(&rng));
        ray->from[k] = -extent->worst[k] - (alone ? GIVEN : MARGIN) * range;
        ray->by[k] = range * (MAX_OF(share, SHARE_LEAST));
    }
}

/* How far along the ray a trial gets. */
static double steps_of(const struct ray *ray, const double *row)
{
    double least = HUGE_VAL;
    for (size_t k = 0; k < ray->dims; k++) {
        double steps = (-row[k] - ray->from[k]) / ray->by[k];
        least = MIN_OF(steps, least);
    }
    return least;
}

size_t scalarize_objectives(const struct suggest_request *request,
                            const struct training_set *training,
                            const struct dataset *data,
                            const struct process *processes,
                            struct ray *ray_out)
{
    size_t dims = training->objectives;
    double *AUTO_FREE rows = mem_alloc_array(data->len, dims * sizeof *rows);
    uint32_t *AUTO_FREE trials = mem_alloc_array(training->len, sizeof *trials);
    struct expectations all = { .results = { .rows = rows, .dims = dims },
                                .rows = rows,
                                .trials = trials };
    struct extent extent = { .best = {} };
    add_observed(&all, training, processes);
    add_open(&all, data, processes);
    measure(&all.results, &extent);
    *ray_out = (struct ray){ .dims = dims, .reached = -HUGE_VAL };
    draw_ray(request, &extent, ray_out);
    size_t furthest = 0;
    for (size_t i = 0; i < all.results.len; i++) {
        double steps = steps_of(ray_out, rows + i * dims);
        if (steps > ray_out->reached) {
            ray_out->reached = steps;
            furthest = i < all.observed ? trials[i] : furthest;
        }
    }
    return furthest;
}
