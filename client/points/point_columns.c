/* SPDX-License-Identifier: Apache-2.0 */
/* point_columns.c – recognises the column names of winnow, Optuna, MLflow,
 * scikit-learn, Ray Tune and W&B, and reads points and results from rows.
 *
 * The sweep's names take precedence over built-in ones: if a parameter is called
 * `agent` or `value`, the column of that name is this parameter. */
#include "client/points/points.h"

#include <math.h>

#include "base/json_reader.h"
#include "client/points/internal.h"
#include "core/spec/expr.h"
#include "core/spec/point.h"

/* Prefixes of parameter columns. */
static const char *const param_heads[] = { "params.", "params_", "param_",
                                           "config/", "config.", "" };
/* Prefixes of metric columns. */
static const char *const metric_heads[] = { "metrics.", "metrics_", "values_", "value_",
                                            "values.",  "summary.", "" };
static const char *const own_names[] = {
    "value",    "state",  "status", "State",   "Status",  "step",     "run_id",
    "trial_id", "params", "config", "metrics", "summary", "values_0", "trial_status",
};
/* Keys whose value is an object of parameters or metrics. */
static const char *const param_groups[] = { "params", "config" };
static const char *const metric_groups[] = { "metrics", "summary", "values" };

/* Names the metric in the `value` column; `winnow export` writes it. */
#define OBJECTIVE_COLUMN "objective"

static const json_t *cell_in(const json_t *row, const char *column)
{
    const json_t *cell = column != NULL ? json_object_get(row, column) : NULL;
    return json_is_null(cell) ? NULL : cell;
}

/* ---- known column names ---- */

void point_columns_known(const struct sweep_spec *spec, struct map_str *known)
{
    for (size_t h = 0; h < ARRAY_LEN(param_heads); h++) {
        for (size_t i = 0; i < spec->space->len; i++) {
            AUTO_FREE char *name =
                mem_printf("%s%s", param_heads[h], spec->space->params[i].name);
            map_str_set(known, str_from(name), NULL);
        }
    }
    for (size_t i = 0; i < results_len(spec) * ARRAY_LEN(metric_heads); i++) {
        AUTO_FREE char *name =
            mem_printf("%s%s", metric_heads[i % ARRAY_LEN(metric_heads)],
                       results_at(spec, i / ARRAY_LEN(metric_heads))->metric);
        map_str_set(known, str_from(name), NULL);
    }
    for (size_t i = 0; i < ARRAY_LEN(own_names); i++) {
        map_str_set(known, str_from(own_names[i]), NULL);
    }
}

/* ---- names ---- */

/* The columns of a table. The maps hold an index into `all` plus one, or SIZE_MAX for a
 * normalised name that several columns share. */
struct names {
    json_t *all; /* strings */
    struct map_str exact;
    struct map_str loose;
};

/* People write `val_loss` as `Val Loss`, and Tune `net.layers` as `net/layers`. */
static char *fold(struct str name)
{
    name = str_trim(name);
    char *folded = mem_strndup(name.ptr, name.len);
    for (size_t i = 0; i < name.len; i++) {
        char c = folded[i];
        folded[i] = (char)(c == ' ' || c == '-'   ? '_'
                           : c == '/'             ? '.'
                           : c >= 'A' && c <= 'Z' ? c - 'A' + 'a'
                                                  : c);
    }
    return folded;
}

static void add_name(struct names *names, const char *name)
{
    if (name[0] == '\0' || map_str_has(&names->exact, str_from(name))) {
        return;
    }
    AUTO_FREE char *folded = fold(str_from(name));
    json_push(names->all, json_string(name));
    size_t place = json_array_size(names->all);
    bool several = map_str_has(&names->loose, str_from(folded));
    /* The maps store integers. NOLINTBEGIN(performance-no-int-to-ptr) */
    map_str_set(&names->exact, str_from(name), (void *)place);
    map_str_set(&names->loose, str_from(folded), (void *)(several ? SIZE_MAX : place));
    /* NOLINTEND(performance-no-int-to-ptr) */
}

