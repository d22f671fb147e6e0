/* SPDX-License-Identifier: Apache-2.0 */
/* html_report.c – embeds the responses to the requests of the web page in the page
 * itself. web/src/report.ts reads them. */
#include "client/reports/html_report.h"

#include "base/json_reader.h"
#include "base/minmax.h"
#include "client/connection/where.h"
#include "client/reports/report_files.h"
#include "coordinator/http/http.h"
#include "core/spec/sweep_spec.h"

/* A larger sweep is cut to its best trials. */
#define TRIALS_SHOWN_MAX 20000
/* Curves, logs and attempts are included for this many best and failed trials. */
#define DETAILS_MAX 50
#define FAILED_MAX  10
/* The limit of query_order.c. */
#define ROWS_PER_QUERY 500
/* Nested runs listed for one trial. */
#define CHILDREN_MAX   1000
#define RUN_CURVES_MAX 200
/* The trials' curves share so many points. */
#define REPORT_POINTS    60000
#define CURVE_POINTS_MIN 10
#define CURVE_POINTS_MAX 300
/* Other logs than those of the first trials and the failed ones get a quarter. */
#define LONG_OUTPUTS 5
#define OUTPUT_BYTES INT64_C(65536)
/* Of all embedded files; the best trials come first. */
#define FILE_BYTES ((uint64_t)5 * 1024 * 1024)
/* As the page requests them for its plots. */
#define ATTEMPTS_LISTED_MAX 5000
#define TABLE_ROWS          1000
#define PLOT_ROWS           4000
/* The most important parameters whose plots are included, alone and in all pairs. */
#define SLICES_MAX         12
#define CONTOUR_PARAMS_MAX 4

struct page_data {
    struct look *look;
    char *sweep;       /* its id; owned */
    json_t *args;      /* of each query about it */
    json_t *responses; /* by request path */
    json_t *trials;    /* best first */
    bool is_matrix;    /* it has no trials of its own */
    uint64_t file_bytes_left;
    bool is_guessed; /* the metric in `args` */
};

/* Stores the result of a query under the path that the page requests; takes `args`.
 * Returns the borrowed result. A failed query returns NULL and is omitted, which the
 * page tolerates. */
static const json_t *add_response(struct page_data *report,
                                  const char *path,
                                  const char *query,
                                  json_t *args)
{
    AUTO_JSON json_t *given = args;
    json_t *response = NULL;
    struct err err = {};
    if (look_query(report->look, query, given, &response, &err) != ERR_OK) {
        return NULL;
    }
    json_put(report->responses, path, response);
    return response;
}

/* The same for a query about the whole subject; takes the further arguments `more`. */
static const json_t *add_part(struct page_data *report, const char *query, json_t *more)
{
    AUTO_FREE char *path = mem_printf("sweeps/%s/%s", report->sweep, query);
    json_t *args = more != NULL ? more : json_object();
    IGNORE_ERR(json_object_update(args, report->args), "both are objects");
    return add_response(report, path, query, args);
}

/* `parameter` and `with` may be NULL. */
static void add_plot(struct page_data *report,
                     const char *kind,
                     const char *parameter,
                     const char *with,
                     int64_t limit)
{
    AUTO_FREE char *key =
        mem_printf("plot\n%s%s%s%s%s", kind, parameter != NULL ? "\n" : "",
                   text_or(parameter, ""), with != NULL ? "\n" : "", text_or(with, ""));
    json_t *args = json_copy(report->args);
    json_put_str(args, "kind", kind);
    json_put_optional(args, "parameter", parameter);
    json_put_optional(args, "with", with);
    json_put_i64(args, "limit", limit);
    add_response(report, key, "plot", args);
}

static void add_plots(struct page_data *report)
{
    const json_t *params =
        json_object_get(add_part(report, "importance", NULL), "parameters");
    size_t len = json_array_size(params);
    for (size_t i = 0; i < len && i < SLICES_MAX; i++) {
        const char *name = json_text(json_array_get(params, i), "parameter");
        add_plot(report, "slice", name, NULL, PLOT_ROWS);
        /* The page pairs a parameter with the most important other one by default. */
        size_t others = i < CONTOUR_PARAMS_MAX ? CONTOUR_PARAMS_MAX : 1;
        for (size_t k = 0; k < len && k < others; k++) {
            if (k != i) {
                add_plot(report, "contour", name,
                         json_text(json_array_get(params, k), "parameter"), PLOT_ROWS);
            }
        }
    }
    add_plot(report, "history", NULL, NULL, PLOT_ROWS);
    add_plot(report, "parallel", NULL, NULL, PLOT_ROWS);
    add_plot(report, "front", NULL, NULL, PLOT_ROWS);
    add_plot(report, "timeline", NULL, NULL, ATTEMPTS_LISTED_MAX);
    add_part(report, "allocation", NULL);
}

