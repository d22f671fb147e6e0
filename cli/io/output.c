/* SPDX-License-Identifier: Apache-2.0 */
/* output.c – prints JSON values as tables, JSON, CSV or TSV.
 * Owns the look of tables. Knows terminals. Does not know what the values mean. */
#include "cli/io/output.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/limits.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/printable.h"
#include "base/str.h"
#include "base/times.h"
#include "base/vec.h"
#include "cli/term/display.h"
#include "core/spec/sweep_spec.h"
#include "core/table/csv_cell.h"

/* A page of output; a million rows of csv fit. */
#define CELL_BYTES_MAX ((size_t)256 * 1024)
/* Wider cells are cut in tables: causes and log names would push the rest away. */
#define CELL_COLUMNS_MAX 60
/* Digits of a run id shown in tables; enough to name it. */
#define ID_DIGITS 8

/* ---- cells ---------------------------------------------------------------------- */

static void add_real(double value, struct strbuf *out)
{
    char text[NUM_TEXT_SIZE];
    strbuf_add(out, text, num_format_f64_about(value, text));
}

void output_clean(const char *text, struct strbuf *out)
{
    printable_add(str_from(text), "", out);
}

void output_cell(const json_t *value, struct strbuf *out)
{
    if (value == NULL) {
        return;
    }
    if (json_is_string(value)) {
        output_clean(json_string_value(value), out);
    } else if (json_is_real(value)) {
        add_real(json_real_value(value), out);
    } else {
        json_emit(value, out, false);
    }
}

void output_cell_as(const json_t *value, enum output_kind kind, struct strbuf *out)
{
    if (kind == OUTPUT_TIME && json_is_integer(value)) {
        char text[NUM_TEXT_SIZE];
        struct wall time = { json_integer_value(value) };
        size_t len = wall_format_iso(time, text);
        text[10] = ' ';
        strbuf_add(out, text, len > 19 ? 19 : len);
    } else if (kind == OUTPUT_SPAN && json_is_integer(value)) {
        char text[NUM_TEXT_SIZE];
        strbuf_add(out, text, times_format_span(json_integer_value(value), text));
    } else if (kind == OUTPUT_SIZE && json_is_integer(value)) {
        char text[NUM_TEXT_SIZE];
        uint64_t bytes = (uint64_t)json_integer_value(value);
        strbuf_add(out, text, num_format_size_about(bytes, text));
    } else if (kind == OUTPUT_ID && json_is_string(value)) {
        strbuf_addf(out, "%.*s", ID_DIGITS, json_string_value(value));
    } else if (kind != OUTPUT_RARE || json_integer_value(value) != 0) {
        output_cell(value, out);
    }
}

/* What winnow measures itself would hide what people look for; `winnow metrics` and all
 * formats for programs have it. */
bool output_is_for_tables(const char *key)
{
    return !str_starts(str_from(key), STR_LIT(SYSTEM_METRICS));
}

/* ---- paths ---------------------------------------------------------------------- */

/* The member at "a.b"; the key behind the first dot may hold dots itself. */
const json_t *output_value_at(const json_t *row, const char *path)
{
    const json_t *whole = json_object_get(row, path);
    const char *dot = strchr(path, '.');
    if (whole != NULL || dot == NULL) {
        return whole;
    }
    char head[64];
    size_t len = (size_t)(dot - path);
    if (len >= sizeof head) {
        return NULL; /* no member of ours has such a name */
    }
    memcpy(head, path, len);
    head[len] = '\0';
    return json_object_get(json_object_get(row, head), dot + 1);
}

struct grid_column {
    char *path;  /* owned */
    char *title; /* owned */
    enum output_kind kind;
    bool numeric; /* every value is a number: aligned right */
    bool used;    /* some row has a value */
    size_t width; /* of the widest value */
};

struct grid {
    VEC(struct grid_column) columns;
};

static void grid_fini(struct grid *grid)
{
    for (size_t i = 0; i < grid->columns.len; i++) {
        mem_free(grid->columns.ptr[i].path);
        mem_free(grid->columns.ptr[i].title);
    }
    vec_fini(&grid->columns);
}

