/* SPDX-License-Identifier: Apache-2.0 */
/* test_table_formats.c – random tables, written as pandas, R, Excel and LibreOffice
 * save them, are read back equal or are refused by name.
 *
 * The writers follow pandas' to_csv, R's manual of write.table, the CSV filter options
 * of LibreOffice, and Excel's "CSV UTF-8" and "Unicode Text". Spreadsheets save numbers
 * as they show them, which may be with thousands separators. */
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/json.h"
#include "base/json_view.h"
#include "base/mem.h"
#include "base/num.h"
#include "base/rng.h"
#include "serving/model/model.h"
#include "serving/score/score.h"

#define TABLES      120 /* for each writer */
#define COLUMNS_MAX 4
#define ROWS_MAX    8
#define TEXT_MAX    ((size_t)1024 * 1024)

enum program {
    PANDAS,
    R,
    EXCEL,
    LIBREOFFICE
};

struct writer {
    const char *name;
    enum program program;
    char sep;
    bool german;
    bool quotes_strings;
    bool utf16;
};

static const struct writer writers[] = {
    { "to_csv()", PANDAS, ',', false, false, false },
    { "to_csv(sep=';', decimal=',')", PANDAS, ';', true, false, false },
    { "to_csv(sep=';')", PANDAS, ';', false, false, false },
    { "to_csv(sep='\\t')", PANDAS, '\t', false, false, false },
    { "write.csv", R, ',', false, true, false },
    { "write.csv2", R, ';', true, true, false },
    { "Excel, English", EXCEL, ',', false, false, false },
    { "Excel, German", EXCEL, ';', true, false, false },
    { "Excel, English Unicode Text", EXCEL, '\t', false, false, true },
    { "Excel, German Unicode Text", EXCEL, '\t', true, false, true },
    { "LibreOffice, English", LIBREOFFICE, ',', false, false, false },
    { "LibreOffice, English, semicolons", LIBREOFFICE, ';', false, true, false },
    { "LibreOffice, German", LIBREOFFICE, ',', true, false, false },
    { "LibreOffice, German, semicolons", LIBREOFFICE, ';', true, true, false },
};

enum kind {
    REAL,
    THREE_DECIMALS,
    INTEGER,
    ID,
    BOOLEAN,
    STRING,
    KIND_NR
};

struct table_sample {
    const struct writer *writer;
    size_t columns;
    size_t rows;
    bool index;
    bool has_signature;
    enum kind kinds[COLUMNS_MAX];
    bool grouped[COLUMNS_MAX];
    char cells[ROWS_MAX][COLUMNS_MAX][32]; /* numbers as JSON; "": missing */
};

static const char *const names[COLUMNS_MAX] = { "x", "net price", "größe", "a, b" };

/* ---- random tables ---- */

static void draw_cell(struct rng *rng, enum kind kind, char *out, size_t size)
{
    static const char *const strings[] = {
        "cat", "007",  "12E3",    "3,17",  "1.125", "a;b",   "say \"hi\"", "two\nlines",
        "NA",  "None", " padded", "Köln",  "f(a",   "b)",    "---",        "-2,5",
        "1",   "TRUE", "a\tb",    "x,y z", "=1+1",  "\"q\"", "5\"",        "nil",
    };
    static const uint64_t sizes[] = { 1, 10, 1000, 100000, 100000000 };
    const char *sign = rng_below(rng, 4) == 0 ? "-" : "";
    unsigned whole = (unsigned)rng_below(rng, sizes[rng_below(rng, ARRAY_LEN(sizes))]);
    unsigned part = (unsigned)rng_below(rng, 1000);
    if (kind == REAL && rng_below(rng, 6) == 0) {
        (void)snprintf(out, size, "%s%u.%ue-07", sign, 1 + whole % 9, part);
    } else if (kind == REAL) {
        (void)snprintf(out, size, "%s%u.%u", sign, whole, part >> rng_below(rng, 8));
    } else if (kind == THREE_DECIMALS) {
        (void)snprintf(out, size, "%s%u.%03u", sign, 1 + whole % 999, part);
    } else if (kind == INTEGER) {
        (void)snprintf(out, size, "%s%u", sign, whole);
    } else if (kind == ID) {
        (void)snprintf(out, size, "%llu",
                       (unsigned long long)(rng_u64(rng) | UINT64_C(1) << 63));
    } else if (kind == BOOLEAN) {
        (void)snprintf(out, size, "%s", part % 2 == 0 ? "true" : "false");
    } else {
        (void)snprintf(out, size, "%s", strings[rng_below(rng, ARRAY_LEN(strings))]);
    }
}

