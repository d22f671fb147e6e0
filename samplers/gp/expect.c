/* SPDX-License-Identifier: Apache-2.0 */
/* expect.c – what the model of the objective says of the trials that it was told.
 * Owns nothing. Knows when results count as noisy. Does not know how the model is made
 * (process.c), nor where trials are stored. */
#include "samplers/gp/expect.h"

#include <math.h>
#include <stdlib.h>

#include "base/mem.h"
#include "base/sort.h"
#include "samplers/gp/dataset.h"
#include "samplers/gp/fit.h"
#include "samplers/gp/training_set.h"

enum {
    TRIALS_LEAST = 10 /* fewer tell no noise from a steep slope */
};

/* Results are noisy when more than this share of how much they differ is noise to the
 * model. One that does not quite fit an exact function takes less for it. */
#define NOISE_LEAST 0.1
/* And neighbours differ by at least this share of that noise, as a variance. They do
 * not where a search has come so close to its end that the model sees no shape any
 * more. */
#define NEIGHBOURS_LEAST 0.25
/* The median of the squares of normal numbers. */
#define MEDIAN_SQUARE 0.4549

/* ---- is it noise? ---- */

/* The variance of noise by how much trials and their nearest neighbours differ. */
static double noise_of_neighbours(const struct process *process,
                                  const struct sightings *seen)
{
    double *AUTO_FREE half = mem_alloc_array(seen->told, sizeof *half);
    for (size_t i = 0; i < seen->told; i++) {
        double least = HUGE_VAL;
        for (size_t k = 0; k < seen->told; k++) {
            double far = k != i ? process_distance(process, seen, i, k) : HUGE_VAL;
            double differs = seen->y[i] - seen->y[k];
            if (far < least) {
                least = far;
                half[i] = differs * differs / 2;
            }
        }
    }
    sort_doubles(half, seen->told);
    return half[seen->told / 2] / MEDIAN_SQUARE;
}

static bool is_noisy(const struct process *process, const struct sightings *seen)
{
    return process->noise > NOISE_LEAST
           && noise_of_neighbours(process, seen) > NEIGHBOURS_LEAST * process->noise;
}

/* ---- from what a trial is worth to a loss ---- */

struct known {
    double worth, loss;
};

static int by_worth(const void *a, const void *b)
{
    const struct known *x = a;
    const struct known *y = b;
    return (x->worth > y->worth) - (x->worth < y->worth);
}

struct scales {
    struct known *known; /* ascending; owned */
    size_t len;
};

/* What finished with a finite loss is known on both scales. */
static struct scales know(const struct history *history, const struct lessons *lessons)
{
    struct scales scales = { mem_alloc_array(lessons->len, sizeof(struct known)), 0 };
    for (size_t i = 0; i < lessons->len; i++) {
        uint32_t row = lessons->rows[i];
        if (history->state[row] == TRIAL_FINISHED && isfinite(history->loss[row])) {
            scales.known[scales.len++] =
                (struct known){ lessons->worth[i], history->loss[row] };
        }
    }
    qsort(scales.known, scales.len, sizeof(struct known), by_worth);
    return scales;
}

/* Straight between two known trials; beyond them all as the nearest. */
static double loss_at(const struct scales *scales, double worth)
{
    size_t above = 0;
    while (above < scales->len && scales->known[above].worth < worth) {
        above++;
    }
    if (above == 0 || above == scales->len) {
        return scales->known[above == 0 ? 0 : above - 1].loss;
    }
    const struct known *low = &scales->known[above - 1];
    const struct known *high = &scales->known[above];
    double share = (worth - low->worth) / (high->worth - low->worth);
    return (1 - share) * low->loss + share * high->loss;
}

/* ---- the trials ---- */

struct judged {
    uint32_t row;
    double mean, doubt; /* on the model's scale, where more is better */
};

static int by_doubt(const void *a, const void *b)
{
    const struct judged *x = a;
    const struct judged *y = b;
    if (x->doubt != y->doubt) {
        return x->doubt > y->doubt ? -1 : 1;
    }
    return (x->row > y->row) - (x->row < y->row);
}

/* Writes those that finished, the best first. */
static size_t judge(const struct process *process,
                    const struct sightings *seen,
                    const struct history *history,
                    const struct lessons *lessons,
                    struct judged *out)
{
    size_t len = 0;
    struct expected *AUTO_FREE expected =
        mem_alloc_array(seen->x.stride, sizeof *expected);
    process_at_many(process, seen->x.stride, seen->x, expected);
    for (size_t i = 0; i < lessons->len; i++) {
        uint32_t row = lessons->rows[i];
        if (history->state[row] == TRIAL_FINISHED) {
            const struct expected *at = &expected[i];
            out[len++] = (struct judged){ row, at->mean, at->mean - at->deviation };
        }
    }
    qsort(out, len, sizeof *out, by_doubt);
    return len;
}

static size_t expect(const struct space *space,
                     const struct history *history,
                     const struct lessons *lessons,
                     struct judged *out)
{
    struct layout layout;
    struct sightings seen;
    struct fit fit;
    struct process process;
    layout_init(&layout, space);
    seen_init(&seen, &layout, history, lessons, NULL, 0);
    seen.y = lessons_worth(lessons, 0);
    double *AUTO_FREE logs = mem_alloc_array(layout.dims + 2, sizeof *logs);
    fit_init(&fit, dense_best(), &seen);
    fit_find(&fit, logs);
    fit_fini(&fit);
    process_init(&process, dense_best(), &seen, logs);
    size_t len =
        is_noisy(&process, &seen) ? judge(&process, &seen, history, lessons, out) : 0;
    process_fini(&process);
    seen_fini(&seen);
    layout_fini(&layout);
    return len;
}

static size_t tell(const struct space *space,
                   const struct history *history,
                   const struct lessons *lessons,
                   struct expected_trial **out)
{
    struct judged *AUTO_FREE judged = mem_alloc_array(lessons->len, sizeof *judged);
    size_t len = expect(space, history, lessons, judged);
    struct scales scales = know(history, lessons);
    *out = mem_alloc_array(len, sizeof **out);
    for (size_t i = 0; i < len && scales.len > 0; i++) {
        (*out)[i] = (struct expected_trial){
            .row = judged[i].row,
            .loss = loss_at(&scales, judged[i].mean),
            .doubt = loss_at(&scales, judged[i].doubt),
        };
    }
    mem_free(scales.known);
    return scales.len > 0 ? len : 0;
}

size_t expect_trials(const struct space *space,
                     const struct history *history,
                     struct expected_trial **out)
{
    struct lessons lessons;
    *out = NULL;
    lessons_init(&lessons, history, history->len);
    size_t len = lessons.len >= TRIALS_LEAST ? tell(space, history, &lessons, out) : 0;
    lessons_fini(&lessons);
    return len;
}
