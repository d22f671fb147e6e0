/* SPDX-License-Identifier: Apache-2.0 */
/* run_report.c – logs statistics as an MLflow batch. docs/reference/serving.md and
 * web/src/models/served.tsx depend on the names of these metrics and tags. */
#include "serving/server/internal.h"

#include "base/json.h"
#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "serving/server/server.h"

#define TAG "winnow.serve."

static const char *state_text(enum served_state state)
{
    switch (state) {
    case SERVED_OPENED:
    case SERVED_STARTING:
        return "starting";
    case SERVED_ACTIVE:
        return "answering";
    case SERVED_RETIRED:
    case SERVED_OVER:
        return "over";
    case SERVED_STATE_NR:
        break;
    }
    UNREACHABLE();
}

void run_report_take(struct run_report *report,
                     const struct dispatcher *dispatcher,
                     const struct served_version *served)
{
    *report = (struct run_report){ .state = state_text(served->state),
                                   .error = mem_strdup(served->error) };
    if (!dispatcher_stats(dispatcher, served->model, &report->stats)) {
        report->stats = (struct model_stats){};
    }
}

static void push_tag(json_t *tags, const char *key, const char *value)
{
    json_t *tag = json_object_with("key", key);
    json_put_str(tag, "value", value);
    json_push(tags, tag);
}

static json_t *metrics_of(const struct model_stats *stats)
{
    const struct {
        const char *name;
        double value;
    } all[] = {
        { "requests", (double)(stats->completed + stats_errors(stats)) },
        { "errors", (double)stats_errors(stats) },
        { "rejected", (double)stats->errors[STATS_REJECTED] },
        { "rows", (double)stats->rows },
        { "latency_ms", stats_mean_ms(stats) },
    };
    json_t *metrics = json_array();
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        json_t *metric = json_object_with("key", all[i].name);
        json_put_f64(metric, "value", all[i].value);
        json_put_i64(metric, "timestamp", clock_wall().ms);
        json_put_i64(metric, "step", 0);
        json_push(metrics, metric);
    }
    return metrics;
}

/* The latest rejections, newest first, a line each. */
static char *reasons_of(const struct model_stats *stats)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TAG_VALUE_CHARS_MAX);
    for (uint64_t i = 0; i < stats->reasons_len && i < STATS_REASONS_MAX; i++) {
        uint64_t at = (stats->reasons_len - 1 - i) % STATS_REASONS_MAX;
        strbuf_addf(&text, "%s%s", i > 0 ? "\n" : "", stats->reasons[at].text);
    }
    return strbuf_take(&text);
}

void run_report_write(struct run_report *report,
                      const struct where *where,
                      const char *sweep)
{
    AUTO_JSON json_t *request = json_object();
    AUTO_JSON json_t *response = NULL;
    AUTO_FREE char *reasons = reasons_of(&report->stats);
    AUTO_FREE char *error = mem_take(&report->error);
    json_t *tags = json_array();
    push_tag(tags, TAG "state", report->state);
    push_tag(tags, TAG "trouble", error != NULL ? error : "");
    push_tag(tags, TAG "rejected", reasons != NULL ? reasons : "");
    json_put_str(request, "run_id", sweep);
    json_put(request, "metrics", metrics_of(&report->stats));
    json_put(request, "tags", tags);
    /* Writing to the store directly would lock out a coordinator that is starting. */
    if (where_request(where, "ping", NULL, NULL, NULL) == ERR_OK) {
        IGNORE_ERR(where_track(where, EP_RUN_LOG_BATCH, request, &response, NULL),
                   "the next one is written in seconds");
    }
}
