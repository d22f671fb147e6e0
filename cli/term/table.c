/* SPDX-License-Identifier: Apache-2.0 */
/* table.c – finds and measures the columns of JSON rows, resolves --columns, and
 * prints the table. */
#include "cli/term/term.h"

#include "base/minmax.h"

/* A line of a table, or the names of its columns. */
#define TEXT_BYTES_MAX ((size_t)1024 * 1024)

/* ---- the columns that rows have -------------------------------------------------- */

static bool has_field(const struct table *table, size_t column, const char *path)
{
    for (size_t i = 0; i < table->fields.len; i++) {
        const struct table_field *field = table->fields.ptr[i];
        if (field->column == &table->columns[column]
            && strcmp(field->path, path) == 0) {
            return true;
        }
    }
    return false;
}

/* Takes ownership of the path. Fields stay in the order of their declarations. */
/* NOLINTNEXTLINE(readability-non-const-parameter) */
static void add_field(struct table *table, size_t column, char *path, const char *name)
{
    AUTO_STRBUF struct strbuf title = STRBUF_INIT(TEXT_BYTES_MAX);
    struct table_field *field = mem_alloc(sizeof *field);
    output_clean(table->columns[column].title, &title);
    output_clean(name, &title);
    *field = (struct table_field){ .path = path,
                                   .title = strbuf_take(&title),
                                   .column = &table->columns[column],
                                   .numeric = true };
    size_t at = table->fields.len;
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): pointers are meant */
    vec_push(&table->fields, field);
    for (; at > 0 && table->fields.ptr[at - 1]->column > field->column; at--) {
        table->fields.ptr[at] = table->fields.ptr[at - 1];
    }
    table->fields.ptr[at] = field;
}

void table_expect(struct table *table, const char *head, const char *name)
{
    AUTO_FREE char *all = mem_printf("%s.*", head);
    bool shown = table->wanted != NULL || output_is_for_tables(name);
    for (size_t i = 0; i < table->columns_len; i++) {
        if (strcmp(table->columns[i].path, all) == 0 && shown) {
            AUTO_FREE char *path = mem_printf("%s.%s", head, name);
            if (!has_field(table, i, path)) {
                add_field(table, i, mem_take(&path), name);
            }
        }
    }
}

static void find_fields(struct table *table, const json_t *row)
{
    for (size_t i = 0; i < table->columns_len; i++) {
        const char *path = table->columns[i].path;
        const char *star = strstr(path, ".*");
        const char *name = NULL;
        json_t *value = NULL;
        if (star == NULL) {
            if (!has_field(table, i, path)) {
                add_field(table, i, mem_strdup(path), "");
            }
            continue;
        }
        AUTO_FREE char *head = mem_strndup(path, (size_t)(star - path));
        json_object_foreach(json_object_get(row, head), name, value)
        {
            if (table->wanted != NULL || strcmp(head, "metrics") != 0
                || !output_repeats_param(row, name)) {
                table_expect(table, head, name);
            }
        }
    }
}

static void
measure(const struct table *table, struct table_field *field, const json_t *row)
{
    AUTO_STRBUF struct strbuf cell = STRBUF_INIT(TEXT_BYTES_MAX);
    enum output_kind kind = field->column->kind;
    const json_t *value = output_value_at(row, field->path);
    output_cell_as(value, kind, &cell);
    if (cell.len == 0) {
        return;
    }
    size_t width = display_width(strbuf_str(&cell));
    field->width = MAX_OF(width, field->width);
    field->numeric =
        field->numeric && json_is_number(value)
        && (kind == OUTPUT_TEXT
            || (kind == OUTPUT_RARE && table->overflow != TABLE_CUT_LINES));
    field->filled++;
    if (field->first == NULL) {
        field->first = json_deep_copy(value);
    }
    field->differs = field->differs || json_equal(value, field->first) == 0;
}

static void mark_objective(struct table *table, const json_t *row)
{
    const char *metric = json_string_value(output_value_at(row, "best_child.metric"));
    AUTO_FREE char *path = metric != NULL ? mem_printf("metrics.%s", metric) : NULL;
    for (size_t i = 0; path != NULL && i < table->fields.len; i++) {
        if (strcmp(table->fields.ptr[i]->path, path) == 0) {
            table->fields.ptr[i]->is_objective = true;
        }
    }
}

