/* SPDX-License-Identifier: Apache-2.0 */
/* evolution.c – the CMA-ES update of mean, step size and covariance.
 *
 * Names in the literature: population lambda, parents mu, mass mu_eff, rank_one c_1,
 * rank_mu c_mu, path_c c_c, path_sigma c_sigma, damping d_sigma. The worse half of a
 * generation has negative weights (active CMA). */
#include "samplers/cma/internal.h"

#include <math.h>

#include "base/base.h"
#include "base/minmax.h"
#include "core/spec/logscale.h"

/* In place of an eigenvalue that rounding made negative. */
#define WIDTH_LEAST 1e-4
#define SIGMA_MOST  1e32

/* ---- rates ---- */

size_t evolution_population(size_t dims)
{
    return 4 + (size_t)floor(3 * logscale_log((double)dims));
}

/* (sum w)^2 / sum w^2. */
static double mass_of(const double *weight, size_t len)
{
    double sum = 0;
    double squares = 0;
    for (size_t i = 0; i < len; i++) {
        sum += weight[i];
        squares += weight[i] * weight[i];
    }
    return sum * sum / squares;
}

/* Scales weights so that their sum becomes `total`. */
static void scale_to(double *weight, size_t len, double total)
{
    double sum = 0;
    for (size_t i = 0; i < len; i++) {
        sum += weight[i];
    }
    for (size_t i = 0; i < len; i++) {
        weight[i] *= total / sum;
    }
}

/* The worse half weighs below 0, as much as leaves the covariance positive. */
static void
rates_full(struct evolution_rates *rates, double n, size_t population, double *weight)
{
    double mass = rates->mass;
    size_t parents = rates->parents;
    size_t above = 0; /* weights that are not negative */
    while (above < population && weight[above] >= 0) {
        above++;
    }
    rates->rank_mu = MIN_OF(1 - rates->rank_one - 1e-8,
                            2 * (mass - 2 + 1 / mass) / ((n + 2) * (n + 2) + mass));
    double against = mass_of(weight + parents, population - parents);
    double most =
        MIN_OF(1 + rates->rank_one / rates->rank_mu, 1 + 2 * against / (mass + 2));
    most = MIN_OF(most, (1 - rates->rank_one - rates->rank_mu) / (n * rates->rank_mu));
    scale_to(weight, above, 1);
    scale_to(weight + above, population - above, -most);
    rates->path_sigma = (mass + 2) / (n + mass + 5);
    rates->path_c = (4 + mass / n) / (n + 4 + 2 * mass / n);
}

/* A diagonal has so much less to learn that it can learn faster (Ros and Hansen, "A
 * simple modification in CMA-ES achieving linear time and space complexity", 2008). */
static void rates_separable(struct evolution_rates *rates,
                            double n,
                            size_t population,
                            double *weight)
{
    double mass = rates->mass;
    double root = n + sqrt(2);
    scale_to(weight, rates->parents, 1);
    memset(weight + rates->parents, 0, (population - rates->parents) * sizeof *weight);
    double all = MIN_OF(1, (2 * mass - 1) / ((n + 2) * (n + 2) + mass));
    rates->rank_mu = (n + 2) / 3 * (2 / (mass * root * root) + (1 - 1 / mass) * all);
    rates->path_sigma = (mass + 2) / (n + mass + 3);
    rates->path_c = 4 / (n + 4);
}

static void rates_init(struct evolution_rates *rates,
                       size_t dims,
                       size_t population,
                       bool separable)
{
    double n = (double)dims;
    double *weight = mem_alloc_array(population, sizeof *weight);
    *rates = (struct evolution_rates){ .weight = weight, .parents = population / 2 };
    double top = separable ? (double)rates->parents + 1 : ((double)population + 1) / 2;
    for (size_t i = 0; i < population; i++) {
        weight[i] = logscale_log(top) - logscale_log((double)i + 1);
    }
    double mass = mass_of(weight, rates->parents);
    rates->mass = mass;
    rates->rank_one = 2 / ((n + 1.3) * (n + 1.3) + mass);
    if (separable) {
        rates_separable(rates, n, population, weight);
    } else {
        rates_full(rates, n, population, weight);
    }
    double large = sqrt((mass - 1) / (n + 1)) - 1;
    rates->damping = 1 + rates->path_sigma + 2 * (MAX_OF(large, 0));
    rates->expected = sqrt(n) * (1 - 1 / (4 * n) + 1 / (21 * n * n));
}

/* ---- life ---- */

static size_t covariance_len(const struct evolution *e)
{
    return e->separable ? e->dims : e->dims * e->dims;
}

