/* SPDX-License-Identifier: Apache-2.0 */
/* dependence.c – averages a forest in the cells of one or two axes.
 *
 * Each leaf adds its value where its box begins and subtracts it where the box ends, so
 * that prefix sums give all averages. */
#include "analysis/internal.h"

#include "analysis/importance.h"

#define STEPS_MAX (2 * INFLUENCE_CELLS_MAX)
static_assert(INFLUENCE_CELLS_MAX <= 64, "a bit for each cell");

/* The part of one factor that leads to the current node. */
struct extent {
    double from, to; /* of a number, as places */
    uint32_t choices;
    /* Only if the factor is an axis: */
    double first, last; /* of a number, `from` and `to` counted in cells */
    uint64_t cells;     /* of a choice, a bit for each cell */
};

struct descent {
    const struct influence *effect;
    const size_t *factors; /* of the axes */
    const struct tree *tree;
    struct extent *extents; /* by factor */
    double *steps;          /* one row and one column more than the cells */
    size_t width;           /* cells of the second axis; 1 without it */
};

struct cell_step {
    size_t at;
    double by;
};

static double place_in_cells(const struct influence_axis *axis, double place)
{
    size_t cell = 0;
    for (size_t end = axis->cells; cell + 1 < end;) {
        size_t middle = (cell + end) / 2;
        *(place < axis->edges[middle] ? &end : &cell) = middle;
    }
    return (double)cell
           + (place - axis->edges[cell]) / (axis->edges[cell + 1] - axis->edges[cell]);
}

static uint64_t cell_bit(const struct influence_axis *axis, uint32_t choice)
{
    for (size_t cell = 0; cell < axis->cells; cell++) {
        if (axis->values[cell] == choice) {
            return UINT64_C(1) << cell;
        }
    }
    return 0;
}

/* An end inside a cell takes effect partly there, and fully in the next one. */
static size_t add_end(double position, double by, struct cell_step *out)
{
    size_t cell = (size_t)position;
    double before = position - (double)cell;
    out[0] = (struct cell_step){ cell, by * (1 - before) };
    out[1] = (struct cell_step){ cell + 1, by * before };
    return before > 0 ? 2 : 1;
}

static size_t find_steps(const struct descent *self, size_t axis, struct cell_step *out)
{
    if (axis >= self->effect->axes_len) {
        return add_end(0, 1, out);
    }
    const struct extent *extent = &self->extents[self->factors[axis]];
    if (extent->choices == 0) {
        size_t len = add_end(extent->first, 1, out);
        return len + add_end(extent->last, -1, out + len);
    }
    size_t len = 0;
    for (size_t cell = 0; cell < self->effect->axes[axis].cells; cell++) {
        if ((extent->cells >> cell & 1) != 0) {
            out[len++] = (struct cell_step){ cell, 1 };
            out[len++] = (struct cell_step){ cell + 1, -1 };
        }
    }
    return len;
}

static void add_leaf(const struct descent *self, double value)
{
    struct cell_step rows[STEPS_MAX];
    struct cell_step columns[STEPS_MAX];
    size_t rows_len = find_steps(self, 0, rows);
    size_t columns_len = find_steps(self, 1, columns);
    for (size_t i = 0; i < rows_len; i++) {
        for (size_t j = 0; j < columns_len; j++) {
            self->steps[rows[i].at * (self->width + 1) + columns[j].at] +=
                value * rows[i].by * columns[j].by;
        }
    }
}

/* Narrows both copies of the node's extent, and returns the share of the left one. */
static double divide(const struct tree_node *node,
                     const struct influence_axis *axis,
                     struct extent *left,
                     struct extent *right)
{
    if (left->choices > 0) {
        double share = 1 - 1.0 / left->choices;
        left->choices--;
        right->choices = 1;
        right->cells = axis != NULL ? cell_bit(axis, node->choice) : 0;
        left->cells &= ~right->cells;
        return share;
    }
    left->to = right->from = node->cut;
    left->last = right->first = axis != NULL ? place_in_cells(axis, node->cut) : 0;
    return (node->cut - left->from) / (right->to - left->from);
}

/* `weight` is the node's share of the factors that are averaged over.
 * NOLINTNEXTLINE(misc-no-recursion): TREE_DEPTH_MAX limits it */
static void descend(struct descent *self, uint32_t at, double weight)
{
    const struct tree_node *node = &self->tree->nodes[at];
    if (node->factor == TREE_LEAF) {
        add_leaf(self, weight * node->value);
        return;
    }
    const struct influence_axis *axis = NULL;
    for (size_t a = 0; a < self->effect->axes_len; a++) {
        axis = self->factors[a] == node->factor ? &self->effect->axes[a] : axis;
    }
    struct extent *extent = &self->extents[node->factor];
    const struct extent whole = *extent;
    struct extent right = whole;
    double share = divide(node, axis, extent, &right);
    descend(self, node->left, axis != NULL ? weight : weight * share);
    *extent = right;
    descend(self, node->right, axis != NULL ? weight : weight * (1 - share));
    *extent = whole;
}

void partial_dependence(const struct forest *forest,
                        const size_t *factors,
                        struct influence *effect)
{
    size_t height = effect->axes[0].cells;
    size_t width = effect->cells / height;
    size_t len = forest->rows->factors_len;
    AUTO_FREE struct extent *extents = mem_alloc_array(len, sizeof *extents);
    AUTO_FREE double *steps =
        mem_alloc_array((height + 1) * (width + 1), sizeof *steps);
    for (size_t f = 0; f < len; f++) {
        extents[f] = (struct extent){ .to = 1,
                                      .choices = forest->rows->factors[f].choices,
                                      .cells = UINT64_MAX };
    }
    for (size_t a = 0; a < effect->axes_len; a++) {
        extents[factors[a]].last = (double)effect->axes[a].cells;
    }
    for (size_t t = 0; t < FOREST_ALL; t++) {
        struct descent descent = { effect,  factors, &forest->trees[t],
                                   extents, steps,   width };
        descend(&descent, 0, 1.0 / FOREST_TREES);
    }
    spread_sum_steps(steps, height, width, effect->means);
}
