/* SPDX-License-Identifier: Apache-2.0 */
/* columns.c – finds pairs in printed tables, such as R's data frames or a detector's
 * results by class: a header line with rows of numbers below it. Pure.
 *
 * A line above numbers is usually prose, so a table is accepted only if one of its
 * columns is a step or a metric of the sweep file. */
#include "agent/metrics/tokenize/columns.h"

#include <string.h>

#include "agent/metrics/state/wanted.h"
#include "agent/metrics/tokenize/number.h"
#include "base/ascii.h"
#include "base/text.h"

/* Longer lines are no headers. */
#define HEADER_BYTES_MAX 1000u
#define COLUMNS_MAX      64u
/* Rows of an aligned table differ in length by at most this. */
#define WIDTH_SLACK 2u

struct cells {
    struct str at[COLUMNS_MAX];
    size_t len;
};

/* ---- cells ---- */

/* Bytes of a vertical bar at `at`, also a box-drawing one; else 0. */
static size_t bar_len(struct str line, size_t at)
{
    char c = str_at(line, at);
    if (c != '\xe2') {
        return c == '|' ? 1 : 0;
    }
    char last = str_at(line, at + 2);
    return str_at(line, at + 1) == '\x94' && (last == '\x82' || last == '\x83') ? 3 : 0;
}

/* Whether a cell ends here: at a bar, a tab, or so many blanks. */
static bool is_gap(struct str line, size_t at, size_t blanks)
{
    if (line.ptr[at] == '\t' || bar_len(line, at) > 0) {
        return true;
    }
    for (size_t i = 0; i < blanks; i++) {
        if (at + i < line.len && !ascii_is_blank(line.ptr[at + i])) {
            return i > 0 && bar_len(line, at + i) > 0;
        }
    }
    return true;
}

static size_t skip_gap(struct str line, size_t at)
{
    while (at < line.len && (ascii_is_blank(line.ptr[at]) || bar_len(line, at) > 0)) {
        at += ascii_is_blank(line.ptr[at]) ? 1 : bar_len(line, at);
    }
    return at;
}

static void split(struct str line, size_t blanks, struct cells *out)
{
    out->len = 0;
    for (size_t at = 0; at < line.len && out->len < COLUMNS_MAX;) {
        size_t begin = at = skip_gap(line, at);
        while (at < line.len && !is_gap(line, at, blanks)) {
            at++;
        }
        if (at > begin) {
            out->at[out->len++] = str_sub(line, begin, at - begin);
        }
    }
}

/* A header or row may be the title of a progress bar: "mAP50-95): 100%|███| 4/4". */
static struct str without_bar(struct str line)
{
    size_t percent = str_find(line, STR_LIT(": 100%"));
    size_t end = percent + strlen(": 100%");
    bool is_bar = str_at(line, end) == '|' || str_at(line, end + 1) == '\xe2';
    return is_bar ? str_sub(line, 0, percent) : line;
}

static bool starts_number(char c)
{
    return ascii_is_digit(c) || c == '+' || c == '-' || c == '.';
}

static bool read_cell(struct metric_names *names, struct str cell, double *out)
{
    struct number number = { 0 };
    if (metric_number(cell, &names->decimal, &number) != NUMBER_READ) {
        return false;
    }
    *out = number.value;
    return number.len == cell.len || str_eq_c(str_sub(cell, number.len, cell.len), "%");
}

/* ---- headers ---- */

/* "Box(P   R   mAP50)" groups the columns P, R and mAP50. */
static struct str without_group(struct str column)
{
    size_t open = str_chr(column, '(');
    size_t close = str_chr(column, ')');
    if (open + 1 < column.len && close == column.len) {
        return str_sub(column, open + 1, column.len);
    }
    bool closes = open == column.len && close > 0 && close + 1 == column.len;
    return closes ? str_sub(column, 0, close) : column;
}

/* The header's cells, if there are from `least` to `most`. Names of several words are
 * two blanks apart. */
static bool names_of(struct str header, size_t least, size_t most, struct cells *names)
{
    for (size_t blanks = 2; blanks > 0; blanks--) {
        split(header, blanks, names);
        if (names->len > 0 && names->len >= least && names->len <= most) {
            return true;
        }
    }
    return false;
}

