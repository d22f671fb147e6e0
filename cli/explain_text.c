/* SPDX-License-Identifier: Apache-2.0 */
/* explain_text.c – `winnow explain` in words.
 * Owns the layout: the state, why, facts, what happened, last lines of output. Knows
 * the members of the answer. Does not know where they come from. */
#include "cli/explain_text.h"

#include <math.h>

#include <string.h>
#include <time.h>

#include "base/json_reader.h"
#include "base/minmax.h"
#include "base/num.h"
#include "base/str.h"
#include "cli/io/interrupted.h"
#include "cli/io/output.h"
#include "core/spec/python_command.h"

/* More events than anyone reads; `winnow replay` and -o json have all. */
#define EVENTS_SHOWN 40
#define LABEL_WIDTH  10
#define LINE_BYTES   ((size_t)64 * 1024)

/* ---- reading the answer ---- */

static bool text_is(const json_t *object, const char *key, const char *expected)
{
    return strcmp(json_text(object, key), expected) == 0;
}

/* ---- pieces ---- */

/* "2026-01-31 23:59:59", local. */
static void add_time(int64_t ms, bool with_zone, struct strbuf *out)
{
    char text[64];
    struct tm parts = {};
    time_t seconds = (time_t)(ms / MS_PER_S);
    if (localtime_r(&seconds, &parts) != NULL
        && strftime(text, sizeof text,
                    with_zone ? "%Y-%m-%d %H:%M:%S %Z" : "%Y-%m-%d %H:%M:%S", &parts)
               > 0) {
        strbuf_adds(out, text);
    }
}

static void add_span(int64_t ms, struct strbuf *out)
{
    char text[NUM_TEXT_SIZE];
    times_format_span(MAX_OF(ms, 0), text);
    strbuf_adds(out, text);
}

/* ": cause" without control characters, if there is one. */
static void add_cause(const json_t *event, struct strbuf *out)
{
    if (json_text(event, "cause")[0] != '\0') {
        strbuf_adds(out, ": ");
        output_clean(json_text(event, "cause"), out);
    }
}

/* "budget    " */
static void add_label(const char *label, struct strbuf *out)
{
    strbuf_addf(out, "%-*s ", LABEL_WIDTH - 1, label);
}

static void add_reasons(const json_t *now, struct strbuf *out)
{
    const json_t *reasons = json_object_get(now, "reasons");
    for (size_t i = 0; i < json_array_size(reasons); i++) {
        const json_t *reason = json_array_get(reasons, i);
        add_label(i == 0 ? "why" : "", out);
        output_clean(json_text(reason, "text"), out);
        strbuf_addc(out, '\n');
        if (json_text(reason, "change")[0] != '\0') {
            add_label("", out);
            strbuf_adds(out, "  to change this: ");
            output_clean(json_text(reason, "change"), out);
            strbuf_addc(out, '\n');
        }
    }
}

/* What the sweep paused itself for. */
static void add_failure(const json_t *found, struct strbuf *out)
{
    const json_t *failure = json_object_get(found, "failure");
    if (failure != NULL) {
        add_label("failed", out);
        strbuf_addf(out, "trial %lld: ", json_int(failure, "trial"));
        output_clean(json_text(failure, "reason"), out);
        strbuf_addc(out, '\n');
        if (json_text(failure, "advice")[0] != '\0') {
            add_label("", out);
            output_clean(json_text(failure, "advice"), out);
            strbuf_addc(out, '\n');
        }
    }
}

/* `number` may be NULL. */
static void add_study_number(const json_t *number, struct strbuf *out)
{
    if (number != NULL) {
        strbuf_addf(out, " (%lld in the study)", (long long)json_integer_value(number));
    }
}

/* "digits/17 has been queued since 2026-01-31 23:59:59 UTC, 3m05s ago: cause", or
 * "digits/17 finished at …" */
