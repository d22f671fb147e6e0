/* SPDX-License-Identifier: Apache-2.0 */
/* output.c – prints JSON rows and objects as tables (cli/term/table.h), JSON, CSV or
 * TSV. */
#include "cli/io/output.h"

#include <string.h>

#include "base/assert.h"
#include "base/json_reader.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/owned.h"
#include "base/printable.h"
#include "base/str.h"
#include "base/text.h"
#include "base/vec.h"
#include "cli/io/io.h"
#include "cli/io/listing.h"
#include "cli/term/term.h"
#include "core/table/table.h"

/* Only JSON has this field, so that the other formats keep their columns. */
#define JSON_ONLY_KEY "cause_kind"

/* ---- csv and tsv ---------------------------------------------------------------- */

/* The columns of a CSV or TSV file. */
struct grid {
    VEC(char *) paths;
};

static void grid_fini(struct grid *grid)
{
    vec_destroy_all(&grid->paths, mem_free);
}

/* One column for each key that any row has in its member `head`. */
static void grid_add_members(struct grid *grid, const json_t *rows, const char *head)
{
    struct map_str seen = {};
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const char *key = NULL;
        json_t *value = NULL;
        json_t *object = json_object_get(json_array_get(rows, i), head);
        json_object_foreach(object, key, value)
        {
            if (!map_str_has(&seen, str_from(key))) {
                map_str_set(&seen, str_from(key), NULL);
                char *path = mem_printf("%s.%s", head, key);
                vec_push(&grid->paths, path);
            }
        }
    }
    map_str_fini(&seen);
}

/* The header of a file without rows. */
static void
grid_from_columns(struct grid *grid, const struct output_column *columns, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (strstr(columns[i].path, ".*") == NULL) {
            char *path = mem_strdup(columns[i].path);
            vec_push(&grid->paths, path);
        }
    }
}

/* The columns of trials and runs must not depend on whether a command was killed. */
static bool is_json_only(const json_t *row, const char *key)
{
    return strcmp(key, JSON_ONLY_KEY) == 0 || strcmp(key, "repeated_params") == 0
           || strcmp(key, "ends_with_result") == 0 || strcmp(key, "resumed_at") == 0
           || strcmp(key, "schedule") == 0
           || (strcmp(key, "duration_ms") == 0
               && json_object_get(row, "attempts") != NULL)
           || (strcmp(key, "next") == 0 && json_object_get(row, "trials") != NULL)
           || ((strcmp(key, "interrupted") == 0 || strcmp(key, "labels") == 0)
               && json_object_get(row, "run_id") != NULL);
}

/* Monitoring runs lack keys that trials have, so they must not decide the order. */
static json_t *with_monitoring_last(const json_t *rows)
{
    json_t *ranked = json_array();
    AUTO_JSON json_t *last = json_array();
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        bool is_monitoring =
            json_flag(row, "internal") && strcmp(json_text(row, "kind"), "run") == 0;
        json_push(is_monitoring ? last : ranked, json_incref(row));
    }
    IGNORE_ERR(json_array_extend(ranked, last), "fails only without memory");
    return ranked;
}

static bool is_users_column(void *ctx, const char *name)
{
    const json_t *rows = ctx;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        if (output_value_at(row, name) != nullptr
            && output_value_at(row, CHECK_PARAM) == nullptr) {
            return true;
        }
    }
    return false;
}

/* All members of all rows; objects one level deep become "head.key". */
static void grid_from_rows(struct grid *grid, const json_t *all)
{
    AUTO_JSON json_t *rows = with_monitoring_last(all);
    struct map_str seen = {};
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const char *key = NULL;
        json_t *value = NULL;
        json_t *row = json_array_get(rows, i);
        json_object_foreach(row, key, value)
        {
            struct str name = str_from(key);
            if (map_str_has(&seen, name) || is_json_only(row, key)) {
                continue;
            }
            map_str_set(&seen, name, NULL);
            if (json_is_object(value)) {
                grid_add_members(grid, rows, key);
            } else {
                char *path = mem_strdup(key);
                vec_push(&grid->paths, path);
            }
        }
    }
    map_str_fini(&seen);
    last_columns_move(grid->paths.ptr, grid->paths.len, json_array_get(rows, 0),
                      is_users_column, rows);
}

