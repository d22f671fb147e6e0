/* SPDX-License-Identifier: Apache-2.0 */
/* columns.c – finds pairs in printed tables, such as R's data frames or a detector's
 * results by class: a header line with rows of numbers below it. Pure.
 *
 * A line above numbers is usually prose, so a table is accepted only if one of its
 * columns is a step or a metric of the sweep file. */
#include "metrics/tokenize/tokenize.h"

#include "base/ascii.h"
#include "base/minmax.h"

/* Longer lines are no headers. */
#define HEADER_BYTES_MAX 1000u
#define COLUMNS_MAX      64u
/* Rows of an aligned table differ in length by at most this. */
#define WIDTH_SLACK 2u
/* A cell may be this far from the name of its column. */
#define OFFSET_MAX 2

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

/* Whether a cell ends here: at a bar, a tab, or a run of `blanks` spaces. */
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

/* The cells between bars, also empty ones. */
static void split_at_bars(struct str line, struct cells *out)
{
    size_t begin = 0;
    out->len = 0;
    for (size_t at = 0; at <= line.len && out->len < COLUMNS_MAX; at++) {
        if (at == line.len || bar_len(line, at) > 0) {
            out->at[out->len++] = str_trim(str_sub(line, begin, at - begin));
            begin = at + bar_len(line, at);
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
    struct number number = {};
    while (str_at(cell, 0) == '*') { /* marks the best value */
        cell = str_sub(cell, 1, cell.len);
    }
    while (cell.len > 0 && cell.ptr[cell.len - 1] == '*') {
        cell.len--;
    }
    if (metric_number(cell, &names->decimal, &number) != NUMBER_READ) {
        return false;
    }
    *out = number.value;
    return number.len == cell.len || str_eq_c(str_sub(cell, number.len, cell.len), "%");
}

static bool is_number(struct metric_names *names, struct str cell)
{
    double value = 0;
    return read_cell(names, cell, &value);
}

static size_t count_numbers(struct metric_names *names, const struct cells *cells)
{
    size_t count = 0;
    for (size_t i = 0; i < cells->len; i++) {
        count += is_number(names, cells->at[i]) ? 1u : 0u;
    }
    return count;
}

/* "|:---:|:---:|", "+-----+", or a mark such as "*" */
static bool is_rule(struct str text)
{
    for (size_t i = 0; i < text.len; i++) {
        if (ascii_is_alnum(text.ptr[i]) || (unsigned char)text.ptr[i] > 0xe2) {
            return false;
        }
    }
    return text.len > 0;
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

/* ---- which cell belongs to which column ---- */

/* A row that starts with a number, and a line that may be its header. */
struct row {
    struct str header, text;
    struct cells columns;
    struct cells cells; /* the last ones are those of the columns; some may be empty */
};

/* Blanks between a cell and a name, as if on one line; negative if they overlap. */
static ptrdiff_t offset_of(const struct row *row, struct str cell, struct str name)
{
    ptrdiff_t shift = (cell.ptr - row->text.ptr) - (name.ptr - row->header.ptr);
    ptrdiff_t right = shift - (ptrdiff_t)name.len;
    ptrdiff_t left = -shift - (ptrdiff_t)cell.len;
    return MAX_OF(right, left);
}

/* Gives each column the number below its name, whatever else the row has or lacks.
 * False: the table is not aligned. */
static bool match_by_position(struct metric_names *names, struct row *row)
{
    const struct str *columns = row->columns.at;
    struct cells placed = { .len = row->columns.len };
    size_t column = 0;
    size_t count = 0;
    for (size_t i = 0; i < row->cells.len; i++) {
        struct str cell = row->cells.at[i];
        if (i > 0 && !is_number(names, cell)) {
            continue;
        }
        while (column + 1 < placed.len
               && offset_of(row, cell, columns[column + 1])
                      < offset_of(row, cell, columns[column])) {
            column++;
        }
        bool spans_two = (column > 0 && offset_of(row, cell, columns[column - 1]) < 0)
                         || (column + 1 < placed.len
                             && offset_of(row, cell, columns[column + 1]) < 0);
        if (placed.at[column].len > 0 || spans_two
            || offset_of(row, cell, columns[column]) > OFFSET_MAX) {
            return false;
        }
        placed.at[column] = cell;
        count++;
    }
    if (count > 1) {
        row->cells = placed;
    }
    return count > 1;
}

/* Header and row have the same bars, so a cell may be empty or have several words. */
static bool match_bars(struct metric_names *names, struct row *row)
{
    struct cells columns;
    struct cells cells;
    split_at_bars(row->text, &cells);
    if (cells.len < 2) {
        return false;
    }
    split_at_bars(row->header, &columns);
    if (cells.len != columns.len
        || count_numbers(names, &cells) != count_numbers(names, &row->cells)) {
        return false;
    }
    row->columns.len = row->cells.len = 0;
    for (size_t i = 0; i < columns.len; i++) {
        if (columns.at[i].len > 0) {
            row->columns.at[row->columns.len++] = columns.at[i];
            row->cells.at[row->cells.len++] = cells.at[i];
        }
    }
    return true;
}

static bool match_columns(struct metric_names *names, struct row *row)
{
    struct cells *cells = &row->cells;
    size_t len = row->columns.len;
    struct cells phrases; /* "No log", "1m 2s" */
    split(row->text, 2, &phrases);
    bool has_phrases = phrases.len > 1 && phrases.len < cells->len
                       && count_numbers(names, &phrases) == count_numbers(names, cells);
    if (has_phrases && phrases.len == len) {
        *cells = phrases;
        return true;
    }
    if (((has_phrases || len != cells->len) && match_by_position(names, row))
        || len == cells->len) {
        return true;
    }
    if (len + 1 != cells->len) {
        return false;
    }
    /* The extra cell is an index without a name, or a mark at the end. */
    bool counts_first = metric_step_rank(row->columns.at[0]) < STEP_NONE;
    struct str last = cells->at[len];
    cells->len -=
        is_rule(last)
                || (counts_first && !looks_numeric(last) && row->header.ptr[0] != ' ')
            ? 1u
            : 0u;
    return true;
}

/* Names of several words are two blanks apart. */
static bool match_row(struct metric_names *names, struct row *row, bool by_position)
{
    split(row->text, 1, &row->cells);
    if (match_bars(names, row)) {
        return row->columns.len > 0;
    }
    for (size_t blanks = 2; blanks > 0; blanks--) {
        split(row->header, blanks, &row->columns);
        if (row->columns.len > 0
            && (by_position ? match_by_position(names, row)
                            : match_columns(names, row))) {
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
        if (cell.len == 0 || !ascii_starts_name(pair.name.ptr[0])) {
            continue;
        }
        if (metric_step_rank(pair.name) < STEP_NONE) {
            cell.len = str_chr(cell, '/'); /* "3/100" */
        }
        if (read_cell(scan->names, cell, &pair.value)) {
            vec_push(&scan->names->pairs, pair);
        } else if (looks_numeric(cell)) {
            push_unreadable(scan, pair);
        }
    }
}

static bool
take_row(struct line_scan *scan, struct str header, struct str text, bool by_position)
{
    struct metric_names *names = scan->names;
    struct row row;
    row.header = header;
    row.text = text;
    if (!match_row(names, &row, by_position)) {
        return false;
    }
    bool stepped = has_step(&row.columns);
    if (!stepped && !has_wanted(names, &row.columns)) {
        return false;
    }
    take_cells(scan, &row.columns, &row.cells);
    struct printed_table *table = &names->table;
    if (row.cells.at[0].len > 0
        && read_cell(names, row.cells.at[0], &table->first_cell)) {
        table->stepped = stepped;
        table->width = text.len;
        if (header.ptr != table->header.ptr) {
            strbuf_reset(&table->header);
            strbuf_add_str(&table->header, header);
        }
    }
    return true;
}

/* A row that seems to be the table's next one, but does not fit its columns. */
static void skip_row(struct line_scan *scan, const struct cells *cells)
{
    struct cells columns;
    split(strbuf_str(&scan->names->table.header), 2, &columns);
    if (!has_wanted(scan->names, &columns)) {
        split(strbuf_str(&scan->names->table.header), 1, &columns);
    }
    size_t numbers = count_numbers(scan->names, cells);
    if (numbers < 2 || 2 * numbers < cells->len || 2 * numbers < columns.len) {
        return;
    }
    for (size_t i = 0; i < columns.len; i++) {
        push_unreadable(scan,
                        (struct metric_pair){ .name = without_group(columns.at[i]) });
    }
}

/* Whether the row's first cell continues that of the table's last row. */
static bool is_next_row(struct metric_names *names, struct str row, struct cells *cells)
{
    double first = 0;
    if (names->table.header.len == 0) {
        return false;
    }
    split(row, 1, cells);
    return cells->len > 0 && read_cell(names, cells->at[0], &first)
           && first > names->table.first_cell;
}

/* Programs print messages between the rows of a table of epochs. */
static bool continues_table(struct line_scan *scan, struct str row)
{
    struct printed_table *table = &scan->names->table;
    bool same_width =
        row.len + WIDTH_SLACK >= table->width && row.len <= table->width + WIDTH_SLACK;
    return take_row(scan, strbuf_str(&table->header), row, !same_width);
}

static bool take_numbered_row(struct line_scan *scan, struct str row)
{
    struct str header = without_bar(strbuf_str(&scan->names->header));
    struct cells cells;
    bool is_next = is_next_row(scan->names, row, &cells);
    bool table_first = is_next && is_prose(header);
    if ((table_first && continues_table(scan, row))
        || (header.len > 0 && take_row(scan, header, row, false))
        || (is_next && !table_first && continues_table(scan, row))) {
        return true;
    }
    if (is_next) {
        skip_row(scan, &cells);
    }
    return false;
}

/* Names the row's pairs "LABEL COLUMN". Only metrics of the sweep file are kept,
 * because a row for each class would use up the attempt's names. */
static void label_pairs(struct metric_names *names, struct str label)
{
    size_t len = 0;
    for (size_t i = 0; i < names->pairs.len; i++) {
        struct metric_pair pair = names->pairs.ptr[i];
        /* Not printf, which would stop at a NUL in binary output. */
        pair.owned = mem_alloc(label.len + pair.name.len + 2);
        memcpy(pair.owned, label.ptr, label.len);
        pair.owned[label.len] = ' ';
        memcpy(pair.owned + label.len + 1, pair.name.ptr, pair.name.len);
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

void tokenize_columns(struct line_scan *scan, struct str line)
{
    struct metric_names *names = scan->names;
    struct str text = str_trim(line);
    size_t first = skip_gap(text, 0);
    if (text.len == 0 || is_rule(text)) {
        return;
    }
    if (starts_number(str_at(text, first))) {
        if ((names->header.len > 0 || names->table.header.len > 0)
            && !take_numbered_row(scan, without_bar(line))) {
            strbuf_reset(&names->header);
        }
        return;
    }
    if (names->wanted.len > 0 && names->header.len > 0 && names->pairs.len == 0
        && ends_with_cell(text) && take_labelled_row(scan, line)) {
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
