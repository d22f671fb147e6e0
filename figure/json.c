/* SPDX-License-Identifier: Apache-2.0 */
/* json.c – the renderer for the web page, which draws what it gets. Axes have their
 * margins, and marks at an edge their position, as in SVG. */
#include "figure/internal.h"

#include <math.h>

#include "base/json_reader.h"

/* From the frame to the marks at an edge, as a fraction of the axis. */
#define EDGE_INSET 0.03

static void push_number(json_t *array, double value)
{
    json_push(array, isfinite(value) ? json_real(value) : json_null());
}

static json_t *put_list(json_t *object, const char *key)
{
    json_t *list = json_array();
    json_put(object, key, list);
    return list;
}

static void put_text(json_t *object, const char *key, const char *text)
{
    if (text != NULL) {
        json_put(object, key, json_utf8(text));
    }
}

static json_t *axis_json(const struct scale *scale, const char *title)
{
    json_t *axis = json_object_with("kind", scale->log       ? "log"
                                            : scale->integer ? "integer"
                                                             : "linear");
    put_text(axis, "title", text_or(title, ""));
    json_put_f64(axis, "low", scale->low);
    json_put_f64(axis, "high", scale->high);
    json_t *items = scale->items != NULL ? put_list(axis, "items") : NULL;
    for (size_t i = 0; items != NULL && i < scale->items_len; i++) {
        json_push(items, json_utf8(scale->items[i]));
    }
    return axis;
}

static double within(const struct scale *scale, double value)
{
    return isinf(value) ? scale_inverse(scale, value > 0 ? 1 - EDGE_INSET : EDGE_INSET)
                        : value;
}

/* NULL: the panel has no such mark. */
static json_t *marks_json(const struct frame *frame, enum marker marker)
{
    static const char *const names[MARKER_NR] = { "dominated", "stopped", "infeasible",
                                                  "finished",  "failed",  "above",
                                                  "below",     "left",    "right",
                                                  "front",     "best" };
    AUTO_JSON json_t *group = json_object_with("marker", names[marker]);
    json_t *trials = put_list(group, "trial");
    json_t *x = put_list(group, "x");
    json_t *y = put_list(group, "y");
    json_t *values = marker == MARKER_ABOVE || marker == MARKER_BELOW
                         ? put_list(group, "value")
                         : NULL;
    for (size_t i = 0; i < frame->panel->marks.len; i++) {
        const struct figure_mark *mark = &frame->panel->marks.ptr[i];
        if (mark->marker != marker || mark->trial == FIGURE_NO_TRIAL) {
            continue;
        }
        json_push(trials, json_integer(mark->trial));
        push_number(x, within(&frame->x, mark->at.x));
        push_number(y, within(&frame->y, mark->at.y));
        if (values != NULL) {
            push_number(values, mark->value.y);
        }
    }
    return json_array_size(trials) > 0 ? json_incref(group) : NULL;
}

static void put_trial(json_t *object, int64_t trial)
{
    if (trial != FIGURE_NO_TRIAL) {
        json_put_i64(object, "trial", trial);
    }
}

static json_t *spread_json(const struct figure_line *line)
{
    json_t *object = json_pack("{sb}", "bars", line->error_bars);
    json_t *x = put_list(object, "x");
    json_t *low = put_list(object, "low");
    json_t *high = put_list(object, "high");
    for (size_t i = 0; i < line->spreads.len; i++) {
        push_number(x, line->spreads.ptr[i].at.x);
        push_number(low, spread_end(&line->spreads.ptr[i], -1).y);
        push_number(high, spread_end(&line->spreads.ptr[i], 1).y);
    }
    return object;
}

/* Of a staircase, only the corners. */
static json_t *line_json(const struct figure_line *line)
{
    json_t *object = json_object();
    put_text(object, "label", line->label);
    if (line->style == LINE_SERIES) {
        json_put_i64(object, "series", (int64_t)line->series);
    }
    put_trial(object, line->trial);
    if (line->error_bars || line->spreads.len > 0) {
        json_put(object, "spread", spread_json(line));
    }
    json_t *x = put_list(object, "x");
    json_t *y = put_list(object, "y");
    for (size_t i = 0; i < line->points.len; i++) {
        const struct figure_point *at = &line->points.ptr[i];
        bool follows = line->steps && i > 0;
        if (isnan(at->y) && line->steps) {
            continue;
        }
        if (follows && at->y != at[-1].y && !isnan(at[-1].y)) {
            push_number(x, at->x);
            push_number(y, at[-1].y);
        }
        if (!follows || at->y != at[-1].y || i + 1 == line->points.len) {
            push_number(x, at->x);
            push_number(y, at->y);
        }
    }
    return object;
}

