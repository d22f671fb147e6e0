/* SPDX-License-Identifier: Apache-2.0 */
/* candidates.c – scores candidates by acquisition value and probability of success. */
#include "samplers/gp/gp.h"

#include <math.h>

#include "core/spec/logscale.h"
#include "samplers/gp/cost/cost.h"
#include "samplers/relate.h"

enum {
    RETEST_EVERY = 8 /* one trial in so many may go where others failed */
};

/* Minimum probability of success, relative to the safest region. Unexplored regions
 * have a high acquisition value, so multiplying by a low probability would not keep the
 * search out of them. */
#define SUCCESS_SHARE 0.8
/* The best results often lie just before divergence. */
#define SUCCESS_SHARE_DIVERGED 0.4

static double min_log_success(const struct success_model *success, bool has_diverged)
{
    double most = 0;
    for (size_t i = 0; i < success->len; i++) {
        const struct success_node *node = &success->nodes[i];
        most = node->left == 0 && node->share > most ? node->share : most;
    }
    return logscale_log((has_diverged ? SUCCESS_SHARE_DIVERGED : SUCCESS_SHARE) * most);
}

/* Fits the model of where trials fail. */
static void fit_success_model(struct success_model *success,
                              const struct suggest_request *request,
                              const struct layout *layout)
{
    struct split split;
    split_init(&split, request->history, request->history_len, 0.5);
    success_model_init(success, layout->axes, request->history, &split);
    if (request->trial % RETEST_EVERY == 0) {
        success_model_retest(success);
    }
    split_fini(&split);
}

struct scorer scorer_of(const struct suggest_request *request,
                        const struct layout *layout,
                        struct success_model *success_out)
{
    fit_success_model(success_out, request, layout);
    return (struct scorer){ .request = request,
                            .layout = layout,
                            .success = success_out,
                            .log_success_min =
                                min_log_success(success_out, request->has_diverged) };
}

void gp_candidates_init(struct gp_candidates *candidates, size_t capacity, size_t width)
{
    *candidates = (struct gp_candidates){ .capacity = capacity, .width = width };
    candidates->raw = mem_alloc_array(capacity * width, sizeof(double));
    candidates->x = mem_alloc_array(capacity * width, sizeof(double));
    candidates->score = mem_alloc_array(capacity, sizeof(double));
}

void gp_candidates_fini(struct gp_candidates *candidates)
{
    mem_free(candidates->raw);
    mem_free(candidates->x);
    mem_free(candidates->score);
}

void gp_candidates_keep(struct gp_candidates *candidates, size_t i, const double *x)
{
    double *raw = gp_candidates_raw(candidates, i);
    for (size_t p = 0; p < candidates->width; p++) {
        raw[p] = isnan(x[p]) ? raw[p] : x[p];
    }
}

static bool may_be(const struct scorer *scorer, const double *x)
{
    return !space_is_forbidden(scorer->request->space, x)
           && !suggest_is_tried(scorer->request, x);
}

void gp_candidates_score(struct gp_candidates *candidates, const struct scorer *scorer)
{
    const struct space *space = scorer->request->space;
    const struct layout *layout = scorer->layout;
    size_t n = dense_pad(candidates->len);
    double *AUTO_FREE place = mem_alloc_array(layout->dims, sizeof *place);
    double *AUTO_FREE acquisition = mem_alloc_array(n, sizeof *acquisition);
    struct matrix places = { mem_alloc_array(layout->dims * n, sizeof(double)), n };
    for (size_t i = 0; i < candidates->len; i++) {
        double *x = gp_candidates_point(candidates, i);
        memcpy(x, gp_candidates_raw(candidates, i), candidates->width * sizeof *x);
        space_prune(space, x);
        if (relate_can(space) && relate_repair(space, x)) {
            gp_candidates_keep(candidates, i, x);
        }
        if (scorer->acquisition == NULL) {
            continue;
        }
        layout_of(layout, x, place);
        for (size_t d = 0; d < layout->dims; d++) {
            places.at[d * n + i] = place[d];
        }
    }
    if (scorer->acquisition != NULL) {
        acquisition_at_many(scorer->acquisition, n, places, acquisition);
    }
    success_log_probability(scorer->success, layout->axes, candidates->width,
                            candidates->len, candidates->x, candidates->score);
    for (size_t i = 0; i < candidates->len; i++) {
        acquisition[i] -=
            candidates->score[i] < scorer->log_success_min ? FAILURE_PENALTY : 0;
        if (scorer->request->durations != NULL) {
            acquisition[i] += duration_model_rate(scorer->request->durations,
                                                  gp_candidates_point(candidates, i));
        }
        candidates->score[i] = may_be(scorer, gp_candidates_point(candidates, i))
                                   ? candidates->score[i] + acquisition[i]
                                   : -HUGE_VAL;
    }
    mem_free(places.at);
}

size_t gp_candidates_best(const struct gp_candidates *candidates)
{
    size_t best = 0;
    for (size_t i = 1; i < candidates->len; i++) {
        best = candidates->score[i] > candidates->score[best] ? i : best;
    }
    return best;
}
