/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_export.c – `winnow export`: runs or points, a line each, for other programs.
 *
 * Reads a page, writes it, forgets it, so the memory it takes does not grow with what
 * is exported. Owns the columns. Does not know where the answers come from. */
#include "cli/io/cmd.h"

#include <string.h>

#include "base/json.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/vec.h"
#include "cli/io/output.h"
#include "cli/io/pages.h"
#include "cli/io/where_options.h"
#include "cli/mlflow/export_mlflow.h"
#include "coordinator/client/run_origins.h"

/* Text of one page; a run may have many long params. */
#define PAGE_BYTES_MAX ((size_t)512 * 1024 * 1024)
/* Points read at once. */
#define POINTS_PAGE 20000

static const char *const run_columns[] = {
    "run_id", "parent_id",       "name",         "kind",       "number",
    "status", "lifecycle_stage", "created_time", "start_time", "end_time",
    "state",  "objective",       "value",        "step",
};
static const char *const point_columns[] = { "run_id", "name",    "key",      "step",
                                             "value",  "attempt", "timestamp" };

struct export
{
    const struct opts *opts;
    struct look *look;
    bool lines;          /* JSON lines instead of CSV */
    VEC(char *) columns; /* owned */
    struct strbuf out;
    json_t *objectives; /* metric by sweep */
};

static void export_fini(struct export *export)
{
    for (size_t i = 0; i < export->columns.len; i++) {
        mem_free(export->columns.ptr[i]);
    }
    vec_fini(&export->columns);
    strbuf_fini(&export->out);
    json_decref(export->objectives);
    look_close(export->look);
}

/* What was gathered goes to stdout. */
static enum err_code flush(struct export *export, struct err *err)
{
    bool good =
        output_flush_as(&export->out, export->lines ? OUTPUT_JSON : OUTPUT_CSV) == 0;
    strbuf_reset(&export->out);
    return good ? ERR_OK : err_set(err, ERR_IO, "the export is not complete");
}

static void add_line(struct export *export, const json_t *row)
{
    if (export->lines) {
        json_emit(row, &export->out, false);
        strbuf_addc(&export->out, '\n');
    } else {
        output_csv_line(row, (const char *const *)export->columns.ptr,
                        export->columns.len, &export->out);
    }
}

/* ---- columns ---- */

static void add_column(struct export *export, const char *head, const char *name)
{
    AUTO_FREE char *column = mem_printf("%s%s", head, name);
    for (size_t i = 0; i < export->columns.len; i++) {
        if (strcmp(export->columns.ptr[i], column) == 0) {
            return;
        }
    }
    vec_push(&export->columns, mem_take(&column));
}

/* Of the runs that `of` stands for, or all of them. */
static enum err_code add_names(struct export *export, const char *of, struct err *err)
{
    static const char *const kinds[] = { "params", "metrics", "tags" };
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *names = NULL;
    if (of != NULL) {
        json_put_str(args, "of", of);
    }
    enum err_code code = look_query(export->look, "names", args, &names, err);
    for (size_t i = 0; i < ARRAY_LEN(kinds) && code == ERR_OK; i++) {
        AUTO_FREE char *head = mem_printf("%s.", kinds[i]);
        const json_t *list = json_object_get(names, kinds[i]);
        for (size_t k = 0; k < json_array_size(list); k++) {
            add_column(export, head, json_string_value(json_array_get(list, k)));
        }
    }
    return code;
}

static enum err_code write_heading(struct export *export, bool points, struct err *err)
{
    const char *const *columns = points ? point_columns : run_columns;
    size_t len = points ? ARRAY_LEN(point_columns) : ARRAY_LEN(run_columns);
    const struct opts *opts = export->opts;
    enum err_code code = ERR_OK;
    if (export->lines) {
        return ERR_OK;
    }
    for (size_t i = 0; i < len; i++) {
        add_column(export, "", columns[i]);
    }
    if (!points && opts->args_len == 0) {
        code = add_names(export, NULL, err);
    }
    for (size_t i = 0; i < opts->args_len && !points && code == ERR_OK; i++) {
        code = add_names(export, opts->args[i], err);
    }
    add_line(export, NULL);
    return code;
}

/* ---- points ---- */