void table_learn(struct table *table, const json_t *rows)
{
    size_t len = json_array_size(rows);
    if (len == 0) {
        find_fields(table, NULL);
    }
    for (size_t r = 0; r < len; r++) {
        const json_t *row = json_array_get(rows, r);
        find_fields(table, row);
        for (size_t i = 0; i < table->fields.len; i++) {
            measure(table, table->fields.ptr[i], row);
        }
    }
    for (size_t r = 0; r < len; r++) {
        mark_objective(table, json_array_get(rows, r));
    }
    table->rows += len;
}

/* ---- --columns ------------------------------------------------------------------- */

/* Its title, its path, or the path's last part: "cpu time", "params.lr", "cpu_ms". */
static struct table_field *find_name(const struct table *table, struct str name)
{
    for (size_t i = 0; i < table->fields.len; i++) {
        if (str_eq_c(name, table->fields.ptr[i]->title)) {
            return table->fields.ptr[i];
        }
    }
    for (size_t i = 0; i < table->fields.len; i++) {
        struct str path = str_from(table->fields.ptr[i]->path);
        size_t dot = str_chr(path, '.');
        if (str_eq(name, path) || str_eq(name, str_sub(path, dot + 1, path.len))) {
            return table->fields.ptr[i];
        }
    }
    return NULL;
}

static enum err_code
no_column(const struct table *table, struct str name, struct err *err)
{
    size_t len = table->fields.len;
    AUTO_FREE const char **titles = mem_alloc_array(len + 1, sizeof *titles);
    AUTO_STRBUF struct strbuf all = STRBUF_INIT(TEXT_BYTES_MAX);
    for (size_t i = 0; i < len; i++) {
        titles[i] = table->fields.ptr[i]->title;
        strbuf_addf(&all, "%s%s", i > 0 ? ", " : "", titles[i]);
    }
    const char *nearest = str_nearest(name, titles, len);
    return nearest != NULL
               ? err_set(err, ERR_USAGE, "no column '%.*s', did you mean '%s'?",
                         STR_ARG(name), nearest)
               : err_set(err, ERR_USAGE, "no column '%.*s'; available columns: %s",
                         STR_ARG(name), strbuf_cstr(&all));
}

/* A name may contain commas, so the longest match is taken. */
static struct table_field *take_name(const struct table *table, struct str *rest)
{
    size_t end = rest->len;
    for (;;) {
        struct table_field *field = find_name(table, str_trim(str_sub(*rest, 0, end)));
        if (field != NULL) {
            *rest = str_sub(*rest, end + 1, rest->len);
            return field;
        }
        while (end > 0 && rest->ptr[end - 1] != ',') {
            end--;
        }
        if (end == 0) {
            return NULL;
        }
        end--;
    }
}

enum err_code table_choose(struct table *table, struct err *err)
{
    struct str rest = str_from(table->wanted);
    vec_reset(&table->chosen);
    while (rest.len > 0) {
        struct table_field *field = take_name(table, &rest);
        if (field == NULL) {
            return no_column(table, str_trim(str_sub(rest, 0, str_chr(rest, ','))),
                             err);
        }
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): pointers are meant */
        vec_push(&table->chosen, field);
    }
    return table->wanted != NULL && table->chosen.len == 0
               ? err_set(err, ERR_USAGE,
                         "--columns is empty; list column names, separated by commas")
               : ERR_OK;
}

/* ---- text ------------------------------------------------------------------------ */

static void add_same(const struct table *table, struct strbuf *out)
{
    AUTO_FREE char *end =
        mem_printf(" in %s %zu", table->more ? "the first" : "all", table->rows);
    struct common_values common;
    common_values_init(&common, table->width, end);
    for (size_t i = 0; i < table->fields.len; i++) {
        const struct table_field *field = table->fields.ptr[i];
        if (table_folds(table, field)) {
            common_values_add(&common, field->title, field->first, field->column->kind);
        }
    }
    common_values_end(&common, out);
}

