/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_report.c – `winnow report SWEEP -o FILE`: the web page with a sweep's answers
 * inside, one file that opens offline.
 *
 * Knows what the page asks for (web/src/report.ts reads it). Does not know what it
 * shows. */
#include "cli/io/cmd.h"

#include <string.h>
#include <unistd.h>

#include "base/json.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "cli/io/output.h"
#include "cli/io/where_options.h"
#include "coordinator/http/page.h"

#define REPORT_BYTES_MAX ((size_t)512 * 1024 * 1024)
/* Trials that the file holds; the best of more. */
#define TRIALS_SHOWN_MAX 20000
/* … with their curves, output and attempts; and of those that failed. */
#define DETAILS_MAX 50
#define FAILED_MAX  10
/* Rows that are asked for at once; query_order.c has the limit. */
#define ROWS_AT_ONCE 500
/* Runs below one that are named. */
#define CHILDREN_MAX 1000
#define CURVE_POINTS 300
#define OUTPUT_BYTES INT64_C(65536)

struct paper {
    struct look *look;
    char *sweep; /* its id; owned */
    json_t *answers;
    json_t *trials; /* best first */
};

/* Puts what a verb answers under the path that the page asks; takes args. What cannot
 * be answered is left out: the page does without. Borrowed, or NULL. */
static const json_t *
add(struct paper *paper, const char *path, const char *verb, json_t *args)
{
    AUTO_JSON json_t *given = args;
    json_t *answer = NULL;
    struct err err = { 0 };
    if (look_query(paper->look, verb, given, &answer, &err) != ERR_OK) {
        return NULL;
    }
    json_put(paper->answers, path, answer);
    return answer;
}

static json_t *about(const char *name, const char *value)
{
    json_t *args = json_object();
    json_put_str(args, name, value);
    return args;
}

static void add_curve(struct paper *paper, const char *run, const char *metric)
{
    AUTO_JSON json_t *request = about("metric_key", metric);
    AUTO_FREE char *key = mem_printf("curve %s %s", run, metric);
    json_t *answer = NULL;
    struct err err = { 0 };
    json_t *runs = json_array();
    json_push(runs, json_string(run));
    json_put(request, "run_ids", runs);
    json_put_i64(request, "max_results", CURVE_POINTS);
    if (look_track(paper->look, EP_METRIC_HISTORY_INTERVAL, request, &answer, &err)
        == ERR_OK) {
        json_put(paper->answers, key, answer);
    }
}

static void add_details(struct paper *paper, const json_t *trial)
{
    const char *run = json_text(trial, "run_id");
    long long number = json_integer_value(json_object_get(trial, "number"));
    AUTO_FREE char *name = mem_printf("%s/%lld", paper->sweep, number);
    AUTO_FREE char *page = mem_printf("sweeps/%s/trials/%lld", paper->sweep, number);
    AUTO_FREE char *output = mem_printf("runs/%s/log", run);
    const json_t *details = add(paper, page, "show", about("ref", name));
    json_t *log = about("run", name);
    json_put_i64(log, "limit", OUTPUT_BYTES);
    add(paper, output, "log", log);
    AUTO_FREE char *history = mem_printf("%s/history", page);
    add(paper, history, "history", about("ref", name));
    AUTO_FREE char *below = mem_printf("runs?parent=%s&limit=%d", run, CHILDREN_MAX);
    json_t *children = about("parent", run);
    json_put_i64(children, "limit", CHILDREN_MAX);
    add(paper, below, "runs", children);
    const char *metric = NULL;
    const json_t *value = NULL;
    /* It is not changed. NOLINTNEXTLINE(performance-no-int-to-ptr) */
    json_t *metrics = (json_t *)(uintptr_t)json_object_get(details, "metrics");
    json_object_foreach(metrics, metric, value)
    {
        if (strncmp(metric, "system/", strlen("system/")) != 0) {
            add_curve(paper, run, metric);
        }
    }
}

/* The trials of an answer of `order`, with the last line that each wrote. */
static enum err_code
add_rows(struct paper *paper, const json_t *numbers, json_t *rows, struct err *err)
{
    size_t len = json_array_size(numbers);
    for (size_t from = 0; from < len; from += ROWS_AT_ONCE) {
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
        AUTO_JSON json_t *args = about("sweep", paper->sweep);
        AUTO_JSON json_t *found = NULL;
        for (size_t i = from; i < len && i < from + ROWS_AT_ONCE; i++) {
            json_int_t number = json_integer_value(json_array_get(numbers, i));
            strbuf_addf(&text, "%s%lld", i > from ? "," : "", (long long)number);
        }
        json_put_str(args, "numbers", strbuf_cstr(&text));
        enum err_code code = look_query(paper->look, "rows", args, &found, err);
        if (code != ERR_OK) {
            return code;
        }
        IGNORE_ERR(json_array_extend(rows, found), "both are arrays");
    }
    return ERR_OK;
}

/* So many of the sweep's trials that fit the filter, in an order; NULL: the best first.
 * Owned; NULL with the error set. */
