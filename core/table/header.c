/* SPDX-License-Identifier: Apache-2.0 */
/* header.c – finds a table's header and separator: by known names, by the shape of the
 * first rows, or from two lines. */
#include "core/table/table.h"

/* ---- one row ---- */

struct row {
    size_t at;
    size_t line;
    size_t cells;
    size_t width; /* up to the last cell that is not empty: spreadsheets pad titles */
    size_t known, numbers, quoted; /* counts of cells */
    bool begins_with_number, begins_with_quote;
    bool ends_with_value;
};

static bool is_known(const struct map_str *known, struct str name)
{
    return known != NULL && str_chr(name, '\0') == name.len && map_str_has(known, name);
}

struct str header_cell_name(const struct cell_reader *csv, const struct map_str *known)
{
    struct str name = cell_text_unmark(strbuf_str(&csv->cell));
    return is_known(known, str_trim(name)) ? str_trim(name) : name;
}

static struct row scan_row(struct cell_reader *csv, const struct map_str *known)
{
    struct row row = { .at = csv->at, .line = csv->line };
    do {
        if (cell_reader_next(csv, NULL) != ERR_OK) {
            break;
        }
        struct str name = header_cell_name(csv, known);
        row.known += is_known(known, name);
        row.numbers += number_is_plain(name);
        row.quoted += csv->quoted;
        if (row.cells++ == 0) {
            row.begins_with_number = row.numbers > 0;
            row.begins_with_quote = csv->quoted;
        }
        row.width = name.len > 0 ? row.cells : row.width;
    } while (!csv->row_ends);
    row.ends_with_value = csv->cell.len > 0 || csv->quoted;
    return row;
}

static struct row peek_row(struct cell_reader csv, const struct map_str *known)
{
    strbuf_init(&csv.cell, csv.text.len);
    struct row row = scan_row(&csv, known);
    strbuf_fini(&csv.cell);
    return row;
}

bool header_omits_row_names(struct cell_reader csv, size_t names)
{
    struct row row = peek_row(csv, NULL);
    return row.begins_with_quote && row.ends_with_value && row.cells == names + 1;
}

bool header_is_repeated(struct cell_reader csv,
                        const struct map_str *known,
                        size_t known_len)
{
    size_t found = peek_row(csv, known).known;
    return found > 1 && found >= known_len;
}

/* ---- by names: the separator that gives the most known ones wins ---- */

/* Rows that may be the header; above it stand titles. */
#define HEADER_ROWS 20

/* Where the header begins, and what separates its cells. */
struct header {
    size_t at;
    size_t line;
    char sep;
    size_t known; /* names that the reader knows */
};

/* Whether two lines begin a table, and are not settings such as `objective,loss` and
 * `trials,20`. A header further down would lose that table's rows. */
static bool begins_table(const struct row *names, const struct row *row)
{
    return names->known > 0 && names->numbers == 0 && row->known == 0
           && row->cells == names->cells
           && (row->begins_with_number || (names->known > 1 && row->numbers > 0));
}

/* The best header with this separator; the first row where none is known. */
static struct header best_header(struct cell_reader *csv, const struct map_str *known)
{
    struct header best = { .at = csv->text.len, .line = csv->line, .sep = csv->sep };
    struct row above = { .cells = 0 };
    for (size_t rows = 0; rows < HEADER_ROWS && csv->at < csv->text.len;) {
        cell_reader_skip_rules(csv);
        struct header here = { csv->at, csv->line, csv->sep, 0 };
        struct row row = scan_row(csv, known);
        if (begins_table(&above, &row)) {
            break;
        }
        above = row;
        here.known = row.known;
        if (row.width > 0) {
            best = rows == 0 || here.known > best.known ? here : best;
            rows++;
        }
    }
    return best;
}