static void add_head(const json_t *found, struct wall wall, struct strbuf *out)
{
    /* `since` belongs to the stored state, which these replace. */
    bool is_replaced = text_is(found, "state", "waiting")
                       || text_is(found, "state", "interrupted")
                       || text_is(found, "state", "excluded");
    int64_t since = is_replaced ? 0 : json_int(found, "since");
    bool ended =
        text_is(found, "state", "finished") || text_is(found, "state", "failed");
    bool was_ended = text_is(found, "state", "pruned")
                     || text_is(found, "state", "cancelled")
                     || text_is(found, "state", "stopped");
    const char *verb = since <= 0  ? "is "
                       : ended     ? ""
                       : was_ended ? "was "
                                   : "has been ";
    strbuf_adds(out, json_text(found, "name"));
    add_study_number(json_object_get(found, "study_number"), out);
    strbuf_addf(out, " %s%s", verb, json_text(found, "state"));
    if (json_text(found, "phase")[0] != '\0') {
        strbuf_addf(out, " (%s)", json_text(found, "phase"));
    }
    if (since > 0) {
        strbuf_adds(out, ended || was_ended ? " at " : " since ");
        add_time(since, true, out);
        strbuf_adds(out, ", ");
        add_span(wall.ms - since, out);
        strbuf_adds(out, " ago");
    }
    add_cause(found, out);
    strbuf_adds(out, "\n\n");
}

/* ---- what happened ---- */

static void add_ended(const json_t *event, struct strbuf *out)
{
    const char *end = json_text(event, "end");
    bool active = text_is(event, "end", "exited") || text_is(event, "end", "failed");
    if (text_is(event, "end", "oom")) {
        strbuf_adds(out, "ran out of memory");
    } else if (text_is(event, "end", "timeout")) {
        strbuf_adds(out, "timed out");
    } else {
        strbuf_addf(out, "%s%s", active ? "" : "was ", end);
    }
    add_cause(event, out);
    if (json_object_get(event, "value") != NULL) {
        strbuf_adds(out, ", value ");
        output_cell(json_object_get(event, "value"), out);
    }
    if (json_object_get(event, "points_thinned") != NULL) {
        strbuf_adds(out, ", ");
        output_cell(json_object_get(event, "points_thinned"), out);
        strbuf_adds(out, " points dropped by the rate limit");
    }
    bool fails = text_is(event, "state", "queued") || text_is(event, "state", "failed");
    if (fails && json_flag(event, "counts")) {
        strbuf_addf(out, "; counts against run.retry.%s", active ? "failed" : end);
    } else if (fails) {
        strbuf_adds(out, "; does not count as a retry");
    }
    if (text_is(event, "state", "queued")) {
        strbuf_adds(out, "; queued again");
    }
}

static void add_assigned(const json_t *event, const json_t *now, struct strbuf *out)
{
    if (json_flag(json_object_get(now, "sweep"), "ask_tell")) {
        strbuf_adds(out, "returned by an ask request");
        return;
    }
    strbuf_adds(out, "assigned to agent '");
    output_clean(json_text(event, "agent"), out);
    strbuf_adds(out, "' on ");
    output_clean(json_text(event, "host"), out);
    if (json_object_get(event, "cause") != NULL) {
        add_cause(event, out);
    } else if (json_flag(event, "prefetched")) {
        strbuf_adds(out,
                    ", prefetched to start when another trial of the sweep ends there");
    } else {
        strbuf_adds(out, ", which had free capacity");
    }
    if (json_int(event, "revision") > 1) {
        strbuf_addf(out, "; revision %lld of the file", json_int(event, "revision"));
    }
}

