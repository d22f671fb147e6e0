/* SPDX-License-Identifier: Apache-2.0 */
/* surface.c – estimates a surface, and divides it into bands of colour.
 *
 * Choices have no order, so nothing is interpolated between them: each choice, or pair
 * of choices, is a tile with an estimate of its own. Areas far from all samples stay
 * blank. */
#include "figure/internal.h"

#include <math.h>
#include <stdlib.h>

#include "base/minmax.h"

/* Nodes along a numeric axis. */
#define GRID_NODES 65
/* The estimate is shown up to this distance from a sample, as a fraction of the axes.
 */
#define REACH 0.25
/* It is faded beyond this distance for each numeric axis: samples lie closer on a line.
 */
#define NEAR_PER_AXIS 0.05

struct tile {
    size_t column, row;
    struct kriging model; /* of positions among the levels */
};

struct surface {
    struct frame frame;
    struct levels levels;
    VEC(struct tile) tiles;
};

/* ---- colours ---- */

/* Viridis, whose lightness rises evenly; the darkest colour is for the best values. */
static const uint8_t viridis[][3] = {
    { 68, 1, 84 },    { 71, 45, 123 },  { 59, 82, 139 },
    { 44, 114, 142 }, { 33, 145, 140 }, { 40, 174, 128 },
    { 94, 201, 98 },  { 173, 220, 48 }, { 253, 231, 37 },
};

static double badness_of(const struct figure_surface *surface,
                         const struct levels *levels,
                         size_t band)
{
    double height = ((double)band + 0.5) / (double)levels->bands;
    return surface->maximize ? 1 - height : height;
}

char *surface_colour(const struct figure_surface *surface,
                     const struct levels *levels,
                     size_t band)
{
    size_t steps = ARRAY_LEN(viridis) - 1;
    double at = badness_of(surface, levels, band) * (double)steps;
    size_t below = (size_t)at;
    double part = at - (double)below;
    unsigned rgb[3];
    for (size_t i = 0; i < ARRAY_LEN(rgb); i++) {
        rgb[i] = (unsigned)round((1 - part) * viridis[below][i]
                                 + part * viridis[below + 1][i]);
    }
    return mem_printf("#%02x%02x%02x", rgb[0], rgb[1], rgb[2]);
}

/* ---- the estimate ---- */

/* A sample within its tile, whose value is a position among the levels. */
struct tiled_sample {
    size_t column, row; /* of the tile */
    size_t index;       /* makes the order independent of the sorting algorithm */
    struct figure_sample sample;
};

static int compare_sizes(size_t a, size_t b)
{
    return (a > b) - (a < b);
}

static int compare_tiles(const struct tiled_sample *a, const struct tiled_sample *b)
{
    return a->row != b->row ? compare_sizes(a->row, b->row)
                            : compare_sizes(a->column, b->column);
}

static int by_tile(const void *a, const void *b)
{
    const struct tiled_sample *first = a;
    const struct tiled_sample *second = b;
    int order = compare_tiles(first, second);
    return order != 0 ? order : compare_sizes(first->index, second->index);
}

static size_t tile_count(const struct scale *scale)
{
    return scale->items_len > 0 ? scale->items_len : 1;
}

static size_t tile_index(const struct scale *scale, double value)
{
    return (size_t)clamp_f64(round(value), 0, (double)tile_count(scale) - 1);
}

/* The estimate is constant across a choice. */
static double tile_position(const struct scale *scale, double fraction)
{
    return scale->items != NULL ? 0.5 : fraction;
}

static struct tiled_sample locate(const struct frame *frame, struct figure_point at)
{
    return (struct tiled_sample){
        .column = tile_index(&frame->x, at.x),
        .row = tile_index(&frame->y, at.y),
        .sample.at = { tile_position(&frame->x, frame_fraction(&frame->x, at.x)),
                       tile_position(&frame->y, frame_fraction(&frame->y, at.y)) },
    };
}

struct surface *surface_fit(const struct figure_panel *panel)
{
    struct surface fitted = { frame_of(panel), levels_of(&panel->surface), { 0 } };
    if (fitted.levels.bands == 0) {
        return NULL;
    }
    size_t all = panel->surface.samples.len;
    AUTO_FREE struct tiled_sample *tiled = mem_alloc_array(all, sizeof *tiled);
    AUTO_FREE struct figure_sample *samples = mem_alloc_array(all, sizeof *samples);
    size_t len = 0;
    for (size_t i = 0; i < all; i++) {
        const struct figure_sample *sample = &panel->surface.samples.ptr[i];
        if (isfinite(sample->value)) {
            tiled[len] = locate(&fitted.frame, sample->at);
            tiled[len].index = i;
            tiled[len++].sample.value = levels_position(&fitted.levels, sample->value);
        }
    }
    qsort(tiled, len, sizeof *tiled, by_tile);
    for (size_t next = 0; next < len;) {
        const struct tiled_sample *first = &tiled[next];
        size_t count = 0;
        while (next < len && compare_tiles(first, &tiled[next]) == 0) {
            samples[count++] = tiled[next++].sample;
        }
        struct tile tile = { first->column, first->row, kriging_fit(samples, count) };
        vec_push(&fitted.tiles, tile);
    }
    return mem_dup(&fitted, sizeof fitted);
}