static void print_csv_titles(const struct grid *grid, char sep, struct strbuf *out)
{
    for (size_t c = 0; c < grid->paths.len; c++) {
        strbuf_adds(out, c > 0 ? (char[]){ sep, '\0' } : "");
        csv_cell_add_marked(str_from(grid->paths.ptr[c]), sep, out);
    }
    strbuf_addc(out, '\n');
}

static void
print_csv(const struct grid *grid, const json_t *rows, char sep, struct strbuf *out)
{
    for (size_t r = 0; r < json_array_size(rows); r++) {
        const json_t *row = json_array_get(rows, r);
        for (size_t c = 0; c < grid->paths.len; c++) {
            strbuf_adds(out, c > 0 ? (char[]){ sep, '\0' } : "");
            csv_cell_add_json(output_value_at(row, grid->paths.ptr[c]), sep, out);
        }
        strbuf_addc(out, '\n');
    }
}

void output_columns(const json_t *rows,
                    const char *const *paths,
                    size_t paths_len,
                    enum output_format format,
                    struct strbuf *out)
{
    const struct grid grid = { .paths = { .ptr = unconst(paths), .len = paths_len } };
    char sep = format == OUTPUT_CSV ? ',' : '\t';
    print_csv_titles(&grid, sep, out);
    print_csv(&grid, rows, sep, out);
}

void output_csv_line(const json_t *row,
                     const char *const *paths,
                     size_t paths_len,
                     struct strbuf *out)
{
    for (size_t i = 0; i < paths_len; i++) {
        strbuf_adds(out, i > 0 ? "," : "");
        if (row == NULL) {
            csv_cell_add_marked(str_from(paths[i]), ',', out);
        } else {
            csv_cell_add_json(output_value_at(row, paths[i]), ',', out);
        }
    }
    strbuf_addc(out, '\n');
}

/* ---- tables --------------------------------------------------------------------- */

/* The caller frees the result. */
static struct table_column *table_columns(const struct output_column *columns,
                                          size_t len)
{
    struct table_column *all = mem_alloc_array(len + 1, sizeof *all);
    for (size_t i = 0; i < len; i++) {
        all[i] = (struct table_column){ columns[i].path, columns[i].title,
                                        columns[i].kind, TABLE_KEY };
    }
    return all;
}

void output_rows(const json_t *rows,
                 const struct output_column *columns,
                 size_t columns_len,
                 enum output_format format,
                 size_t width,
                 struct strbuf *out)
{
    ASSERT(json_is_array(rows));
    if (format == OUTPUT_JSON) {
        json_emit(rows, out, true);
        strbuf_addc(out, '\n');
        return;
    }
    if (format == OUTPUT_TABLE) {
        AUTO_FREE struct table_column *all = table_columns(columns, columns_len);
        AUTO_TABLE struct table table = { .columns = all,
                                          .columns_len = columns_len,
                                          .width = width,
                                          .overflow = TABLE_CUT_LINES };
        table_learn(&table, rows);
        table_add(&table, rows, out);
        return;
    }
    struct grid grid = { .paths = {} };
    char sep = format == OUTPUT_CSV ? ',' : '\t';
    if (json_array_size(rows) == 0) {
        grid_from_columns(&grid, columns, columns_len);
    } else {
        grid_from_rows(&grid, rows);
    }
    print_csv_titles(&grid, sep, out);
    print_csv(&grid, rows, sep, out);
    grid_fini(&grid);
}

/* ---- rows page by page ---- */

/* The rows of all pages are printed as a single array. */
static void print_json_page(const json_t *rows, bool first, struct strbuf *out)
{
    AUTO_STRBUF struct strbuf page = STRBUF_INIT(SIZE_MAX / 2);
    json_emit(rows, &page, true);
    struct str inside = str_sub(strbuf_str(&page), 1, page.len - STR_LIT("[\n]").len);
    strbuf_addc(out, first ? '[' : ',');
    strbuf_add_str(out, inside);
}

/* Reads all pages before the first is printed. */
static enum err_code
measure_pages(const struct output_pages *pages, struct table *table, struct err *err)
{
    size_t len = 1;
    for (size_t from = 0; len > 0; from += len) {
        AUTO_JSON json_t *rows = NULL;
        enum err_code code = pages->next(pages->ctx, from, &rows, err);
        if (code != ERR_OK) {
            return code;
        }
        len = json_array_size(rows);
        table_learn(table, rows);
    }
    return ERR_OK;
}

