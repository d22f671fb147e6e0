/* SPDX-License-Identifier: Apache-2.0 */
/* term.h – prints text and tables on a terminal. */
#ifndef CLI_TERM_TERM_H
#define CLI_TERM_TERM_H

#include <sys/types.h>

#include "base/base.h"
#include "base/display.h"
#include "base/json.h"
#include "figure/figure.h"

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
    OUTPUT_PATH, /* its column is as wide as it needs, since users copy it */
    OUTPUT_RARE  /* a count that is usually 0; a terminal omits a 0 */
};

/* Appends the value for display: numbers with 6 digits, true/false, and strings without
 * quotes or control characters. */
void output_cell(const json_t *value, struct strbuf *out);

/* The same as a column of that kind has it. */
void output_cell_as(const json_t *value, enum output_kind kind, struct strbuf *out);

/* The field at path "a.b", or NULL. The key after the first dot may contain dots. */
const json_t *output_value_at(const json_t *row, const char *path);

/* Whether tables show this metric. System metrics would crowd out the user's, so they
 * appear only in `winnow metrics` and in machine-readable formats. */
bool output_is_for_tables(const char *key);
/* Whether the run lists the metric in `repeated_params`; tables then leave it out. */
bool output_repeats_param(const json_t *run, const char *metric);

/* "0.71 ± 0.25 (mean of 3)", from the `mean`, `spread` and `folds` of a parent. */
void output_mean(const json_t *parent, struct strbuf *out);

/* Appends text with each control character (base/printable.h) replaced by a space. */
void output_clean(const char *text, struct strbuf *out);

/* Width of stdout in characters if it is a terminal, else 0. */
size_t output_width(void);
bool output_stdout_is_tty(void);
bool output_stderr_is_tty(void);

/* Writes text to stdout without control characters, and flushes. Returns exit status 0,
 * or 1 after reporting a write error. */
int output_flush(const struct strbuf *text);
/* The same for lines with colours, which stay. */
int output_flush_colours(const struct strbuf *text);
/* The same for text in that format. Machine-readable output is unchanged, except on a
 * terminal, where JSON has its control characters escaped. */
int output_flush_as(const struct strbuf *text, enum output_format format);

/* One line to stderr: "winnow: …". */
void output_say(const char *fmt, ...) PRINTF_LIKE(1, 2);
/* The same for an error; returns the exit status for its code. */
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
        TABLE_RANKED, /* objectives come first, then what varies, then constants */
        TABLE_KEY,    /* identifies the row; shown even if it is constant */
        TABLE_LONG    /* free text, whose width adapts to the terminal */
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
    bool is_objective;                 /* of the children of some row */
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
enum err_code table_choose(struct table *table, struct err *err);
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
                          struct err *err);

/* Returns the visible fields in order, with `shown` set; the caller frees the array.
 * Appends the titles of those that do not fit to `omitted`, separated by commas. */
struct table_field **
table_layout(const struct table *table, size_t *len_out, struct strbuf *omitted);
/* Whether the field is constant, and so is printed above the table instead of in it. */
bool table_folds(const struct table *table, const struct table_field *field);

#endif