static json_t *read_trials(struct paper *paper,
                           const char *filter,
                           const char *order_by,
                           int64_t count,
                           struct err *err)
{
    AUTO_JSON json_t *args = about("sweep", paper->sweep);
    AUTO_JSON json_t *found = NULL;
    json_put_str(args, "filter", filter);
    if (order_by != NULL) {
        json_put_str(args, "order_by", order_by);
    } else {
        json_put_i64(args, "best", 1);
    }
    json_put_i64(args, "max_results", count);
    json_t *rows = json_array();
    if (look_query(paper->look, "order", args, &found, err) != ERR_OK
        || add_rows(paper, json_object_get(found, "number"), rows, err) != ERR_OK) {
        json_decref(rows);
        return NULL;
    }
    return rows;
}

/* The sweep and its trials, the best first. */
static enum err_code read_sweep(struct paper *paper, const char *ref, struct err *err)
{
    json_t *sweep = NULL;
    enum err_code code = look_ask(paper->look, "show", "ref", ref, &sweep, err);
    if (code != ERR_OK) {
        return code;
    }
    const char *id = json_text(sweep, "id");
    if (id == NULL || json_text(sweep, "goal") == NULL) {
        json_decref(sweep);
        return err_set(err, ERR_INVALID, "'%s' is no sweep", ref);
    }
    AUTO_FREE char *page = mem_printf("sweeps/%s", id);
    paper->sweep = mem_strdup(id);
    json_put(paper->answers, page, sweep);
    paper->trials = read_trials(paper, "", NULL, TRIALS_SHOWN_MAX, err);
    return paper->trials != NULL ? ERR_OK : err->code;
}

static enum err_code read_report(struct paper *paper, const char *ref, struct err *err)
{
    static const char *const parts[] = { "best",       "results",  "columns",
                                         "importance", "failures", "findings" };
    enum err_code code = read_sweep(paper, ref, err);
    if (code != ERR_OK) {
        return code;
    }
    for (size_t i = 0; i < ARRAY_LEN(parts); i++) {
        AUTO_FREE char *path = mem_printf("sweeps/%s/%s", paper->sweep, parts[i]);
        add(paper, path, parts[i], about("sweep", paper->sweep));
    }
    size_t len = json_array_size(paper->trials);
    for (size_t i = 0; i < len && i < DETAILS_MAX; i++) {
        add_details(paper, json_array_get(paper->trials, i));
    }
    AUTO_JSON json_t *failed =
        read_trials(paper, "state = 'failed'", "number", FAILED_MAX, err);
    for (size_t i = 0; i < json_array_size(failed); i++) {
        add_details(paper, json_array_get(failed, i));
    }
    return failed != NULL ? ERR_OK : err->code;
}

/* ---- one file ---- */

/* A script ends at the first `</`, wherever that stands; `<!--` changes how it is read.
 * Within texts of JavaScript and JSON `\u003c` is the same sign; it occurs nowhere
 * else. */
static void add_script(const char *text, size_t len, struct strbuf *out)
{
    for (size_t i = 0; i < len; i++) {
        bool ends =
            text[i] == '<' && i + 1 < len && (text[i + 1] == '/' || text[i + 1] == '!');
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
                       "this winnow was built without its web page (node and npm were "
                       "missing); its packages have one");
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
write_page(const struct paper *paper, struct strbuf *out, struct err *err)
{
    AUTO_JSON json_t *data = json_object();
    json_put_str(data, "sweep", paper->sweep);
    json_put(data, "answers", json_incref(paper->answers));
    json_put(data, "trials", json_incref(paper->trials));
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

static enum err_code
write_report(const struct opts *opts, struct paper *paper, struct err *err)
{
    const char *ref = opts->args_len > 0 ? opts->args[0] : "last";
    const char *path = opts->values[OPT_OUTPUT];
    struct where where;
    struct strbuf page = STRBUF_INIT(REPORT_BYTES_MAX);
    where_resolve(opts, &where);
    enum err_code code = look_open(&where, &paper->look, err);
    if (code == ERR_OK) {
        code = read_report(paper, ref, err);
    }
    if (code == ERR_OK) {
        code = write_page(paper, &page, err);
    }
    if (code == ERR_OK && path != NULL && strcmp(path, "-") == 0) {
        code = fsx_write_all(STDOUT_FILENO, page.ptr, page.len, err);
    } else if (code == ERR_OK) {
        path = path != NULL ? path : "report.html";
        code = fsx_write_output(path, page.ptr, page.len, err);
    }
    if (code == ERR_OK && path != NULL && strcmp(path, "-") != 0) {
        output_say("wrote %s, which opens in any browser", path);
    }
    strbuf_fini(&page);
    return code;
}

int cmd_report(const struct opts *opts)
{
    struct paper paper = { .answers = json_object() };
    struct err err = { 0 };
    enum err_code code = write_report(opts, &paper, &err);
    json_decref(paper.answers);
    json_decref(paper.trials);
    look_close(paper.look);
    mem_free(paper.sweep);
    return code == ERR_OK ? 0 : output_fail(&err);
}