void evolution_init(struct evolution *evolution,
                    size_t dims,
                    size_t population,
                    bool separable)
{
    ASSERT(dims > 0);
    ASSERT(population >= 4);
    *evolution = (struct evolution){ .dims = dims,
                                     .population = population,
                                     .separable = separable };
    struct evolution *e = evolution;
    rates_init(&e->rates, dims, population, separable);
    e->mean = mem_alloc_array(dims, sizeof(double));
    e->path_sigma = mem_alloc_array(dims, sizeof(double));
    e->path_c = mem_alloc_array(dims, sizeof(double));
    e->width = mem_alloc_array(dims, sizeof(double));
    e->covariance = mem_alloc_array(covariance_len(e), sizeof(double));
    e->axis = separable ? NULL : mem_alloc_array(dims * dims, sizeof(double));
    e->work = separable ? NULL : mem_alloc_array(dims * dims, sizeof(double));
    evolution_begin(e, NULL, 1);
}

void evolution_fini(struct evolution *evolution)
{
    mem_free(evolution->rates.weight);
    mem_free(evolution->mean);
    mem_free(evolution->path_sigma);
    mem_free(evolution->path_c);
    mem_free(evolution->width);
    mem_free(evolution->covariance);
    mem_free(evolution->axis);
    mem_free(evolution->work);
}

/* Finds the axes of the covariance. */
static void find_axes(struct evolution *e)
{
    if (e->separable) {
        memcpy(e->width, e->covariance, e->dims * sizeof(double));
    } else {
        memcpy(e->work, e->covariance, e->dims * e->dims * sizeof(double));
        eigen_symmetric(e->dims, e->work, e->width, e->axis);
    }
    for (size_t i = 0; i < e->dims; i++) {
        e->width[i] = e->width[i] < 0 ? WIDTH_LEAST : sqrt(e->width[i]);
    }
}

void evolution_begin(struct evolution *evolution, const double *mean, double sigma)
{
    struct evolution *e = evolution;
    size_t n = e->dims;
    for (size_t i = 0; i < n; i++) {
        e->mean[i] = mean != NULL ? mean[i] : 0.5;
        e->path_sigma[i] = 0;
        e->path_c[i] = 0;
    }
    size_t step = e->separable ? 1 : n + 1;
    memset(e->covariance, 0, covariance_len(e) * sizeof(double));
    for (size_t i = 0; i < n; i++) {
        e->covariance[i * step] = 1;
    }
    double once = 1 - e->rates.path_sigma;
    e->fade = once * once;
    e->generation = 0;
    e->sigma = sigma;
    find_axes(e);
}

void evolution_move(struct evolution *evolution,
                    const double *mean,
                    const double *covariance)
{
    struct evolution *e = evolution;
    size_t n = e->dims;
    ASSERT(!e->separable);
    memcpy(e->mean, mean, n * sizeof *mean);
    memcpy(e->covariance, covariance, n * n * sizeof *covariance);
    find_axes(e);
    double volume = 0; /* its logarithm */
    for (size_t k = 0; k < n; k++) {
        volume += logscale_log(e->width[k] > 0 ? e->width[k] : WIDTH_LEAST);
    }
    e->sigma = MIN_OF(logscale_exp(volume / (double)n), SIGMA_MOST);
    for (size_t i = 0; i < n * n; i++) {
        e->covariance[i] /= e->sigma * e->sigma;
    }
    for (size_t k = 0; k < n; k++) {
        e->width[k] /= e->sigma;
    }
}

/* ---- drawing ---- */

double evolution_width(const struct evolution *evolution, size_t k)
{
    size_t step = evolution->separable ? 1 : evolution->dims + 1;
    double variance = evolution->covariance[k * step];
    return evolution->sigma * (variance > 0 ? sqrt(variance) : WIDTH_LEAST);
}

void evolution_draw(const struct evolution *evolution, struct rng *rng, double *x_out)
{
    const struct evolution *e = evolution;
    size_t n = e->dims;
    memcpy(x_out, e->mean, n * sizeof *x_out);
    for (size_t k = 0; k < n; k++) {
        double far = e->sigma * e->width[k] * rng_normal(rng);
        if (e->separable) {
            x_out[k] += far;
            continue;
        }
        const double *axis = e->axis + k * n;
        for (size_t i = 0; i < n; i++) {
            x_out[i] += far * axis[i];
        }
    }
}

/* ---- learning ---- */

/* Writes y along each principal axis, in units of its width. Returns the squared
 * length. */
