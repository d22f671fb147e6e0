/* SPDX-License-Identifier: Apache-2.0 */
/* chaos_audit.c – the store beside the trials' own record.
 * Owns the rules of the audit. Knows the store's look-ups and the record. Does not know
 * what was done to the cluster: every rule holds whatever was. */
#include "client/chaos/chaos.h"

#include <inttypes.h>
#include <math.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "base/json_reader.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/vec.h"
#include "store/store.h"

#define FINDINGS_BYTES_MAX ((size_t)64 * 1024)
/* Added to a signal's number, it is an exit status. */
#define SIGNALLED 128

/* One point, stored or printed. */
struct point {
    const char *key;
    int64_t step;
    double value;
};

struct points {
    VEC(struct point) items;
};

/* One attempt under audit. */
struct subject {
    const char *where; /* "trial 3 attempt 1" */
    const json_t *trial;
    int64_t attempt;
    bool started;                            /* as the store says */
    const struct chaos_execution *execution; /* NULL: never ran */
};

struct audit {
    const struct chaos_config *config;
    struct chaos_report *report;
    struct store_reader *reader;
    struct chaos_record *record;
    struct map_str cells; /* params as text, of a grid */
    struct map_str names; /* of metrics that some trial printed */
    uint64_t finished;
    uint64_t failed;
    bool paused;           /* by itself */
    uint64_t failed_alone; /* attempts that failed, and the record agrees … */
    uint64_t failed_else;  /* … or does not */
};

/* ---- points ---- */

/* NaN is equal to itself and above everything. */
static int compare_values(double a, double b)
{
    if (isnan(a) || isnan(b)) {
        return (isnan(a) ? 1 : 0) - (isnan(b) ? 1 : 0);
    }
    return (a > b ? 1 : 0) - (a < b ? 1 : 0);
}

static int compare_points(const void *left, const void *right)
{
    const struct point *a = left;
    const struct point *b = right;
    int order = strcmp(a->key, b->key);
    if (order == 0) {
        order = (a->step > b->step ? 1 : 0) - (a->step < b->step ? 1 : 0);
    }
    return order != 0 ? order : compare_values(a->value, b->value);
}

static void sort_points(struct points *points)
{
    if (points->items.len > 1) {
        qsort(points->items.ptr, points->items.len, sizeof *points->items.ptr,
              compare_points);
    }
}

/* Walks both sorted lists; says the first difference of each kind. `whole`: everything
 * printed must be stored too. */
static void compare_lists(struct audit *audit,
                          const char *where,
                          const struct points *stored,
                          const struct points *printed,
                          bool whole)
{
    const struct point *lost = NULL;
    const struct point *extra = NULL;
    size_t s = 0;
    size_t p = 0;
    while (s < stored->items.len || p < printed->items.len) {
        int order = s == stored->items.len ? 1
                    : p == printed->items.len
                        ? -1
                        : compare_points(&stored->items.ptr[s], &printed->items.ptr[p]);
        if (order < 0 && extra == NULL) {
            extra = &stored->items.ptr[s];
        } else if (order > 0 && lost == NULL) {
            lost = &printed->items.ptr[p];
        }
        s += order <= 0 ? 1 : 0;
        p += order >= 0 ? 1 : 0;
    }
    audit->report->points += stored->items.len;
    if (extra != NULL) {
        chaos_violation(audit->report,
                        "%s: %s step %" PRId64 " = %.17g is stored once too often",
                        where, extra->key, extra->step, extra->value);
    }
    if (whole && lost != NULL) {
        chaos_violation(audit->report,
                        "%s: %s step %" PRId64 " = %.17g was printed and is not stored",
                        where, lost->key, lost->step, lost->value);
    }
}

/* ---- asking the store ---- */

/* Owned answer; NULL after a violation. */
static json_t *ask(struct audit *audit, const char *verb, json_t *args)
{
    json_t *answer = NULL;
    struct err err = {};
    if (store_query(audit->reader, verb, args, &answer, &err) != ERR_OK) {
        chaos_violation(audit->report, "%s: %s", verb, err.msg);
        answer = NULL;
    }
    json_decref(args);
    return answer;
}

/* Metrics also come from files, `winnow log` and MLflow's clients, which the record
 * does not have. */
