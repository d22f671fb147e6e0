/* SPDX-License-Identifier: Apache-2.0 */
/* scalarize.c – places of a front.
 * Owns what the models expect of the trials. Knows directions. Does not know how a
 * place is reached.
 *
 * All that the trials beat together ends at a surface. A ray from a bad corner, in a
 * direction drawn by chance, meets it at one place, and that is to be pushed on. So
 * trials spread over the front, also over its hollow parts, and many objectives take no
 * more work than two. Some rays look for the best of one objective alone, and let the
 * others get worse than they are on the front: it may be wider than it seems. */
#include "samplers/gp/scalarize.h"

#include <math.h>
#include <string.h>

#include "base/mem.h"
#include "base/rng.h"
#include "core/pareto.h"
#include "core/spec/logscale.h"

/* Such a share of the trials looks for one objective … */
#define ALONE 0.2
/* … and gives this much of the front's range for it. */
#define GIVEN 3.0
/* The others begin so far beyond the front. */
#define MARGIN 0.1
/* Its range is at least this share of all trials'. */
#define RANGE_LEAST 0.3
/* No objective has less of a direction, compared with the mean of all. */
#define SHARE_LEAST 1e-3

/* ---- what trials are expected to reach ---- */

struct expectations {
    struct results results; /* negated means: less is better */
    double *rows;
    size_t told;      /* the first ones are trials with results, the others open ones */
    uint32_t *trials; /* of `lessons`, told of them */
};

static void add_told(struct expectations *all,
                     const struct lessons *lessons,
                     const struct process *processes)
{
    size_t dims = all->results.dims;
    for (size_t i = 0; i < lessons->len; i++) {
        if (!lessons->allowed[i] && lessons->constraints > 0) {
            continue;
        }
        for (size_t k = 0; k < dims; k++) {
            /* What a model expects where it was told something needs no new look. */
            double luck = processes[k].noise * processes[k].pull[i];
            all->rows[all->told * dims + k] = luck - lessons_worth(lessons, k)[i];
        }
        all->trials[all->told++] = (uint32_t)i;
    }
    all->results.len = all->told;
}

static void add_open(struct expectations *all,
                     const struct sightings *seen,
                     const struct process *processes)
{
    size_t len = seen->len - seen->told;
    size_t room = dense_pad(len);
    if (len == 0) {
        return;
    }
    struct matrix places = { mem_alloc_array(processes->dims * room, sizeof(double)),
                             room };
    struct expected *AUTO_FREE expected = mem_alloc_array(room, sizeof *expected);
    for (size_t d = 0; d < processes->dims; d++) {
        memcpy(places.at + d * room, seen->x.at + d * seen->x.stride + seen->told,
               len * sizeof(double));
    }
    for (size_t k = 0; k < all->results.dims; k++) {
        process_at_many(&processes[k], room, places, expected);
        for (size_t i = 0; i < len; i++) {
            all->rows[(all->told + i) * all->results.dims + k] = -expected[i].mean;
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

/* The end at which objective k has its worst: all others are near their best there. It
 * is not the worst of the front, on which trials may stand that gain next to nothing in
 * one objective and are terrible in another. */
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
            low = v < low ? v : low;
            high = v > high ? v : high;
        }
        extent->best[k] = low;
        extent->spread[k] = high > low ? high - low : 1;
        extent->worst[k] = low;
    }
    for (size_t k = 0; k < results->dims; k++) {
        size_t end = find_end(results, ranks, extent, k);
        for (size_t j = 0; j < results->dims; j++) {
            double v = results->rows[end * results->dims + j];
            extent->worst[j] = v > extent->worst[j] ? v : extent->worst[j];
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
    size_t sought = (size_t)rng_below(&rng, ray->dims);
    for (size_t k = 0; k < ray->dims; k++) {
        double range = extent->worst[k] - extent->best[k];
        double least = RANGE_LEAST * extent->spread[k];
        range = range > least ? range : least;
        double share =
            alone ? (double)(k == sought) : -logscale_log(1 - rng_uniform(&rng));
        ray->from[k] = -extent->worst[k] - (alone ? GIVEN : MARGIN) * range;
        ray->by[k] = range * (share > SHARE_LEAST ? share : SHARE_LEAST);
    }
}

/* How far along the ray a trial gets. */
static double steps_of(const struct ray *ray, const double *row)
{
    double least = HUGE_VAL;
    for (size_t k = 0; k < ray->dims; k++) {
        double steps = (-row[k] - ray->from[k]) / ray->by[k];
        least = steps < least ? steps : least;
    }
    return least;
}

size_t aim_at(const struct suggest_request *request,
              const struct lessons *lessons,
              const struct sightings *seen,
              const struct process *processes,
              struct ray *ray_out)
{
    size_t dims = lessons->objectives;
    double *AUTO_FREE rows = mem_alloc_array(seen->len, dims * sizeof *rows);
    uint32_t *AUTO_FREE trials = mem_alloc_array(lessons->len, sizeof *trials);
    struct expectations all = { .results = { .rows = rows, .dims = dims },
                                .rows = rows,
                                .trials = trials };
    struct extent extent = { .best = { 0 } };
    add_told(&all, lessons, processes);
    add_open(&all, seen, processes);
    measure(&all.results, &extent);
    *ray_out = (struct ray){ .dims = dims, .reached = -HUGE_VAL };
    draw_ray(request, &extent, ray_out);
    size_t furthest = 0;
    for (size_t i = 0; i < all.results.len; i++) {
        double steps = steps_of(ray_out, rows + i * dims);
        if (steps > ray_out->reached) {
            ray_out->reached = steps;
            furthest = i < all.told ? trials[i] : furthest;
        }
    }
    return furthest;
}
