/* SPDX-License-Identifier: Apache-2.0 */
/* run_diff.c – compares the state, host, environment, metrics and project files of two
 * runs. */
#include "client/reports/run_diff.h"

#include "base/json_reader.h"
#include "client/connection/results.h"
#include "client/reports/metric_diff.h"
#include "package/manifest.h"

static void put_both(json_t *rows, const char *what, const char *then, const char *now)
{
    if (strcmp(then, now) != 0) {
        json_t *row = json_object();
        json_push(rows, row);
        json_put_str(row, "what", what);
        json_put_str(row, "then", then);
        json_put_str(row, "now", now);
    }
}

/* In an open space, a program whose ranges have changed gets other values. */
static void compare_params(const json_t *then, const json_t *now, json_t *rows)
{
    const char *name = NULL;
    json_t *value = NULL;
    json_object_foreach(json_object_get(then, "params"), name, value)
    {
        const json_t *other = json_object_get(json_object_get(now, "params"), name);
        /* Strings are skipped: a program may log its own, such as a run name. */
        if (json_is_number(value) && json_is_number(other)
            && json_number_value(value) != json_number_value(other)) {
            AUTO_FREE char *what = mem_printf("parameter %s", name);
            AUTO_FREE char *before = json_dump_line(value);
            AUTO_FREE char *after = json_dump_line(other);
            put_both(rows, what, before, after);
        }
    }
}

static void compare_libraries(const json_t *then, const json_t *now, json_t *rows)
{
    const char *name = NULL;
    json_t *version = NULL;
    json_object_foreach(json_object_get(then, "libraries"), name, version)
    {
        const char *other = json_str(json_object_get(now, "libraries"), name);
        AUTO_FREE char *what = mem_printf("library %s", name);
        if (other != NULL) {
            put_both(rows, what, text_or(json_string_value(version), ""), other);
        }
    }
}

static json_t *compare_places(const json_t *then, const json_t *now)
{
    static const struct {
        const char *tag, *what;
    } tags[] = {
        { "mlflow.project.env", "kind of environment" },
        { "winnow.env.hash", "environment" },
        { "winnow.env.packages", "installed packages" },
    };
    json_t *rows = json_array();
    put_both(rows, "state", json_text(then, "state"), json_text(now, "state"));
    compare_params(then, now, rows);
    put_both(rows, "host", json_text(trial_last_attempt(then), "host"),
             json_text(trial_last_attempt(now), "host"));
    for (size_t i = 0; i < ARRAY_LEN(tags); i++) {
        put_both(rows, tags[i].what,
                 json_text(json_object_get(then, "tags"), tags[i].tag),
                 json_text(json_object_get(now, "tags"), tags[i].tag));
    }
    compare_libraries(then, now, rows);
    return rows;
}

static void push_changes(const struct manifest_changes *changes, json_t *rows)
{
    for (size_t i = 0; i < changes->all.len; i++) {
        const struct manifest_change *change = &changes->all.ptr[i];
        const struct manifest_entry *entry =
            change->is != NULL ? change->is : change->was;
        json_t *row = json_object();
        json_push(rows, row);
        json_put_str(row, "path", entry->path);
        json_put_str(row, "change",
                     change->was == NULL  ? "added"
                     : change->is == NULL ? "removed"
                                          : "changed");
    }
}

static struct metric_run metric_run_of(const json_t *trial)
{
    const char *state = json_text(trial, "state");
    return (struct metric_run){
        .id = json_text(trial, "run_id"),
        .ended = strcmp(state, "pruned") != 0 && strcmp(state, "cancelled") != 0,
        .thinned = json_int(trial_last_attempt(trial), "points_thinned") > 0,
    };
}

enum err_code run_diff(struct look *look,
                       const json_t *trial,
                       const char *new_sweep,
                       json_t *report,
                       struct err *err)
{
    AUTO_JSON json_t *trials = NULL;
    AUTO_JSON json_t *now = NULL;
    json_t *metrics = json_array();
    bool same = false;
    json_put(report, "metrics", metrics);
    json_put(report, "files", json_array());
    if (look_ask(look, "trials", "sweep", new_sweep, &trials, err) != ERR_OK) {
        return err->code;
    }
    /* There are several only if it follows a schedule. */
    const json_t *last = json_array_get(trials, json_array_size(trials) - 1);
    if (look_ask(look, "show", "ref", json_text(last, "run_id"), &now, err) != ERR_OK) {
        return err->code;
    }
    const struct metric_run runs[] = { metric_run_of(trial), metric_run_of(now) };
    json_put_str(report, "run", json_text(trial, "name"));
    json_put_str(report, "again", json_text(now, "name"));
    json_put(report, "places", compare_places(trial, now));
    enum err_code code = metric_diff(look, &runs[0], &runs[1], metrics, &same, err);
    json_put_bool(report, "same", same);
    return code;
}

enum err_code run_diff_files(const char *original,
                             const char *current,
                             const struct package_filter *filter,
                             json_t *report,
                             struct err *err)
{
    struct manifest then = { .place = NULL };
    struct manifest now = { .place = NULL };
    struct manifest_changes changes = { .all = {} };
    CLEANUP(left_out_fini) struct left_out left_out = left_out_read(original);
    struct package_filter comparing = *filter;
    comparing.sharing = SHARE_NOTHING;
    comparing.compared = &left_out;
    enum err_code code = manifest_read_folder(original, NULL, &then, err);
    if (code == ERR_OK) {
        code = manifest_read_folder(current, &comparing, &now, err);
    }
    if (code == ERR_OK) {
        manifest_compare(&then, &now, &changes);
        push_changes(&changes, json_object_get(report, "files"));
    }
    vec_fini(&changes.all);
    manifest_fini(&then);
    manifest_fini(&now);
    return code;
}