/* How often c is in the first line, outside quotes. */
static size_t count_in_line(struct str text, char c)
{
    size_t count = 0;
    bool quoted = false;
    for (size_t i = 0; i < text.len && (quoted || strchr("\r\n", text.ptr[i]) == NULL);
         i++) {
        /* A quote within a cell, as in 5", opens nothing. */
        bool may_open = i == 0 || strchr(",;\t| \"", text.ptr[i - 1]) != NULL;
        quoted = text.ptr[i] == '"' ? !quoted && may_open : quoted;
        count += text.ptr[i] == c && !quoted ? 1u : 0u;
    }
    return count;
}

/* `sep=;` is how a file tells Excel its separator. */
static char declared_separator(struct cell_reader *csv)
{
    size_t end = csv->text.len > 0 ? strcspn(csv->text.ptr, "\r\n") : 0;
    struct str line = str_sub(csv->text, 0, end);
    size_t quote = line.len > 0 && line.ptr[0] == '"' ? 1 : 0;
    if (!str_starts(str_sub(line, quote, line.len), STR_LIT("sep="))
        || line.len != quote * 2 + 5) {
        return SEP_NONE;
    }
    csv->at = line.len;
    IGNORE_ERR(cell_reader_next(csv, NULL), "the rest of the line is empty");
    return line.ptr[quote + 4];
}

static struct header
find_header(struct cell_reader *csv, const struct map_str *known, char delimiter)
{
    struct header best = { .at = csv->text.len };
    size_t most = 0;
    char declared = declared_separator(csv);
    if (delimiter != SEP_NONE) {
        declared = delimiter;
    }
    size_t begin = csv->at;
    size_t line = csv->line;
    for (size_t i = 0; i < (declared != SEP_NONE ? 1 : SEPARATORS_LEN); i++) {
        csv->at = begin;
        csv->line = line;
        csv->sep = table_separators[i];
        if (declared != SEP_NONE) {
            csv->sep = declared;
        }
        struct header header = best_header(csv, known);
        size_t count =
            count_in_line(str_sub(csv->text, header.at, csv->text.len), csv->sep);
        /* Names and titles contain spaces too, and commas as in "price, net". */
        struct str rest = str_sub(csv->text, header.at, csv->text.len);
        bool wins_tie =
            best.sep == ',' && csv->sep != '|'
            && str_starts(str_sub(rest, str_chr(rest, ','), 2), STR_LIT(", "));
        bool more = csv->sep != SEP_BLANKS
                    && (count > most || (count > 0 && count == most && wins_tie));
        if (i == 0 || header.known > best.known
            || (header.known == best.known && more)) {
            best = header;
            most = count;
        }
    }
    if (most == 0) {
        best.sep = SEP_NONE;
    }
    return best;
}

size_t header_find(struct cell_reader *csv, const struct map_str *known, char delimiter)
{
    struct header header = find_header(csv, known, delimiter);
    csv->at = header.at;
    csv->line = header.line;
    csv->sep = header.sep;
    return header.known;
}

/* ---- by shape: titles have fewer cells than the table below them ---- */

/* Rows that are looked at; most of them belong to the table. */
#define ROWS_MAX 32

/* Scans the first non-empty rows with this separator; returns their number. */
static size_t look_at(struct cell_reader csv, struct row rows[ROWS_MAX])
{
    size_t len = 0;
    strbuf_init(&csv.cell, csv.text.len);
    while (len < ROWS_MAX && csv.at < csv.text.len) {
        struct row row = scan_row(&csv, NULL);
        if (row.width > 0) {
            rows[len++] = row;
        }
    }
    strbuf_fini(&csv.cell);
    return len;
}

/* Cells that at least half of the rows have. */
static size_t width_of(const struct row *rows, size_t len)
{
    size_t width = 0;
    for (size_t i = 0; i < len; i++) {
        size_t as_wide = 0;
        for (size_t j = 0; j < len; j++) {
            as_wide += rows[j].width >= rows[i].width;
        }
        if (2 * as_wide >= len && rows[i].width > width) {
            width = rows[i].width;
        }
    }
    return width;
}

