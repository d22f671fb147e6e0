/* SPDX-License-Identifier: Apache-2.0 */
/* posted.c – see posted.h.
 *
 *     request ─▶ store, without its metrics ─▶ engine ─▶ agent ─▶ report, on disk ─▶
 * answer └─ the trial has ended: store ─▶ answer
 *
 * Owns the metrics on their way. Does not know what a metric means. */
#include "coordinator/requests/posted.h"

#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "coordinator/coordinator_internal.h"
#include "coordinator/engine/engine.h"
#include "core/tracking/metric_batch.h"
#include "store/store.h"

struct posting {
    struct coordinator *c;
    struct tracked tracked;       /* who asked, and the request */
    struct metric_batch *metrics; /* taken out of it */
};

static void posting_end(struct posting *posting, enum err_code code, const char *text)
{
    struct tracked *tracked = &posting->tracked;
    mem_free(tracked->op->text);
    tracked->op->code = code;
    tracked->op->text = mem_strdup(text);
    tracked->done(tracked->ctx, tracked->id, tracked->op);
    metric_batch_destroy(posting->metrics);
    mem_free(posting);
}

/* The rest of the request is on disk. */
static void on_written(void *ctx, uint64_t, struct track_op *op)
{
    struct posting *posting = ctx;
    if (op->code != ERR_OK) {
        AUTO_FREE char *text = mem_take(&op->text);
        posting_end(posting, op->code, text);
        return;
    }
    inbox_add(&posting->c->inbox,
              (struct item){ .kind = ITEM_POSTING, .as.posting = posting });
    coordinator_wake(posting->c);
}

/* It may log metrics of a trial that runs. */
static bool is_of_trial(const struct coordinator *c, const struct track_op *op)
{
    const char *id = json_str(op->request, "run_id");
    struct run_id run;
    if ((op->endpoint != EP_RUN_LOG_METRIC && op->endpoint != EP_RUN_LOG_BATCH)
        || id == NULL || !run_id_is_valid(id)) {
        return false;
    }
    memcpy(run.hex, id, sizeof run.hex);
    return engine_runs_trial(c->engine, &run);
}

bool posted_take(struct coordinator *c, struct tracked tracked)
{
    struct track_op *op = tracked.op;
    if (!is_of_trial(c, op) || track_op_metrics(op)->points.len == 0) {
        return false;
    }
    struct posting *posting = mem_alloc(sizeof *posting);
    *posting = (struct posting){ .c = c,
                                 .tracked = tracked,
                                 .metrics = mem_take(&op->metrics) };
    op->metrics = mem_alloc(sizeof *op->metrics); /* none */
    tracking_write(c, (struct tracked){ .op = op, .done = on_written, .ctx = posting });
    return true;
}

static void on_answer(void *ctx, enum err_code code, const char *text)
{
    struct posting *posting = ctx;
    if (code != ERR_NOTFOUND) {
        posting_end(posting, code, text);
        return;
    }
    struct track_op *op = posting->tracked.op;
    metric_batch_destroy(op->metrics);
    op->metrics = posting->metrics;
    tracking_write(posting->c, posting->tracked);
    mem_free(posting);
}

void posting_run(struct coordinator *c, struct posting *posting)
{
    const struct metric_batch *metrics = posting->metrics;
    size_t len = metrics->points.len;
    AUTO_FREE uint32_t *name = mem_alloc_array(len, sizeof *name);
    AUTO_FREE int64_t *step = mem_alloc_array(len, sizeof *step);
    AUTO_FREE int64_t *time_ms = mem_alloc_array(len, sizeof *time_ms);
    AUTO_FREE double *value = mem_alloc_array(len, sizeof *value);
    for (size_t i = 0; i < len; i++) {
        const struct metric_point *point = &metrics->points.ptr[i];
        name[i] = point->name;
        step[i] = point->step;
        time_ms[i] = point->time_ms;
        value[i] = point->value;
    }
    struct pending pending = { .reply = on_answer, .reply_ctx = posting };
    struct event event = coordinator_event(c, EV_POSTED, 0);
    event.token = requests_token(c, &pending);
    event.as.posted.points =
        (struct rec_points){ .len = len,
                             .names = (const char *const *)metrics->names.ptr,
                             .names_len = metrics->names.len,
                             .name = name,
                             .step = step,
                             .time_ms = time_ms,
                             .value = value };
    const json_t *id = json_object_get(posting->tracked.op->request, "run_id");
    memcpy(event.as.posted.run_id.hex, json_string_value(id),
           sizeof event.as.posted.run_id.hex);
    coordinator_step(c, &event);
}

void posting_refuse(struct posting *posting)
{
    posting_end(posting, ERR_CLOSED, "the coordinator is shutting down");
}
