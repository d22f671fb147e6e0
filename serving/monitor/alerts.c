/* SPDX-License-Identifier: Apache-2.0 */
/* alerts.c – applies the alert rule once to each ended window.
 *
 * The rule's state is a parameter of the window's run. Parameters can be written only
 * once, so the first server decides for all, and a restart continues from there. In the
 * same way, a parameter for each target decides which server notifies it.
 * A tag holds the alert until it is delivered, for a later process to send again. */
#include "serving/monitor/monitor.h"

#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "coordinator/notify/notify.h"
#include "serving/monitor/internal.h"

#define STATE_PARAM "drift.state"
/* How far back to look for the state, and for windows that ended without a server. */
#define WINDOWS_MAX     16u
#define GAP_METRICS_MAX 200u
#define NAMES_SHOWN_MAX 5u

struct alerts {
    const struct where *where;
    json_t *requirements;
    json_t *targets; /* the first has no key, and stands for the log and the registry */
    json_t *sent;    /* the runs and targets that need no more sending */
    json_t *warned;  /* the kinds of the reports' warnings */
    struct notifier_thread *notifier;
    int64_t start_ms;
    int64_t resent_version; /* whose undelivered alerts have been sent again */
    uint64_t id;            /* of this process */
    int64_t warned_version; /* of having no reference */
};

/* One pass over the latest windows of a version. */
struct pass {
    struct alerts *alerts;
    struct look *look;
    json_t *reference;
    struct windows windows;
    size_t undecided;     /* from this index on, no window was listed with a state */
    char *state;          /* after the window `previous` */
    const char *previous; /* a run of `windows`; "": none */
    json_t *result;
};

static void pass_fini(struct pass *pass)
{
    look_close(pass->look);
    json_decref(pass->reference);
    windows_fini(&pass->windows);
    mem_free(pass->state);
    json_decref(pass->result);
}

/* ERR_INVALID also if the parameter has another value already. */
static enum err_code put_pair(const struct alerts *alerts,
                              enum endpoint_id endpoint,
                              const struct window *window,
                              const char *key,
                              const char *value,
                              struct err *err)
{
    AUTO_JSON json_t *request = json_object_with("key", key);
    AUTO_JSON json_t *response = NULL;
    json_put_str(request, "value", value);
    if (endpoint == EP_VERSION_SET_TAG) {
        json_put_str(request, "name", window->model);
        json_put_i64(request, "version", window->version);
    } else {
        json_put_str(request, "run_id", window->run);
    }
    return where_track(alerts->where, endpoint, request, &response, err);
}

/* ---- sending ---- */

/* All fields are scalars, because commands receive them as variables. A field `run_id`
 * would make such a command look like a trial. */
static json_t *
notification_of(const struct window *window, const json_t *report, const json_t *raised)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TAG_VALUE_CHARS_MAX);
    const json_t *worst = json_array_get(raised, 0);
    const size_t len = json_array_size(raised);
    strbuf_addf(&text, "%s/%lld: drift in ", window->model, (long long)window->version);
    for (size_t i = 0; i < len && i < NAMES_SHOWN_MAX; i++) {
        const json_t *column = json_array_get(raised, i);
        const char *failed =
            json_string_value(json_array_get(json_object_get(column, "failed"), 0));
        strbuf_addf(&text, "%s%.*s (gap %.2f%s%.200s)", i > 0 ? ", " : "",
                    STR_ARG(str_head(str_from(json_text(column, "name")), 100)),
                    json_num(column, "gap"), failed != NULL ? ", fails " : "",
                    text_or(failed, ""));
    }
    if (len > NAMES_SHOWN_MAX) {
        strbuf_addf(&text, " and %zu more", len - NAMES_SHOWN_MAX);
    }
    json_t *body = json_object_with("event", "drift");
    json_put_str(body, "text", strbuf_cstr(&text));
    json_put_str(body, "content", strbuf_cstr(&text));
    json_put_str(body, "model", window->model);
    json_put_i64(body, "version", window->version);
    json_put_str(body, "window_run", window->run);
    json_put_i64(body, "window_start", window->start_ms);
    json_copy_member(report, "rows", body, "rows");
    json_put_i64(body, "columns", (int64_t)len);
    json_copy_member(worst, "name", body, "column");
    json_copy_member(worst, "gap", body, "gap");
    json_copy_member(worst, "limit", body, "limit");
    return body;
}

