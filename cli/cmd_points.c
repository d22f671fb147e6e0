/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_points.c – enqueue and import: points to try next, results to learn from.
 * Owns the arguments, the requests and the output. Does not know what rows and columns
 * mean (client/points/); the engine has the last word on what fits. */
#include "cli/io/io.h"

#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "cli/io/interrupted.h"
#include "cli/io/output.h"
#include "client/points/points.h"

/* Results sent in one request: a few hundred kilobytes. */
#define IMPORT_ROWS_AT_ONCE 1000u

/* ---- enqueue ---- */

/* A JSON value, or else the text as it is. */
static json_t *value_of(const char *text)
{
    json_t *value = NULL;
    return json_parse(text, strlen(text), &value, NULL) == ERR_OK ? value
                                                                  : json_string(text);
}

/* "lr=0.1 kernel=rbf" as one point. */
static enum err_code
point_of_args(const struct opts *opts, json_t *points, struct err *err)
{
    AUTO_JSON json_t *point = json_object();
    for (size_t i = 1; i < opts->args_len; i++) {
        const char *arg = opts->args[i];
        const char *equals = strchr(arg, '=');
        if (equals == NULL || equals == arg) {
            return err_set(err, ERR_USAGE, "'%s': expected NAME=VALUE", arg);
        }
        AUTO_FREE char *name = mem_strndup(arg, (size_t)(equals - arg));
        json_t *value = value_of(equals + 1);
        if (value == NULL || json_object_get(point, name) != NULL) {
            json_decref(value);
            return err_set(err, ERR_USAGE, "'%s': %s", arg,
                           value == NULL ? "the value is not valid UTF-8"
                                         : "given twice");
        }
        json_put(point, name, value);
    }
    json_push(points, mem_take(&point));
    return ERR_OK;
}

/* A point to try, from one row. In a list of points a name that is no parameter is a
 * mistake, in a table of results it is something else. */
static enum err_code point_of_row(const struct points_for *points,
                                  const json_t *row,
                                  json_t **out,
                                  struct err *err)
{
    const struct point_columns *columns = &points->columns;
    bool plain = points->file.is_json && columns->prefix[0] == '\0'
                 && !point_columns_have_value(columns);
    enum err_code code = plain ? point_columns_strict(points->spec, row, err)
                               : points_for_check_names(points, row, err);
    return code == ERR_OK ? point_columns_point(columns, row, out, err) : code;
}

static enum err_code points_of_file(const struct where *where,
                                    const struct opts *opts,
                                    json_t **points_out,
                                    struct err *err)
{
    AUTO_FREE char *path = optuna_display_path(opts->values[OPT_FILE]);
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    AUTO_FREE char *id = NULL;
    AUTO_POINTS_FOR struct points_for points = { .spec = NULL };
    AUTO_JSON json_t *list = json_array();
    struct table_options options;
    enum err_code code = table_options_from_args(opts, &options, err);
    code = code == ERR_OK ? stored_sweep_read(where, opts->args[0], &spec, &id, err)
                          : code;
    if (code == ERR_OK) {
        const struct study_choice study = { opts->values[OPT_STUDY], output_say,
                                            false };
        code = points_for_load(spec, opts->values[OPT_FILE], study, &options, &points,
                               err);
    }
    code = code == ERR_OK ? points_for_find_columns(&points, err) : code;
    for (size_t i = 0; code == ERR_OK && i < points.file.table.lines.len; i++) {
        json_t *point = NULL;
        if (points.repeats[i] != NULL) {
            continue;
        }
        code = point_of_row(&points, json_array_get(points.file.table.rows, i), &point,
                            err);
        if (code != ERR_OK) {
            (void)err_wrap(err, "%s: %s %zu", path, points.file.unit,
                           points.file.table.lines.ptr[i]);
            return code;
        }
        json_push(list, point);
    }
    if (code == ERR_OK) {
        *points_out = mem_take(&list);
    }
    return code;
}

static enum err_code points_to_enqueue(const struct where *where,
                                       const struct opts *opts,
                                       json_t **points_out,
                                       struct err *err)
{
    bool has_file = opt_given(opts, OPT_FILE);
    if (has_file == (opts->args_len > 1)) {
        return err_set(err, ERR_USAGE,
                       "specify either a point as NAME=VALUE … or --file");
    }
    if (has_file) {
        return points_of_file(where, opts, points_out, err);
    }
    AUTO_JSON json_t *points = json_array();
    enum err_code code = point_of_args(opts, points, err);
    if (code == ERR_OK) {
        *points_out = mem_take(&points);
    }
    return code;
}