void surface_cleanup(struct surface **surface)
{
    if (*surface != NULL) {
        for (size_t i = 0; i < (*surface)->tiles.len; i++) {
            kriging_fini(&(*surface)->tiles.ptr[i].model);
        }
        vec_fini(&(*surface)->tiles);
        mem_free(*surface);
    }
}

static size_t band_of(const struct levels *levels, double position)
{
    return (size_t)clamp_f64(position, 0, (double)levels->bands - 1);
}

static double near_distance(const struct frame *frame)
{
    return NEAR_PER_AXIS * (frame->x.items == NULL && frame->y.items == NULL ? 2 : 1);
}

/* Characters cannot fade, since a lighter shade means a worse value. */
double surface_badness(const struct surface *surface, struct figure_point at)
{
    struct tiled_sample in = locate(&surface->frame, at);
    for (size_t i = 0; i < surface->tiles.len; i++) {
        const struct tile *tile = &surface->tiles.ptr[i];
        if (tile->column == in.column && tile->row == in.row
            && kriging_distance(&tile->model, in.sample.at)
                   < near_distance(&surface->frame)) {
            double position = kriging_estimate(&tile->model, in.sample.at);
            return badness_of(&surface->frame.panel->surface, &surface->levels,
                              band_of(&surface->levels, position));
        }
    }
    return (double)NAN;
}

/* ---- regions ---- */

struct tracing {
    const struct surface *surface;
    const struct tile *tile;
    void (*visit)(void *ctx, size_t band, const struct outline *region);
    void *ctx;
};

static void
trace_region(const struct tracing *t, struct node_grid grid, double level, size_t band)
{
    AUTO_OUTLINE struct outline region = outline_trace(&grid, level);
    const struct frame *frame = &t->surface->frame;
    for (size_t i = 0; i < region.points.len; i++) {
        struct figure_point *at = &region.points.ptr[i];
        at->x = ((double)t->tile->column + at->x) / (double)tile_count(&frame->x);
        at->y = ((double)t->tile->row + at->y) / (double)tile_count(&frame->y);
    }
    if (region.ends.len > 0) {
        t->visit(t->ctx, band, &region);
    }
}

static void trace_tile(const struct tracing *t)
{
    const struct frame *frame = &t->surface->frame;
    const struct levels *levels = &t->surface->levels;
    size_t columns = frame->x.items != NULL ? 2 : GRID_NODES;
    size_t rows = frame->y.items != NULL ? 2 : GRID_NODES;
    AUTO_FREE double *values = mem_alloc_array(columns * rows, sizeof *values);
    AUTO_FREE double *distances = mem_alloc_array(columns * rows, sizeof *distances);
    double least = (double)INFINITY;
    for (size_t i = 0; i < columns * rows; i++) {
        size_t row = i / columns;
        struct figure_point at = {
            tile_position(&frame->x, (double)(i % columns) / (double)(columns - 1)),
            tile_position(&frame->y, (double)row / (double)(rows - 1)),
        };
        values[i] = kriging_estimate(&t->tile->model, at);
        distances[i] = kriging_distance(&t->tile->model, at);
        least = MIN_OF(least, values[i]);
    }
    size_t first = band_of(levels, least);
    for (size_t band = first; band < levels->bands; band++) {
        trace_region(t, (struct node_grid){ columns, rows, values },
                     band == first ? least : (double)band, band);
    }
    trace_region(t, (struct node_grid){ columns, rows, distances },
                 near_distance(frame), SURFACE_FADED);
    trace_region(t, (struct node_grid){ columns, rows, distances }, REACH,
                 SURFACE_BLANK);
}

void surface_regions(const struct surface *surface,
                     void (*visit)(void *ctx,
                                   size_t band,
                                   const struct outline *region),
                     void *ctx)
{
    for (size_t i = 0; i < surface->tiles.len; i++) {
        trace_tile(&(struct tracing){ surface, &surface->tiles.ptr[i], visit, ctx });
    }
}