static char *key_of(const char *kind, const json_t *subject)
{
    AUTO_FREE char *line = json_dump_line(subject);
    return mem_printf("drift.%s.%08x", kind, (unsigned)str_hash64(str_from(line)));
}

/* ERR_INVALID: another process sends it. */
static enum err_code claim_sending(const struct alerts *alerts,
                                   const struct window *window,
                                   const char *key,
                                   struct err *err)
{
    AUTO_FREE char *id = mem_printf("%016llx", (unsigned long long)alerts->id);
    return put_pair(alerts, EP_RUN_LOG_PARAMETER, window, key, id, err);
}

static void on_delivered(const void *ctx, json_t *tag)
{
    const struct where *where = ctx;
    AUTO_JSON json_t *response = NULL;
    struct err err = {};
    enum err_code code = where_track(where, EP_RUN_DELETE_TAG, tag, &response, &err);
    if (code != ERR_OK && code != ERR_NOTFOUND) {
        where->warn("a restart may repeat the delivered drift alert: %s", err.msg);
    }
}

static void notify_target(const struct alerts *alerts,
                          const struct window *window,
                          const json_t *target,
                          const json_t *body)
{
    AUTO_FREE char *key = key_of("undelivered", target);
    AUTO_JSON json_t *record =
        json_pack("{sssIso}", "key", key, "time", (json_int_t)clock_wall().ms, "alert",
                  json_deep_copy(body));
    AUTO_FREE char *text = json_dump_line(record);
    struct err err = {};
    if (put_pair(alerts, EP_RUN_SET_TAG, window, key, text, &err) != ERR_OK) {
        alerts->where->warn("cannot keep the drift alert for a restart: %s", err.msg);
    }
    AUTO_JSON json_t *fields = json_deep_copy(body);
    struct notice *notice = mem_alloc(sizeof *notice);
    notice->url = mem_strdup(json_str(target, "url"));
    notice->is_detached = json_str(target, "detached") != NULL;
    if (notice->url == NULL) {
        notice->command =
            mem_strdup(json_str(target, notice->is_detached ? "detached" : "command"));
        /* With these variables, `winnow` in the command uses the same coordinator. */
        json_put_optional(fields, "connect", alerts->where->connect);
        json_put_optional(fields, "key", alerts->where->key);
    }
    notice->body = json_dump_line(fields);
    notice->on_delivered = on_delivered;
    notice->ctx = alerts->where;
    notice->receipt = json_pack("{ssss}", "run_id", window->run, "key", key);
    notifier_thread_add(alerts->notifier, notice);
}

/* The version's tag reaches the audit log, and so the coordinator's webhooks. */
static void
tag_alert(const struct alerts *alerts, const struct window *window, const char *text)
{
    struct err err = {};
    if (put_pair(alerts, EP_RUN_SET_TAG, window, "drift.alert", text, &err) != ERR_OK
        || put_pair(alerts, EP_VERSION_SET_TAG, window, "winnow.drift.alert", text,
                    &err)
               != ERR_OK) {
        alerts->where->warn("cannot record the drift alert as a tag: %s", err.msg);
    }
}

static enum err_code send_alert(struct alerts *alerts,
                                const struct window *window,
                                const json_t *report,
                                const json_t *raised,
                                struct err *err)
{
    AUTO_JSON json_t *body = notification_of(window, report, raised);
    for (size_t i = 0; i < json_array_size(alerts->targets); i++) {
        const json_t *target = json_array_get(alerts->targets, i);
        AUTO_FREE char *key = key_of("sent", target);
        AUTO_FREE char *claim = mem_printf("%s %s", window->run, key);
        if (json_flag(alerts->sent, claim)) {
            continue;
        }
        enum err_code code = claim_sending(alerts, window, key, err);
        if (code != ERR_OK && code != ERR_INVALID) {
            return code;
        }
        json_put_bool(alerts->sent, claim, true);
        if (code == ERR_OK && i == 0) {
            alerts->where->warn("alert: %s", json_text(body, "text"));
            tag_alert(alerts, window, json_text(body, "text"));
        } else if (code == ERR_OK) {
            notify_target(alerts, window, target, body);
        }
    }
    return ERR_OK;
}

/* list: "params" or "tags". NULL: the run was listed without it. */
static const char *
stored_value(const struct window *window, const char *list, const char *key)
{
    const json_t *pairs =
        json_object_get(json_object_get(window->stored, "data"), list);
    for (size_t i = 0; i < json_array_size(pairs); i++) {
        if (strcmp(json_text(json_array_get(pairs, i), "key"), key) == 0) {
            return json_text(json_array_get(pairs, i), "value");
        }
    }
    return NULL;
}

