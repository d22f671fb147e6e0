/* SPDX-License-Identifier: Apache-2.0 */
/* booster_input.c – matches columns with features, and converts cells to numbers as
 * pandas and the libraries' Python packages do. */
#include "serving/model/booster.h"

#include <math.h>

#include "base/json_reader.h"
#include "base/json_view.h"

#define NO_FEATURE SIZE_MAX

struct booster_column {
    const char *name; /* NULL: none */
    size_t feature;   /* NO_FEATURE: the model does not use it */
    bool is_float32;
};

/* ---- columns ---- */

static bool is_float32(const struct booster_input *input, const json_t *spec)
{
    const char *dtype = json_str(spec, "dtype");
    /* Both libraries convert arrays of any other type to float32. */
    return input->is_tensor ? dtype != NULL && strcmp(dtype, "float64") != 0
                            : strcmp(json_text(spec, "type"), "float") == 0;
}

/* pandas numbers the columns of a frame that has no names. Such numbers count as names
 * only if the model has them too. */
static bool has_names(const struct booster_input *input)
{
    for (size_t i = 0; i < input->columns_len; i++) {
        const char *name = input->columns[i].name;
        uint64_t number = 0;
        if (name != NULL
            && (num_parse_u64(str_from(name), &number) != ERR_OK || number != i
                || booster_feature(input->booster, name) != NULL)) {
            return true;
        }
    }
    return false;
}

static enum err_code match_positions(struct booster_input *input, struct err *err)
{
    if (input->columns_len != input->booster->features.len) {
        return err_set(err, ERR_USAGE, "the model expects %zu columns, but got %zu",
                       input->booster->features.len, input->columns_len);
    }
    for (size_t i = 0; i < input->columns_len; i++) {
        input->columns[i].feature = i;
    }
    input->is_by_position = true;
    return ERR_OK;
}

static enum err_code match_names(struct booster_input *input, struct err *err)
{
    const struct booster *booster = input->booster;
    AUTO_FREE const char **sources =
        mem_alloc_array(booster->features.len, sizeof(const char *));
    size_t found = 0;
    for (size_t i = 0; i < input->columns_len; i++) {
        struct booster_column *column = &input->columns[i];
        const struct feature *feature =
            column->name != NULL ? booster_feature(booster, column->name) : NULL;
        column->feature =
            feature != NULL ? (size_t)(feature - booster->features.ptr) : NO_FEATURE;
        if (feature != NULL && sources[column->feature] != NULL) {
            return err_set(err, ERR_USAGE,
                           "the columns '%s' and '%s' both match the feature '%s'",
                           sources[column->feature], column->name, feature->name);
        }
        if (feature != NULL) {
            sources[column->feature] = column->name;
            found++;
        }
    }
    /* LightGBM ignores names, so a signature may use others. */
    if (found == 0
        && (!booster->has_real_names
            || (booster->has_signature && booster->kind == MODEL_LIGHTGBM))) {
        return match_positions(input, err);
    }
    /* Among numbered columns, a surplus one may be a label that shifts the others. */
    if (!booster->has_real_names && input->columns_len > booster->features.len
        && str_at(str_from(booster->features.ptr[0].name), 0) == '0') {
        return match_positions(input, err);
    }
    for (size_t i = 0; i < booster->features.len; i++) {
        if (sources[i] == NULL) {
            return err_set(
                err, ERR_USAGE,
                "the model's column '%s' is missing (the input has %zu of its "
                "%zu columns)",
                booster->features.ptr[i].name, found, booster->features.len);
        }
    }
    return ERR_OK;
}

enum err_code booster_input_init(struct booster_input *input,
                                 const struct booster *booster,
                                 const json_t *head,
                                 struct err *err)
{
    const char *form = json_text(head, "form");
    const json_t *specs = json_object_get(head, form); /* `columns` or `tensors` */
    *input = (struct booster_input){ .booster = booster,
                                     .is_tensor = strcmp(form, "tensor") == 0 };
    if (!input->is_tensor && !json_is_array(specs)) {
        return err_set(err, ERR_USAGE, "the model expects rows of numbers");
    }
    input->columns_len =
        input->is_tensor ? booster->features.len : json_array_size(specs);
    input->columns = mem_alloc_array(input->columns_len, sizeof *input->columns);
    for (size_t i = 0; i < input->columns_len; i++) {
        const json_t *spec = input->is_tensor ? head : json_array_get(specs, i);
        input->columns[i].name = input->is_tensor ? NULL : json_str(spec, "name");
        input->columns[i].is_float32 = is_float32(input, spec);
    }
    return has_names(input) ? match_names(input, err) : match_positions(input, err);
}