/* Appends the line without trailing spaces, truncated to the terminal's width. */
static void end_line(const struct table *table, struct strbuf *line, struct strbuf *out)
{
    while (line->len > 0 && line->ptr[line->len - 1] == ' ') {
        strbuf_truncate(line, line->len - 1);
    }
    if (table->width > 1 && display_width(strbuf_str(line)) > table->width) {
        display_pad(strbuf_str(line), table->width, DISPLAY_LEFT, out);
    } else {
        strbuf_add_str(out, strbuf_str(line));
    }
    strbuf_addc(out, '\n');
}

/* row NULL: the titles. */
static void add_row(const struct table *table,
                    struct table_field *const *fields,
                    size_t len,
                    const json_t *row,
                    struct strbuf *out)
{
    AUTO_STRBUF struct strbuf line = STRBUF_INIT(TEXT_BYTES_MAX);
    AUTO_STRBUF struct strbuf cell = STRBUF_INIT(TEXT_BYTES_MAX);
    for (size_t i = 0; i < len; i++) {
        strbuf_reset(&cell);
        if (row != NULL) {
            output_cell_as(output_value_at(row, fields[i]->path),
                           fields[i]->column->kind, &cell);
        }
        strbuf_adds(&line, line.len > 0 ? "  " : "");
        display_pad(row == NULL ? str_from(fields[i]->title) : strbuf_str(&cell),
                    fields[i]->shown,
                    fields[i]->numeric && table->rows > 0 ? DISPLAY_RIGHT
                                                          : DISPLAY_LEFT,
                    &line);
    }
    end_line(table, &line, out);
}

void table_add(struct table *table, const json_t *rows, struct strbuf *out)
{
    AUTO_STRBUF struct strbuf heading = STRBUF_INIT(TEXT_BYTES_MAX);
    AUTO_STRBUF struct strbuf omitted = STRBUF_INIT(TEXT_BYTES_MAX);
    size_t len = 0;
    AUTO_FREE struct table_field **fields = table_layout(table, &len, &omitted);
    add_row(table, fields, len, NULL, &heading);
    if (table->heading == NULL || strcmp(table->heading, strbuf_cstr(&heading)) != 0) {
        strbuf_adds(out, table->heading != NULL ? "\n" : "");
        add_same(table, out);
        strbuf_add_str(out, strbuf_str(&heading));
        mem_free(table->heading);
        table->heading = strbuf_take(&heading);
    }
    for (size_t r = 0; r < json_array_size(rows); r++) {
        add_row(table, fields, len, json_array_get(rows, r), out);
    }
    mem_free(table->omitted);
    table->omitted = strbuf_take(&omitted);
}

void table_end(const struct table *table, struct strbuf *out)
{
    const char *head =
        table->omitted_label != NULL ? table->omitted_label : "--columns shows more:";
    struct str rest = str_from(table->omitted);
    struct str name;
    size_t used = strlen(head);
    if (rest.len == 0) {
        return;
    }
    strbuf_adds(out, head);
    while (str_split_next(&rest, ' ', &name)) {
        size_t width = display_width(name);
        if (used + 1 + width > table->width) {
            strbuf_adds(out, "\n ");
            used = 1;
        }
        strbuf_addc(out, ' ');
        struct str shown =
            display_head(name, table->width > used + 1 ? table->width - used - 1 : 1);
        strbuf_add_str(out, shown);
        used += 1 + display_width(shown);
    }
    strbuf_addc(out, '\n');
}

void table_fini(struct table *table)
{
    for (size_t i = 0; i < table->fields.len; i++) {
        struct table_field *field = table->fields.ptr[i];
        mem_free(field->path);
        mem_free(field->title);
        json_decref(field->first);
        mem_free(field);
    }
    vec_fini(&table->fields);
    vec_fini(&table->chosen);
    mem_free(table->heading);
    mem_free(table->omitted);
}

enum err_code table_print(struct table *table,
                          const json_t *rows,
                          struct strbuf *out,
                          struct err *err)
{
    table_learn(table, rows);
    enum err_code code = table_choose(table, err);
    if (code == ERR_OK) {
        table_add(table, rows, out);
        table_end(table, out);
    }
    return code;
}