/* Takes path and title, so they are not const. */
/* NOLINTNEXTLINE(readability-non-const-parameter) */
static void grid_add(struct grid *grid, char *path, char *title, enum output_kind kind)
{
    struct strbuf clean = STRBUF_INIT(CELL_BYTES_MAX);
    output_clean(title, &clean);
    struct grid_column column = {
        .path = path, .title = strbuf_take(&clean), .kind = kind, .numeric = true
    };
    mem_free(title);
    vec_push(&grid->columns, column);
}

/* One column for each key that any row has in its member `head`. */
static void grid_add_members(struct grid *grid,
                             const json_t *rows,
                             const char *head,
                             const char *prefix,
                             bool is_table)
{
    struct map_str seen = { 0 };
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const char *key = NULL;
        json_t *value = NULL;
        json_t *object = json_object_get(json_array_get(rows, i), head);
        json_object_foreach(object, key, value)
        {
            struct str name = str_from(key);
            if (!map_str_has(&seen, name) && (!is_table || output_is_for_tables(key))) {
                map_str_set(&seen, name, NULL);
                grid_add(grid, mem_printf("%s.%s", head, key),
                         mem_printf("%s%s", prefix, key), OUTPUT_TEXT);
            }
        }
    }
    map_str_fini(&seen);
}

static void grid_from_columns(struct grid *grid,
                              const json_t *rows,
                              const struct output_column *columns,
                              size_t len)
{
    for (size_t i = 0; i < len; i++) {
        const char *star = strstr(columns[i].path, ".*");
        if (star == NULL) {
            grid_add(grid, mem_strdup(columns[i].path), mem_strdup(columns[i].title),
                     columns[i].kind);
            continue;
        }
        char *head = mem_strndup(columns[i].path, (size_t)(star - columns[i].path));
        grid_add_members(grid, rows, head, columns[i].title, true);
        mem_free(head);
    }
}

/* Columns of trials have the same positions whether or not they ran in batch jobs. */
static void grid_move_job_last(struct grid *grid)
{
    static const char *const paths[] = { "node", "job", "unused_gpus" };
    for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
        for (size_t c = 0; c < grid->columns.len; c++) {
            struct grid_column column = grid->columns.ptr[c];
            if (strcmp(column.path, paths[i]) == 0) {
                vec_remove_at(&grid->columns, c);
                vec_push(&grid->columns, column);
                break;
            }
        }
    }
}

/* All members of all rows; objects one level deep become "head.key". */
static void grid_from_rows(struct grid *grid, const json_t *rows)
{
    struct map_str seen = { 0 };
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const char *key = NULL;
        json_t *value = NULL;
        json_t *row = json_array_get(rows, i);
        json_object_foreach(row, key, value)
        {
            struct str name = str_from(key);
            if (map_str_has(&seen, name)) {
                continue;
            }
            map_str_set(&seen, name, NULL);
            if (json_is_object(value)) {
                grid_add_members(grid, rows, key, "", false);
            } else {
                grid_add(grid, mem_strdup(key), mem_strdup(key), OUTPUT_TEXT);
            }
        }
    }
    map_str_fini(&seen);
    if (json_object_get(json_array_get(rows, 0), "run_id") != NULL) {
        grid_move_job_last(grid);
    }
}

/* ---- csv and tsv ---------------------------------------------------------------- */

static void add_csv_value(const json_t *value, char sep, struct strbuf *out)
{
    if (value == NULL || json_is_null(value)) {
        return;
    }
    if (json_is_string(value)) {
        csv_cell_add_marked(str_from(json_string_value(value)), sep, out);
        return;
    }
    struct strbuf text = STRBUF_INIT(CELL_BYTES_MAX);
    json_emit(value, &text, false);
    csv_cell_add_marked(strbuf_str(&text), sep, out);
    strbuf_fini(&text);
}

