/* SPDX-License-Identifier: Apache-2.0 */
/* table_reader.c – splits a table into its header and rows. column.c converts the
 * cells. */
#include "core/table/table.h"

#include "base/ascii.h"

/* Each column takes some hundred bytes, however short its name is. */
#define COLUMNS_MAX 100000
/* Blank lines at the end of a file are not rows. The limit keeps the search linear. */
#define TRAILING_BYTES_MAX 256

void table_reader_fini(struct table_reader *table)
{
    for (size_t i = 0; i < table->names.len; i++) {
        mem_free(table->names.ptr[i]);
    }
    vec_fini(&table->names);
    vec_fini(&table->columns);
    mem_free(table->cells);
    strbuf_fini(&table->csv.cell);
    strbuf_fini(&table->row);
    *table = (struct table_reader){ .cells = NULL };
}

/* ---- cells ---- */

static enum err_code
next_cell(struct table_reader *table, struct str *out, struct err *err)
{
    struct cell_reader *csv = &table->csv;
    size_t line = csv->line;
    bool is_request = table->context.is_request;
    enum err_code code = cell_reader_next(csv, NULL);
    if (code != ERR_OK) {
        return is_request ? err_set(err, code, "line %zu: unterminated quote", line)
                          : err_set(err, code, "missing closing quote");
    }
    if (is_request && csv->text_after_quote) {
        return err_set(err, ERR_INVALID, "line %zu: text after a closing quote", line);
    }
    if (csv->stray_quote) {
        return err_set(err, ERR_INVALID, STRAY_QUOTE_ERROR);
    }
    *out = strbuf_str(&csv->cell);
    if (!is_request) {
        *out = cell_text_unmark(*out);
    }
    return code;
}

/* The offset after the spaces and line breaks that follow, at most `max` of them. */
static size_t space_end(const struct cell_reader *csv, size_t max)
{
    size_t at = csv->at;
    while (at < csv->text.len && at - csv->at < max
           && ascii_is_space(csv->text.ptr[at])) {
        at++;
    }
    return at;
}

/* Skips lines that have only spaces, and the rules of Markdown and psql tables. */
static void skip_blank_lines(struct table_reader *table)
{
    struct cell_reader *csv = &table->csv;
    if (table->blank_lines_are_rows
        && space_end(csv, TRAILING_BYTES_MAX) < csv->text.len) {
        return;
    }
    for (;;) {
        if (csv->sep == '|' || csv->sep == SEP_BLANKS) {
            cell_reader_skip_rules(csv);
        }
        size_t at = csv->at;
        while (at < csv->text.len && ascii_is_blank(csv->text.ptr[at])
               && (csv->text.ptr[at] != '\t' || csv->sep != '\t')) {
            at++;
        }
        if (at == csv->text.len) {
            csv->at = at;
            return;
        }
        if (csv->text.ptr[at] != '\n' && csv->text.ptr[at] != '\r') {
            return;
        }
        csv->at = at + (str_starts(str_sub(csv->text, at, 2), STR_LIT("\r\n")) ? 2 : 1);
        csv->line++;
    }
}

/* ---- the header ---- */

static void find_header(struct table_reader *table, const struct table_config *config)
{
    struct cell_reader *csv = &table->csv;
    if (config->is_request) {
        csv->sep = ',';
        skip_blank_lines(table);
        return;
    }
    char delimiter = config->options->delimiter;
    table->has_known_names = header_find(csv, config->known, delimiter) > 0;
    size_t line = csv->line;
    if (csv->sep == SEP_NONE && (delimiter == '\0' || delimiter == SEP_BLANKS)
        && header_has_spaced_cells(*csv, table->has_known_names)) {
        csv->sep = SEP_BLANKS;
        table->has_guessed_spaces = delimiter == '\0';
    } else if (!table->has_known_names) {
        header_skip_titles(csv, delimiter);
    }
    table->has_guessed_title = csv->line != line || header_has_rows_above(*csv, 0);
    if (csv->sep == '|') {
        const char *header = csv->text.ptr + csv->at;
        size_t len = strcspn(header, "\r\n");
        csv->keeps_spaces = true;
        for (size_t i = 1; i < len && csv->keeps_spaces; i++) {
            csv->keeps_spaces = !(header[i] == '|' && ascii_is_blank(header[i - 1]))
                                && !(header[i - 1] == '|' && ascii_is_blank(header[i]));
        }
    }
}

