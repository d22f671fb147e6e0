/* SPDX-License-Identifier: Apache-2.0 */
/* curves_file.c – assembles learning curves from rows. The metrics of a stored sweep
 * are first converted to rows with the same column names as a file has. */
#include "client/points/curves_file.h"

#include <math.h>
#include <string.h>

#include "base/json.h"
#include "base/json_reader.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/owned.h"
#include "base/text.h"
#include "client/points/points.h"
#include "core/spec/point.h"

/* Columns with a meaning of their own, besides the metric's. Of those that say the same
 * the first that is there counts. */
static const char *const own_columns[] = { "value",   "steps", "values",
                                           "seconds", "key",   "attempt" };
static const char *const config_columns[] = { "config", "id", "trial_id", "run_id" };
static const char *const step_columns[] = { "step", "training_iteration", "_step",
                                            "epoch" };
static_assert(ARRAY_LEN(config_columns) == ARRAY_LEN(step_columns), "see add_known");

/* A training whose points come one by one. */
struct draft {
    struct curve losses;
    struct curve seconds; /* by step, as far as they are given */
    double *x;            /* NULL: its row says no parameters */
};

/* What this file calls them; NULL: it has none. */
struct own_names {
    const char *config;
    const char *step;
};

struct reader {
    const struct sweep_spec *spec;
    struct own_names own;
    const struct point_columns *columns;
    struct map_str drafts; /* by config, struct draft, owned */
    size_t gaps;           /* rows without a value */
    char *no_points;       /* why some training has no point; NULL: all have one */
};

static void reader_fini(struct reader *reader)
{
    size_t pos = 0;
    void *value = NULL;
    while (map_str_next(&reader->drafts, &pos, NULL, &value)) {
        struct draft *draft = value;
        curve_fini(&draft->losses);
        curve_fini(&draft->seconds);
        mem_free(draft->x);
        mem_free(draft);
    }
    map_str_fini(&reader->drafts);
    mem_free(reader->no_points);
}

static const json_t *either(const json_t *row, const char *a, const char *b)
{
    const json_t *value = json_object_get(row, a);
    return value != NULL ? value : json_object_get(row, b);
}

/* The training's parameters. Rules can be compared without them. */
static void read_point(struct reader *reader, const json_t *row, struct draft *draft)
{
    struct err err = {};
    const struct space *space = reader->spec->space;
    AUTO_JSON json_t *given = NULL;
    draft->x = mem_alloc_array(space->len, sizeof *draft->x);
    if (point_columns_point(reader->columns, row, &given, &err) != ERR_OK
        || point_from_json(space, given, draft->x, &err) != ERR_OK) {
        mem_free(mem_take(&draft->x));
        if (reader->no_points == NULL) {
            reader->no_points = mem_strdup(err.msg);
        }
    }
}

static enum err_code
draft_of(struct reader *reader, const json_t *row, struct draft **out, struct err *err)
{
    const char *own = reader->own.config;
    const json_t *config = own != NULL ? json_object_get(row, own) : NULL;
    if (!json_is_integer(config) && !json_is_string(config)) {
        return err_set(err, ERR_INVALID, "'config' is missing");
    }
    AUTO_FREE char *name = json_dump_line(config);
    struct draft *draft = map_str_get(&reader->drafts, str_from(name));
    if (draft == NULL) {
        draft = mem_alloc(sizeof *draft);
        map_str_set(&reader->drafts, str_from(name), draft);
        *out = draft;
        read_point(reader, row, draft);
    }
    *out = draft;
    return ERR_OK;
}