static void draw_table(struct rng *rng, struct table_sample *table)
{
    const struct writer *writer = table->writer;
    bool spreadsheet = writer->program >= EXCEL;
    table->columns = 1 + rng_below(rng, COLUMNS_MAX);
    table->rows = 1 + rng_below(rng, ROWS_MAX);
    table->index = !spreadsheet && rng_below(rng, 2) == 0;
    table->has_signature = rng_below(rng, 2) == 0;
    bool grouped = false;
    for (size_t c = 0; c < table->columns; c++) {
        enum kind kind = (enum kind)rng_below(rng, KIND_NR);
        table->kinds[c] = kind == ID && writer->program != PANDAS ? INTEGER : kind;
        table->grouped[c] = spreadsheet && rng_below(rng, 3) == 0;
        grouped = grouped || table->grouped[c];
        for (size_t r = 0; r < table->rows; r++) {
            /* Spreadsheets do not save empty rows at the end. */
            bool last = spreadsheet && c == 0 && r + 1 == table->rows;
            if (last || rng_below(rng, 6) > 0) {
                draw_cell(rng, table->kinds[c], table->cells[r][c],
                          sizeof table->cells[r][c]);
            }
        }
        if (table->kinds[c] == STRING && !table->has_signature) {
            memcpy(table->cells[0][c], "dog", 4); /* or it may look like another type */
        } else if (table->kinds[c] == STRING && c > 0) {
            memcpy(table->cells[0][c], "007", 4); /* or every value may look padded */
        }
    }
    /* A German 1.234 without any semicolon or comma is an English file, byte for byte.
     */
    if (writer->german && grouped && (writer->sep != ';' || table->columns == 1)) {
        table->kinds[0] = REAL;
        for (size_t r = 0; r < table->rows; r++) {
            (void)snprintf(table->cells[r][0], sizeof table->cells[r][0], "%zu.5",
                           r * 999);
        }
    }
}

/* ---- writers ---- */

static void
add_field(const struct writer *writer, const char *text, bool quote, struct strbuf *out)
{
    quote = quote || strpbrk(text, (char[]){ writer->sep, '"', '\n', '\0' }) != NULL;
    strbuf_adds(out, quote ? "\"" : "");
    for (; *text != '\0'; text++) {
        strbuf_adds(out, *text == '"' ? "\"" : "");
        strbuf_addc(out, *text);
    }
    strbuf_adds(out, quote ? "\"" : "");
}

static void add_number(const struct writer *writer,
                       const char *json,
                       bool grouped,
                       struct strbuf *out)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_MAX);
    size_t begin = json[0] == '-' ? 1 : 0;
    size_t end = strcspn(json, ".");
    for (size_t i = 0; json[i] != '\0'; i++) {
        if (grouped && i > begin && i < end && (end - i) % 3 == 0) {
            strbuf_adds(&text, writer->german ? "." : ",");
        }
        bool comma = json[i] == '.' && writer->german;
        bool upper = json[i] == 'e' && writer->program >= EXCEL;
        strbuf_addc(&text, (char)(comma ? ',' : upper ? 'E' : json[i]));
    }
    add_field(writer, strbuf_cstr(&text), false, out);
}

static void
add_cell(const struct table_sample *table, size_t r, size_t c, struct strbuf *out)
{
    static const char *const truths[][2] = { { "False", "True" },
                                             { "FALSE", "TRUE" },
                                             { "FALSCH", "WAHR" } };
    const struct writer *writer = table->writer;
    const char *text = table->cells[r][c];
    if (text[0] == '\0') {
        bool alone = writer->program == PANDAS && table->columns == 1 && !table->index;
        strbuf_adds(out, writer->program == R ? "NA" : alone ? "\"\"" : "");
    } else if (table->kinds[c] == STRING) {
        add_field(writer, text, writer->quotes_strings, out);
    } else if (table->kinds[c] == BOOLEAN) {
        size_t style = writer->program == PANDAS                 ? 0
                       : writer->program == R || !writer->german ? 1
                                                                 : 2;
        strbuf_adds(out, truths[style][text[0] == 't']);
    } else {
        add_number(writer, text, table->grouped[c], out);
    }
}

static void write_table(const struct table_sample *table, struct strbuf *out)
{
    const struct writer *writer = table->writer;
    strbuf_adds(out, writer->program == EXCEL ? "\xEF\xBB\xBF" : "");
    for (size_t line = 0; line <= table->rows; line++) {
        if (table->index) {
            AUTO_FREE char *index = mem_printf("%.0zu", line);
            add_field(writer, index, writer->quotes_strings, out);
        }
        for (size_t c = 0; c < table->columns; c++) {
            strbuf_add(out, &writer->sep, c > 0 || table->index ? 1 : 0);
            if (line == 0) {
                add_field(writer, names[c], writer->quotes_strings, out);
            } else {
                add_cell(table, line - 1, c, out);
            }
        }
        strbuf_adds(out, writer->program == EXCEL ? "\r\n" : "\n");
    }
}