static bool is_from_lines(const struct audit *audit, const char *key)
{
    const struct sweep_spec *spec = audit->config->spec;
    for (size_t i = 0; i < spec->metrics_len; i++) {
        enum metric_source_kind kind = spec->metrics[i].kind;
        if (kind != METRIC_OUTPUT && kind != METRIC_PATTERN && kind != METRIC_PRESET) {
            return false;
        }
    }
    return map_str_has(&audit->names, str_from(key));
}

static void learn_names(struct audit *audit)
{
    size_t pos = 0;
    const struct chaos_execution *execution = NULL;
    while ((execution = chaos_record_next(audit->record, &pos)) != NULL) {
        for (size_t i = 0; i < execution->points.items.len; i++) {
            struct str name = str_from(execution->points.items.ptr[i].name);
            IGNORE_ERR(map_str_set(&audit->names, name, audit) != NULL,
                       "many have the same");
        }
    }
}

static void printed_points(const struct audit *audit,
                           const struct chaos_execution *execution,
                           struct points *out)
{
    for (size_t i = 0; execution != NULL && i < execution->points.items.len; i++) {
        const struct agent_point *point = &execution->points.items.ptr[i];
        struct point item = { point->name, point->step, point->value };
        if (is_from_lines(audit, point->name)) {
            vec_push(&out->items, item);
        }
    }
    sort_points(out);
}

/* The stored points of one key, which they borrow. */
static void stored_of_key(struct audit *audit,
                          const struct subject *subject,
                          const char *key,
                          struct points *out)
{
    json_t *args = json_object_with("run", json_text(subject->trial, "run_id"));
    json_put_str(args, "key", key);
    json_put_i64(args, "attempt", subject->attempt);
    AUTO_JSON json_t *rows = ask(audit, "metrics", args);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        struct point item = { .key = key, .step = json_int(row, "step") };
        IGNORE_ERR(json_f64_value(json_object_get(row, "value"), &item.value),
                   "the store writes numbers");
        vec_push(&out->items, item);
    }
}

/* ---- one trial ---- */

/* Nothing is invented; of the attempt that counts nothing is missing either. What a
 * superseded attempt said is its own history. */
static void audit_points(struct audit *audit, const struct subject *subject, bool whole)
{
    json_t *args = json_object_with("run", json_text(subject->trial, "run_id"));
    json_put_i64(args, "attempt", subject->attempt);
    AUTO_JSON json_t *keys = ask(audit, "metrics", args);
    struct points stored = {};
    struct points printed = {};
    for (size_t i = 0; i < json_array_size(keys); i++) {
        const char *key = json_text(json_array_get(keys, i), "key");
        if (is_from_lines(audit, key)) {
            stored_of_key(audit, subject, key, &stored);
        }
    }
    sort_points(&stored);
    printed_points(audit, subject->execution, &printed);
    compare_lists(audit, subject->where, &stored, &printed, whole);
    vec_fini(&stored.items);
    vec_fini(&printed.items);
}

/* The trial was given 1 where the store says 1.0. */
static bool same_params(const json_t *a, const json_t *b)
{
    const char *name = NULL;
    json_t *value = NULL;
    if (json_object_size(a) != json_object_size(b)) {
        return false;
    }
    /* The macro of jansson does not change the object. */
    json_object_foreach((json_t *)(uintptr_t)a, name, value)
    {
        const json_t *other = json_object_get(b, name);
        bool numbers = json_is_number(value) && json_is_number(other);
        if (!json_equal(value, other)
            && !(numbers
                 && compare_values(json_number_value(value), json_number_value(other))
                        == 0)) {
            return false;
        }
    }
    return true;
}

static bool printed_objective(const struct audit *audit,
                              const struct chaos_execution *execution)
{
    for (size_t i = 0; i < execution->points.items.len; i++) {
        const struct agent_point *point = &execution->points.items.ptr[i];
        if (strcmp(point->name, audit->config->spec->objective.metric) == 0
            && isfinite(point->value)) {
            return true;
        }
    }
    return false;
}

/* Whether the attempt failed without any fault of ours: its program says so by its end,
 * or said nothing of the objective. Who was sent a signal did not fail alone. */
