/* SPDX-License-Identifier: Apache-2.0 */
/* population.c – the rungs of a population, and the parameters of its copies. */
#include "core/spec/population.h"

#include <math.h>

#include "base/minmax.h"
#include "base/rng.h"
#include "core/spec/logscale.h"
#include "core/spec/prior.h"

/* A copy that finds no allowed point keeps its source's. */
#define MUTATION_TRIES 100

int64_t population_next_rung(const struct population *population, int64_t after)
{
    int64_t step = (after / population->every + 1) * population->every;
    for (size_t i = 0; i < population->schedule.len; i++) {
        int64_t change = population->schedule.ptr[i].step;
        step = change > after ? MIN_OF(step, change) : step;
    }
    /* A program that counts from 0 ends at max - 1, and its copies could not train. */
    return step < population->max - 1 ? step : 0;
}

uint32_t population_quarter(uint32_t size)
{
    return size > 1 ? (size + 3) / 4 : 0;
}

static double draw_value(const struct space *space, size_t i, struct rng *rng)
{
    const struct param *param = &space->params[i];
    if (prior_is_given(param)) {
        return prior_value(space, i, rng_uniform(rng));
    }
    uint64_t count = space_cardinality(space, i);
    if (count > 0 && !param->log) {
        return space_grid_at(space, i, rng_below(rng, count));
    }
    double low = param->log ? logscale_log(param->low) : param->low;
    double high = param->log ? logscale_log(param->high) : param->high;
    double value = low + rng_uniform(rng) * (high - low);
    return space_snap(space, i, param->log ? logscale_exp(value) : value);
}

static double position_of(const struct param *param, size_t item)
{
    double number = 0;
    return param->ordered && value_number(param->items[item], &number) ? number
                                                                       : (double)item;
}

/* The next item in that direction; `from` if there is none. */
static double next_item(const struct param *param, size_t from, double direction)
{
    size_t found = from;
    double nearest = HUGE_VAL;
    for (size_t k = 0; k < param->items_len; k++) {
        double distance =
            direction * (position_of(param, k) - position_of(param, from));
        if (distance > 0 && distance < nearest) {
            nearest = distance;
            found = k;
        }
    }
    return (double)found;
}

/* Moves it by the share `change` of its size, and at least to the next legal value. */
static double
move_value(const struct space *space, size_t i, double value, double change)
{
    const struct param *param = &space->params[i];
    if (param->kind == PARAM_CHOICE) {
        return next_item(param, (size_t)value, change);
    }
    double least = param->step > 0 ? param->step : param->kind == PARAM_INT ? 1 : 0;
    double distance = fmax(fabs(value * change), least);
    return space_snap(space, i, value + copysign(distance, change));
}

static double
mutate_value(const struct sweep_spec *spec, size_t i, double value, struct rng *rng)
{
    const struct population *population = spec->population;
    if (rng_uniform(rng) < population->resample) {
        return draw_value(spec->space, i, rng);
    }
    double change = rng_below(rng, 2) == 0 ? population->perturb : -population->perturb;
    double moved = move_value(spec->space, i, value, change);
    moved = moved != value ? moved : move_value(spec->space, i, value, -change);
    return moved != value ? moved : draw_value(spec->space, i, rng); /* it is 0 */
}

void population_mutate(const struct sweep_spec *spec, uint64_t stream, double *x)
{
    const struct space *space = spec->space;
    AUTO_FREE double *mutated = mem_alloc_array(space->len, sizeof *mutated);
    struct rng rng = rng_stream(spec->seed, stream, STR_LIT(""), RNG_SUGGEST);
    for (int tries = 0; tries < MUTATION_TRIES; tries++) {
        for (size_t i = 0; i < space->len; i++) {
            /* The mutation may make an inactive parameter active. */
            mutated[i] = isnan(x[i]) ? draw_value(space, i, &rng) : x[i];
        }
        for (size_t k = 0; k < spec->population->mutated.len; k++) {
            size_t i = spec->population->mutated.ptr[k];
            mutated[i] = mutate_value(spec, i, mutated[i], &rng);
        }
        space_prune(space, mutated);
        if (!space_is_forbidden(space, mutated)) {
            memcpy(x, mutated, space->len * sizeof *x);
            return;
        }
    }
}
