/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_export.c – `winnow export`: runs or points, a line each, for other programs.
 *
 * Reads a page, writes it, forgets it, so the memory it takes does not grow with what
 * is exported. Owns the columns. Does not know where the answers come from. */
#include "cli/io/io.h"

#include <string.h>

#include "base/json.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "cli/io/listing.h"
#include "cli/io/output.h"
#include "cli/io/pages.h"
#include "cli/io/run_scope.h"
#include "cli/tables/tables.h"
#include "client/connection/sweep_list.h"
#include "client/mlflow/export/export_mlflow.h"
#include "client/postgres/postgres.h"
#include "client/reports/export.h"

#define EVERY_DEFAULT_MS 10000
/* Text of one page; a run may have many long params. */
#define PAGE_BYTES_MAX ((size_t)512 * 1024 * 1024)
struct export
{
    const struct opts *opts;
    struct look *look;
    bool lines; /* JSON lines instead of CSV */
    struct export_columns columns;
    struct strbuf out;
    json_t *objectives; /* metric by sweep */
    json_t *sources;    /* the sweep_list of each argument */
    json_t *params;     /* of the source that is being written; borrowed */
};

static void export_fini(struct export *export)
{
    export_columns_fini(&export->columns);
    strbuf_fini(&export->out);
    json_decref(export->objectives);
    json_decref(export->sources);
    look_close(export->look);
}

/* What was gathered goes to stdout. */
static enum err_code flush(struct export *export, struct err *err)
{
    bool good =
        output_flush_as(&export->out, export->lines ? OUTPUT_JSON : OUTPUT_CSV) == 0;
    strbuf_reset(&export->out);
    return good ? ERR_OK : err_set(err, ERR_IO, "the export is incomplete");
}

static void add_line(struct export *export, const json_t *row)
{
    if (export->lines) {
        json_emit(row, &export->out, false);
        strbuf_addc(&export->out, '\n');
    } else {
        output_csv_line(row, (const char *const *)export->columns.names.ptr,
                        export->columns.names.len, &export->out);
    }
}

static enum err_code write_rows(void *ctx, const json_t *rows, struct err *err)
{
    struct export *export = ctx;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        if (export->params != NULL
            && json_object_update(json_object_get(row, "params"), export->params)
                   != 0) {
            json_put(row, "params", json_incref(export->params)); /* a point has none */
        }
        add_line(export, row);
    }
    return flush(export, err);
}

/* ---- runs ---- */

static json_t *find_sources(struct look *look, const struct opts *opts)
{
    json_t *sources = json_array();
    for (size_t i = 0; i < opts->args_len; i++) {
        AUTO_JSON json_t *sweeps = sweep_list(look, opts->args[i]);
        IGNORE_ERR(json_array_extend(sources, sweeps), "both are arrays");
    }
    return sources;
}

/* A logged parent looks like a sweep, but unlike a sweep it stands for itself. */
static void hint_at_children(const struct export *export, const char *of)
{
    AUTO_JSON json_t *shown = NULL;
    if (look_ask(export->look, "show", "ref", of, &shown, NULL) == ERR_OK
        && json_int(shown, "children") > 0) {
        output_say("the child runs of '%s' (%lld) are not exported; --descendants "
                   "includes them",
                   of, (long long)json_int(shown, "children"));
    }
}

/* The runs that one name stands for: a sweep's trials, or the run, and on request their
 * descendants; NULL: all. */