/* R names no column for the numbers of its rows. */
static bool is_header(const struct row *row, size_t width)
{
    return row->width > 1 && row->width + 1 >= width;
}

void header_skip_titles(struct cell_reader *csv, char delimiter)
{
    struct row rows[ROWS_MAX] = { { 0 } };
    struct cell_reader best = *csv;
    size_t widest = 1;
    size_t len = look_at(*csv, rows);
    if (len == 0 || is_header(&rows[0], width_of(rows, len))) {
        return;
    }
    for (size_t i = 0; i < (delimiter != '\0' ? 1 : SEPARATORS_LEN); i++) {
        struct cell_reader here = *csv;
        here.sep = (char)(delimiter != '\0' ? delimiter : table_separators[i]);
        len = here.sep != SEP_BLANKS ? look_at(here, rows) : 0;
        size_t width = width_of(rows, len);
        size_t first = 0;
        while (first < len && !is_header(&rows[first], width)) {
            first++;
        }
        /* Below the name of a single column, 0,5 is a value and not a header. */
        if (width > widest && first < len && rows[first].numbers == 0) {
            widest = width;
            best.sep = here.sep;
            best.at = rows[first].at;
            best.line = rows[first].line;
        }
    }
    csv->sep = best.sep;
    csv->at = best.at;
    csv->line = best.line;
}

bool header_has_rows_above(struct cell_reader csv, size_t numbers_min)
{
    struct row rows[ROWS_MAX] = { { 0 } };
    size_t header_at = csv.at;
    if (header_at == 0 || look_at(csv, rows) == 0) {
        return false;
    }
    size_t width = rows[0].width;
    csv.at = 0;
    csv.text.len = header_at;
    size_t len = look_at(csv, rows);
    for (size_t i = 0; i < len; i++) {
        bool wide = rows[i].numbers > 0 ? rows[i].width + 1 >= width
                                        : rows[i].width == width && width > 1;
        if (wide && rows[i].numbers >= numbers_min) {
            return true;
        }
    }
    return false;
}

bool header_has_spaced_cells(struct cell_reader csv, bool is_name)
{
    struct row rows[ROWS_MAX] = { { 0 } };
    csv.sep = SEP_BLANKS;
    size_t len = look_at(csv, rows);
    size_t names = rows[0].width;
    if (len < 2 || (is_name && names > 1)) {
        return false;
    }
    /* R quotes the names, and pandas leaves a space above its index. */
    bool quoted = rows[0].quoted == names;
    bool row_names = quoted ? rows[1].quoted > 0 : csv.text.ptr[csv.at] == ' ';
    size_t width = names + (row_names && rows[1].width == names + 1);
    size_t fitting = 0;
    for (size_t i = 1; i < len; i++) {
        if (rows[i].width > width) {
            return false;
        }
        fitting += rows[i].width == width && (quoted || rows[i].numbers > 0);
    }
    return width > 1 && 2 * fitting >= len - 1;
}

/* ---- from two lines: a row is as wide as its header, with numbers below names ---- */

/* Of the ways that fit, the one that explains more wins. */
enum {
    SCORE_EVEN = 4000,
    SCORE_INDEX = 3000,
    SCORE_COMMAS = 2000,
    SCORE_ONE = 1000,
    SCORE_SEPARATOR = 500, /* columns beyond are not counted */
};

/* What two lines have in common under one separator. */
struct sides {
    size_t names; /* without empty ones at the end */
    size_t cells; /* likewise … */
    size_t all;   /* … and with them */
    size_t named; /* numbers under a text */
    size_t after; /* the same if the row's first cell has no name */
    bool quoted;  /* the row's first cell is quoted */
};

/* The next cell of a row; *count is how many there are up to it, *full up to the last
 * that is not empty. */
static enum cell_kind next_kind(struct cell_reader *cells, size_t *count, size_t *full)
{
    char decimal = '\0';
    double value = 0;
    if (cells->row_ends || cell_reader_next(cells, NULL) != ERR_OK) {
        cells->row_ends = true;
        return CELL_EMPTY;
    }
    *count += 1;
    *full = str_trim(strbuf_str(&cells->cell)).len > 0 ? *count : *full;
    return cell_parse(strbuf_str(&cells->cell), &decimal, &value);
}