/* With the list of its metrics. `runs` share the report's points. */
static void add_curves(struct page_data *report, const char *run, uint64_t runs)
{
    AUTO_FREE char *path = mem_printf("runs/%s/metrics", run);
    if (json_object_get(report->responses, path) != NULL) {
        return;
    }
    const json_t *metrics =
        add_response(report, path, "metrics", json_object_with("run", run));
    size_t len = json_array_size(metrics);
    uint64_t points =
        MIN_OF(CURVE_POINTS_MIN + REPORT_POINTS / (runs * len + 1), CURVE_POINTS_MAX);
    for (size_t i = 0, curves = 0; i < len && curves < RUN_CURVES_MAX; i++) {
        const char *metric = json_text(json_array_get(metrics, i), "key");
        if (!str_starts(str_from(metric), STR_LIT("system/"))) {
            AUTO_FREE char *key = mem_printf("curve %s %s", run, metric);
            json_t *args = json_object_with("runs", run);
            json_put_str(args, "key", metric);
            json_put_i64(args, "points", (int64_t)points);
            add_response(report, key, "run_curves", args);
            curves++;
        }
    }
}

static void add_charts(struct page_data *report)
{
    json_t *args = json_copy(report->args);
    json_object_del(args, "sweep");
    json_put_str(args, "of", report->sweep);
    json_put_i64(args, "limit", DETAILS_MAX);
    const json_t *runs =
        json_object_get(add_response(report, "chart-runs", "chart_runs", args), "runs");
    for (size_t i = 0; i < json_array_size(runs); i++) {
        add_curves(report, json_text(json_array_get(runs, i), "run_id"),
                   json_array_size(runs));
    }
}

static void add_end_of_output(struct page_data *report, const char *run, int64_t bytes)
{
    AUTO_FREE char *path = mem_printf("runs/%s/log", run);
    AUTO_JSON json_t *args = json_object_with("run", run);
    json_put_i64(args, "limit", bytes);
    int64_t size = json_int(add_response(report, path, "log", json_copy(args)), "size");
    if (size > bytes) {
        json_put_i64(args, "offset", size - bytes);
        add_response(report, path, "log", json_copy(args));
    }
}

static void
add_details(struct page_data *report, const json_t *trial, int64_t output_bytes)
{
    const char *run = json_text(trial, "run_id");
    long long number = json_int(trial, "number");
    AUTO_FREE char *name = mem_printf("%s/%lld", report->sweep, number);
    AUTO_FREE char *page = mem_printf("sweeps/%s/trials/%lld", report->sweep, number);
    AUTO_FREE char *setup = mem_printf("runs/%s/setup", run);
    const json_t *details =
        add_response(report, page, "show", json_object_with("ref", name));
    AUTO_FREE char *files = mem_printf("files %s", run);
    json_put(report->responses, files,
             report_files_read(report->look, run, &report->file_bytes_left));
    add_end_of_output(report, run, output_bytes);
    json_t *of_run = json_object_with("run", run);
    json_put_bool(of_run, "only_differing", true); /* a report is sent to others */
    add_response(report, setup, "setup", of_run);
    AUTO_FREE char *history = mem_printf("%s/history", page);
    add_response(report, history, "history", json_object_with("ref", name));
    AUTO_FREE char *below =
        mem_printf("runs?parent=%s&limit=%d&first_run=1", run, CHILDREN_MAX);
    json_t *children = json_object_with("parent", run);
    json_put_i64(children, "limit", CHILDREN_MAX);
    if (json_flag(details, "repeated")) {
        json_put_bool(children, "first_run", true);
    }
    if (json_array_size(add_response(report, below, "runs", children)) > 1) {
        AUTO_FREE char *summary = mem_printf("sweeps/%s/summary", run);
        add_response(report, summary, "summary", json_object_with("sweep", run));
    }
    add_curves(report, run, MIN_OF(json_array_size(report->trials), DETAILS_MAX));
}

/* Appends the trials with these numbers, each with its last log line. */
static enum err_code
add_rows(struct page_data *report, const json_t *numbers, json_t *rows, struct err *err)
{
    size_t len = json_array_size(numbers);
    for (size_t from = 0; from < len; from += ROWS_PER_QUERY) {
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
        AUTO_JSON json_t *args = json_copy(report->args);
        AUTO_JSON json_t *found = NULL;
        for (size_t i = from; i < len && i < from + ROWS_PER_QUERY; i++) {
            json_int_t number = json_integer_value(json_array_get(numbers, i));
            strbuf_addf(&text, "%s%lld", i > from ? "," : "", (long long)number);
        }
        json_put_str(args, "numbers", strbuf_cstr(&text));
        enum err_code code = look_query(report->look, "rows", args, &found, err);
        if (code != ERR_OK) {
            return code;
        }
        IGNORE_ERR(json_array_extend(rows, found), "both are arrays");
    }
    return ERR_OK;
}