static void print_csv_titles(const struct grid *grid, char sep, struct strbuf *out)
{
    for (size_t c = 0; c < grid->columns.len; c++) {
        strbuf_adds(out, c > 0 ? (char[]){ sep, '\0' } : "");
        csv_cell_add_marked(str_from(grid->columns.ptr[c].path), sep, out);
    }
    strbuf_addc(out, '\n');
}

static void
print_csv(const struct grid *grid, const json_t *rows, char sep, struct strbuf *out)
{
    for (size_t r = 0; r < json_array_size(rows); r++) {
        const json_t *row = json_array_get(rows, r);
        for (size_t c = 0; c < grid->columns.len; c++) {
            strbuf_adds(out, c > 0 ? (char[]){ sep, '\0' } : "");
            add_csv_value(output_value_at(row, grid->columns.ptr[c].path), sep, out);
        }
        strbuf_addc(out, '\n');
    }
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
            add_csv_value(output_value_at(row, paths[i]), ',', out);
        }
    }
    strbuf_addc(out, '\n');
}

/* ---- tables --------------------------------------------------------------------- */

static size_t text_width(const char *text)
{
    return display_width(str_from(text));
}

/* Finds how wide the columns are and what they hold. */
static void grid_measure(struct grid *grid, const json_t *rows)
{
    AUTO_STRBUF struct strbuf cell = STRBUF_INIT(CELL_BYTES_MAX);
    for (size_t r = 0; r < json_array_size(rows); r++) {
        for (size_t c = 0; c < grid->columns.len; c++) {
            struct grid_column *column = &grid->columns.ptr[c];
            const json_t *value =
                output_value_at(json_array_get(rows, r), column->path);
            strbuf_reset(&cell);
            output_cell_as(value, column->kind, &cell);
            if (cell.len > 0) {
                size_t width = text_width(strbuf_cstr(&cell));
                column->width = width > column->width ? width : column->width;
                column->used = true;
                column->numeric = column->numeric && json_is_number(value)
                                  && column->kind == OUTPUT_TEXT;
            }
        }
    }
}

/* Adds the line without blanks at its end, cut to width (0: not cut). */
static void add_line(struct strbuf *line, size_t width, struct strbuf *out)
{
    while (line->len > 0 && line->ptr[line->len - 1] == ' ') {
        strbuf_truncate(line, line->len - 1);
    }
    const char *text = strbuf_cstr(line);
    if (width > 1 && text_width(text) > width) {
        display_pad(str_from(text), width, false, out);
        strbuf_addc(out, '\n');
    } else {
        strbuf_addf(out, "%s\n", text);
    }
    strbuf_reset(line);
}

static size_t column_width(const struct grid_column *column)
{
    size_t width = text_width(column->title);
    width = column->width > width ? column->width : width;
    return width > CELL_COLUMNS_MAX ? CELL_COLUMNS_MAX : width;
}

/* One line of a table; row NULL: the titles. Without rows all columns are shown. */
static void print_line(const struct grid *grid,
                       const json_t *row,
                       bool any_rows,
                       size_t width,
                       struct strbuf *out)
{
    AUTO_STRBUF struct strbuf cell = STRBUF_INIT(CELL_BYTES_MAX);
    AUTO_STRBUF struct strbuf line = STRBUF_INIT(CELL_BYTES_MAX);
    for (size_t c = 0; c < grid->columns.len; c++) {
        const struct grid_column *column = &grid->columns.ptr[c];
        if (!column->used && any_rows) {
            continue;
        }
        strbuf_reset(&cell);
        if (row != NULL) {
            output_cell_as(output_value_at(row, column->path), column->kind, &cell);
        }
        strbuf_adds(&line, line.len > 0 ? "  " : "");
        display_pad(str_from(row == NULL ? column->title : strbuf_cstr(&cell)),
                    column_width(column), column->numeric && any_rows, &line);
    }
    add_line(&line, width, out);
}

