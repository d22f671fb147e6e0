/* SPDX-License-Identifier: Apache-2.0 */
/* rows_csv.c – reads a CSV body: strict RFC 4180, without copying cells.
 *
 * The tokenizer of core/table is lenient, and would accept bodies that must be
 * rejected. `winnow score` uses it for files, and rewrites them in this form. */
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "base/num.h"
#include "serving/model/rows.h"

struct csv {
    struct str text;
    size_t at;
    size_t line; /* from 1 */
};

/* Whether a line, or the text, ends here. */
static bool at_end(const struct csv *csv)
{
    return csv->at == csv->text.len || csv->text.ptr[csv->at] == '\n'
           || csv->text.ptr[csv->at] == '\r';
}

static void skip_line_end(struct csv *csv)
{
    if (csv->at < csv->text.len && csv->text.ptr[csv->at] == '\r') {
        csv->at++;
    }
    if (csv->at < csv->text.len && csv->text.ptr[csv->at] == '\n') {
        csv->at++;
    }
    csv->line++;
}

/* Starts after the opening quote. The result points into the text, or into `room` if
 * the cell contains quotes. */
static enum err_code
quoted_cell(struct csv *csv, struct strbuf *room, struct str *out, struct err *err)
{
    size_t begin = csv->at;
    size_t line = csv->line;
    bool copied = false;
    strbuf_reset(room);
    for (; csv->at < csv->text.len; csv->at++) {
        char c = csv->text.ptr[csv->at];
        csv->line += c == '\n' ? 1u : 0u;
        if (c != '"') {
            continue;
        }
        bool twice = csv->at + 1 < csv->text.len && csv->text.ptr[csv->at + 1] == '"';
        size_t len = csv->at - begin;
        if (twice || copied) {
            strbuf_add(room, csv->text.ptr + begin, len + (twice ? 1 : 0));
            copied = true;
        }
        if (!twice) {
            *out = copied ? strbuf_str(room) : str_sub(csv->text, begin, len);
            csv->at++;
            return ERR_OK;
        }
        csv->at++;
        begin = csv->at + 1;
    }
    return err_set(err, ERR_USAGE, "CSV: line %zu: unterminated quote", line);
}

/* One cell and the comma after it. */
static enum err_code
next_cell(struct csv *csv, struct strbuf *room, struct str *out, struct err *err)
{
    if (csv->at < csv->text.len && csv->text.ptr[csv->at] == '"') {
        csv->at++;
        enum err_code code = quoted_cell(csv, room, out, err);
        if (code != ERR_OK) {
            return code;
        }
        if (!at_end(csv) && csv->text.ptr[csv->at] != ',') {
            return err_set(err, ERR_USAGE, "CSV: line %zu: text after a closing quote",
                           csv->line);
        }
        return ERR_OK;
    }
    size_t begin = csv->at;
    while (!at_end(csv) && csv->text.ptr[csv->at] != ',') {
        csv->at++;
    }
    *out = str_sub(csv->text, begin, csv->at - begin);
    return ERR_OK;
}

static void skip_empty_lines(struct csv *csv)
{
    while (csv->at < csv->text.len && at_end(csv)) {
        skip_line_end(csv);
    }
}

/* Whether another cell follows in the line; its end is passed over. */
static bool goes_on(struct csv *csv)
{
    if (at_end(csv)) {
        skip_line_end(csv);
        return false;
    }
    csv->at++;
    return true;
}

static enum err_code read_header(struct csv *csv, struct names *names, struct err *err)
{
    AUTO_STRBUF struct strbuf room = STRBUF_INIT(SIZE_MAX / 2);
    skip_empty_lines(csv);
    if (csv->at == csv->text.len) {
        return err_set(err, ERR_USAGE, "CSV: there is no header");
    }
    do {
        struct str name = { .len = 0 };
        char unnamed[NUM_TEXT_SIZE];
        enum err_code code = next_cell(csv, &room, &name, err);
        if (code != ERR_OK) {
            return code;
        }
        if (name.len == 0) { /* as pandas calls it: mostly the numbers of rows */
            int len = snprintf(unnamed, sizeof unnamed, "Unnamed: %zu", names->len);
            name = str_from_n(unnamed, (size_t)len);
        }
        code = names_add(names, name, err);
        if (code != ERR_OK) {
            return code;
        }
    } while (goes_on(csv));
    return ERR_OK;
}

/* A row's cells, and buffers for those that contain quotes. */
struct row {
    struct str *cells;
    struct strbuf *rooms;
    size_t len;
};

static void row_fini(struct row *row)
{
    for (size_t i = 0; i < row->len; i++) {
        strbuf_fini(&row->rooms[i]);
    }
    mem_free(row->rooms);
    mem_free(row->cells);
}

static enum err_code read_row(struct csv *csv, struct row *row, struct err *err)
{
    size_t line = csv->line;
    size_t at = 0;
    do {
        if (at == row->len) {
            return err_set(err, ERR_USAGE,
                           "CSV: line %zu has more cells than there are columns", line);
        }
        enum err_code code = next_cell(csv, &row->rooms[at], &row->cells[at], err);
        if (code != ERR_OK) {
            return code;
        }
        at++;
    } while (goes_on(csv));
    return at == row->len
               ? ERR_OK
               : err_set(err, ERR_USAGE,
                         "CSV: line %zu has fewer cells than there are columns", line);
}

static enum err_code
add_rows(struct row_writer *writer, struct csv *csv, size_t len, struct err *err)
{
    CLEANUP(row_fini)
    struct row row = { .cells = mem_alloc_array(len, sizeof *row.cells),
                       .rooms = mem_alloc_array(len, sizeof *row.rooms),
                       .len = len };
    for (size_t i = 0; i < len; i++) {
        strbuf_init(&row.rooms[i], SIZE_MAX / 2);
    }
    enum err_code code = ERR_OK;
    skip_empty_lines(csv);
    while (code == ERR_OK && csv->at < csv->text.len) {
        code = read_row(csv, &row, err);
        if (code == ERR_OK) {
            code = row_writer_add(writer, row.cells, err);
        }
        skip_empty_lines(csv);
    }
    return code;
}

enum err_code rows_csv(const struct request_context *context,
                       struct str text,
                       struct work *out,
                       struct err *err)
{
    struct csv csv = { .text = text, .line = 1 };
    AUTO_NAMES struct names names = { .len = 0 };
    AUTO_ROW_WRITER struct row_writer writer = { .context = context };
    if (!str_is_utf8(text)) {
        return err_set(err, ERR_USAGE, "CSV: not UTF-8");
    }
    enum err_code code = read_header(&csv, &names, err);
    if (code == ERR_OK) {
        code = row_writer_open(&writer, context, &names, false, err);
        if (code != ERR_OK && names.len == 1
            && strpbrk(names.list.ptr[0], ";\t|") != NULL) {
            return err_set(err, ERR_USAGE, "CSV: cells must be separated by commas");
        }
    }
    if (code == ERR_OK) {
        code = add_rows(&writer, &csv, names.len, err);
    }
    return code == ERR_OK ? row_writer_close(&writer, out, err) : code;
}