static void names_init(struct names *names, const struct csv_table *table)
{
    *names = (struct names){ .all = json_array() };
    for (size_t i = 0; i < json_array_size(table->names); i++) {
        add_name(names, json_string_value(json_array_get(table->names, i)));
    }
    for (size_t i = 0; i < json_array_size(table->rows); i++) {
        const char *name = NULL;
        json_t *value = NULL;
        json_object_foreach(json_array_get(table->rows, i), name, value)
        {
            add_name(names, name);
        }
    }
}

static void names_fini(struct names *names)
{
    json_decref(names->all);
    map_str_fini(&names->exact);
    map_str_fini(&names->loose);
}

/* The column of this name, or else the only one that matches it after fold(); NULL:
 * there is none. Borrowed. */
static const char *names_find(const struct names *names, const char *wanted)
{
    size_t place = (uintptr_t)map_str_get(&names->exact, str_from(wanted));
    if (place == 0) {
        AUTO_FREE char *folded = fold(str_from(wanted));
        place = (uintptr_t)map_str_get(&names->loose, str_from(folded));
    }
    return place == 0 || place == SIZE_MAX
               ? NULL
               : json_string_value(json_array_get(names->all, place - 1));
}

/* The column head + name, owned; NULL: there is none. */
static char *column_of(const struct names *names, const char *head, const char *name)
{
    AUTO_FREE char *wanted = mem_printf("%s%s", head, name);
    return mem_strdup(names_find(names, wanted));
}

/* ---- classifying columns ---- */

/* Looks up a possibly nested key: `a.b` and `a/b` also find b in the object a. */
static const json_t *member_in(const json_t *object, const char *name)
{
    const json_t *found = json_object_get(object, name);
    for (size_t at = strcspn(name, "./"); found == NULL && name[at] != '\0';
         at += 1 + strcspn(name + at + 1, "./")) {
        AUTO_FREE char *head = mem_strndup(name, at);
        const json_t *inner = json_object_get(object, head);
        found = json_is_object(inner) ? json_object_get(inner, name + at + 1) : NULL;
    }
    return found;
}

/* The group that is an object in this row; NULL: none. */
static const char *group_of(const json_t *row, const char *const *groups, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (json_is_object(json_object_get(row, groups[i]))) {
            return groups[i];
        }
    }
    return NULL;
}

/* All parameter columns share one prefix: the one that matches most parameters. */
static void find_params(const struct names *names, struct point_columns *out)
{
    const struct space *space = out->spec->space;
    size_t most = 0;
    out->prefix = "";
    for (size_t h = 0; h < ARRAY_LEN(param_heads); h++) {
        size_t found = 0;
        for (size_t i = 0; i < space->len; i++) {
            AUTO_FREE char *column =
                column_of(names, param_heads[h], space->params[i].name);
            found += column != NULL ? 1u : 0u;
        }
        if (found > most) {
            most = found;
            out->prefix = param_heads[h];
        }
    }
    out->params = mem_alloc_array(space_len_all(space), sizeof *out->params);
    for (size_t i = 0; i < space_len_all(space); i++) {
        out->params[i] = column_of(names, out->prefix, space->params[i].name);
    }
}

/* If a row has an object of parameters, that replaces the parameter columns. But a
 * table with both, such as scikit-learn's, is read from its prefixed columns. */
static void find_nested(const struct points_file *file,
                        const json_t *first,
                        struct point_columns *out)
{
    const char *group = group_of(first, param_groups, ARRAY_LEN(param_groups));
    if (group == NULL || (!file->is_json && out->prefix[0] != '\0')) {
        return;
    }
    out->nested = group;
    out->prefix = "params.";
    for (size_t i = 0; i < space_len_all(out->spec->space); i++) {
        mem_free(mem_take(&out->params[i]));
    }
}

static bool is_param(const struct point_columns *columns, const char *column)
{
    for (size_t i = 0; i < space_len_all(columns->spec->space); i++) {
        if (columns->params[i] != NULL && strcmp(columns->params[i], column) == 0) {
            return true;
        }
    }
    return false;
}

