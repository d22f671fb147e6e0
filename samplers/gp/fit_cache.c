/* SPDX-License-Identifier: Apache-2.0 */
/* fit_cache.c – when a model is fitted anew.
 * Owns the fits of a history. Knows which rows each may know. Does not know what is
 * done with them. */
#include "samplers/gp/fit_cache.h"

#include <string.h>

#include "base/mem.h"
#include "base/vec.h"
#include "samplers/gp/dataset.h"
#include "samplers/gp/fit.h"
#include "samplers/gp/training_set.h"

enum {
    FIRST = 2, /* trials that the first fit knows */
    SHARE = 6  /* one more trial for so many calls for a new fit */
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
    for (size_t i = 0; i < fits->all.len; i++) {
        mem_free(fits->all.ptr[i].logs);
    }
    vec_fini(&fits->all);
    mem_free(fits);
}

/* How many rows the fit for the first `rows` knows. */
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
    struct lessons lessons;
    struct sightings seen;
    lessons_init(&lessons, request->history, rows);
    seen_init(&seen, layout, request->history, &lessons, NULL, 0);
    size_t sought = lessons_sought(&lessons);
    double *logs = mem_alloc_array(sought * (layout->dims + 2), sizeof *logs);
    for (size_t k = 0; k < sought; k++) {
        struct fit fit;
        seen.y = lessons_worth(&lessons, k);
        fit_init(&fit, dense_best(), &seen);
        fit_find(&fit, logs + k * (layout->dims + 2));
        fit_fini(&fit);
    }
    seen_fini(&seen);
    lessons_fini(&lessons);
    return logs;
}

const double *fits_for(const struct suggest_request *request,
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
