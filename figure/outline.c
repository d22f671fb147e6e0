/* SPDX-License-Identifier: Apache-2.0 */
/* outline.c – marching squares.
 *
 * A ring of extra nodes surrounds the grid. They lie on its border and count as below
 * every level, so that each polygon closes along the border. The edge from node n to
 * the right has the number 2n, and the one upwards 2n + 1. */
#include "figure/internal.h"

#include "base/minmax.h"

#define NO_EDGE SIZE_MAX

struct tracer {
    const struct node_grid *grid;
    double level;
    size_t width, height; /* in nodes, with the ring */
    size_t *next; /* for each edge that the outline crosses, the following one */
};

static bool is_on_ring(const struct tracer *t, size_t node)
{
    size_t column = node % t->width;
    size_t row = node / t->width;
    return column == 0 || column == t->width - 1 || row == 0 || row == t->height - 1;
}

static double value_of(const struct tracer *t, size_t node)
{
    size_t column = node % t->width - 1;
    size_t row = node / t->width - 1;
    return t->grid->values[row * t->grid->columns + column];
}

static bool is_inside(const struct tracer *t, size_t node)
{
    return !is_on_ring(t, node) && value_of(t, node) >= t->level;
}

/* Going around the cell, links each edge that leaves the region to the next one that
 * enters it. The neighbouring cell passes that edge in the opposite direction. */
static void link_cell(struct tracer *t, size_t node)
{
    size_t corners[] = { node, node + 1, node + 1 + t->width, node + t->width };
    size_t edges[] = { 2 * node, 2 * (node + 1) + 1, 2 * (node + t->width),
                       2 * node + 1 };
    for (size_t from = 0; from < 4; from++) {
        if (!is_inside(t, corners[from]) || is_inside(t, corners[(from + 1) % 4])) {
            continue;
        }
        size_t to = (from + 1) % 4;
        while (!is_inside(t, corners[(to + 1) % 4])) {
            to = (to + 1) % 4;
        }
        t->next[edges[from]] = edges[to];
    }
}

static struct figure_point crossing(const struct tracer *t, size_t edge)
{
    bool upwards = edge % 2 == 1;
    size_t from = edge / 2;
    size_t to = from + (upwards ? t->width : 1);
    double part = 0.5;
    if (!is_on_ring(t, from) && !is_on_ring(t, to)) {
        part = (t->level - value_of(t, from)) / (value_of(t, to) - value_of(t, from));
    }
    size_t row = from / t->width;
    double x = (double)(from % t->width) - 1 + (upwards ? 0 : part);
    double y = (double)row - 1 + (upwards ? part : 0);
    return (struct figure_point){ clamp_f64(x / (double)(t->grid->columns - 1), 0, 1),
                                  clamp_f64(y / (double)(t->grid->rows - 1), 0, 1) };
}

/* Extends a horizontal or vertical run instead of adding a point to it. */
static void add_point(struct outline *outline, size_t first, struct figure_point point)
{
    if (outline->points.len >= first + 2) {
        const struct figure_point *end = &outline->points.ptr[outline->points.len - 2];
        if ((end[0].x == point.x && end[1].x == point.x)
            || (end[0].y == point.y && end[1].y == point.y)) {
            outline->points.len--;
        }
    }
    vec_push(&outline->points, point);
}

static void follow(struct tracer *t, size_t edge, struct outline *outline)
{
    size_t first = outline->points.len;
    while (t->next[edge] != NO_EDGE) {
        size_t next = t->next[edge];
        add_point(outline, first, crossing(t, edge));
        t->next[edge] = NO_EDGE;
        edge = next;
    }
    vec_push(&outline->ends, outline->points.len);
}

struct outline outline_trace(const struct node_grid *grid, double level)
{
    struct outline outline = { .points = {} };
    struct tracer t = { grid, level, grid->columns + 2, grid->rows + 2, NULL };
    size_t edges = 2 * t.width * t.height;
    t.next = mem_alloc_array(edges, sizeof *t.next);
    for (size_t edge = 0; edge < edges; edge++) {
        t.next[edge] = NO_EDGE;
    }
    for (size_t row = 0; row + 1 < t.height; row++) {
        for (size_t column = 0; column + 1 < t.width; column++) {
            link_cell(&t, row * t.width + column);
        }
    }
    for (size_t edge = 0; edge < edges; edge++) {
        if (t.next[edge] != NO_EDGE) {
            follow(&t, edge, &outline);
        }
    }
    mem_free(t.next);
    return outline;
}

void outline_fini(struct outline *outline)
{
    vec_fini(&outline->points);
    vec_fini(&outline->ends);
}
