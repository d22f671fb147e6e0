/* SPDX-License-Identifier: Apache-2.0 */
/* branch.c – upper confidence bounds of branches. */
#include "samplers/ensemble/internal.h"

#include <math.h>

/* Standard errors that a branch may be better than it looks. */
#define OPTIMISM 4.0

/* -HUGE_VAL unless that observation is the best of its branch. */
static double upper_bound(const struct ensemble_model *model, size_t best)
{
    const struct observations *data = model->data;
    double started = 0;
    double ended = 0;
    double sum = 0;
    double squares = 1; /* few results spread like those of all branches */
    for (size_t i = 0; i < data->len; i++) {
        if (!observations_same_branch(data, best, data->x, i)) {
            continue;
        }
        started++;
        if (i >= data->ended) {
            continue;
        }
        if (model->means[i] > model->means[best]) {
            return -HUGE_VAL;
        }
        ended++;
        sum += data->y[i];
        squares += data->y[i] * data->y[i];
    }
    double variance = (squares - sum * sum / ended) / ended;
    return model->means[best] + OPTIMISM * sqrt(variance / started);
}

size_t branch_most_promising(const struct ensemble_model *model)
{
    size_t chosen = 0;
    double most = -HUGE_VAL;
    for (size_t i = 0; i < model->data->ended; i++) {
        double bound = upper_bound(model, i);
        chosen = bound > most ? i : chosen;
        most = fmax(most, bound);
    }
    return chosen;
}
