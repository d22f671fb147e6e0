/* SPDX-License-Identifier: Apache-2.0 */
/* note.c – logs statistics as an MLflow batch. docs/guides/serving.md and
 * web/src/models/served.tsx depend on the names of these metrics and tags. */
#include "serving/server/note.h"

#include "base/json.h"
#include "base/mem.h"
#include "base/sys/clock.h"
#include "serving/server/keeper.h"

#define TAG "winnow.serve."

static const char *state_text(enum kept_state state)
{
    switch (state) {
    case KEPT_OPENED:
    case KEPT_STARTING:
        return "starting";
    case KEPT_USED:
        return "answering";
    case KEPT_LEFT:
    case KEPT_OVER:
        return "over";
    case KEPT_STATE_NR:
        break;
    }
    UNREACHABLE();
}

void note_take(struct note *note, const struct front *front, const struct kept *kept)
{
    *note = (struct note){ .state = state_text(kept->state),
                           .trouble = mem_strdup(kept->trouble) };
    if (!front_figures(front, kept->model, &note->figures)) {
        note->figures = (struct front_figures){ 0 };
    }
}

static void push_tag(json_t *tags, const char *key, const char *value)
{
    json_t *tag = json_object();
    json_put_str(tag, "key", key);
    json_put_str(tag, "value", value);
    json_push(tags, tag);
}

static json_t *metrics_of(const struct front_figures *figures)
{
    const struct {
        const char *name;
        double value;
    } all[] = {
        { "requests", (double)(figures->answered + figures_errors(figures)) },
        { "errors", (double)figures_errors(figures) },
        { "rejected", (double)figures->errors[FIGURES_REJECTED] },
        { "rows", (double)figures->rows },
        { "latency_ms", figures_mean_ms(figures) },
    };
    json_t *metrics = json_array();
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        json_t *metric = json_object();
        json_put_str(metric, "key", all[i].name);
        json_put_f64(metric, "value", all[i].value);
        json_put_i64(metric, "timestamp", clock_wall().ms);
        json_put_i64(metric, "step", 0);
        json_push(metrics, metric);
    }
    return metrics;
}

/* The latest rejections, newest first, a line each. */
static char *reasons_of(const struct front_figures *figures)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TAG_VALUE_CHARS_MAX);
    for (uint64_t i = 0; i < figures->reasons_len && i < FIGURES_REASONS_MAX; i++) {
        uint64_t at = (figures->reasons_len - 1 - i) % FIGURES_REASONS_MAX;
        strbuf_addf(&text, "%s%s", i > 0 ? "\n" : "", figures->reasons[at].text);
    }
    return strbuf_take(&text);
}

void note_write(struct note *note, const struct where *where, const char *sweep)
{
    AUTO_JSON json_t *request = json_object();
    AUTO_JSON json_t *answer = NULL;
    AUTO_FREE char *reasons = reasons_of(&note->figures);
    AUTO_FREE char *trouble = mem_take(&note->trouble);
    json_t *tags = json_array();
    push_tag(tags, TAG "state", note->state);
    push_tag(tags, TAG "trouble", trouble != NULL ? trouble : "");
    push_tag(tags, TAG "rejected", reasons != NULL ? reasons : "");
    json_put_str(request, "run_id", sweep);
    json_put(request, "metrics", metrics_of(&note->figures));
    json_put(request, "tags", tags);
    IGNORE_ERR(where_track(where, EP_RUN_LOG_BATCH, request, &answer, NULL),
               "the next one is written in seconds");
}