/* An alert that is newer than this process is left to the one that raised it. */
static enum err_code resend(const struct alerts *alerts,
                            const struct window *window,
                            const json_t *target,
                            struct err *err)
{
    AUTO_FREE char *key = key_of("undelivered", target);
    AUTO_JSON json_t *record = NULL;
    const char *text = stored_value(window, "tags", key);
    if (text == NULL || json_parse(text, strlen(text), &record, NULL) != ERR_OK
        || json_int(record, "time") >= alerts->start_ms) {
        return ERR_OK;
    }
    /* Editors can change the tag, and fields become the variables of a command. */
    AUTO_JSON json_t *body = json_object();
    static const char *const fields[] = { "event",        "text",    "content",
                                          "model",        "version", "window_run",
                                          "window_start", "rows",    "columns",
                                          "column",       "gap",     "limit" };
    for (size_t i = 0; i < ARRAY_LEN(fields); i++) {
        json_copy_member(json_object_get(record, "alert"), fields[i], body, fields[i]);
    }
    AUTO_FREE char *claim = key_of("sent", record);
    enum err_code code = claim_sending(alerts, window, claim, err);
    if (code == ERR_OK) {
        notify_target(alerts, window, target, body);
    }
    return code == ERR_INVALID ? ERR_OK : code;
}

static enum err_code
resend_undelivered(const struct pass *pass, const struct window *saved, struct err *err)
{
    struct alerts *alerts = pass->alerts;
    const size_t targets = json_array_size(alerts->targets);
    if (targets == 1 || alerts->resent_version == saved->version) {
        return ERR_OK;
    }
    AUTO_WINDOWS struct windows windows = { .all = {} };
    const struct window_query query = { .model = saved->model,
                                        .version = saved->version,
                                        .newest = WINDOW_RETENTION };
    enum err_code code = window_list(pass->look, &query, &windows, err);
    for (size_t i = 0; i < windows.all.len; i++) {
        for (size_t k = 1; k < targets && code == ERR_OK; k++) {
            code = resend(alerts, &windows.all.ptr[i],
                          json_array_get(alerts->targets, k), err);
        }
    }
    alerts->resent_version = code == ERR_OK ? saved->version : 0;
    return code;
}

/* ---- evaluating ---- */

static void push_metric(json_t *metrics, const char *name, double value)
{
    AUTO_FREE char *key = mem_printf("drift.%s", name);
    if (tracking_key_is_valid(str_from(key))) {
        json_t *metric = json_object_with("key", key);
        json_put_f64(metric, "value", value);
        json_put_i64(metric, "timestamp", clock_wall().ms);
        json_push(metrics, metric);
    }
}

/* raised: NULL for an open window. */
static enum err_code store_report(const struct pass *pass,
                                  const struct window *window,
                                  const json_t *report,
                                  const json_t *raised,
                                  struct err *err)
{
    const json_t *columns = json_object_get(report, "columns");
    const size_t len = json_int(report, "rows") > 0 ? json_array_size(columns) : 0;
    AUTO_FREE char *text = json_dump_line(report);
    AUTO_JSON json_t *request = json_object_with("run_id", window->run);
    AUTO_JSON json_t *response = NULL;
    json_t *metrics = json_array();
    json_put(request, "metrics", metrics);
    push_metric(metrics, "columns", json_num(report, "drifting"));
    if (len > 0) {
        push_metric(metrics, "max_gap", json_num(json_array_get(columns, 0), "gap"));
    }
    if (raised != NULL) {
        push_metric(metrics, "alert", json_array_size(raised) > 0);
        push_metric(metrics, "alerting",
                    (double)alert_rule_count(pass->state, pass->reference));
    }
    for (size_t i = 0; raised != NULL && i < len && i < GAP_METRICS_MAX; i++) {
        const json_t *column = json_array_get(columns, i);
        AUTO_FREE char *name = mem_printf("gap.%s", json_text(column, "name"));
        push_metric(metrics, name, json_num(column, "gap"));
    }
    const struct where *where = pass->alerts->where;
    return window_put_file(where, window->run, REPORT_FILE, str_from(text), err)
                   == ERR_OK
               ? where_track(where, EP_RUN_LOG_BATCH, request, &response, err)
               : err->code;
}

/* NULL: the rule has not been applied to it. */
static const char *state_of(const struct window *window)
{
    return stored_value(window, "params", STATE_PARAM);
}

