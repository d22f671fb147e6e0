/* SPDX-License-Identifier: Apache-2.0 */
/* posterior.c – Metropolis sampling of a kernel, one coordinate at a time. */
#include "samplers/ensemble/internal.h"

#include <math.h>

#include "base/mem.h"
#include "base/rng.h"
#include "core/spec/logscale.h"

enum {
    BURN_IN = 6,    /* sweeps over all coordinates before the first kernel is kept */
    REFIT_SHARE = 6 /* one more row for so many calls for new kernels */
};

/* Normal priors of the logarithms. Strengths have the mean ln(1 / dimensions). */
#define STRENGTH_SD   1.7
#define LENGTH_MEAN   (-0.69)
#define LENGTH_SD     0.7
#define VARIANCE_MEAN 1.0
#define VARIANCE_SD   1.0
/* Below its mode the prior of the noise falls slowly: many programs have none. */
#define NOISE_MODE  (-3.0)
#define NOISE_SD    1.5
#define NOISE_SLOPE 0.3

struct chain {
    const struct observations *data;
    struct rng rng;
    struct kernel kernel;
    double density;                  /* the log posterior there */
    double *correlations, *proposed; /* under `kernel`, and under a proposal */
    struct matrix factor;
    double *z;
};

static double normal_log(double x, double mean, double sd)
{
    return -0.5 * (x - mean) * (x - mean) / (sd * sd);
}

static double strength_mean(const struct observations *data)
{
    return -logscale_log((double)data->dims);
}

static double log_prior(const struct observations *data, const struct kernel *kernel)
{
    double mean = strength_mean(data);
    double over = kernel->noise - NOISE_MODE;
    double sum = normal_log(kernel->variance, VARIANCE_MEAN, VARIANCE_SD);
    sum += over > 0 ? normal_log(over, 0, NOISE_SD)
                    : -NOISE_SLOPE * (sqrt(1 + over * over) - 1);
    for (size_t d = 0; d < data->dims; d++) {
        sum += normal_log(kernel->strength[d], mean, STRENGTH_SD)
               + normal_log(kernel->length[d], LENGTH_MEAN, LENGTH_SD);
    }
    return sum;
}

static double log_posterior(struct chain *chain,
                            const struct kernel *kernel,
                            const double *correlations)
{
    const struct observations *data = chain->data;
    if (!kernel_factor(kernel, data, correlations, chain->factor, chain->z)) {
        return -HUGE_VAL;
    }
    double sum = log_prior(data, kernel);
    double product = 1; /* of a tile's diagonal, which saves logarithms */
    for (size_t i = 0; i < chain->factor.stride; i++) {
        sum -= 0.5 * chain->z[i] * chain->z[i];
        product *= chain->factor.at[i * chain->factor.stride + i];
        if ((i + 1) % DENSE_TILE == 0) {
            sum -= logscale_log(product);
            product = 1;
        }
    }
    return sum;
}

/* `correlations` is the chain's own or its `proposed`. */
static void
consider(struct chain *chain, const struct kernel *kernel, double *correlations)
{
    double density = log_posterior(chain, kernel, correlations);
    if (!(logscale_log(1 - rng_uniform(&chain->rng)) < density - chain->density)) {
        return;
    }
    chain->kernel = *kernel;
    chain->density = density;
    if (correlations == chain->proposed) {
        chain->proposed = chain->correlations;
        chain->correlations = correlations;
    }
}

static void
move_dimension(struct chain *chain, size_t d, double strength, double length)
{
    struct kernel next = chain->kernel;
    next.strength[d] += strength;
    next.length[d] += length;
    kernel_update((struct kernel_change){ &chain->kernel, &next, d }, chain->data,
                  chain->correlations, chain->proposed);
    consider(chain, &next, chain->proposed);
}

/* More variance and less strength keep the main effects and weaken interactions. */
static void move_interactions(struct chain *chain, double by)
{
    const struct observations *data = chain->data;
    struct kernel next = chain->kernel;
    next.variance += by;
    for (size_t d = 0; d < data->dims; d++) {
        next.strength[d] -= by;
    }
    kernel_between(&next, data, data->x,
                   (struct matrix){ chain->proposed, data->x.stride });
    consider(chain, &next, chain->proposed);
}

static void move_sizes(struct chain *chain, double variance, double noise)
{
    struct kernel next = chain->kernel;
    next.variance += variance;
    next.noise += noise;
    consider(chain, &next, chain->correlations);
}

/* Steps are about as wide as the priors. */
static void sweep(struct chain *chain)
{
    struct rng *rng = &chain->rng;
    for (size_t d = 0; d < chain->data->dims; d++) {
        move_dimension(chain, d, STRENGTH_SD * rng_normal(rng), 0);
    }
    for (size_t d = 0; d < chain->data->numbers; d++) {
        move_dimension(chain, d, 0, LENGTH_SD * rng_normal(rng));
    }
    move_sizes(chain, 0.6 * VARIANCE_SD * rng_normal(rng), 0);
    move_interactions(chain, 0.7 * VARIANCE_SD * rng_normal(rng));
    move_sizes(chain, 0, NOISE_SD * rng_normal(rng));
    move_sizes(chain, 0, NOISE_SD * rng_normal(rng));
}

static void draw(const struct observations *data, struct rng rng, struct kernel *out)
{
    size_t n = data->x.stride;
    double *AUTO_FREE room = mem_alloc_array((3 * n + 1) * n, sizeof *room);
    struct chain chain = { .data = data,
                           .rng = rng,
                           .kernel = { .variance = VARIANCE_MEAN, .noise = NOISE_MODE },
                           .correlations = room,
                           .proposed = room + n * n,
                           .factor = { room + 2 * n * n, n },
                           .z = room + 3 * n * n };
    for (size_t d = 0; d < data->dims; d++) {
        chain.kernel.strength[d] = strength_mean(data);
        chain.kernel.length[d] = LENGTH_MEAN;
    }
    kernel_between(&chain.kernel, data, data->x,
                   (struct matrix){ chain.correlations, n });
    chain.density = log_posterior(&chain, &chain.kernel, chain.correlations);
    for (size_t i = 0; i < BURN_IN + POSTERIOR_KERNELS; i++) {
        sweep(&chain);
        if (i >= BURN_IN) {
            out[i - BURN_IN] = chain.kernel;
        }
    }
}

/* ---- between suggestions ---- */

struct cache {
    size_t rows; /* that the kernels were drawn for; 0: none were */
    uint64_t seed;
    struct kernel kernels[POSTERIOR_KERNELS];
};

static void cache_destroy(void *cache)
{
    mem_free(cache);
}

static size_t rows_of_fit(size_t rows)
{
    size_t due = 1;
    while (due + 1 + due / REFIT_SHARE <= rows) {
        due += 1 + due / REFIT_SHARE;
    }
    return due;
}

const struct kernel *posterior_kernels(const struct suggest_request *request,
                                       const struct layout *layout)
{
    static const char owner;
    void **memo = history_memo(request->history, &owner, cache_destroy);
    if (*memo == NULL) {
        *memo = mem_alloc(sizeof(struct cache));
    }
    struct cache *cache = *memo;
    size_t rows = rows_of_fit(request->history_len);
    if (cache->rows != rows || cache->seed != request->seed) {
        struct observations data;
        observations_init(&data, request, layout, rows, false);
        draw(&data, rng_stream(request->seed, rows, STR_LIT("kernel"), RNG_CANDIDATES),
             cache->kernels);
        observations_fini(&data);
        cache->rows = rows;
        cache->seed = request->seed;
    }
    return cache->kernels;
}