static json_t *bar_json(const struct figure_bar *bar)
{
    static const char *const fills[FILL_NR] = { "strong", "light", "open", "bad" };
    json_t *object = json_object_with("fill", fills[bar->fill]);
    put_trial(object, bar->trial);
    json_put(object, "x", json_pack("[ff]", bar->from.x, bar->to.x));
    json_put(object, "y", json_pack("[ff]", bar->from.y, bar->to.y));
    return object;
}

struct regions {
    const struct frame *frame;
    json_t *polygons;
};

static void push_polygons(void *ctx, size_t band, const struct outline *region)
{
    const struct regions *regions = ctx;
    for (size_t polygon = 0, i = 0; polygon < region->ends.len; polygon++) {
        json_t *object = json_object();
        json_push(regions->polygons, object);
        json_put_i64(object, "band",
                     band == SURFACE_BLANK   ? -1
                     : band == SURFACE_FADED ? -2
                                             : (int64_t)band);
        json_t *x = put_list(object, "x");
        json_t *y = put_list(object, "y");
        for (; i < region->ends.ptr[polygon]; i++) {
            push_number(x, scale_inverse(&regions->frame->x, region->points.ptr[i].x));
            push_number(y, scale_inverse(&regions->frame->y, region->points.ptr[i].y));
        }
    }
}

static void put_surface(const struct frame *frame, json_t *panel)
{
    const struct figure_surface *samples = &frame->panel->surface;
    AUTO_SURFACE struct surface *surface = surface_fit(frame->panel);
    if (surface == NULL) {
        return;
    }
    struct levels levels = levels_of(samples);
    json_t *object = json_object();
    json_put(panel, "surface", object);
    put_text(object, "title", samples->title);
    json_t *bounds = put_list(object, "bounds");
    json_t *colours = put_list(object, "colors");
    push_number(bounds, levels.bounds[0]);
    for (size_t band = 0; band < levels.bands; band++) {
        AUTO_FREE char *colour = surface_colour(samples, &levels, band);
        json_push(colours, json_string(colour));
        push_number(bounds, levels.bounds[band + 1]);
    }
    surface_regions(surface, push_polygons,
                    &(struct regions){ frame, put_list(object, "polygons") });
}

static json_t *panel_json(const struct figure *figure, const struct figure_panel *panel)
{
    struct frame frame = frame_of(panel);
    json_t *object = json_object();
    put_text(object, "title", panel->title);
    json_put(object, "x", axis_json(&frame.x, panel->x.title));
    json_put(object, "y", axis_json(&frame.y, panel->y.title));
    json_t *marks = put_list(object, "marks");
    for (enum marker marker = 0; marker < MARKER_NR; marker++) {
        json_t *group = marks_json(&frame, marker);
        if (group != NULL) {
            put_text(group, "label", figure->marker_labels[marker]);
            json_push(marks, group);
        }
    }
    json_t *lines = put_list(object, "lines");
    for (size_t i = 0; i < panel->lines.len; i++) {
        json_push(lines, line_json(panel->lines.ptr[i]));
    }
    json_t *bars = put_list(object, "bars");
    for (size_t i = 0; i < panel->bars.len; i++) {
        json_push(bars, bar_json(&panel->bars.ptr[i]));
    }
    put_surface(&frame, object);
    return object;
}

json_t *figure_json(const struct figure *figure)
{
    json_t *object = json_object();
    json_t *panels = put_list(object, "panels");
    json_t *notes = put_list(object, "notes");
    for (size_t i = 0; i < figure->panels.len; i++) {
        json_push(panels, panel_json(figure, figure->panels.ptr[i]));
    }
    for (size_t i = 0; i < figure->notes.len; i++) {
        json_push(notes, json_utf8(figure->notes.ptr[i]));
    }
    return object;
}
