/* SPDX-License-Identifier: Apache-2.0 */
/* sheet_head.c – finishes a request: writes its head (the forms `columns`,
 * `tensor`, `tensors` and `lines` of work.h) and decides whether it can be
 * batched. */
#include "base/json.h"
#include "core/table/csv_cell.h"
#include "serving/model/sheet.h"

/* ---- shapes ---- */

static enum err_code check_shapes(const struct sheet *sheet, struct err *err)
{
    for (size_t i = 0; i < sheet->columns_len; i++) {
        const struct sheet_column *column = &sheet->columns[i];
        const struct tensor *tensor = column->tensor;
        if (tensor == NULL) {
            continue;
        }
        if (tensor->shape[0] >= 0 && (uint64_t)tensor->shape[0] != sheet->count) {
            return err_set(err, ERR_INVALID,
                           "wrong shape: %u rows where the model expects %lld",
                           sheet->count, (long long)tensor->shape[0]);
        }
        enum err_code code =
            tensor_check_shape(tensor, &column->shape, sheet->asking->table, err);
        if (code != ERR_OK) {
            return code;
        }
    }
    return ERR_OK;
}

/* Rows of different shapes, or a tensor whose length is fixed, are no part of others.
 */
static bool is_alone(const struct sheet *sheet)
{
    bool alone = false;
    for (size_t i = 0; i < sheet->columns_len; i++) {
        const struct sheet_column *column = &sheet->columns[i];
        alone = alone || column->shape.ragged
                || (column->tensor != NULL && column->tensor->shape[0] >= 0);
    }
    return alone;
}

/* ---- heads ---- */

void sheet_add_params(const struct asking *asking, struct strbuf *out)
{
    const struct signature *signature = asking->model->signature;
    if (signature == NULL || signature->params_len == 0) {
        return;
    }
    strbuf_adds(out, ",\"params\":{");
    for (size_t i = 0; i < signature->params_len; i++) {
        strbuf_adds(out, i > 0 ? "," : "");
        json_emit_str(str_from(signature->params[i].name), out);
        strbuf_addc(out, ':');
        strbuf_adds(out, asking->params[i]);
    }
    strbuf_addc(out, '}');
}

/* The fields of one column or tensor. */
static void add_column(const struct sheet *sheet, size_t at, struct strbuf *out)
{
    const struct sheet_column *column = &sheet->columns[at];
    const struct field *field = column->field;
    const char *between = "";
    if (column->key != NULL && !sheet->items
        && (field == NULL || field->name == NULL)) {
        strbuf_addf(out, "\"name\":%s", column->key);
        strbuf_truncate(out, out->len - 1); /* the colon after the name */
        between = ",";
    }
    if (field != NULL) {
        strbuf_addf(out, "%s%s", between, field->head);
    } else {
        strbuf_addf(out, "%s\"seen\":%u", between, column->shape.kinds);
    }
    if (column->tensor != NULL || (field == NULL && !sheet->asking->table)) {
        tensor_add_shape(column->tensor, &column->shape, sheet->asking->table, out);
    }
}

/* A table with a column for each value of an item. */
static bool is_spread(const struct sheet *sheet)
{
    const struct signature *signature = sheet->asking->model->signature;
    return signature != NULL && signature->tensors_len > 0
           && sheet->columns[0].tensor == NULL;
}

static void add_table(const struct sheet *sheet, struct strbuf *out)
{
    bool tensors = sheet->columns[0].tensor != NULL
                   || (sheet->columns[0].field == NULL && !sheet->asking->table
                       && sheet->asking->kind == MODEL_PYTHON);
    const char *between = "";
    strbuf_adds(out, tensors ? "{\"form\":\"tensors\",\"tensors\":["
                             : "{\"form\":\"columns\",\"columns\":[");
    for (size_t i = 0; i < sheet->columns_len; i++) {
        strbuf_addf(out, "%s{", between);
        add_column(sheet, i, out);
        strbuf_addc(out, '}');
        between = ",";
    }
    strbuf_addc(out, ']');
    sheet_add_params(sheet->asking, out);
}

/* A command's head holds only the CSV header, which includes the parameters. */
static void add_command(const struct sheet *sheet, struct strbuf *out)
{
    const struct signature *signature = sheet->asking->model->signature;
    AUTO_STRBUF struct strbuf header = STRBUF_INIT(SIZE_MAX / 2);
    strbuf_adds(out, "{\"form\":\"lines\"");
    if (!sheet->csv) {
        return;
    }
    for (size_t i = 0; i < signature->columns_len + signature->params_len; i++) {
        const struct field *field =
            i < signature->columns_len ? &signature->columns[i]
                                       : &signature->params[i - signature->columns_len];
        strbuf_adds(&header, i > 0 ? "," : "");
        csv_cell_add(str_from(field->name), ',', &header);
    }
    strbuf_adds(out, ",\"header\":");
    json_emit_str(strbuf_str(&header), out);
}

static char *make_head(const struct sheet *sheet)
{
    AUTO_STRBUF struct strbuf head = STRBUF_INIT(SIZE_MAX / 2);
    if (sheet->asking->kind == MODEL_COMMAND) {
        add_command(sheet, &head);
    } else if (sheet->items || is_spread(sheet)) {
        strbuf_adds(&head, "{\"form\":\"tensor\",");
        if (sheet->items) {
            add_column(sheet, 0, &head);
        } else {
            strbuf_addf(&head, "%s,\"shape\":[%zu]", sheet->columns[0].field->head,
                        sheet->columns_len);
        }
        sheet_add_params(sheet->asking, &head);
    } else {
        add_table(sheet, &head);
    }
    strbuf_addc(&head, '}');
    return strbuf_take(&head);
}

/* A table with several columns for one tensor has a value in each. */
static enum err_code check_spread(const struct sheet *sheet, struct err *err)
{
    const struct tensor *tensor = sheet->asking->model->signature->tensors;
    bool fits =
        tensor->rank == 2
        && (tensor->shape[1] < 0 || (uint64_t)tensor->shape[1] == sheet->columns_len);
    return fits ? ERR_OK
                : err_set(err, ERR_INVALID,
                          "wrong shape: %zu columns for a tensor of another shape",
                          sheet->columns_len);
}

enum err_code sheet_close(struct sheet *sheet, struct work *out, struct err *err)
{
    if (sheet->count == 0) {
        return err_set(err, ERR_INVALID, "there are no rows");
    }
    enum err_code code = check_shapes(sheet, err);
    if (code == ERR_OK && is_spread(sheet)) {
        code = check_spread(sheet, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    size_t len = sheet->lines.len;
    *out = (struct work){ .head = make_head(sheet),
                          .rows = strbuf_take(&sheet->lines),
                          .rows_len = len,
                          .count = sheet->count,
                          .alone = is_alone(sheet) };
    return ERR_OK;
}
