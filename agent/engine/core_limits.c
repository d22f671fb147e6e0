/* SPDX-License-Identifier: Apache-2.0 */
/* core_limits.c – stopping poor attempts while the coordinator is away.
 *
 * Owns: what each attempt was told that the sweep's rule demands, and which of its
 * points are held against that here. Knows: when nobody is there to ask. Does not know:
 * rules; where the limits come from; how one is missed (core/limit.h).
 *
 * As at the coordinator each step counts once and only ahead of all before. Reports
 * that reach the coordinator are its to judge; those made while it is away are marked,
 * so that it records what is decided here and decides nothing about them again. After a
 * stop here it stays so. */
#include "agent/engine/agent_core_internal.h"

#include "base/limits.h"
#include "base/num.h"
#include "base/owned.h"

#include <string.h>

void limits_fini(struct attempt_limits *limits)
{
    vec_destroy_all(&limits->rules, mem_free);
    mem_free(limits->metric);
    vec_fini(&limits->items);
    curve_fini(&limits->own);
}

/* The rule's name for as long as the attempt is known. */
static const char *keep_name(struct attempt_limits *limits, const char *rule)
{
    for (size_t i = 0; i < limits->rules.len; i++) {
        if (strcmp(limits->rules.ptr[i], rule) == 0) {
            return limits->rules.ptr[i];
        }
    }
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&limits->rules, mem_strdup(rule));
    return limits->rules.ptr[limits->rules.len - 1];
}

void on_limits(struct agent_core *core, const struct limits *ev)
{
    struct attempt *attempt = attempt_by_key(core, ev->key);
    if (attempt == NULL || core->session != SESSION_READY) {
        return;
    }
    struct attempt_limits *limits = &attempt->limits;
    vec_reset(&limits->items);
    if (limits->metric == NULL) {
        limits->metric = mem_strdup(ev->metric);
        limits->maximize = ev->maximize;
    } else if (strcmp(limits->metric, ev->metric) != 0
               || limits->maximize != ev->maximize) {
        limits->outdated = true; /* where it stands in the new one is unknown */
        return;
    }
    for (size_t i = 0; i < ev->len; i++) {
        vec_push(&limits->items, ev->items[i]);
        limits->items.ptr[i].rule = keep_name(limits, ev->items[i].rule);
    }
}

bool attempt_is_alone(const struct agent_core *core, const struct attempt *attempt)
{
    int64_t alone_at =
        num_add_sat_i64(attempt->silent_since, AGENT_ALONE_MS * NS_PER_MS);
    return core->session != SESSION_READY
           || (!list_is_empty(&attempt->reports) && core->now.ns >= alone_at);
}

static void stop_by(struct agent_core *core,
                    struct attempt *attempt,
                    const struct limit_miss *miss,
                    int64_t step)
{
    struct attempt_limits *limits = &attempt->limits;
    AUTO_STRBUF struct strbuf cause = STRBUF_INIT(CAUSE_BYTES_MAX);
    limits->stopped = true;
    limits->verdict = (struct rec_verdict){ .rule = miss->limit->rule,
                                            .rung = miss->limit->rung,
                                            .step = step,
                                            .value = miss->value,
                                            .threshold = miss->threshold };
    verdict_print(&limits->verdict, limits->metric, &cause);
    strbuf_adds(&cause, " (by the agent, while the coordinator was away)");
    core_note(core, "%s attempt %u: %s", attempt->run_id.hex, attempt->key.attempt,
              strbuf_cstr(&cause));
    attempt_stop(core, attempt, ATTEMPT_STOP_PRUNED, strbuf_cstr(&cause));
}

static bool wants_whole_curve(const struct attempt_limits *limits)
{
    for (size_t i = 0; i < limits->items.len; i++) {
        if (limits->items.ptr[i].kind == LIMIT_IDLE
            || limits->items.ptr[i].kind == LIMIT_STALLED
            || limits->items.ptr[i].reports > 0) {
            return true;
        }
    }
    return false;
}

static void look_at(struct agent_core *core,
                    struct attempt *attempt,
                    const struct agent_point *point)
{
    struct attempt_limits *limits = &attempt->limits;
    if (strcmp(point->name, limits->metric) != 0) {
        return;
    }
    int64_t step = step_line_next(&limits->line, point->step);
    if (step <= limits->last_step) {
        return;
    }
    if (!wants_whole_curve(limits)) {
        curve_cut(&limits->own, 0);
    }
    struct limit_report report = { .before = limits->last_step, .own = &limits->own };
    struct limits all = { .maximize = limits->maximize,
                          .items = limits->items.ptr,
                          .len = limits->items.len };
    struct limit_miss miss;
    limits->last_step = step;
    bool added =
        curve_add(&limits->own, step, limits->maximize ? -point->value : point->value);
    if (added && limits->judged && attempt->state == ATTEMPT_RUNNING
        && limits_missed(&all, &report, &miss)) {
        stop_by(core, attempt, &miss, step);
    }
}

void limits_points(struct agent_core *core,
                   struct attempt *attempt,
                   const struct agent_ev_points *ev)
{
    struct attempt_limits *limits = &attempt->limits;
    bool judged = limits->metric != NULL && !limits->outdated
                  && (limits->stopped || attempt_is_alone(core, attempt))
                  && !attempt_is_advisory(core, attempt);
    if (judged != limits->judged) {
        report_close(core, attempt); /* a report is judged whole or not at all */
        limits->judged = judged;
    }
    report_points(core, attempt, ev);
    for (size_t i = 0; i < ev->len && limits->metric != NULL; i++) {
        look_at(core, attempt, &ev->points[i]);
    }
}

void limits_ended(const struct attempt_limits *limits, struct ending *ending)
{
    if (limits->stopped && ending->ended.end == END_PRUNED) {
        ending->stopped_by = limits->verdict;
    }
}
