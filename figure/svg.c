/* SPDX-License-Identifier: Apache-2.0 */
/* svg.c – lays out the page: the title, a grid of panels, the legend and the notes.
 *
 * The width is fixed and the height follows from the content, so that text has its
 * nominal size when the figure is included without scaling. */
#include "figure/figure.h"

#include <math.h>

#include "base/minmax.h"
#include "figure/internal.h"

/* 3.25 and 6.75 inches, which fit the usual two-column styles of papers. */
#define COLUMN_WIDTH 234.0
#define PAGE_WIDTH   486.0
#define COLUMNS_MAX  3

#define FRAME_HEIGHT       132.0
#define SMALL_FRAME_HEIGHT 112.0
/* Labels that leave less than this for a frame make the figure wider. */
#define FRAME_WIDTH_MIN 84.0

#define PAGE_MARGIN 3.0
/* Right of a frame, for half of the last tick label. */
#define FRAME_MARGIN 5.0
#define COLUMN_GAP   4.0
#define BLOCK_GAP    5.0

#define TITLE_LINES_MAX 3
#define NOTE_LINES_MAX  6

struct page {
    const struct figure *figure;
    struct frame *frames; /* one for each panel */
    size_t columns;
    /* The space left and right of the frames in each column. */
    double before[COLUMNS_MAX], after[COLUMNS_MAX];
    double frame_width;
    double width;
    double y; /* the top of the next block */
    struct strbuf *out;
};

static size_t columns_for(const struct figure *figure)
{
    size_t len = figure->panels.len;
    if (len <= 1) {
        return 1;
    }
    bool bars = figure->panels.ptr[0]->lanes > 0;
    return len == 2 || len == 4 || bars ? 2 : COLUMNS_MAX;
}

/* Neighbours in a row share the title of their y axis. */
static bool has_y_title(const struct page *page, size_t i)
{
    const char *title = page->frames[i].panel->y.title;
    const char *left =
        i % page->columns > 0 ? page->frames[i - 1].panel->y.title : NULL;
    return title != NULL && (left == NULL || strcmp(left, title) != 0);
}

/* Frames that share the width with others, or with a colour bar, are lower too. */
static double usual_height(const struct page *page, const struct figure_panel *panel)
{
    bool narrow = page->columns == COLUMNS_MAX || panel->surface.title != NULL;
    return narrow ? SMALL_FRAME_HEIGHT : FRAME_HEIGHT;
}

static void measure(struct page *page)
{
    for (size_t i = 0; i < page->figure->panels.len; i++) {
        const struct figure_panel *panel = page->figure->panels.ptr[i];
        struct frame *frame = &page->frames[i];
        size_t column = i % page->columns;
        *frame = frame_of(panel);
        frame->height = svg_frame_height(panel, usual_height(page, panel));
        double before = svg_y_axis_width(frame, has_y_title(page, i));
        double after = svg_row_texts_width(panel) + svg_colour_bar_width(frame);
        page->before[column] = MAX_OF(page->before[column], before);
        page->after[column] = MAX_OF(page->after[column], MAX_OF(after, FRAME_MARGIN));
    }
    double columns = (double)page->columns;
    double taken = 2 * PAGE_MARGIN + (columns - 1) * COLUMN_GAP;
    for (size_t column = 0; column < page->columns; column++) {
        taken += page->before[column] + page->after[column];
    }
    page->width = MAX_OF(page->columns > 1 ? PAGE_WIDTH : COLUMN_WIDTH,
                         taken + columns * FRAME_WIDTH_MIN);
    page->frame_width = (page->width - taken) / columns;
}

static double cell_width(const struct page *page, size_t column)
{
    return page->before[column] + page->frame_width + page->after[column];
}

static void draw_contents(const struct frame *frame, struct strbuf *out)
{
    if (panel_is_empty(frame->panel)) {
        AUTO_LABEL struct label label =
            label_wrap("no data", SVG_FONT_SIZE, frame->width, 1);
        struct figure_point centre = { frame->left + frame->width / 2,
                                       frame->top + frame->height / 2 };
        svg_label(&label, (struct svg_place){ centre, SVG_MIDDLE, 0 }, out);
    } else {
        svg_grid(frame, out);
    }
    svg_surface(frame, out);
    svg_data(frame, out);
    svg_rect((struct svg_rect){ frame->left, frame->top, frame->width, frame->height },
             "class=\"frame\" " SVG_AXIS_STROKE, out);
}