/* One point; `seconds` may be NULL. */
static enum err_code add_point(const struct reader *reader,
                               struct draft *draft,
                               const json_t *step,
                               const json_t *value,
                               const json_t *seconds,
                               struct err *err)
{
    double number = 0;
    double elapsed = 0;
    int64_t at = 0;
    bool maximize = reader->spec->stop_goal == GOAL_MAX;
    if (!cell_integer(step, &at)) {
        return err_set(err, ERR_INVALID, "'step' must be an integer");
    }
    if (value == NULL || json_f64_value(value, &number) != ERR_OK) {
        return err_set(err, ERR_INVALID, "'value' must be a number");
    }
    if (!curve_add(&draft->losses, at, maximize ? -number : number)) {
        return err_set(err, ERR_INVALID, "step %lld is negative or duplicated",
                       (long long)at);
    }
    if (seconds == NULL) {
        return ERR_OK;
    }
    if (json_f64_value(seconds, &elapsed) != ERR_OK || !isfinite(elapsed)) {
        return err_set(err, ERR_INVALID, "'seconds' must be a number");
    }
    IGNORE_ERR(!curve_add(&draft->seconds, at, elapsed), "the step is new");
    return ERR_OK;
}

static enum err_code add_curve(const struct reader *reader,
                               struct draft *draft,
                               const json_t *row,
                               struct err *err)
{
    const json_t *steps = json_object_get(row, "steps");
    const json_t *values = json_object_get(row, "values");
    const json_t *seconds = json_object_get(row, "seconds");
    size_t len = json_array_size(steps);
    enum err_code code = ERR_OK;
    if (len == 0 || json_array_size(values) != len
        || (seconds != NULL && json_array_size(seconds) != len)) {
        return err_set(
            err, ERR_INVALID,
            "'steps', 'values' and 'seconds' must be non-empty lists of equal length");
    }
    for (size_t i = 0; i < len && code == ERR_OK; i++) {
        code = add_point(reader, draft, json_array_get(steps, i),
                         json_array_get(values, i), json_array_get(seconds, i), err);
    }
    return code;
}

/* NaN is a value, of a training that diverged; NA is none. */
static bool is_gap(const json_t *value)
{
    double number = 0;
    const char *text = json_string_value(value);
    return value == NULL || json_is_null(value)
           || (text != NULL && json_f64_value(value, &number) != ERR_OK
               && cell_is_missing(str_from(text)));
}

/* A training may have steps without a value, as between two evaluations. */
static enum err_code add_row(struct reader *reader, const json_t *row, struct err *err)
{
    struct draft *draft = NULL;
    const json_t *value = either(row, "value", reader->spec->stop_metric);
    bool is_integer = json_object_get(row, "steps") != NULL;
    if (!is_integer && is_gap(value)) {
        reader->gaps++;
        return ERR_OK;
    }
    enum err_code code = draft_of(reader, row, &draft, err);
    if (code != ERR_OK) {
        return code;
    }
    return is_integer ? add_curve(reader, draft, row, err)
                      : add_point(reader, draft, json_object_get(row, reader->own.step),
                                  value, json_object_get(row, "seconds"), err);
}

static enum err_code seconds_of(struct draft *draft, double **out, struct err *err)
{
    const struct curve *seconds = &draft->seconds;
    if (seconds->len != 0 && seconds->len != draft->losses.len) {
        return err_set(err, ERR_INVALID,
                       "'seconds' must be given for all points of a curve or for none");
    }
    for (size_t i = 0; i < seconds->len; i++) {
        if (seconds->losses[i] < (i > 0 ? seconds->losses[i - 1] : 0)) {
            return err_set(err, ERR_INVALID,
                           "'seconds' must not decrease from step to step");
        }
    }
    *out = mem_take(&draft->seconds.losses);
    return ERR_OK;
}

static enum err_code
take_curves(struct reader *reader, struct curves_file *file, struct err *err)
{
    size_t pos = 0;
    const char *config = NULL;
    void *value = NULL;
    while (map_str_next(&reader->drafts, &pos, &config, &value)) {
        struct draft *draft = value;
        double *seconds = NULL;
        enum err_code code = seconds_of(draft, &seconds, err);
        if (code != ERR_OK) {
            (void)err_wrap(err, "config %s", config);
            return code;
        }
        struct sim_curve curve = { .curve = draft->losses,
                                   .seconds = seconds,
                                   .x = mem_take(&draft->x) };
        curve.objective = sim_objective(&curve.curve, reader->spec->objective.read,
                                        reader->spec->stop_goal == GOAL_MAX);
        draft->losses = (struct curve){};
        vec_push(&file->curves, curve);
    }
    return file->curves.len > 0
               ? ERR_OK
               : err_set(err, ERR_INVALID,
                         "no learning curves found: no row has a value for '%s'",
                         reader->spec->stop_metric);
}