/* The names above a right-aligned row that leaves cells empty. */
static bool names_above(struct str header,
                        struct str row,
                        const struct cells *cells,
                        struct cells *names)
{
    size_t len = 0;
    split(header, 2, names);
    for (size_t i = 0; i < names->len && len < cells->len; i++) {
        struct str name = names->at[i];
        struct str cell = cells->at[len];
        if (name.ptr + name.len - header.ptr == cell.ptr + cell.len - row.ptr) {
            names->at[len++] = name;
        }
    }
    names->len = len;
    return len == cells->len && len > 1;
}

static bool has_step(const struct cells *columns)
{
    for (size_t i = 0; i < columns->len; i++) {
        if (metric_step_rank(columns->at[i]) < STEP_NONE) {
            return true;
        }
    }
    return false;
}

static bool has_wanted(const struct metric_names *names, const struct cells *columns)
{
    for (size_t i = 0; i < columns->len; i++) {
        struct metric_pair pair = { .name = without_group(columns->at[i]) };
        if (metric_is_wanted(names, &pair)) {
            return true;
        }
    }
    return false;
}

/* "Saving the model at epoch 3" may have as many words as a row has cells. */
static bool is_prose(struct str header)
{
    struct str word;
    for (size_t at = 0; next_word(header, &at, &word);) {
        if (word_kind_of(word) == WORD_FILLER && at + 1 < header.len
            && header.ptr[at] == ' ' && header.ptr[at + 1] != ' ') {
            return true;
        }
    }
    return false;
}

/* ---- rows ---- */

/* The last cells, one for each column. */
static void take_cells(struct line_scan *scan,
                       const struct cells *columns,
                       const struct cells *cells)
{
    size_t skipped = cells->len - columns->len;
    for (size_t i = 0; i < columns->len; i++) {
        struct metric_pair pair = { .name = without_group(columns->at[i]) };
        struct str cell = cells->at[i + skipped];
        if (metric_step_rank(pair.name) < STEP_NONE) {
            cell.len = str_chr(cell, '/'); /* "3/100" */
        }
        if (read_cell(scan->names, cell, &pair.value)
            && ascii_starts_name(pair.name.ptr[0])) {
            vec_push(&scan->names->pairs, pair);
        }
    }
}

/* A row that starts with a number, which may be an index without a name. */
static bool take_row(struct line_scan *scan,
                     struct str header,
                     struct str row,
                     const struct cells *cells)
{
    struct metric_names *names = scan->names;
    struct cells columns;
    if (!names_of(header, cells->len - 1, cells->len, &columns)
        && (names->legacy || !names_above(header, row, cells, &columns))) {
        return false;
    }
    bool stepped = has_step(&columns);
    if (!stepped && !has_wanted(names, &columns)) {
        return false;
    }
    take_cells(scan, &columns, cells);
    struct printed_table *table = &names->table;
    if (!names->legacy && read_cell(names, cells->at[0], &table->first_cell)) {
        table->stepped = stepped;
        table->width = row.len;
        if (header.ptr != table->header.ptr) {
            strbuf_reset(&table->header);
            strbuf_add_str(&table->header, header);
        }
    }
    return true;
}

/* Programs print messages between the rows of a table of epochs. */
static bool
continues_table(struct line_scan *scan, struct str row, const struct cells *cells)
{
    struct printed_table *table = &scan->names->table;
    double first = 0;
    return table->header.len > 0 && row.len + WIDTH_SLACK >= table->width
           && row.len <= table->width + WIDTH_SLACK
           && read_cell(scan->names, cells->at[0], &first) && first > table->first_cell
           && take_row(scan, strbuf_str(&table->header), row, cells);
}

static bool take_numbered_row(struct line_scan *scan, struct str row)
{
    struct str header = without_bar(strbuf_str(&scan->names->header));
    struct cells cells;
    split(row, 1, &cells);
    if (cells.len == 0) {
        return false;
    }
    if (scan->names->table.header.len > 0 && is_prose(header)) {
        return continues_table(scan, row, &cells)
               || take_row(scan, header, row, &cells);
    }
    return take_row(scan, header, row, &cells) || continues_table(scan, row, &cells);
}