static bool failed_alone(const struct audit *audit,
                         const struct chaos_execution *execution)
{
    if (execution == NULL || execution->ends == 0) {
        return false;
    }
    return execution->status == 0 ? !printed_objective(audit, execution)
                                  : execution->status != SIGNALLED + SIGTERM
                                        && execution->status != SIGNALLED + SIGKILL;
}

/* The attempt whose end made the trial finished or failed. */
static void audit_counted(struct audit *audit, const struct subject *subject)
{
    const struct chaos_execution *execution = subject->execution;
    bool finished = strcmp(json_text(subject->trial, "state"), "finished") == 0;
    bool unprepared = execution == NULL && !subject->started;
    if (unprepared || (!finished && failed_alone(audit, execution))) {
        audit->failed_alone++;
    } else if (!finished) {
        audit->failed_else++;
    }
    if (unprepared) {
        return;
    }
    if (execution == NULL || execution->ends == 0) {
        chaos_violation(audit->report, "%s: ended in the store, but never by itself",
                        subject->where);
        return;
    }
    if (finished && execution->status != 0) {
        chaos_violation(audit->report, "%s: finished, but ended with status %d",
                        subject->where, execution->status);
    }
    if (execution->params != NULL
        && !same_params(execution->params, json_object_get(subject->trial, "params"))) {
        chaos_violation(audit->report, "%s: ran with other parameters than stored",
                        subject->where);
    }
    audit_points(audit, subject, true);
}

static void audit_attempts(struct audit *audit, const json_t *trial)
{
    json_t *args = json_object_with("ref", json_text(trial, "run_id"));
    AUTO_JSON json_t *shown = ask(audit, "show", args);
    const json_t *list = json_object_get(shown, "attempts_list");
    int64_t number = json_int(trial, "number");
    size_t ended = 0;
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *row = json_array_get(list, i);
        int64_t attempt = json_int(row, "number");
        const char *end = json_text(row, "end");
        AUTO_FREE char *where =
            mem_printf("trial %" PRId64 " attempt %" PRId64, number, attempt);
        struct subject subject = {
            .where = where,
            .trial = trial,
            .attempt = attempt,
            .started = json_object_get(row, "start_time") != NULL,
            .execution =
                chaos_record_find(audit->record, (uint64_t)number, (uint64_t)attempt),
        };
        if (strcmp(end, "exited") == 0 || strcmp(end, "failed") == 0) {
            ended++;
            audit_counted(audit, &subject);
        } else if (end[0] == '\0') {
            chaos_violation(audit->report, "%s: has no end", where);
        } else {
            audit_points(audit, &subject, false);
        }
    }
    if (strcmp(json_text(trial, "state"), "finished") == 0 && ended != 1) {
        chaos_violation(audit->report, "trial %" PRId64 ": ended %zu times", number,
                        ended);
    }
}

static void audit_cell(struct audit *audit, const json_t *trial)
{
    AUTO_FREE char *cell = json_dump_line(json_object_get(trial, "params"));
    if (map_str_set(&audit->cells, str_from(cell), audit) != NULL) {
        chaos_violation(audit->report,
                        "trial %lld is a cell that another trial has: %s",
                        json_int(trial, "number"), cell);
    }
}

static void audit_trial(struct audit *audit, const json_t *trial, size_t index)
{
    const char *state = json_text(trial, "state");
    int64_t number = json_int(trial, "number");
    if (number != (int64_t)index) {
        chaos_violation(audit->report, "trial %zu is numbered %" PRId64, index, number);
    }
    if (strcmp(state, "finished") == 0 || strcmp(state, "pruned") == 0) {
        audit->finished++;
    } else if (strcmp(state, "failed") == 0) {
        audit->failed++;
    } else if (strcmp(state, "cancelled") != 0 && !audit->paused) {
        chaos_violation(audit->report, "trial %" PRId64 " is %s in a sweep that ended",
                        number, state);
    }
    if (strcmp(audit->config->spec->sampler->name, "grid") == 0) {
        audit_cell(audit, trial);
    }
    audit_attempts(audit, trial);
}

/* ---- the sweep ---- */