static void print_table(const struct grid *grid,
                        const json_t *rows,
                        bool titles,
                        size_t width,
                        struct strbuf *out)
{
    bool any = json_array_size(rows) > 0;
    if (titles) {
        print_line(grid, NULL, any, width, out);
    }
    for (size_t r = 0; r < json_array_size(rows); r++) {
        print_line(grid, json_array_get(rows, r), any, width, out);
    }
}

void output_rows(const json_t *rows,
                 const struct output_column *columns,
                 size_t columns_len,
                 enum output_format format,
                 size_t width,
                 struct strbuf *out)
{
    ASSERT(json_is_array(rows));
    struct grid grid = { .columns = { 0 } };
    if (format == OUTPUT_JSON) {
        json_emit(rows, out, true);
        strbuf_addc(out, '\n');
        return;
    }
    bool is_table = format == OUTPUT_TABLE;
    if (is_table || json_array_size(rows) == 0) {
        grid_from_columns(&grid, rows, columns, columns_len);
    } else {
        grid_from_rows(&grid, rows);
    }
    if (is_table) {
        grid_measure(&grid, rows);
        print_table(&grid, rows, true, width, out);
    } else {
        char sep = format == OUTPUT_CSV ? ',' : '\t';
        print_csv_titles(&grid, sep, out);
        print_csv(&grid, rows, sep, out);
    }
    grid_fini(&grid);
}

/* ---- rows page by page ---- */

/* One array is printed, whatever the pages are. */
static void print_json_page(const json_t *rows, bool first, struct strbuf *out)
{
    AUTO_STRBUF struct strbuf page = STRBUF_INIT(SIZE_MAX / 2);
    json_emit(rows, &page, true);
    struct str inside = str_sub(strbuf_str(&page), 1, page.len - STR_LIT("[\n]").len);
    strbuf_addc(out, first ? '[' : ',');
    strbuf_add_str(out, inside);
}

/* Looks at all pages before the first is printed. */
static enum err_code
measure_pages(const struct output_pages *pages, struct grid *grid, struct err *err)
{
    size_t len = 1;
    for (size_t from = 0; len > 0; from += len) {
        AUTO_JSON json_t *rows = NULL;
        enum err_code code = pages->next(pages->ctx, from, &rows, err);
        if (code != ERR_OK) {
            return code;
        }
        len = json_array_size(rows);
        grid_measure(grid, rows);
    }
    return ERR_OK;
}

