/* SPDX-License-Identifier: Apache-2.0 */
/* stop_warning.c – checks that a trial reported the pruner's metric at more than one
 * step. */
#include "client/reports/live_warnings.h"

#include "base/json_reader.h"
#include "pruners/pruners.h"
#include "pruners/registry.h"

static char *warn_of_missing(const struct sweep_spec *spec, const json_t *metrics)
{
    const char *metric = spec->stop_metric;
    size_t len = json_array_size(metrics);
    const char **AUTO_FREE names = mem_alloc_array(len, sizeof *names);
    for (size_t i = 0; i < len; i++) {
        names[i] = json_text(json_array_get(metrics, i), "key");
    }
    const char *alike = str_nearest(str_from(metric), names, len);
    if (alike == NULL && spec->stop_advisory) {
        return NULL; /* the program need not ask for advice */
    }
    AUTO_FREE char *remedy = alike != NULL ? mem_printf("did you mean '%s'?", alike)
                                           : mem_strdup("print it at every step");
    return mem_printf(
        "no trial can be stopped early: stop.metric '%s' is not reported; %s", metric,
        remedy);
}

char *stop_warning(const struct sweep_spec *spec, const json_t *metrics)
{
    if (!sweep_spec_stops(spec)) {
        return NULL;
    }
    bool is_objective = strcmp(spec->stop_metric, spec->objective.metric) == 0;
    /* Other pruners can judge by one early value of another metric. */
    bool needs_curve = is_objective || spec->stop.rules[0].ops == &pruner_auto;
    for (size_t i = 0; i < json_array_size(metrics); i++) {
        const json_t *metric = json_array_get(metrics, i);
        if (strcmp(json_text(metric, "key"), spec->stop_metric) != 0) {
            continue;
        }
        if (!needs_curve || json_int(metric, "count") > 1) {
            return NULL;
        }
        return mem_printf(
            "no trial can be stopped early: '%s' is reported only once; "
            "print it at every step, or name such a metric in stop.metric",
            spec->stop_metric);
    }
    /* A missing objective has its own error. */
    return is_objective ? NULL : warn_of_missing(spec, metrics);
}
