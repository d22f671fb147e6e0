/* SPDX-License-Identifier: Apache-2.0 */
/* near_guess.c – draws values around guesses. */
#include "samplers/auto/internal.h"

#include <math.h>

#include "base/rng.h"
#include "core/spec/prior.h"
#include "samplers/fresh.h"
#include "samplers/gp/gp.h"
#include "samplers/relate.h"

enum {
    TRIES = 20
};

#define DEVIATION   0.2 /* of a number, as a share of its range */
#define KEEP_CHOICE 0.6
/* Defaults are often right but for one or two, so some numbers ignore their guess. */
#define IGNORE_NUMBER 0.35

/* The number of dimension d that has quantile u of its distribution around the guess.
 * What falls outside the range goes to the bound, where defaults such as 0 often are.
 */
static double number_at(const struct layout *layout, size_t d, double u)
{
    size_t p = layout->axis_of[d];
    double share = layout_from(layout, d, layout->space->params[p].guess)
                   + DEVIATION * rng_normal_quantile(fmin(0.999, fmax(0.001, u)));
    return axis_value(&layout->axes[p], fmin(1, fmax(0, share)));
}

/* Parameters without a guess keep the value of x, if they have one. Floats take their
 * quantile from it, so that quasi-random points stay evenly spread. */
static void
draw(const struct layout *layout, struct rng *rng, const double *x, double *out)
{
    const struct space *space = layout->space;
    for (size_t p = 0; p < space->len; p++) {
        out[p] = isnan(x[p]) ? fresh_value(space, p, rng_uniform(rng)) : x[p];
    }
    for (size_t d = 0; d < layout->dims; d++) {
        size_t p = layout->axis_of[d];
        const struct param *param = &space->params[p];
        if (!param->has_guess || prior_is_given(param)) {
            continue;
        }
        if (d >= layout->numbers) {
            out[p] = rng_uniform(rng) < KEEP_CHOICE ? param->guess : out[p];
        } else if (rng_uniform(rng) >= IGNORE_NUMBER) {
            bool continuous = space_cardinality(space, p) == 0;
            out[p] = number_at(layout, d,
                               continuous ? fresh_share(space, p, out[p])
                                          : rng_uniform(rng));
        }
    }
    space_prune(space, out);
}

bool near_guess(const struct suggest_request *request, double *x)
{
    const struct space *space = request->space;
    bool any = false;
    for (size_t p = 0; p < space->len; p++) {
        any = any || space->params[p].has_guess;
    }
    if (!any) {
        return false;
    }
    struct layout layout;
    struct rng rng =
        rng_stream(request->seed, request->trial, STR_LIT("guess"), RNG_STARTUP);
    double *AUTO_FREE near = mem_alloc_array(space->len, sizeof *near);
    bool found = false;
    layout_init(&layout, space);
    for (size_t i = 0; i < TRIES && !found; i++) {
        draw(&layout, &rng, x, near);
        found = (!relate_can(space) || relate_repair(space, near))
                && !space_is_forbidden(space, near) && !suggest_is_tried(request, near)
                && !explore_is_repeat(request, near);
    }
    layout_fini(&layout);
    if (found) {
        memcpy(x, near, space->len * sizeof *x);
    }
    return found;
}