/* The first of the `wanted` columns that exists and is not a parameter, or NULL. */
static char *other_column(const struct names *names,
                          const struct point_columns *columns,
                          const char *const *wanted,
                          size_t len)
{
    for (size_t i = 0; i < len; i++) {
        const char *column = names_find(names, wanted[i]);
        if (column != NULL && !is_param(columns, column)) {
            return mem_strdup(column);
        }
    }
    return NULL;
}

static void
find_metric(const json_t *rows, const struct names *names, struct point_columns *out)
{
    for (size_t i = 0; i < json_array_size(rows) && !out->metrics; i++) {
        const json_t *row = json_array_get(rows, i);
        out->metrics = group_of(row, metric_groups, ARRAY_LEN(metric_groups)) != NULL;
    }
    for (size_t h = 0; h < ARRAY_LEN(metric_heads) && out->metric == NULL; h++) {
        AUTO_FREE char *name =
            mem_printf("%s%s", metric_heads[h], out->spec->objective.metric);
        const char *wanted = name;
        out->metric = other_column(names, out, &wanted, 1);
    }
}

static void find_others(const struct names *names, struct point_columns *out)
{
    static const char *const value[] = { "value" };
    static const char *const step[] = { "step", "training_iteration", "_step" };
    static const char *const run[] = { "run_id", "trial_id" };
    out->value = other_column(names, out, value, ARRAY_LEN(value));
    out->step = other_column(names, out, step, ARRAY_LEN(step));
    out->run = other_column(names, out, run, ARRAY_LEN(run));
}

static bool is_result_column(const struct sweep_spec *spec, const char *column)
{
    AUTO_FREE char *folded = fold(str_from(column));
    for (size_t i = 0; i < results_len(spec) * ARRAY_LEN(metric_heads); i++) {
        AUTO_FREE char *name =
            mem_printf("%s%s", metric_heads[i % ARRAY_LEN(metric_heads)],
                       results_at(spec, i / ARRAY_LEN(metric_heads))->metric);
        AUTO_FREE char *wanted = fold(str_from(name));
        if (strcmp(folded, wanted) == 0) {
            return true;
        }
    }
    return false;
}

/* Optuna numbers the objectives of a study that has several and does not name them. */
static void
find_numbered(const json_t *rows, const struct names *names, struct point_columns *out)
{
    for (size_t i = 0; i < json_array_size(names->all) && out->other_values == NULL;
         i++) {
        const char *name = json_string_value(json_array_get(names->all, i));
        if (str_starts(str_from(name), STR_LIT("values_")) && !is_param(out, name)
            && !is_result_column(out->spec, name)) {
            out->other_values = mem_strdup(name);
        }
    }
    if (point_columns_have_value(out)) {
        return;
    }
    for (bool found = true; found; out->numbered_len += found ? 1 : 0) {
        AUTO_FREE char *name = mem_printf("values_%zu", out->numbered_len);
        found = names_find(names, name) != NULL;
    }
    for (size_t i = 0; i < json_array_size(rows) && out->numbered_len == 0; i++) {
        out->numbered_len =
            json_array_size(json_object_get(json_array_get(rows, i), "values"));
    }
}

/* The cell of the i-th objective in a table that numbers them. */
static const json_t *
numbered_cell(const struct point_columns *columns, const json_t *row, size_t i)
{
    if (i >= columns->numbered_len) {
        return NULL;
    }
    AUTO_FREE char *name = mem_printf("values_%zu", i);
    const json_t *cell = cell_in(row, name);
    return cell != NULL ? cell : json_array_get(json_object_get(row, "values"), i);
}

static enum column_use use_in_table(const void *ctx, const char *name)
{
    const struct point_columns *columns = ctx;
    for (size_t h = 0; param_heads[h][0] != '\0'; h++) {
        if (str_starts(str_from(name), str_from(param_heads[h]))) {
            return COLUMN_PARAMETER;
        }
    }
    if (is_param(columns, name)) {
        return COLUMN_PARAMETER;
    }
    return is_result_column(columns->spec, name) ? COLUMN_RESULT : COLUMN_UNUSED;
}

