/* SPDX-License-Identifier: Apache-2.0 */
/* table_choices.c – applies a table's options, and chooses what they leave open. */
#include "store/query/results/table.h"

#include <math.h>

#include "base/ascii.h"
#include "core/matrix_tags.h"
#include "core/metric_name.h"
#include "core/spec/table_options.h"
#include "store/query/query_matrix.h"

/* ---- options ---- */

static json_t *stored_options(struct store_reader *reader, const char *text)
{
    uint64_t matrix = ref_find_matrix(reader, text);
    struct stmt *row = NULL;
    json_t *options = NULL;
    if (matrix != 0) {
        row = stmt_of(&reader->db, SQL_TAG_ONE, matrix);
        bind_text(row, TAG_MATRIX_TABLE);
        options = stmt_next(row) ? json_loads(col_text(row, 0), 0, NULL) : NULL;
    } else {
        CLEANUP(subject_ref_fini)
        struct subject_ref ref = ref_find_subject(reader, text);
        row = stmt_of(&reader->db, SQL_RESULT_SWEEP, ref.run.run);
        AUTO_FREE char *name = NULL;
        struct err err = {};
        if (stmt_next(row)) {
            IGNORE_ERR(
                table_options_of_file(col_text(row, 1), "", &name, &options, &err),
                "it was accepted");
        }
    }
    stmt_end(row);
    return options;
}

json_t *table_options_merge(struct store_reader *reader,
                            struct json_reader *args,
                            const json_t *refs)
{
    const char *ref = json_string_value(json_array_get(refs, 0));
    const json_t *section = NULL;
    json_read_opt_object(args, "section", &section);
    AUTO_JSON json_t *stored = json_deep_copy(section);

    if (stored == NULL && ref != NULL && json_array_size(refs) == 1) {
        stored = stored_options(reader, ref);
    }
    json_t *options = json_object();
    const char *x_axis = json_str(args->object, "parameter");
    /* Each of these could contradict the file's `by` or `over`. */
    bool has_own_keys =
        json_str(args->object, "by") != NULL || json_str(args->object, "over") != NULL
        || (x_axis != NULL
            && str_list_has(str_from(json_text(stored, "over")), ',', x_axis));
    for (const char *const *name = table_option_names; *name != NULL; name++) {
        const char *given = NULL;
        json_read_opt_str(args, *name, &given);
        if (!has_own_keys || !str_list_has(STR_LIT("by over"), ' ', *name)) {
            json_copy_member(stored, *name, options, *name);
        }
        json_put_optional(options, *name, given);
        const char *value = json_str(options, *name);
        if (value != NULL && table_option_fault(*name, value) != NULL) {
            db_fail(&reader->db, ERR_USAGE, "%s is '%.50s', expected %s", *name, value,
                    table_option_fault(*name, value));
        }
    }
    json_t *names = table_option_pairs(json_object_get(stored, "names"));
    AUTO_JSON json_t *given = table_option_pairs(json_object_get(options, "names"));
    json_object_update(names, given);
    json_put(options, "names", names);
    return options;
}

/* ---- methods and datasets ---- */

bool key_is_method(const struct result_table *table, size_t key)
{
    return table->by.ptr[key].is_method;
}

bool key_is_no_method(const struct result_table *table, size_t key)
{
    return !key_is_method(table, key);
}

bool key_is_dataset(const struct result_table *table, size_t key)
{
    return key == table->dataset;
}

static bool mark_method(struct result_table *table, const char *name)
{
    for (size_t i = 0; i < table->by.len; i++) {
        if (strcmp(table->by.ptr[i].param->name, name) == 0) {
            table->by.ptr[i].is_method = true;
            return true;
        }
    }
    return false;
}

/* False if neither the option `bold` nor a key's name tells. */
static bool mark_named_methods(struct result_table *table)
{
    static const char *const usual[] = { "method",  "algorithm", "algo", "agent",
                                         "variant", "model",     "arch" };
    AUTO_JSON json_t *bold = result_names_read(table->options, "bold");
    bool found = false;
    for (size_t i = 0; table_has_option(table, "bold") && i < json_array_size(bold);
         i++) {
        const char *name = json_string_value(json_array_get(bold, i));
        found |= mark_method(table, name);
        if (strcmp(name, "true") != 0 && table->cells.len > 0
            && !result_table_shows_param(table, name)) {
            db_fail(&table->set.reader->db, ERR_USAGE,
                    "bold is '%.50s', expected compared parameters or none", name);
        }
    }
    for (size_t i = 0; i < ARRAY_LEN(usual) && table->selects && !found; i++) {
        found = mark_method(table, usual[i]);
    }
    return found;
}

