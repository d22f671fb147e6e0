/* SPDX-License-Identifier: Apache-2.0 */
/* report_window.c – selects windows, and reads their rows and profiles for report.h. */
#include "serving/monitor/report_window.h"

#include "base/json_reader.h"
#include "base/num.h"
#include "base/sys/clock.h"
#include "serving/monitor/profile.h"
#include "serving/monitor/reference.h"
#include "serving/monitor/report.h"

enum err_code report_of_window(struct look *look,
                               const json_t *reference,
                               const struct window *window,
                               json_t **out,
                               struct err *err)
{
    AUTO_SAMPLE struct sample sample = { .seen = 0 };
    AUTO_JSON json_t *parts = json_array();
    AUTO_JSON json_t *stored = NULL;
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
    if (json_int(*out, "rows") == 0
        && reference_read_file(look, window->run, REPORT_FILE, &stored, NULL) == ERR_OK
        && json_int(stored, "rows") > 0) {
        json_decref(*out);
        *out = json_incref(stored);
        json_put_bool(*out, "stored", true);
    }
    return ERR_OK;
}

static enum err_code
find_monitored(struct look *look, struct model_ref *ref, struct err *err)
{
    const json_t *latest = json_object_get(ref->model, "latest_versions");
    struct window_query query = { .model = ref->name, .newest = 1 };
    int64_t start_ms = INT64_MIN;
    for (size_t i = 0; i < json_array_size(latest); i++) {
        int64_t number = 0;
        IGNORE_ERR(
            json_get_i64(json_array_get(latest, i), "version", "", &number, NULL),
            "it counts as 0");
        query.version = number > query.version ? number : query.version;
    }
    for (; query.version > 0; query.version--) {
        AUTO_WINDOWS struct windows found = { .all = { 0 } };
        enum err_code code = window_list(look, &query, &found, err);
        if (code != ERR_OK && code != ERR_NOTFOUND) {
            return code;
        }
        if (found.all.len > 0 && found.all.ptr[0].start_ms > start_ms) {
            start_ms = found.all.ptr[0].start_ms;
            ref->version = query.version;
        }
    }
    return ERR_OK;
}

static void put_window(json_t *report, const struct window *window)
{
    json_t *about = json_object_with("run_id", window->run);
    json_put_i64(about, "start_time", window->start_ms);
    json_put_i64(about, "length_ms", window->length_ms);
    json_put_bool(about, "open",
                  window->length_ms > 0
                      && clock_wall().ms - window->start_ms < window->length_ms);
    json_put_str(report, "model", window->model);
    json_put_i64(report, "version", window->version);
    json_put(report, "window", about);
}

static enum err_code list_windows(struct look *look,
                                  struct model_ref *ref,
                                  size_t newest,
                                  struct windows *out,
                                  struct err *err)
{
    enum err_code code = ref->version == 0 ? find_monitored(look, ref, err) : ERR_OK;
    const struct window_query query = { .model = ref->name,
                                        .version = ref->version,
                                        .newest = newest };
    if (code == ERR_OK && ref->version > 0) {
        code = window_list(look, &query, out, err);
    }
    return code == ERR_OK && out->all.len == 0
               ? err_set(err, ERR_NOTFOUND,
                         "%s'%.60s' has no monitoring windows that you can read: pass "
                         "--watch to `winnow serve` or `winnow score`",
                         ref->version > 0 ? "this version of " : "", ref->name)
               : code;
}

enum err_code report_list(struct look *look,
                          struct model_ref *ref,
                          const struct report_query *query,
                          json_t **out,
                          struct err *err)
{
    AUTO_WINDOWS struct windows windows = { .all = { 0 } };
    AUTO_JSON json_t *reference = NULL;
    AUTO_JSON json_t *reports = json_array();
    size_t newest = query->window != NULL ? 0 : query->newest;
    if (report_require(NULL, query->requirements, err) != ERR_OK
        || list_windows(look, ref, newest, &windows, err) != ERR_OK
        || reference_read(look, ref->name, ref->version, &reference, err) != ERR_OK) {
        return err->code;
    }
    for (size_t i = windows.all.len; i-- > 0;) {
        const struct window *window = &windows.all.ptr[i];
        AUTO_JSON json_t *report = NULL;
        if (!str_starts(str_from(window->run), str_from(query->window))) {
            continue;
        }
        if (report_of_window(look, reference, window, &report, err) != ERR_OK
            || report_require(report, query->requirements, err) != ERR_OK) {
            return err->code;
        }
        put_window(report, window);
        json_push(reports, json_incref(report));
    }
    if (query->window != NULL && json_array_size(reports) != 1) {
        return err_set(
            err, ERR_NOTFOUND,
            "%s window of %.60s/%lld has an id that starts with '%.40s': list "
            "the windows with -n 20",
            json_array_size(reports) > 0 ? "more than one" : "no", ref->name,
            (long long)ref->version, query->window);
    }
    *out = json_incref(reports);
    return ERR_OK;
}
