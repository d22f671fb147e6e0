/* SPDX-License-Identifier: Apache-2.0 */
/* svg_surface.c – draws a surface as filled contours, with a colour bar.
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

#define BAR_OFFSET 6.0
#define BAR_WIDTH  7.0
#define TITLE_GAP  2.0

/* Viridis, whose lightness rises evenly; the darkest colour is for the best values. */
static const uint8_t viridis[][3] = {
    { 68, 1, 84 },    { 71, 45, 123 },  { 59, 82, 139 },
    { 44, 114, 142 }, { 33, 145, 140 }, { 40, 174, 128 },
    { 94, 201, 98 },  { 173, 220, 48 }, { 253, 231, 37 },
};

/* The fill attribute of a band; owned. */
static char *
band_fill(const struct frame *frame, const struct levels *levels, size_t band)
{
    size_t steps = ARRAY_LEN(viridis) - 1;
    double badness = ((double)band + 0.5) / (double)levels->bands;
    badness = frame->panel->surface.maximize ? 1 - badness : badness;
    size_t below = (size_t)(badness * (double)steps);
    double part = badness * (double)steps - (double)below;
    unsigned rgb[3];
    for (size_t i = 0; i < ARRAY_LEN(rgb); i++) {
        rgb[i] = (unsigned)round((1 - part) * viridis[below][i]
                                 + part * viridis[below + 1][i]);
    }
    return mem_printf("fill=\"#%02x%02x%02x\"", rgb[0], rgb[1], rgb[2]);
}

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

static struct svg_rect tile_rect(const struct frame *frame,
                                 const struct tiled_sample *in)
{
    double width = frame->width / (double)tile_count(&frame->x);
    double height = frame->height / (double)tile_count(&frame->y);
    return (struct svg_rect){ frame->left + (double)in->column * width,
                              frame->top + frame->height
                                  - (double)(in->row + 1) * height,
                              width, height };
}

static void fill_region(const struct node_grid *grid,
                        double level,
                        struct svg_rect rect,
                        const char *attributes,
                        struct strbuf *out)
{
    AUTO_OUTLINE struct outline outline = outline_trace(grid, level);
    if (outline.ends.len == 0) {
        return;
    }
    strbuf_addf(out, "<path %s d=\"", attributes);
    size_t first = 0;
    for (size_t polygon = 0; polygon < outline.ends.len; polygon++) {
        for (size_t i = first; i < outline.ends.ptr[polygon]; i++) {
            struct figure_point at = outline.points.ptr[i];
            svg_path_to(i == first ? 'M' : 'L',
                        (struct figure_point){ rect.left + at.x * rect.width,
                                               rect.top + (1 - at.y) * rect.height },
                        out);
        }
        strbuf_addc(out, 'z');
        first = outline.ends.ptr[polygon];
    }
    strbuf_adds(out, "\"/>\n");
}

/* Paints the bands from the lowest to the highest, each over the previous ones, which
 * leaves no seams between them. */
static void draw_tile(const struct frame *frame,
                      const struct levels *levels,
                      const struct kriging *model,
                      struct svg_rect rect,
                      struct strbuf *out)
{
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
        values[i] = kriging_estimate(model, at);
        distances[i] = kriging_distance(model, at);
        least = min_f64(least, values[i]);
    }
    size_t first = (size_t)clamp_f64(least, 0, (double)levels->bands - 1);
    for (size_t band = first; band < levels->bands; band++) {
        AUTO_FREE char *fill = band_fill(frame, levels, band);
        fill_region(&(struct node_grid){ columns, rows, values },
                    band == first ? least : (double)band, rect, fill, out);
    }
    fill_region(
        &(struct node_grid){ columns, rows, distances }, REACH, rect,
        "class=\"blank\" fill=\"#ffffff\" stroke=\"#ffffff\" stroke-width=\"0.4\"",
        out);
}

/* Returns the number of samples with a value. */
static size_t sort_into_tiles(const struct frame *frame,
                              const struct levels *levels,
                              struct tiled_sample *tiled)
{
    const struct figure_surface *surface = &frame->panel->surface;
    size_t len = 0;
    for (size_t i = 0; i < surface->samples.len; i++) {
        struct figure_point at = surface->samples.ptr[i].at;
        double value = surface->samples.ptr[i].value;
        if (isfinite(value)) {
            tiled[len++] = (struct tiled_sample){
                .column = tile_index(&frame->x, at.x),
                .row = tile_index(&frame->y, at.y),
                .index = i,
                .sample = { { tile_position(&frame->x, frame_fraction(&frame->x, at.x)),
                              tile_position(&frame->y,
                                            frame_fraction(&frame->y, at.y)) },
                            levels_position(levels, value) },
            };
        }
    }
    qsort(tiled, len, sizeof *tiled, by_tile);
    return len;
}