/* Seconds of some trainings and steps of others are no common clock. */
static void agree_on_clock(struct curves_file *file)
{
    bool all = true;
    for (size_t i = 0; i < file->curves.len; i++) {
        all = all && file->curves.ptr[i].seconds != NULL;
    }
    for (size_t i = 0; i < file->curves.len && !all; i++) {
        mem_free(file->curves.ptr[i].seconds);
        file->curves.ptr[i].seconds = NULL;
    }
}

/* ---- the columns ---- */

/* Whether a row has it, and not as an object: Ray Tune's `config` are the parameters.
 */
static bool has_column(const json_t *rows, const char *name)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *cell = json_object_get(json_array_get(rows, i), name);
        if (cell != NULL) {
            return !json_is_object(cell);
        }
    }
    return false;
}

static const char *first_of(const json_t *rows, const char *const *names, size_t len)
{
    for (size_t i = 0; i < len; i++) {
        if (has_column(rows, names[i])) {
            return names[i];
        }
    }
    return NULL;
}

static enum err_code find_own(const struct points_file *file,
                              const struct sweep_spec *spec,
                              struct own_names *out,
                              struct err *err)
{
    const json_t *rows = file->table.rows;
    out->config = first_of(rows, config_columns, ARRAY_LEN(config_columns));
    out->step = first_of(rows, step_columns, ARRAY_LEN(step_columns));
    if (json_array_size(rows) == 0 || out->step != NULL || has_column(rows, "steps")) {
        return ERR_OK;
    }
    return err_set(err, ERR_INVALID,
                   "missing column 'step': expected learning curves, one row with "
                   "'config', 'step' and '%s' for each step of each training run",
                   spec->stop_metric);
}

static bool
is_own(const struct sweep_spec *spec, const struct own_names *own, const char *name)
{
    if (text_is_one_of(name, own_columns, ARRAY_LEN(own_columns))) {
        return true;
    }
    return strcmp(name, spec->stop_metric) == 0
           || (own->config != NULL && strcmp(name, own->config) == 0)
           || (own->step != NULL && strcmp(name, own->step) == 0);
}

/* Here a name of ours comes before a parameter's: without steps there is no curve. */
static void keep_own_columns(const struct sweep_spec *spec,
                             const struct own_names *own,
                             struct point_columns *columns)
{
    for (size_t i = 0; i < spec->space->len; i++) {
        if (columns->params[i] != NULL && is_own(spec, own, columns->params[i])) {
            mem_free(mem_take(&columns->params[i]));
        }
    }
}

static enum err_code read_rows(const struct points_file *source,
                               const struct own_names *own,
                               const struct point_columns *columns,
                               struct curves_file *out,
                               struct err *err)
{
    struct reader reader = { .spec = columns->spec, .own = *own, .columns = columns };
    struct curves_file file = { .curves = {} };
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < source->table.lines.len && code == ERR_OK; i++) {
        code = add_row(&reader, json_array_get(source->table.rows, i), err);
        if (code != ERR_OK) {
            (void)err_wrap(err, "%s %zu, row %zu", source->unit,
                           source->table.lines.ptr[i], i + 1);
        }
    }
    if (code == ERR_OK) {
        code = take_curves(&reader, &file, err);
        file.no_points = mem_take(&reader.no_points);
        file.gaps = reader.gaps;
    }
    reader_fini(&reader);
    if (code != ERR_OK) {
        curves_file_fini(&file);
        return code;
    }
    agree_on_clock(&file);
    *out = file;
    return ERR_OK;
}

/* Numbers instead of the texts of a table, in our own columns. */
static void
make_plain(const struct point_columns *columns, const char *name, json_t *row)
{
    json_t *value =
        name != NULL ? point_columns_plain(columns, json_object_get(row, name)) : NULL;
    if (value != NULL) {
        json_put(row, name, value);
    }
}

