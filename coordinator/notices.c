/* SPDX-License-Identifier: Apache-2.0 */
/* notices.c – builds the JSON body and the text of each notification.
 *
 * All fields are scalars, because commands receive them as environment variables.
 * `text` and `content` hold the same sentence: Slack and Mattermost display the first,
 * and Discord the second. core/notify/chat.c adapts them for a URL. */
#include "coordinator/notices.h"

#include "base/base.h"
#include "base/json_reader.h"
#include "coordinator/coordinator_internal.h"
#include "coordinator/engine/engine.h"
#include "coordinator/engine/selection.h"
#include "coordinator/hold_tasks.h"
#include "coordinator/notify/notify.h"
#include "store/store.h"

/* Names, a cause and a value. */
#define TEXT_BYTES_MAX ((size_t)2048)

static void on_delivery_error(void *ctx, const char *target, const char *words)
{
    const struct coordinator *c = ctx;
    AUTO_FREE char *fields = notice_failure_fields(target, words);
    COORDINATOR_LOG(c, LOG_LEVEL_WARN, "not_notified", "%s", fields);
}

void notices_open(struct coordinator *c)
{
    struct notifier_config config = {
        .loop = c->loop, .home = c->home, .on_error = on_delivery_error, .ctx = c
    };
    c->notifier = notifier_create(&config);
}

/* "acc 0.93 (trial 17)" */
static void print_best(const struct sweep_spec *spec,
                       double value,
                       uint32_t trial,
                       struct strbuf *out)
{
    strbuf_addf(out, "%s %.6g (trial %u)", spec->objective.metric, value, trial);
}

static void print_text(const struct fx_notify *fx,
                       const struct sweep_summary *summary,
                       const struct sweep_spec *spec,
                       struct strbuf *out)
{
    strbuf_adds(out, summary->name);
    if (fx->event == NOTIFY_BEST) {
        strbuf_adds(out, ": new best ");
        print_best(spec, summary->best_value, summary->best_trial, out);
        return;
    }
    if (fx->event == NOTIFY_ASIDE) {
        strbuf_addf(out, ": agent '%s' is quarantined", fx->agent);
    } else {
        strbuf_addf(out, " %s", notify_event_name(fx->event));
    }
    if (fx->cause != NULL) {
        strbuf_addf(out, ": %s", fx->cause);
    }
    if (summary->has_best && fx->event != NOTIFY_ASIDE) {
        strbuf_adds(out, "; best ");
        print_best(spec, summary->best_value, summary->best_trial, out);
    }
}

/* The fields that every notification has. */
static json_t *body_of(enum notify_event event,
                       const struct sweep_summary *summary,
                       const struct sweep_spec *spec,
                       const char *text)
{
    json_t *body = json_object_with("event", notify_event_name(event));
    json_put_str(body, "text", text);
    json_put_str(body, "content", text);
    json_put_str(body, "sweep", summary->name);
    json_put_str(body, "sweep_id", summary->run_id.hex);
    json_put_str(body, "state", sweep_state_name(summary->state));
    json_put_i64(body, "finished", summary->counts[TRIAL_FINISHED]);
    json_put_i64(body, "failed", summary->counts[TRIAL_FAILED]);
    json_put_str(body, "metric", spec->objective.metric);
    if (summary->has_best) {
        json_put_f64(body, "best", summary->best_value);
        json_put_i64(body, "best_trial", summary->best_trial);
    }
    return body;
}

static void tell(struct coordinator *c,
                 const struct sweep_summary *summary,
                 enum notify_event event,
                 const json_t *body)
{
    AUTO_FREE char *line = json_dump_line(body);
    const struct sweep_spec *spec = engine_spec(c->engine, summary->sweep);
    for (uint32_t i = 0; i < spec->notify_len; i++) {
        if ((spec->notify[i].on >> event & 1u) != 0) {
            json_t *notice = json_object_with("body", line);
            json_put_i64(notice, "sweep", summary->sweep);
            json_put_i64(notice, "rule", i);
            json_put_i64(notice, "event", event);
            json_put_optional(notice, "command", spec->notify[i].command);
            json_put_optional(notice, "url", spec->notify[i].url);
            hold_tasks_notify(c, summary->holder, notice);
        }
    }
}