void svg_surface(const struct frame *frame, struct strbuf *out)
{
    struct levels levels = levels_of(&frame->panel->surface);
    if (levels.bands == 0) {
        return;
    }
    size_t len = frame->panel->surface.samples.len;
    AUTO_FREE struct tiled_sample *tiled = mem_alloc_array(len, sizeof *tiled);
    AUTO_FREE struct figure_sample *samples = mem_alloc_array(len, sizeof *samples);
    len = sort_into_tiles(frame, &levels, tiled);
    strbuf_adds(out, "<g class=\"surface\" fill-rule=\"evenodd\">\n");
    for (size_t next = 0; next < len;) {
        const struct tiled_sample *first = &tiled[next];
        size_t count = 0;
        while (next < len && compare_tiles(first, &tiled[next]) == 0) {
            samples[count++] = tiled[next++].sample;
        }
        AUTO_KRIGING struct kriging model = kriging_fit(samples, count);
        draw_tile(frame, &levels, &model, tile_rect(frame, first), out);
    }
    strbuf_adds(out, "</g>\n");
}

/* ---- the colour bar ---- */

static struct label bar_title(const struct frame *frame)
{
    return label_wrap(frame->panel->surface.title, SVG_TITLE_FONT_SIZE, frame->height,
                      2);
}

/* From the frame to the title. */
static double title_offset(const struct levels *levels)
{
    double widest = 0;
    for (size_t i = 0; i <= levels->bands; i++) {
        struct tick_label label = tick_label_of(levels->bounds[i]);
        widest = max_f64(widest, tick_label_width(&label, SVG_FONT_SIZE));
    }
    return BAR_OFFSET + BAR_WIDTH + SVG_LABEL_OFFSET + widest + TITLE_GAP;
}

double svg_colour_bar_width(const struct frame *frame)
{
    struct levels levels = levels_of(&frame->panel->surface);
    AUTO_LABEL struct label title = bar_title(frame);
    return levels.bands > 0 ? title_offset(&levels) + label_height(&title) : 0;
}

static void draw_bound(double value, struct figure_point at, struct strbuf *out)
{
    struct tick_label label = tick_label_of(value);
    strbuf_adds(out, "<path " SVG_AXIS_STROKE " d=\"");
    svg_path_to('M', at, out);
    strbuf_addf(out, "h%g\"/>\n", SVG_TICK_LENGTH);
    at.x += SVG_LABEL_OFFSET;
    svg_tick_label(&label, (struct svg_place){ at, SVG_START, 0 }, out);
}

void svg_colour_bar(const struct frame *frame, struct strbuf *out)
{
    struct levels levels = levels_of(&frame->panel->surface);
    if (levels.bands == 0) {
        return;
    }
    double right = frame->left + frame->width;
    struct svg_rect bar = { right + BAR_OFFSET, frame->top, BAR_WIDTH, frame->height };
    double step = bar.height / (double)levels.bands;
    strbuf_adds(out, "<g class=\"colour-bar\">\n");
    for (size_t band = 0; band < levels.bands; band++) {
        AUTO_FREE char *fill = band_fill(frame, &levels, band);
        struct svg_rect rest = bar;
        rest.height -= (double)band * step;
        svg_rect(rest, fill, out);
    }
    svg_rect(bar, SVG_AXIS_STROKE, out);
    bool constant = levels.bounds[0] == levels.bounds[1];
    for (size_t i = 0; i <= (constant ? 0 : levels.bands); i++) {
        double height = (constant ? 0.5 : (double)i) * step;
        struct figure_point at = { bar.left + bar.width,
                                   bar.top + bar.height - height };
        draw_bound(levels.bounds[i], at, out);
    }
    strbuf_adds(out, "</g>\n");
    AUTO_LABEL struct label title = bar_title(frame);
    struct figure_point at = { right + title_offset(&levels) + label_height(&title) / 2,
                               bar.top + bar.height / 2 };
    svg_label(&title, (struct svg_place){ at, SVG_MIDDLE, -90 }, out);
}