static void make_all_plain(const struct point_columns *columns,
                           const struct own_names *own,
                           const json_t *rows)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        for (size_t k = 0; k < ARRAY_LEN(own_columns); k++) {
            make_plain(columns, own_columns[k], row);
        }
        make_plain(columns, columns->spec->stop_metric, row);
        make_plain(columns, own->step, row);
    }
}

/* ---- of `winnow export --points` ---- */

static bool is_exported(const json_t *row)
{
    return json_object_get(row, "key") != NULL && json_object_get(row, "run_id") != NULL
           && json_object_get(row, "config") == NULL;
}

/* The newest attempt of each run that has the metric, plus one. */
static void
find_attempts(const json_t *rows, const char *metric, struct map_str *attempts)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        const char *key = json_str(row, "key");
        const char *run = json_str(row, "run_id");
        uintptr_t attempt = (uintptr_t)json_int(row, "attempt") + 1;
        if (key != NULL && run != NULL && strcmp(key, metric) == 0
            && attempt > (uintptr_t)map_str_get(attempts, str_from(run))) {
            /* A number in its place. NOLINTNEXTLINE(performance-no-int-to-ptr) */
            map_str_set(attempts, str_from(run), (void *)attempt);
        }
    }
}

/* Keeps of the exported points those of the metric; of several values of a step the
 * first. */
static void choose_exported(struct points_file *file, const char *metric)
{
    struct map_str attempts = {};
    struct map_str seen = {};
    json_t *rows = file->table.rows;
    json_t *chosen = json_array();
    size_t len = 0;
    find_attempts(rows, metric, &attempts);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        const char *key = json_str(row, "key");
        const char *run = json_str(row, "run_id");
        uintptr_t attempt = (uintptr_t)json_int(row, "attempt") + 1;
        if (key == NULL || run == NULL || strcmp(key, metric) != 0
            || attempt != (uintptr_t)map_str_get(&attempts, str_from(run))) {
            continue;
        }
        AUTO_FREE char *point =
            mem_printf("%s %lld", run, (long long)json_int(row, "step"));
        if (!map_str_has(&seen, str_from(point))) {
            map_str_set(&seen, str_from(point), NULL);
            json_push(chosen, json_incref(row));
            file->table.lines.ptr[len++] = file->table.lines.ptr[i];
        }
    }
    map_str_fini(&attempts);
    map_str_fini(&seen);
    json_decref(rows);
    file->table.rows = chosen;
    file->table.lines.len = len;
}

/* ---- of a file ---- */

static void add_known(const struct sweep_spec *spec, struct map_str *known)
{
    point_columns_known(spec, known);
    map_str_set(known, str_from(spec->stop_metric), NULL);
    for (size_t i = 0; i < ARRAY_LEN(own_columns); i++) {
        map_str_set(known, str_from(own_columns[i]), NULL);
    }
    for (size_t i = 0; i < ARRAY_LEN(config_columns); i++) {
        map_str_set(known, str_from(config_columns[i]), NULL);
        map_str_set(known, str_from(step_columns[i]), NULL);
    }
}

static enum err_code read_file(struct points_file *file,
                               const struct sweep_spec *spec,
                               struct curves_file *out,
                               struct err *err)
{
    AUTO_POINT_COLUMNS struct point_columns columns = { .spec = spec };
    struct own_names own = { .config = NULL };
    enum err_code code = point_columns_find(spec, file, &columns, err);
    if (code != ERR_OK) {
        return code;
    }
    code = find_own(file, spec, &own, err);
    if (code != ERR_OK) {
        return code;
    }
    keep_own_columns(spec, &own, &columns);
    if (!file->is_json) {
        make_all_plain(&columns, &own, file->table.rows);
    }
    if (is_exported(json_array_get(file->table.rows, 0))) {
        choose_exported(file, spec->stop_metric);
    }
    return read_rows(file, &own, &columns, out, err);
}

