/* SPDX-License-Identifier: Apache-2.0 */
/* svg_legend.c – lists the labelled elements that occur in a figure, in rows. */
#include "figure/internal.h"

#include "base/minmax.h"

#define MARKER_KEY_WIDTH 8.0
#define KEY_WIDTH        14.0
#define KEY_GAP          3.0
#define ENTRY_GAP        7.0
#define ROW_HEIGHT       11.0
#define BAR_KEY_HEIGHT   6.0

enum entry_kind {
    ENTRY_MARKER,
    ENTRY_LINE,
    ENTRY_BAR,
    ENTRY_INTERVAL
};

struct entry {
    enum entry_kind kind;
    const char *label;
    enum marker marker;
    const struct figure_line *line;
    enum fill fill;
};

struct legend {
    VEC(struct entry) entries;
    bool on_surface;
    double width;
};

/* Series may have equal names; other elements with one label share an entry. */
static void add_entry(struct legend *legend, struct entry entry)
{
    if (entry.label == NULL) {
        return;
    }
    bool series = entry.kind == ENTRY_LINE && entry.line->style == LINE_SERIES;
    for (size_t i = 0; i < legend->entries.len; i++) {
        const struct entry *other = &legend->entries.ptr[i];
        if (other->kind == entry.kind && strcmp(other->label, entry.label) == 0
            && (!series || other->line->series == entry.line->series)) {
            return;
        }
    }
    vec_push(&legend->entries, entry);
}

static void add_markers(struct legend *legend, const struct figure *figure)
{
    static const enum marker order[MARKER_NR] = {
        MARKER_FRONT,      MARKER_DOMINATED, MARKER_FINISHED, MARKER_STOPPED,
        MARKER_INFEASIBLE, MARKER_FAILED,    MARKER_ABOVE,    MARKER_BELOW,
        MARKER_LEFT,       MARKER_RIGHT,     MARKER_BEST,
    };
    for (size_t i = 0; i < ARRAY_LEN(order); i++) {
        if (figure_has_marker(figure, order[i])) {
            add_entry(legend, (struct entry){ .kind = ENTRY_MARKER,
                                              .label = figure->marker_labels[order[i]],
                                              .marker = order[i] });
        }
    }
}

/* Series by their number, then the other lines from the foreground backwards. */
static void add_lines(struct legend *legend, const struct figure_panel *panel)
{
    size_t last = 0;
    for (size_t i = 0; i < panel->lines.len; i++) {
        last = MAX_OF(panel->lines.ptr[i]->series, last);
    }
    for (size_t series = 0; series <= last; series++) {
        for (size_t i = 0; i < panel->lines.len; i++) {
            const struct figure_line *line = panel->lines.ptr[i];
            if (line->style == LINE_SERIES && line->series == series) {
                add_entry(legend, (struct entry){ .kind = ENTRY_LINE,
                                                  .label = line->label,
                                                  .line = line });
            }
        }
    }
    for (size_t i = panel->lines.len; i-- > 0;) {
        const struct figure_line *line = panel->lines.ptr[i];
        if (line->style != LINE_SERIES) {
            add_entry(legend, (struct entry){ .kind = ENTRY_LINE,
                                              .label = line->label,
                                              .line = line });
        }
    }
}

static bool has_fill(const struct figure_panel *panel, enum fill fill)
{
    for (size_t i = 0; i < panel->bars.len; i++) {
        if (panel->bars.ptr[i].fill == fill) {
            return true;
        }
    }
    return false;
}

static void add_bars(struct legend *legend,
                     const struct figure *figure,
                     const struct figure_panel *panel)
{
    for (int fill = 0; fill < FILL_NR; fill++) {
        if (has_fill(panel, (enum fill)fill)) {
            add_entry(legend, (struct entry){ .kind = ENTRY_BAR,
                                              .label = figure->fill_labels[fill],
                                              .fill = (enum fill)fill });
        }
    }
    if (panel->intervals.len > 0) {
        add_entry(legend, (struct entry){ .kind = ENTRY_INTERVAL,
                                          .label = figure->interval_label });
    }
}

static double key_width(const struct entry *entry)
{
    return entry->kind == ENTRY_MARKER || entry->kind == ENTRY_BAR ? MARKER_KEY_WIDTH
                                                                   : KEY_WIDTH;
}

