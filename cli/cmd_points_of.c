/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_points_of.c – `winnow points-of`: the metric histories behind winnow.curves() in
 * Python.
 *
 * Reads {"runs": [REF, …], "metrics": [NAME, …]} from stdin, which has room for more
 * runs than a command line; without "metrics", all are read. Prints one JSON line for
 * each page of a history, with arrays of steps, values and timestamps. */
#include "cli/io/io.h"

#include <unistd.h>

#include "base/base.h"
#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "cli/io/output.h"
#include "client/reports/export.h"

/* The ids of several million runs. */
#define REQUEST_BYTES_MAX ((size_t)256 * 1024 * 1024)
/* Far more than a page of export_points. */
#define PAGE_BYTES_MAX ((size_t)64 * 1024 * 1024)

static enum err_code read_request(json_t **out, struct err *err)
{
    static const struct json_limits limits = { .bytes = REQUEST_BYTES_MAX, .depth = 4 };
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(REQUEST_BYTES_MAX);
    enum err_code code = fsx_read_fd(STDIN_FILENO, "standard input", &text, err);
    return code == ERR_OK ? json_parse_within(strbuf_str(&text), &limits, out, err)
                          : code;
}

/* `latest`: the row of its metric in the response to `metrics`. */
static bool is_result(const json_t *point, const json_t *latest)
{
    return json_flag(latest, "ends_with_result")
           && json_int(point, "step") == json_int(latest, "step")
           && json_equal(json_object_get(point, "value"),
                         json_object_get(latest, "value"));
}

static enum err_code print_page(void *ctx, const json_t *points, struct err *err)
{
    static const char *const columns[] = { "step", "value", "timestamp" };
    const json_t *run = ctx;
    size_t len = json_array_size(points);
    if (len == 0) {
        return ERR_OK;
    }
    const json_t *last = json_array_get(points, len - 1);
    const json_t *metrics = json_object_get(run, "metrics");
    len -= is_result(last, json_object_get(metrics, json_text(last, "key"))) ? 1 : 0;
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(PAGE_BYTES_MAX);
    AUTO_JSON json_t *line = json_object_with("run_id", json_text(run, "run_id"));
    json_copy_member(run, "number", line, "number");
    json_copy_member(json_array_get(points, 0), "key", line, "key");
    for (size_t c = 0; c < ARRAY_LEN(columns); c++) {
        json_t *column = json_array();
        for (size_t i = 0; i < len; i++) {
            json_t *value = json_object_get(json_array_get(points, i), columns[c]);
            json_push(column, json_incref(value));
        }
        json_put(line, columns[c], column);
    }
    json_emit(line, &out, false);
    strbuf_addc(&out, '\n');
    return output_flush_as(&out, OUTPUT_JSON) == 0
               ? ERR_OK
               : err_set(err, ERR_IO, "the output is incomplete");
}

static bool is_wanted(const json_t *wanted, const char *metric)
{
    for (size_t i = 0; i < json_array_size(wanted); i++) {
        const char *name = json_string_value(json_array_get(wanted, i));
        if (name != NULL && strcmp(name, metric) == 0) {
            return true;
        }
    }
    return wanted == NULL;
}

static enum err_code
print_run(struct look *look, const char *ref, const json_t *wanted, struct err *err)
{
    AUTO_JSON json_t *run = NULL;
    AUTO_JSON json_t *latest = NULL;
    enum err_code code = look_ask(look, "resolve", "ref", ref, &run, err);
    if (code == ERR_OK) {
        code = look_ask(look, "metrics", "run", json_text(run, "run_id"), &latest, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    json_t *metrics = json_object();
    json_put(run, "metrics", metrics);
    for (size_t i = 0; i < json_array_size(latest); i++) {
        const char *key = json_str(json_array_get(latest, i), "key");
        if (key != NULL && is_wanted(wanted, key)) {
            json_put(metrics, key, json_incref(json_array_get(latest, i)));
        }
    }
    return export_points(look, run, print_page, run, err);
}

static int cmd_points_of(const struct opts *opts)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *request = NULL;
    const json_t *wanted = NULL;
    struct where where;
    struct err err = {};
    where_resolve(opts, &where);
    if (read_request(&request, &err) != ERR_OK) {
        return output_fail(&err);
    }
    struct json_reader reader = json_reader(request, &err);
    const json_t *runs = json_read_array(&reader, "runs");
    json_read_opt_array(&reader, "metrics", &wanted);
    enum err_code code = json_reader_end(&reader);
    code = code == ERR_OK ? look_open(&where, &look, &err) : code;
    for (size_t i = 0; i < json_array_size(runs) && code == ERR_OK; i++) {
        const char *ref = json_string_value(json_array_get(runs, i));
        code = ref != NULL
                   ? print_run(look, ref, wanted, &err)
                   : err_set(&err, ERR_USAGE, "runs[%zu]: expected a string", i);
    }
    return code == ERR_OK ? 0 : output_fail(&err);
}

/* clang-format off */
const struct verb cli_points_of = {
    .name = "points-of", .fn = cmd_points_of, .options = OPTS(TARGET_OPTIONS),
    .summary = "Print the metric histories of the runs on stdin, for the Python module",
};
/* clang-format on */