static enum err_code
write_metric(struct export *export, const json_t *run, const char *key, struct err *err)
{
    const char *run_id = json_string_value(json_object_get(run, "run_id"));
    AUTO_JSON json_t *args = json_object();
    json_put_str(args, "run", run_id);
    json_put_str(args, "key", key);
    json_put_i64(args, "limit", POINTS_PAGE);
    size_t len = POINTS_PAGE;
    for (int64_t offset = 0; len == POINTS_PAGE; offset += POINTS_PAGE) {
        AUTO_JSON json_t *points = NULL;
        json_put_i64(args, "offset", offset);
        enum err_code code = look_query(export->look, "metrics", args, &points, err);
        len = json_array_size(points);
        for (size_t i = 0; i < len; i++) {
            AUTO_JSON json_t *line = json_object();
            json_put_str(line, "run_id", run_id);
            const char *name = json_string_value(json_object_get(run, "name"));
            if (name != NULL) {
                json_put_str(line, "name", name);
            }
            json_put_str(line, "key", key);
            IGNORE_ERR(json_object_update(line, json_array_get(points, i)),
                       "fails only without memory");
            add_line(export, line);
        }
        code = code == ERR_OK ? flush(export, err) : code;
        if (code != ERR_OK) {
            return code;
        }
    }
    return ERR_OK;
}

static enum err_code
write_points(struct export *export, const json_t *run, struct err *err)
{
    const char *key = NULL;
    json_t *value = NULL;
    enum err_code code = ERR_OK;
    json_object_foreach(json_object_get(run, "metrics"), key, value)
    {
        code = code == ERR_OK ? write_metric(export, run, key, err) : code;
    }
    return code;
}

/* ---- runs ---- */

/* The runs that one name stands for: a sweep's trials, or the run; NULL: all. */
static enum err_code
begin_pages(struct export *export, const char *of, struct pages *pages, struct err *err)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *found = NULL;
    if (of == NULL) {
        return pages_init(pages, export->opts, NULL, err);
    }
    json_put_str(args, "ref", of);
    enum err_code code = look_query(export->look, "resolve", args, &found, err);
    if (code != ERR_OK) {
        return code;
    }
    const char *kind = json_string_value(json_object_get(found, "kind"));
    const char *run_id = json_string_value(json_object_get(found, "run_id"));
    bool sweep = kind != NULL && strcmp(kind, "sweep") == 0;
    AUTO_FREE char *also = sweep ? NULL : mem_printf("run_id = '%s'", run_id);
    code = pages_init(pages, export->opts, also, err);
    if (code == ERR_OK && sweep) {
        json_put_str(pages->args, "parent", run_id);
    }
    if (code == ERR_OK && sweep && !opt_given(export->opts, OPT_ORDER_BY)) {
        json_put_str(pages->args, "order_by", "number");
    }
    return code;
}

/* ---- outcomes ---- */

/* Of a trial without an outcome yet; NULL: the row is none. */
static const char *sweep_without_outcome(const json_t *run)
{
    const char *kind = json_string_value(json_object_get(run, "kind"));
    bool trial = kind != NULL && strcmp(kind, "trial") == 0;
    return trial && json_object_get(run, "state") == NULL
               ? json_string_value(json_object_get(run, "parent_id"))
               : NULL;
}

/* The trials of the sweep among the runs, by their ids. */
static enum err_code ask_trials(const struct export *export,
                                const json_t *runs,
                                const char *sweep,
                                json_t **out,
                                struct err *err)
{
    AUTO_STRBUF struct strbuf filter = STRBUF_INIT(FILTER_BYTES_MAX);
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *answer = NULL;
    for (size_t i = 0; i < json_array_size(runs); i++) {
        const json_t *run = json_array_get(runs, i);
        const char *of = sweep_without_outcome(run);
        if (of != NULL && strcmp(of, sweep) == 0) {
            strbuf_addf(&filter, "%s'%s'", filter.len == 0 ? "run_id IN (" : ", ",
                        json_string_value(json_object_get(run, "run_id")));
        }
    }
    strbuf_addc(&filter, ')');
    json_put_str(args, "sweep", sweep);
    json_put_str(args, "filter", strbuf_cstr(&filter));
    json_put_i64(args, "max_results", (int64_t)json_array_size(runs));
    enum err_code code = look_query(export->look, "search_trials", args, &answer, err);
    json_t *trials = json_object();
    for (size_t i = 0; i < json_array_size(json_object_get(answer, "trials")); i++) {
        json_t *trial = json_array_get(json_object_get(answer, "trials"), i);
        const char *id = json_string_value(json_object_get(trial, "run_id"));
        json_put(trials, id, json_incref(trial));
    }
    *out = trials;
    return code;
}