void booster_input_describe(const struct booster_input *input, json_t *layout)
{
    const struct booster *booster = input->booster;
    json_t *features = json_object();
    json_t *inputs = json_array();
    for (size_t i = 0; i < booster->features.len; i++) {
        const char *name = booster->features.ptr[i].name;
        if (name != NULL && str_is_utf8(str_from(name))) {
            json_put_i64(features, name, (int64_t)i);
        }
        json_push(inputs, json_null());
    }
    for (size_t i = 0; i < input->columns_len; i++) {
        const struct booster_column *column = &input->columns[i];
        if (column->name != NULL && column->feature == NO_FEATURE) {
            json_put_bool(json_object_get(layout, "ignored"), column->name, true);
        } else if (column->name != NULL) {
            (void)json_array_set_new(inputs, column->feature, json_utf8(column->name));
        }
    }
    json_put(layout, "inputs", inputs);
    json_put(layout, "features", features);
    json_put_bool(layout, "by_position", input->is_by_position);
}

void booster_input_fini(struct booster_input *input)
{
    mem_free(input->columns);
    *input = (struct booster_input){ .booster = NULL };
}

/* ---- cells ---- */

static bool is_missing(struct str cell)
{
    return cell.ptr[0] == 'n' || cell.ptr[0] == 'N';
}

/* Infinity arrives as 1e999. */
static bool read_number(struct str cell, double *out)
{
    if (cell.ptr[0] == 't' || cell.ptr[0] == 'f') {
        *out = cell.ptr[0] == 't' ? 1 : 0;
        return true;
    }
    enum err_code code = num_parse_f64_ext(cell, out);
    if (code == ERR_TOOBIG) {
        *out = cell.ptr[0] == '-' ? -HUGE_VAL : HUGE_VAL;
    }
    return code == ERR_OK || code == ERR_TOOBIG;
}

/* Splits the next line into `cells`, one per column. */
static enum err_code split_row(const struct booster_input *input,
                               struct str *lines,
                               size_t row,
                               struct str *cells,
                               struct err *err)
{
    struct str line = {};
    struct str cell;
    size_t count = 0;
    str_split_next(lines, '\n', &line);
    line = str_trim(line);
    if (str_at(line, 0) != '[' || !str_ends(line, STR_LIT("]"))) {
        return err_set(err, ERR_USAGE, "row %zu is not a list of numbers", row + 1);
    }
    struct json_items items = json_items(line);
    for (; json_items_next(&items, NULL, &cell) && cell.len > 0; count++) {
        if (count < input->columns_len) {
            cells[count] = cell;
        }
    }
    return count == input->columns_len
               ? ERR_OK
               : err_set(err, ERR_USAGE,
                         "row %zu: the model expects %zu columns, but got %zu", row + 1,
                         input->columns_len, count);
}

static enum err_code convert_cell(const struct booster *booster,
                                  const struct booster_column *column,
                                  const struct categories *categories,
                                  struct str cell,
                                  double *out,
                                  struct err *err)
{
    *out = (double)NAN;
    /* A table's empty cell arrives as NaN. */
    if (cell.ptr[0] == 'N' && categories != NULL && categories->has_empty) {
        return err_set(err, ERR_USAGE,
                       "an empty cell could be the category \"\" or a missing value: "
                       "send JSON, with \"\" or null");
    }
    if (is_missing(cell)) {
        return ERR_OK;
    }
    if (categories != NULL) {
        enum err_code code = categories_code(categories, cell, out, err);
        if (code != ERR_OK) {
            return code;
        }
    } else if (!read_number(cell, out)) {
        *out = (double)NAN;
        return err_set(err, ERR_USAGE,
                       "the model expects a number, and has no categories for it");
    } else if (column->is_float32) {
        *out = (double)(float)*out;
    }
    /* XGBoost compares in single precision. */
    *out = (float)*out == (float)booster->missing ? (double)NAN : *out;
    return ERR_OK;
}