static void print_page(struct grid *grid,
                       struct table *table,
                       const json_t *rows,
                       enum output_format format,
                       bool first,
                       struct strbuf *out)
{
    char sep = format == OUTPUT_CSV ? ',' : '\t';
    if (format == OUTPUT_JSON) {
        print_json_page(rows, first, out);
    } else if (format == OUTPUT_TABLE) {
        table_add(table, rows, out);
    } else {
        if (first) {
            grid_from_rows(grid, rows);
            print_csv_titles(grid, sep, out);
        }
        print_csv(grid, rows, sep, out);
    }
}

enum err_code output_pages(const struct output_pages *pages,
                           enum output_format format,
                           int *status_out,
                           struct err *err)
{
    AUTO_FREE struct table_column *all =
        table_columns(pages->columns, pages->columns_len);
    AUTO_TABLE struct table table = { .columns = all,
                                      .columns_len = pages->columns_len,
                                      .width = output_width(),
                                      .overflow = TABLE_CUT_LINES };
    struct grid grid = { .paths = {} };
    enum err_code code = ERR_OK;
    size_t len = 1;
    if (format == OUTPUT_TABLE) {
        code = measure_pages(pages, &table, err);
    }
    *status_out = 0;
    for (size_t from = 0; code == ERR_OK && len > 0 && *status_out == 0; from += len) {
        AUTO_STRBUF struct strbuf out = STRBUF_INIT(SIZE_MAX / 2);
        AUTO_JSON json_t *rows = NULL;
        code = pages->next(pages->ctx, from, &rows, err);
        len = json_array_size(rows);
        if (len > 0) {
            print_page(&grid, &table, rows, format, from == 0, &out);
        } else if (code == ERR_OK && format == OUTPUT_JSON) {
            strbuf_adds(&out, from == 0 ? "[]\n" : "\n]\n");
        }
        *status_out = output_flush_as(&out, format);
    }
    grid_fini(&grid);
    return code;
}

/* ---- one object ----------------------------------------------------------------- */

/* The suffix of a key gives its unit, and is not shown in tables. */
static enum output_kind kind_of_key(const char *key, size_t *suffix_out)
{
    static const struct {
        const char *suffix;
        enum output_kind kind;
        bool is_shown;
    } units[] = { { "_time", OUTPUT_TIME, true },
                  { "timestamp", OUTPUT_TIME, true },
                  { "_ms", OUTPUT_SPAN, false },
                  { "_bytes", OUTPUT_SIZE, false } };
    *suffix_out = 0;
    for (size_t i = 0; i < ARRAY_LEN(units); i++) {
        if (str_ends(str_from(key), str_from(units[i].suffix))) {
            *suffix_out = units[i].is_shown ? 0 : strlen(units[i].suffix);
            return units[i].kind;
        }
    }
    return OUTPUT_TEXT;
}

/* Text of several lines, indented. */
static void add_block(const char *text, struct strbuf *out)
{
    struct str rest = str_from(text);
    struct str line;
    while (str_split_next(&rest, '\n', &line)) {
        if (line.len > 0 || rest.ptr != NULL) {
            strbuf_adds(out, "    ");
            printable_add(line, "\t", out);
            strbuf_addc(out, '\n');
        }
    }
}

static void add_member(const char *head,
                       const char *key,
                       const json_t *value,
                       size_t width,
                       struct strbuf *out)
{
    struct strbuf name = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    size_t suffix = 0;
    enum output_kind kind = head[0] == '\0' ? kind_of_key(key, &suffix) : OUTPUT_TEXT;
    strbuf_addf(&name, "%s%s", head, head[0] != '\0' ? "." : "");
    output_clean(key, &name);
    strbuf_truncate(&name, name.len - suffix);
    int pad = (int)width;
    const char *text = json_string_value(value);
    if (text != NULL && strchr(text, '\n') != NULL) {
        strbuf_addf(out, "%s\n", strbuf_cstr(&name));
        add_block(text, out);
    } else {
        strbuf_addf(out, "%-*s  ", pad, strbuf_cstr(&name));
        output_cell_as(value, kind, out);
        strbuf_addc(out, '\n');
    }
    strbuf_fini(&name);
}

