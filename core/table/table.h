/* SPDX-License-Identifier: Apache-2.0 */
/* table.h – parses tables as people and spreadsheets save them. Pure. */
#ifndef CORE_TABLE_TABLE_H
#define CORE_TABLE_TABLE_H

#include "base/base.h"
#include "base/json.h"
#include "base/map.h"

/* ---- cell_reader.c: the CSV tokenizer.
 *
 * Cells are separated by commas, semicolons, tabs, vertical bars or whitespace, and
 * may be quoted (RFC 4180). Lines end in LF, CR LF or CR. */

#define STRAY_QUOTE_ERROR "missing closing quote: close it, or remove the opening one"
#define SHORT_ROW_ERROR                                                                \
    "fewer cells than columns, and spaces do not show which is absent: "               \
    "write missing values as NA, or use commas"

/* Separates nothing: the table has one column. */
#define SEP_NONE '\0'
/* Runs of blanks and tabs separate. */
#define SEP_BLANKS ' '

/* What may separate cells, the likeliest first. */
#define SEPARATORS_LEN 5u
extern const char table_separators[SEPARATORS_LEN];

/* A place in a text. */
struct cell_reader {
    struct str text;
    size_t at;
    size_t line; /* from 1 */
    char sep;
    bool is_data; /* not a log, where the commas in tensor(0.5, …) separate nothing */
    bool keeps_spaces;     /* next to vertical bars, where they are usually padding */
    struct strbuf cell;    /* the last one read, without its quotes */
    bool quoted;           /* it stood in quotes */
    bool row_ends;         /* it was the last of its row */
    bool text_after_quote; /* more than spaces followed its closing quote */
    bool stray_quote; /* its opening quote took in other rows or cells by mistake */
    bool open_quote;  /* set when a quote is read as text for lack of a closing one */
};

/* Reads one cell and what separates it from the next. ERR_INVALID with the line: a
 * quote without its end. */
enum err_code cell_reader_next(struct cell_reader *cells, struct err *err);

/* Passes over lines that only rule off, as `|---|---|` or `+----+`, and say nothing. */
void cell_reader_skip_rules(struct cell_reader *cells);

/* ---- cell_text.c: protects CSV and TSV cells against formula injection.
 *
 * Text that a spreadsheet would run as a formula gets a leading apostrophe: `=A1` is
 * written as `'=A1`. So does text that already looks escaped, so that removing one
 * apostrophe always restores the original. Numbers are never escaped. */

/* Whether the text needs the mark. */
bool cell_text_needs_mark(struct str text);
/* The text of a cell without its mark, if it has one. */
struct str cell_text_unmark(struct str cell);

/* ---- number.c: classifies a table cell as a number, a missing value or text. Numbers
 * may use the format of any locale. */

enum cell_kind {
    CELL_EMPTY,     /* or a marker such as NA, null, None */
    CELL_NUMBER,    /* NaN and infinity too */
    CELL_AMBIGUOUS, /* ambiguous: 1,234 is either 1234 or 1.234 */
    CELL_TEXT,
    CELL_KIND_NR
};

/* Parses an entire cell. *decimal is the decimal separator learnt from earlier cells,
 * '\0' at first; it resolves ambiguous numbers. *value_out is set only for a number. */
enum cell_kind cell_parse(struct str text, char *decimal, double *value_out);

/* Whether the text equals the word, ignoring case and surrounding spaces. */
bool cell_is_word(struct str text, const char *word);
/* Whether the text is empty or a marker for a missing value: NaN, NA, null, None. */
bool cell_is_missing(struct str text);
/* False: the text is neither true nor false, in English or as spreadsheets write it. */
bool cell_bool(struct str text, bool *out);

/* Holds every result of number_to_json. */
#define NUMBER_TEXT_SIZE 72

bool number_is_json(struct str text);
/* Whether the text is a number with either decimal mark, ignoring spaces around it. */
bool number_is_plain(struct str text);
/* Rewrites a number with this decimal mark, and perhaps thousands separators, as JSON
 * with the same digits. Returns the length, or 0 if the text is no such number. */