static enum err_code convert_row(const struct booster_input *input,
                                 const struct categories *const *placed,
                                 const struct str *cells,
                                 size_t row,
                                 double *out,
                                 struct err *err)
{
    for (size_t i = 0; i < input->columns_len; i++) {
        const struct booster_column *column = &input->columns[i];
        size_t at = column->feature;
        if (at == NO_FEATURE
            || convert_cell(input->booster, column, placed[at], cells[i], &out[at], err)
                   == ERR_OK
            || input->booster->features.ptr[at].is_unused) {
            continue;
        }
        return column->name != NULL
                   ? err_wrap(err, "column '%s', row %zu", column->name, row + 1)
                   : err_wrap(err, "column %zu, row %zu", i + 1, row + 1);
    }
    return ERR_OK;
}

/* ---- categories ---- */

static void
note_cell(const struct feature *feature, struct str cell, struct booster_seen *seen)
{
    seen->has_string = seen->has_string || cell.ptr[0] == '"';
    seen->has_number = seen->has_number || cell.ptr[0] != '"';
    if (isinf(feature->code_max) || seen->len == BOOSTER_SAMPLE_MAX) {
        return;
    }
    for (size_t i = 0; i < seen->len; i++) {
        if (str_eq(seen->sample[i], cell)) {
            return;
        }
    }
    seen->sample[seen->len++] = cell;
}

/* Fills in `seen`, which has an item per feature. */
static enum err_code survey(const struct booster_input *input,
                            struct str lines,
                            size_t rows,
                            struct booster_seen *seen,
                            struct err *err)
{
    AUTO_FREE struct str *cells = mem_alloc_array(input->columns_len, sizeof *cells);
    enum err_code code = ERR_OK;
    for (size_t row = 0; row < rows && code == ERR_OK; row++) {
        code = split_row(input, &lines, row, cells, err);
        for (size_t i = 0; i < input->columns_len && code == ERR_OK; i++) {
            size_t at = input->columns[i].feature;
            if (at != NO_FEATURE && !is_missing(cells[i])) {
                note_cell(&input->booster->features.ptr[at], cells[i], &seen[at]);
            }
        }
    }
    return code;
}

/* The libraries take the numbers of an array as codes, and those of a frame as values.
 * Where that differs, the sender's intention is unknown. */
static enum err_code check_codes(const struct booster *booster, struct err *err)
{
    for (size_t i = 0; i < booster->lists.len; i++) {
        if (!booster->lists.ptr[i].is_words && !booster->lists.ptr[i].is_identity) {
            return err_set(
                err, ERR_USAGE,
                "numbers in a matrix could be categories or their codes: send "
                "a table, such as 'dataframe_split', with the categories");
        }
    }
    return ERR_OK;
}

/* Finds the categories of each feature; `placed` starts as NULLs. */
static enum err_code place_categories(const struct booster_input *input,
                                      struct str lines,
                                      size_t rows,
                                      const struct categories **placed,
                                      struct err *err)
{
    const struct booster *booster = input->booster;
    if (input->is_tensor && str_chr(lines, '"') == lines.len) {
        return check_codes(booster, err);
    }
    if (!booster->is_unplaced) {
        for (size_t i = 0; i < booster->features.len; i++) {
            placed[i] = booster->features.ptr[i].categories;
        }
        return ERR_OK;
    }
    AUTO_FREE struct booster_seen *seen =
        mem_alloc_array(booster->features.len, sizeof *seen);
    enum err_code code = survey(input, lines, rows, seen, err);
    return code == ERR_OK ? booster_place(booster, seen, placed, err) : code;
}

enum err_code booster_input_read(const struct booster_input *input,
                                 const char *lines,
                                 size_t rows,
                                 double **out,
                                 struct err *err)
{
    size_t width = input->booster->features.len;
    struct str rest = str_from(lines);
    AUTO_FREE const struct categories **placed =
        mem_alloc_array(width, sizeof(const struct categories *));
    AUTO_FREE struct str *cells = mem_alloc_array(input->columns_len, sizeof *cells);
    /* It grows row by row, so that many short rows cannot claim a large matrix. */
    AUTO_VEC VEC(double) matrix = {};
    enum err_code code = place_categories(input, rest, rows, placed, err);
    for (size_t row = 0; row < rows && code == ERR_OK; row++) {
        code = split_row(input, &rest, row, cells, err);
        if (code == ERR_OK) {
            vec_reserve(&matrix, (row + 1) * width);
            code =
                convert_row(input, placed, cells, row, matrix.ptr + row * width, err);
        }
    }
    if (code == ERR_OK) {
        *out = mem_take(&matrix.ptr);
    }
    return code;
}