static enum column_use use_in_sweep(const void *ctx, const char *name)
{
    (void)ctx;
    return strcmp(name, "state") == 0 ? COLUMN_UNUSED : COLUMN_PARAMETER;
}

static enum err_code convert_numbers(const struct points_file *file,
                                     const struct point_columns *columns,
                                     struct err *err)
{
    CLEANUP(map_str_fini) struct map_str used = {};
    const char *const results[] = { columns->value, columns->metric,
                                    columns->numbered_len > 0 ? "values_0" : NULL };
    const struct space *space = columns->spec->space;
    for (size_t i = 0; i < ARRAY_LEN(results); i++) {
        if (results[i] != NULL) {
            (void)map_str_set(&used, str_from(results[i]), NULL);
        }
    }
    for (size_t i = 0; i < space->len; i++) {
        if (columns->params[i] != NULL) {
            (void)map_str_set(&used, str_from(columns->params[i]), &space->params[i]);
        }
    }
    return point_numbers_convert(file, &used, err);
}

enum err_code point_columns_find(const struct sweep_spec *spec,
                                 const struct points_file *file,
                                 struct point_columns *out,
                                 struct err *err)
{
    struct names names;
    struct point_columns columns = { .spec = spec };
    const json_t *first = json_array_get(file->table.rows, 0);
    names_init(&names, &file->table);
    find_params(&names, &columns);
    find_nested(file, first, &columns);
    find_metric(file->table.rows, &names, &columns);
    find_others(&names, &columns);
    find_numbered(file->table.rows, &names, &columns);
    row_states_find(file->table.rows, file->is_sweep ? use_in_sweep : use_in_table,
                    &columns, &columns.states);
    names_fini(&names);
    columns.decimal =
        file->is_json || columns.nested != NULL ? DECIMAL_TYPED : DECIMAL_POINT;
    enum err_code code = file->is_json ? ERR_OK : convert_numbers(file, &columns, err);
    if (code != ERR_OK) {
        point_columns_fini(&columns);
        return code;
    }
    *out = columns;
    return ERR_OK;
}

void point_columns_fini(struct point_columns *columns)
{
    for (size_t i = 0;
         columns->params != NULL && i < space_len_all(columns->spec->space); i++) {
        mem_free(columns->params[i]);
    }
    mem_free(columns->params);
    mem_free(columns->value);
    mem_free(columns->metric);
    mem_free(columns->other_values);
    row_states_fini(&columns->states);
    mem_free(columns->step);
    mem_free(columns->run);
    *columns = (struct point_columns){ .spec = NULL };
}

/* ---- points ---- */

static bool is_missing(const json_t *cell)
{
    return cell == NULL || json_is_null(cell)
           || (json_is_string(cell)
               && cell_is_missing(str_from(json_string_value(cell))));
}

/* Reads an active parameter. An empty cell may be the empty string, or null. */
static enum err_code read_param(const struct point_columns *columns,
                                size_t i,
                                const json_t *cell,
                                double *out,
                                struct err *err)
{
    const struct space *space = columns->spec->space;
    AUTO_JSON json_t *empty = json_string("");
    enum err_code code = param_cell_read(space, i, cell != NULL ? cell : empty,
                                         columns->decimal, out, err);
    return code == ERR_OK || !is_missing(cell)
               ? code
               : err_set(err, ERR_INVALID, "the point needs a value for '%s'",
                         space->params[i].name);
}

/* False: the row has no such column, which differs from an empty cell. */
static bool find_param_cell(const struct point_columns *columns,
                            const json_t *row,
                            size_t i,
                            const json_t **cell_out)
{
    if (columns->nested != NULL) {
        *cell_out = member_in(json_object_get(row, columns->nested),
                              columns->spec->space->params[i].name);
        return *cell_out != NULL;
    }
    const char *column = columns->params[i];
    *cell_out = column != NULL ? json_object_get(row, column) : NULL;
    return column != NULL;
}