size_t number_to_json(struct str text, char decimal, char out[NUMBER_TEXT_SIZE]);

/* ---- options.c: the options that settle how a table is read. */

/* As many as a command line can repeat. */
#define TABLE_OPTIONS_MAX 64

enum table_type {
    TABLE_AUTO, /* inferred from the column's values */
    TABLE_NUMBER,
    TABLE_BOOLEAN,
    TABLE_STRING,
    TABLE_ENCODED, /* a string that cannot be the word NA, such as a datetime */
    TABLE_TYPE_NR
};

/* Zeroed: everything is detected. Strings are borrowed. */
struct table_options {
    char delimiter;
    char decimal;
    struct {
        struct str column;
        enum table_type type;
    } types[TABLE_OPTIONS_MAX];
    size_t types_len;
    const char *na[TABLE_OPTIONS_MAX]; /* further spellings of a missing value */
    size_t na_len;
};

/* Each takes the value of its option. ERR_USAGE names the option. */
enum err_code table_options_set_delimiter(struct table_options *options,
                                          const char *value,
                                          struct err *err);
enum err_code table_options_set_decimal(struct table_options *options,
                                        const char *value,
                                        struct err *err);
enum err_code table_options_add_type(struct table_options *options,
                                     const char *value,
                                     struct err *err);

/* Whether --na names the text. */
bool table_options_is_na(const struct table_options *options, struct str text);
/* As --column-type spells it. */
const char *table_type_name(enum table_type type);

/* ---- column.c: decides the type and decimal mark of a table's column, and converts
 * its cells.
 *
 *     column_observe (each sampled cell) ──► column_decide ──► column_read (each cell)
 *
 * The decision never changes afterwards, so a cell has the same value wherever reading
 * begins. A cell that contradicts it is an error. */

/* Counts of the sampled cells. */
struct column_sample {
    size_t numbers;
    size_t points;       /* numbers that can only be read with a decimal point */
    size_t commas;       /* numbers that can only be read with a decimal comma */
    size_t dotted;       /* numbers such as 1.234, which can be read with either */
    size_t dotted_zero;  /* those of them that end in 0 */
    size_t plain;        /* integers without a mark, except 0 */
    size_t with_comma;   /* numbers that contain a comma */
    size_t quoted_comma; /* those of them that are quoted */
    size_t codes;        /* numbers such as 007, which would lose digits */
    size_t booleans;
    size_t na_words; /* unquoted spellings of NA that pandas knows */
    size_t odd_na;   /* other spellings, such as nil, which may be ordinary words */
    size_t strings;
    size_t unpadded; /* cells that do not begin with a space */
    size_t first_string_row;
};

/* Properties of the table that affect how a column is parsed. */
struct column_context {
    const struct table_options *options;
    char delimiter;     /* '\0': it implies nothing about numbers */
    bool is_request;    /* follow MLflow; errors quote no values and name no options */
    bool padded;        /* the header has a space after each delimiter */
    bool quoted;        /* every name is quoted, so strings are too */
    bool points;        /* some column has decimal points */
    bool commas;        /* some column has decimal commas */
    bool known_commas;  /* ... and is declared to hold numbers */
    bool unused_commas; /* a column that is not read has decimal commas, or lists */
};

struct typed_column {
    const char *name;         /* borrowed */
    enum table_type declared; /* by the signature or an option */
    bool validated;           /* the caller rejects cells of another type itself */
    bool integers;            /* declared to have no fractions */
    bool unused;              /* nothing depends on it, so no cell is an error */
    struct column_sample sample;
    /* The decision. */
    enum table_type type;
    char decimal;     /* '\0': unknown, so only unambiguous numbers are accepted */
    bool thousands;   /* the other mark in 1,234 or 1.234 separates thousands */
    bool may_be_list; /* 3,17 is ambiguous */
    bool padded;      /* spaces around strings are not part of them */
};

enum table_cell_kind {
    TABLE_CELL_MISSING,
    TABLE_CELL_NUMBER,
    TABLE_CELL_BOOLEAN,
    TABLE_CELL_STRING
};