static void add_created(const json_t *event, const json_t *now, struct strbuf *out)
{
    const json_t *sweep = json_object_get(now, "sweep");
    if (json_flag(event, "guess")) {
        strbuf_adds(out, "created as the guess of the sweep file");
        add_cause(event, out);
    } else if (json_object_get(event, "source") != NULL) {
        strbuf_addf(out, "created as %s", json_text(event, "cause"));
    } else if (json_flag(event, "related")) {
        strbuf_adds(out, "created from the best points of a related task");
        add_cause(event, out);
    } else if (json_flag(event, "by_user") && json_text(event, "cause")[0] != '\0') {
        strbuf_adds(out, "created by a user");
        add_cause(event, out);
    } else if (json_flag(event, "enqueued")) {
        strbuf_adds(out, json_flag(event, "by_user") ? "created by `winnow enqueue`"
                         : json_flag(sweep, "continues")
                             ? "created from `continue` of the sweep file"
                             : "created from `enqueue` of the sweep file");
    } else {
        strbuf_addf(out, "suggested by sampler '%s', seed %lld",
                    json_text(sweep, "sampler"), json_int(sweep, "seed"));
        if (json_object_get(json_object_get(now, "trial"), "suggested") != NULL) {
            strbuf_adds(out, "; ");
            output_clean(json_text(json_object_get(now, "trial"), "suggested"), out);
        }
    }
}

static void add_rung(const json_t *event, struct strbuf *out)
{
    strbuf_addf(out, "reached rung %lld", json_int(event, "rung"));
    if (json_int(event, "bracket") > 0) {
        strbuf_addf(out, " of bracket %lld", json_int(event, "bracket"));
    }
    strbuf_addf(out, " at step %lld with ", json_int(event, "step"));
    output_cell(json_object_get(event, "value"), out);
}

static void add_trial_state(const json_t *event, struct strbuf *out)
{
    bool queued = text_is(event, "state", "queued");
    strbuf_adds(out, queued ? "queued again" : json_text(event, "state"));
    strbuf_adds(out, queued && json_flag(event, "by_user") ? " by `winnow retry`" : "");
    add_cause(event, out);
}

static void add_stop_request(const json_t *event, struct strbuf *out)
{
    const char *reason = json_text(event, "stop_reason");
    if (reason[0] == '\0') {
        strbuf_adds(out, "advice to stop withdrawn");
        return;
    }
    strbuf_addf(out, "stop requested, %s", reason);
    add_cause(event, out);
}

/* One event behind its time. */
static void add_event(const json_t *event, const json_t *now, struct strbuf *out)
{
    if (json_object_get(event, "attempt") != NULL) {
        strbuf_addf(out, "attempt %lld ", json_int(event, "attempt"));
    }
    if (text_is(event, "kind", "TRIAL_CREATED")) {
        add_created(event, now, out);
    } else if (text_is(event, "kind", "ASSIGNED")) {
        add_assigned(event, now, out);
    } else if (text_is(event, "kind", "ENDED")) {
        add_ended(event, out);
    } else if (text_is(event, "kind", "STARTED")) {
        strbuf_adds(out, json_flag(event, "resumed") ? "resumed from its checkpoint"
                                                     : "started");
        add_cause(event, out);
    } else if (text_is(event, "kind", "RUNG")) {
        add_rung(event, out);
    } else if (text_is(event, "kind", "TRIAL_STATE")) {
        add_trial_state(event, out);
    } else if (text_is(event, "kind", "EXCLUDED")) {
        strbuf_adds(out, json_flag(event, "undo") ? "counts again" : "excluded");
        add_cause(event, out);
    } else if (text_is(event, "kind", "SWEEP_CREATED")) {
        strbuf_adds(out, "submitted");
    } else if (text_is(event, "kind", "PRIOR")) {
        strbuf_addf(out, "%lld results imported", json_int(event, "count"));
    } else if (text_is(event, "kind", "MODEL") || text_is(event, "kind", "STEPS")
               || text_is(event, "kind", "POPULATION")
               || text_is(event, "kind", "PACKING")) {
        strbuf_adds(out, json_text(event, "cause"));
    } else if (text_is(event, "kind", "SWEEP_EDITED")) {
        strbuf_addf(out, "edited, revision %lld", json_int(event, "revision"));
        add_cause(event, out);
    } else if (text_is(event, "kind", "STOP_REQUESTED")) {
        add_stop_request(event, out);
    } else if (text_is(event, "kind", "REQUEUED")) {
        strbuf_adds(out, "presumed lost, queued again");
        add_cause(event, out);
    } else if (text_is(event, "kind", "ADOPTED")) {
        strbuf_adds(out, "continues");
        add_cause(event, out);
    } else if (text_is(event, "kind", "LATE_END")) {
        strbuf_adds(out, "delivered its remaining reports");
    } else if (text_is(event, "kind", "ARTIFACTS_DROPPED")) {
        strbuf_adds(out, "files that are no longer needed were deleted");
        add_cause(event, out);
    } else {
        const char *state = json_text(event, "state");
        strbuf_adds(out, state[0] != '\0' ? state : json_text(event, "kind"));
        add_cause(event, out);
    }
}