/* Each method has one value of it, such as its number of weights. */
static bool describes_method(const struct result_table *table, size_t key)
{
    AUTO_CELL_GROUPS struct cell_groups methods =
        cell_groups_find(table, key_is_method);
    for (size_t i = 0; i < table->cells.len; i++) {
        const struct table_cell *first = methods.all.ptr[methods.of_cell.ptr[i]].ptr[0];
        if (table_label_cmp(table->cells.ptr[i].labels.ptr[key], first->labels.ptr[key])
            != 0) {
            return false;
        }
    }
    return table->by.ptr[key].param->values.len > 1;
}

void table_choose_roles(struct result_table *table)
{
    size_t len = table->by.len;
    bool has_method = mark_named_methods(table);
    bool is_named = false;
    table->dataset = len;
    for (size_t i = 0; i < len; i++) {
        bool names_dataset = param_names_dataset(table->by.ptr[i].param->name);
        if (!key_is_method(table, i)
            && (names_dataset || (!is_named && table->selects && len > 1))) {
            table->dataset = i;
            is_named = names_dataset;
        }
    }
    for (size_t i = 0; i < len; i++) {
        struct table_key *key = &table->by.ptr[i];
        if (i != table->dataset && !key->is_method) {
            key->is_detail = has_method && describes_method(table, i);
            key->is_method = !has_method || key->is_detail;
        }
    }
}

/* ---- metrics ---- */

/* "acc" for "val_acc" and "Acc/test". Owned. */
static char *name_without_phase(const char *name)
{
    AUTO_STRBUF struct strbuf rest = STRBUF_INIT(SIZE_MAX / 2);
    for (const char *at = name; *at != '\0'; at += strspn(at, "_-/. ")) {
        struct str word = str_from_n(at, strcspn(at, "_-/. "));
        for (size_t i = 0; word_phase(word) == DATA_PHASE_NONE && i < word.len; i++) {
            strbuf_addc(&rest, ascii_lower(at[i]));
        }
        at += word.len;
    }
    return mem_strdup(strbuf_cstr(&rest));
}

/* One of `among`. The name belongs to the table, since merged cells are freed. */
static const char *test_counterpart(const struct result_table *table,
                                    const char *metric,
                                    const json_t *among)
{
    AUTO_FREE char *wanted = name_without_phase(metric);
    const char *name = NULL;
    json_t *unused = NULL;
    json_object_foreach(table->metrics, name, unused)
    {
        AUTO_FREE char *plain = name_without_phase(name);
        if (name_phase(str_from(name)) == DATA_PHASE_TEST && strcmp(plain, wanted) == 0
            && json_object_get(among, name) != NULL) {
            return name;
        }
    }
    return metric;
}

static const char *choose_own_metric(const struct result_table *table,
                                     const struct table_cell *cell)
{
    for (size_t i = 0; i < cell->labels.len; i++) {
        const struct result_value *label = cell->labels.ptr[i];
        if (label != NULL && json_str(table->own_metrics, label->text) != NULL) {
            return json_str(table->own_metrics, label->text);
        }
    }
    if (cell->objective != NULL && cell->best != NULL) {
        return test_counterpart(table, cell->objective->metric,
                                json_object_get(cell->json, "metrics"));
    }
    const char *objective = table->set.choice.metric;
    return objective != NULL && !table->set.uses_own_objectives
               ? test_counterpart(table, objective, table->metrics)
               : NULL;
}

static bool is_proportion(const struct result_table *table, const char *metric)
{
    AUTO_FREE char *plain = name_without_phase(metric);
    bool is = strstr(plain, "loss") == NULL
              && !str_list_has(STR_LIT("mse rmse mae nll time"), ' ', plain);
    for (size_t i = 0; i < table->cells.len && is; i++) {
        is = !(fabs(table_cell_value(&table->cells.ptr[i], metric)) > 1);
    }
    return is && !result_table_shows_param(table, metric);
}