struct table_cell {
    struct str raw; /* as in the file, without quotes */
    bool quoted;
    enum table_cell_kind kind;
    /* A string's text. Otherwise JSON as Python writes it: a number, Infinity, true,
     * false, or NaN if it is missing. Points into `raw`, `number` or a literal. */
    struct str value;
    char number[NUMBER_TEXT_SIZE];
};

/* Counts a cell of the sample; `row` is from 1. */
void column_observe(struct typed_column *column,
                    const struct table_options *options,
                    const struct table_cell *cell,
                    size_t row);
/* Whether the sample has no value from which a needed type could be inferred. */
bool column_lacks_sample(const struct typed_column *column);
/* Decides all columns of a table, and completes the context. */
void column_decide(struct typed_column *columns,
                   size_t len,
                   struct column_context *context);
/* Appends a line if the decision is a guess that the user should see. */
void column_add_warning(const struct typed_column *column,
                        const struct column_context *context,
                        struct strbuf *out);
/* Appends a line for the first word such as NA that was read as missing in a column of
 * strings, unless column_add_warning has done so. */
void column_add_late_warning(struct typed_column *column,
                             const struct table_cell *cell,
                             struct strbuf *out);

/* Sets the cell's kind and value. ERR_INVALID names the column and the option that
 * settles the error, but not the row. */
enum err_code column_read(const struct typed_column *column,
                          const struct column_context *context,
                          struct table_cell *cell,
                          struct err *err);
/* Appends the cell as one JSON value. */
void table_cell_add_json(const struct table_cell *cell, struct strbuf *out);

/* ---- csv.c: reads a delimited table with a header row into JSON objects. */

struct csv_table {
    json_t *rows;      /* objects by the header's names: the text of each cell */
    json_t *names;     /* of the last header, also of empty columns; NULL: no table */
    VEC(size_t) lines; /* where each row begins, from 1 */
};

/* Reads UTF-8 text; a delimiter of '\0' is detected. The header is the line with the
 * most `known` names, so a title or `sep=;` may precede it; without known names it is
 * the first line. A later line of known names is a new header. Empty cells, empty rows
 * and unnamed columns are omitted. ERR_INVALID with the line number: an unclosed quote,
 * too many cells, or a duplicate known name. */
enum err_code csv_parse(struct str text,
                        const struct map_str *known,
                        char delimiter,
                        struct csv_table *out,
                        struct err *err);
void csv_table_fini(struct csv_table *table);
#define AUTO_CSV_TABLE CLEANUP(csv_table_fini)

/* ---- csv_cell.c: writes one cell of a CSV or TSV file. */

/* Appends the text, quoted if necessary. TSV has no quoting, so tabs and line breaks
 * become spaces there. */
void csv_cell_add(struct str text, char sep, struct strbuf *out);
/* The same, with formulas escaped for spreadsheets (cell_text.c). */
void csv_cell_add_marked(struct str text, char sep, struct strbuf *out);
/* The same for any value; nothing for NULL and null. */
void csv_cell_add_json(const json_t *value, char sep, struct strbuf *out);

/* ---- header.c: finds a table's header and the separator of its cells. */

/* ---- in a complete text ---- */

/* Moves to the line with the most `known` names, or else the first, sets the separator,
 * and returns the number of known names. The text must be NUL-terminated. */
size_t
header_find(struct cell_reader *csv, const struct map_str *known, char delimiter);
/* Whether the row at the current position begins with a row name, for which R writes no
 * column name: it then has one cell more than the header, and the first is quoted. */
bool header_omits_row_names(struct cell_reader csv, size_t names);
/* The last cell as a name; spaces around a known one are no part of it. */
struct str header_cell_name(const struct cell_reader *csv, const struct map_str *known);
/* Whether the row has names where others have values: tables that were put below each
 * other have a header each. known_len: the known names of the first header. */
bool header_is_repeated(struct cell_reader csv,
                        const struct map_str *known,
                        size_t known_len);
/* For a header that has no known names: moves from the presumed header to the first row
 * that is as wide as those below it. delimiter: '\0' to try all. */
