/* SPDX-License-Identifier: Apache-2.0 */
/* point_columns.h – maps the columns of a table to a sweep's parameters, objectives
 * and trial states. */
#ifndef CLIENT_POINTS_POINT_COLUMNS_H
#define CLIENT_POINTS_POINT_COLUMNS_H

#include "base/err.h"
#include "base/json.h"
#include "base/map.h"
#include "client/points/param_cell.h"
#include "client/points/points_file.h"
#include "client/points/row_state.h"
#include "core/spec/sweep_spec.h"

/* Names are owned; NULL: there is no such column. */
struct point_columns {
    const struct sweep_spec *spec;
    const char *nested; /* the member that holds the parameters as an object; or NULL */
    const char *prefix; /* of the columns of parameters: "params.", … or "" */
    char **params;      /* one for each parameter of the space */
    char *value;        /* of the objective, whatever its name */
    char *metric;       /* has the objective's name; rows must agree with `value` */
    bool metrics;       /* some row has its metrics as an object */
    bool metric_named;  /* may be set: the user named it, so `value` is not a substitute
                         */
    size_t
        numbered_len; /* objectives are in values_0, values_1, …, or a list `values` */
    char *other_values; /* the first of Optuna's values_NAME that is no result */
    struct row_states states;
    char *step;
    char *run; /* the id of a run or trial, which may come again */
    enum decimal decimal;
};

/* How the cell of a parameter fits its space. */
enum cell_fit {
    FIT_EXACT,
    FIT_NEAREST, /* a number that the parameter does not take */
    FIT_MISSING,
    FIT_NONE
};

/* Adds the names that a table for this sweep may have in its header. */
void point_columns_known(const struct sweep_spec *spec, struct map_str *known);

/* Looks at all rows, and converts a table's numbers (point_numbers.h).
 * The spec must outlive the columns. */
enum err_code point_columns_find(const struct sweep_spec *spec,
                                 const struct points_file *file,
                                 struct point_columns *out,
                                 struct err *err) MUST_USE;
void point_columns_fini(struct point_columns *columns);
#define AUTO_POINT_COLUMNS CLEANUP(point_columns_fini)

/* The row's point as an object of the active parameters; values of inactive ones are
 * passed over, and so are columns that are no parameters. */
enum err_code point_columns_point(const struct point_columns *columns,
                                  const json_t *row,
                                  json_t **params_out,
                                  struct err *err) MUST_USE;
/* The value of parameter i that is nearest to the row's; *out is only written for
 * FIT_EXACT and FIT_NEAREST. */
enum cell_fit point_columns_fit(const struct point_columns *columns,
                                const json_t *row,
                                size_t i,
                                double *out);
/* ERR_INVALID when the table has no columns that can be the sweep's objectives. */
enum err_code point_columns_check_values(const struct point_columns *columns,
                                         struct err *err) MUST_USE;
/* Whether some row may have the objective. */
bool point_columns_have_value(const struct point_columns *columns);
/* The objective, NaN where the row has none. ERR_INVALID: a text that is no number, or
 * two columns that differ. */
enum err_code point_columns_value(const struct point_columns *columns,
                                  const json_t *row,
                                  double *out,
                                  struct err *err) MUST_USE;
/* The further results that the sweep file names and the row has, by metric; NULL: none.
 */
json_t *point_columns_results(const struct point_columns *columns, const json_t *row);
/* The metric whose result the row's `value` is, as far as that is known; NULL: unknown,
 * then it is taken for the sweep's objective. Borrowed. */
const char *point_columns_objective(const struct point_columns *columns,
                                    const json_t *row);
/* Adds it to a row that does not say it. */
void point_columns_set_objective(const struct point_columns *columns,
                                 const char *metric,
                                 json_t *row);
/* False: the row has no step that is a whole number. */
bool point_columns_step(const struct point_columns *columns,
                        const json_t *row,
                        int64_t *out);
/* A cell as the number, truth or text that it looks like, for columns without a
 * parameter; NULL: nothing. New reference. */
json_t *point_columns_plain(const struct point_columns *columns, const json_t *cell);

/* ERR_INVALID, with the nearest name, when a member is no parameter. */
enum err_code point_columns_strict(const struct sweep_spec *spec,
                                   const json_t *params,
                                   struct err *err) MUST_USE;

#endif
