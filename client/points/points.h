/* SPDX-License-Identifier: Apache-2.0 */
/* points.h – reads points, results and curves from other tools' tables and from other
 * sweeps. */
#ifndef CLIENT_POINTS_POINTS_H
#define CLIENT_POINTS_POINTS_H

#include "base/base.h"
#include "base/json.h"
#include "base/map.h"
#include "base/warn.h"
#include "client/connection/where.h"
#include "core/spec/space.h"
#include "core/spec/sweep_spec.h"
#include "core/table/table.h"

/* ---- import.c: reads earlier results, for `winnow import` and `import` of a sweep
 * file.
 */

/* The sweep that gets the results. */
struct import_target {
    const struct where *where; /* where other sweeps are looked up */
    const struct sweep_spec *spec;
    const char *id;        /* NULL: it does not exist yet */
    const char *directory; /* that paths are relative to; NULL: the working directory */
    const struct table_options *options; /* for a table; NULL: none */
    bool may_sample; /* as in optuna_study.c; the report then has "sample_share" */
    json_t *guesses; /* by name, of the sweeps among earlier sources; or NULL */
};

/* Appends what STEER_IMPORT takes (coordinator/engine/event.h) to the array `items`,
 * and counts the rows that are left out in `report` (import_rows.c). The first new
 * item may have "space", the parameters that the source adds to an open space. */
enum err_code import_read(const struct import_target *target,
                          const struct import_source *source,
                          json_t *items,
                          json_t *report,
                          struct err *err);

/* Reads all sources that the target's file names, each of which must give something.
 * Appends lines that describe them to the array `lines`. */
enum err_code import_read_all(const struct import_target *target,
                              json_t *items,
                              json_t *lines,
                              struct err *err);

/* ---- param_cell.c: parses a table cell as the value of a parameter. */

/* How a table writes 0.5. */
enum decimal {
    DECIMAL_POINT,
    DECIMAL_COMMA,
    DECIMAL_TYPED /* as a value of JSON; texts in it have decimal points */
};

/* Parses a number; false if it is none or uses the other separator. */
bool cell_number(struct str text, enum decimal decimal, double *out);

/* The integer value of a JSON number, including 2.0; false if it has none. */
bool cell_integer(const json_t *cell, int64_t *out);

/* Converts a cell to the internal value of parameter i. A choice matches literally or
 * else by value, and numbers may have float rounding errors. ERR_INVALID: the value is
 * outside the space, or matches several choices. */
enum err_code param_cell_read(const struct space *space,
                              size_t i,
                              const json_t *cell,
                              enum decimal decimal,
                              double *out,
                              struct err *err);

/* ---- optuna_study.c: recognises Optuna's storages, and reads a study through Optuna.
 *
 * python/winnow/_optuna_import.py converts a study to this JSON, which may also be in
 * a file:
 *
 *     {"optuna_study": NAME, "id": RUN_ID, "attributes": {…}, "notes": [STRING, …],
 *      "objectives": [{"metric": NAME, "goal": "min" or "max"}, …],
 *      "constraints": [NAME, …], "space": {NAME: as in a sweep file, …},
 *      "trials": [{"id": RUN_ID, "number": 0, "state": STATE, "params": {…},
 *                  "values": […], "constraints": […], "curve": [[STEP, VALUE], …],
 *                  "attributes": {…}, "start_time": MS, "end_time": MS,
 *                  "error": STRING, "digest": STRING}, …]}
 *
 * STATE is finished, pruned, failed, running or waiting. A constraint holds if its
 * value is at most 0. Attributes are numbers or strings. Curves are sorted by step.
 * The digest changes with the trial's point or results, or the study's objectives. */

struct study_choice {
    const char *name; /* NULL: the only study of the storage */
    warn_fn *warn;    /* lists the studies if an error is too short for that; or NULL */
    /* Of a large database, read only a random sample; the study then has
     * "sample_share". */
    bool may_sample;
};

/* A path may be the URL of a database, such as sqlite:///optuna.db. */

/* The path for messages: a URL without its password and query. Owned. */
char *optuna_display_path(const char *path) MUST_USE;
bool optuna_path_has_password(const char *path);
/* Joins `directory`, which may be NULL, and the file that the path names. The URL of a
 * server is unchanged. Owned. */
char *optuna_resolve_path(const char *directory, const char *path) MUST_USE;

/* Both leave *out unchanged if the source is of another kind. The first recognises URLs
 * and SQLite files, the second journals and the JSON above. */
enum err_code optuna_read_database(const char *path,
                                   struct study_choice choice,
                                   json_t **out,
                                   struct err *err);
enum err_code optuna_read_text(struct str text,
                               struct study_choice choice,
                               json_t **out,
                               struct err *err);