/* Draws a panel into the cell that starts at `left`, and returns its height. */
static double draw_panel(const struct page *page, size_t i, double left)
{
    size_t column = i % page->columns;
    struct frame *frame = &page->frames[i];
    double width = cell_width(page, column);
    AUTO_LABEL struct label title =
        label_wrap(frame->panel->title, SVG_TITLE_FONT_SIZE, width, 1);
    frame->left = left + page->before[column];
    frame->top = page->y + label_height(&title) + BLOCK_GAP;
    frame->width = page->frame_width;
    strbuf_adds(page->out, "<g class=\"panel\">\n");
    struct figure_point at = { left + width / 2, page->y + label_height(&title) / 2 };
    svg_label(&title, (struct svg_place){ at, SVG_MIDDLE, 0 }, page->out);
    draw_contents(frame, page->out);
    svg_y_axis(frame, has_y_title(page, i), left, page->out);
    double axis_height = svg_x_axis(frame, left, left + width, page->out);
    svg_row_texts(frame, page->out);
    svg_colour_bar(frame, page->out);
    strbuf_adds(page->out, "</g>\n");
    return frame->top - page->y + frame->height + axis_height;
}

static void draw_panels(struct page *page)
{
    size_t len = page->figure->panels.len;
    for (size_t first = 0; first < len; first += page->columns) {
        double left = PAGE_MARGIN;
        double height = 0;
        for (size_t column = 0; column < page->columns && first + column < len;
             column++) {
            height = MAX_OF(height, draw_panel(page, first + column, left));
            left += cell_width(page, column) + COLUMN_GAP;
        }
        page->y += height + BLOCK_GAP / 2;
    }
}

static void
draw_block(struct page *page, const struct label *label, enum svg_anchor anchor)
{
    struct figure_point at = { anchor == SVG_MIDDLE ? page->width / 2 : PAGE_MARGIN,
                               page->y + label_height(label) / 2 };
    svg_label(label, (struct svg_place){ at, anchor, 0 }, page->out);
    page->y += label_height(label);
}

static void draw_page(struct page *page)
{
    const struct figure *figure = page->figure;
    double width = page->width - 2 * PAGE_MARGIN;
    AUTO_LABEL struct label title =
        label_wrap(figure->title, SVG_TITLE_FONT_SIZE, width, TITLE_LINES_MAX);
    strbuf_adds(page->out, "<g class=\"title\">\n");
    draw_block(page, &title, SVG_MIDDLE);
    strbuf_adds(page->out, "</g>\n");
    draw_panels(page);
    page->y += svg_legend(figure, (struct svg_rect){ PAGE_MARGIN, page->y, width, 0 },
                          page->out);
    page->y += figure->notes.len > 0 ? BLOCK_GAP / 2 : 0;
    strbuf_adds(page->out, "<g class=\"notes\" " SVG_MUTED_FILL ">\n");
    for (size_t i = 0; i < figure->notes.len; i++) {
        AUTO_LABEL struct label note =
            label_wrap(figure->notes.ptr[i], SVG_FONT_SIZE, width, NOTE_LINES_MAX);
        draw_block(page, &note, SVG_START);
    }
    strbuf_adds(page->out, "</g>\n");
}

static void write_metadata(const struct figure *figure, struct strbuf *out)
{
    strbuf_adds(out, "<title>");
    svg_escape(figure->title, out);
    strbuf_adds(out, "</title>\n<desc>");
    svg_escape(figure->description != NULL ? figure->description : figure->title, out);
    for (size_t i = 0; i < figure->notes.len; i++) {
        strbuf_addc(out, ' ');
        svg_escape(figure->notes.ptr[i], out);
    }
    strbuf_adds(out, "</desc>\n");
}

void svg_render(const struct figure *figure, struct strbuf *out)
{
    AUTO_STRBUF struct strbuf body = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_FREE struct frame *frames =
        mem_alloc_array(figure->panels.len, sizeof *frames);
    struct page page = { .figure = figure,
                         .frames = frames,
                         .columns = columns_for(figure),
                         .y = PAGE_MARGIN,
                         .out = &body };
    measure(&page);
    draw_page(&page);
    double width = ceil(page.width);
    double height = ceil(page.y + PAGE_MARGIN);
    strbuf_addf(out,
                "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
                "<svg xmlns=\"http://www.w3.org/2000/svg\" version=\"1.1\" "
                "width=\"%gpt\" height=\"%gpt\" viewBox=\"0 0 %g %g\" "
                "font-family=\"Helvetica, Arial, sans-serif\" font-size=\"%g\" "
                "stroke-linejoin=\"round\">\n",
                width, height, width, height, SVG_FONT_SIZE);
    write_metadata(figure, out);
    svg_rect((struct svg_rect){ 0, 0, width, height },
             "class=\"background\" fill=\"#ffffff\"", out);
    strbuf_add_str(out, strbuf_str(&body));
    strbuf_adds(out, "</svg>\n");
}