/* Windows that are decided at the same time, such as files that finish together, follow
 * the same state and would raise the same alert. Of any two, one has listed the other,
 * so only one can claim the alert on all undecided windows that it has listed. */
static enum err_code claim_alert(struct pass *pass, size_t at, struct err *err)
{
    AUTO_FREE char *step = mem_printf("%s %s", pass->previous, pass->state);
    AUTO_FREE char *key =
        mem_printf("drift.claim.%08x", (unsigned)str_hash64(str_from(step)));
    enum err_code code = ERR_OK;
    for (size_t i = pass->undecided; i < pass->windows.all.len && code == ERR_OK; i++) {
        code = put_pair(pass->alerts, EP_RUN_LOG_PARAMETER, &pass->windows.all.ptr[i],
                        key, pass->windows.all.ptr[at].run, err);
    }
    if (code == ERR_INVALID) {
        alert_rule_withdraw(pass->state, pass->state, pass->reference);
    }
    return code == ERR_INVALID ? ERR_OK : code;
}

/* Applies the rule to an ended window that has no state yet. */
static enum err_code
decide(struct pass *pass, size_t at, const json_t *report, struct err *err)
{
    AUTO_FREE char *before = mem_take(&pass->state);
    pass->state = alert_rule_step(before, pass->reference, report);
    /* A window that was saved late may belong to an episode that has alerted. */
    const char *next = NULL;
    for (size_t i = at + 1; i < pass->undecided && next == NULL; i++) {
        next = state_of(&pass->windows.all.ptr[i]);
    }
    alert_rule_withdraw(pass->state, text_or(next, ""), pass->reference);
    AUTO_JSON json_t *raised = alert_rule_raised(pass->state, pass->reference, report);
    return json_array_size(raised) > 0 ? claim_alert(pass, at, err) : ERR_OK;
}

/* Once for each kind of warning, although its numbers change. */
static void warn_of_report(struct alerts *alerts, const json_t *report)
{
    const json_t *warnings = json_object_get(report, "warnings");
    for (size_t i = 0; i < json_array_size(warnings); i++) {
        const char *text = text_or(json_string_value(json_array_get(warnings, i)), "");
        AUTO_FREE char *kind =
            mem_printf("%llx", (unsigned long long)str_hash64(str_head(
                                   str_from(text + strspn(text, "0123456789")), 24)));
        if (!json_flag(alerts->warned, kind)) {
            json_put_bool(alerts->warned, kind, true);
            alerts->where->warn("monitoring: %s", text);
        }
    }
}

/* is_saved: this process has just added rows to it. */
static enum err_code evaluate_window(
    struct pass *pass, size_t at, bool is_saved, bool is_ended, struct err *err)
{
    const struct window *window = &pass->windows.all.ptr[at];
    AUTO_JSON json_t *report = NULL;
    if (report_of_window(pass->look, pass->reference, window, &report, err) != ERR_OK
        || report_require(report, pass->alerts->requirements, err) != ERR_OK) {
        return err->code;
    }
    warn_of_report(pass->alerts, report);
    json_put(pass->result, is_ended ? "last" : "open", json_incref(report));
    if (!is_ended) {
        return store_report(pass, window, report, NULL, err);
    }
    const char *stored = state_of(window);
    if (stored == NULL && decide(pass, at, report, err) != ERR_OK) {
        return err->code;
    }
    pass->previous = window->run;
    /* Another server may be about to add the rows that are missing. */
    bool may_grow = is_saved && window->length_ms > 0
                    && strcmp(json_text(report, "verdict"), "too_few_rows") == 0;
    AUTO_JSON json_t *raised = alert_rule_raised(pass->state, pass->reference, report);
    if (stored == NULL && !may_grow
        && put_pair(pass->alerts, EP_RUN_LOG_PARAMETER, window, STATE_PARAM,
                    pass->state, err)
               != ERR_OK) {
        return err->code;
    }
    if (json_array_size(raised) > 0
        && send_alert(pass->alerts, window, report, raised, err) != ERR_OK) {
        return err->code;
    }
    return stored == NULL || is_saved ? store_report(pass, window, report, raised, err)
                                      : ERR_OK;
}

