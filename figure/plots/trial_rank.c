/* SPDX-License-Identifier: Apache-2.0 */
/* trial_rank.c – reads the store's ranks. */
#include "figure/plots/trial_rank.h"

#include <math.h>

#include "base/json_reader.h"
#include "base/str.h"

static const json_t *cell(const json_t *columns, const char *name, size_t row)
{
    return json_array_get(json_object_get(columns, name), row);
}

static double rank_by_value(const json_t *columns, size_t row)
{
    struct str state = str_from(json_string_value(cell(columns, "state", row)));
    double value = json_number_value(cell(columns, "value", row));
    bool is_final =
        str_eq_c(state, "finished")
        || (str_eq_c(state, "pruned") && json_flag(columns, "pruned_ranked"));
    if (!is_final || json_is_true(cell(columns, "missed", row))
        || str_eq_c(str_from(json_text(columns, "goal_source")), "unknown")) {
        return (double)NAN;
    }
    return str_eq_c(str_from(json_text(columns, "goal")), "max") ? -value : value;
}

double trial_rank(const json_t *columns, size_t row)
{
    const json_t *rank = cell(columns, "rank", row);
    if (!json_is_number(cell(columns, "value", row)) || json_is_null(rank)) {
        return (double)NAN;
    }
    /* With several objectives the Pareto front comes first, whatever its values. */
    return rank != NULL && cell(columns, "front", row) == NULL
               ? json_number_value(rank)
               : rank_by_value(columns, row);
}
