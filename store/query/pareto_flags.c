/* SPDX-License-Identifier: Apache-2.0 */
/* pareto_flags.c – maps a ranking to rows and columns by trial number. */
#include "store/query/internal.h"

#include <math.h>

#include "base/map.h"

enum mark {
    FLAG_MISSED = 1u << 0,
    FLAG_PARETO = 1u << 1
};

static enum mark mark_of(const struct trial_ranking *ranking, size_t i)
{
    bool on_pareto = ranking->spec->more_len > 0 && i < ranking->pareto_len;
    return ranking->trials.ptr[i].missed > 0.0
               ? FLAG_MISSED
               : (enum mark)(on_pareto ? FLAG_PARETO : 0);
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

void pareto_flags_put_rows(const struct subject *subject, json_t *rows)
{
    const struct trial_ranking *ranking = subject->limits;
    if (ranking == nullptr) {
        return;
    }
    AUTO_JSON json_t *numbers = json_array();
    struct map_u64 places;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_push(numbers,
                  json_incref(json_object_get(json_array_get(rows, i), "number")));
    }
    take_places(numbers, &places);
    for (size_t i = 0; i < ranking->trials.len; i++) {
        uintptr_t place =
            (uintptr_t)map_u64_get(&places, (uint64_t)ranking->trials.ptr[i].number);
        if (place > 0 && subject->ranking == nullptr) {
            put_missed(ranking->spec, &ranking->trials.ptr[i],
                       json_array_get(rows, place - 1));
        } else if (place > 0) {
            put_ranked_trial(ranking, i, json_array_get(rows, place - 1));
        }
    }
    map_u64_fini(&places);
}

/* ---- plots ---- */

/* Of each row. */
static uint8_t *pareto_flags_of(const struct trial_ranking *ranking,
                                const struct columns *columns)
{
    struct map_u64 rows;
    uint8_t *flags = mem_alloc_array(columns->rows + 1, sizeof *flags);
    map_u64_init(&rows);
    for (size_t i = 0; i < columns->rows; i++) {
        map_u64_set(&rows, columns->numbers[i], map_number((uintptr_t)i + 1));
    }
    for (size_t i = 0; i < ranking->trials.len; i++) {
        uintptr_t row =
            (uintptr_t)map_u64_get(&rows, (uint64_t)ranking->trials.ptr[i].number);
        if (row > 0) {
            flags[row - 1] = (uint8_t)mark_of(ranking, i);
        }
    }
    map_u64_fini(&rows);
    return flags;
}

void pareto_flags_downsample(const struct trial_ranking *ranking,
                             const struct columns *columns,
                             size_t max,
                             bool *keep)
{
    if (ranking == NULL) {
        downsample(columns->values, columns->rows, max, keep);
        return;
    }
    uint8_t *AUTO_FREE flags = pareto_flags_of(ranking, columns);
    double *AUTO_FREE allowed = mem_alloc_array(columns->rows + 1, sizeof *allowed);
    for (size_t i = 0; i < columns->rows; i++) {
        bool missed = (flags[i] & FLAG_MISSED) != 0;
        allowed[i] = missed ? (double)NAN : columns->values[i];
    }
    downsample(allowed, columns->rows, max, keep);
    for (size_t i = 0; i < columns->rows; i++) {
        keep[i] = keep[i] || (flags[i] & FLAG_PARETO) != 0;
    }
}

static void put_column(const char *name,
                       const struct columns *columns,
                       const bool *keep,
                       const uint8_t *flags,
                       enum mark mark,
                       json_t *result)
{
    json_t *column = put_array(result, name);
    for (size_t i = 0; i < columns->rows; i++) {
        if (keep[i]) {
            json_push(column, json_boolean((flags[i] & mark) != 0));
        }
    }
}

void pareto_flags_put_columns(const struct subject *subject,
                              const struct columns *columns,
                              const bool *keep,
                              json_t *result)
{
    const struct trial_ranking *ranking = subject->limits;
    if (ranking == NULL) {
        return;
    }
    uint8_t *AUTO_FREE flags = pareto_flags_of(ranking, columns);
    put_column("missed", columns, keep, flags, FLAG_MISSED, result);
    const struct fidelity *fidelity = &ranking->spec->fidelity;
    if (fidelity->name != NULL) {
        json_put(result, "missed_label",
                 json_sprintf("%s < %g", fidelity->name, fidelity->full));
    }
    if (subject->ranking != nullptr && ranking->spec->more_len > 0) {
        put_column("front", columns, keep, flags, FLAG_PARETO, result);
    }
}
