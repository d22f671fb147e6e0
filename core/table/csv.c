/* SPDX-License-Identifier: Apache-2.0 */
/* csv.c – finds the header and the separator of a table, and reads its rows.
 *
 * Each separator is tried, and the one that splits the header into the most known
 * column names wins. */
#include "core/table/csv.h"

#include <string.h>

#include "base/mem.h"
#include "base/str.h"
#include "base/strbuf.h"
#include "core/table/cell_reader.h"
#include "core/table/cell_text.h"
#include "core/table/number.h"
#include "core/table/titles.h"

/* Rows that may be the header; above it stand titles. */
#define HEADER_ROWS 20

/* Where the header begins, and what separates its cells. */
struct header {
    size_t at;
    size_t line;
    char sep;
    size_t known; /* names that the reader knows */
};

struct scanned_row {
    bool any; /* a cell is not empty */
    size_t cells;
    size_t known;
    size_t numbers;
    bool begins_with_number;
};

static enum err_code next_cell(struct cell_reader *csv, struct err *err)
{
    size_t line = csv->line;
    enum err_code code = cell_reader_next(csv, err);
    return code == ERR_OK && csv->stray_quote
               ? err_set(err, ERR_INVALID, "line %zu: " STRAY_QUOTE_ERROR, line)
               : code;
}

/* The last cell without the mark of text. */
static struct str cell_text(const struct cell_reader *csv)
{
    return cell_text_unmark(strbuf_str(&csv->cell));
}

static json_t *string_of(struct str text)
{
    json_t *string = json_stringn(text.len > 0 ? text.ptr : "", text.len);
    ASSERT(string != NULL); /* the text is UTF-8 */
    return string;
}

/* ---- the header ---- */

static bool is_known(const struct map_str *known, struct str name)
{
    return known != NULL && str_chr(name, '\0') == name.len && map_str_has(known, name);
}

/* The last cell as a name; spaces around a known one are no part of it. */
static struct str cell_name(const struct cell_reader *csv, const struct map_str *known)
{
    struct str name = cell_text(csv);
    return is_known(known, str_trim(name)) ? str_trim(name) : name;
}

static struct scanned_row scan_row(struct cell_reader *csv, const struct map_str *known)
{
    struct scanned_row row = { .any = false };
    do {
        if (cell_reader_next(csv, NULL) != ERR_OK) {
            break;
        }
        struct str name = cell_name(csv, known);
        row.any = row.any || name.len > 0;
        row.known += is_known(known, name) ? 1u : 0u;
        row.numbers += number_is_plain(name);
        row.begins_with_number =
            row.cells++ == 0 ? row.numbers > 0 : row.begins_with_number;
    } while (!csv->row_ends);
    return row;
}

/* Whether two lines begin a table, and are not settings such as `objective,loss` and
 * `trials,20`. A header further down would lose that table's rows. */
static bool begins_table(const struct scanned_row *names, const struct scanned_row *row)
{
    return names->known > 0 && names->numbers == 0 && row->known == 0
           && row->cells == names->cells
           && (row->begins_with_number || (names->known > 1 && row->numbers > 0));
}