static enum err_code send_points(const struct where *where,
                                 struct ev_steer *steer,
                                 const json_t *points,
                                 bool *held,
                                 json_t **answer,
                                 struct err *err)
{
    AUTO_FREE char *text = json_dump_line(points);
    steer->points = text;
    steer->points_len = strlen(text);
    enum err_code code = where_steer(where, steer, held, answer, err);
    steer->points = NULL;
    return code;
}

static int print_enqueued(const struct opts *opts,
                          const json_t *answer,
                          enum output_format format,
                          bool held)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    const json_t *trials = json_object_get(answer, "trials");
    if (format != OUTPUT_TABLE) {
        output_object(answer, format, &out);
    } else {
        for (size_t i = 0; i < json_array_size(trials); i++) {
            strbuf_addf(&out, "%s/%lld\n", json_str(answer, "name"),
                        (long long)json_integer_value(json_array_get(trials, i)));
        }
    }
    if (!held) {
        struct where where;
        where_resolve(opts, &where);
        interrupted_say(&where, opts->args[0]);
    }
    return output_flush_as(&out, format);
}

static int cmd_enqueue(const struct opts *opts)
{
    AUTO_JSON json_t *points = NULL;
    AUTO_JSON json_t *answer = NULL;
    struct where where;
    struct err err = {};
    bool held = true;
    enum output_format format = OUTPUT_TABLE;
    struct ev_steer steer = { .verb = STEER_ENQUEUE,
                              .sweep = opts->args[0],
                              .cause = "enqueued from the command line" };
    where_resolve(opts, &where);
    if (output_format_get(opts, &format, &err) != ERR_OK
        || points_to_enqueue(&where, opts, &points, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (send_points(&where, &steer, points, &held, &answer, &err) != ERR_OK) {
        return output_fail(&err);
    }
    return print_enqueued(opts, answer, format, held);
}

/* ---- import ---- */

static enum err_code import_rows(const struct where *where,
                                 const char *sweep,
                                 const json_t *results,
                                 json_t *total,
                                 struct err *err)
{
    struct ev_steer steer = { .verb = STEER_IMPORT,
                              .sweep = sweep,
                              .cause = "imported from the command line" };
    size_t at = 0;
    do { /* also once without rows: the sweep must exist */
        AUTO_JSON json_t *batch = json_array();
        AUTO_JSON json_t *answer = NULL;
        for (; at < json_array_size(results)
               && json_array_size(batch) < IMPORT_ROWS_AT_ONCE;
             at++) {
            json_push(batch, json_incref(json_array_get(results, at)));
        }
        enum err_code code = send_points(where, &steer, batch, NULL, &answer, err);
        if (code != ERR_OK) {
            return code;
        }
        import_report_merge(total, answer);
    } while (at < json_array_size(results));
    return ERR_OK;
}

static int print_imported(const json_t *total, enum output_format format)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    if (format != OUTPUT_TABLE) {
        output_object(total, format, &out);
        return output_flush_as(&out, format);
    }
    AUTO_JSON json_t *details = json_array();
    strbuf_addf(&out, "%s: ", json_str(total, "name"));
    import_report_print(total, &out);
    strbuf_addc(&out, '\n');
    import_report_details(total, details);
    for (size_t i = 0; i < json_array_size(details); i++) {
        output_say("%s", json_string_value(json_array_get(details, i)));
    }
    return output_flush_as(&out, format);
}

static enum err_code check_import_args(const struct opts *opts, struct err *err)
{
    bool of_mlflow = opt_given(opts, OPT_EXPERIMENT) || opt_given(opts, OPT_ARTIFACTS)
                     || opt_given(opts, OPT_DRY_RUN);
    return opts->args_len == 0
               ? err_set(err, ERR_USAGE,
                         "import: expected SWEEP [FILE], an Optuna storage or "
                         "--mlflow, see winnow import --help")
           : of_mlflow ? err_set(
                 err, ERR_USAGE,
                 "import: --experiment, --artifacts and --dry-run require --mlflow")
                       : ERR_OK;
}

static void source_fini(struct import_source *source)
{
    mem_free(source->sweep);
    mem_free(source->file);
    mem_free(source->metric);
    mem_free(source->study);
}

static enum err_code
read_source(const struct opts *opts, struct import_source *source, struct err *err)
{
    const char *goal = opts->values[OPT_GOAL];
    if (opt_given(opts, OPT_FROM) == (opts->args_len > 1)) {
        return err_set(err, ERR_USAGE, "specify either a file or --from SWEEP");
    }
    if (goal != NULL && strcmp(goal, "min") != 0 && strcmp(goal, "max") != 0) {
        return err_set(err, ERR_USAGE, "--goal is '%s', expected min or max", goal);
    }
    *source = (struct import_source){
        .sweep = mem_strdup(opts->values[OPT_FROM]),
        .file = opts->args_len > 1 ? mem_strdup(opts->args[1]) : NULL,
        .related = opt_given(opts, OPT_RELATED),
        .metric = mem_strdup(opts->values[OPT_METRIC]),
        .study = mem_strdup(opts->values[OPT_STUDY]),
        .has_goal = goal != NULL,
        .goal = goal != NULL && strcmp(goal, "max") == 0 ? GOAL_MAX : GOAL_MIN,
    };
    const char *problem = import_source_problem(source);
    return problem == NULL ? ERR_OK
                           : err_set(err, ERR_USAGE,
                                     "import: %s, see winnow import --help", problem);
}

/* A sweep that has not begun gets its results through its file. */
static enum err_code explain_missing_sweep(const struct import_source *source,
                                           struct err *err)
{
    const struct err cause = *err;
    bool is_sweep = source->sweep != NULL;
    AUTO_FREE char *name =
        is_sweep ? mem_strdup(source->sweep) : optuna_display_path(source->file);
    return err_set(
        err, cause.code,
        "%s; to import before the first trial, add 'import: {%s: %s%s}' to the "
        "sweep file and start it with winnow run",
        cause.msg, is_sweep ? "sweep" : "file", name,
        source->related ? ", related: true" : "");
}

static enum err_code read_items(const struct opts *opts,
                                const struct where *where,
                                json_t *items,
                                json_t *total,
                                struct err *err)
{
    CLEANUP(source_fini) struct import_source source = { .sweep = NULL };
    AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
    AUTO_FREE char *id = NULL;
    struct table_options options;
    enum err_code code = table_options_from_args(opts, &options, err);
    code = code == ERR_OK ? read_source(opts, &source, err) : code;
    if (code != ERR_OK) {
        return code;
    }
    code = stored_sweep_read(where, opts->args[0], &spec, &id, err);
    if (code != ERR_OK) {
        return code == ERR_NOTFOUND ? explain_missing_sweep(&source, err) : code;
    }
    const struct import_target target = {
        .where = where, .spec = spec, .id = id, .options = &options
    };
    code = import_read(&target, &source, items, total, err);
    /* A sampler that does not learn would refuse the empty list for another reason. */
    return code == ERR_OK && source.related && json_array_size(items) == 0
               ? import_report_check(total, err)
               : code;
}

static int import_points(const struct opts *opts)
{
    AUTO_JSON json_t *items = json_array();
    AUTO_JSON json_t *total = json_object();
    struct where where;
    struct err err = {};
    enum output_format format = OUTPUT_TABLE;
    where_resolve(opts, &where);
    bool done = check_import_args(opts, &err) == ERR_OK
                && output_format_get(opts, &format, &err) == ERR_OK
                && read_items(opts, &where, items, total, &err) == ERR_OK
                && import_rows(&where, opts->args[0], items, total, &err) == ERR_OK
                && import_report_check(total, &err) == ERR_OK;
    if (!done && json_int(total, "imported") > 0) {
        output_say("results imported before the error: %lld",
                   json_int(total, "imported"));
    }
    return done ? print_imported(total, format) : output_fail(&err);
}

/* One argument without --from is otherwise a sweep whose file was forgotten. */
static bool names_only_a_file(const struct opts *opts)
{
    if (opts->args_len != 1 || opt_given(opts, OPT_FROM)) {
        return false;
    }
    const char *arg = opts->args[0];
    return strcmp(arg, "-") == 0 || strpbrk(arg, "/.") != NULL
           || opt_given(opts, OPT_STUDY) || (fsx_exists(arg) && !fsx_is_dir(arg));
}

static int cmd_import(const struct opts *opts)
{
    if (opt_given(opts, OPT_MLFLOW)) {
        return cmd_import_mlflow(opts);
    }
    AUTO_JSON json_t *of_tune = opts->args_len == 1 && !opt_given(opts, OPT_FROM)
                                    ? ray_find_experiments(opts->args[0])
                                    : NULL;
    return of_tune != NULL || names_only_a_file(opts) ? cmd_import_study(opts)
                                                      : import_points(opts);
}

/* clang-format off */
const struct verb cli_enqueue = {
    .name = "enqueue", .fn = cmd_enqueue, .args = "SWEEP [NAME=VALUE …]",
    .args_min = 1, .args_max = OPT_ARGS_MAX, .options = OPTS(QUERY_OPTIONS, OPT_FILE, OPT_STUDY, TABLE_FORMAT_OPTIONS),
    .summary = "Add trials with parameters that you choose",
    .text = "Give a value for every active parameter, or read many points with --file: JSON\n"
            "lines of parameters, or a table as for `winnow import`. If one point is invalid,\n"
            "none is added. Prints the new trials.\n\n"
            "Enqueued trials run before the sampler's suggestions, even if the budget is\n"
            "exhausted. A sweep that has ended runs again for them.\n\n"
            REF_TEXT,
    .example = "  winnow enqueue last lr=0.1 kernel=rbf\n"
               "  winnow enqueue last --file points.jsonl\n",
};

const struct verb cli_import = {
    .name = "import", .fn = cmd_import, .args = "[SWEEP] [FILE]", .args_max = 2,
    .options = OPTS(QUERY_OPTIONS, OPT_FROM, OPT_RELATED, OPT_METRIC, OPT_GOAL, OPT_STUDY,
                    OPT_MLFLOW, OPT_EXPERIMENT, OPT_ARTIFACTS,
                    OPT_DRY_RUN, OPT_QUIET, TABLE_FORMAT_OPTIONS),
    .says = { { OPT_ARTIFACTS, "with --mlflow: the directory that contains MLflow's artifacts", "DIR" },
              { OPT_DRY_RUN, "with --mlflow, or FILE without SWEEP: print what would be copied" } },
    .summary = "Import earlier results into a sweep, or copy an Optuna or MLflow store",
    .text = "Results come from another sweep with the same objective (--from) or from FILE (-\n"
            "is stdin). FILE has JSON lines like {\"params\": {…}, \"value\": 0.9}, or is a table\n"
            "with one column per parameter (NAME or params.NAME) and a result column. That\n"
            "column is named `value`, or after the objective, or by --metric. Optional\n"
            "columns are `step`, and `state`, `status`, `error` or `success`.\n\n"
            "The output of `winnow trials` and `winnow export` is accepted, as are tables\n"
            "from Optuna, Ax, MLflow, scikit-learn (cv_results_), Ray Tune and spreadsheets.\n"
            "The delimiter and each column's decimal mark are detected, and gzip files are\n"
            "decompressed. Failed and unfinished trials and points outside the search\n"
            "space are counted and skipped; it is an error if none remain. Imported results\n"
            "are not trials and do not count towards the budget.\n\n"
            "The sampler trusts imported values, so they must come from the same task. If the\n"
            "data, model or metric differs, pass --related: a few of the best points run\n"
            "again as trials, and their old values are ignored. The old space may differ.\n\n"
            "To import before the first trial, name the source in the sweep file:\n"
            "  import: {sweep: OLD}      or      import: {file: old.csv, related: true}\n\n"
            "FILE can also be an Optuna storage: an SQLite database, a journal file or a\n"
            "database URL. It is only read, by the Python in PATH (or WINNOW_PYTHON), which\n"
            "needs Optuna. Without SWEEP, the study is copied into the home with its curves\n"
            "and attributes, for `winnow best`, `importance`, `plot` and the web page. The\n"
            "directory of a Ray Tune experiment works in both ways, without Python.\n\n"
            "--mlflow copies an MLflow store instead: experiments, runs with their ids,\n"
            "metric histories, artifacts, the model registry and prompts. STORE is a database\n"
            "(mlflow.db or postgresql://…), an mlruns directory or a server's URL. For\n"
            "authentication, set MLFLOW_TRACKING_TOKEN, or MLFLOW_TRACKING_USERNAME and\n"
            "MLFLOW_TRACKING_PASSWORD. Importing again copies only what is new. With\n"
            "--experiment, the registry is not copied. Anything skipped, such as traces or\n"
            "unknown tables, is listed and counted in left_out. The exit status is then 1.\n\n"
            REF_TEXT,
    .example = "  winnow import last old-results.csv\n"
               "  winnow import wide --from narrow\n"
               "  winnow import cifar100 --from cifar10 --related\n"
               "  winnow import last cv.csv --related --metric mean_test_score --goal max\n"
               "  winnow import last optuna.db --study resnet\n"
               "  winnow import optuna.db\n"
               "  winnow import --mlflow mlflow.db --home lab\n",
};
/* clang-format on */
