/* SPDX-License-Identifier: Apache-2.0 */
/* ped.h – PED-ANOVA: how the distribution of a parameter in the best tenth of the
 * trials differs from that in all trials (Watanabe, Bansal and Hutter, "PED-ANOVA:
 * efficiently quantifying hyperparameter importance in arbitrary subspaces", IJCAI
 * 2023), with the grid and kernels of Optuna 4.8. It is fast, but misses what the best
 * trials share with the rest. */
#ifndef ANALYSIS_PED_H
#define ANALYSIS_PED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/spec/space.h"

/* Times that the values are shuffled, and how many of these a parameter must beat
 * before it counts. */
#define PED_SHUFFLES 99
#define PED_BEATEN   95

/* A parameter's range in cells. */
struct ped_grid {
    uint32_t cells;
    bool choice;
};
struct ped_grid ped_grid_of(const struct param *param);
/* The cell of an internal value; values outside the range lie in the last ones. */
uint32_t ped_cell(const struct param *param, struct ped_grid grid, double value);

/* Marks the best tenth of `len` values, at least two, ties all in; gives how many. */
size_t ped_top(const double *values, size_t len, bool maximize, bool *top_out);

struct ped {
    double importance; /* not comparable with that of other tables */
    uint32_t beaten;   /* of PED_SHUFFLES draws of as many trials at random */
};

/* One parameter of which `len` trials have the cells; `top` as of ped_top. */
struct ped ped_of(struct ped_grid grid,
                  const uint32_t *cells,
                  const bool *top,
                  size_t len,
                  const char *name);

#endif