static void add_events(const json_t *found, struct strbuf *out)
{
    const json_t *events = json_object_get(found, "events");
    size_t len = json_array_size(events);
    size_t from = len > EVENTS_SHOWN ? len - EVENTS_SHOWN : 0;
    strbuf_adds(out, "\n"
                     "history\n");
    if (from > 0) {
        strbuf_addf(out, "  (%zu earlier: see -o json)\n", from);
    }
    for (size_t i = from; i < len; i++) {
        const json_t *event = json_array_get(events, i);
        strbuf_adds(out, "  ");
        add_time(json_int(event, "time"), false, out);
        strbuf_adds(out, "  ");
        add_event(event, json_object_get(found, "now"), out);
        strbuf_addc(out, '\n');
    }
}

static void add_level(const json_t *now, const char *subject, struct strbuf *out)
{
    const json_t *fidelity = json_object_get(json_object_get(now, "sweep"), "fidelity");
    if (json_object_get(fidelity, "level") != NULL) {
        double level = json_num(fidelity, "level");
        add_label("fidelity", out);
        strbuf_addf(out, "%s %s = %g of %g%s\n", subject,
                    json_text(fidelity, "parameter"), level, json_num(fidelity, "full"),
                    level < json_num(fidelity, "full")
                        ? "; such trials only guide the search"
                        : "");
    }
}

/* ---- a trial ---- */

static void add_value(const json_t *found, const json_t *now, struct strbuf *out)
{
    const json_t *objective =
        json_object_get(json_object_get(now, "sweep"), "objective");
    if (json_object_get(found, "value") == NULL) {
        return;
    }
    add_label("value", out);
    output_cell(json_object_get(found, "value"), out);
    strbuf_addf(out, " at step %lld: the %s", json_int(found, "step"),
                json_text(objective, "read"));
    strbuf_adds(out, " of '");
    output_clean(json_text(objective, "metric"), out);
    strbuf_adds(out, "' (objective.read)\n");
}

static void add_retries(const json_t *trial, struct strbuf *out)
{
    const char *end = NULL;
    json_t *retry = NULL;
    bool any = false;
    /* Iteration takes a mutable object but does not change it. */
    json_object_foreach(json_object_get(trial, "retries"), end, retry)
    {
        long long used = json_int(retry, "used");
        long long limit = json_int(retry, "limit");
        if (used == 0) {
            continue;
        }
        add_label(any ? "" : "retries", out);
        strbuf_addf(out, "%lld counted as %s; run.retry.%s is %lld\n", used, end, end,
                    limit);
        any = true;
    }
}

/* What edits and users made of it. */
static void add_marks(const json_t *now, struct strbuf *out)
{
    const json_t *trial = json_object_get(now, "trial");
    long long revision = json_int(json_object_get(trial, "attempt"), "revision");
    long long newest = json_int(json_object_get(now, "sweep"), "revision");
    if (json_flag(trial, "by_user")) {
        add_label("requested", out);
        strbuf_adds(out, "by a user, so it runs even if the budget is exhausted\n");
    }
    if (revision > 0 && revision < newest) {
        add_label("file", out);
        strbuf_addf(out, "runs with revision %lld, the newest is %lld\n", revision,
                    newest);
    }
    if (json_object_get(trial, "outside_since") != NULL) {
        add_label("space", out);
        strbuf_addf(out,
                    "its parameters are outside the space since revision %lld, so it "
                    "is not retried\n",
                    json_int(trial, "outside_since"));
    }
    if (json_object_get(trial, "checkpoint_agent") != NULL) {
        add_label("files", out);
        strbuf_adds(out, "its checkpoint is on agent '");
        output_clean(json_text(trial, "checkpoint_agent"), out);
        strbuf_adds(out, "'\n");
    }
}

