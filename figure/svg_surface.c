/* SPDX-License-Identifier: Apache-2.0 */
/* svg_surface.c – draws a surface as filled contours, with a colour bar. */
#include "figure/internal.h"

#include "base/minmax.h"

#define BAR_OFFSET 6.0
#define BAR_WIDTH  7.0
#define TITLE_GAP  2.0

/* The fill attribute of a band; owned. */
static char *
band_fill(const struct frame *frame, const struct levels *levels, size_t band)
{
    if (band == SURFACE_FADED) {
        return mem_strdup("class=\"faded\" fill=\"#ffffff\" fill-opacity=\"0.6\"");
    }
    if (band == SURFACE_BLANK) {
        return mem_strdup(
            "class=\"blank\" fill=\"#ffffff\" stroke=\"#ffffff\" stroke-width=\"0.4\"");
    }
    AUTO_FREE char *colour = surface_colour(&frame->panel->surface, levels, band);
    return mem_printf("fill=\"%s\"", colour);
}

struct painter {
    const struct frame *frame;
    struct levels levels;
    struct strbuf *out;
};

static void fill_region(void *ctx, size_t band, const struct outline *region)
{
    const struct painter *painter = ctx;
    const struct frame *frame = painter->frame;
    AUTO_FREE char *fill = band_fill(frame, &painter->levels, band);
    strbuf_addf(painter->out, "<path %s d=\"", fill);
    size_t first = 0;
    for (size_t polygon = 0; polygon < region->ends.len; polygon++) {
        for (size_t i = first; i < region->ends.ptr[polygon]; i++) {
            struct figure_point at = region->points.ptr[i];
            svg_path_to(
                i == first ? 'M' : 'L',
                (struct figure_point){ frame->left + at.x * frame->width,
                                       frame->top + (1 - at.y) * frame->height },
                painter->out);
        }
        strbuf_addc(painter->out, 'z');
        first = region->ends.ptr[polygon];
    }
    strbuf_adds(painter->out, "\"/>\n");
}

void svg_surface(const struct frame *frame, struct strbuf *out)
{
    AUTO_SURFACE struct surface *surface = surface_fit(frame->panel);
    if (surface != NULL) {
        strbuf_adds(out, "<g class=\"surface\" fill-rule=\"evenodd\">\n");
        surface_regions(
            surface, fill_region,
            &(struct painter){ frame, levels_of(&frame->panel->surface), out });
        strbuf_adds(out, "</g>\n");
    }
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
        widest = MAX_OF(widest, tick_label_width(&label, SVG_FONT_SIZE));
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