/* Index of the choice nearest to the number; -1: not all choices are numbers. */
static int64_t nearest_item(const struct param *param, double number)
{
    int64_t nearest = -1;
    double least = HUGE_VAL;
    for (size_t k = 0; k < param->items_len; k++) {
        double item = 0;
        if (!value_number(param->items[k], &item)) {
            return -1;
        }
        /* Lists of positive numbers, such as batch sizes, usually grow by factors. */
        double distance =
            item > 0 && number > 0 ? fabs(log(item / number)) : fabs(item - number);
        if (distance < least) {
            least = distance;
            nearest = (int64_t)k;
        }
    }
    return nearest;
}

enum cell_fit point_columns_fit(const struct point_columns *columns,
                                const json_t *row,
                                size_t i,
                                double *out)
{
    const struct space *space = columns->spec->space;
    const json_t *cell = NULL;
    double value = 0;
    if (!find_param_cell(columns, row, i, &cell)) {
        return FIT_MISSING;
    }
    if (read_param(columns, i, cell, &value, NULL) == ERR_OK) {
        *out = value;
        return FIT_EXACT;
    }
    if (is_missing(cell)) {
        return FIT_MISSING;
    }
    AUTO_JSON json_t *plain = point_columns_plain(columns, cell);
    if (!json_is_number(plain)) {
        return FIT_NONE;
    }
    value = json_number_value(plain);
    value = space->params[i].kind == PARAM_CHOICE
                ? (double)nearest_item(&space->params[i], value)
                : space_snap(space, i, value);
    if (space->params[i].kind == PARAM_CHOICE && value < 0) {
        return FIT_NONE;
    }
    *out = value;
    return FIT_NEAREST;
}

/* A row without any parameter is probably of another program, and gets no guesses. */
static enum err_code fill_missing(const struct point_columns *columns,
                                  const json_t *row,
                                  size_t i,
                                  double *out,
                                  struct err *err)
{
    const struct space *space = columns->spec->space;
    const struct param *param = &space->params[i];
    bool may_guess = false;
    for (size_t k = 0; columns->guesses != nullptr && k < space->len && !may_guess;
         k++) {
        may_guess = find_param_cell(columns, row, k, &(const json_t *){});
    }
    const json_t *guess = json_object_get(columns->guesses, param->name);
    return may_guess && guess != nullptr
               ? param_cell_read(space, i, guess, DECIMAL_TYPED, out, err)
               : err_set(err, ERR_INVALID,
                         "the point needs a value for '%s', but no column or key has "
                         "that name%s%s",
                         param->name,
                         may_guess ? "; give the value that it had then as its `guess`"
                                   : "",
                         columns->nested != NULL && param->when == NULL
                             ? "; if the parameter is conditional, give it a `when`"
                             : "");
}

enum err_code point_columns_point(const struct point_columns *columns,
                                  const json_t *row,
                                  json_t **params_out,
                                  struct err *err)
{
    const struct space *space = columns->spec->space;
    AUTO_FREE double *x = mem_alloc_array(space->len, sizeof *x);
    for (size_t i = 0; i < space->len; i++) {
        x[i] = (double)NAN;
    }
    for (size_t k = 0; k < space->len; k++) {
        uint32_t i = space->topo[k];
        const struct param *param = &space->params[i];
        if (param->when != NULL && expr_eval(param->when, space, x) != TRUTH_TRUE) {
            continue;
        }
        const json_t *cell = NULL;
        if (space_is_on_request(space, i)
            && point_columns_fit(columns, row, i, &(double){}) == FIT_MISSING) {
            continue;
        }
        if (!find_param_cell(columns, row, i, &cell)) {
            if (fill_missing(columns, row, i, &x[i], err) != ERR_OK) {
                return ERR_INVALID;
            }
            continue;
        }
        enum err_code code = read_param(columns, i, cell, &x[i], err);
        if (code != ERR_OK) {
            return code;
        }
    }
    for (size_t i = space->len; i < space_len_all(space); i++) {
        const json_t *cell = nullptr;
        AUTO_JSON json_t *given = find_param_cell(columns, row, i, &cell)
                                      ? point_columns_plain(columns, cell)
                                      : nullptr;
        if (point_check_computed(space, i, x, given, err) != ERR_OK) {
            return ERR_INVALID;
        }
    }
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
    space_print_json(space, x, &text);
    return json_parse(strbuf_cstr(&text), text.len, params_out, err);
}

