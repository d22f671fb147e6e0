/* SPDX-License-Identifier: Apache-2.0 */
/* ensemble.c – searches for the point with the greatest expected improvement: random
 * points and variations of the best trials first, then variations of the best of these.
 * Unlike a gradient, variations treat numbers, choices and conditions alike. */
#include "samplers/ensemble/ensemble.h"

#include <math.h>

#include "base/base.h"
#include "base/rng.h"
#include "core/spec/fidelity.h"
#include "core/spec/logscale.h"
#include "samplers/ensemble/internal.h"
#include "samplers/fresh.h"

enum {
    FIRST_CANDIDATES = 128,
    RANDOM_CANDIDATES = 20, /* among the first */
    PARENTS = 3,            /* trials that the others are variations of */
    ROUNDS = 8,
    ROUND_CANDIDATES = 32,
    SKILL_FROM = 20 /* trials; with fewer, any model may look like chance */
};

#define ANY_BRANCH SIZE_MAX
/* Corners are uncertain but seldom good: in a branch that is tried on purpose … */
#define BRANCH_EDGE_PENALTY 2.0
/* … and while few results make the model extrapolate. This one fades with the square of
 * their number from EDGE_RESULTS on. */
#define EARLY_EDGE_PENALTY 0.35
#define EDGE_RESULTS       8.0

struct variation {
    double step;    /* deviation of a number, as a share of its range */
    double changes; /* parameters that change besides one, on average */
};

static const struct variation wide = { .step = 0.3, .changes = 4 };

struct proposer {
    const struct ensemble_model *model;
    struct scorer scorer;
    struct rng rng;
    size_t branch; /* an observation whose branch all candidates must have */
    double *raw;   /* the best candidate so far, also with inactive parameters … */
    double *x;     /* … and pruned */
    double rating;
};

static void vary(struct proposer *proposer, struct variation how, double *raw)
{
    const struct layout *layout = proposer->scorer.layout;
    struct rng *rng = &proposer->rng;
    size_t certain = (size_t)rng_below(rng, layout->dims);
    for (size_t d = 0; d < layout->dims; d++) {
        size_t p = layout->axis_of[d];
        if (d != certain && rng_uniform(rng) * (double)layout->dims > how.changes) {
            continue;
        }
        if (d >= layout->numbers) {
            raw[p] = fresh_value(layout->space, p, rng_uniform(rng));
            continue;
        }
        double levels = (double)space_cardinality(layout->space, p);
        double step = levels > 0 ? fmax(how.step, 1 / levels) : how.step;
        double moved = layout_from(layout, d, raw[p]) + step * rng_normal(rng);
        raw[p] = axis_value(&layout->axes[p], fmin(1, fmax(0, moved)));
    }
}

/* 1 at the bounds and nearly 0 in the middle half of a range. */
static double edge_of(double coordinate)
{
    double square = (2 * coordinate - 1) * (2 * coordinate - 1);
    return coordinate > -OBSERVATIONS_FAR ? square * square : 0;
}

static double
early_penalty(const struct proposer *proposer, struct matrix points, size_t i)
{
    const struct layout *layout = proposer->scorer.layout;
    double share = fmin(1, EDGE_RESULTS / (double)proposer->model->data->ended);
    double sum = 0;
    for (size_t d = 0; d < layout->numbers; d++) {
        bool continuous = space_cardinality(layout->space, layout->axis_of[d]) == 0;
        sum += continuous ? edge_of(points.at[d * points.stride + i]) : 0;
    }
    return EARLY_EDGE_PENALTY * share * share * sum;
}

static double
branch_penalty(const struct proposer *proposer, struct matrix points, size_t i)
{
    const struct observations *data = proposer->model->data;
    double sum = 0;
    for (size_t d = 0; d < data->numbers; d++) {
        double best = data->x.at[d * data->x.stride + proposer->branch];
        sum += fmax(0, edge_of(points.at[d * points.stride + i]) - edge_of(best));
    }
    return observations_same_branch(data, proposer->branch, points, i)
               ? BRANCH_EDGE_PENALTY * sum
               : HUGE_VAL;
}

static double penalty(const struct proposer *proposer, struct matrix points, size_t i)
{
    if (observations_contain(proposer->model->data, points, i)) {
        return HUGE_VAL;
    }
    return proposer->branch == ANY_BRANCH ? early_penalty(proposer, points, i)
                                          : branch_penalty(proposer, points, i);
}

static void keep_best(struct proposer *proposer, struct gp_candidates *candidates)
{
    const struct layout *layout = proposer->scorer.layout;
    double *AUTO_FREE room =
        mem_alloc_array(layout->dims * candidates->len, sizeof *room);
    struct matrix points = { room, candidates->len };
    int32_t fidelity = fidelity_find(layout->space);
    for (size_t i = 0; i < candidates->len && fidelity >= 0; i++) {
        gp_candidates_raw(candidates, i)[fidelity] = proposer->scorer.request->fidelity;
    }
    gp_candidates_score(candidates, &proposer->scorer);
    for (size_t i = 0; i < candidates->len; i++) {
        observations_encode(layout, gp_candidates_point(candidates, i), points, i);
        candidates->score[i] -= penalty(proposer, points, i);
    }
    ensemble_model_rate(proposer->model, points, candidates->score);
    size_t best = gp_candidates_best(candidates);
    if (candidates->score[best] > proposer->rating) {
        proposer->rating = candidates->score[best];
        memcpy(proposer->raw, gp_candidates_raw(candidates, best),
               candidates->width * sizeof(double));
        memcpy(proposer->x, gp_candidates_point(candidates, best),
               candidates->width * sizeof(double));
    }
}