/* Up to `count` trials that match the filter, best first if `order_by` is NULL. Returns
 * an owned array, or NULL on error. */
static json_t *read_trials(struct page_data *report,
                           const char *filter,
                           const char *order_by,
                           int64_t count,
                           struct err *err)
{
    AUTO_JSON json_t *args = json_copy(report->args);
    AUTO_JSON json_t *found = NULL;
    json_put_str(args, "filter", filter);
    if (order_by != NULL) {
        json_put_str(args, "order_by", order_by);
    } else {
        json_put_i64(args, "best", 1);
    }
    json_put_i64(args, "max_results", count);
    json_t *rows = json_array();
    if (look_query(report->look, "order", args, &found, err) != ERR_OK
        || add_rows(report, json_object_get(found, "number"), rows, err) != ERR_OK) {
        json_decref(rows);
        return NULL;
    }
    return rows;
}

/* The subject and its trials, the best first. */
static enum err_code read_subject(struct page_data *report, struct err *err)
{
    json_t *summary = NULL;
    enum err_code code =
        look_query(report->look, "summary", report->args, &summary, err);
    if (code != ERR_OK) {
        return code;
    }
    AUTO_JSON json_t *args = json_copy(report->args);
    json_t *plotted = NULL;
    json_put_i64(args, "plotted", 1);
    /* Without an objective, all parts use the metric of the plots. */
    if (strcmp(json_text(summary, "metric"), NO_OBJECTIVE_METRIC) == 0
        && look_query(report->look, "summary", args, &plotted, NULL) == ERR_OK) {
        json_decref(summary);
        summary = plotted;
        report->is_guessed = json_str(args, "metric") == NULL;
        json_copy_member(summary, "metric", report->args, "metric");
    }
    report->sweep = mem_strdup(json_text(summary, "id"));
    json_put_str(report->args, "sweep", report->sweep);
    AUTO_FREE char *page = mem_printf("sweeps/%s", report->sweep);
    AUTO_FREE char *path = mem_printf("%s/summary", page);
    json_put(report->responses, path, summary);
    add_response(report, page, "show", json_object_with("ref", report->sweep));
    if (json_object_get(summary, "matrix") != NULL) {
        AUTO_FREE char *cells = mem_printf("%s/cells", page);
        add_response(report, cells, "cells", json_object_with("ref", report->sweep));
        report->is_matrix = true;
    }
    report->trials = report->is_matrix
                         ? json_array()
                         : read_trials(report, "", NULL, TRIALS_SHOWN_MAX, err);
    return report->trials != NULL ? ERR_OK : err->code;
}

static enum err_code read_report(struct page_data *report, struct err *err)
{
    static const char *const parts[] = { "best", "results", "columns", "failures",
                                         "findings" };
    enum err_code code = read_subject(report, err);
    if (code != ERR_OK) {
        return code;
    }
    add_charts(report);
    if (report->is_matrix) {
        return ERR_OK;
    }
    for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
        add_part(report, parts[i], NULL);
    }
    add_plots(report);
    size_t len = json_array_size(report->trials);
    for (size_t i = 0; i < len && i < DETAILS_MAX; i++) {
        add_details(report, json_array_get(report->trials, i),
                    i < LONG_OUTPUTS ? OUTPUT_BYTES : OUTPUT_BYTES / 4);
    }
    AUTO_JSON json_t *failed =
        read_trials(report, "state = 'failed'", "number", FAILED_MAX, err);
    for (size_t i = 0; i < json_array_size(failed); i++) {
        add_details(report, json_array_get(failed, i), OUTPUT_BYTES);
    }
    return failed != NULL ? ERR_OK : err->code;
}

/* Only a table that the user asked for can fail the report. */
static enum err_code
add_table(struct page_data *report, const json_t *choices, struct err *err)
{
    AUTO_JSON json_t *args = json_deep_copy(choices);
    json_t *table = NULL;
    IGNORE_ERR(json_object_update(args, report->args), "both are objects");
    json_object_del(args, "sweep");
    if (report->is_guessed) { /* it could select by test data */
        json_object_del(args, "metric");
    }
    json_put_str(args, "of", report->sweep);
    json_put_i64(args, "limit", TABLE_ROWS);
    if (json_object_size(choices) == 0) {
        add_response(report, "groups", "groups", json_incref(args));
        return ERR_OK;
    }
    enum err_code code = look_query(report->look, "groups", args, &table, err);
    if (code == ERR_OK) {
        json_put(report->responses, "groups", table);
    }
    return code;
}

