/* SPDX-License-Identifier: Apache-2.0 */
/* rows_csv.c – reads a CSV body with the table reader that `winnow score` uses. */
#include <stdio.h>

#include "serving/model/internal.h"

/* A malformed body is MLflow's BAD_REQUEST. */
static enum err_code bad_csv(enum err_code code, struct err *err)
{
    if (code != ERR_INVALID) {
        return code;
    }
    const struct err cause = err != NULL ? *err : (struct err){};
    return err_set(err, ERR_USAGE, "CSV: %s", cause.msg);
}

/* Whether any decision depends on the values. Without quotes no number has a comma, so
 * most bodies for a model with a signature are read only once. */
static bool needs_sample(const struct table_reader *table)
{
    struct str text = table->csv.text;
    bool needed = str_chr(text, '"') < text.len;
    for (size_t i = 0; i < table->columns.len && !needed; i++) {
        const struct typed_column *column = &table->columns.ptr[i];
        needed =
            !column->unused
            && (column->declared == TABLE_AUTO || column->declared == TABLE_STRING);
    }
    return needed;
}

static enum err_code read_header(const struct mlmodel *model,
                                 struct map_str *inputs,
                                 struct str text,
                                 struct table_reader *table,
                                 struct names *names,
                                 struct err *err)
{
    static const struct table_options detect;
    const struct table_config config = { &detect, inputs, .is_request = true };
    const struct signature *signature = model->signature;
    size_t position = 0;
    table_inputs_index(signature, inputs);
    enum err_code code = bad_csv(table_reader_open(table, &config, text, err), err);
    for (size_t i = 0; i < table->columns.len && code == ERR_OK; i++) {
        char unnamed[NUM_TEXT_SIZE];
        struct str name = str_from(table->columns.ptr[i].name);
        if (name.len == 0) { /* as pandas names it: usually the index */
            int len = snprintf(unnamed, sizeof unnamed, "Unnamed: %zu", i);
            name = str_from_n(unnamed, (size_t)len);
        }
        struct typed_column *column = &table->columns.ptr[i];
        if (model->id_column != NULL && str_eq_c(name, model->id_column)
            && !map_str_has(inputs, name)) {
            column->declared = TABLE_STRING;
            column->unused = true;
        } else {
            table_inputs_declare(signature, inputs, name, position++, column);
        }
        code = names_add(names, name, err);
    }
    if (code == ERR_OK && needs_sample(table)) {
        (void)table_reader_sample(table, false);
    }
    return code == ERR_OK ? table_reader_decide(table, err) : code;
}

/* Converts the last row to JSON values. Only strings need a copy, in `strings`. */
static void
convert_row(const struct table_reader *table, struct strbuf *strings, struct str *out)
{
    strbuf_reset(strings);
    for (size_t i = 0; i < table->columns.len; i++) {
        size_t begin = strings->len;
        out[i] = table->cells[i].value;
        if (table->cells[i].kind == TABLE_CELL_STRING) {
            table_cell_add_json(&table->cells[i], strings);
            out[i].len = strings->len - begin;
        }
    }
    const char *at = strbuf_cstr(strings);
    for (size_t i = 0; i < table->columns.len; i++) {
        if (table->cells[i].kind == TABLE_CELL_STRING) {
            out[i].ptr = at;
            at += out[i].len;
        }
    }
}

static enum err_code
add_rows(struct row_writer *writer, struct table_reader *table, struct err *err)
{
    AUTO_FREE struct str *cells = mem_alloc_array(table->columns.len, sizeof *cells);
    AUTO_STRBUF struct strbuf strings = STRBUF_INIT(SIZE_MAX / 2);
    enum err_code code = ERR_OK;
    for (bool found = true; code == ERR_OK && found;) {
        code = bad_csv(table_reader_next(table, &found, err), err);
        if (code == ERR_OK && found) {
            convert_row(table, &strings, cells);
            code = row_writer_add(writer, cells, err);
        }
    }
    return code;
}

enum err_code rows_csv(const struct request_context *context,
                       struct str text,
                       struct work *out,
                       struct err *err)
{
    /* The reader borrows it until the last row. */
    CLEANUP(map_str_fini) struct map_str inputs = {};
    AUTO_TABLE_READER struct table_reader table = { .cells = NULL };
    AUTO_NAMES struct names names = { .len = 0 };
    AUTO_ROW_WRITER struct row_writer writer = { .context = context };
    if (!str_is_utf8(text)) {
        return err_set(err, ERR_USAGE, "CSV: not UTF-8");
    }
    enum err_code code =
        read_header(context->model, &inputs, text, &table, &names, err);
    if (code == ERR_OK) {
        code = row_writer_open(&writer, context, &names, false, err);
        if (code != ERR_OK && names.len == 1
            && strpbrk(names.list.ptr[0], ";\t|") != NULL) {
            return err_set(err, ERR_USAGE, "CSV: cells must be separated by commas");
        }
    }
    if (code == ERR_OK) {
        code = add_rows(&writer, &table, err);
    }
    return code == ERR_OK ? row_writer_close(&writer, out, err) : code;
}
