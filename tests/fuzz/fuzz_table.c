/* SPDX-License-Identifier: Apache-2.0 */
/* fuzz_table.c – any bytes as a table: its cells, and the metrics of a file that grows
 * and is written anew. Owns nothing. Knows what must hold whatever the bytes are. */
#include <math.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "base/assert.h"
#include "base/json_view.h"
#include "base/strbuf.h"
#include "core/table/table.h"
#include "metrics/formats/metric_file.h"
#include "tests/fuzz/fuzz.h"

/* What a cell said first it says again, now that the mark before fractions is known. */
static void read_cell(struct str cell)
{
    char decimal = '\0';
    double first = 0;
    double again = 0;
    enum cell_kind is = cell_parse(cell, &decimal, &first);
    if (is == CELL_NUMBER) {
        ASSERT(cell_parse(cell, &decimal, &again) == CELL_NUMBER);
        ASSERT((isnan(first) && isnan(again)) || (first >= again && first <= again));
    }
}

/* Every byte is read once, and no cell is longer than the text. */
static void read_cells(struct str text, char sep)
{
    struct cell_reader cells = { .text = text, .line = 1, .sep = sep };
    strbuf_init(&cells.cell, text.len + 1);
    while (cells.at < text.len) {
        size_t at = cells.at;
        cell_reader_skip_rules(&cells);
        ASSERT(cells.at >= at);
        at = cells.at;
        if (at < text.len && cell_reader_next(&cells, NULL) == ERR_OK) {
            ASSERT(cells.at > at && cells.at <= text.len);
            ASSERT(!cells.cell.toobig);
            read_cell(strbuf_str(&cells.cell));
        }
    }
    strbuf_fini(&cells.cell);
}

/* Every row consumes text, and every cell is one JSON value. */
static void read_typed_rows(struct table_reader *table)
{
    AUTO_STRBUF struct strbuf json = STRBUF_INIT(SIZE_MAX / 2);
    for (bool found = true; found;) {
        struct err err = {};
        size_t at = table->csv.at;
        if (table_reader_next(table, &found, &err) != ERR_OK) {
            ASSERT(err.msg[0] != '\0');
            return;
        }
        ASSERT(!found || table->csv.at > at);
        for (size_t i = 0; found && i < table->columns.len; i++) {
            struct str value = { .len = 0 };
            strbuf_reset(&json);
            table_cell_add_json(&table->cells[i], &json);
            ASSERT(json_view_check(strbuf_str(&json), &value, NULL) == ERR_OK);
        }
    }
}

/* `variant` selects the options and the declared types. */
static void read_table(struct str bytes, unsigned variant)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_STRBUF struct strbuf warnings = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_TABLE_READER struct table_reader table = { .cells = NULL };
    const struct map_str known = {};
    const struct table_options options = { .decimal = "\0.,"[variant % 3] };
    const struct table_config config = { &options, &known, variant % 2 == 1 };
    strbuf_add_str(&text, bytes);
    if (table_reader_open(&table, &config, str_from_n(strbuf_cstr(&text), text.len),
                          NULL)
        != ERR_OK) {
        return;
    }
    for (size_t i = 0; i < table.columns.len && variant > 1; i++) {
        table.columns.ptr[i].declared =
            (enum table_type)((i + variant) % TABLE_TYPE_NR);
        table.columns.ptr[i].unused = variant > 3;
    }
    (void)table_reader_sample(&table, variant == 5);
    enum err_code code = table_reader_decide(&table, NULL);
    ASSERT(code == ERR_OK);
    table_reader_add_warnings(&table, &warnings);
    read_typed_rows(&table);
}

/* Feeds the file in pieces; how many points it gave. */
static size_t feed(struct metric_file *file,
                   struct str bytes,
                   size_t piece,
                   const struct metric_sink *sink)
{
    size_t before = sink->points->items.len;
    for (size_t at = 0; at < bytes.len; at += piece) {
        bool good = metric_file_feed(file, str_sub(bytes, at, piece), sink);
        ASSERT(good);
    }
    metric_file_end(file, sink);
    return sink->points->items.len - before;
}

static bool is_same(const struct agent_point *a, const struct agent_point *b)
{
    return strcmp(a->name, b->name) == 0 && a->step == b->step
           && ((isnan(a->value) && isnan(b->value))
               || (a->value >= b->value && a->value <= b->value));
}

/* How the bytes come does not matter, and what stands there again says nothing. */
static void read_file(struct str bytes)
{
    struct metric_names *names[2] = { metric_names_create(), metric_names_create() };
    struct metric_points points[2] = {};
    for (size_t i = 0; i < 2; i++) {
        struct metric_file *file = metric_file_create(METRIC_FILE_TABLE, "");
        struct metric_sink sink = { names[i], &points[i], 5, "table" };
        feed(file, bytes, i == 0 ? bytes.len + 1 : 3, &sink);
        metric_file_again(file);
        ASSERT(feed(file, bytes, 7, &sink) == 0);
        metric_file_destroy(file);
    }
    ASSERT(points[0].items.len == points[1].items.len);
    for (size_t i = 0; i < points[0].items.len; i++) {
        ASSERT(is_same(&points[0].items.ptr[i], &points[1].items.ptr[i]));
    }
    for (size_t i = 0; i < 2; i++) {
        vec_fini(&points[i].items);
        metric_names_destroy(names[i]);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str text = str_from_n((const char *)data, size);
    size_t end = str_chr(text, '\n');
    struct table_fit fit =
        table_fit(str_sub(text, 0, end), str_sub(text, end + 1, text.len), true);
    ASSERT(fit.shape < SHAPE_NR);
    for (size_t i = 0; i < SEPARATORS_LEN; i++) {
        read_cells(text, table_separators[i]);
    }
    read_cells(text, SEP_NONE);
    for (unsigned variant = 0; variant < 6; variant++) {
        read_table(text, variant);
    }
    read_file(text);
    return 0;
}
