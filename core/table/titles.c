/* SPDX-License-Identifier: Apache-2.0 */
/* titles.c – detects title lines, which have fewer cells than the table below
 * them. */
#include "core/table/titles.h"

#include "core/table/number.h"

/* Rows that are looked at; most of them belong to the table. */
#define ROWS_MAX 32

struct row {
    size_t at;
    size_t line;
    size_t cells; /* up to the last that is not empty: spreadsheets fill up titles */
    size_t numbers;
    size_t quoted;
};

/* The first rows under this separator, without blank ones; gives how many. */
static size_t look_at(struct cell_reader csv, struct row rows[ROWS_MAX])
{
    size_t len = 0;
    strbuf_init(&csv.cell, csv.text.len);
    while (len < ROWS_MAX && csv.at < csv.text.len) {
        struct row row = { csv.at, csv.line, 0, 0, 0 };
        size_t cells = 0;
        do {
            if (cell_reader_next(&csv, NULL) != ERR_OK) {
                break;
            }
            cells++;
            row.numbers += number_is_plain(strbuf_str(&csv.cell));
            row.quoted += csv.quoted;
            row.cells = csv.cell.len > 0 ? cells : row.cells;
        } while (!csv.row_ends);
        if (row.cells > 0) {
            rows[len++] = row;
        }
    }
    strbuf_fini(&csv.cell);
    return len;
}

/* Cells that at least half of the rows have. */
static size_t width_of(const struct row *rows, size_t len)
{
    size_t width = 0;
    for (size_t i = 0; i < len; i++) {
        size_t as_wide = 0;
        for (size_t j = 0; j < len; j++) {
            as_wide += rows[j].cells >= rows[i].cells;
        }
        if (2 * as_wide >= len && rows[i].cells > width) {
            width = rows[i].cells;
        }
    }
    return width;
}

/* R names no column for the numbers of its rows. */
static bool is_header(const struct row *row, size_t width)
{
    return row->cells > 1 && row->cells + 1 >= width;
}

void titles_skip(struct cell_reader *csv, char delimiter)
{
    struct row rows[ROWS_MAX] = { { 0 } };
    struct cell_reader best = *csv;
    size_t widest = 1;
    size_t len = look_at(*csv, rows);
    if (len == 0 || is_header(&rows[0], width_of(rows, len))) {
        return;
    }
    for (size_t i = 0; i < (delimiter != '\0' ? 1 : SEPARATORS_LEN); i++) {
        struct cell_reader here = *csv;
        here.sep = (char)(delimiter != '\0' ? delimiter : table_separators[i]);
        len = here.sep != SEP_BLANKS ? look_at(here, rows) : 0;
        size_t width = width_of(rows, len);
        size_t first = 0;
        while (first < len && !is_header(&rows[first], width)) {
            first++;
        }
        /* Below the name of a single column, 0,5 is a value and not a header. */
        if (width > widest && first < len && rows[first].numbers == 0) {
            widest = width;
            best.sep = here.sep;
            best.at = rows[first].at;
            best.line = rows[first].line;
        }
    }
    csv->sep = best.sep;
    csv->at = best.at;
    csv->line = best.line;
}

bool titles_look_like_rows(struct cell_reader csv, size_t numbers_min)
{
    struct row rows[ROWS_MAX] = { { 0 } };
    size_t header_at = csv.at;
    if (header_at == 0 || look_at(csv, rows) == 0) {
        return false;
    }
    size_t width = rows[0].cells;
    csv.at = 0;
    csv.text.len = header_at;
    size_t len = look_at(csv, rows);
    for (size_t i = 0; i < len; i++) {
        bool wide = rows[i].numbers > 0 ? rows[i].cells + 1 >= width
                                        : rows[i].cells == width && width > 1;
        if (wide && rows[i].numbers >= numbers_min) {
            return true;
        }
    }
    return false;
}

bool titles_has_spaced_cells(struct cell_reader csv, bool is_name)
{
    struct row rows[ROWS_MAX] = { { 0 } };
    csv.sep = SEP_BLANKS;
    size_t len = look_at(csv, rows);
    size_t names = rows[0].cells;
    if (len < 2 || (is_name && names > 1)) {
        return false;
    }
    /* R quotes the names, and pandas leaves a space above its index. */
    bool quoted = rows[0].quoted == names;
    bool row_names = quoted ? rows[1].quoted > 0 : csv.text.ptr[csv.at] == ' ';
    size_t width = names + (row_names && rows[1].cells == names + 1);
    size_t fitting = 0;
    for (size_t i = 1; i < len; i++) {
        if (rows[i].cells > width) {
            return false;
        }
        fitting += rows[i].cells == width && (quoted || rows[i].numbers > 0);
    }
    return width > 1 && 2 * fitting >= len - 1;
}