/* The trial's result for an objective; NaN: it has none. A pruned trial's result is its
 * last intermediate value. */
double optuna_trial_value(const json_t *study, const json_t *trial, size_t objective);
/* False: the trial has no intermediate values. */
bool optuna_trial_last_step(const json_t *trial, int64_t *step_out);
/* Whether one of the trial's constraints is above 0 or NaN. */
bool optuna_trial_is_infeasible(const json_t *trial);

/* ---- ray_results.c: reads Ray Tune's results. A NULL name means the only experiment.
 */

/* {NAME: [a trial's directory, …]} of the experiments at or directly below the path;
 * owned. NULL: there are none. */
json_t *ray_find_experiments(const char *path) MUST_USE;
/* Appends the trials as JSON rows for points_file_parse. */
enum err_code ray_read_rows(json_t *experiments,
                            struct study_choice choice,
                            struct strbuf *out,
                            struct err *err);
/* As a study (optuna_study.c), whose trials also have their latest "metrics", and
 * the "name" and "tags" of their runs. The goal may be missing. */
enum err_code
ray_read_study(json_t *experiments, const char *name, json_t **out, struct err *err);

/* ---- points_file.c: reads points or results from CSV, JSON or an Optuna storage. */

struct points_file {
    struct csv_table table; /* rows of JSON have values, those of a table only texts */
    const struct table_options *options; /* borrowed; set unless it is JSON */
    bool is_json;
    bool
        is_sweep; /* the rows are trials of a sweep or study: only `state` is a state */
    const char *unit; /* what table.lines counts: "line", "item" of a list, "trial" */
    json_t *study;    /* whose trials the rows are, without their results; or NULL */
};

/* Reads JSON (json_rows.c), a table or a study (optuna_study.c), whichever the file
 * holds; "-" is standard input. `known` are the names by which a table's header is
 * found (csv.c). Cells of a table that hold the text of a dict are objects, as in JSON.
 * `options` may be NULL.
 */
enum err_code points_file_read(const char *path,
                               struct study_choice study,
                               const struct map_str *known,
                               const struct table_options *options,
                               struct points_file *out,
                               struct err *err);
/* Reads JSON or a table from NUL-terminated UTF-8 text. */
enum err_code points_file_parse(struct str text,
                                const struct map_str *known,
                                const struct table_options *options,
                                struct points_file *out,
                                struct err *err);
void points_file_fini(struct points_file *file);
#define AUTO_POINTS_FILE CLEANUP(points_file_fini)

/* ---- row_state.c: whether a row of another tool's table is a trial that finished, was
 * pruned, failed or is still running. */

/* In the order in which one column overrules another. */
enum row_end {
    ROW_FINISHED, /* also when no column says anything */
    ROW_PRUNED,
    ROW_UNKNOWN, /* a state column has a word that is not known */
    ROW_RUNNING, /* or waiting */
    ROW_FAILED,
    ROW_END_NR
};

/* What else the caller uses a column for. */
enum column_use {
    COLUMN_UNUSED,
    COLUMN_PARAMETER, /* or an object of parameters: never a state */
    COLUMN_RESULT     /* a metric, whatever its name suggests */
};
typedef enum column_use (*column_use_fn)(const void *ctx, const char *name);

struct state_column;
struct row_states {
    VEC(struct state_column *) columns;
};

/* Finds the columns that describe states, by their names and by their cells; also the
 * keys of objects in the rows, as in {"result": {"status": "fail"}}. */
void row_states_find(const json_t *rows,
                     column_use_fn use,
                     const void *ctx,
                     struct row_states *out);
void row_states_fini(struct row_states *states);

struct row_state {
    enum row_end end;
    const char *column; /* that decided it, and its cell; borrowed; NULL: none */
    const json_t *cell;
};

struct row_state row_states_read(const struct row_states *states, const json_t *row);

/* ---- point_columns.c: maps the columns of a table to a sweep's parameters, objectives
 * and trial states. */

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
    const json_t *guesses; /* may be set: by name, for what a row lacks */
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

/* Looks at all rows, and converts a table's numbers (point_numbers.c).
 * The spec must outlive the columns. */
enum err_code point_columns_find(const struct sweep_spec *spec,
                                 const struct points_file *file,
                                 struct point_columns *out,
                                 struct err *err);
void point_columns_fini(struct point_columns *columns);
#define AUTO_POINT_COLUMNS CLEANUP(point_columns_fini)

/* The row's point as an object of the active parameters; values of inactive ones are
 * passed over, and so are columns that are no parameters. */
enum err_code point_columns_point(const struct point_columns *columns,
                                  const json_t *row,
                                  json_t **params_out,
                                  struct err *err);
