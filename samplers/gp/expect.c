/* SPDX-License-Identifier: Apache-2.0 */
/* expect.c – fits a Gaussian process to a sweep's results and, if they are noisy, ranks
 * the trials by a confidence bound of its posterior. */
#include "samplers/gp/gp.h"

#include <math.h>
#include <stdlib.h>

#include "base/sort.h"
#include "samplers/gp/internal.h"

enum {
    TRIALS_LEAST = 10 /* with fewer, noise looks like a steep slope */
};

/* Results are noisy when the model attributes more than this share of their variance to
 * noise. Slight misfit of a deterministic function stays below it. */
#define NOISE_LEAST 0.1
/* Neighbours must also differ by this share of that noise variance. They do not when
 * the search has converged so far that the model sees no structure. */
#define NEIGHBOURS_LEAST 0.25
/* The median of the squares of normal numbers. */
#define MEDIAN_SQUARE 0.4549

/* ---- is it noise? ---- */

/* The variance of noise by how much trials and their nearest neighbours differ. */
static double noise_of_neighbours(const struct process *process,
                                  const struct dataset *data)
{
    double *AUTO_FREE half = mem_alloc_array(data->observed, sizeof *half);
    for (size_t i = 0; i < data->observed; i++) {
        double least = HUGE_VAL;
        for (size_t k = 0; k < data->observed; k++) {
            double far = k != i ? process_distance(process, data, i, k) : HUGE_VAL;
            double differs = data->y[i] - data->y[k];
            if (far < least) {
                least = far;
                half[i] = differs * differs / 2;
            }
        }
    }
    sort_doubles(half, data->observed);
    return half[data->observed / 2] / MEDIAN_SQUARE;
}

static bool is_noisy(const struct process *process, const struct dataset *data)
{
    return process->noise > NOISE_LEAST
           && noise_of_neighbours(process, data) > NEIGHBOURS_LEAST * process->noise;
}

/* ---- from targets back to losses ---- */

struct pair {
    double target, loss;
};

static int by_target(const void *a, const void *b)
{
    const struct pair *x = a;
    const struct pair *y = b;
    return (x->target > y->target) - (x->target < y->target);
}

struct scales {
    struct pair *pairs; /* ascending; owned */
    size_t len;
};

/* The target and the loss of each trial that finished with a finite loss. */
static struct scales pair_scales(const struct history *history,
                                 const struct training_set *training)
{
    struct scales scales = { mem_alloc_array(training->len, sizeof(struct pair)), 0 };
    for (size_t i = 0; i < training->len; i++) {
        uint32_t row = training->rows[i];
        if (history->state[row] == TRIAL_FINISHED && isfinite(history->loss[row])) {
            scales.pairs[scales.len++] =
                (struct pair){ training->targets[i], history->loss[row] };
        }
    }
    qsort(scales.pairs, scales.len, sizeof(struct pair), by_target);
    return scales;
}

/* Interpolates linearly; constant beyond the first and the last pair. */
static double loss_at(const struct scales *scales, double target)
{
    size_t above = 0;
    while (above < scales->len && scales->pairs[above].target < target) {
        above++;
    }
    if (above == 0 || above == scales->len) {
        return scales->pairs[above == 0 ? 0 : above - 1].loss;
    }
    const struct pair *low = &scales->pairs[above - 1];
    const struct pair *high = &scales->pairs[above];
    double share = (target - low->target) / (high->target - low->target);
    return (1 - share) * low->loss + share * high->loss;
}

/* ---- the trials ---- */

struct ranked {
    uint32_t row;
    double mean, bound; /* on the model's scale, where more is better */
};

static int by_bound(const void *a, const void *b)
{
    const struct ranked *x = a;
    const struct ranked *y = b;
    if (x->bound != y->bound) {
        return x->bound > y->bound ? -1 : 1;
    }
    return (x->row > y->row) - (x->row < y->row);
}

/* Writes the finished trials, the best first. */
static size_t rank_trials(const struct process *process,
                          const struct dataset *data,
                          const struct history *history,
                          const struct training_set *training,
                          struct ranked *out)
{
    size_t len = 0;
    struct gp_prediction *AUTO_FREE expected =
        mem_alloc_array(data->x.stride, sizeof *expected);
    process_at_many(process, data->x.stride, data->x, expected);
    for (size_t i = 0; i < training->len; i++) {
        uint32_t row = training->rows[i];
        if (history->state[row] == TRIAL_FINISHED) {
            const struct gp_prediction *at = &expected[i];
            out[len++] = (struct ranked){ row, at->mean, at->mean - at->deviation };
        }
    }
    qsort(out, len, sizeof *out, by_bound);
    return len;
}

static size_t fit_and_rank(const struct space *space,
                           const struct history *history,
                           const struct training_set *training,
                           struct ranked *out)
{
    struct layout layout;
    struct dataset data;
    struct fit fit;
    struct process process;
    layout_init(&layout, space);
    dataset_init(&data, &layout, history, training, NULL, 0);
    data.y = training_targets(training, 0);
    double *AUTO_FREE logs = mem_alloc_array(layout.dims + 2, sizeof *logs);
    fit_init(&fit, dense_best(), &data);
    fit_find(&fit, logs);
    fit_fini(&fit);
    process_init(&process, dense_best(), &data, logs);
    size_t len = is_noisy(&process, &data)
                     ? rank_trials(&process, &data, history, training, out)
                     : 0;
    process_fini(&process);
    dataset_fini(&data);
    layout_fini(&layout);
    return len;
}

static size_t predict_losses(const struct space *space,
                             const struct history *history,
                             const struct training_set *training,
                             struct expected_trial **out)
{
    struct ranked *AUTO_FREE ranked = mem_alloc_array(training->len, sizeof *ranked);
    size_t len = fit_and_rank(space, history, training, ranked);
    struct scales scales = pair_scales(history, training);
    *out = mem_alloc_array(len, sizeof **out);
    for (size_t i = 0; i < len && scales.len > 0; i++) {
        (*out)[i] = (struct expected_trial){
            .row = ranked[i].row,
            .loss = loss_at(&scales, ranked[i].mean),
            .bound = loss_at(&scales, ranked[i].bound),
        };
    }
    mem_free(scales.pairs);
    return scales.len > 0 ? len : 0;
}

size_t expect_trials(const struct space *space,
                     const struct history *history,
                     struct expected_trial **out)
{
    struct training_set training;
    *out = NULL;
    training_set_init(&training, history, history->len);
    size_t len = training.len >= TRIALS_LEAST
                     ? predict_losses(space, history, &training, out)
                     : 0;
    training_set_fini(&training);
    return len;
}
