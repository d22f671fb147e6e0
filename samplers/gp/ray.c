/* SPDX-License-Identifier: Apache-2.0 */
/* ray.c – the expected improvement of the minimum of independent normal variables.
 *
 * It is the integral, along the ray, of the probability that all variables exceed a
 * position. That probability falls from 1 to 0, each factor in its own interval. The
 * intervals are integrated by Gauss-Legendre quadrature, relative to the probability at
 * the start, which may underflow. */
#include "samplers/gp/gp.h"

#include <math.h>

#include "base/minmax.h"
#include "core/spec/logscale.h"

enum {
    NODES = LOG_CDF_LANES,
    CUTS_MAX = 2 * OBJECTIVES_MAX + 2
};

/* A variable that is so many deviations above a place passes it. */
#define CERTAIN 6.0
/* The way ends where so little is left of the chance at its beginning, as a logarithm.
 */
#define NOTHING 14.0

/* Of the interval from 0 to 1. */
static const double node_at[NODES] = { 0.01985507175123188, 0.10166676129318664,
                                       0.2372337950418355,  0.4082826787521751,
                                       0.5917173212478249,  0.7627662049581645,
                                       0.89833323870681336, 0.98014492824876812 };
static const double node_weight[NODES] = { 0.05061426814518813, 0.11119051722668724,
                                           0.15685332293894363, 0.18134189168918100,
                                           0.18134189168918100, 0.15685332293894363,
                                           0.11119051722668724, 0.05061426814518813 };

/* By how many deviations objective k is expected to be above a place. */
static double
above(const struct ray *ray, const struct gp_prediction *e, size_t k, double at)
{
    return (e[k].mean - ray->from[k] - at * ray->by[k]) / e[k].deviation;
}

/* Where it is that many. */
static double
place_of(const struct ray *ray, const struct gp_prediction *e, size_t k, double z)
{
    return (e[k].mean - ray->from[k] - z * e[k].deviation) / ray->by[k];
}

static void add_cut(double *cuts, size_t *len, double cut)
{
    size_t i = (*len)++;
    for (; i > 0 && cuts[i - 1] > cut; i--) {
        cuts[i] = cuts[i - 1];
    }
    cuts[i] = cut;
}

/* Ascending places between which the chance is smooth. */
static size_t cut(const struct ray *ray, const struct gp_prediction *e, double *cuts)
{
    size_t len = 0;
    double end = HUGE_VAL;
    double ends[OBJECTIVES_MAX];
    for (size_t k = 0; k < ray->dims; k++) {
        double z = above(ray, e, k, ray->reached);
        z = MIN_OF(z, 0);
        ends[k] = place_of(ray, e, k, -sqrt(z * z + 2 * NOTHING));
        end = MIN_OF(ends[k], end);
    }
    add_cut(cuts, &len, ray->reached);
    add_cut(cuts, &len, end);
    for (size_t k = 0; k < ray->dims; k++) {
        double begin = place_of(ray, e, k, CERTAIN);
        if (begin > ray->reached && begin < end) {
            add_cut(cuts, &len, begin);
        }
    }
    return len;
}

/* What is left of the chance at some nodes, one beside the other, and how each
 * objective changes its logarithm there. */
struct nodes {
    double at[NODES];
    double log[NODES]; /* of the chance */
    double z[OBJECTIVES_MAX][NODES];
    double slope[OBJECTIVES_MAX][NODES];
};

static void
look(const struct ray *ray, const struct gp_prediction *expected, struct nodes *nodes)
{
    memset(nodes->log, 0, sizeof nodes->log);
    for (size_t k = 0; k < ray->dims; k++) {
        double logs[NODES];
        for (size_t i = 0; i < NODES; i++) {
            nodes->z[k][i] = above(ray, expected, k, nodes->at[i]);
        }
        log_normal_cdf_lanes(nodes->z[k], logs, nodes->slope[k]);
        for (size_t i = 0; i < NODES; i++) {
            nodes->log[i] += logs[i];
        }
    }
}

double ray_gain(const struct ray *ray,
                const struct gp_prediction *expected,
                struct gp_prediction *slopes)
{
    double cuts[CUTS_MAX];
    double slope = 0;
    double first = 0;
    double sum = 0;
    size_t len = cut(ray, expected, cuts);
    for (size_t k = 0; k < ray->dims; k++) {
        slopes[k] = (struct gp_prediction){};
        first += log_normal_cdf(above(ray, expected, k, ray->reached), &slope);
    }
    for (size_t part = 0; part + 1 < len; part++) {
        struct nodes nodes;
        double width = cuts[part + 1] - cuts[part];
        for (size_t i = 0; i < NODES; i++) {
            nodes.at[i] = cuts[part] + node_at[i] * width;
        }
        look(ray, expected, &nodes);
        for (size_t i = 0; i < NODES; i++) {
            double share = width * node_weight[i] * logscale_exp(nodes.log[i] - first);
            sum += share;
            for (size_t k = 0; k < ray->dims; k++) {
                slopes[k].mean += share * nodes.slope[k][i];
                slopes[k].deviation -= share * nodes.slope[k][i] * nodes.z[k][i];
            }
        }
    }
    for (size_t k = 0; k < ray->dims; k++) {
        slopes[k].mean /= sum * expected[k].deviation;
        slopes[k].deviation /= sum * expected[k].deviation;
    }
    return first + logscale_log(sum);
}
