/* SPDX-License-Identifier: Apache-2.0 */
/* term.h – draws text, progress and charts on a terminal. */
#ifndef CLI_TERM_TERM_H
#define CLI_TERM_TERM_H

#include <sys/types.h>

#include "base/base.h"
#include "base/json.h"
#include "figure/figure.h"

/* ---- display.c: the width of text in terminal columns. The text must not contain
 * control characters (base/printable.h). */

size_t display_width(struct str text);
/* The longest prefix that fits into `columns`. */
struct str display_head(struct str text, size_t columns);

enum display_flags {
    DISPLAY_LEFT = 0,
    DISPLAY_RIGHT = 1u << 0, /* align right */
    DISPLAY_ASCII = 1u << 1  /* mark truncation with "~" instead of an ellipsis */
};
/* Appends the text, padded or truncated to exactly `columns`. */
void display_pad(struct str text, size_t columns, unsigned flags, struct strbuf *out);

/* The first code point; 0 if the text does not start with valid UTF-8. */
uint32_t display_code_point(struct str text);

/* ---- canvas.c: an off-screen buffer with a character and a style for each terminal
 * cell.
 *
 * Control characters are removed, so the text may be untrusted. Text that does not
 * fit is truncated with "…". */

enum style {
    STYLE_PLAIN,
    STYLE_BAR,    /* header and footer */
    STYLE_TITLE,  /* of a table */
    STYLE_FAINT,  /* less important */
    STYLE_GOOD,   /* runs, or is best */
    STYLE_BAD,    /* failed */
    STYLE_ODD,    /* paused or interrupted */
    STYLE_CHOSEN, /* the selection */
    STYLE_CURVE,
    STYLE_NR
};

/* Of one character with its combining marks; further marks are dropped. */
#define GLYPH_BYTES_MAX 12u

struct canvas_cell {
    char text[GLYPH_BYTES_MAX];
    uint8_t len; /* 0: the second half of a wide character */
    uint8_t style;
};

struct canvas {
    int rows, cols;
    struct canvas_cell *cells; /* owned */
};

/* All blank. */
void canvas_init(struct canvas *canvas, int rows, int cols);
void canvas_fini(struct canvas *canvas);
#define AUTO_CANVAS CLEANUP(canvas_fini)

/* A part of a row; what lies outside the page is ignored. */
struct strip {
    int row, col, width;
};

/* Puts the text at the strip's start, and returns the columns used. */
int canvas_put(struct canvas *canvas,
               struct strip at,
               enum style style,
               const char *text);
/* The same, aligned right. */
void canvas_put_right(struct canvas *canvas,
                      struct strip at,
                      enum style style,
                      const char *text);
int canvas_putf(struct canvas *canvas,
                struct strip at,
                enum style style,
                const char *fmt,
                ...) PRINTF_LIKE(4, 5);
/* Changes the style and keeps the text. */
void canvas_paint(struct canvas *canvas, struct strip at, enum style style);

/* Appends the text of cells `from` to `to` - 1 of a row. */
void canvas_text(
    const struct canvas *canvas, int row, int from, int to, struct strbuf *out);
/* Appends all rows as lines without trailing spaces. */
void canvas_lines(const struct canvas *canvas, struct strbuf *out);

/* ---- canvas_plot.c: draws one curve in braille dots on a part of a canvas. */

struct point {
    double x, y;
};

/* Use it as a VEC. */
struct points {
    struct point *ptr;
    size_t len, cap;
};

struct char_plot {
    int row, col, rows, cols;    /* where; the last row names the ends of x */
    const struct points *points; /* ascending by x */
    bool steps;                  /* a value holds until the next point */
    const char *unit;            /* of x, as "trials" */
};

/* Points that are not finite are left out; without any, the page says so. */
void plot_draw(struct canvas *canvas, const struct char_plot *plot);

/* ---- chart.c: a chart with two axes, drawn in characters.
 *
 * A point is either a mark, which distinguishes series without colour, or one of the
 * eight braille dots of a cell. Later drawing covers earlier drawing. In ASCII, dots
 * and lines are drawn with marks. */

/* What the terminal can show. */
struct chart_style {
    bool unicode;
    bool colour;
};

enum ink {
    INK_PLAIN,
    INK_FAINT,
    INK_STRONG,
    INK_BAD,
    INK_FIRST, /* of several series; INK_FIRST + i % INK_SERIES */
    INK_SERIES = 5
};

struct chart_cell {
    char mark;    /* 0: none */
    uint8_t dots; /* of braille; in ASCII how many points of a crowd */
    uint8_t ink;
    uint8_t shade; /* 1 to CHART_SHADES */
};
#define CHART_SHADES 4
/* Braille dots in a cell. */
#define CHART_DOTS_X 2
#define CHART_DOTS_Y 4