enum err_code point_columns_strict(const struct sweep_spec *spec,
                                   const json_t *params,
                                   struct err *err)
{
    const char *name = NULL;
    json_t *value = NULL;
    /* It is not modified. NOLINTNEXTLINE(performance-no-int-to-ptr) */
    json_object_foreach((json_t *)(uintptr_t)params, name, value)
    {
        if (space_find_all(spec->space, name) >= 0) {
            continue;
        }
        AUTO_JSON json_t *alone = json_object();
        AUTO_FREE double *x = mem_alloc_array(spec->space->len, sizeof *x);
        json_put(alone, name, json_incref(value));
        return point_from_json(spec->space, alone, x, err);
    }
    return ERR_OK;
}

/* ---- results ---- */

static enum err_code read_value(const char *name,
                                enum decimal decimal,
                                const json_t *cell,
                                double *out,
                                struct err *err)
{
    *out = (double)NAN;
    if (is_missing(cell) || json_f64_value(cell, out) == ERR_OK) {
        return ERR_OK;
    }
    if (json_is_string(cell)
        && cell_number(str_from(json_string_value(cell)), decimal, out)) {
        return ERR_OK;
    }
    AUTO_FREE char *text = json_is_string(cell) ? mem_strdup(json_string_value(cell))
                                                : json_dump_line(cell);
    return err_set(err, ERR_INVALID, "'%s' must be a number, not '%.40s'", name, text);
}

/* Reads the objective by its metric name, not from the `value` column. */
static enum err_code read_metric(const struct point_columns *columns,
                                 const json_t *row,
                                 double *out,
                                 struct err *err)
{
    const char *group = group_of(row, metric_groups, ARRAY_LEN(metric_groups));
    const json_t *cell = cell_in(row, columns->metric);
    if (cell == NULL && group != NULL) {
        cell = member_in(json_object_get(row, group), columns->spec->objective.metric);
    }
    cell = cell != NULL ? cell : numbered_cell(columns, row, 0);
    return read_value(columns->spec->objective.metric, columns->decimal, cell, out,
                      err);
}

/* The index of the objective with this metric; SIZE_MAX: it is not an objective. */
static size_t objective_index(const struct sweep_spec *spec, const char *metric)
{
    for (size_t i = 0; i < objectives_len(spec); i++) {
        if (strcmp(results_at(spec, i)->metric, metric) == 0) {
            return i;
        }
    }
    return SIZE_MAX;
}

json_t *point_columns_results(const struct point_columns *columns, const json_t *row)
{
    const char *group = group_of(row, metric_groups, ARRAY_LEN(metric_groups));
    json_t *results = NULL;
    for (size_t i = 1; i < results_len(columns->spec); i++) {
        const char *metric = results_at(columns->spec, i)->metric;
        double value = (double)NAN;
        const json_t *cell =
            group != NULL ? member_in(json_object_get(row, group), metric) : NULL;
        for (size_t h = 0; cell == NULL && h < ARRAY_LEN(metric_heads); h++) {
            AUTO_FREE char *name = mem_printf("%s%s", metric_heads[h], metric);
            cell = is_param(columns, name) ? NULL : cell_in(row, name);
        }
        if (cell == NULL) {
            cell = numbered_cell(columns, row, objective_index(columns->spec, metric));
        }
        if (read_value(metric, columns->decimal, cell, &value, NULL) == ERR_OK
            && !isnan(value)) {
            results = results != NULL ? results : json_object();
            json_put_f64(results, metric, value);
        }
    }
    return results;
}

