/* SPDX-License-Identifier: Apache-2.0 */
/* families.c – a family is a value of a choice whose trials mostly use parameters that
 * the best trial does not, as in `if classifier == "svm"`.
 *
 * The first results favour a family that is good without tuning. A model of all trials
 * then sees no promise in a sensitive one, and learns nothing about it from the others.
 * So each family gets a search of its own, with a share of trials for each parameter.
 */
#include "samplers/auto/internal.h"

#include <math.h>

#include "core/spec/space.h"
#include "samplers/ensemble/ensemble.h"
#include "samplers/fresh.h"
#include "samplers/tie.h"

enum {
    TRIALS_PER_PARAM = 6,
    MODEL_LEAST = 3 /* trials of a family, for a model */
};

struct family {
    size_t selector; /* the choice … */
    double value;    /* … and the index of its item */
};

/* Of one family, or of all if it is NULL. SIZE_MAX: none has a result. */
static size_t best_row(const struct suggest_request *request,
                       const struct family *family)
{
    const struct history *history = request->history;
    size_t best = SIZE_MAX;
    for (size_t row = 0; row < request->history_len; row++) {
        bool belongs =
            family == NULL || history->x[family->selector][row] == family->value;
        if (belongs && history->state[row] == TRIAL_FINISHED
            && !isnan(history->loss[row])
            && (best == SIZE_MAX || history->loss[row] < history->loss[best])) {
            best = row;
        }
    }
    return best;
}

/* Marks the parameters that its trials asked for, and returns the number of trials,
 * including open ones. */
static size_t
survey(const struct suggest_request *request, struct family family, bool *asked_out)
{
    const struct history *history = request->history;
    size_t len = request->space->len;
    size_t trials = 0;
    memset(asked_out, 0, len * sizeof *asked_out);
    for (size_t row = 0; row < request->history_len; row++) {
        if (history->x[family.selector][row] != family.value) {
            continue;
        }
        trials++;
        for (size_t p = 0; p < len; p++) {
            asked_out[p] = asked_out[p] || !isnan(history->x[p][row]);
        }
    }
    for (size_t k = 0; k < request->open_len; k++) {
        trials += request->open[k * len + family.selector] == family.value ? 1 : 0;
    }
    return trials;
}

/* Trials for each parameter of its own; HUGE_VAL if it is no family, or if its trials
 * never finish. `leading` has the parameters of the best trial's value. */
static double effort_of(const struct suggest_request *request,
                        struct family family,
                        const bool *leading)
{
    const struct space *space = request->space;
    bool *AUTO_FREE asked = mem_alloc_array(space->len, sizeof *asked);
    size_t trials = survey(request, family, asked);
    if (trials >= TRIALS_PER_PARAM && best_row(request, &family) == SIZE_MAX) {
        return HUGE_VAL;
    }
    size_t own = 0;
    size_t shared = 0;
    for (size_t p = 0; p < space->len; p++) {
        if (asked[p] && p != family.selector && space_cardinality(space, p) != 1) {
            own += leading[p] ? 0 : 1;
            shared += leading[p] ? 1 : 0;
        }
    }
    return own > 0 && own >= shared ? (double)trials / (double)own : HUGE_VAL;
}

static bool choose_family(const struct suggest_request *request, struct family *out)
{
    const struct space *space = request->space;
    bool *AUTO_FREE leading = mem_alloc_array(space->len, sizeof *leading);
    size_t best = best_row(request, NULL);
    double least = TRIALS_PER_PARAM;
    for (size_t p = 0; best != SIZE_MAX && p < space->len; p++) {
        const struct param *param = &space->params[p];
        struct family leader = { p, request->history->x[p][best] };
        if (param->kind != PARAM_CHOICE || param->when != NULL || isnan(leader.value)) {
            continue;
        }
        (void)survey(request, leader, leading);
        for (size_t k = 0; k < param->items_len; k++) {
            struct family family = { p, (double)k };
            double effort = effort_of(request, family, leading);
            if (effort < least) {
                least = effort;
                *out = family;
            }
        }
    }
    return least < TRIALS_PER_PARAM;
}

static void copy_rows(const struct suggest_request *request,
                      struct family family,
                      struct history *out)
{
    double *AUTO_FREE x = mem_alloc_array(request->history->width, sizeof *x);
    for (size_t row = 0; row < request->history_len; row++) {
        if (request->history->x[family.selector][row] == family.value) {
            history_add(out, history_row_at(request->history, row, x), x);
        }
    }
}

static size_t
copy_open(const struct suggest_request *request, struct family family, double *out)
{
    size_t len = request->space->len;
    size_t count = 0;
    for (size_t k = 0; k < request->open_len; k++) {
        const double *x = request->open + k * len;
        if (x[family.selector] == family.value) {
            memcpy(out + count++ * len, x, len * sizeof *x);
        }
    }
    return count;
}

/* `narrowed` has a space in which only the family's parameters vary. */
static bool
search_family(struct suggest_request narrowed, struct family family, double *x_out)
{
    size_t len = narrowed.space->len;
    double *AUTO_FREE open = mem_alloc_array(narrowed.open_len * len, sizeof *open);
    struct history history;
    history_init(&history, len);
    copy_rows(&narrowed, family, &history);
    narrowed.open_len = copy_open(&narrowed, family, open);
    narrowed.open = open;
    narrowed.history = &history;
    narrowed.history_len = history.len;
    narrowed.tried = NULL;
    narrowed.batch = NULL;
    bool has_model =
        history.len >= MODEL_LEAST && best_row(&narrowed, NULL) != SIZE_MAX;
    bool found = (has_model && ensemble_suggest(&narrowed, x_out))
                 || fresh_point(&narrowed, RNG_STARTUP, x_out, NULL) == ERR_OK;
    history_fini(&history);
    return found;
}

bool families_suggest(const struct suggest_request *request, double *x_out)
{
    const struct space *space = request->space;
    struct family family = {};
    /* `forbid` might see the fixed values of other families' parameters. */
    if (space->forbids_len > 0 || space->len > ENSEMBLE_PARAMS_MAX
        || !choose_family(request, &family)) {
        return false;
    }
    bool *AUTO_FREE asked = mem_alloc_array(space->len, sizeof *asked);
    struct param *AUTO_FREE params =
        mem_dup(space->params, space->len * sizeof *params);
    struct space tied = *space;
    struct suggest_request narrowed = *request;
    tied.params = params;
    narrowed.space = &tied;
    (void)survey(request, family, asked);
    for (size_t p = 0; p < space->len; p++) {
        if (!asked[p]) {
            param_tie(&params[p], params[p].low);
        }
    }
    param_tie(&params[family.selector], family.value);
    if (!search_family(narrowed, family, x_out)) {
        return false;
    }
    for (size_t p = 0; p < space->len; p++) {
        x_out[p] = asked[p] ? x_out[p] : (double)NAN;
    }
    x_out[family.selector] = family.value;
    return !suggest_is_tried(request, x_out);
}