static double whiten(const struct evolution *e, const double *y, double *out)
{
    size_t n = e->dims;
    double squares = 0;
    for (size_t k = 0; k < n; k++) {
        double along = 0;
        if (e->separable) {
            along = y[k];
        } else {
            const double *axis = e->axis + k * n;
            for (size_t i = 0; i < n; i++) {
                along += axis[i] * y[i];
            }
        }
        out[k] = along / e->width[k];
        squares += out[k] * out[k];
    }
    return squares;
}

/* Back to the coordinates' directions. */
static void rotate_back(const struct evolution *e, const double *straight, double *out)
{
    size_t n = e->dims;
    if (e->separable) {
        memcpy(out, straight, n * sizeof *out);
        return;
    }
    memset(out, 0, n * sizeof *out);
    for (size_t k = 0; k < n; k++) {
        const double *axis = e->axis + k * n;
        for (size_t i = 0; i < n; i++) {
            out[i] += straight[k] * axis[i];
        }
    }
}

/* covariance += factor * v v^T. */
static void add_product(struct evolution *e, double factor, const double *v)
{
    size_t n = e->dims;
    for (size_t i = 0; i < n; i++) {
        if (e->separable) {
            e->covariance[i] += factor * v[i] * v[i];
            continue;
        }
        double *row = e->covariance + i * n;
        for (size_t j = 0; j < n; j++) {
            row[j] += factor * (v[i] * v[j]);
        }
    }
}

/* Follows the mean's step, in units of sigma. True unless sigma grows fast. */
static bool follow_sigma(struct evolution *e, const double *step, double *work)
{
    const struct evolution_rates *rates = &e->rates;
    double keep = 1 - rates->path_sigma;
    double gain = sqrt(rates->path_sigma * (2 - rates->path_sigma) * rates->mass);
    double *straight = work;
    double *back = work + e->dims;
    double squares = 0;
    (void)whiten(e, step, straight);
    rotate_back(e, straight, back);
    for (size_t i = 0; i < e->dims; i++) {
        e->path_sigma[i] = keep * e->path_sigma[i] + gain * back[i];
        squares += e->path_sigma[i] * e->path_sigma[i];
    }
    double length = sqrt(squares);
    double n = (double)e->dims;
    e->fade *= keep * keep;
    double change = rates->path_sigma / rates->damping * (length / rates->expected - 1);
    e->sigma = MIN_OF(e->sigma * logscale_exp(change), SIGMA_MOST);
    return length / sqrt(1 - e->fade) < (1.4 + 2 / (n + 1)) * rates->expected;
}

/* steps: the points seen from the old mean, in units of the old sigma. */
static void
learn_covariance(struct evolution *e, const double *steps, bool steady, double *work)
{
    const struct evolution_rates *rates = &e->rates;
    double n = (double)e->dims;
    double total = 0;
    for (size_t i = 0; i < e->population; i++) {
        total += rates->weight[i];
    }
    double keep = 1 - rates->rank_one - rates->rank_mu * total;
    keep += steady ? 0 : rates->rank_one * rates->path_c * (2 - rates->path_c);
    for (size_t i = 0; i < covariance_len(e); i++) {
        e->covariance[i] *= keep;
    }
    add_product(e, rates->rank_one, e->path_c);
    for (size_t i = 0; i < e->population; i++) {
        const double *y = steps + i * e->dims;
        double weight = rates->weight[i];
        if (weight < 0) {
            weight *= n / (whiten(e, y, work) + 1e-8);
        }
        if (weight != 0) {
            add_product(e, rates->rank_mu * weight, y);
        }
    }
}

void evolution_learn(struct evolution *evolution, const double *points)
{
    struct evolution *e = evolution;
    const struct evolution_rates *rates = &e->rates;
    size_t n = e->dims;
    double *AUTO_FREE steps = mem_alloc_array((e->population + 3) * n, sizeof *steps);
    double *step = steps + e->population * n;
    double *work = step + n;
    for (size_t i = 0; i < e->population; i++) {
        for (size_t j = 0; j < n; j++) {
            steps[i * n + j] = (points[i * n + j] - e->mean[j]) / e->sigma;
            step[j] += i < rates->parents ? rates->weight[i] * steps[i * n + j] : 0;
        }
    }
    for (size_t j = 0; j < n; j++) {
        e->mean[j] += e->sigma * step[j];
    }
    e->generation++;
    bool steady = follow_sigma(e, step, work);
    double gain = steady ? sqrt(rates->path_c * (2 - rates->path_c) * rates->mass) : 0;
    for (size_t j = 0; j < n; j++) {
        e->path_c[j] = (1 - rates->path_c) * e->path_c[j] + gain * step[j];
    }
    learn_covariance(e, steps, steady, work);
    find_axes(e);
}
