/* SPDX-License-Identifier: Apache-2.0 */
/* report_window.c – selects windows, and reads their rows and profiles for reports. */
#include "serving/monitor/monitor.h"

#include "base/json_reader.h"
#include "base/minmax.h"
#include "base/sys/clock.h"

#define STALE_MS ((int64_t)60 * 60 * 1000)

/* Replaces *report with the one that the window has stored, if that had rows. */
static void use_stored(struct look *look, const struct window *window, json_t **report)
{
    AUTO_JSON json_t *stored = NULL;
    if (reference_read_file(look, window->run, REPORT_FILE, &stored, NULL) == ERR_OK
        && json_int(stored, "rows") > 0) {
        json_decref(*report);
        *report = json_incref(stored);
        json_put_bool(*report, "stored", true);
    }
}

enum err_code report_of_window(struct look *look,
                               const json_t *reference,
                               const struct window *window,
                               json_t **out,
                               struct err *err)
{
    AUTO_SAMPLE struct sample sample = { .seen = 0 };
    AUTO_JSON json_t *parts = json_array();
    if (window_read(look, window, &sample, parts, err) != ERR_OK) {
        return err->code;
    }
    if (map_u64_len(&sample.rows) > 0) {
        json_t *part = json_object();
        json_put_f64(part, "rate", sample_rate(&sample));
        json_put(part, "profile", profile_count(reference, &sample));
        json_push(parts, part);
    }
    *out = report_make(reference, parts, window->id_column);
    json_put_i64(*out, "rows_seen", (int64_t)sample.seen);
    if (sample.skipped > 0) {
        json_push(json_object_get(*out, "warnings"),
                  json_utf8("Parquet requests, and rows without a matching prediction, "
                            "are not compared"));
    }
    if (json_int(*out, "rows") == 0) {
        use_stored(look, window, out);
    }
    return ERR_OK;
}

/* A server with requests would have saved a later window by now. */
static void mark_if_stale(json_t *report)
{
    json_t *window = json_object_get(report, "window");
    int64_t length_ms = json_int(window, "length_ms");
    int64_t age_ms = clock_wall().ms - json_int(window, "start_time") - length_ms;
    if (length_ms > 0 && age_ms > (MIN_OF(length_ms, STALE_MS))) {
        char age[NUM_TEXT_SIZE];
        num_format_duration_ms(age_ms - age_ms % (age_ms > STALE_MS ? 60000 : 1000),
                               age);
        AUTO_FREE char *text = mem_printf(
            "the newest window ended %s ago: since then there were no requests, or the "
            "server has stopped or cannot save (see its log)",
            age);
        json_put_bool(window, "stale", true);
        (void)json_array_append_new(json_object_get(report, "warnings"),
                                    json_utf8(text));
    }
}

/* Appends its report. Only the first window must have a reference, or else, unless
 * is_current, a stored report. */
static enum err_code add_report(struct look *look,
                                const struct window *window,
                                const json_t *requirements,
                                bool is_current,
                                json_t *reports,
                                struct err *err)
{
    AUTO_JSON json_t *reference = NULL;
    AUTO_JSON json_t *report = NULL;
    enum err_code code =
        reference_read(look, window->model, window->version, &reference, err);
    if (code == ERR_NOTFOUND && !is_current) {
        use_stored(look, window, &report);
    }
    if (code == ERR_NOTFOUND && report == NULL && json_array_size(reports) > 0) {
        report = json_object_with("verdict", "no_reference");
    } else if ((report == NULL
                && (code != ERR_OK
                    || report_of_window(look, reference, window, &report, err)
                           != ERR_OK))
               || report_require(report, requirements, err) != ERR_OK) {
        return err->code;
    }
    json_t *about = json_object_with("run_id", window->run);
    json_put_i64(about, "start_time", window->start_ms);
    json_put_i64(about, "length_ms", window->length_ms);
    json_put_bool(about, "open",
                  window->length_ms > 0
                      && clock_wall().ms - window->start_ms < window->length_ms);
    json_put_str(report, "model", window->model);
    json_put_i64(report, "version", window->version);
    json_put(report, "window", about);
    json_push(reports, json_incref(report));
    return ERR_OK;
}

/* Replaces the only window with a file that has been scored again since its start. */
static enum err_code prefer_rescored(struct look *look,
                                     struct window_query query,
                                     struct window *newest,
                                     struct err *err)
{
    AUTO_WINDOWS struct windows files = { .all = {} };
    query.length_ms = &(const int64_t){};
    query.by_end = true;
    enum err_code code = window_list(look, &query, &files, err);
    if (files.all.len > 0
        && json_int(json_object_get(files.all.ptr[0].stored, "info"), "end_time")
               > newest->start_ms) {
        window_fini(newest);
        *newest = vec_pop(&files.all);
    }
    return code;
}

enum err_code report_list(struct look *look,
                          const struct window_query *query,
                          const char *id,
                          const json_t *requirements,
                          json_t *reports,
                          struct err *err)
{
    AUTO_WINDOWS struct windows windows = { .all = {} };
    enum err_code code = report_require(NULL, requirements, err);
    code = code == ERR_OK ? window_list(look, query, &windows, err) : code;
    if (code == ERR_OK && query->newest == 1 && windows.all.len == 1) {
        code = prefer_rescored(look, *query, windows.all.ptr, err);
    }
    for (size_t i = windows.all.len; i-- > 0 && code == ERR_OK;) {
        if (str_starts(str_from(windows.all.ptr[i].run), str_from(id))) {
            code = add_report(look, &windows.all.ptr[i], requirements,
                              query->newest == 1, reports, err);
        }
    }
    if (id == NULL) {
        mark_if_stale(json_array_get(reports, 0));
    }
    if (code == ERR_OK && windows.all.len == 0) {
        return err_set(
            err, ERR_NOTFOUND,
            "%s'%.60s' has no monitoring windows that you can read: pass "
            "--watch to `winnow serve` or `winnow score`, or ask for EDIT on the model",
            query->version > 0 ? "this version of " : "", query->model);
    }
    return code == ERR_OK && id != NULL && json_array_size(reports) != 1
               ? err_set(err, ERR_NOTFOUND,
                         "'%.40s' does not identify a window: list them with -n 20", id)
               : code;
}
