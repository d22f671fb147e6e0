/* SPDX-License-Identifier: Apache-2.0 */
/* surrogate.c – trains the quadratic model on the newest trials and measures its
 * accuracy. */
#include "samplers/cma/internal.h"

#include <math.h>

#include "base/base.h"
#include "base/minmax.h"

enum {
    CHECKS_MIN = 5 /* fewer pairs say nothing */
};

void cma_surrogate_init(struct cma_surrogate *surrogate,
                        const struct evolution *evolution,
                        size_t marks)
{
    *surrogate = (struct cma_surrogate){ .len = 0 };
    quadratic_init(&surrogate->model, evolution, marks);
    surrogate->cap = quadratic_trials(&surrogate->model);
    surrogate->points =
        mem_alloc_array(surrogate->cap * (evolution->dims + marks), sizeof(double));
    surrogate->values = mem_alloc_array(surrogate->cap, sizeof(double));
}

void cma_surrogate_fini(struct cma_surrogate *surrogate)
{
    quadratic_fini(&surrogate->model);
    mem_free(surrogate->points);
    mem_free(surrogate->values);
}

void cma_surrogate_reset(struct cma_surrogate *surrogate)
{
    surrogate->len = 0;
    surrogate->checks_len = 0;
    surrogate->trust = 0;
    surrogate->model.kind = QUADRATIC_NONE;
}

static double sign(double v)
{
    return (double)((v > 0) - (v < 0));
}

static double correlation(const struct check *checks, size_t len)
{
    double sum = 0;
    for (size_t i = 0; i < len; i++) {
        for (size_t j = 0; j < i; j++) {
            sum += sign(checks[i].predicted - checks[j].predicted)
                   * sign(checks[i].actual - checks[j].actual);
        }
    }
    return 2 * sum / (double)(len * (len - 1));
}

static void
check_prediction(struct cma_surrogate *surrogate, const double *at, double value)
{
    if (isnan(value) || surrogate->model.kind == QUADRATIC_NONE) {
        return;
    }
    if (surrogate->checks_len == SURROGATE_CHECKS) {
        surrogate->checks_len--;
        memmove(surrogate->checks, surrogate->checks + 1,
                surrogate->checks_len * sizeof(struct check));
    }
    surrogate->checks[surrogate->checks_len++] =
        (struct check){ .predicted = quadratic_value(&surrogate->model, at,
                                                     at + surrogate->model.dims),
                        .actual = value };
    if (surrogate->checks_len >= CHECKS_MIN) {
        surrogate->trust = correlation(surrogate->checks, surrogate->checks_len);
    }
}

static void
keep(struct cma_surrogate *surrogate, size_t dims, const double *at, double value)
{
    if (surrogate->len == surrogate->cap) {
        surrogate->len--;
        memmove(surrogate->points, surrogate->points + dims,
                surrogate->len * dims * sizeof(double));
        memmove(surrogate->values, surrogate->values + 1,
                surrogate->len * sizeof(double));
    }
    memcpy(surrogate->points + surrogate->len * dims, at, dims * sizeof *at);
    surrogate->values[surrogate->len++] = value;
}

void cma_surrogate_add(struct cma_surrogate *surrogate,
                       const struct evolution *evolution,
                       const double *at,
                       double value)
{
    check_prediction(surrogate, at, value);
    keep(surrogate, evolution->dims + surrogate->model.marks, at, value);
    double *AUTO_FREE values =
        mem_dup(surrogate->values, surrogate->len * sizeof *surrogate->values);
    double worst = -HUGE_VAL;
    for (size_t i = 0; i < surrogate->len; i++) {
        worst = MAX_OF(values[i], worst);
    }
    for (size_t i = 0; i < surrogate->len; i++) {
        values[i] = isnan(values[i]) ? worst : values[i];
    }
    quadratic_fit(&surrogate->model, evolution, surrogate->points, values,
                  surrogate->len);
}