/* The mean curves of a comparison, and its results against each numeric key. */
static void add_figures(struct page_data *report, const json_t *choices)
{
    const json_t *table = json_object_get(report->responses, "groups");
    AUTO_JSON json_t *args = json_deep_copy(choices);
    if (json_array_size(json_object_get(table, "by")) == 0) {
        return;
    }
    IGNORE_ERR(json_object_update(args, report->args), "both are objects");
    json_put_str(args, "kind", "means");
    if (report->is_guessed) {
        json_object_del(args, "metric");
    }
    if (json_array_size(json_object_get(table, "shown")) > 1) {
        json_object_del(args, "show");
    }
    const json_t *keys = json_object_get(
        add_response(report, "plot\nmeans", "plot", json_copy(args)), "numeric_keys");
    for (size_t i = 0; i < json_array_size(keys); i++) {
        const char *name = json_string_value(json_array_get(keys, i));
        AUTO_FREE char *path = mem_printf("plot\nmeans\n%s", name);
        json_put_str(args, "parameter", name);
        add_response(report, path, "plot", json_copy(args));
    }
}

/* ---- one file ---- */

/* `</` and `<!--` would end a script element or change how it is parsed. They only
 * occur in JavaScript and JSON strings, where `<` can be written as `\u003c`. */
static void add_script(const char *text, size_t len, struct strbuf *out)
{
    for (size_t i = 0; i < len; i++) {
        const struct str rest = { .ptr = text + i, .len = len - i };
        bool ends =
            text[i] == '<'
            && (str_starts(rest, STR_LIT("</")) || str_starts(rest, STR_LIT("<!--")));
        strbuf_add(out, ends ? "\\u003c" : text + i, ends ? 6 : 1);
    }
}

static enum err_code add_file(const char *name,
                              const char *before,
                              const char *after,
                              struct strbuf *out,
                              struct err *err)
{
    size_t len = 0;
    AUTO_FREE char *bytes = page_file(name, &len);
    if (bytes == NULL) {
        return err_set(err, ERR_UNSUPPORTED,
                       "this winnow was built without its web page: rebuild it "
                       "without WINNOW_WEB=OFF, or install a release package");
    }
    strbuf_adds(out, before);
    if (strcmp(after, "</script>\n") == 0) {
        add_script(bytes, len, out);
    } else {
        strbuf_add(out, bytes, len);
    }
    strbuf_adds(out, after);
    return ERR_OK;
}

static enum err_code
write_page(const struct page_data *report, struct strbuf *out, struct err *err)
{
    AUTO_JSON json_t *data = json_object_with("sweep", report->sweep);
    json_put(data, "answers", json_incref(report->responses));
    json_put(data, "trials", json_incref(report->trials));
    AUTO_FREE char *text = json_dump_line(data);
    strbuf_adds(out, "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n"
                     "<meta name=\"viewport\" content=\"width=device-width\">\n"
                     "<title>winnow</title>\n");
    enum err_code code =
        add_file("/assets/style.css", "<style>", "</style>\n", out, err);
    strbuf_adds(out, "<body><div id=\"app\"></div>\n<script>window.winnowReport=");
    add_script(text, strlen(text), out);
    strbuf_adds(out, ";</script>\n");
    if (code == ERR_OK) {
        code = add_file("/assets/plots.js", "<script>", "</script>\n", out, err);
    }
    if (code == ERR_OK) {
        code = add_file("/assets/app.js", "<script>", "</script>\n", out, err);
    }
    return code == ERR_OK && out->toobig
               ? err_set(err, ERR_TOOBIG, "the report would be larger than 512 MiB")
               : code;
}

enum err_code html_report(struct look *look,
                          const json_t *subject,
                          const json_t *table,
                          struct strbuf *out,
                          struct err *err)
{
    struct page_data report = { .look = look,
                                .args = json_deep_copy(subject),
                                .responses = json_object(),
                                .file_bytes_left = FILE_BYTES };
    enum err_code code = read_report(&report, err);
    if (code == ERR_OK) {
        code = add_table(&report, table, err);
    }
    if (code == ERR_OK) {
        add_figures(&report, table);
        code = write_page(&report, out, err);
    }
    json_decref(report.args);
    json_decref(report.responses);
    json_decref(report.trials);
    mem_free(report.sweep);
    return code;
}
