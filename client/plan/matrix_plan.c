/* SPDX-License-Identifier: Apache-2.0 */
/* matrix_plan.c – counts the trials of a matrix, and recognises datasets in a space. */
#include "client/plan/matrix_plan.h"

#include "analysis/param_role.h"
#include "base/json_reader.h"
#include "client/plan/plan.h"

static enum err_code preview_cell(const struct spec_file *file,
                                  const struct matrix_cell *cell,
                                  json_t *row,
                                  struct err *err)
{
    AUTO_SPEC_FILE struct spec_file own = { .text = NULL };
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    AUTO_JSON json_t *samples = json_array();
    json_t *values = NULL;
    if (matrix_file_cell(file, cell->text, &own, &spec, err) != ERR_OK
        || preview_samples(NULL, spec, samples, err) != ERR_OK
        || json_parse(cell->values, strlen(cell->values), &values, err) != ERR_OK) {
        return err_wrap(err, "%s: cell '%s'", file->source, cell->name);
    }
    uint64_t trials = preview_count_trials(spec, preview_count_points(spec->space));
    json_put_str(row, "name", cell->name);
    json_put(row, "values", values);
    if (trials > 0 && trials <= TRIALS_MAX) {
        json_put_i64(row, "trials", (int64_t)trials);
        json_put_i64(row, "runs", (int64_t)(trials * spec->repeats.most));
    }
    json_put_str(row, "file", spec->text);
    json_put(row, "samples", mem_take(&samples));
    return ERR_OK;
}

/* There is no total if a cell lacks the count. */
static void add_total(json_t *plan, const json_t *cells, const char *key)
{
    int64_t total = 0;
    for (size_t i = 0; i < json_array_size(cells); i++) {
        int64_t count = json_int(json_array_get(cells, i), key);
        if (count == 0) {
            return;
        }
        total += count;
    }
    json_put_i64(plan, key, total);
}

enum err_code matrix_preview(const struct spec_file *file,
                             const struct sweep_matrix *matrix,
                             json_t *plan,
                             struct err *err)
{
    AUTO_JSON json_t *cells = json_array();
    for (size_t i = 0; i < matrix->len; i++) {
        if (!matrix->cells[i].is_selected) {
            continue;
        }
        json_t *row = json_object();
        json_push(cells, row);
        if (preview_cell(file, &matrix->cells[i], row, err) != ERR_OK) {
            return err->code;
        }
    }
    json_put_str(plan, "name", matrix->name);
    json_put(plan, "matrix", json_incref(matrix->keys));
    add_total(plan, cells, "trials");
    add_total(plan, cells, "runs");
    json_put(plan, "cells", mem_take(&cells));
    return ERR_OK;
}

void matrix_suggest(const struct sweep_spec *spec, warn_fn *warn)
{
    uint64_t points = preview_count_points(spec->space).len;
    bool tries_all =
        spec->avoid_duplicates && points > 0 && points <= spec->budget.trials;
    bool selects = spec->sampler->learns && !tries_all;
    for (size_t i = 0; (selects || sweep_spec_stops(spec)) && i < spec->space->len;
         i++) {
        const struct param *param = &spec->space->params[i];
        if (param->items_len > 1 && param->items[0].kind == VALUE_STR
            && param_names_dataset(param->name)) {
            warn("the %s compares trials across the values of '%s', and will favour "
                 "the easiest; to tune each one separately, move '%s' from 'space' to "
                 "'matrix'",
                 selects ? "sampler" : "pruner", param->name, param->name);
            return;
        }
    }
}