static enum err_code read_names(struct table_reader *table, struct err *err)
{
    struct column_context *context = &table->context;
    context->padded = true;
    context->quoted = true;
    do {
        struct str name = { .len = 0 };
        enum err_code code = next_cell(table, &name, err);
        if (code != ERR_OK) {
            return code;
        }
        if (table->names.len == COLUMNS_MAX) {
            return err_set(err, ERR_TOOBIG, "more than %d columns", COLUMNS_MAX);
        }
        if (str_chr(name, '\0') < name.len) {
            return err_set(err, ERR_INVALID, "a column name contains a NUL byte");
        }
        context->quoted = context->quoted && table->csv.quoted;
        context->padded = context->padded
                          && (table->names.len == 0 || str_starts(name, STR_LIT(" ")));
        vec_push(&table->names, mem_strndup(name.len > 0 ? name.ptr : "", name.len));
    } while (!table->csv.row_ends);
    context->padded = context->padded && table->names.len > 1;
    return ERR_OK;
}

/* A request keeps its names as MLflow does, unless the spaces are clearly padding. */
static void
add_column(struct table_reader *table, const struct map_str *known, char *name)
{
    struct str trimmed = str_trim(str_from(name));
    if (!map_str_has(known, str_from(name))
        && (!table->context.is_request || table->context.padded
            || map_str_has(known, trimmed))) {
        memmove(name, trimmed.len > 0 ? trimmed.ptr : name, trimmed.len);
        name[trimmed.len] = '\0';
    }
    vec_push(&table->columns, ((struct typed_column){ .name = name }));
}

enum err_code table_reader_open(struct table_reader *table,
                                const struct table_config *config,
                                struct str text,
                                struct err *err)
{
    *table = (struct table_reader){
        .context = { .options = config->options, .is_request = config->is_request },
        .csv = { .text = text,
                 .line = 1,
                 .is_data = true,
                 .cell = STRBUF_INIT(SIZE_MAX / 2) },
        .known = config->known,
        .row = STRBUF_INIT(SIZE_MAX / 2),
    };
    struct cell_reader *csv = &table->csv;
    find_header(table, config);
    if (csv->at >= text.len) {
        return err_set(err, ERR_INVALID, "there is no header");
    }
    table->header_line = csv->line;
    table->context.delimiter = csv->sep;
    enum err_code code = read_names(table, err);
    if (code != ERR_OK) {
        return config->is_request ? code
                                  : err_wrap(err, "line %zu", table->header_line);
    }
    if (!config->is_request && header_omits_row_names(*csv, table->names.len)) {
        vec_push(&table->columns, ((struct typed_column){ .name = "" }));
    }
    for (size_t i = 0; i < table->names.len; i++) {
        add_column(table, config->known, table->names.ptr[i]);
    }
    table->cells = mem_alloc_array(table->columns.len, sizeof *table->cells);
    /* Python's csv module writes CR CR LF on Windows, which looks like blank lines. */
    bool doubled = csv->at > 0 && text.ptr[csv->at - 1] == '\r'
                   && str_starts(str_sub(text, csv->at, 2), STR_LIT("\r\n"));
    table->blank_lines_are_rows =
        table->columns.len == 1 && !config->is_request && !doubled;
    return ERR_OK;
}

/* ---- rows ---- */

static enum err_code
wrong_width(const struct table_reader *table, bool more, struct err *err)
{
    if (table->context.is_request) {
        return err_set(err, ERR_INVALID, "line %zu has %s cells than there are columns",
                       table->row_line, more ? "more" : "fewer");
    }
    if (!more) {
        return err_set(err, ERR_INVALID, SHORT_ROW_ERROR);
    }
    return err_set(err, ERR_INVALID,
                   "more cells than columns, from '%.40s' on: quote cells that contain "
                   "'%c', or pass --delimiter",
                   strbuf_cstr(&table->csv.cell), table->csv.sep);
}