/* Of trainings with one step none can be stopped: the file has their last results. */
static enum err_code check_lengths(const struct curves_file *file, struct err *err)
{
    for (size_t i = 0; i < file->curves.len; i++) {
        if (file->curves.ptr[i].curve.len > 1) {
            return ERR_OK;
        }
    }
    return err_set(err, ERR_INVALID,
                   "every training run has only one step: expected learning curves, "
                   "with one row per step");
}

enum err_code curves_file_read(const char *path,
                               const struct sweep_spec *spec,
                               struct curves_file *out,
                               struct err *err)
{
    AUTO_POINTS_FILE struct points_file file = { .is_json = false };
    struct map_str known = {};
    add_known(spec, &known);
    enum err_code code = points_file_read(path, (struct study_choice){ .name = NULL },
                                          &known, NULL, &file, err);
    map_str_fini(&known);
    if (code != ERR_OK) {
        return code;
    }
    if (file.study != NULL) {
        return err_set(
            err, ERR_UNSUPPORTED,
            "pruners cannot be simulated on an Optuna storage: copy the study "
            "with winnow import, and save its curves with winnow export --descendants "
            "--points");
    }
    code = read_file(&file, spec, out, err);
    if (code == ERR_OK) {
        code = check_lengths(out, err);
    }
    if (code != ERR_OK) {
        (void)err_wrap(err, "%s", path);
    }
    return code;
}

/* ---- of a sweep ---- */

/* The trial's points as rows; of several values of a step the first. */
static void
add_points(const json_t *trial, const json_t *points, const char *metric, json_t *rows)
{
    json_int_t began = json_int(trial, "start_time");
    const json_t *before = NULL;
    for (size_t i = 0; i < json_array_size(points); i++) {
        const json_t *point = json_array_get(points, i);
        json_t *step = json_object_get(point, "step");
        if (before != NULL && json_equal(before, step)) {
            continue;
        }
        json_int_t now = json_int(point, "timestamp");
        json_t *row = json_object();
        json_put(row, "config", json_incref(json_object_get(trial, "number")));
        json_put(row, "params", json_incref(json_object_get(trial, "params")));
        json_put(row, "step", json_incref(step));
        json_put(row, metric, json_incref(json_object_get(point, "value")));
        json_put_f64(row, "seconds", now > began ? (double)(now - began) / 1000 : 0);
        json_push(rows, row);
        before = step;
    }
}

static enum err_code fetch_points(struct look *look,
                                  const char *sweep,
                                  const json_t *trial,
                                  const char *metric,
                                  json_t *rows,
                                  struct err *err)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *points = NULL;
    AUTO_FREE char *run =
        mem_printf("%s/%lld", sweep, (long long)json_int(trial, "number"));
    json_put_str(args, "run", run);
    json_put_str(args, "key", metric);
    enum err_code code = look_query(look, "metrics", args, &points, err);
    if (code == ERR_OK) {
        add_points(trial, points, metric, rows);
    }
    return code;
}

enum err_code curves_file_ask(const struct where *where,
                              const char *sweep,
                              const struct sweep_spec *spec,
                              struct curves_file *out,
                              struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *trials = NULL;
    AUTO_POINTS_FILE struct points_file file = { .is_json = true, .unit = "point" };
    json_t *rows = json_array();
    file.table.rows = rows;
    json_put_str(args, "sweep", sweep);
    json_put_str(args, "state", "finished");
    enum err_code code = look_open(where, &look, err);
    if (code == ERR_OK) {
        code = look_query(look, "trials", args, &trials, err);
    }
    for (size_t i = 0; i < json_array_size(trials) && code == ERR_OK; i++) {
        code = fetch_points(look, sweep, json_array_get(trials, i), spec->stop_metric,
                            rows, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    for (size_t i = 0; i < json_array_size(rows); i++) {
        vec_push(&file.table.lines, i + 1);
    }
    code = read_file(&file, spec, out, err);
    if (code != ERR_OK) {
        (void)err_wrap(err, "sweep '%s', %s", sweep, spec->stop_metric);
    }
    return code;
}

void curves_file_fini(struct curves_file *file)
{
    vec_fini_all(&file->curves, sim_curve_fini);
    mem_free(file->no_points);
}
