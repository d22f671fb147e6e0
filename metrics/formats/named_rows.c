/* SPDX-License-Identifier: Apache-2.0 */
/* named_rows.c – gives each row of a table of methods its own metric, such as
 * `bm25 recall`. Such rows have no steps, and each has another label. Pure. */
#include "metrics/formats/internal.h"

#include "core/entry.h"
#include "core/metric_name.h"
#include "metrics/emit/emit.h"

/* A longer table lists samples, not methods. */
#define NAMED_ROWS_MAX 64u

/* The sweep file names the column, or one of its rows. */
static bool is_wanted(const struct metric_names *names, struct str column, bool whole)
{
    for (size_t i = 0; i < names->wanted.len; i++) {
        struct str name = names->wanted.ptr[i].name;
        if (str_eq(name, column) || (!whole && metric_is_row_of(name, column))) {
            return true;
        }
    }
    return false;
}

void named_rows_add(struct named_rows *rows,
                    const struct metric_names *names,
                    struct named_cell cell,
                    struct str label)
{
    if (rows->is_curve || !is_wanted(names, str_from(cell.column), false)) {
        return;
    }
    AUTO_FREE char *name = mem_printf("%.*s %s", STR_ARG(label), cell.column);
    rows->is_curve = label.len == 0 || cell.row >= NAMED_ROWS_MAX;
    cell.name = entry_name_mend(ENTRY_METRIC, str_from(name));
    for (size_t i = rows->cells.len; i > 0; i--) {
        struct named_cell *old = &rows->cells.ptr[i - 1];
        if (old->row == cell.row && old->column == cell.column) { /* it is rewritten */
            mem_free(old->name);
            vec_remove_at(&rows->cells, i - 1);
        } else {
            rows->is_curve |= strcmp(old->name, cell.name) == 0;
        }
    }
    vec_push(&rows->cells, cell);
}

static void warn_of_rows(struct metric_names *names, const struct named_cell *cell)
{
    const struct metric_note note = {
        .text =
            mem_printf("warning: '%s' has a row for each of several names, and they "
                       "count as steps. To read one row, use a name such as '%s' as "
                       "the metric in the sweep file",
                       cell->column, cell->name),
        .key = str_hash64(str_from(cell->column))
    };
    vec_push(&names->notes, note);
}

void named_rows_emit(const struct named_rows *rows, const struct metric_sink *sink)
{
    for (size_t i = 0; i < rows->cells.len && !rows->is_curve; i++) {
        const struct named_cell *cell = &rows->cells.ptr[i];
        bool has_rivals =
            rows->cells.ptr[0].row != rows->cells.ptr[rows->cells.len - 1].row;
        if (has_rivals || is_wanted(sink->names, str_from(cell->name), true)) {
            struct line_scan scan =
                scan_begin(sink->names, sink->points, sink->time_ms);
            scan_set_step(&scan, 0);
            scan_point(&scan, str_from(cell->name), cell->value);
            scan_settle(&scan, scan.first);
        }
        if (has_rivals && cell->row == rows->cells.ptr[0].row
            && is_wanted(sink->names, str_from(cell->column), true)) {
            warn_of_rows(sink->names, cell);
        }
    }
}

void named_rows_fini(struct named_rows *rows)
{
    vec_free_members(&rows->cells, name);
}