struct chart {
    struct chart_style style;
    struct scale x, y;
    size_t width, height; /* of the area between the axes */
    size_t left;          /* cells of the labels of y */
    struct chart_cell *cells;
};

/* An empty picture that takes so many cells with its axes (at least 20 × 5). */
struct chart chart_new(struct chart_style style,
                       struct scale x,
                       struct scale y,
                       size_t width,
                       size_t height);
void chart_fini(struct chart *chart);
#define AUTO_CHART CLEANUP(chart_fini)

/* All take values of the axes; what lies beyond them is not drawn. */
void chart_mark(struct chart *chart, double x, double y, char mark, enum ink ink);
/* One of very many points: a dot, in ASCII `:`, `o` or `@` for few to many in a cell.
 */
void chart_dense_dot(struct chart *chart, double x, double y, enum ink ink);
struct chart_line {
    double x0, y0, x1, y1;
    char mark; /* for ASCII */
    enum ink ink;
    bool dotted; /* in every third column only */
};
void chart_line(struct chart *chart, const struct chart_line *line);
/* A cell of the area, from its upper left; 1 is the lightest. */
void chart_shade(struct chart *chart, size_t column, size_t row, unsigned shade);

/* Sets one braille dot. Column and row count dots from the lower left. */
void chart_set_dot(struct chart *chart, size_t column, size_t row, enum ink ink);

/* Appends one cell, counted from the upper left. */
void chart_print_cell(const struct chart *chart,
                      size_t column,
                      size_t row,
                      struct strbuf *out);
/* Appends the lines, each of the whole width. */
void chart_print(const struct chart *chart, struct strbuf *out);

/* Appends text in that ink. */
void ink_put(struct chart_style style,
             enum ink ink,
             const char *text,
             struct strbuf *out);
/* The text of a shade. */
const char *shade_text(struct chart_style style, unsigned shade);

/* ---- chart_panel.c: draws a panel of a figure in characters: its surface, marks and
 * lines, but no titles, legend or bars. */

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

/* ---- print.c: formats JSON values for people, and writes to stdout and stderr without
 * passing control characters to a terminal. */

enum output_format {
    OUTPUT_TABLE,
    OUTPUT_JSON,
    OUTPUT_CSV,
    OUTPUT_TSV
};

enum output_kind {
    OUTPUT_TEXT, /* as it is; numbers with 6 digits */
    OUTPUT_TIME, /* ms since 1970 */
    OUTPUT_SPAN, /* ms, as 4m05s */
    OUTPUT_SIZE, /* bytes, as 1.5GiB */
    OUTPUT_ID,   /* a run id: cut to 8 digits on a terminal */
    OUTPUT_RARE  /* a count that is 0 as a rule, and blank then on a terminal */
};

/* Appends the value as people want to see it: numbers in 6 digits, true/false, bare
 * text without control characters. */
void output_cell(const json_t *value, struct strbuf *out);

/* The same as a column of that kind has it. */
void output_cell_as(const json_t *value, enum output_kind kind, struct strbuf *out);

/* The member at "a.b", or NULL; what stands behind the first dot may hold dots itself.
 */
const json_t *output_value_at(const json_t *row, const char *path);

/* Whether tables have a metric of that name: what winnow measures itself would hide
 * what people look for; `winnow metrics` and all formats for programs have it. */
bool output_is_for_tables(const char *key);

/* Appends text without what would steer a terminal (base/printable.h): each such
 * character becomes a space. */
void output_clean(const char *text, struct strbuf *out);

/* Width of stdout in characters if it is a terminal, else 0. */
size_t output_width(void);
bool output_stdout_is_tty(void);
bool output_stderr_is_tty(void);

/* Writes lines for people to stdout, without what would steer a terminal, and flushes;
 * gives exit status 0, or 1 after telling that it could not be written. */
int output_flush(const struct strbuf *text);
/* The same for lines with colours, which stay. */
int output_flush_colours(const struct strbuf *text);
/* The same for text in that format: what is for programs keeps its bytes, except on a
 * terminal, where JSON has them as escapes. */
int output_flush_as(const struct strbuf *text, enum output_format format);

/* One line to stderr: "winnow: …". */
void output_say(const char *fmt, ...) PRINTF_LIKE(1, 2);
/* The same for an error; gives the exit status of its code. */
int output_fail(const struct err *err);
/* Text to stderr, nothing added. */
void output_chatter(const char *text);

/* ---- common_values.c: one line with the values that all rows share: "batch = 64,
 * gamma = 1 in all 20". */

struct common_values {
    size_t width;    /* of the screen; 0: there is none */
    const char *end; /* " in all 20"; borrowed */
    struct strbuf line;
    size_t left; /* values that did not fit */
};

