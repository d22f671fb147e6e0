/* SPDX-License-Identifier: Apache-2.0 */
/* reported_values.c – parses and validates the values in `tell` and `report` requests.
 */
#include "coordinator/study/internal.h"

#include <math.h>

#include "metrics/metric_line.h"

static bool read_number(const json_t *value, double *out)
{
    const char *text = json_string_value(value);
    *out = json_is_number(value) ? json_number_value(value) : (double)NAN;
    return text != NULL ? num_parse_f64_ext(str_trim(str_from(text)), out) == ERR_OK
                        : json_is_number(value) || json_is_null(value);
}

enum err_code reported_value(const json_t *request, double *value_out, struct err *err)
{
    const json_t *value = json_object_get(request, "value");
    const char *text = json_string_value(value);
    if (read_number(value, value_out)) {
        return ERR_OK;
    }
    return text == NULL
               ? json_get_f64(request, "value", "", value_out, err)
               : err_set(err, ERR_INVALID,
                         "value: expected a number such as 0.5, got \"%s\"", text);
}

uint64_t reported_bits(const struct sweep_spec *spec, const char *metric)
{
    uint64_t bits = 0;
    for (size_t i = 1; i < results_len(spec); i++) {
        bool same = strcmp(results_at(spec, i)->metric, metric) == 0;
        bits |= same ? (uint64_t)1 << i : 0;
    }
    return bits;
}

enum err_code reported_values_read(const struct sweep_spec *spec,
                                   const json_t *request,
                                   struct reported_values *out,
                                   struct err *err)
{
    const json_t *values = json_object_get(request, "values");
    const char *name = NULL;
    json_t *value = NULL;
    *out = (struct reported_values){ .len = 0 };
    if (values != NULL && !json_is_object(values)) {
        return err_set(err, ERR_INVALID,
                       "values: expected an object such as {\"%s\": 0.5}",
                       spec->objective.metric);
    }
    /* It is not changed. NOLINTNEXTLINE(performance-no-int-to-ptr) */
    json_object_foreach((json_t *)(uintptr_t)values, name, value)
    {
        uint64_t bits = reported_bits(spec, name);
        double number = 0;
        if (json_is_null(value) || !read_number(value, &number)) {
            return err_set(err, ERR_INVALID, "values: '%s' must be a number", name);
        }
        if (strcmp(name, spec->objective.metric) == 0) {
            out->has_first = true;
            out->first = number;
        } else if (bits == 0) {
            return err_set(err, ERR_INVALID,
                           "values: '%s' is neither an objective nor a constraint",
                           name);
        } else {
            out->points[out->len++] =
                (struct agent_point){ .name = name, .value = number };
        }
        out->told |= bits;
    }
    return ERR_OK;
}

static void
add_point(struct reported_metrics *report, struct agent_point point, const char *last)
{
    size_t at = report->len++;
    if (at > 0 && last != NULL && strcmp(report->points[at - 1].name, last) == 0) {
        report->points[at] = report->points[at - 1];
        at--;
    }
    report->points[at] = point;
}

enum err_code reported_metrics_read(const struct sweep_spec *spec,
                                    const json_t *request,
                                    struct reported_metrics *out,
                                    struct err *err)
{
    const json_t *step = json_object_get(request, "step");
    struct agent_point single = { .name = spec->objective.metric };
    struct reported_values values;
    *out = (struct reported_metrics){ .has_step = step != NULL && !json_is_null(step) };
    if (reported_values_read(spec, request, &values, err) != ERR_OK) {
        return err->code;
    }
    bool has_single = json_object_get(request, "value") != NULL
                      || json_object_get(request, "metric") != NULL
                      || (values.len == 0 && !values.has_first);
    if (json_opt_str(request, "metric", "", &single.name, err) != ERR_OK
        || (has_single && reported_value(request, &single.value, err) != ERR_OK)
        || json_opt_i64(request, "step", "", &out->step, err) != ERR_OK) {
        return err->code;
    }
    if (out->step < 0) {
        return err_set(err, ERR_INVALID, "step: expected a non-negative integer");
    }
    if (!metric_name_is_valid(str_from(single.name))) {
        return err_set(err, ERR_INVALID, "metric: not a valid metric name");
    }
    if (has_single
        && json_object_get(json_object_get(request, "values"), single.name) != NULL) {
        return err_set(err, ERR_INVALID,
                       "'%s' is in both value and values: send it once", single.name);
    }
    for (size_t i = 0; i < values.len; i++) {
        add_point(out, values.points[i], spec->stop_metric);
    }
    if (values.has_first) {
        add_point(out,
                  (struct agent_point){ .name = spec->objective.metric,
                                        .value = values.first },
                  spec->stop_metric);
    }
    if (has_single) {
        add_point(out, single, spec->stop_metric);
    }
    return ERR_OK;
}

void reported_print_pareto(const struct engine *engine,
                           uint32_t sweep,
                           struct strbuf *out)
{
    size_t len = engine_pareto(engine, sweep, NULL, 0);
    AUTO_FREE uint32_t *numbers = mem_alloc_array(len, sizeof *numbers);
    if (engine_spec(engine, sweep)->more_len == 0) {
        return;
    }
    (void)engine_pareto(engine, sweep, numbers, len);
    strbuf_adds(out, ",\"front\":[");
    for (size_t i = 0; i < len; i++) {
        strbuf_addf(out, "%s%u", i > 0 ? "," : "", (unsigned)numbers[i]);
    }
    strbuf_addc(out, ']');
}

enum err_code
reported_check_complete(const struct sweep_spec *spec, uint64_t told, struct err *err)
{
    for (size_t i = 1; i < results_len(spec); i++) {
        const char *metric = results_at(spec, i)->metric;
        bool is_first = strcmp(metric, spec->objective.metric) == 0;
        if ((told >> i & 1u) == 0 && !is_first) {
            return err_set(
                err, ERR_INVALID,
                "tell also requires '%s': {\"values\": {\"%s\": …, \"%s\": …}}", metric,
                spec->objective.metric, metric);
        }
    }
    return ERR_OK;
}