/* The width of the longest name that add_member will print. */
static size_t member_width(json_t *object)
{
    const char *key = NULL;
    json_t *value = NULL;
    size_t width = 0;
    json_object_foreach(object, key, value)
    {
        const char *inner = NULL;
        json_t *member = NULL;
        size_t len = json_is_array(value) || json_is_null(value)
                         ? 0
                         : display_width(str_from(key));
        json_object_foreach(value, inner, member)
        {
            size_t both =
                output_is_for_tables(inner)
                    ? display_width(str_from(key)) + 1 + display_width(str_from(inner))
                    : 0;
            len = MAX_OF(both, len);
        }
        width = MAX_OF(len, width);
    }
    return MIN_OF(TABLE_CELL_WIDTH_MAX, width);
}

static void
add_members(const char *head, json_t *members, size_t width, struct strbuf *out)
{
    const char *key = NULL;
    json_t *value = NULL;
    json_object_foreach(members, key, value)
    {
        if (output_is_for_tables(key)) {
            add_member(head, key, value, width, out);
        }
    }
}

/* The best of several folds is luck, and a repeated parameter is no result. */
static void remove_misleading(json_t *run)
{
    const json_t *repeated = json_object_get(run, "repeated_params");
    for (size_t i = 0; i < json_array_size(repeated); i++) {
        json_object_del(json_object_get(run, "metrics"),
                        json_string_value(json_array_get(repeated, i)));
    }
    if (json_object_get(run, "mean_of") != NULL) {
        json_object_del(run, "best");
        json_object_del(run, "best_child");
    }
}

void output_object(const json_t *object, enum output_format format, struct strbuf *out)
{
    const char *key = NULL;
    json_t *value = NULL;
    if (format == OUTPUT_JSON) {
        json_emit(object, out, true);
        strbuf_addc(out, '\n');
        return;
    }
    if (format != OUTPUT_TABLE) {
        AUTO_JSON json_t *rows = json_array();
        json_push(rows, json_deep_copy(object));
        output_rows(rows, NULL, 0, format, 0, out);
        return;
    }
    AUTO_JSON json_t *members = json_deep_copy(object);
    json_object_del(members, JSON_ONLY_KEY);
    remove_misleading(members);
    size_t width = member_width(members);
    json_object_foreach(members, key, value)
    {
        if (json_is_object(value)) {
            add_members(key, value, width, out);
        } else if (!json_is_array(value) && !json_is_null(value)) {
            add_member("", key, value, width, out);
        }
    }
}

/* ---- options -------------------------------------------------------------------- */

/* The index of --output among the formats, which are followed by svg if `with_svg`. */
static enum err_code
find_format(const struct opts *opts, bool with_svg, size_t *index_out, struct err *err)
{
    static const char *const names[] = { "table", "json", "csv", "tsv", "svg" };
    size_t len = ARRAY_LEN(names) - (with_svg ? 0 : 1);
    const char *text = text_or(opts->values[OPT_OUTPUT], names[OUTPUT_TABLE]);
    for (size_t i = 0; i < len; i++) {
        if (strcmp(text, names[i]) == 0) {
            *index_out = i;
            return ERR_OK;
        }
    }
    if (strcmp(text, "svg") == 0) {
        return err_set(err, ERR_USAGE,
                       "--output is 'svg', which only winnow plot supports; use table, "
                       "json, csv or tsv");
    }
    const char *nearest = str_nearest(str_from(text), names, len);
    return err_set(err, ERR_USAGE, "--output is '%s', expected table, json, %s%s%s%s",
                   text, with_svg ? "csv, tsv or svg" : "csv or tsv",
                   nearest != NULL ? ", did you mean '" : "",
                   nearest != NULL ? nearest : "", nearest != NULL ? "'?" : "");
}

enum err_code
output_format_get(const struct opts *opts, enum output_format *out, struct err *err)
{
    size_t index = 0;
    enum err_code code = find_format(opts, false, &index, err);
    if (code == ERR_OK) {
        *out = (enum output_format)index;
    }
    return code;
}

enum err_code output_format_or_svg(const struct opts *opts,
                                   enum output_format *format_out,
                                   bool *svg_out,
                                   struct err *err)
{
    size_t index = 0;
    enum err_code code = find_format(opts, true, &index, err);
    if (code == ERR_OK) {
        *svg_out = index > OUTPUT_TSV;
        *format_out = *svg_out ? OUTPUT_TABLE : (enum output_format)index;
    }
    return code;
}