void common_values_init(struct common_values *common, size_t width, const char *end);
void common_values_add(struct common_values *common,
                       const char *name,
                       const json_t *value,
                       enum output_kind kind);
/* Appends the line unless it is empty, and frees it. */
void common_values_end(struct common_values *common, struct strbuf *out);

/* ---- pager.c: sends long output through $PAGER, or `less -FRX`, if stdout is a
 * capable terminal and the text does not fit on one screen. */

struct pager {
    size_t height;          /* lines of the screen; 0: everything is printed at once */
    size_t lines;           /* of `held` */
    struct strbuf buffered; /* output buffered while it fits on one screen */
    pid_t pid;              /* 0: not started */
    int fd;                 /* its standard input */
    int status;             /* 1: could not print */
    bool has_quit;          /* the user has quit the pager */
};

/* quiet: never page. */
void pager_init(struct pager *pager, bool quiet);
/* Shows more lines; false if the user has quit or printing failed. */
bool pager_add(struct pager *pager, const struct strbuf *text) MUST_USE;
/* Flushes, waits for the pager, and returns the exit status. */
int pager_end(struct pager *pager) MUST_USE;

/* ---- table.c: lays out JSON rows as a table that fits the terminal.
 *
 * Rows arrive in pages, so that a long table starts printing immediately. If a later
 * page changes the layout, the heading is printed again. */

/* Wider cells are truncated, also when the output is not a terminal. */
#define TABLE_CELL_WIDTH_MAX 60
/* Spaces between columns. */
#define TABLE_GAP 2

/* A column as the caller declares it. */
struct table_column {
    const char *path;  /* "trials.finished"; "params.*" expands to all keys */
    const char *title; /* with "*": a prefix for each key */
    enum output_kind kind;
    enum {
        TABLE_PLAIN,
        TABLE_KEY, /* identifies the row; shown even if it is constant */
        TABLE_LONG /* free text, whose width adapts to the terminal */
    } role;
};

/* A column found in the rows. */
struct table_field {
    const struct table_column *column; /* its declaration */
    char *path;                        /* owned */
    char *title;                       /* owned, printable */
    size_t width;                      /* of the widest cell */
    size_t filled;                     /* rows with a value */
    json_t *first;                     /* the first value, owned */
    bool differs;                      /* some row has another value */
    bool numeric;                      /* all values are numbers */
    size_t shown;                      /* width assigned by table_layout */
};

/* How a table saves space. Columns without any value are always omitted. */
enum table_overflow {
    /* Constant columns move to a line above the table. Columns that do not fit are
     * omitted and listed below it. */
    TABLE_DROP_COLUMNS,
    /* All columns stay, and each line is truncated at the terminal's edge. */
    TABLE_CUT_LINES,
    /* For full-screen views: narrow columns, the last of them truncated. */
    TABLE_CUT_COLUMNS
};

struct table {
    const struct table_column *columns; /* borrowed */
    size_t columns_len;
    enum table_overflow overflow;
    const char *wanted;        /* the value of --columns, or NULL */
    size_t width;              /* of the terminal; 0: unlimited */
    const char *omitted_label; /* introduces the omitted columns; NULL: the default */
    bool more;                 /* more pages follow */
    /* private */
    VEC(struct table_field *) fields;
    VEC(struct table_field *) chosen; /* by `wanted` */
    size_t rows;
    char *heading; /* owned; as last printed */
    char *omitted; /* owned; titles of the columns that did not fit */
};

/* Finds and measures the columns of a page of rows. */
void table_learn(struct table *table, const json_t *rows);
/* Declares the column "head.name" although no row has had a value for it yet. */
void table_expect(struct table *table, const char *head, const char *name);
/* Resolves `wanted`. ERR_USAGE, with the nearest name, for an unknown column. */
enum err_code table_choose(struct table *table, struct err *err) MUST_USE;
/* Appends rows that table_learn has seen, after the heading if that has changed. */
void table_add(struct table *table, const json_t *rows, struct strbuf *out);
/* Appends the list of omitted columns. */
void table_end(const struct table *table, struct strbuf *out);
void table_fini(struct table *table);
#define AUTO_TABLE CLEANUP(table_fini)

/* All of the above, for a single page. */
enum err_code table_print(struct table *table,
                          const json_t *rows,
                          struct strbuf *out,
                          struct err *err) MUST_USE;

/* Returns the visible fields in order, with `shown` set; the caller frees the array.
 * Appends the titles of those that do not fit to `omitted`, separated by commas. */
struct table_field **
table_layout(const struct table *table, size_t *len_out, struct strbuf *omitted);
/* Whether the field is constant, and so is printed above the table instead of in it. */
bool table_folds(const struct table *table, const struct table_field *field);

#endif
