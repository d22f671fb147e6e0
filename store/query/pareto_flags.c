/* SPDX-License-Identifier: Apache-2.0 */
/* pareto_flags.c – from judged trials to rows.
 * Owns nothing. Knows trials by their numbers. Does not know how they are judged. */
#include "store/query/pareto_flags.h"

#include <math.h>
#include <string.h>

#include "base/map.h"
#include "base/mem.h"
#include "store/query/downsample.h"
#include "store/query/query_results.h"

enum mark {
    MARK_MISSED = 1u << 0,
    MARK_FRONT = 1u << 1
};

static enum mark mark_of(const struct judged *judged, size_t i)
{
    bool front = judged->spec->more_len > 0 && i < judged->front;
    return judged->trials.ptr[i].missed > 0.0 ? MARK_MISSED
                                              : (enum mark)(front ? MARK_FRONT : 0);
}

/* ---- tables ---- */

/* By number: its place in the array, counted from 1. */
static void take_places(const json_t *numbers, struct map_u64 *places)
{
    map_u64_init(places);
    for (size_t i = 0; i < json_array_size(numbers); i++) {
        json_int_t number = json_integer_value(json_array_get(numbers, i));
        map_u64_set(places, (uint64_t)number, map_number((uintptr_t)i + 1));
    }
}

void marks_order(const struct judged *judged, json_t *numbers)
{
    struct map_u64 places;
    take_places(numbers, &places);
    AUTO_JSON json_t *ordered = json_array();
    for (size_t i = 0; i < judged->trials.len; i++) {
        uint64_t number = (uint64_t)judged->trials.ptr[i].number;
        if (map_u64_del(&places, number) != NULL) {
            json_push(ordered, json_integer((json_int_t)number));
        }
    }
    for (size_t i = 0; i < json_array_size(numbers); i++) {
        json_t *number = json_array_get(numbers, i);
        if (map_u64_has(&places, (uint64_t)json_integer_value(number))) {
            json_push(ordered, json_incref(number));
        }
    }
    json_array_clear(numbers);
    json_array_extend(numbers, ordered);
    map_u64_fini(&places);
}

void marks_put_rows(const struct judged *judged, json_t *rows)
{
    AUTO_JSON json_t *numbers = json_array();
    struct map_u64 places;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_push(numbers,
                  json_incref(json_object_get(json_array_get(rows, i), "number")));
    }
    take_places(numbers, &places);
    for (size_t i = 0; i < judged->trials.len; i++) {
        uintptr_t place =
            (uintptr_t)map_u64_get(&places, (uint64_t)judged->trials.ptr[i].number);
        if (place > 0) {
            put_judged_trial(judged, i, json_array_get(rows, place - 1));
        }
    }
    map_u64_fini(&places);
}

/* ---- plots ---- */

/* Of each row. */
static uint8_t *marks_of(const struct judged *judged, const struct columns *columns)
{
    struct map_u64 rows;
    uint8_t *marks = mem_alloc_array(columns->rows + 1, sizeof *marks);
    map_u64_init(&rows);
    for (size_t i = 0; i < columns->rows; i++) {
        map_u64_set(&rows, columns->numbers[i], map_number((uintptr_t)i + 1));
    }
    for (size_t i = 0; i < judged->trials.len; i++) {
        uintptr_t row =
            (uintptr_t)map_u64_get(&rows, (uint64_t)judged->trials.ptr[i].number);
        if (row > 0) {
            marks[row - 1] = (uint8_t)mark_of(judged, i);
        }
    }
    map_u64_fini(&rows);
    return marks;
}

bool *marks_missed(const struct judged *judged, const struct columns *columns)
{
    bool *missed = mem_alloc_array(columns->rows + 1, sizeof *missed);
    uint8_t *AUTO_FREE marks = judged != NULL ? marks_of(judged, columns) : NULL;
    for (size_t i = 0; marks != NULL && i < columns->rows; i++) {
        missed[i] = (marks[i] & MARK_MISSED) != 0;
    }
    return missed;
}

void marks_thin(const struct judged *judged,
                const struct columns *columns,
                size_t max,
                bool *keep)
{
    if (judged == NULL) {
        thin(columns->values, columns->rows, max, keep);
        return;
    }
    uint8_t *AUTO_FREE marks = marks_of(judged, columns);
    double *AUTO_FREE allowed = mem_alloc_array(columns->rows + 1, sizeof *allowed);
    for (size_t i = 0; i < columns->rows; i++) {
        bool missed = (marks[i] & MARK_MISSED) != 0;
        allowed[i] = missed ? (double)NAN : columns->values[i];
    }
    thin(allowed, columns->rows, max, keep);
    for (size_t i = 0; i < columns->rows; i++) {
        keep[i] = keep[i] || (marks[i] & MARK_FRONT) != 0;
    }
}

static void put_column(const char *name,
                       const struct columns *columns,
                       const bool *keep,
                       const uint8_t *marks,
                       enum mark mark,
                       json_t *result)
{
    json_t *column = put_array(result, name);
    for (size_t i = 0; i < columns->rows; i++) {
        if (keep[i]) {
            json_push(column, json_boolean((marks[i] & mark) != 0));
        }
    }
}

void marks_put_columns(const struct judged *judged,
                       const struct columns *columns,
                       const bool *keep,
                       json_t *result)
{
    if (judged == NULL) {
        return;
    }
    uint8_t *AUTO_FREE marks = marks_of(judged, columns);
    put_column("missed", columns, keep, marks, MARK_MISSED, result);
    if (judged->spec->more_len > 0) {
        put_column("front", columns, keep, marks, MARK_FRONT, result);
    }
}
