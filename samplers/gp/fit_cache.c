/* SPDX-License-Identifier: Apache-2.0 */
/* fit_cache.c – refits hyperparameters at geometrically growing numbers of trials, and
 * caches them with the history. */
#include "samplers/gp/internal.h"

enum {
    FIRST = 2, /* trials in the first fit */
    SHARE = 6  /* refit when the number of trials has grown by 1/SHARE */
};

struct known_fit {
    size_t rows;
    double *logs;
};

struct known_fits {
    VEC(struct known_fit) all;
};

static void forget(void *data)
{
    struct known_fits *fits = data;
    vec_free_members(&fits->all, logs);
    mem_free(fits);
}

/* The number of rows on which the fit for the first `rows` is based. */
static size_t rows_of_fit(const struct history *history, size_t rows)
{
    size_t ended = 0;
    size_t due = FIRST;
    size_t known = 0;
    for (size_t row = 0; row < rows; row++) {
        ended += history->state[row] == TRIAL_FINISHED;
        if (ended == due) {
            known = row + 1;
            due += 1 + due / SHARE;
        }
    }
    return known > 0 ? known : rows;
}

static double *
find(const struct suggest_request *request, const struct layout *layout, size_t rows)
{
    struct training_set training;
    struct dataset data;
    training_set_init(&training, request->history, rows);
    dataset_init(&data, layout, request->history, &training, NULL, 0);
    size_t output = training_outputs(&training);
    double *logs = mem_alloc_array(output * (layout->dims + 2), sizeof *logs);
    for (size_t k = 0; k < output; k++) {
        struct fit fit;
        data.y = training_targets(&training, k);
        fit_init(&fit, dense_best(), &data);
        fit_find(&fit, logs + k * (layout->dims + 2));
        fit_fini(&fit);
    }
    dataset_fini(&data);
    training_set_fini(&training);
    return logs;
}

const double *fit_cache_get(const struct suggest_request *request,
                            const struct layout *layout)
{
    static const char owner;
    void **memo = history_memo(request->history, &owner, forget);
    if (*memo == NULL) {
        *memo = mem_alloc(sizeof(struct known_fits));
    }
    struct known_fits *fits = *memo;
    size_t rows = rows_of_fit(request->history, request->history_len);
    for (size_t i = 0; i < fits->all.len; i++) {
        if (fits->all.ptr[i].rows == rows) {
            return fits->all.ptr[i].logs;
        }
    }
    struct known_fit fit = { rows, find(request, layout, rows) };
    vec_push(&fits->all, fit);
    return fit.logs;
}
