/* SPDX-License-Identifier: Apache-2.0 */
/* prometheus.c – formats the statistics of all versions for Prometheus, which
 * requires the lines of a metric to be adjacent. docs/reference/serving.md lists the
 * names. */
#include "serving/server/internal.h"

#include "base/json_reader.h"
#include "serving/monitor/monitor.h"
#include "serving/server/server.h"

#define PREFIX "winnow_serve_"

/* One version: appends its lines of one metric. */
typedef void (*lines_fn)(const char *name,
                         const struct served_version *served,
                         const struct model_stats *stats,
                         struct strbuf *out);

/* A value of a label; directories may have any name. */
static void add_label(const char *text, struct strbuf *out)
{
    for (; *text != '\0'; text++) {
        if (*text == '\n') {
            strbuf_adds(out, "\\n");
            continue;
        }
        if (*text == '"' || *text == '\\') {
            strbuf_addc(out, '\\');
        }
        strbuf_addc(out, *text);
    }
}

/* more: further labels with a comma in front. */
static void add_line(const char *name,
                     const char *end,
                     const struct served_version *served,
                     const char *more,
                     double value,
                     struct strbuf *out)
{
    strbuf_addf(out, PREFIX "%s%s{model=\"", name, end);
    add_label(served->label, out);
    strbuf_addf(out, "\"%s} %.17g\n", more, value);
}

static void add_used(const char *name,
                     const struct served_version *served,
                     const struct model_stats *,
                     struct strbuf *out)
{
    add_line(name, "", served, "", served->state == SERVED_ACTIVE ? 1 : 0, out);
}

static bool cannot_start(const struct served_version *served)
{
    return served->is_wanted && served->error != NULL;
}

static void add_error(const char *name,
                      const struct served_version *served,
                      const struct model_stats *stats,
                      struct strbuf *out)
{
    bool has_trouble =
        served->state == SERVED_ACTIVE ? stats->workers == 0 : cannot_start(served);
    add_line(name, "", served, "", has_trouble ? 1 : 0, out);
}

static void add_workers(const char *name,
                        const struct served_version *served,
                        const struct model_stats *stats,
                        struct strbuf *out)
{
    add_line(name, "", served, ",state=\"ready\"", (double)stats->workers, out);
    add_line(name, "", served, ",state=\"loading\"", (double)stats->loading, out);
}

static void add_requests(const char *name,
                         const struct served_version *served,
                         const struct model_stats *stats,
                         struct strbuf *out)
{
    add_line(name, "", served, "", (double)(stats->completed + stats_errors(stats)),
             out);
}

static void add_errors(const char *name,
                       const struct served_version *served,
                       const struct model_stats *stats,
                       struct strbuf *out)
{
    for (size_t i = 0; i < STATS_ERROR_NR; i++) {
        AUTO_FREE char *label =
            mem_printf(",reason=\"%s\"", stats_error_name((enum stats_error)i));
        add_line(name, "", served, label, (double)stats->errors[i], out);
    }
}

static void add_rows(const char *name,
                     const struct served_version *served,
                     const struct model_stats *stats,
                     struct strbuf *out)
{
    add_line(name, "", served, "", (double)stats->rows, out);
}

static void add_batches(const char *name,
                        const struct served_version *served,
                        const struct model_stats *stats,
                        struct strbuf *out)
{
    add_line(name, "", served, "", (double)stats->batches, out);
}

static void add_latency(const char *name,
                        const struct served_version *served,
                        const struct model_stats *stats,
                        struct strbuf *out)
{
    static const int64_t bounds_ms[] = STATS_BUCKETS;
    uint64_t sum = 0;
    for (size_t i = 0; i <= STATS_BUCKETS_LEN; i++) {
        AUTO_FREE char *label =
            i < STATS_BUCKETS_LEN ? mem_printf(",le=\"%g\"", (double)bounds_ms[i] / 1e3)
                                  : mem_strdup(",le=\"+Inf\"");
        sum += stats->latency[i];
        add_line(name, "_bucket", served, label, (double)sum, out);
    }
    add_line(name, "_sum", served, "", (double)stats->latency_us / 1e6, out);
    add_line(name, "_count", served, "", (double)sum, out);
}

static const struct {
    const char *name;
    const char *type;
    const char *help;
    lines_fn add;
} metrics[] = {
    { "in_use", "gauge", "1 for the version that is serving requests", add_used },
    { "trouble", "gauge", "1 while the version cannot start or has no ready worker",
      add_error },
    { "workers", "gauge", "connected workers", add_workers },
    { "requests_total", "counter", "requests, including failed ones", add_requests },
    { "errors_total", "counter", "failed requests", add_errors },
    { "rows_total", "counter", "rows predicted", add_rows },
    { "batches_total", "counter", "batches of requests sent to workers", add_batches },
    { "latency_seconds", "histogram", "latency of successful requests", add_latency },
};

/* A version can be started twice, but Prometheus rejects duplicate series. The active
 * one counts, else the latest. */
static bool is_duplicate(const struct version_manager *manager, size_t at)
{
    const struct served_version *served = version_manager_at(manager, at);
    const struct served_version *other = NULL;
    for (size_t i = 0; (other = version_manager_at(manager, i)) != NULL; i++) {
        if (served->state != SERVED_ACTIVE && (i > at || other->state == SERVED_ACTIVE)
            && str_eq_c(str_from(other->label), served->label)) {
            return true;
        }
    }
    return false;
}

