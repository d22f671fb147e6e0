/* SPDX-License-Identifier: Apache-2.0 */
/* table_rows.c – converts table rows cell by cell, using the tokenizer of
 * core/table.
 *
 * 1,5 and 1.234,5 become 1.5 and 1234.5 for the model; the output keeps the
 * original. */
#include "serving/score/table_rows.h"

#include <string.h>

#include "base/limits.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/plain_text.h"
#include "core/table/cell_text.h"
#include "core/table/csv.h"
#include "core/table/csv_cell.h"
#include "core/table/number.h"
#include "serving/score/titles.h"

/* Rows sampled to detect the number format. */
#define SAMPLE_ROWS 1000

/* ---- numbers ---- */

/* The mark before fractions for which the cell speaks beyond doubt; '\0': neither. */
static char decimal_of(struct str text)
{
    char swapped[NUM_TEXT_SIZE];
    char decimal = '\0';
    double value = 0;
    size_t dot = str_chr(text, '.');
    bool comma = str_chr(text, ',') < text.len;
    if (text.len == 0 || text.len >= sizeof swapped || (!comma && dot == text.len)) {
        return '\0';
    }
    if (comma) {
        (void)cell_parse(text, &decimal, &value);
        return decimal;
    }
    /* 1.234 is as ambiguous as 1,234, so test it in that form. */
    memcpy(swapped, text.ptr, text.len);
    swapped[dot] = ',';
    (void)cell_parse((struct str){ swapped, text.len }, &decimal, &value);
    return (char)(decimal == ',' ? '.' : '\0');
}

/* The first unambiguous number decides. Without one, comma-separated files use a point
 * and semicolon-separated files a comma. */
static char find_decimal(const struct table_rows *table, struct cell_reader csv)
{
    char decimal = '\0';
    strbuf_init(&csv.cell, LINE_BYTES_MAX);
    for (size_t rows = 0, column = 0; rows < SAMPLE_ROWS && decimal == '\0';) {
        if (csv.at >= csv.text.len || cell_reader_next(&csv, NULL) != ERR_OK) {
            break;
        }
        bool is_text =
            column < table->columns.list.len && table->columns.list.ptr[column].is_text;
        decimal = (char)(is_text ? '\0' : decimal_of(strbuf_str(&csv.cell)));
        column = csv.row_ends ? 0 : column + 1;
        rows += csv.row_ends ? 1 : 0;
    }
    strbuf_fini(&csv.cell);
    if (decimal == '\0' && csv.sep == ',') {
        return '.';
    }
    return (char)(decimal == '\0' && csv.sep == ';' ? ',' : decimal);
}

/* Whether a number may be written otherwise than programs do. */
static bool has_marks(struct str text, char decimal)
{
    bool digit = false;
    bool mark = false;
    for (size_t i = 0; i < text.len; i++) {
        char c = text.ptr[i];
        digit = digit || (c >= '0' && c <= '9');
        mark = mark || c == ',' || c == '\'' || (c == '.' && decimal == ',');
        if (c == '%' || c == '(' || c == '[') {
            return false;
        }
    }
    return digit && mark;
}

/* The cell as the model gets it: the text itself or, of a number with marks, what was
 * written to `number`. */
static enum err_code plain_cell(const struct table_rows *table,
                                struct str *text,
                                char number[NUM_TEXT_SIZE],
                                struct err *err)
{
    char decimal = table->decimal;
    double value = 0;
    if (!has_marks(*text, decimal)) {
        return ERR_OK;
    }
    enum cell_kind is = cell_parse(*text, &decimal, &value);
    if (is == CELL_AMBIGUOUS) {
        return err_set(err, ERR_INVALID,
                       "'%.*s' is ambiguous: remove the comma if it separates "
                       "thousands, or use a decimal point",
                       STR_ARG(*text));
    }
    if (is == CELL_NUMBER) {
        *text = (struct str){ number, num_format_f64(value, number) };
    }
    return ERR_OK;
}

/* ---- header ---- */

/* Reads the names as written in the file. */
static enum err_code
read_columns(struct row_columns *columns, struct cell_reader *csv, struct err *err)
{
    do {
        enum err_code code = cell_reader_next(csv, err);
        if (code != ERR_OK) {
            return code;
        }
        row_columns_add(columns, cell_text_unmark(strbuf_str(&csv->cell)));
    } while (!csv->row_ends);
    return ERR_OK;
}

/* Puts the names that rows have beside those of the file. */
static void name_columns(struct row_columns *columns,
                         const json_t *names,
                         const struct map_str *known)
{
    struct row_columns all = { 0 };
    if (json_array_size(names) > columns->list.len) {
        row_columns_add(&all, STR_LIT("")); /* R's unnamed column of row numbers */
    }
    for (size_t i = 0; i < columns->list.len; i++) {
        row_columns_add(&all, str_from(columns->list.ptr[i].name));
    }
    for (size_t i = 0; i < all.list.len; i++) {
        struct str name = str_from(json_string_value(json_array_get(names, i)));
        all.list.ptr[i].sent = name.len > 0 ? mem_strdup(name.ptr) : NULL;
        all.list.ptr[i].is_text = map_str_get(known, name) != NULL;
    }
    row_columns_fini(columns);
    *columns = all;
}

