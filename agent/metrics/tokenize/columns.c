/* SPDX-License-Identifier: Apache-2.0 */
/* columns.c – finds pairs in printed tables, such as R's vectors and data frames: a
 * header line with rows of numbers below it. Pure.
 *
 * A line above numbers is usually prose, so a table is accepted only if one of its
 * columns is a step or a metric of the sweep file. */
#include "agent/metrics/tokenize/columns.h"

#include <string.h>

#include "agent/metrics/state/wanted.h"
#include "agent/metrics/tokenize/number.h"
#include "base/ascii.h"

/* Longer lines are no headers. */
#define HEADER_BYTES_MAX 1000u
#define COLUMNS_MAX      64u

struct cells {
    struct str at[COLUMNS_MAX];
    size_t len;
};

/* Whether a cell ends here: at a tab, or so many blanks. */
static bool is_gap(struct str line, size_t at, size_t blanks)
{
    if (line.ptr[at] == '\t') {
        return true;
    }
    for (size_t i = 0; i < blanks; i++) {
        if (at + i < line.len && !ascii_is_blank(line.ptr[at + i])) {
            return false;
        }
    }
    return true;
}

static void split(struct str line, size_t blanks, struct cells *out)
{
    out->len = 0;
    for (size_t at = 0; at < line.len && out->len < COLUMNS_MAX;) {
        while (at < line.len && ascii_is_blank(line.ptr[at])) {
            at++;
        }
        size_t begin = at;
        while (at < line.len && !is_gap(line, at, blanks)) {
            at++;
        }
        if (at > begin) {
            out->at[out->len++] = str_sub(line, begin, at - begin);
        }
    }
}

/* The header's cells for a row of so many: one name each, or one less, where the rows
 * are numbered. Names of several words stand two blanks apart. */
static bool names_of(struct str header, size_t len, struct cells *names)
{
    for (size_t blanks = 2; blanks > 0; blanks--) {
        split(header, blanks, names);
        if (names->len == len || (names->len > 0 && names->len + 1 == len)) {
            return true;
        }
    }
    return false;
}

static bool is_wanted_column(const struct metric_names *names, struct str column)
{
    struct metric_pair pair = { .name = column };
    return metric_step_rank(column) < STEP_NONE || metric_is_wanted(names, &pair);
}

static bool is_table(const struct metric_names *names, const struct cells *columns)
{
    for (size_t i = 0; i < columns->len; i++) {
        if (is_wanted_column(names, columns->at[i])) {
            return true;
        }
    }
    return false;
}

static void
take_row(struct line_scan *scan, const struct cells *columns, const struct cells *cells)
{
    size_t numbered = cells->len - columns->len;
    for (size_t i = 0; i < columns->len; i++) {
        struct str cell = cells->at[i + numbered];
        struct number number = { 0 };
        bool is = metric_number(cell, &scan->names->decimal, &number) == NUMBER_READ
                  && (number.len == cell.len
                      || str_eq_c(str_sub(cell, number.len, cell.len), "%"));
        if (is && ascii_starts_name(columns->at[i].ptr[0])) {
            struct metric_pair pair = { .name = columns->at[i], .value = number.value };
            vec_push(&scan->names->pairs, pair);
        }
    }
}

bool metric_is_header(struct str line)
{
    struct str text = str_trim(line);
    return text.len == 0 || strchr("+-.0123456789", text.ptr[0]) == NULL;
}

void tokenize_columns(struct line_scan *scan, struct str line)
{
    struct strbuf *header = &scan->names->header;
    struct str text = str_trim(line);
    if (metric_is_header(text)) {
        strbuf_reset(header);
        strbuf_add_str(header,
                       str_sub(text, 0, text.len < HEADER_BYTES_MAX ? text.len : 0));
        return;
    }
    struct cells cells = { .len = 0 };
    struct cells columns = { .len = 0 };
    if (header->len == 0) {
        return;
    }
    split(text, 1, &cells);
    if (names_of(strbuf_str(header), cells.len, &columns)
        && is_table(scan->names, &columns)) {
        take_row(scan, &columns, &cells);
    } else {
        strbuf_reset(header);
    }
}