/* Splits the common kind of row without copying it: no quotes or apostrophes, and a
 * cell for each column. Otherwise returns false and does not move. */
static bool split_plain_row(struct table_reader *table)
{
    struct cell_reader *csv = &table->csv;
    const char *text = csv->text.ptr;
    const char sep = csv->sep;
    size_t begin = csv->at;
    size_t count = 0;
    if (sep == '|' || sep == SEP_BLANKS || sep == SEP_NONE) {
        return false;
    }
    for (size_t at = begin; at < csv->text.len; at++) {
        char c = text[at];
        if (c != sep && c > '\'') {
            continue;
        }
        if (c == '"' || c == '\'' || count == table->columns.len) {
            return false;
        }
        if (c == sep || c == '\n' || c == '\r') {
            table->cells[count].raw = (struct str){ text + begin, at - begin };
            table->cells[count++].quoted = false;
            begin = at + 1;
        }
        if (c == '\n' || c == '\r') {
            if (count < table->columns.len) {
                return false;
            }
            csv->at =
                begin + (c == '\r' && begin < csv->text.len && text[begin] == '\n');
            csv->line++;
            return true;
        }
    }
    return false;
}

/* Sets `raw` and `quoted` of the cells. Reads the whole row even if it is too wide. */
static enum err_code split_row(struct table_reader *table, struct err *err)
{
    size_t columns = table->columns.len;
    bool is_request = table->context.is_request;
    enum err_code width = ERR_OK;
    size_t count = 0;
    table->row_line = table->csv.line;
    if (split_plain_row(table)) {
        return ERR_OK;
    }
    strbuf_reset(&table->row);
    do {
        struct str text = { .len = 0 };
        enum err_code code = next_cell(table, &text, err);
        if (code != ERR_OK) {
            return code;
        }
        if (count < columns) {
            strbuf_add_str(&table->row, text);
            table->cells[count].raw.len = text.len;
            table->cells[count++].quoted = table->csv.quoted;
        } else if (width == ERR_OK && (is_request || str_trim(text).len > 0)) {
            width = wrong_width(table, true, err);
        }
    } while (!table->csv.row_ends);
    const char *at = strbuf_cstr(&table->row);
    for (size_t i = 0; i < columns; i++) {
        table->cells[i].raw = str_from_n(at, i < count ? table->cells[i].raw.len : 0);
        at += table->cells[i].raw.len;
    }
    bool needs_all = is_request || table->csv.sep == SEP_BLANKS;
    return needs_all && count < columns ? wrong_width(table, false, err) : width;
}

/* Files that were concatenated repeat their header, which says nothing about types. */
static bool is_header_again(const struct table_reader *table)
{
    for (size_t i = 0; i < table->columns.len; i++) {
        if (!str_eq_c(str_trim(table->cells[i].raw), table->columns.ptr[i].name)) {
            return false;
        }
    }
    return table->columns.len > 1 && !table->context.is_request;
}

size_t table_reader_sample(struct table_reader *table, bool is_cut)
{
    struct cell_reader *csv = &table->csv;
    size_t at = csv->at;
    size_t line = csv->line;
    size_t rows = 0;
    for (skip_blank_lines(table); csv->at < csv->text.len; skip_blank_lines(table)) {
        enum err_code code = split_row(table, NULL);
        if (is_cut && csv->at >= csv->text.len) {
            break;
        }
        rows++;
        if (code != ERR_OK || is_header_again(table)) {
            continue;
        }
        for (size_t i = 0; i < table->columns.len; i++) {
            column_observe(&table->columns.ptr[i], table->context.options,
                           &table->cells[i], rows);
        }
    }
    csv->at = at;
    csv->line = line;
    return rows;
}