enum err_code table_rows_begin(struct table_rows *table,
                               struct cell_reader *csv,
                               const struct map_str *known,
                               struct err *err)
{
    AUTO_JSON json_t *names = NULL;
    if (csv_find_header(csv, known) == 0) {
        titles_skip(csv);
    }
    if (csv->at >= csv->text.len) {
        return err_set(err, ERR_INVALID, "no header line found");
    }
    size_t at = csv->at;
    size_t line = csv->line;
    enum err_code code = csv_read_names(csv, known, &names, err);
    if (code == ERR_OK) {
        csv->at = at;
        csv->line = line;
        code = read_columns(&table->columns, csv, err);
    }
    if (code == ERR_OK) {
        name_columns(&table->columns, names, known);
        table->decimal = find_decimal(table, *csv);
    }
    return code;
}

void table_rows_head(const struct table_rows *table, struct strbuf *out)
{
    size_t sent = 0;
    for (size_t i = 0; i < table->columns.list.len; i++) {
        const struct column *column = &table->columns.list.ptr[i];
        if (column->sent != NULL) {
            strbuf_adds(out, sent++ > 0 ? "," : "");
            csv_cell_add(str_from(column->sent), ',', out);
        }
    }
    strbuf_addc(out, '\n');
}

/* ---- rows ---- */

static void show(const struct form *form,
                 const struct column *column,
                 struct str text,
                 struct str plain,
                 struct strbuf *out)
{
    if (form->json && text.len == 0) {
        strbuf_adds(out, "null");
    } else if (form->json && !column->is_text && form_is_number(plain)) {
        strbuf_add_str(out, plain);
    } else {
        form_add_text(form, text, out);
    }
}

/* Adds one cell to both texts. */
static enum err_code add_cell(const struct table_rows *table,
                              size_t at,
                              struct str text,
                              const struct form *form,
                              struct chunk *chunk,
                              struct err *err)
{
    const struct column *column = &table->columns.list.ptr[at];
    char number[NUM_TEXT_SIZE];
    struct str plain = text;
    enum err_code code =
        column->is_text ? ERR_OK : plain_cell(table, &plain, number, err);
    if (column->sent != NULL || !form->json) {
        if (form->json || at > 0) {
            form_add_next(form, str_from(column->name), &chunk->shown.text);
        }
        show(form, column, text, plain, &chunk->shown.text);
    }
    if (column->sent == NULL) {
        return code;
    }
    if (str_is_utf8(plain)) {
        csv_cell_add(plain, ',', &chunk->sent.text);
    } else {
        AUTO_STRBUF struct strbuf repaired = STRBUF_INIT(4 * plain.len + 4);
        plain_text_add(plain, &repaired);
        csv_cell_add(strbuf_str(&repaired), ',', &chunk->sent.text);
    }
    strbuf_addc(&chunk->sent.text, ',');
    return code;
}

static enum err_code too_many(const struct cell_reader *csv, struct err *err)
{
    return err_set(err, ERR_INVALID,
                   "more cells than columns, from '%.40s' on (a cell with a '%c' in it "
                   "needs quotes)",
                   strbuf_cstr(&csv->cell), csv->sep);
}

/* Each cell has put a comma after itself. A line must not be blank: that is no row. */
static void end_request(struct lines *sent)
{
    struct str row = lines_open(sent);
    if (row.len == 1) {
        strbuf_truncate(&sent->text, sent->text.len - 1);
        strbuf_adds(&sent->text, "\"\"\n");
    } else if (row.len > 1) {
        sent->text.ptr[sent->text.len - 1] = '\n';
    }
}

enum err_code table_rows_next(const struct table_rows *table,
                              struct cell_reader *csv,
                              const struct form *form,
                              struct chunk *chunk,
                              bool *any_out,
                              struct err *err)
{
    size_t columns = table->columns.list.len;
    enum err_code code = ERR_OK;
    bool any = false;
    strbuf_adds(&chunk->shown.text, form->json ? "{" : "");
    csv->row_ends = false;
    for (size_t at = 0; (at < columns || !csv->row_ends) && code == ERR_OK; at++) {
        strbuf_reset(&csv->cell);
        code = csv->row_ends ? ERR_OK : cell_reader_next(csv, err);
        struct str text = cell_text_unmark(strbuf_str(&csv->cell));
        any = any || str_trim(text).len > 0;
        if (code == ERR_OK && at < columns) {
            code = add_cell(table, at, text, form, chunk, err);
        } else if (code == ERR_OK && text.len > 0) {
            code = too_many(csv, err);
        }
    }
    end_request(&chunk->sent);
    *any_out = any;
    return code;
}