static struct label entry_label(const struct legend *legend, const struct entry *entry)
{
    return label_wrap(entry->label, SVG_FONT_SIZE,
                      legend->width - key_width(entry) - KEY_GAP, 1);
}

static double entry_width(const struct legend *legend, const struct entry *entry)
{
    AUTO_LABEL struct label label = entry_label(legend, entry);
    return key_width(entry) + KEY_GAP + label.width;
}

static void draw_line_key(const struct figure_line *line,
                          struct figure_point left,
                          struct strbuf *out)
{
    svg_open_line(line, out);
    strbuf_adds(out, "<path d=\"");
    svg_path_to('M', left, out);
    strbuf_addf(out, "h%g\"/>\n", KEY_WIDTH);
    if (line->style == LINE_SERIES) {
        svg_line_marker(line, (struct figure_point){ left.x + KEY_WIDTH - 2, left.y },
                        out);
    }
    strbuf_adds(out, "</g>\n");
}

static void draw_entry(const struct legend *legend,
                       const struct entry *entry,
                       struct figure_point left,
                       struct strbuf *out)
{
    double width = key_width(entry);
    switch (entry->kind) {
    case ENTRY_MARKER:
        svg_open_markers(entry->marker, legend->on_surface, 1, out);
        svg_marker(entry->marker, (struct figure_point){ left.x + width / 2, left.y },
                   entry->marker == MARKER_BEST ? 0.9 : 1.1, out);
        strbuf_adds(out, "</g>\n");
        break;
    case ENTRY_LINE:
        draw_line_key(entry->line, left, out);
        break;
    case ENTRY_BAR:
        svg_open_bars(entry->fill, out);
        svg_rect((struct svg_rect){ left.x, left.y - BAR_KEY_HEIGHT / 2, width,
                                    BAR_KEY_HEIGHT },
                 "", out);
        strbuf_adds(out, "</g>\n");
        break;
    case ENTRY_INTERVAL:
        svg_interval(left.y, left.x + 1, left.x + width - 1, out);
        break;
    }
    AUTO_LABEL struct label label = entry_label(legend, entry);
    left.x += width + KEY_GAP;
    svg_label(&label, (struct svg_place){ left, SVG_START, 0 }, out);
}

/* The width of the widest entry in a column of a table with so many columns. */
static double column_width(const struct legend *legend, size_t column, size_t columns)
{
    double width = 0;
    for (size_t i = column; i < legend->entries.len; i += columns) {
        width = MAX_OF(width, entry_width(legend, &legend->entries.ptr[i]));
    }
    return width;
}

static double table_width(const struct legend *legend, size_t columns)
{
    double width = (double)(columns - 1) * ENTRY_GAP;
    for (size_t column = 0; column < columns; column++) {
        width += column_width(legend, column, columns);
    }
    return width;
}

/* Draws a centred table with as many columns as fit, and returns its height. */
static double
draw_entries(const struct legend *legend, struct svg_rect area, struct strbuf *out)
{
    size_t len = legend->entries.len;
    size_t columns = len;
    while (columns > 1 && table_width(legend, columns) > area.width) {
        columns--;
    }
    double left = area.left + (area.width - table_width(legend, columns)) / 2;
    strbuf_adds(out, "<g class=\"legend\">\n");
    for (size_t i = 0; i < len; i++) {
        size_t row = i / columns;
        struct figure_point at = { left, area.top + ((double)row + 0.5) * ROW_HEIGHT };
        for (size_t column = 0; column < i % columns; column++) {
            at.x += column_width(legend, column, columns) + ENTRY_GAP;
        }
        draw_entry(legend, &legend->entries.ptr[i], at, out);
    }
    strbuf_adds(out, "</g>\n");
    size_t rows = (len + columns - 1) / columns;
    return (double)rows * ROW_HEIGHT;
}

double svg_legend(const struct figure *figure, struct svg_rect area, struct strbuf *out)
{
    struct legend legend = { .width = area.width };
    add_markers(&legend, figure);
    for (size_t i = 0; i < figure->panels.len; i++) {
        const struct figure_panel *panel = figure->panels.ptr[i];
        legend.on_surface = legend.on_surface || panel->surface.title != NULL;
        add_lines(&legend, panel);
        add_bars(&legend, figure, panel);
    }
    double height = legend.entries.len > 0 ? draw_entries(&legend, area, out) : 0;
    vec_fini(&legend.entries);
    return height;
}