static void put_outcome(const json_t *trial, const char *objective, json_t *run)
{
    static const char *const members[] = { "state", "value", "step" };
    for (size_t i = 0; i < ARRAY_LEN(members); i++) {
        json_t *value = json_object_get(trial, members[i]);
        if (value != NULL) {
            json_put(run, members[i], json_incref(value));
        }
    }
    json_put_str(run, "objective", objective);
}

/* MLflow's status does not tell a pruned trial from a cancelled one, and its metrics
 * not which of them, and of which step, is the trial's result. */
static enum err_code add_outcomes(struct export *export, json_t *runs, struct err *err)
{
    for (size_t i = 0; i < json_array_size(runs); i++) {
        const char *sweep = sweep_without_outcome(json_array_get(runs, i));
        const char *objective = NULL;
        AUTO_JSON json_t *trials = NULL;
        if (sweep == NULL) {
            continue;
        }
        enum err_code code = run_origins_metric(export->look, sweep, export->objectives,
                                                &objective, err);
        code = code == ERR_OK ? ask_trials(export, runs, sweep, &trials, err) : code;
        if (code != ERR_OK) {
            return code;
        }
        for (size_t k = i; k < json_array_size(runs); k++) {
            json_t *run = json_array_get(runs, k);
            const char *id = json_string_value(json_object_get(run, "run_id"));
            const json_t *trial = json_object_get(trials, id);
            if (trial != NULL) {
                put_outcome(trial, objective, run);
            }
        }
    }
    return ERR_OK;
}

static enum err_code
write_runs(struct export *export, const char *of, bool points, struct err *err)
{
    AUTO_PAGES struct pages pages = { .look = export->look,
                                      .verb = "search",
                                      .member = "runs" };
    enum err_code code = begin_pages(export, of, &pages, err);
    size_t len = 1;
    while (code == ERR_OK && len > 0) {
        AUTO_JSON json_t *rows = NULL;
        code = pages_next(&pages, &rows, err);
        len = json_array_size(rows);
        code = code == ERR_OK && !points ? add_outcomes(export, rows, err) : code;
        for (size_t i = 0; i < len && code == ERR_OK; i++) {
            const json_t *run = json_array_get(rows, i);
            if (points) {
                code = write_points(export, run, err);
            } else {
                add_line(export, run);
            }
        }
        code = code == ERR_OK ? flush(export, err) : code;
    }
    return code;
}

static enum err_code
read_format(const struct opts *opts, bool *lines_out, struct err *err)
{
    const char *format = opts->values[OPT_FORMAT];
    *lines_out = format != NULL && strcmp(format, "jsonl") == 0;
    return format == NULL || *lines_out || strcmp(format, "csv") == 0
               ? ERR_OK
               : err_set(err, ERR_USAGE, "--format is '%s', expected csv or jsonl",
                         format);
}

/* A folder instead of lines. */
static int to_mlflow(const struct opts *opts)
{
    static const enum opt_id others[] = { OPT_FORMAT, OPT_POINTS, OPT_ORDER_BY };
    AUTO_LOOK struct look *look = NULL;
    struct where where;
    struct err err = { 0 };
    bool complete = false;
    for (size_t i = 0; i < ARRAY_LEN(others); i++) {
        if (opt_given(opts, others[i])) {
            err_set(&err, ERR_USAGE, "--mlflow writes a folder: without %s",
                    opt_name(others[i]));
            return output_fail(&err);
        }
    }
    where_resolve(opts, &where);
    if (look_open(&where, &look, &err) != ERR_OK
        || export_mlflow(look, opts, &complete, &err) != ERR_OK) {
        return output_fail(&err);
    }
    return complete ? 0 : 1;
}

int cmd_export(const struct opts *opts)
{
    if (opt_given(opts, OPT_MLFLOW)) {
        return to_mlflow(opts);
    }
    struct export export = { .opts = opts,
                             .out = STRBUF_INIT(PAGE_BYTES_MAX),
                             .objectives = json_object() };
    bool points = opt_given(opts, OPT_POINTS);
    struct where where;
    struct err err = { 0 };
    where_resolve(opts, &where);
    enum err_code code = read_format(opts, &export.lines, &err);
    if (code == ERR_OK) {
        code = look_open(&where, &export.look, &err);
    }
    if (code == ERR_OK) {
        code = write_heading(&export, points, &err);
    }
    if (code == ERR_OK && opts->args_len == 0) {
        code = write_runs(&export, NULL, points, &err);
    }
    for (size_t i = 0; i < opts->args_len && code == ERR_OK; i++) {
        code = write_runs(&export, opts->args[i], points, &err);
    }
    export_fini(&export);
    return code == ERR_OK ? 0 : output_fail(&err);
}