static enum err_code apply_type(struct table_reader *table,
                                struct str name,
                                enum table_type type,
                                struct err *err)
{
    for (size_t i = 0; i < table->columns.len; i++) {
        struct typed_column *column = &table->columns.ptr[i];
        if (!str_eq_c(name, column->name)) {
            continue;
        }
        const char *declared = table_type_name(column->declared);
        if (!column->validated) {
            column->declared = type;
        } else if (strcmp(declared, table_type_name(type)) != 0) {
            return err_set(err, ERR_USAGE,
                           "--column-type contradicts the model's signature, in which "
                           "'%s' is a %s",
                           column->name, declared);
        }
        return ERR_OK;
    }
    return err_set(err, ERR_USAGE, "--column-type names '%.*s', which is not a column",
                   STR_ARG(name));
}

enum err_code table_reader_decide(struct table_reader *table, struct err *err)
{
    const struct table_options *options = table->context.options;
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < options->types_len && code == ERR_OK; i++) {
        code = apply_type(table, options->types[i].column, options->types[i].type, err);
    }
    column_decide(table->columns.ptr, table->columns.len, &table->context);
    return code;
}

/* Whether the names look like values. Consecutive integers, such as years or the
 * default names of pandas, do not. */
static bool lacks_header(const struct table_reader *table)
{
    size_t numbers = 0;
    size_t named = 0;
    bool consecutive = true;
    int64_t last = 0;
    for (size_t i = 0; i < table->columns.len; i++) {
        struct str name = str_from(table->columns.ptr[i].name);
        int64_t integer = 0;
        named += name.len > 0;
        if (number_is_plain(name)) {
            consecutive = consecutive && num_parse_i64(name, &integer) == ERR_OK
                          && integer >= 0 && (numbers == 0 || integer - 1 == last);
            last = integer;
            numbers++;
        }
    }
    return 2 * numbers >= named && (!consecutive || (named == 1 && last > 0));
}

void table_reader_add_warnings(const struct table_reader *table, struct strbuf *out)
{
    if (table->has_guessed_title) {
        strbuf_addf(
            out, "line %zu is read as the header, and the lines above it are skipped\n",
            table->header_line);
    }
    if (!table->has_known_names && lacks_header(table)) {
        strbuf_addf(out,
                    "line %zu is read as the header, although it has numbers; if it is "
                    "a row, add a line of column names above it\n",
                    table->header_line);
    }
    if (table->has_guessed_spaces && !table->context.quoted) {
        strbuf_adds(out, "spaces are read as the delimiter; pass --delimiter space to "
                         "confirm it, or --delimiter , for a single column\n");
    }
    for (size_t i = 0; i < table->columns.len; i++) {
        column_add_warning(&table->columns.ptr[i], &table->context, out);
    }
}

/* Whether the row is the header of an appended table with other columns, whose rows
 * would be read under the wrong names. */
static bool is_other_header(const struct table_reader *table)
{
    bool has_misfit = false;
    size_t names = 0;
    for (size_t i = 0; i < table->columns.len; i++) {
        if (table->cells[i].kind == TABLE_CELL_NUMBER) {
            return false;
        }
        has_misfit = has_misfit
                     || (table->cells[i].kind == TABLE_CELL_STRING
                         && table->columns.ptr[i].type == TABLE_NUMBER);
    }
    for (size_t i = 0; has_misfit && i < table->columns.len; i++) {
        struct str text = str_trim(table->cells[i].raw);
        names += str_chr(text, '\0') == text.len && map_str_has(table->known, text);
    }
    return names > 1 && !table->context.is_request && !is_header_again(table);
}

enum err_code
table_reader_next(struct table_reader *table, bool *found_out, struct err *err)
{
    skip_blank_lines(table);
    *found_out = table->csv.at < table->csv.text.len;
    enum err_code code = *found_out ? split_row(table, err) : ERR_OK;
    for (size_t i = 0; *found_out && i < table->columns.len && code == ERR_OK; i++) {
        code =
            column_read(&table->columns.ptr[i], &table->context, &table->cells[i], err);
        if (code != ERR_OK && table->context.is_request) {
            (void)err_wrap(err, "line %zu", table->row_line);
        }
    }
    if (code == ERR_OK && *found_out && is_other_header(table)) {
        return err_set(
            err, ERR_INVALID,
            "a second header with other columns: put each table in its own file");
    }
    return code;
}
