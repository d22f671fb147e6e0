/* SPDX-License-Identifier: Apache-2.0 */
/* check_json.c – describes the outcome of a check. */
#include "serving/check/check.h"

#include <math.h>

#include "base/json_reader.h"

const struct metrics *check_own_metrics(const struct check *check)
{
    return check->all_rows.measured_rows > 0 ? &check->all_rows.versions[0].metrics
                                             : check->own.metrics;
}

char *check_task_reason(const struct check *check)
{
    if (check->report.task_reason != NULL) {
        return mem_strdup(check->report.task_reason);
    }
    if (check->task_metric < METRIC_NR) {
        return mem_printf("--require names %s", metric_name(check->task_metric));
    }
    if (check->config.options->measure.task != TASK_ANY) {
        return mem_strdup("--task");
    }
    return mem_strdup(check->measure.pos_label != NULL ? "--pos-label" : "--classes");
}

char *check_alias_text(const struct check *check)
{
    const struct side *own = &check->own;
    if (check->alias == NULL) {
        return NULL;
    }
    if (check->moved || (check->passed && check->holder == own->ref.version)) {
        return mem_printf("%s is %s %s@%s", own->name, check->moved ? "now" : "already",
                          own->ref.name, check->alias);
    }
    const char *rejected_by = json_str(check->request, "closed_by");
    if (rejected_by != NULL) {
        bool is_own = json_int(check->request, "version") == own->ref.version;
        return mem_printf(
            "%s has rejected %s%s for %s; to ask again, run `winnow models "
            "request %s @%s`",
            rejected_by, is_own ? "" : "a version with the same files or step key as ",
            own->name, check->alias, own->name, check->alias);
    }
    if (check->request != NULL) {
        return mem_printf("%s awaits approval for %s: see `winnow models requests`",
                          own->name, check->alias);
    }
    return mem_printf("%s@%s was not moved", own->ref.name, check->alias);
}

static json_t *metrics_object(const struct metrics *metrics)
{
    json_t *object = json_object();
    for (enum metric i = 0; i < METRIC_NR; i++) {
        if (!isnan(metrics->values[i])) {
            json_put_f64(object, metric_name(i), metrics->values[i]);
        }
    }
    return object;
}

static json_t *side_object(const struct side *side)
{
    json_t *object = json_object();
    json_put_str(object, "name", side->ref.name);
    json_put_i64(object, "version", side->ref.version);
    json_put_optional(object, "run_id", side->run);
    json_put(object, "metrics", metrics_object(side->metrics));
    json_put_str(object, "predictions", side->form);
    json_copy_member(side->summary, "runtime", object, "runtime");
    return object;
}

static json_t *intervals_object(const struct metrics *metrics)
{
    json_t *object = json_object();
    for (enum metric i = 0; i < METRIC_NR; i++) {
        const struct metric_interval *interval = &metrics->intervals[i];
        if (interval->low < interval->high) {
            json_put(object, metric_name(i),
                     json_pack("[ff]", interval->low, interval->high));
        }
    }
    return object;
}

json_t *check_json(const struct check *check)
{
    json_t *object = side_object(&check->own);
    json_t *required = json_array();
    json_put_str(object, "data",
                 check->served.report != NULL ? check->config.data : check->data.path);
    json_put_str(object, "label", check->data.label);
    if (check->baseline == BASELINE_OTHER || check->baseline == BASELINE_ITSELF) {
        json_put(object, "against",
                 side_object(check->baseline == BASELINE_OTHER ? &check->other
                                                               : &check->own));
    }
    for (size_t i = 0; i < check->conditions.len; i++) {
        json_t *row = json_object_with(
            "text", requirement_text(check->conditions.ptr[i].requirement));
        json_put_bool(row, "holds", check->conditions.ptr[i].holds);
        if (check->conditions.ptr[i].is_waived) {
            json_put_bool(row, "waived", true);
        }
        if (check->conditions.ptr[i].is_inconclusive) {
            json_put_bool(row, "inconclusive", true);
        }
        json_push(required, row);
    }
    json_put(object, "required", required);
    if (check->conditions.len > 0) {
        json_put_bool(object, "passed", check->passed);
    }
    if (check->alias != NULL) {
        json_put_str(object, "alias", check->alias);
        json_put_bool(object, "moved", check->moved);
    }
    AUTO_FREE char *reason = check_task_reason(check);
    json_put_str(object, "task", task_name(check->report.task));
    json_put_str(object, "task_reason", reason);
    if (check->report.pos_label != NULL) {
        json_put(object, "pos_label", json_utf8(check->report.pos_label));
    }
    json_put_i64(object, "measured_rows", (int64_t)check->report.measured_rows);
    AUTO_JSON json_t *warnings = json_array();
    (void)json_array_extend(warnings, check->served.labels.warnings);
    (void)json_array_extend(warnings, check->report.warnings);
    if (json_array_size(warnings) > 0) {
        json_put(object, "warnings", json_incref(warnings));
    }
    if (check->served.report != NULL) {
        json_put(object, "served", json_incref(check->served.report));
        json_put(object, "intervals", intervals_object(check->own.metrics));
    }
    if (check->request != NULL) {
        json_put(object, "request", json_incref(check->request));
    }
    if (check->all_rows.measured_rows > 0) {
        json_put(object, "all_rows", metrics_object(check_own_metrics(check)));
    }
    return object;
}