bool point_columns_have_value(const struct point_columns *columns)
{
    return columns->value != NULL || columns->metric != NULL || columns->metrics
           || columns->numbered_len > 0;
}

enum err_code point_columns_check_values(const struct point_columns *columns,
                                         struct err *err)
{
    const char *metric = columns->spec->objective.metric;
    size_t objectives = objectives_len(columns->spec);
    if (columns->numbered_len > 0 && columns->numbered_len != objectives) {
        return err_set(
            err, ERR_INVALID,
            "the table has %zu objectives, values_0 to values_%zu, and the sweep "
            "has %zu: rename the columns to the sweep's metrics, such as '%s'",
            columns->numbered_len, columns->numbered_len - 1, objectives, metric);
    }
    if (point_columns_have_value(columns)) {
        return ERR_OK;
    }
    /* Optuna sorts named objectives alphabetically, so position cannot be used. */
    if (columns->other_values != NULL) {
        return err_set(err, ERR_INVALID,
                       "named objectives such as '%s' are matched by name, and none is "
                       "'values_%s': rename the columns to the sweep's metrics",
                       columns->other_values, metric);
    }
    return err_set(err, ERR_INVALID,
                   "cannot find the objective: no column or key is named 'value' or "
                   "'%s'; name another with --metric, or with 'metric' in a sweep file",
                   metric);
}

const char *point_columns_objective(const struct point_columns *columns,
                                    const json_t *row)
{
    const char *name = json_str(row, OBJECTIVE_COLUMN);
    double number = 0;
    bool is_named = name != NULL && columns->value != NULL
                    && !is_param(columns, OBJECTIVE_COLUMN)
                    && !cell_number(str_from(name), columns->decimal, &number);
    return is_named ? name : NULL;
}

void point_columns_set_objective(const struct point_columns *columns,
                                 const char *metric,
                                 json_t *row)
{
    if (json_object_get(row, OBJECTIVE_COLUMN) == NULL
        && !is_param(columns, OBJECTIVE_COLUMN)) {
        json_put_str(row, OBJECTIVE_COLUMN, metric);
    }
}

bool point_columns_step(const struct point_columns *columns,
                        const json_t *row,
                        int64_t *out)
{
    AUTO_JSON json_t *step = point_columns_plain(columns, cell_in(row, columns->step));
    return cell_integer(step, out);
}

/* In winnow's tables `value` takes precedence over the metric's column, as a sweep may
 * use the best step. In tables without parameter prefixes, the two must agree. */
enum err_code point_columns_value(const struct point_columns *columns,
                                  const json_t *row,
                                  double *out,
                                  struct err *err)
{
    double value = (double)NAN;
    double metric = (double)NAN;
    const char *target = columns->spec->objective.metric;
    const char *objective = point_columns_objective(columns, row);
    enum err_code code = read_metric(columns, row, &metric, err);
    if (code == ERR_OK
        && (objective != NULL ? strcmp(objective, target) == 0
                              : !columns->metric_named)) {
        code = read_value("value", columns->decimal, cell_in(row, columns->value),
                          &value, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    *out = isnan(value) ? metric : value;
    if (columns->prefix[0] != '\0' || isnan(value) || isnan(metric)
        || (value >= metric && value <= metric)) {
        return ERR_OK;
    }
    return err_set(err, ERR_INVALID,
                   "'value' and '%s' differ, and either could be the objective: remove "
                   "one of them",
                   columns->metric != NULL ? columns->metric : target);
}

json_t *point_columns_plain(const struct point_columns *columns, const json_t *cell)
{
    const char *text = json_string_value(cell);
    int64_t integer = 0;
    double real = 0;
    if (text == NULL) {
        return cell != NULL ? json_deep_copy(cell) : NULL;
    }
    if (num_parse_i64(str_trim(str_from(text)), &integer) == ERR_OK) {
        return json_integer(integer);
    }
    return cell_number(str_from(text), columns->decimal, &real) ? json_f64(real)
                                                                : json_string(text);
}