static enum err_code evaluate_windows(struct pass *pass,
                                      const struct window *saved,
                                      bool is_ended,
                                      struct err *err)
{
    struct windows *windows = &pass->windows;
    const struct window_query query = { .model = saved->model,
                                        .version = saved->version,
                                        .length_ms = &saved->length_ms,
                                        .newest = WINDOWS_MAX };
    windows_fini(windows);
    *windows = (struct windows){ .all = {} };
    pass->state[0] = '\0';
    pass->previous = "";
    pass->undecided = 0;
    enum err_code code = window_list(pass->look, &query, windows, err);
    for (size_t i = 0; i < windows->all.len; i++) {
        pass->undecided =
            state_of(&windows->all.ptr[i]) != NULL ? i + 1 : pass->undecided;
    }
    for (size_t i = 0; code == ERR_OK && i < windows->all.len; i++) {
        const struct window *window = &windows->all.ptr[i];
        if (state_of(window) != NULL) {
            mem_free(pass->state);
            pass->state = mem_strdup(state_of(window));
            pass->previous = window->run;
        }
        bool is_saved = strcmp(window->run, text_or(saved->run, "")) == 0;
        bool is_over = window->start_ms < saved->start_ms + is_ended;
        if (is_saved || (saved->length_ms > 0 && i + 1 >= pass->undecided && is_over)) {
            code = evaluate_window(pass, i, is_saved, !is_saved || is_ended, err);
        }
    }
    return code;
}

/* Leaves the reference NULL if the version has none. */
static enum err_code
pass_open(struct pass *pass, const struct window *window, struct err *err)
{
    struct alerts *alerts = pass->alerts;
    if (look_open(alerts->where, &pass->look, err) != ERR_OK) {
        return err->code;
    }
    enum err_code code = reference_read(pass->look, window->model, window->version,
                                        &pass->reference, err);
    if (code == ERR_NOTFOUND && alerts->warned_version != window->version) {
        alerts->warned_version = window->version;
        alerts->where->warn("drift is not evaluated: %s", err->msg);
    } else if (code == ERR_OK && alerts->warned_version == window->version) {
        alerts->warned_version = 0;
    }
    return code == ERR_NOTFOUND ? ERR_OK : code;
}

static enum err_code on_saved(void *ctx,
                              const struct window *window,
                              bool is_ended,
                              json_t **result_out,
                              struct err *err)
{
    struct pass CLEANUP(pass_fini)
        pass = { .alerts = ctx, .state = mem_strdup(""), .result = json_object() };
    enum err_code code = pass_open(&pass, window, err);
    if (pass.reference == NULL) {
        return code;
    }
    code = evaluate_windows(&pass, window, is_ended, err);
    if (code == ERR_INVALID) { /* another server has stored a state meanwhile */
        code = evaluate_windows(&pass, window, is_ended, err);
    }
    code = code == ERR_OK ? resend_undelivered(&pass, window, err) : code;
    if (window->length_ms == 0
        && json_int(json_object_get(pass.result, "last"), "drifting") > 0) {
        pass.alerts->where->warn(
            "the rows have drifted: see winnow models drift %s/%lld %.8s",
            window->model, (long long)window->version, window->run);
    }
    if (code == ERR_OK) {
        json_put_i64(pass.result, "alerting",
                     (int64_t)alert_rule_count(pass.state, pass.reference));
        *result_out = json_incref(pass.result);
    }
    return code;
}

static enum err_code on_profile(void *ctx,
                                const struct window *window,
                                const struct sample *sample,
                                json_t **out,
                                struct err *err)
{
    struct pass CLEANUP(pass_fini) pass = { .alerts = ctx };
    enum err_code code = pass_open(&pass, window, err);
    if (pass.reference != NULL) {
        *out = profile_count(pass.reference, sample);
    }
    return code;
}

struct recorder_hooks
alerts_create(const struct where *where, json_t *requirements, json_t *targets)
{
    struct alerts *alerts = mem_alloc(sizeof *alerts);
    *alerts = (struct alerts){
        .where = where,
        .requirements = requirements,
        .targets = targets,
        .start_ms = clock_wall().ms,
        .sent = json_object(),
        .warned = json_object(),
        .notifier = notifier_thread_create(where->home, where->warn),
    };
    json_array_insert_new(targets, 0, json_object());
    clock_entropy(&alerts->id, sizeof alerts->id);
    return (struct recorder_hooks){ on_profile, on_saved, alerts };
}

void alerts_destroy(struct recorder_hooks hooks)
{
    struct alerts *alerts = hooks.ctx;
    if (alerts != NULL) {
        notifier_thread_destroy(alerts->notifier);
        json_decref(alerts->requirements);
        json_decref(alerts->targets);
        json_decref(alerts->sent);
        json_decref(alerts->warned);
        mem_free(alerts);
    }
}