static void add_trial(const json_t *found, struct strbuf *out)
{
    const json_t *now = json_object_get(found, "now");
    const json_t *trial = json_object_get(now, "trial");
    const json_t *lease =
        json_object_get(json_object_get(trial, "attempt"), "lease_left_ms");
    add_value(found, now, out);
    add_level(now, "this trial has", out);
    if (json_str(found, "continues") != NULL) {
        add_label("continues", out);
        output_clean(json_text(found, "continues"), out);
        strbuf_addc(out, '\n');
    }
    if (json_object_get(trial, "queue_place") != NULL) {
        add_label("queue", out);
        strbuf_addf(out, "position %lld of %lld\n", json_int(trial, "queue_place"),
                    json_int(json_object_get(now, "sweep"), "queue_length"));
    }
    if (lease != NULL) {
        add_label("lease", out);
        add_span(json_integer_value(lease), out);
        strbuf_adds(out, " left, renewed by every message from its agent\n");
    }
    const char *start = json_str(json_object_get(found, "tags"), TAG_PRELOAD);
    if (start != NULL) {
        add_label("start", out);
        output_clean(start, out);
        strbuf_addc(out, '\n');
    }
    add_retries(trial, out);
    add_marks(now, out);
}

/* ---- a sweep ---- */

static void add_counts(json_t *counts, const json_t *sweep, struct strbuf *out)
{
    const char *state = NULL;
    json_t *count = NULL;
    bool any = false;
    add_label("trials", out);
    json_object_foreach(counts, state, count)
    {
        if (json_integer_value(count) > 0) {
            strbuf_addf(out, "%s%lld %s", any ? ", " : "",
                        (long long)json_integer_value(count), state);
            any = true;
        }
    }
    strbuf_adds(out, any ? "\n" : "none yet\n");
    if (json_object_get(sweep, "best") != NULL) {
        add_label("best", out);
        output_cell(json_object_get(sweep, "best"), out);
        strbuf_addf(out, " by trial %lld", json_int(sweep, "best_trial"));
        add_study_number(json_object_get(sweep, "best_study_number"), out);
        strbuf_addc(out, '\n');
    }
}

static void add_budget(const json_t *budget, struct strbuf *out)
{
    add_label("budget", out);
    strbuf_addf(out, "%lld", json_int(budget, "done"));
    if (json_object_get(budget, "trials") != NULL) {
        strbuf_addf(out, " of %lld", json_int(budget, "trials"));
    }
    strbuf_adds(out, json_int(budget, "done") == 1
                             && json_object_get(budget, "trials") == NULL
                         ? " trial, "
                         : " trials, ");
    add_span(json_int(budget, "elapsed_ms"), out);
    if (json_object_get(budget, "time_ms") != NULL) {
        strbuf_adds(out, " of ");
        add_span(json_int(budget, "time_ms"), out);
    }
    if (json_object_get(budget, "target") != NULL) {
        strbuf_adds(out, ", until the objective reaches ");
        output_cell(json_object_get(budget, "target"), out);
    }
    if (json_object_get(budget, "patience") != NULL) {
        strbuf_addf(out, ", until %lld trials in a row bring no improvement",
                    json_int(budget, "patience"));
    }
    strbuf_addc(out, '\n');
}

static void add_failures(const json_t *failures, struct strbuf *out)
{
    long long first = json_int(failures, "first");
    add_label("failures", out);
    strbuf_addf(out, "%lld of %lld ended trials; the sweep pauses ",
                json_int(failures, "failed"), json_int(failures, "ended"));
    if (first > 0) {
        strbuf_addf(out, "if the first %lld all fail, or ", first);
    }
    strbuf_addf(out, "if over %g %% fail once %lld have ended\n",
                json_num(failures, "max_share") * 100,
                json_int(failures, "share_from"));
}