static void choose_percentages(struct result_table *table)
{
    AUTO_JSON json_t *wanted = result_names_read(table->options, "percent");
    const char *metric = NULL;
    json_t *unused = NULL;
    json_object_foreach(table->metrics, metric, unused)
    {
        if (result_names_have(wanted, metric)
            || (result_names_have(wanted, "true") && is_proportion(table, metric))) {
            json_put_bool(table->percent, metric, true);
        }
    }
}

static void add_shown(struct result_table *table, const char *name)
{
    if (name != NULL && !result_names_have(table->shown, name)) {
        json_push(table->shown, json_utf8(name));
    }
}

void table_choose_shown(struct result_table *table)
{
    bool has_own =
        json_array_size(table->common) == 0 || json_object_size(table->own_metrics) > 0;
    for (size_t i = 0; i < table->cells.len && has_own; i++) {
        table->cells.ptr[i].own_metric = choose_own_metric(table, &table->cells.ptr[i]);
        add_shown(table, table->cells.ptr[i].own_metric);
    }
    if (has_own && json_array_size(table->shown) == 0) {
        add_shown(table, table->set.choice.metric);
    }
    table->shows_own = json_array_size(table->shown) > 1;
    if (json_array_size(table->shown) == 1) {
        json_array_insert(table->common, 0, json_array_get(table->shown, 0));
    }
    for (size_t i = 0; i < json_array_size(table->common); i++) {
        add_shown(table, json_string_value(json_array_get(table->common, i)));
    }
    choose_percentages(table);
}

double cell_direction(const struct result_table *table,
                      const struct table_cell *cell,
                      const char *metric)
{
    const struct objective_choice *choice = &table->set.choice;
    const struct objective *own = cell->objective;
    metric = text_or(metric, text_or(cell->own_metric, ""));
    if (cell->is_rank || strcmp(metric, OWN_AVERAGE) == 0) {
        return cell->is_rank ? -1 : cell->own_direction;
    }
    AUTO_FREE char *plain = name_without_phase(metric);
    AUTO_FREE char *objective =
        name_without_phase(own != NULL ? own->metric : text_or(choice->metric, ""));
    if (strcmp(plain, objective) == 0 && choice->goal_source != CHOICE_UNKNOWN) {
        return (own != NULL ? own->goal : choice->goal) == GOAL_MAX ? 1 : -1;
    }
    bool known = false;
    bool is_max = metric_is_max(str_from(metric), &known);
    return !metric_goal_is_certain(str_from(metric)) ? (double)NAN : is_max ? 1 : -1;
}

/* ---- display ---- */

bool table_has_option(const struct result_table *table, const char *name)
{
    return !str_list_has(STR_LIT("none false"), ' ',
                         text_or(json_str(table->options, name), "none"));
}

double table_scale(const struct result_table *table, const char *metric)
{
    return json_flag(table->percent, text_or(metric, "")) ? 100 : 1;
}

const char *table_spread_name(const struct result_table *table)
{
    return text_or(json_str(table->options, "spread"), "std");
}

double table_spread(const struct result_table *table, double deviation, double runs)
{
    const char *kind = table_spread_name(table);
    return strcmp(kind, "none") == 0  ? (double)NAN
           : strcmp(kind, "sem") == 0 ? deviation / sqrt(runs)
                                      : deviation;
}

const char *table_name(const struct result_table *table, const char *name)
{
    return text_or(json_str(table->names, name), name);
}

void table_print_metric(const struct result_table *table,
                        const char *metric,
                        struct strbuf *out)
{
    const char *name = table_name(table, metric);
    strbuf_addf(out, "%s%s", name,
                table_scale(table, metric) > 1 && strchr(name, '%') == NULL ? " (%)"
                                                                            : "");
}

void table_print_label(const struct result_table *table,
                       size_t key,
                       const struct result_value *label,
                       struct strbuf *out)
{
    const char *text = label != NULL ? table_name(table, label->text) : TABLE_EMPTY;
    if (label == NULL
        || (text == label->text && logged_value(text).kind != VALUE_STR)) {
        strbuf_addf(out, "%s=", table_name(table, table->by.ptr[key].param->name));
    }
    strbuf_adds(out, text);
}