static void print_page(struct grid *grid,
                       const json_t *rows,
                       enum output_format format,
                       bool first,
                       struct strbuf *out)
{
    char sep = format == OUTPUT_CSV ? ',' : '\t';
    if (format == OUTPUT_JSON) {
        print_json_page(rows, first, out);
    } else if (format == OUTPUT_TABLE) {
        print_table(grid, rows, first, output_width(), out);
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
    struct grid grid = { .columns = { 0 } };
    enum err_code code = ERR_OK;
    size_t len = 1;
    if (format == OUTPUT_TABLE) {
        grid_from_columns(&grid, NULL, pages->columns, pages->columns_len);
        code = measure_pages(pages, &grid, err);
    }
    *status_out = 0;
    for (size_t from = 0; code == ERR_OK && len > 0 && *status_out == 0; from += len) {
        AUTO_STRBUF struct strbuf out = STRBUF_INIT(SIZE_MAX / 2);
        AUTO_JSON json_t *rows = NULL;
        code = pages->next(pages->ctx, from, &rows, err);
        len = json_array_size(rows);
        if (len > 0) {
            print_page(&grid, rows, format, from == 0, &out);
        } else if (code == ERR_OK && format == OUTPUT_JSON) {
            strbuf_adds(&out, from == 0 ? "[]\n" : "\n]\n");
        }
        *status_out = output_flush_as(&out, format);
    }
    grid_fini(&grid);
    return code;
}

/* ---- one object ----------------------------------------------------------------- */

/* A member's unit is the end of its name, which people need not see. */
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

/* Of the longest name that add_member will print. */
static size_t member_width(json_t *object)
{
    const char *key = NULL;
    json_t *value = NULL;
    size_t width = 0;
    json_object_foreach(object, key, value)
    {
        const char *inner = NULL;
        json_t *member = NULL;
        size_t len = json_is_array(value) || json_is_null(value) ? 0 : text_width(key);
        json_object_foreach(value, inner, member)
        {
            size_t both = output_is_for_tables(inner)
                              ? text_width(key) + 1 + text_width(inner)
                              : 0;
            len = both > len ? both : len;
        }
        width = len > width ? len : width;
    }
    return width > CELL_COLUMNS_MAX ? CELL_COLUMNS_MAX : width;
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

/* ---- streams -------------------------------------------------------------------- */

enum err_code
output_format_get(const struct opts *opts, enum output_format *out, struct err *err)
{
    static const char *const names[] = { "table", "json", "csv", "tsv" };
    const char *text = opts->values[OPT_OUTPUT];
    if (text == NULL) {
        *out = OUTPUT_TABLE;
        return ERR_OK;
    }
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        if (strcmp(text, names[i]) == 0) {
            *out = (enum output_format)i;
            return ERR_OK;
        }
    }
    const char *nearest = str_nearest(str_from(text), names, ARRAY_LEN(names));
    return err_set(err, ERR_USAGE,
                   "--output is '%s', expected table, json, csv or tsv%s%s%s", text,
                   nearest != NULL ? ", did you mean '" : "",
                   nearest != NULL ? nearest : "", nearest != NULL ? "'?" : "");
}

size_t output_width(void)
{
    struct winsize size;
    if (isatty(STDOUT_FILENO) != 1 || ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0) {
        return 0;
    }
    return size.ws_col;
}

bool output_stdout_is_tty(void)
{
    return isatty(STDOUT_FILENO) == 1;
}

bool output_stderr_is_tty(void)
{
    return isatty(STDERR_FILENO) == 1;
}

static int write_out(const struct strbuf *text)
{
    if (text->toobig) {
        output_say("the answer is too long to print, ask for less with --limit");
        return 1;
    }
    if (text->len > 0 && fwrite(text->ptr, 1, text->len, stdout) != text->len) {
        output_say("cannot write to stdout");
        return 1;
    }
    if (fflush(stdout) != 0) {
        output_say("cannot write to stdout");
        return 1;
    }
    return 0;
}

int output_flush_as(const struct strbuf *text, enum output_format format)
{
    if (text->toobig || (format != OUTPUT_TABLE && !output_stdout_is_tty())) {
        return write_out(text);
    }
    AUTO_STRBUF struct strbuf shown = STRBUF_INIT(SIZE_MAX / 2);
    if (format == OUTPUT_JSON) {
        printable_add_json(strbuf_str(text), &shown);
    } else {
        printable_add(strbuf_str(text), "\n\t", &shown);
    }
    return write_out(&shown);
}

int output_flush_colours(const struct strbuf *text)
{
    AUTO_STRBUF struct strbuf shown = STRBUF_INIT(SIZE_MAX / 2);
    printable_add_lines(strbuf_str(text), &shown);
    return write_out(text->toobig ? text : &shown);
}

int output_flush(const struct strbuf *text)
{
    return output_flush_as(text, OUTPUT_TABLE);
}

void output_chatter(const char *text)
{
    /* When stderr is gone there is nobody left to tell. */
    (void)fputs(text, stderr);
}

void output_say(const char *fmt, ...)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(LINE_BYTES_MAX);
    AUTO_STRBUF struct strbuf line = STRBUF_INIT(4 * LINE_BYTES_MAX);
    va_list args;
    va_start(args, fmt);
    strbuf_addv(&text, fmt, args);
    va_end(args);
    strbuf_adds(&line, "winnow: ");
    output_clean(strbuf_cstr(&text), &line);
    strbuf_addc(&line, '\n');
    output_chatter(strbuf_cstr(&line));
}

int output_fail(const struct err *err)
{
    output_say("%s", err->msg);
    return err_exit_status(err->code);
}