/* Trials that ended a minute of the time it ran; a second tells nothing. */
static void add_rate(const json_t *sweep, struct strbuf *out)
{
    const json_t *trials = json_object_get(sweep, "trials");
    long long elapsed = json_int(json_object_get(sweep, "budget"), "elapsed_ms");
    long long ended = json_int(trials, "finished") + json_int(trials, "pruned")
                      + json_int(trials, "failed");
    if (ended > 0 && elapsed >= MS_PER_S) {
        add_label("rate", out);
        double rate = (double)ended * 60000 / (double)elapsed;
        strbuf_addf(out,
                    rate < 100 ? "%.3g trials a minute\n" : "%.0f trials a minute\n",
                    rate);
    }
}

void explain_forecast(const json_t *forecast, const json_t *best, struct strbuf *out)
{
    double gain = fabs(json_num(forecast, "reach") - json_number_value(best));
    strbuf_addf(out, "%lld more trials: ", json_int(forecast, "trials"));
    if (gain > 0) {
        strbuf_addf(out, "a gain of at most %.2g is likely (%lld %%)", gain,
                    json_int(forecast, "percent"));
    } else {
        strbuf_adds(out, "a gain is unlikely");
    }
    strbuf_addf(out, "; %.0f %% chance of %s%s\n", 100 * json_num(forecast, "chance"),
                json_object_get(forecast, "noise") != NULL ? "a gain beyond the noise"
                                                           : "any gain",
                json_flag(forecast, "on_bounds")
                    ? ", as the best is on the bounds of the space"
                    : "");
}

static void add_noise_method(const json_t *noise, struct strbuf *out)
{
    static const char *const methods[][2] = {
        { "repeats", "measured by repeats" },
        { "duplicates", "measured by trials with equal parameters" },
        { "estimated",
          "estimated from similar trials; a non-smooth objective would look the same" },
    };
    for (size_t i = 0; i < ARRAY_LEN(methods); i++) {
        if (strcmp(json_text(noise, "source"), methods[i][0]) == 0) {
            add_label("method", out);
            strbuf_addf(out, "the noise is %s\n", methods[i][1]);
        }
    }
}

static void add_findings(const json_t *found, struct strbuf *out)
{
    const json_t *findings = json_object_get(found, "findings");
    const json_t *notes = json_object_get(findings, "notes");
    const char *lead = json_str(json_object_get(findings, "lead"), "text");
    for (size_t i = 0; i < json_array_size(notes); i++) {
        const json_t *note = json_array_get(notes, i);
        add_label(json_text(note, "kind"), out);
        output_clean(json_text(note, "text"), out);
        strbuf_addc(out, '\n');
        lead = strcmp(json_text(note, "kind"), "noise") != 0 ? lead : NULL;
    }
    if (lead != NULL) {
        add_label("lead", out);
        output_clean(lead, out);
        strbuf_addc(out, '\n');
    }
    add_noise_method(json_object_get(findings, "noise"), out);
}

static void add_forecast(const json_t *found, const json_t *sweep, struct strbuf *out)
{
    const json_t *forecast = json_object_get(found, "forecast");
    if (forecast != NULL && json_object_get(sweep, "best") != NULL) {
        add_label("outlook", out);
        explain_forecast(forecast, json_object_get(sweep, "best"), out);
    }
}

static void add_aside(const json_t *agent, struct strbuf *out)
{
    if (!json_flag(agent, "aside")) {
        return;
    }
    long long left_ms = json_int(agent, "probe_left_ms");
    add_label("", out);
    strbuf_adds(out, "  quarantined: ");
    output_clean(json_text(agent, "aside_cause"), out);
    strbuf_adds(out, "\n");
    add_label("", out);
    strbuf_adds(out, "  gets one attempt ");
    if (left_ms > 0) {
        strbuf_adds(out, "in ");
        add_span(left_ms, out);
    } else {
        strbuf_adds(out, "at a time");
    }
    strbuf_adds(out, ", and is released when one succeeds\n");
}

