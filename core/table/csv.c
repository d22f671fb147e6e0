/* SPDX-License-Identifier: Apache-2.0 */
/* csv.c – reads the names and rows of a table; header.c finds where they begin. */
#include "core/table/table.h"

static enum err_code next_cell(struct cell_reader *csv, struct err *err)
{
    size_t line = csv->line;
    enum err_code code = cell_reader_next(csv, err);
    return code == ERR_OK && csv->stray_quote
               ? err_set(err, ERR_INVALID, "line %zu: " STRAY_QUOTE_ERROR, line)
               : code;
}

static json_t *string_of(struct str text)
{
    json_t *string = json_stringn(text.len > 0 ? text.ptr : "", text.len);
    ASSERT(string != NULL); /* the text is UTF-8 */
    return string;
}

static enum err_code read_header(struct cell_reader *csv,
                                 const struct map_str *known,
                                 json_t *names,
                                 struct err *err)
{
    struct map_str seen = {};
    enum err_code code = ERR_OK;
    size_t line = csv->line;
    do {
        code = next_cell(csv, err);
        struct str name = header_cell_name(csv, known);
        bool twice = code == ERR_OK && name.len > 0 && map_str_has(&seen, name);
        if (twice && (known == NULL || map_str_has(known, name))) {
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
            json_put(row, name, string_of(cell_text_unmark(strbuf_str(&csv->cell))));
        }
    } while (!csv->row_ends);
    if (csv->sep == SEP_BLANKS && column < json_array_size(names)
        && json_object_size(row) > 0) {
        return err_set(err, ERR_INVALID, "line %zu: " SHORT_ROW_ERROR, line);
    }
    return ERR_OK;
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
        if (header_omits_row_names(*csv, json_array_size(names))) {
            IGNORE_ERR(json_array_insert_new(names, 0, json_string("")),
                       "fails only without memory");
        }
        json_decref(*names_out);
        *names_out = mem_take(&names);
    }
    return code;
}

static enum err_code read_table(struct cell_reader *csv,
                                const struct map_str *known,
                                struct csv_table *table,
                                struct err *err)
{
    size_t found = header_find(csv, known, csv->sep);
    if (csv->at >= csv->text.len) {
        return err_set(err, ERR_INVALID,
                       "line 1: missing header row with column names");
    }
    if (header_has_rows_above(*csv, 2)) {
        return err_set(err, ERR_INVALID,
                       "line %zu is the header, but there are rows above it: move it "
                       "to the top, or remove them",
                       csv->line);
    }
    enum err_code code = read_names(csv, known, &table->names, err);
    while (code == ERR_OK && csv->at < csv->text.len) {
        cell_reader_skip_rules(csv);
        if (header_is_repeated(*csv, known, found)) {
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