static bool is_number(enum cell_kind is)
{
    return is == CELL_NUMBER || is == CELL_AMBIGUOUS;
}

static struct sides compare(struct str names, struct str row, char sep)
{
    struct cell_reader above = { .text = names, .line = 1, .sep = sep };
    struct cell_reader below = { .text = row, .line = 1, .sep = sep };
    struct sides sides = {};
    enum cell_kind before = CELL_EMPTY; /* in the row above, one to the left */
    size_t above_all = 0;
    strbuf_init(&above.cell, LINE_BYTES_MAX);
    strbuf_init(&below.cell, LINE_BYTES_MAX);
    while (!above.row_ends || !below.row_ends) {
        enum cell_kind name = next_kind(&above, &above_all, &sides.names);
        enum cell_kind cell = next_kind(&below, &sides.all, &sides.cells);
        sides.quoted = sides.all == 1 ? below.quoted : sides.quoted;
        sides.named += name == CELL_TEXT && is_number(cell);
        sides.after += before == CELL_TEXT && is_number(cell);
        before = name;
    }
    strbuf_fini(&above.cell);
    strbuf_fini(&below.cell);
    return sides;
}

/* How well the sides go together, without what tells equals apart. */
static unsigned score_of(const struct sides *sides, char sep, enum table_shape *shape)
{
    size_t names = sides->names;
    if (sep == SEP_NONE) {
        return sides->named > 0 ? SCORE_ONE : 0;
    }
    if (names > 1 && names >= sides->cells && sides->named > 0) {
        bool cut_short = names > sides->all;
        return !cut_short ? SCORE_EVEN : sides->cells > 1 ? SCORE_ONE : 0;
    }
    if (names + 1 == sides->cells && (sides->quoted || sep == SEP_BLANKS)) {
        *shape = SHAPE_INDEX;
        return sides->after > 0 ? SCORE_INDEX : 0;
    }
    *shape = SHAPE_COMMAS;
    return names > 1 && sides->cells > names && sep == ',' && sides->named > 0
               ? SCORE_COMMAS
               : 0;
}

static struct table_fit fit_of(const struct sides *sides, char sep)
{
    struct table_fit fit = { .sep = sep };
    fit.score = score_of(sides, sep, &fit.shape);
    if (sep == SEP_BLANKS && 2 * (sides->named + sides->after) < sides->cells) {
        fit.score = 0; /* two sentences */
    }
    if (fit.score > 0) {
        fit.score += sides->names < SCORE_SEPARATOR ? (unsigned)sides->names
                                                    : SCORE_SEPARATOR - 1;
        /* Prefer an explicit separator, since it may be padded with spaces. */
        fit.score += sep != SEP_BLANKS ? SCORE_SEPARATOR : 0;
    }
    return fit;
}

/* Whether it is worth a closer look: most lines are no table. */
static bool may_separate(struct str names, struct str row, char sep, bool blanks)
{
    bool found = str_chr(row, sep) < row.len;
    if (sep == SEP_NONE || sep == SEP_BLANKS) {
        return blanks;
    }
    return found && (str_chr(names, sep) < names.len || row.ptr[0] == '"');
}

struct table_fit table_fit(struct str names, struct str row, bool blanks)
{
    struct table_fit best = {};
    for (size_t i = 0; i <= SEPARATORS_LEN; i++) {
        char sep = SEP_NONE;
        if (i < SEPARATORS_LEN) {
            sep = table_separators[i];
        }
        if (!may_separate(names, row, sep, blanks)) {
            continue;
        }
        struct sides sides = compare(names, row, sep);
        struct table_fit fit = fit_of(&sides, sep);
        if (fit.score > best.score) {
            best = fit;
        }
    }
    return best;
}