void notices_send(struct coordinator *c, const struct fx_notify *fx)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
    const struct sweep_spec *spec = engine_spec(c->engine, fx->sweep);
    /* Only a best trial is news of the cell rather than of its matrix. */
    AUTO_SWEEP_SELECTION struct sweep_selection selection = engine_select(
        c->engine, fx->sweep, fx->event == NOTIFY_BEST ? spec->name : NULL);
    struct sweep_summary summary = selection.summary;
    /* A better trial may have finished during the commit. Each trial of a Pareto front
     * is announced by itself. */
    if (fx->event == NOTIFY_BEST && (spec->more_len > 0 || !summary.has_best)) {
        summary.has_best = true;
        summary.best_value = fx->value;
        summary.best_trial = fx->trial;
    }
    print_text(fx, &summary, spec, &text);
    AUTO_JSON json_t *body = body_of(fx->event, &summary, spec, strbuf_cstr(&text));
    json_put_optional(body, "cause", fx->cause);
    json_put_optional(body, "agent", fx->agent);
    sweep_selection_put_cells(&selection, body);
    tell(c, &summary, fx->event, body);
}

/* ---- models ---- */

/* What became of the version; NULL: nothing that people wait for. */
static char *print_change(const struct track_op *op)
{
    enum endpoint_id id = op->endpoint;
    if (id == EP_REQUEST_APPROVE && json_flag(op->request, "assigned")) {
        id = json_str(op->request, "alias") != NULL ? EP_ALIAS_SET : EP_VERSION_STAGE;
    }
    switch ((int)id) {
    case EP_VERSION_CREATE:
        return mem_strdup("registered");
    case EP_VERSION_DELETE:
        return mem_strdup("deleted");
    case EP_VERSION_STAGE:
        return mem_printf("moved to %s", json_text(op->request, "stage"));
    case EP_ALIAS_SET:
        return mem_printf("is now '%s'", json_text(op->request, "alias"));
    default:
        return NULL;
    }
}

static void tell_model(struct coordinator *c, const struct track_op *op)
{
    uint32_t sweep = 0;
    AUTO_FREE char *change = print_change(op);
    if (change == NULL || !engine_find_run(c->engine, op->model_run.hex, &sweep)) {
        return;
    }
    const struct sweep_spec *spec = engine_spec(c->engine, sweep);
    const char *model = json_text(op->request, "name");
    struct sweep_summary summary;
    engine_summary(c->engine, sweep, &summary);
    AUTO_FREE char *text = mem_printf("%s: model %s version %lld %s", summary.name,
                                      model, (long long)op->model_version, change);
    AUTO_JSON json_t *body = body_of(NOTIFY_MODEL, &summary, spec, text);
    json_put_str(body, "model", model);
    json_put_i64(body, "version", op->model_version);
    json_put_str(body, "change", change);
    json_put_str(body, "run_id", op->model_run.hex);
    tell(c, &summary, NOTIFY_MODEL, body);
}

void notices_send_models(struct coordinator *c)
{
    for (size_t i = 0; i < c->tracking.flight.len; i++) {
        const struct track_op *op = c->tracking.flight.ptr[i].op;
        if (op->code == ERR_OK && op->model_run.hex[0] != '\0') {
            tell_model(c, op);
        }
    }
}

/* ---- explaining ---- */

void notices_explain(const struct coordinator *c, const char *sweep, json_t *answer)
{
    uint32_t key = 0;
    if (engine_find_sweep(c->engine, sweep, &key, NULL) == ERR_OK) {
        json_t *troubles = notifier_troubles(c->notifier, key);
        if (troubles != NULL) {
            json_put(answer, "notify", troubles);
        }
    }
}