static void add_agents(const json_t *agents, struct strbuf *out)
{
    for (size_t i = 0; i < json_array_size(agents); i++) {
        const json_t *agent = json_array_get(agents, i);
        add_label(i == 0 ? "agents" : "", out);
        output_clean(json_text(agent, "id"), out);
        strbuf_addf(out, ": %lld of %lld slots taken, %lld by this sweep%s\n",
                    json_int(agent, "used_slots"), json_int(agent, "slots"),
                    json_int(agent, "of_sweep"),
                    json_flag(agent, "leaving")   ? "; shutting down"
                    : json_flag(agent, "drained") ? "; drained: accepts no new trials"
                                                  : "");
        add_aside(agent, out);
    }
}

static void add_not_notified(const json_t *troubles, struct strbuf *out)
{
    for (size_t i = 0; i < json_array_size(troubles); i++) {
        const json_t *trouble = json_array_get(troubles, i);
        add_label(i == 0 ? "notify" : "", out);
        output_clean(json_text(trouble, "to"), out);
        strbuf_adds(out, ": ");
        output_clean(json_text(trouble, "error"), out);
        strbuf_addc(out, '\n');
    }
}

static void add_sweep(const json_t *found, struct strbuf *out)
{
    const json_t *now = json_object_get(found, "now");
    const json_t *sweep = json_object_get(now, "sweep");
    /* The engine's counts have only the stored states. */
    const json_t *counted =
        text_is(found, "state", "interrupted") || text_is(found, "state", "waiting")
            ? found
            : sweep;
    add_counts(json_object_get(counted, "trials"), sweep, out);
    if (json_int(sweep, "revision") > 1) {
        add_label("file", out);
        strbuf_addf(out, "revision %lld\n", json_int(sweep, "revision"));
    }
    add_budget(json_object_get(sweep, "budget"), out);
    add_level(now, "the search is at", out);
    add_failures(json_object_get(sweep, "failures"), out);
    add_rate(sweep, out);
    add_findings(found, out);
    add_forecast(found, sweep, out);
    add_agents(json_object_get(now, "agents"), out);
    add_not_notified(json_object_get(now, "notify"), out);
}

/* ---- all of it ---- */

static void add_tail(const json_t *tail, struct strbuf *out)
{
    struct str rest = str_from(json_text(tail, "text"));
    struct str line;
    if (tail == NULL) {
        return;
    }
    strbuf_addf(out, "\nlast lines of attempt %lld\n", json_int(tail, "attempt"));
    while (str_split_next(&rest, '\n', &line)) {
        if (line.len > 0 || rest.ptr != NULL) {
            AUTO_STRBUF struct strbuf one = STRBUF_INIT(LINE_BYTES);
            strbuf_add_str(&one, line);
            strbuf_adds(out, "  | ");
            output_clean(strbuf_cstr(&one), out);
            strbuf_addc(out, '\n');
        }
    }
}

void explain_print(const json_t *found, struct wall wall, struct strbuf *out)
{
    const json_t *now = json_object_get(found, "now");
    bool is_trial = text_is(found, "kind", "trial");
    /* The engine may be a moment ahead of the store: its reasons are of that state. */
    const json_t *subject = json_object_get(now, is_trial ? "trial" : "sweep");
    AUTO_JSON json_t *shown = json_deep_copy(found);
    interrupted_show(shown);
    if (json_str(found, "waiting") != NULL) {
        json_object_del(shown, "cause"); /* it is the first of the reasons */
    }
    add_head(shown, wall, out);
    if (strcmp(json_text(subject, "state"), json_text(found, "state")) == 0) {
        add_reasons(now, out);
        add_failure(found, out);
    }
    if (is_trial) {
        add_trial(found, out);
    } else {
        add_sweep(shown, out);
    }
    add_events(found, out);
    add_tail(json_object_get(found, "log_tail"), out);
}