static enum err_code
begin_pages(struct export *export, const char *of, struct pages *pages, struct err *err)
{
    AUTO_JSON json_t *found = NULL;
    *pages = (struct pages){ .look = export->look, .verb = "search", .member = "runs" };
    if (of == NULL) {
        return pages_init(pages, export->opts, NULL, err) == ERR_OK
                   ? run_scope_apply(pages, export->opts, err)
                   : err->code;
    }
    enum err_code code = look_ask(export->look, "resolve", "ref", of, &found, err);
    if (code != ERR_OK) {
        return code;
    }
    const char *run_id = json_str(found, "run_id");
    bool sweep = strcmp(json_text(found, "kind"), "sweep") == 0;
    if (descendants_wanted(export->opts)) {
        return descendants_pages(pages, export->opts, run_id, !sweep, err);
    }
    if (strcmp(json_text(found, "kind"), "run") == 0) {
        hint_at_children(export, of);
    }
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

/* Reads the runs once before they are written, so that the header has exactly their
 * columns. */
static enum err_code
collect_names(struct export *export, const char *of, json_t *names, struct err *err)
{
    AUTO_PAGES struct pages pages = { .look = NULL };
    enum err_code code = begin_pages(export, of, &pages, err);
    while (code == ERR_OK && !pages.over) {
        AUTO_JSON json_t *rows = NULL;
        code = pages_next(&pages, &rows, err);
        export_collect_names(rows, names);
    }
    return code;
}

/* The columns of params, metrics and tags. */
static enum err_code add_named_columns(struct export *export, struct err *err)
{
    const struct opts *opts = export->opts;
    AUTO_JSON json_t *names = json_object();
    enum err_code code = ERR_OK;
    if (opt_given(opts, OPT_EXPERIMENT)) {
        code = collect_names(export, NULL, names, err);
    } else if (opts->args_len == 0) {
        return export_add_columns(export->look, NULL, &export->columns, err);
    }
    for (size_t i = 0; i < json_array_size(export->sources) && code == ERR_OK; i++) {
        const char *of = json_text(json_array_get(export->sources, i), "id");
        code = descendants_wanted(opts)
                   ? collect_names(export, of, names, err)
                   : export_add_columns(export->look, of, &export->columns, err);
    }
    export_add_collected(names, &export->columns);
    return code;
}

static bool is_users_column(void *look, const char *name)
{
    AUTO_FREE char *filter =
        mem_printf("%s IS NOT NULL AND " CHECK_PARAM " IS NULL", name);
    AUTO_JSON json_t *args = json_object_with("filter", filter);
    AUTO_JSON json_t *found = nullptr;
    json_put_i64(args, "max_results", 1);
    return look_query(look, "search", args, &found, nullptr) != ERR_OK
           || json_array_size(json_object_get(found, "runs")) > 0;
}

static enum err_code write_heading(struct export *export, bool points, struct err *err)
{
    if (export->lines) {
        return ERR_OK;
    }
    export_base_columns(points, &export->columns);
    if (descendants_wanted(export->opts)) {
        export_parent_columns(&export->columns);
    }
    for (size_t i = 0; i < json_array_size(export->sources); i++) {
        export_add_collected(json_array_get(export->sources, i), &export->columns);
    }
    enum err_code code = points ? ERR_OK : add_named_columns(export, err);
    last_columns_move(export->columns.names.ptr, export->columns.names.len, nullptr,
                      is_users_column, export->look);
    add_line(export, NULL);
    return code;
}

static enum err_code
write_runs(struct export *export, const char *of, bool points, struct err *err)
{
    AUTO_PAGES struct pages pages = { .look = NULL };
    enum err_code code = begin_pages(export, of, &pages, err);
    size_t len = 1;
    while (code == ERR_OK && len > 0) {
        AUTO_JSON json_t *rows = NULL;
        code = pages_next(&pages, &rows, err);
        len = json_array_size(rows);
        for (size_t i = 0; points && i < len && code == ERR_OK; i++) {
            code = export_points(export->look, json_array_get(rows, i), write_rows,
                                 export, err);
        }
        if (code == ERR_OK && !points) {
            code = export_add_outcomes(export->look, rows, export->objectives, err);
        }
        if (code == ERR_OK) {
            code = write_rows(export, points ? NULL : rows, err);
        }
    }
    return code;
}

static enum err_code check_selection(const struct opts *opts, struct err *err)
{
    if (opt_given(opts, OPT_EXPERIMENT) && opts->args_len > 0) {
        return err_set(err, ERR_USAGE, "specify either '%s' or --experiment",
                       opts->args[0]);
    }
    if (descendants_wanted(opts) && opts->args_len == 0) {
        return err_set(
            err, ERR_USAGE,
            "--descendants and --depth need a sweep or run; without one, all "
            "runs are exported");
    }
    if (descendants_wanted(opts) && opt_given(opts, OPT_ORDER_BY)) {
        return err_set(
            err, ERR_USAGE,
            "--order-by cannot be used with --descendants or --depth: each run "
            "follows its parent");
    }
    return ERR_OK;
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

static enum err_code refuse_others(const struct opts *opts,
                                   enum opt_id given,
                                   const enum opt_id *others,
                                   size_t len,
                                   struct err *err)
{
    for (size_t i = 0; i < len; i++) {
        if (opt_given(opts, others[i])) {
            return err_set(err, ERR_USAGE, "%s cannot be used with %s", opt_name(given),
                           opt_name(others[i]));
        }
    }
    return ERR_OK;
}

static enum err_code
check_postgres(const struct opts *opts, const struct where *where, struct err *err)
{
    static const enum opt_id others[] = { OPT_FORMAT,      OPT_FILTER, OPT_ORDER_BY,
                                          OPT_DESCENDANTS, OPT_DEPTH,  OPT_MLFLOW };
    if (opt_given(opts, OPT_EVERY) && !opt_given(opts, OPT_FOLLOW)) {
        return err_set(err, ERR_USAGE, "--every needs --follow");
    }
    if (!opt_given(opts, OPT_TO)) {
        return err_set(err, ERR_USAGE, "--follow needs --to");
    }
    if (!postgres_is_url(opts->values[OPT_TO])) {
        return err_set(err, ERR_USAGE,
                       "--to expects a URL such as postgresql://USER@HOST/DATABASE");
    }
    if (opts->args_len > 0) {
        return err_set(err, ERR_USAGE,
                       "--to takes no sweep or run: select with --experiment");
    }
    if (where->connect != NULL) {
        return err_set(
            err, ERR_USAGE,
            "--to reads the home's files: run it as the home's owner, with --home");
    }
    return refuse_others(opts, OPT_TO, others, ARRAY_LEN(others), err);
}

static int to_postgres(const struct opts *opts)
{
    struct where where;
    struct err err = {};
    struct opt_reader reader = { .opts = opts, .err = &err };
    AUTO_FREE const char **names =
        mem_alloc_array(opts->repeats_len + 1, sizeof *names);
    for (size_t i = 0; i < opts->repeats_len; i++) {
        names[i] = opts->repeats[i].value;
    }
    where_resolve(opts, &where);
    struct postgres_export_config config = {
        .home = where.home,
        .url = opts->values[OPT_TO],
        .experiments = names,
        .experiments_len = opts->repeats_len,
        .points = opt_given(opts, OPT_POINTS),
        .quiet = opt_given(opts, OPT_QUIET),
        .every_ms = opt_given(opts, OPT_FOLLOW) ? EVERY_DEFAULT_MS : 0,
        .warn = output_say,
    };
    opt_duration_ms(&reader, OPT_EVERY, &config.every_ms);
    if (reader.code != ERR_OK || check_postgres(opts, &where, &err) != ERR_OK
        || postgres_export(&config, &err) != ERR_OK) {
        return output_fail(&err);
    }
    return 0;
}

/* A folder instead of lines. */
static int to_mlflow(const struct opts *opts)
{
    static const enum opt_id others[] = { OPT_FORMAT, OPT_POINTS, OPT_ORDER_BY,
                                          OPT_DEPTH, OPT_EXPERIMENT };
    AUTO_LOOK struct look *look = NULL;
    struct where where;
    struct err err = {};
    bool complete = false;
    if (refuse_others(opts, OPT_MLFLOW, others, ARRAY_LEN(others), &err) != ERR_OK) {
        return output_fail(&err);
    }
    const struct mlflow_export_config config = { .dir = opts->values[OPT_MLFLOW],
                                                 .names = opts->args,
                                                 .names_len = opts->args_len,
                                                 .filter = opts->values[OPT_FILTER],
                                                 .quiet = opt_given(opts, OPT_QUIET),
                                                 .warn = output_say };
    where_resolve(opts, &where);
    if (look_open(&where, &look, &err) != ERR_OK
        || mlflow_export(look, &config, &complete, &err) != ERR_OK) {
        return output_fail(&err);
    }
    return complete ? 0 : 1;
}

static int cmd_export(const struct opts *opts)
{
    if (opt_given(opts, OPT_TO) || opt_given(opts, OPT_FOLLOW)
        || opt_given(opts, OPT_EVERY)) {
        return to_postgres(opts);
    }
    if (opt_given(opts, OPT_MLFLOW)) {
        return to_mlflow(opts);
    }
    struct export export = { .opts = opts,
                             .out = STRBUF_INIT(PAGE_BYTES_MAX),
                             .objectives = json_object() };
    bool points = opt_given(opts, OPT_POINTS);
    struct where where;
    struct err err = {};
    where_resolve(opts, &where);
    enum err_code code = read_format(opts, &export.lines, &err);
    if (code == ERR_OK) {
        code = check_selection(opts, &err);
    }
    if (code == ERR_OK) {
        code = look_open(&where, &export.look, &err);
    }
    if (code == ERR_OK) {
        export.sources = find_sources(export.look, opts);
        code = write_heading(&export, points, &err);
    }
    if (code == ERR_OK && opts->args_len == 0) {
        code = write_runs(&export, NULL, points, &err);
    }
    for (size_t i = 0; i < json_array_size(export.sources) && code == ERR_OK; i++) {
        const json_t *source = json_array_get(export.sources, i);
        export.params = json_object_get(source, "params");
        code = write_runs(&export, json_text(source, "id"), points, &err);
    }
    export_fini(&export);
    return code == ERR_OK ? 0 : output_fail(&err);
}

/* clang-format off */
const struct verb cli_export = {
    .name = "export", .fn = cmd_export, .args = "[SWEEP|RUN…]", .args_max = OPT_ARGS_MAX,
    .options = OPTS(TARGET_OPTIONS, OPT_FORMAT, OPT_POINTS, OPT_FILTER, OPT_ORDER_BY,
                    OPT_EXPERIMENT, DESCENDANTS_OPTIONS, OPT_MLFLOW, OPT_TO, OPT_FOLLOW,
                    OPT_EVERY, OPT_QUIET),
    .says = { { OPT_MLFLOW, "write an MLflow file store to this directory, such as mlruns" },
              { OPT_EXPERIMENT, "only runs of the experiment with this name or id (repeatable)" },
              { OPT_TO, "write the SQL views as tables to this PostgreSQL database", "URL" },
              { OPT_FOLLOW, "keep the tables of --to up to date" },
              { OPT_DEPTH, DESCENDANTS_DEPTH } },
    .summary = "Export runs or metrics to CSV, JSON lines, MLflow or PostgreSQL",
    .text = "Writes one line per run, with its params, metrics and tags, or with --points one\n"
            "line per metric point. A sweep exports its trials; without arguments, all runs\n"
            "are exported. The output is streamed, so its size is not limited.\n\n"
            "--descendants adds all runs below those, such as folds, repeats or the children\n"
            "of a logged parent. Each follows its parent, and has the columns parent_id,\n"
            "parent_name and depth.\n\n"
            "In all CSV and TSV output, text that a spreadsheet would run as a formula is\n"
            "prefixed with an apostrophe. `import` and `enqueue --file` remove it.\n\n"
            "--mlflow writes an mlruns directory that MLflow can open without a server:\n"
            "experiments, the model registry, prompts, and runs with their metrics, tags and\n"
            "artifacts. Arguments or --filter limit it to those runs and their nested runs.\n"
            "The directory must be new, empty or an earlier export. An earlier export is\n"
            "updated, and changes made there are preserved. The exit status is 1 if something\n"
            "was skipped because MLflow's file store cannot represent it.\n\n"
            "--to copies the home's SQL views to the schema `winnow` of a PostgreSQL database,\n"
            "for dashboards. Later exports write only what has changed. Metric points are\n"
            "included with --points. Only the home's owner can do this.\n\n"
            FILTER_TEXT REF_TEXT,
    .example = "  winnow export last >trials.csv\n"
               "  winnow export last --descendants --filter 'metrics.fold_loss > 0'\n"
               "  winnow export last --points --format jsonl >curves.jsonl\n"
               "  winnow export --mlflow mlruns\n"
               "  winnow export --to postgresql://lab@db/results --follow\n",
};
/* clang-format on */
