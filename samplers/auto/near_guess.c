/* SPDX-License-Identifier: Apache-2.0 */
/* near_guess.c – draws values around guesses. */
#include "samplers/auto/near_guess.h"

#include <math.h>
#include <string.h>

#include "base/mem.h"
#include "base/rng.h"
#include "samplers/auto/explore.h"
#include "samplers/fresh.h"
#include "samplers/gp/layout.h"
#include "samplers/relate.h"

enum {
    TRIES = 20
};

#define DEVIATION   0.25 /* of a number, as a share of its range */
#define KEEP_CHOICE 0.5

static double mirrored(double share)
{
    share = fabs(share);
    return share > 1 ? fmax(0, 2 - share) : share;
}

/* Parameters without a guess keep the value of x, if they have one. */
static void
draw(const struct layout *layout, struct rng *rng, const double *x, double *out)
{
    const struct space *space = layout->space;
    for (size_t p = 0; p < space->len; p++) {
        bool drawn = isnan(x[p]) || space->params[p].has_guess;
        out[p] = drawn ? fresh_value(space, p, rng_uniform(rng)) : x[p];
    }
    for (size_t d = 0; d < layout->dims; d++) {
        size_t p = layout->axis_of[d];
        const struct param *param = &space->params[p];
        if (param->has_guess && d < layout->numbers) {
            double share =
                layout_from(layout, d, param->guess) + DEVIATION * rng_normal(rng);
            out[p] = axis_value(&layout->axes[p], mirrored(share));
        } else if (param->has_guess && rng_uniform(rng) < KEEP_CHOICE) {
            out[p] = param->guess;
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
