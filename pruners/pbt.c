/* SPDX-License-Identifier: Apache-2.0 */
/* pbt.c – stops each member of a population at its next rung, whatever its value. The
 * engine ranks them when all have arrived (coordinator/engine/trials/population.h). */
#include <math.h>

#include "core/spec/population.h"
#include "pruners/pruners.h"

static const struct option_def options[] = {
    [POPULATION_SIZE] = { "population", OPTION_INT, .preset = 8, .low = 1, .high = 1000,
                          .summary = "trials that train side by side" },
    [POPULATION_EVERY] = { "every", OPTION_INT, .high = INT32_MAX,
                           .summary = "steps between two rankings; required" },
    [POPULATION_MAX] = { "max", OPTION_INT, .high = INT32_MAX,
                         .summary = "steps of a full training; required" },
    [POPULATION_PERTURB] = { "perturb", OPTION_FLOAT, .preset = 0.2, .low = 0.001,
                             .high = 0.9,
                             .summary =
                                 "share by which a copy raises or lowers a number" },
    [POPULATION_RESAMPLE] = { "resample", OPTION_FLOAT, .preset = 0.25, .high = 1,
                              .summary =
                                  "probability that a copy draws a new value instead" },
};

static enum err_code check(const double *values, struct err *err)
{
    if (values[POPULATION_EVERY] == 0 || values[POPULATION_MAX] == 0) {
        return err_set(err, ERR_INVALID,
                       "pruner 'pbt' needs the steps between rankings and those of a "
                       "full training, such as 'every: 5, max: 100'");
    }
    return values[POPULATION_EVERY] + 1 < values[POPULATION_MAX]
               ? ERR_OK
               : err_set(err, ERR_INVALID, "'every' must be at least 2 below 'max'");
}

/* A program that ends at `max` is left to write its last files. */
static int64_t first_stop(const struct prune_view *view)
{
    return view->pause_step > 0 ? view->pause_step
                                : (int64_t)view->rule->options[POPULATION_MAX] + 1;
}

static void decide(const struct prune_view *view, struct prune_verdict *verdict)
{
    verdict->stop = view->newest >= first_stop(view);
    verdict->value = curve_last(view->own);
}

static size_t limits(const struct prune_view *view, struct limit *out, size_t max)
{
    if (max == 0) {
        return 0;
    }
    *out = pruner_rung_limit(view, 0, first_stop(view), -HUGE_VAL);
    out->rung = -1;
    out->every = 1;
    return 1;
}

static bool promotes(const double *)
{
    return true;
}

const struct pruner_ops pruner_pbt = {
    .name = "pbt",
    .summary = "population-based training: copies of the best trials replace the worst",
    .options = options,
    .options_len = ARRAY_LEN(options),
    .trains_population = true,
    .check = check,
    .decide = decide,
    .limits = limits,
    .promotes = promotes,
};