/* The version's latest start if that has failed, even if its series is left out. */
static const struct served_version *
troubled_start(const struct version_manager *manager, size_t at)
{
    const struct served_version *served = version_manager_at(manager, at);
    const struct served_version *latest = served;
    const struct served_version *other = NULL;
    while ((other = version_manager_at(manager, ++at)) != NULL) {
        latest = str_eq_c(str_from(other->label), served->label) ? other : latest;
    }
    return cannot_start(latest) ? latest : served;
}

void prometheus_add_sampling(const struct recorder *recorder, struct strbuf *out)
{
    static const char *const counters[][2] = {
        { "monitored_rows_total", "Predicted rows that were offered to the sample." },
        { "monitoring_skipped_rows_total", "Rows without a matching prediction." },
        { "monitoring_failed_saves_total", "Failed attempts to save a window." },
        { "monitoring_lost_windows_total",
          "Windows that were dropped with unsaved rows." },
    };
    for (size_t i = 0; i < ARRAY_LEN(counters); i++) {
        const char *name = counters[i][0];
        const struct recorder_version *v = NULL;
        strbuf_addf(out, "# HELP " PREFIX "%s %s\n# TYPE " PREFIX "%s counter\n", name,
                    counters[i][1], name);
        for (size_t at = 0; (v = recorder_version_at(recorder, at)) != NULL; at++) {
            const uint64_t values[] = { v->seen, v->skipped, v->failed_saves,
                                        v->lost_windows };
            strbuf_addf(out, PREFIX "%s{model=\"", name);
            add_label(v->model, out);
            strbuf_addf(out, "/%lld\"} %llu\n", (long long)v->version,
                        (unsigned long long)values[i]);
        }
    }
}

/* Per window, those with the largest gaps. */
#define DRIFT_COLUMNS_MAX 100u

static void add_drift_columns(const char *name,
                              const char *key,
                              const struct served_version *served,
                              const json_t *result,
                              const char *window,
                              struct strbuf *out)
{
    const json_t *columns = json_object_get(json_object_get(result, window), "columns");
    for (size_t i = 0; i < json_array_size(columns) && i < DRIFT_COLUMNS_MAX; i++) {
        const json_t *column = json_array_get(columns, i);
        AUTO_STRBUF struct strbuf labels = STRBUF_INIT(out->max);
        strbuf_addf(&labels, ",window=\"%s\",column=\"", window);
        add_label(json_text(column, "name"), &labels);
        strbuf_addc(&labels, '"');
        if (json_is_number(json_object_get(column, key))) {
            add_line(name, "", served, strbuf_cstr(&labels), json_num(column, key),
                     out);
        }
    }
}

/* result: as in serving/monitor/alerts.c. */
static void
add_drift(const struct served_version *served, const json_t *result, struct strbuf *out)
{
    static const struct {
        const char *name, *key, *help;
    } gauges[] = {
        { "drift_alerting", NULL,
          "columns that raised an alert and have not recovered" },
        { "drift_gap", "gap", "distance from the reference distribution" },
        { "drift_limit", "limit", "gap above which the column drifts" },
        { "drift_missing_ratio", "missing", "share of missing values" },
        { "drift_unseen_ratio", "unseen",
          "share of categories that the reference lacks" },
        { "drift_out_of_range_ratio", "out_of_range",
          "share outside the reference's range" },
    };
    for (size_t i = 0; i < ARRAY_LEN(gauges); i++) {
        const char *name = gauges[i].name;
        strbuf_addf(out, "# HELP " PREFIX "%s %s\n# TYPE " PREFIX "%s gauge\n", name,
                    gauges[i].help, name);
        if (gauges[i].key == NULL) {
            add_line(name, "", served, "", json_num(result, "alerting"), out);
        } else {
            add_drift_columns(name, gauges[i].key, served, result, "open", out);
            add_drift_columns(name, gauges[i].key, served, result, "last", out);
        }
    }
}

void prometheus_add_drift(const struct served_version *served,
                          const struct recorder *recorder,
                          struct strbuf *out)
{
    const struct recorder_version *v = NULL;
    for (size_t at = 0; (v = recorder_version_at(recorder, at)) != NULL; at++) {
        if (served != NULL && v->version == served->folder.version
            && v->result != NULL) {
            add_drift(served, v->result, out);
        }
    }
}

void prometheus_add(const struct version_manager *manager,
                    const struct dispatcher *dispatcher,
                    struct strbuf *out)
{
    for (size_t i = 0; i < ARRAY_LEN(metrics); i++) {
        const struct served_version *served = NULL;
        strbuf_addf(out, "# HELP " PREFIX "%s %s\n# TYPE " PREFIX "%s %s\n",
                    metrics[i].name, metrics[i].help, metrics[i].name, metrics[i].type);
        for (size_t at = 0; (served = version_manager_at(manager, at)) != NULL; at++) {
            struct model_stats stats = {};
            if (!is_duplicate(manager, at)
                && dispatcher_stats(dispatcher, served->model, &stats)) {
                metrics[i].add(metrics[i].name,
                               metrics[i].add == add_error ? troubled_start(manager, at)
                                                           : served,
                               &stats, out);
            }
        }
    }
}