/* For characters of up to three bytes. */
static void add_utf16(struct str text, struct strbuf *out)
{
    for (size_t at = 0; at < text.len;) {
        size_t len = str_utf8_len(str_sub(text, at, text.len));
        unsigned code =
            (unsigned char)text.ptr[at++] & (len == 1 ? 0x7Fu : 0x7Fu >> len);
        for (size_t i = 1; i < len; i++) {
            code = code << 6 | ((unsigned char)text.ptr[at++] & 0x3Fu);
        }
        strbuf_add(out,
                   (unsigned char[]){ (unsigned char)(code & 0xFFu),
                                      (unsigned char)(code >> 8) },
                   2);
    }
}

static void save(const char *path, struct str text, bool utf16)
{
    AUTO_STRBUF struct strbuf wide = STRBUF_INIT(TEXT_MAX);
    add_utf16(text, &wide);
    struct str bytes = utf16 ? strbuf_str(&wide) : text;
    FILE *file = fopen(path, "w");
    ASSERT(file != NULL);
    assert_int_equal(fwrite(bytes.ptr, 1, bytes.len, file), bytes.len);
    assert_int_equal(fclose(file), 0);
}

/* ---- reading back ---- */

static bool is_equal(enum kind kind, const char *want, struct str got)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_MAX);
    double a = 0;
    double b = 0;
    if (want[0] == '\0') {
        return str_eq_c(got, "NaN");
    }
    if (kind == STRING) {
        return got.ptr[0] == '"' && str_eq_c(json_view_string(got, &text), want);
    }
    if (kind == REAL || kind == THREE_DECIMALS) {
        return num_parse_f64(got, &a) == ERR_OK
               && num_parse_f64(str_from(want), &b) == ERR_OK && a == b;
    }
    return str_eq_c(got, want);
}

/* Without a signature, a word such as NA may be read as missing if a warning says so.
 */
static bool
is_warned(const char *want, struct str got, const char *name, const char *warnings)
{
    AUTO_FREE char *warning = mem_printf("column '%s' are read as missing", name);
    return str_eq_c(got, "NaN") && want[0] == 'N' && strstr(warnings, warning) != NULL;
}

static void compare_row(const struct table_sample *table,
                        size_t r,
                        struct str row,
                        const char *warnings,
                        const char *text)
{
    struct json_items items = json_items(str_sub(row, 0, row.len - 1));
    for (size_t c = 0; c < table->columns; c++) {
        const char *want = table->cells[r][c];
        struct str got = STR_LIT("?");
        (void)json_items_next(&items, NULL, &got);
        if (!is_equal(table->kinds[c], want, got)
            && !is_warned(want, got, names[c], warnings)) {
            fail_msg("%s, signature %d: '%s' in row %zu is read as %.*s from\n%s",
                     table->writer->name, table->has_signature, want, r + 1,
                     STR_ARG(got), text);
        }
    }
}

/* A row that is written with empty cells only, for a model that requires a boolean. */
static bool is_separator(const struct table_sample *table, size_t r)
{
    bool is_empty = !table->index && table->writer->program != R;
    bool has_boolean = false;
    for (size_t c = 0; c < table->columns; c++) {
        is_empty = is_empty && table->cells[r][c][0] == '\0';
        has_boolean = has_boolean || table->kinds[c] == BOOLEAN;
    }
    return is_empty && has_boolean && table->has_signature && table->columns > 1;
}

static struct table_sample without_separators(const struct table_sample *table)
{
    struct table_sample kept = *table;
    kept.rows = 0;
    for (size_t r = 0; r < table->rows; r++) {
        if (!is_separator(table, r)) {
            memcpy(kept.cells[kept.rows++], table->cells[r], sizeof table->cells[r]);
        }
    }
    return kept;
}

static void compare(const struct table_sample *table,
                    const struct chunk *chunk,
                    const char *warnings,
                    const char *text)
{
    if (chunk_rows(chunk) != table->rows) {
        fail_msg("%s: %zu rows in\n%s", table->writer->name, chunk_rows(chunk), text);
    }
    for (size_t r = 0; r < table->rows; r++) {
        compare_row(table, r, lines_between(&chunk->sent, r, r + 1), warnings, text);
    }
}

