/* SPDX-License-Identifier: Apache-2.0 */
/* features.c – cuts and joins rows. Tensors of equal shape are cut at their commas: the
 * pieces then have the same brackets in every row, and can be exchanged as text. */
#include "serving/importance/features.h"

#include "base/base.h"
#include "base/json.h"
#include "base/json_view.h"
#include "serving/model/model.h"

/* Rows times features: 800 MB. */
#define CELLS_MAX ((size_t)50 * 1000 * 1000)
/* A larger tensor is shuffled as a whole. */
#define TENSOR_NUMBERS_MAX 1000

void features_fini(struct features *features)
{
    for (size_t i = 0; i < features->list.len; i++) {
        mem_free(features->list.ptr[i].name);
        mem_free(features->list.ptr[i].cells);
    }
    vec_fini(&features->list);
    row_columns_fini(&features->columns);
}

/* Takes the name. False: there are too many cells. */
static bool add_feature(struct features *features, struct shuffled_feature feature)
{
    feature.cells = mem_alloc_array(features->rows, sizeof *feature.cells);
    vec_push(&features->list, feature);
    return features->list.len * features->rows <= CELLS_MAX;
}

static bool add_column(struct features *features, struct str name)
{
    row_columns_add(&features->columns, name);
    const char *column = features->columns.list.ptr[features->list.len].name;
    return add_feature(features, (struct shuffled_feature){ .name = mem_strdup(column),
                                                            .column = column });
}

static bool cut_row(struct features *features, size_t row, struct str text)
{
    AUTO_STRBUF struct strbuf room = STRBUF_INIT(text.len);
    struct str key = { .len = 0 };
    struct str value = { .len = 0 };
    if (features->brackets[0] == '\0') {
        features->list.ptr[0].cells[row] = text;
        return true;
    }
    struct json_items items = json_items(text);
    for (size_t at = 0; json_items_next(&items, &key, &value); at++) {
        if (items.keyed) { /* the columns keep the order of the fields */
            struct str name = json_view_string(key, &room);
            at = row_columns_find(&features->columns, name);
            if (at == features->list.len && !add_column(features, name)) {
                return false;
            }
        }
        ASSERT(at < features->list.len);
        features->list.ptr[at].cells[row] = value;
    }
    return true;
}

/* Appends a list's brackets and commas, and returns its length as a flat list. 0: the
 * value is not a list, or contains strings or objects. */
static size_t read_shape(struct str value, struct strbuf *out)
{
    size_t numbers = 1;
    if (str_at(value, 0) != '[' || str_contains(value, "\"")) {
        return 0;
    }
    for (size_t i = 0; i < value.len; i++) {
        strbuf_add(out, &value.ptr[i], strchr("[],", value.ptr[i]) != NULL ? 1 : 0);
        numbers += value.ptr[i] == ',';
    }
    return numbers;
}

static size_t count_pieces(const struct shuffled_feature *column, size_t rows)
{
    AUTO_STRBUF struct strbuf first = STRBUF_INIT(column->cells[0].len);
    size_t numbers = read_shape(column->cells[0], &first);
    bool is_cut = column->is_input && numbers > 1 && numbers <= TENSOR_NUMBERS_MAX;
    for (size_t row = 1; row < rows && is_cut; row++) {
        AUTO_STRBUF struct strbuf shape = STRBUF_INIT(column->cells[row].len);
        is_cut = read_shape(column->cells[row], &shape) == numbers
                 && str_eq(strbuf_str(&shape), strbuf_str(&first));
    }
    return is_cut ? numbers : 1;
}

/* Adds the column, or its numbers. Consumes its cells. */
static bool add_pieces(struct features *features, const struct shuffled_feature *column)
{
    size_t len = count_pieces(column, features->rows);
    bool fits = true;
    for (size_t i = 0; i < len && fits; i++) {
        struct shuffled_feature piece = *column;
        piece.name =
            len > 1 ? mem_printf("%s[%zu]", column->name, i) : mem_strdup(column->name);
        piece.continues = i > 0;
        fits = add_feature(features, piece);
        struct str *cells = features->list.ptr[features->list.len - 1].cells;
        for (size_t row = 0; row < features->rows; row++) {
            cells[row] = column->cells[row];
            if (len > 1) {
                str_split_next(&column->cells[row], ',', &cells[row]);
            }
        }
    }
    return fits;
}

enum err_code features_cut(const struct reader *reader,
                           const struct signature *signature,
                           const struct str *rows,
                           size_t rows_len,
                           struct features *out,
                           struct err *err)
{
    CLEANUP(map_str_fini) struct map_str inputs = {};
    const struct row_columns *columns = reader_columns(reader);
    bool is_json = reader_form(reader)->json;
    bool is_item = columns->as_items && !is_json; /* only the first column is sent */
    CLEANUP(features_fini) struct features whole = { .rows = rows_len };
    whole.brackets = is_json ? "{}" : is_item ? "" : "[]";
    bool fits = true;
    for (size_t i = 0; i < columns->list.len && fits && !is_json; i++) {
        const struct column *column = &columns->list.ptr[i];
        if (column->sent != NULL && !column->is_label
            && !(is_item && whole.list.len > 0)) {
            fits = add_column(&whole, str_from(column->sent));
        }
    }
    for (size_t row = 0; row < rows_len && fits && (is_json || whole.list.len > 0);
         row++) {
        fits = cut_row(&whole, row, rows[row]);
    }
    if (whole.list.len == 0) {
        return err_set(err, ERR_INVALID, "the file has no column besides the label");
    }
    *out = (struct features){ .rows = rows_len,
                              .brackets = whole.brackets,
                              .columns = whole.columns };
    whole.columns = (struct row_columns){ .as_items = false };
    table_inputs_index(columns->as_items ? NULL : signature, &inputs);
    for (size_t i = 0; i < whole.list.len && fits; i++) {
        struct shuffled_feature *column = &whole.list.ptr[i];
        column->is_input =
            map_str_len(&inputs) == 0 || map_str_has(&inputs, str_from(column->name));
        fits = add_pieces(out, column);
        mem_free(mem_take(&column->cells));
    }
    return fits ? ERR_OK
                : err_set(err, ERR_INVALID,
                          "%zu rows have more than 50 million cells: lower --max-rows",
                          rows_len);
}

void features_join(const struct features *features,
                   size_t row,
                   size_t donor,
                   struct strbuf *out)
{
    const char *comma = "";
    size_t bracket = strlen(features->brackets) / 2;
    strbuf_add(out, features->brackets, bracket);
    for (size_t i = 0; i < features->list.len; i++) {
        const struct shuffled_feature *feature = &features->list.ptr[i];
        struct str cell = feature->cells[feature->is_shuffled ? donor : row];
        if (cell.len == 0) {
            continue;
        }
        strbuf_adds(out, comma);
        if (features->brackets[0] == '{' && !feature->continues) {
            json_emit_str(str_from(feature->column), out);
            strbuf_addc(out, ':');
        }
        strbuf_add_str(out, cell);
        comma = ",";
    }
    strbuf_adds(out, features->brackets + bracket);
    strbuf_addc(out, ',');
}
