/* SPDX-License-Identifier: Apache-2.0 */
/* files_first.c – a metric that a file has is not read from the output. Pure.
 *
 * Files are polled, and recorded points cannot be withdrawn. So the first printed
 * points of each metric wait until the files have been read. */
#include "metrics/emit/emit.h"

/* Longer than the agent takes to find a new file. */
#define FILE_WAIT_MS 1500

bool files_first_admits(const struct metric_names *names,
                        struct name_entry *entry,
                        bool from_file)
{
    if (names->files_first && from_file && !entry->in_file) {
        entry->in_file = true;
        if (!entry->released) { /* the waiting points must not affect its steps */
            entry->count = 0;
            entry->last_step = entry->anchor = 0;
            entry->count_before = entry->headed ? 0 : entry->count_before;
            entry->counted = entry->positioned = false;
        }
    }
    return from_file || !entry->in_file;
}

void files_first_hold(struct metric_names *names, struct metric_points *points)
{
    if (!names->files_first) {
        return;
    }
    size_t len = 0;
    for (size_t i = 0; i < points->items.len; i++) {
        struct agent_point point = points->items.ptr[i];
        struct name_entry *entry = name_entry_of(&point);
        if (entry->in_file || entry->released) {
            points->items.ptr[len++] = point;
        } else {
            vec_push(&names->waiting, point);
        }
    }
    points->items.len = len;
}

void files_first_release(struct metric_names *names,
                         int64_t time_ms,
                         struct metric_points *points)
{
    size_t len = 0;
    for (size_t i = 0; i < names->waiting.len; i++) {
        struct agent_point point = names->waiting.ptr[i];
        struct name_entry *entry = name_entry_of(&point);
        if (entry->in_file) {
            continue;
        }
        entry->released |=
            time_ms < point.time_ms || time_ms >= point.time_ms + FILE_WAIT_MS;
        if (entry->released) {
            vec_push(&points->items, point);
        } else {
            names->waiting.ptr[len++] = point;
        }
    }
    names->waiting.len = len;
}

void files_first_finish(struct line_scan *scan)
{
    files_first_hold(scan->names, scan->points);
    files_first_release(scan->names, INT64_MAX, scan->points);
    /* A file that came late has the last value, even if its steps are lower. */
    void *item = NULL;
    for (size_t at = 0; map_str_next(&scan->names->entries, &at, NULL, &item);) {
        const struct name_entry *entry = item;
        if (entry->in_file && entry->released && entry->wanted) {
            struct metric_note note = {
                .text = mem_printf(
                    "'%s' reached its file late, so its curve also has printed values; "
                    "flush the file, or remove 'output' from 'metrics'",
                    entry->text),
                .key = 1
            };
            vec_push(&scan->names->notes, note);
        }
        if (entry->in_file && entry->released && entry->last_step < entry->top_step) {
            struct agent_point last = { entry->text, entry->top_step, scan->time_ms,
                                        entry->last_value };
            vec_push(&scan->points->items, last);
        }
    }
}