/* The best observations of the branch, best first; gives their number. */
static size_t choose_parents(const struct proposer *proposer, size_t out[PARENTS])
{
    const struct observations *data = proposer->model->data;
    const double *means = proposer->model->means;
    size_t len = 0;
    for (size_t i = 0; i < data->ended; i++) {
        bool fits = proposer->branch == ANY_BRANCH
                    || observations_same_branch(data, proposer->branch, data->x, i);
        if (!fits || (len == PARENTS && means[i] <= means[out[len - 1]])) {
            continue;
        }
        size_t at = len < PARENTS ? len++ : len - 1;
        for (; at > 0 && means[i] > means[out[at - 1]]; at--) {
            out[at] = out[at - 1];
        }
        out[at] = i;
    }
    return len;
}

static void try_first(struct proposer *proposer, struct gp_candidates *candidates)
{
    const struct suggest_request *request = proposer->scorer.request;
    size_t parents[PARENTS];
    size_t len = choose_parents(proposer, parents);
    for (candidates->len = 0; candidates->len < FIRST_CANDIDATES; candidates->len++) {
        double *raw = gp_candidates_raw(candidates, candidates->len);
        bool inherits = candidates->len >= RANDOM_CANDIDATES && len > 0;
        size_t row =
            inherits ? proposer->model->data->rows[parents[candidates->len % len]] : 0;
        for (size_t p = 0; p < candidates->width; p++) {
            double v = inherits ? request->history->x[p][row] : (double)NAN;
            raw[p] = isnan(v)
                         ? fresh_value(request->space, p, rng_uniform(&proposer->rng))
                         : space_snap(request->space, p, v);
        }
        if (inherits) {
            vary(proposer, wide, raw);
        }
    }
    keep_best(proposer, candidates);
}

static void refine(struct proposer *proposer, struct gp_candidates *candidates)
{
    for (candidates->len = 0; candidates->len < ROUND_CANDIDATES; candidates->len++) {
        double *raw = gp_candidates_raw(candidates, candidates->len);
        double step = 0.25 * logscale_exp(-2 * rng_uniform(&proposer->rng));
        memcpy(raw, proposer->raw, candidates->width * sizeof *raw);
        vary(proposer, (struct variation){ .step = step, .changes = 1 }, raw);
    }
    keep_best(proposer, candidates);
}

/* Every second trial goes to the most promising branch, if that is not the best one. */
static size_t branch_for(const struct proposer *proposer)
{
    size_t best[PARENTS] = {};
    if (proposer->scorer.request->trial % 2 != 0) {
        return ANY_BRANCH;
    }
    size_t promising = branch_most_promising(proposer->model);
    const struct observations *data = proposer->model->data;
    (void)choose_parents(proposer, best);
    return observations_same_branch(data, promising, data->x, best[0]) ? ANY_BRANCH
                                                                       : promising;
}

static bool propose(const struct suggest_request *request,
                    const struct layout *layout,
                    const struct ensemble_model *model,
                    double *x_out)
{
    struct success_model success;
    struct gp_candidates candidates;
    double *AUTO_FREE raw = mem_alloc_array(request->space->len, sizeof *raw);
    struct proposer proposer = {
        .model = model,
        .scorer = scorer_of(request, layout, &success),
        .rng = rng_stream(request->seed, request->trial, STR_LIT(""), RNG_CANDIDATES),
        .branch = ANY_BRANCH,
        .raw = raw,
        .rating = -HUGE_VAL,
    };
    proposer.x = x_out;
    proposer.branch = branch_for(&proposer);
    gp_candidates_init(&candidates, FIRST_CANDIDATES, request->space->len);
    try_first(&proposer, &candidates);
    if (proposer.rating < -FAILURE_PENALTY / 2 && proposer.branch != ANY_BRANCH) {
        proposer.branch = ANY_BRANCH; /* all of that one was tried, or fails */
        try_first(&proposer, &candidates);
    }
    for (size_t round = 0; round < ROUNDS && proposer.rating > -HUGE_VAL; round++) {
        refine(&proposer, &candidates);
    }
    gp_candidates_fini(&candidates);
    return proposer.rating > -HUGE_VAL;
}

bool ensemble_suggest(const struct suggest_request *request, double *x_out)
{
    struct layout layout;
    struct observations data;
    bool found = false;
    layout_init(&layout, request->space);
    observations_init(&data, request, &layout, request->history_len, true);
    if (data.ended > 0 && layout.dims > 0) {
        struct ensemble_model model;
        ensemble_model_init(&model, &data, posterior_kernels(request, &layout));
        bool useful = data.ended < SKILL_FROM || ensemble_model_skill(&model) > 0;
        found = useful && model.len > 0 && propose(request, &layout, &model, x_out);
        ensemble_model_fini(&model);
    }
    observations_fini(&data);
    layout_fini(&layout);
    return found;
}