static void audit_target(struct audit *audit)
{
    const struct sweep_spec *spec = audit->config->spec;
    uint64_t wanted = sweep_spec_trials(spec);
    bool open = audit->paused || wanted == 0 || spec->budget.has_target
                || spec->budget.time_ms != 0 || spec->budget.patience.trials != 0;
    bool grid = strcmp(spec->sampler->name, "grid") == 0;
    /* A failed cell has run. */
    uint64_t got = audit->finished + (grid ? audit->failed : 0);
    if (!open && got != wanted) {
        chaos_violation(audit->report,
                        "%" PRIu64 " trials ended, the sweep's target is %" PRIu64, got,
                        wanted);
    }
}

/* A sweep pauses when its trials fail. That says nothing of what is tested if the
 * trials would have failed anyway. */
static void audit_pause(struct audit *audit, const json_t *sweep)
{
    const json_t *failure = json_object_get(sweep, "failure");
    const char *cause = json_text(sweep, "cause");
    if (audit->failed_alone == 0 || audit->failed_else > 0) {
        chaos_violation(audit->report, "the sweep is paused: %s", cause);
    } else if (failure == NULL) {
        audit->report->failure = mem_strdup(cause);
    } else {
        const char *advice = json_text(failure, "advice");
        audit->report->failure = mem_printf(
            "trial %lld: %s%s%s", json_int(failure, "trial"),
            json_text(failure, "reason"), advice[0] != '\0' ? "; " : "", advice);
    }
}

static void audit_sweep(struct audit *audit)
{
    json_t *ref = json_object();
    json_t *of_sweep = json_object();
    json_put_str(ref, "ref", audit->report->sweep);
    json_put_str(of_sweep, "sweep", audit->report->sweep);
    AUTO_JSON json_t *sweep = ask(audit, "show", ref);
    AUTO_JSON json_t *trials = ask(audit, "trials", of_sweep);
    audit->paused = sweep != NULL && strcmp(json_text(sweep, "state"), "paused") == 0;
    if (sweep != NULL && !audit->paused
        && strcmp(json_text(sweep, "state"), "finished") != 0) {
        chaos_violation(audit->report, "the sweep is %s: %s", json_text(sweep, "state"),
                        json_text(sweep, "cause"));
    }
    audit->report->trials = json_array_size(trials);
    for (size_t i = 0; i < json_array_size(trials); i++) {
        audit_trial(audit, json_array_get(trials, i), i);
    }
    if (audit->paused) {
        audit_pause(audit, sweep);
    }
    audit_target(audit);
}

/* No attempt may run twice, whatever became of it. */
static void audit_executions(struct audit *audit)
{
    size_t pos = 0;
    const struct chaos_execution *execution = NULL;
    while ((execution = chaos_record_next(audit->record, &pos)) != NULL) {
        audit->report->attempts++;
        if (execution->starts > 1) {
            chaos_violation(audit->report,
                            "trial %" PRIu64 " attempt %" PRIu64 ": started %u times",
                            execution->trial, execution->attempt,
                            (unsigned)execution->starts);
        }
        if (execution->trial >= audit->report->trials) {
            chaos_violation(audit->report, "trial %" PRIu64 " ran and is not stored",
                            execution->trial);
        }
    }
}

static void audit_store(struct audit *audit)
{
    AUTO_STRBUF struct strbuf findings = STRBUF_INIT(FINDINGS_BYTES_MAX);
    struct err err = {};
    if (store_audit(audit->reader, &findings, &err) != ERR_OK) {
        chaos_violation(audit->report, "store: %s", err.msg);
    }
    struct str rest = strbuf_str(&findings);
    struct str line;
    while (str_split_next(&rest, '\n', &line)) {
        if (line.len > 0) {
            chaos_violation(audit->report, "store: %.*s", STR_ARG(line));
        }
    }
}

void chaos_audit(const struct chaos_config *config, struct chaos_report *report)
{
    struct audit audit = { .config = config, .report = report };
    struct err err = {};
    map_str_init(&audit.cells);
    map_str_init(&audit.names);
    if (chaos_record_read(config, &audit.record, &err) != ERR_OK
        || store_reader_open(config->home, &audit.reader, &err) != ERR_OK) {
        chaos_violation(report, "cannot audit: %s", err.msg);
    } else {
        learn_names(&audit);
        audit_sweep(&audit);
        audit_executions(&audit);
        audit_store(&audit);
    }
    store_reader_close(audit.reader);
    chaos_record_destroy(audit.record);
    map_str_fini(&audit.cells);
    map_str_fini(&audit.names);
}