/* Names the row's pairs "LABEL COLUMN". Only metrics of the sweep file are kept,
 * because a row for each class would use up the attempt's names. */
static void label_pairs(struct metric_names *names, struct str label)
{
    size_t len = 0;
    for (size_t i = 0; i < names->pairs.len; i++) {
        struct metric_pair pair = names->pairs.ptr[i];
        pair.owned = mem_printf("%.*s %.*s", STR_ARG(label), STR_ARG(pair.name));
        pair.before = str_from_n(pair.owned, label.len + 1);
        pair.name.ptr = pair.owned + label.len + 1;
        pair.in_row = true;
        if (metric_is_wanted(names, &pair)) {
            names->pairs.ptr[len++] = pair;
        } else {
            mem_free(pair.owned);
        }
    }
    names->pairs.len = len;
}

/* "all  300  850  0.71", "traffic light  300  14  0.5" */
static bool take_labelled_row(struct line_scan *scan, struct str row)
{
    struct metric_names *names = scan->names;
    struct cells cells;
    struct cells columns;
    size_t labels = 0;
    double value = 0;
    split(row, 1, &cells);
    for (size_t i = 0; i < cells.len; i++) {
        labels = read_cell(names, cells.at[i], &value) ? labels : i + 1;
    }
    size_t numbers = cells.len - labels;
    if (labels == 0 || numbers == 0
        || !names_of(without_bar(strbuf_str(&names->header)), numbers, numbers + 1,
                     &columns)) {
        return false;
    }
    memmove(columns.at, columns.at + columns.len - numbers,
            numbers * sizeof columns.at[0]);
    columns.len = numbers;
    struct str last = cells.at[labels - 1];
    struct str label = { cells.at[0].ptr,
                         (size_t)(last.ptr + last.len - cells.at[0].ptr) };
    take_cells(scan, &columns, &cells);
    bool is_total = str_eq_nocase_c(label, "all") || str_eq_nocase_c(label, "total")
                    || str_eq_nocase_c(label, "overall");
    if (!is_total || !has_wanted(names, &columns)) {
        label_pairs(names, label);
    }
    return numbers > 1 || names->pairs.len > 0;
}

/* Whether the text ends with a number that is set off as a cell. Prose must fail fast.
 */
static bool ends_with_cell(struct str text)
{
    size_t at = text.len;
    if (text.ptr[at - 1] == '|' || (at > 3 && bar_len(text, at - 3) == 3)) {
        return true;
    }
    while (at > 0 && (starts_number(text.ptr[at - 1]) || text.ptr[at - 1] == '%')) {
        at--;
    }
    return at < text.len && at > 1 && ascii_is_blank(text.ptr[at - 1])
           && (text.ptr[at - 1] == '\t' || text.ptr[at - 2] == ' '
               || ascii_is_digit(text.ptr[at - 2]));
}

/* "|:---:|:---:|", "+-----+" */
static bool is_rule(struct str text)
{
    for (size_t i = 0; i < text.len; i++) {
        if (ascii_is_alnum(text.ptr[i]) || (unsigned char)text.ptr[i] > 0xe2) {
            return false;
        }
    }
    return text.len > 0;
}

void tokenize_columns(struct line_scan *scan, struct str line)
{
    struct metric_names *names = scan->names;
    struct str text = str_trim(line);
    size_t first = names->legacy ? 0 : skip_gap(text, 0);
    if (text.len == 0 || is_rule(text)) {
        return;
    }
    if (starts_number(str_at(text, first))) {
        if ((names->header.len > 0 || names->table.header.len > 0)
            && !take_numbered_row(scan, names->legacy ? line : without_bar(line))) {
            strbuf_reset(&names->header);
        }
        return;
    }
    if (names->wanted.len > 0 && names->header.len > 0 && names->pairs.len == 0
        && !names->legacy && ends_with_cell(text) && take_labelled_row(scan, line)) {
        return;
    }
    strbuf_reset(&names->header);
    strbuf_add(&names->header, line.ptr, line.len < HEADER_BYTES_MAX ? line.len : 0);
}

void tokenize_blank_line(struct metric_names *names)
{
    strbuf_reset(&names->header);
    if (!names->table.stepped) {
        strbuf_reset(&names->table.header);
    }
}
