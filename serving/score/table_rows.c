/* SPDX-License-Identifier: Apache-2.0 */
/* table_rows.c – formats typed cells. The model gets their values; a table as output
 * keeps their spelling. */
#include "serving/score/internal.h"

/* ---- columns ---- */

/* JSON needs a different key for each column. */
static void add_keys(struct row_columns *columns)
{
    for (size_t i = 0; i < columns->list.len; i++) {
        struct column *column = &columns->list.ptr[i];
        if (column->name[0] != '\0' && column->sent != NULL) {
            continue;
        }
        column->key = column->name[0] == '\0' ? mem_printf("Unnamed: %zu", i)
                                              : mem_printf("%s: %zu", column->name, i);
        while (row_columns_have(columns, str_from(column->key))) {
            AUTO_FREE char *taken = column->key;
            column->key = mem_printf("%s_", taken);
        }
    }
}

/* The input that a header cell means. Case is ignored only for a required input that no
 * column names exactly, and only if the match is unique. */
static struct str input_name(const struct map_str *inputs,
                             const struct row_columns *columns,
                             struct str name)
{
    struct str found = name;
    size_t matches = 0;
    const char *key = NULL;
    void *field = NULL;
    if (map_str_has(inputs, name)) {
        return name;
    }
    for (size_t at = 0; map_str_next(inputs, &at, &key, &field);) {
        if (str_eq_nocase_c(name, key) && ((struct field *)field)->required
            && !row_columns_have(columns, str_from(key))) {
            found = str_from(key);
            matches++;
        }
    }
    return matches == 1 ? found : name;
}

enum err_code table_rows_columns(const struct table_reader *table,
                                 const struct map_str *inputs,
                                 struct row_columns *out,
                                 struct err *err)
{
    CLEANUP(map_str_fini) struct map_str seen = {};
    for (size_t i = 0; i < table->columns.len; i++) {
        row_columns_add(out, str_from(table->columns.ptr[i].name));
    }
    for (size_t i = 0; i < table->columns.len; i++) {
        struct str name = input_name(inputs, out, str_from(table->columns.ptr[i].name));
        AUTO_FREE char *unnamed =
            mem_printf("Unnamed: %zu", i); /* as pandas names it */
        if (name.len == 0 && map_str_has(inputs, str_from(unnamed))) {
            name = str_from(unnamed);
        }
        bool is_input = map_str_len(inputs) == 0 || map_str_has(inputs, name);
        bool repeated = name.len > 0 && map_str_has(&seen, name);
        if (is_input && repeated) {
            return err_set(err, ERR_INVALID, "line %zu: duplicate column '%.*s'",
                           table->header_line, STR_ARG(name));
        }
        if (is_input && !str_is_utf8(name)) {
            return err_set(
                err, ERR_INVALID,
                "line %zu: the name of column %zu is not UTF-8: save the file "
                "as \"CSV UTF-8\", or convert it with iconv",
                table->header_line, i + 1);
        }
        if (name.len > 0 && !repeated) {
            out->list.ptr[i].sent = mem_strndup(name.ptr, name.len);
            (void)map_str_set(&seen, name, NULL);
        }
    }
    add_keys(out);
    return ERR_OK;
}

void table_rows_declare(struct table_reader *table,
                        const struct row_columns *columns,
                        const struct signature *signature,
                        const struct map_str *inputs)
{
    size_t position = 0;
    for (size_t i = 0; i < table->columns.len; i++) {
        const struct column *named = &columns->list.ptr[i];
        struct typed_column *column = &table->columns.ptr[i];
        if (named->sent != NULL && !named->is_label && !named->is_id) {
            table_inputs_declare(signature, inputs, str_from(named->sent), position++,
                                 column);
        } else {
            column->declared = TABLE_AUTO;
            column->validated = false;
            column->unused = !named->is_label;
        }
    }
}

void table_rows_add_head(const struct row_columns *columns, struct strbuf *out)
{
    const char *comma = "";
    strbuf_adds(out, "{\"dataframe_split\":{\"columns\":[");
    for (size_t i = 0; i < columns->list.len; i++) {
        const struct column *column = &columns->list.ptr[i];
        if (column->sent != NULL && !column->is_label) {
            strbuf_adds(out, comma);
            json_emit_str(str_from(column->sent), out);
            comma = ",";
        }
    }
    strbuf_adds(out, "],\"data\":[");
}

/* ---- rows ---- */

static void show_json(const struct table_cell *cell, struct strbuf *out)
{
    if (cell->kind == TABLE_CELL_MISSING) {
        strbuf_adds(out, "null");
    } else if (cell->kind == TABLE_CELL_NUMBER && str_ends(cell->value, STR_LIT("y"))) {
        json_emit_str(str_trim(cell->raw), out); /* JSON has no Infinity */
    } else {
        table_cell_add_json(cell, out);
    }
}

static void show_cell(const struct typed_column *column,
                      const struct table_cell *cell,
                      const struct form *form,
                      struct strbuf *out)
{
    if (cell->kind == TABLE_CELL_NUMBER && cell->value.ptr == cell->raw.ptr) {
        strbuf_add_str(out, cell->value); /* valid in every format */
        return;
    }
    struct str text =
        cell->kind == TABLE_CELL_STRING ? cell->value : str_trim(cell->raw);
    if (form->json) {
        show_json(cell, out);
    } else if (cell->kind == TABLE_CELL_NUMBER) {
        csv_cell_add(text, form->sep, out); /* -2,5 is not a formula */
    } else {
        form_add_text(form, column->padded ? text : cell->raw, out);
    }
}

enum err_code table_rows_check_utf8(const struct table_reader *table, struct err *err)
{
    for (size_t i = 0; i < table->columns.len; i++) {
        const struct typed_column *column = &table->columns.ptr[i];
        if (column->unused
            && !(str_is_utf8(table->cells[i].raw)
                 && str_is_utf8(str_from(column->name)))) {
            return err_set(
                err, ERR_INVALID,
                "column %zu or its name is not UTF-8, which JSON output needs: "
                "save the file as \"CSV UTF-8\", or use --format csv",
                i + 1);
        }
    }
    return ERR_OK;
}

void table_rows_add(const struct table_reader *table,
                    const struct row_columns *columns,
                    const struct form *form,
                    struct chunk *chunk,
                    struct strbuf *label)
{
    struct strbuf *sent = &chunk->sent.text;
    struct strbuf *shown = &chunk->shown.text;
    size_t count = 0;
    strbuf_adds(shown, form->json ? "{" : "");
    strbuf_adds(sent, columns->as_items ? "" : "[");
    for (size_t i = 0; i < columns->list.len; i++) {
        const struct column *column = &columns->list.ptr[i];
        const struct table_cell *cell = &table->cells[i];
        if (form->json || i > 0) {
            form_add_next(form,
                          str_from(column->key != NULL ? column->key : column->name),
                          shown);
        }
        show_cell(&table->columns.ptr[i], cell, form, shown);
        if (column->is_label) {
            show_json(cell, label);
        } else if (column->sent != NULL && !(columns->as_items && count > 0)) {
            if (count++ > 0) {
                strbuf_addc(sent, ',');
            }
            table_cell_add_json(cell, sent);
        }
    }
    strbuf_adds(sent, columns->as_items ? "," : "],");
}