void header_skip_titles(struct cell_reader *csv, char delimiter);
/* Whether a line above the header, at the current position, is about as wide as it and
 * has at least this many numbers. */
bool header_has_rows_above(struct cell_reader csv, size_t numbers_min);
/* For a header without any other delimiter: whether spaces separate the cells. is_name:
 * the whole line is a known name, so only row names can precede its values. */
bool header_has_spaced_cells(struct cell_reader csv, bool is_name);

/* ---- in a file that is still being written ---- */

/* How the cells of a header and a row correspond. */
enum table_shape {
    SHAPE_EVEN,   /* a name for each cell */
    SHAPE_INDEX,  /* the first cell has no name: it numbers the row, as R writes it */
    SHAPE_COMMAS, /* commas separate cells and stand before fractions: 1,0,75 */
    SHAPE_NR
};

struct table_fit {
    unsigned score; /* 0: it is no header of that row */
    char sep;
    enum table_shape shape;
};

/* The best interpretation of two lines as a header and a row with a number. Whitespace
 * is tried as the separator only with `blanks`, because prose has spaces too. */
struct table_fit table_fit(struct str names, struct str row, bool blanks);

/* ---- json_rows.c: reads a table from JSON Lines, a JSON array, or one of pandas' JSON
 * formats. */

/* Reads objects one after another, each on one line or over several, or an array of
 * them; or one object that holds all rows: {"trials": […]}, {"columns": […], "data":
 * [[…]]}, or pandas' {"lr": {"0": 0.1, …}, …}. Of the table `rows` and `lines` are set;
 * *unit_out says what lines counts: "line", or "item" from 1. ERR_INVALID with the
 * place. The text may be loose (loose_json.h). */
enum err_code json_rows_read(struct str text,
                             struct csv_table *out,
                             const char **unit_out,
                             struct err *err);

/* ---- table_reader.c: reads a delimited table as rows of typed cells. The caller owns
 * the text, and may supply it in parts. */

/* Borrowed for the life of the table. */
struct table_config {
    const struct table_options *options;
    const struct map_str *known; /* names that identify the header; may be empty */
    /* A request body: commas, the header first, and rows that are complete. */
    bool is_request;
};

struct table_reader {
    struct column_context context;
    /* Set `declared`, `validated` and `unused` before table_reader_decide. A column
     * without a name has "". */
    VEC(struct typed_column) columns;
    struct table_cell *cells; /* of the last row, one for each column */
    struct cell_reader csv;   /* where the next row begins */
    size_t row_line;          /* where the last row began */
    size_t header_line;
    /* Private. */
    const struct map_str *known;
    bool has_guessed_title; /* the lines above the header may be part of the table */
    bool has_guessed_spaces;
    bool has_known_names;
    VEC(char *) names;
    struct strbuf row;
    bool blank_lines_are_rows;
};

/* Finds and reads the header of NUL-terminated text. Call table_reader_fini after
 * errors too.
 */
enum err_code table_reader_open(struct table_reader *table,
                                const struct table_config *config,
                                struct str text,
                                struct err *err);
void table_reader_fini(struct table_reader *table);
#define AUTO_TABLE_READER CLEANUP(table_reader_fini)

/* Observes the rows of the text without consuming them, and returns their number.
 * is_cut: more text follows, so the last row may be incomplete. */
size_t table_reader_sample(struct table_reader *table, bool is_cut);
/* Applies --column-type and decides all columns; may be repeated. ERR_USAGE: the option
 * names no column or contradicts a declared type. */
enum err_code table_reader_decide(struct table_reader *table, struct err *err);
/* Appends a line for each guess that the user should see. */
void table_reader_add_warnings(const struct table_reader *table, struct strbuf *out);

/* Reads the next row into `cells`; *found_out is false at the end of the text. Errors
 * do not name the row. If the text is a part and csv.at reaches its end, the result is
 * void: restore csv.at and csv.line, and repeat the call with more text. */
enum err_code
table_reader_next(struct table_reader *table, bool *found_out, struct err *err);

#endif