/* The value of parameter i that is nearest to the row's; *out is only written for
 * FIT_EXACT and FIT_NEAREST. */
enum cell_fit point_columns_fit(const struct point_columns *columns,
                                const json_t *row,
                                size_t i,
                                double *out);
/* ERR_INVALID when the table has no columns that can be the sweep's objectives. */
enum err_code point_columns_check_values(const struct point_columns *columns,
                                         struct err *err);
/* Whether some row may have the objective. */
bool point_columns_have_value(const struct point_columns *columns);
/* The objective, NaN where the row has none. ERR_INVALID: a text that is no number, or
 * two columns that differ. */
enum err_code point_columns_value(const struct point_columns *columns,
                                  const json_t *row,
                                  double *out,
                                  struct err *err);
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
                                   struct err *err);

/* ---- points_for.c: loads the rows of a file, or the trials of another sweep, with
 * their columns mapped to a target sweep. */

struct points_for {
    const char *path;              /* or the other sweep; borrowed */
    const struct sweep_spec *spec; /* borrowed */
    struct points_file file;
    struct point_columns columns;
    char **repeats; /* by row: why it counts elsewhere; NULL: it does not */
};

/* The current file of a stored sweep, and its id (owned). */
enum err_code stored_sweep_read(const struct where *where,
                                const char *sweep,
                                struct sweep_spec **spec_out,
                                char **id_out,
                                struct err *err);

/* Reads a file in two steps, between which its rows and the spec may be changed. As for
 * a sweep, *points must be zeroed before, and released also after an error. */
enum err_code points_for_load(const struct sweep_spec *spec,
                              const char *path,
                              struct study_choice study,
                              const struct table_options *options,
                              struct points_for *points,
                              struct err *err);
enum err_code points_for_find_columns(struct points_for *points, struct err *err);
enum err_code points_for_read_sweep(const struct sweep_spec *spec,
                                    const struct where *where,
                                    const char *sweep,
                                    struct points_for *points,
                                    struct err *err);
void points_for_fini(struct points_for *points);
#define AUTO_POINTS_FOR CLEANUP(points_for_fini)

/* Looks up the rows' run ids: trials of the sweep `sweep_id` are repeats, and the
 * values of other sweeps' trials are of their objectives. sweep_id is NULL for a sweep
 * that does not exist yet, and then the home need not exist either. */
enum err_code points_for_find_origins(struct points_for *points,
                                      const struct where *where,
                                      const char *sweep_id,
                                      struct err *err);

/* ERR_INVALID when a row of JSON has a key in "params" that is no parameter. */
enum err_code points_for_check_names(const struct points_for *points,
                                     const json_t *row,
                                     struct err *err);

/* ---- import_rows.c: decides which rows have a usable result, and reports the skipped
 * ones.
 *
 * A report is the JSON object that `winnow import -o json` prints. */

struct row_result {
    bool usable; /* false: the row was counted in the report as left out */
    bool pruned;
    double value;
};

/* An error is one of the whole file. */
enum err_code import_row_read(const struct points_for *points,
                              size_t row,
                              json_t *report,
                              struct row_result *out,
                              struct err *err);

/* Counts the row under `key`, and keeps the first reason. */
void import_row_skip(const struct points_for *points,
                     size_t row,
                     const char *key,
                     const char *reason,
                     json_t *report);

void import_report_add(json_t *report, const char *key, long long count);
/* Adds a line that shows the user how the source was interpreted. */
void import_report_note(json_t *report, const char *fmt, ...) PRINTF_LIKE(2, 3);
/* Adds the coordinator's response to one request. */
void import_report_merge(json_t *report, const json_t *response);

/* Appends "6 imported, 1 outside the space, 0 without a value". */
void import_report_print(const json_t *report, struct strbuf *out);
/* Appends the notes and the reasons for leaving rows out to an array of strings. */
void import_report_details(const json_t *report, json_t *lines);
/* ERR_INVALID with the reasons when nothing was imported. */
enum err_code import_report_check(const json_t *report, struct err *err);

/* ---- table_file.c: turns the bytes of a data file into text: decompresses gzip,
 * decodes UTF-16, and rejects binary formats by their name. */

struct table_file;

struct table_file *table_file_create(void) MUST_USE;
/* NULL allowed. */
void table_file_destroy(struct table_file *file);

/* Appends the text of the next bytes; no bytes mark the end of the file. Errors do not
 * name the file. ERR_INVALID: a binary format or corrupt gzip data. ERR_TOOBIG: `text`
 * is full. */
enum err_code table_file_feed(struct table_file *file,
                              struct str bytes,
                              struct strbuf *text,
                              struct err *err);
bool table_file_is_compressed(const struct table_file *file);

#endif