/* `serve` gives the model the same rows for the file as `score` does. */
static void compare_with_request(const struct mlmodel *model,
                                 const struct reader *reader,
                                 const struct chunk *chunk,
                                 struct str text)
{
    AUTO_STRBUF struct strbuf body = STRBUF_INIT(TEXT_MAX);
    struct work scored = {};
    struct work served = {};
    struct err err = {};
    const char *type = reader_request(reader, chunk, 0, chunk_rows(chunk), &body);
    enum err_code code =
        request_read(model, MODEL_PYTHON, type, strbuf_str(&body), &scored, &err);
    assert_int_equal(request_read(model, MODEL_PYTHON, "text/csv", text, &served, &err),
                     code);
    if (code == ERR_OK) {
        assert_string_equal(served.head, scored.head);
        assert_string_equal(served.rows, scored.rows);
    }
    work_fini(&scored);
    work_fini(&served);
}

static void make_model(const struct table_sample *table, struct mlmodel *out)
{
    static const char *const types[KIND_NR] = { "double", "double",  "double",
                                                "double", "boolean", "string" };
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_MAX);
    struct err err = {};
    strbuf_adds(&text, "flavors: {command: {run: x}}\n");
    strbuf_adds(&text, table->has_signature ? "signature:\n  inputs:\n" : "");
    for (size_t c = 0; c < table->columns && table->has_signature; c++) {
        strbuf_addf(&text, "  - {name: \"%s\", type: %s}\n", names[c],
                    types[table->kinds[c]]);
    }
    assert_ok(mlmodel_parse(strbuf_str(&text), "MLmodel", out, &err), &err);
}

/* Reads all rows into one chunk. An error after some rows comes with the next one. */
static enum err_code
read_all(struct reader *reader, struct chunk **out, struct err *err)
{
    struct chunk *rest = NULL;
    enum err_code code = reader_next(reader, ROWS_MAX + 1, out, err);
    code = code == ERR_OK ? reader_next(reader, 1, &rest, err) : code;
    assert_null(rest);
    return code;
}

/* Returns false if the file is refused. */
static bool read_back(const struct table_sample *table,
                      const char *path,
                      struct str text,
                      char decimal)
{
    static const atomic_bool never;
    AUTO_MLMODEL struct mlmodel model = { .run = NULL };
    struct reader *reader = NULL;
    struct chunk *chunk = NULL;
    struct err err = {};
    make_model(table, &model);
    const struct reader_config config = { .path = path,
                                          .signature = model.signature,
                                          .options.decimal = decimal,
                                          .stop = &never };
    assert_ok(reader_open(&config, &reader, &err), &err);
    bool read = read_all(reader, &chunk, &err) == ERR_OK;
    /* The values of a single column can look like a table below a title. */
    bool titled =
        table->columns == 1 && strstr(reader_warnings(reader), "as the header") != NULL;
    const struct table_sample kept = without_separators(table);
    if (read && !titled) {
        compare(&kept, chunk, reader_warnings(reader), text.ptr);
    } else if (!titled
               && (strstr(err.msg, ": row ") == NULL
                   || strstr(err.msg, "in column '") == NULL
                   || strstr(err.msg, "--decimal") == NULL)) {
        fail_msg("%s: %s\n%s", table->writer->name, err.msg, text.ptr);
    }
    if (read && decimal == '\0' && table->writer->sep == ','
        && table->writer->program <= R && (!table->index || table->has_signature)) {
        AUTO_STRBUF struct strbuf body = STRBUF_INIT(TEXT_MAX);
        write_table(&kept, &body);
        compare_with_request(&model, reader, chunk, strbuf_str(&body));
    }
    chunk_destroy(chunk);
    reader_close(reader);
    return read || titled;
}

static void tables_are_equal_or_refused(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    size_t refused = 0;
    tmpdir_init(&dir);
    for (size_t i = 0; i < TABLES * ARRAY_LEN(writers); i++) {
        struct rng rng = rng_stream(35, i, STR_LIT("table"), RNG_TEST);
        const struct writer *writer = &writers[i % ARRAY_LEN(writers)];
        struct table_sample table = { .writer = writer };
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_MAX);
        const char *path = tmpdir_path(&dir, "table");
        draw_table(&rng, &table);
        write_table(&table, &text);
        save(path, strbuf_str(&text), writer->utf16);
        if (!read_back(&table, path, strbuf_str(&text), '\0')) {
            /* The option that the error names settles it. */
            assert_true(read_back(&table, path, strbuf_str(&text),
                                  (char)(writer->german ? ',' : '.')));
            assert_false(writer->sep == ',' && writer->program <= R);
            refused++;
        }
    }
    print_message("%zu tables were refused\n", refused);
    assert_in_range(refused, 1, TABLES * ARRAY_LEN(writers) / 5);
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(tables_are_equal_or_refused) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
