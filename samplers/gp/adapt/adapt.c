/* SPDX-License-Identifier: Apache-2.0 */
/* adapt.c – keeps a copy of the space with warps, and one of the history with diverged
 * trials as failures. Both follow from a prefix of the history, so a replay finds the
 * same. */
#include "samplers/gp/adapt/adapt.h"

#include <math.h>

#include "samplers/gp/cost/cost.h"

enum {
    REFIT_SHARE = 6, /* as in fit_cache.c, so that both mostly refit together */
    ROWS_MAX = 2000  /* among which results are sought */
};

struct adapted {
    size_t rows;                 /* from which `limit` and `scales` follow */
    double limit;                /* see diverged_limit */
    struct learnt_scale *scales; /* by parameter */
    struct space space;          /* owns `params`, but not what they point to */
    struct history history;      /* its memos hold for this limit and these scales */
};

static void adapted_destroy(void *data)
{
    struct adapted *adapted = data;
    history_fini(&adapted->history);
    mem_free(adapted->space.params);
    mem_free(adapted->scales);
    mem_free(adapted);
}

static size_t rows_of_fit(const struct history *history, size_t rows)
{
    size_t results = 0;
    size_t due = 2;
    size_t known = 0;
    for (size_t row = 0; row < rows && row < ROWS_MAX && due <= ADAPT_RESULTS_MAX;
         row++) {
        results += history->state[row] == TRIAL_FINISHED;
        if (results == due) {
            known = row + 1;
            due += 1 + due / REFIT_SHARE;
        }
    }
    return known;
}

static void
refit(struct adapted *adapted, const struct suggest_request *request, size_t rows)
{
    const struct history *history = request->history;
    adapted->rows = rows;
    adapted->limit = diverged_limit(request->space, history, rows);
    history_fini(&adapted->history);
    history_init_more(&adapted->history, history->dims, history->more);
    diverged_copy(history, rows, adapted->limit, &adapted->history);
    scales_find(request->space, &adapted->history, rows, adapted->scales);
}

static struct adapted *adapted_for(const struct suggest_request *request)
{
    static const char owner;
    void **memo = history_memo(request->history, &owner, adapted_destroy);
    if (*memo == NULL) {
        struct adapted *made = mem_alloc(sizeof *made);
        made->rows = SIZE_MAX;
        made->scales = mem_alloc_array(request->space->len, sizeof *made->scales);
        made->space.params = mem_alloc_array(request->space->len, sizeof(struct param));
        *memo = made;
    }
    struct adapted *adapted = *memo;
    size_t rows = rows_of_fit(request->history, request->history_len);
    if (rows != adapted->rows) {
        refit(adapted, request, rows);
    }
    return adapted;
}

/* For each request, because an equal space may have replaced that of the last one.
 * Returns whether any range is warped. */
static bool copy_space(struct adapted *adapted, const struct space *space)
{
    struct param *params = adapted->space.params;
    bool is_warped = false;
    adapted->space = *space;
    adapted->space.params = params;
    for (size_t i = 0; i < space->len; i++) {
        params[i] = space->params[i];
        params[i].warp = adapted->scales[i].warp;
        is_warped |= params[i].warp != 0;
    }
    return is_warped;
}

enum err_code adapted_suggest(suggest_fn suggest,
                              const struct suggest_request *request,
                              double *x_out,
                              uint64_t *cursor_out,
                              struct err *err)
{
    struct suggest_request changed = *request;
    struct adapted *adapted = request->history != NULL ? adapted_for(request) : NULL;
    changed.has_diverged = adapted != NULL && adapted->limit < HUGE_VAL;
    if (adapted != NULL
        && (copy_space(adapted, request->space) || changed.has_diverged)) {
        diverged_copy(request->history, request->history_len, adapted->limit,
                      &adapted->history);
        changed.space = &adapted->space;
        changed.history = &adapted->history;
    }
    /* Those of the real history: a trial that diverged has still run to its end. */
    struct duration_model *durations = duration_model_create(request);
    changed.durations = durations;
    enum err_code code = suggest(&changed, x_out, cursor_out, err);
    duration_model_destroy(durations);
    return code;
}