/* The best header with this separator; the first row where none is known. */
static struct header best_header(struct cell_reader *csv, const struct map_str *known)
{
    struct header best = { .at = csv->text.len, .line = csv->line, .sep = csv->sep };
    struct scanned_row above = { .any = false };
    for (size_t rows = 0; rows < HEADER_ROWS && csv->at < csv->text.len;) {
        cell_reader_skip_rules(csv);
        struct header here = { csv->at, csv->line, csv->sep, 0 };
        struct scanned_row row = scan_row(csv, known);
        if (begins_table(&above, &row)) {
            break;
        }
        above = row;
        here.known = row.known;
        if (row.any) {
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

size_t
csv_find_header(struct cell_reader *csv, const struct map_str *known, char delimiter)
{
    struct header header = find_header(csv, known, delimiter);
    csv->at = header.at;
    csv->line = header.line;
    csv->sep = header.sep;
    return header.known;
}

/* ---- rows ---- */

static enum err_code read_header(struct cell_reader *csv,
                                 const struct map_str *known,
                                 json_t *names,
                                 struct err *err)
{
    struct map_str seen = { 0 };
    enum err_code code = ERR_OK;
    size_t line = csv->line;
    do {
        code = next_cell(csv, err);
        struct str name = cell_name(csv, known);
        bool twice = code == ERR_OK && name.len > 0 && map_str_has(&seen, name);
        if (twice && (known == NULL || is_known(known, name))) {
            code = err_set(err, ERR_INVALID, "line %zu: duplicate column '%.*s'", line,
                           STR_ARG(name));
        }
        if (code == ERR_OK) {
            map_str_set(&seen, name, NULL);
            json_push(names, string_of(twice ? STR_LIT("") : name));
        }
    } while (code == ERR_OK && !csv->row_ends);
    map_str_fini(&seen);
    return code;
}

static enum err_code
read_row(struct cell_reader *csv, const json_t *names, json_t *row, struct err *err)
{
    size_t line = csv->line;
    size_t column = 0;
    do {
        enum err_code code = next_cell(csv, err);
        if (code != ERR_OK) {
            return code;
        }
        const char *name = json_string_value(json_array_get(names, column++));
        if (csv->cell.len == 0) {
            continue;
        }
        if (name == NULL) {
            return err_set(err, ERR_INVALID,
                           "line %zu: more cells than columns, starting at '%.40s' "
                           "(quote cells that contain '%c')",
                           line, strbuf_cstr(&csv->cell), csv->sep);
        }
        if (name[0] != '\0') {
            json_put(row, name, string_of(cell_text(csv)));
        }
    } while (!csv->row_ends);
    if (csv->sep == SEP_BLANKS && column < json_array_size(names)
        && json_object_size(row) > 0) {
        return err_set(err, ERR_INVALID, "line %zu: " SHORT_ROW_ERROR, line);
    }
    return ERR_OK;
}

bool csv_has_row_names(struct cell_reader csv, size_t names)
{
    size_t cells = 0;
    bool quoted = false;
    strbuf_init(&csv.cell, csv.text.len);
    do {
        if (cell_reader_next(&csv, NULL) != ERR_OK) {
            break;
        }
        quoted = cells++ == 0 ? csv.quoted : quoted;
    } while (!csv.row_ends);
    bool found = quoted && (csv.cell.len > 0 || csv.quoted) && cells == names + 1;
    strbuf_fini(&csv.cell);
    return found;
}

/* Replaces *names_out. Unnamed and duplicate columns get "". */
static enum err_code read_names(struct cell_reader *csv,
                                const struct map_str *known,
                                json_t **names_out,
                                struct err *err)
{
    AUTO_JSON json_t *names = json_array();
    enum err_code code = read_header(csv, known, names, err);
    if (code == ERR_OK) {
        if (csv_has_row_names(*csv, json_array_size(names))) {
            IGNORE_ERR(json_array_insert_new(names, 0, json_string("")),
                       "fails only without memory");
        }
        json_decref(*names_out);
        *names_out = mem_take(&names);
    }
    return code;
}

/* Whether the row has names where others have values: tables that were put below each
 * other have a header each. */
static bool is_repeated_header(struct cell_reader csv,
                               const struct map_str *known,
                               size_t known_len)
{
    strbuf_init(&csv.cell, JSON_BYTES_MAX);
    size_t found = scan_row(&csv, known).known;
    strbuf_fini(&csv.cell);
    return found > 1 && found >= known_len;
}

static enum err_code read_table(struct cell_reader *csv,
                                const struct map_str *known,
                                struct csv_table *table,
                                struct err *err)
{
    size_t found = csv_find_header(csv, known, csv->sep);
    if (csv->at >= csv->text.len) {
        return err_set(err, ERR_INVALID,
                       "line 1: missing header row with column names");
    }
    if (titles_look_like_rows(*csv, 2)) {
        return err_set(err, ERR_INVALID,
                       "line %zu is the header, but there are rows above it: move it "
                       "to the top, or remove them",
                       csv->line);
    }
    enum err_code code = read_names(csv, known, &table->names, err);
    while (code == ERR_OK && csv->at < csv->text.len) {
        cell_reader_skip_rules(csv);
        if (is_repeated_header(*csv, known, found)) {
            code = read_names(csv, known, &table->names, err);
            continue;
        }
        AUTO_JSON json_t *row = json_object();
        size_t line = csv->line;
        code = read_row(csv, table->names, row, err);
        if (code == ERR_OK && json_object_size(row) > 0) {
            json_push(table->rows, mem_take(&row));
            vec_push(&table->lines, line);
        }
    }
    return code;
}

enum err_code csv_parse(struct str text,
                        const struct map_str *known,
                        char delimiter,
                        struct csv_table *out,
                        struct err *err)
{
    AUTO_CSV_TABLE struct csv_table table = { .rows = json_array() };
    struct cell_reader csv = {
        .text = text, .line = 1, .sep = delimiter, .cell = STRBUF_INIT(JSON_BYTES_MAX)
    };
    enum err_code code = read_table(&csv, known, &table, err);
    strbuf_fini(&csv.cell);
    if (code == ERR_OK) {
        *out = table;
        table = (struct csv_table){ .rows = NULL };
    }
    return code;
}

void csv_table_fini(struct csv_table *table)
{
    json_decref(table->rows);
    json_decref(table->names);
    table->names = NULL;
    table->rows = NULL;
    vec_fini(&table->lines);
}
