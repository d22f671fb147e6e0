/* SPDX-License-Identifier: Apache-2.0 */
/* chart_panel.h – draws a panel of a figure in characters: its surface, marks and
 * lines, but no titles, legend or bars. */
#ifndef CLI_TERM_CHART_PANEL_H
#define CLI_TERM_CHART_PANEL_H

#include "cli/term/chart.h"
#include "figure/figure.h"

struct chart_glyph {
    char mark; /* 0: not drawn */
    enum ink ink;
};

struct chart_format {
    struct chart_style style;
    size_t width, height;             /* in cells, with the axes */
    const struct chart_glyph *glyphs; /* for each marker */
};

/* Appends the lines, each of the whole width. */
void chart_print_panel(const struct figure_panel *panel,
                       const struct chart_format *format,
                       struct strbuf *out);

/* The ink of a series, and its mark if it is a line of steps. */
struct chart_glyph chart_series_glyph(size_t series);

#endif
