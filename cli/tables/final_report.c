/* SPDX-License-Identifier: Apache-2.0 */
/* final_report.c – builds the final report. It must not delay the end of a run, so
 * expensive queries are skipped. */
#include "base/minmax.h"
#include "cli/tables/tables.h"
#include "client/reports/levels.h"
#include "core/spec/sweep_spec.h"

#include "base/json_reader.h"
#include "base/shell_word.h"
#include "coordinator/engine/engine.h"
#include "core/cause.h"
#include "core/states.h"
#include "core/work_files.h"

#define LINE_BYTES ((size_t)64 * 1024)
/* Importance is skipped above this many parameter values. */
#define VALUES_MAX 20000
/* Digits of a sweep's id that name it. */
#define ID_DIGITS 8

/* ---- the best trials ------------------------------------------------------------- */

static void add_params(const json_t *trial, struct strbuf *out)
{
    const char *key = NULL;
    json_t *value = NULL;
    json_object_foreach(json_object_get(trial, "params"), key, value)
    {
        strbuf_adds(out, "  ");
        output_clean(key, out);
        strbuf_adds(out, " = ");
        output_cell(value, out);
        strbuf_addc(out, '\n');
    }
}

/* Appends {name, a, b} for each differing parameter; equal ones go to `same`. */
static void
compare(const json_t *a, const json_t *b, struct common_values *same, json_t *rows)
{
    json_t *params[] = { json_object_get(a, "params"), json_object_get(b, "params") };
    for (size_t i = 0; i < ARRAY_LEN(params); i++) {
        const char *key = NULL;
        json_t *value = NULL;
        json_object_foreach(params[i], key, value)
        {
            json_t *other = json_object_get(params[1 - i], key);
            if (i == 1 && other != NULL) {
                continue; /* handled in the first pass */
            }
            if (other != NULL && json_equal(value, other) == 1) {
                common_values_add(same, key, value, OUTPUT_TEXT);
                continue;
            }
            json_t *row = json_object();
            json_push(rows, row);
            json_put_str(row, "name", key);
            json_put(row, i == 0 ? "a" : "b", json_incref(value));
            if (other != NULL) {
                json_put(row, "b", json_incref(other));
            }
        }
    }
}

static enum err_code add_both(const struct final_report *report,
                              const json_t *a,
                              const json_t *b,
                              struct strbuf *out,
                              struct err *err)
{
    AUTO_FREE char *first = mem_printf("trial %lld", (long long)json_int(a, "number"));
    AUTO_FREE char *second = mem_printf("trial %lld", (long long)json_int(b, "number"));
    const struct table_column columns[] = {
        { "name", "", OUTPUT_TEXT, TABLE_KEY },
        { "a", first, OUTPUT_TEXT, TABLE_KEY },
        { "b", second, OUTPUT_TEXT, TABLE_KEY },
    };
    AUTO_TABLE struct table table = { .columns = columns,
                                      .columns_len = ARRAY_LEN(columns),
                                      .width = report->width };
    AUTO_JSON json_t *rows = json_array();
    json_t *value = json_object();
    struct common_values same;
    json_push(rows, value);
    json_put_str(value, "name", json_text(report->sweep, "metric"));
    json_put(value, "a", json_incref(json_object_get(a, "value")));
    json_put(value, "b", json_incref(json_object_get(b, "value")));
    common_values_init(&same, report->width, " in both");
    compare(a, b, &same, rows);
    enum err_code code = table_print(&table, rows, out, err);
    common_values_end(&same, out);
    return code;
}

/* The row of an importance result that has this place in the headline, or NULL. */
static const json_t *headline_row(const json_t *result, int64_t place)
{
    const json_t *rows = json_object_get(result, "parameters");
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        if (json_int(row, "headline") == place) {
            return row;
        }
    }
    return NULL;
}

static void add_headline(const json_t *result, bool named, struct strbuf *out)
{
    if (headline_row(result, 1) == NULL) {
        return;
    }
    strbuf_adds(out,
                named ? "most important parameters for " : "most important parameters");
    output_clean(named ? json_text(result, "metric") : "", out);
    const json_t *row = NULL;
    for (int64_t place = 1; (row = headline_row(result, place)) != NULL; place++) {
        const char *when = json_text(row, "when");
        strbuf_adds(out, place == 1 ? ": " : ", ");
        output_clean(json_text(row, "parameter"), out);
        strbuf_addf(out, " (%.0f %%%s", 100 * json_num(row, "importance"),
                    when[0] != '\0' ? " when " : "");
        output_clean(when, out);
        strbuf_addc(out, ')');
    }
    strbuf_addc(out, '\n');
}

json_t *final_report_importance(struct look *look, const json_t *sweep)
{
    const json_t *trials = json_object_get(sweep, "trials");
    const char *id = json_text(sweep, "id");
    AUTO_JSON json_t *best = NULL;
    json_t *found = NULL;
    if (look_ask(look, "best", "sweep", id, &best, NULL) != ERR_OK) {
        return NULL;
    }
    const json_t *trial = json_is_array(best) ? json_array_get(best, 0) : best;
    int64_t values = (json_int(trials, "finished") + json_int(trials, "pruned"))
                     * (int64_t)json_object_size(json_object_get(trial, "params"));
    return values <= VALUES_MAX
                   && look_ask(look, "importance", "sweep", id, &found, NULL) == ERR_OK
               ? found
               : NULL;
}

/* "most important parameters: lr (61 %), depth (20 %)" */
static void add_importance(const json_t *found, struct strbuf *out)
{
    const json_t *results = json_object_get(found, "objectives");
    if (results == NULL) {
        add_headline(found, false, out);
    }
    for (size_t i = 0; i < json_array_size(results); i++) {
        add_headline(json_array_get(results, i), true, out);
    }
}

/* Trials of the Pareto front that are shown; the heading has this number too. */
#define FRONT_SHOWN 10

/* The Pareto front of a multi-objective sweep. */
static enum err_code
add_front(const struct final_report *report, struct strbuf *out, struct err *err)
{
    static const struct table_column columns[] = {
        { "number", "trial", OUTPUT_TEXT, TABLE_KEY },
        { "value", "", OUTPUT_TEXT, TABLE_KEY },
        { "values.*", "", OUTPUT_TEXT, TABLE_KEY },
        { "params.*", "", OUTPUT_TEXT, TABLE_PLAIN },
    };
    struct table_column titled[ARRAY_LEN(columns)];
    memcpy(titled, columns, sizeof titled);
    titled[1].title = json_text(report->sweep, "metric");
    AUTO_TABLE struct table table = { .columns = titled,
                                      .columns_len = ARRAY_LEN(titled),
                                      .width = report->width };
    AUTO_JSON json_t *front = NULL;
    enum err_code code = look_ask(report->look, "best", "sweep",
                                  json_text(report->sweep, "id"), &front, err);
    size_t len = json_array_size(front);
    if (code != ERR_OK) {
        return code;
    }
    strbuf_addf(out, "Pareto front of %zu trial%s%s:\n", len, len == 1 ? "" : "s",
                len > FRONT_SHOWN ? " (first 10 shown)" : "");
    while (json_array_size(front) > FRONT_SHOWN) {
        IGNORE_ERR(json_array_remove(front, FRONT_SHOWN), "it is there");
    }
    return table_print(&table, front, out, err);
}

static bool lacks_objective(const json_t *sweep)
{
    return json_text(sweep, "metric")[0] == '\0';
}

/* Without an objective no trial is the best, but a single one has results to show. */
static void
add_finished(const struct final_report *report, const json_t *first, struct strbuf *out)
{
    long long finished = json_int(json_object_get(report->sweep, "trials"), "finished");
    AUTO_JSON json_t *run = NULL;
    const char *name = NULL;
    json_t *value = NULL;
    strbuf_addf(out, "%lld trial%s finished\n", finished, finished == 1 ? "" : "s");
    if (finished > 1
        || look_ask(report->look, "show", "ref", json_text(first, "run_id"), &run, NULL)
               != ERR_OK) {
        return;
    }
    json_object_foreach(json_object_get(run, "metrics"), name, value)
    {
        if (output_is_for_tables(name) && !output_repeats_param(run, name)) {
            strbuf_adds(out, "  ");
            output_clean(name, out);
            strbuf_adds(out, ": ");
            output_cell(value, out);
            strbuf_addc(out, '\n');
        }
    }
}

enum err_code final_report_best(const struct final_report *report,
                                bool *found_out,
                                struct strbuf *out,
                                struct err *err)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *best = NULL;
    json_put_str(args, "sweep", json_text(report->sweep, "id"));
    json_put_i64(args, "count", 2);
    look_keep_spelling(report->look);
    enum err_code code = look_query(report->look, "best", args, &best, err);
    const json_t *first = json_array_get(best, 0);
    *found_out = first != NULL;
    if (first == NULL) {
        return code == ERR_NOTFOUND ? ERR_OK : code;
    }
    if (trial_missed_fidelity(first) != NULL) {
        strbuf_addf(out, NO_FULL_TRIAL "\n", trial_missed_fidelity(first),
                    json_num(first, "level"));
    } else if (json_object_get(first, "missed") != NULL) {
        strbuf_adds(out, "no trial meets all constraints; ");
    } else if (lacks_objective(report->sweep)) {
        add_finished(report, first, out);
        return code;
    } else if (json_object_get(report->sweep, "objectives") != NULL) {
        code = add_front(report, out, err);
        add_importance(report->importance, out);
        return code;
    }
    strbuf_addf(out, "best trial %lld: ", (long long)json_int(first, "number"));
    output_cell(json_object_get(first, "value"), out);
    strbuf_addc(out, '\n');
    const json_t *second = json_array_get(best, 1);
    if (second == NULL || !trials_have_same_level(first, second)) {
        add_params(first, out);
    } else {
        code = add_both(report, first, second, out, err);
    }
    add_importance(report->importance, out);
    return code;
}

/* Breaks the line between words and indents its continuation. */
static void add_wrapped(struct str text, size_t width, struct strbuf *out)
{
    struct str word;
    size_t used = 0;
    while (str_split_next(&text, ' ', &word)) {
        bool breaks = width > 0 && used > 0 && used + 1 + display_width(word) > width;
        strbuf_adds(out, breaks ? "\n  " : used > 0 ? " " : "");
        strbuf_add_str(out, word);
        used = (breaks ? 2 : used + (used > 0)) + display_width(word);
    }
    strbuf_addc(out, '\n');
}

void final_report_notes(const json_t *findings, size_t width, struct strbuf *out)
{
    const json_t *notes = json_object_get(findings, "notes");
    for (size_t i = 0; i < json_array_size(notes); i++) {
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(LINE_BYTES);
        const json_t *note = json_array_get(notes, i);
        output_clean(json_text(note, "text"), &text);
        add_wrapped(strbuf_str(&text), width, out);
    }
}

/* ---- warnings -------------------------------------------------------------------- */

static void
add_commonest_error(struct look *look, const json_t *sweep, struct strbuf *out)
{
    AUTO_JSON json_t *failures = NULL;
    IGNORE_ERR(
        look_ask(look, "failures", "sweep", json_text(sweep, "id"), &failures, NULL),
        "then only their number is known");
    const json_t *causes = json_object_get(failures, "causes");
    size_t i = 0;
    while (json_flag(json_array_get(causes, i), "diverged")) {
        i++;
    }
    const json_t *cause = json_array_get(causes, i);
    if (cause == NULL) {
        return;
    }
    long long count = json_int(cause, "count");
    if (count < json_int(json_object_get(sweep, "trials"), "failed")) {
        strbuf_addf(out, ", %lld of them with", count);
    }
    strbuf_adds(out, ": ");
    output_clean(json_text(cause, "cause"), out);
    strbuf_adds(out, json_str(cause, "words") != NULL ? ": " : "");
    output_clean(json_text(cause, "words"), out);
}

void final_report_failures(struct look *look, const json_t *sweep, struct strbuf *out)
{
    const json_t *counts = json_object_get(sweep, "trials");
    long long failed = json_int(counts, "failed");
    long long ended =
        failed + json_int(counts, "finished") + json_int(counts, "pruned");
    const char *advice = json_text(json_object_get(sweep, "failure"), "advice");
    if (failed == 0) {
        return;
    }
    strbuf_addf(out, "%lld of %lld trial%s failed", failed, ended,
                ended == 1 ? "" : "s");
    add_commonest_error(look, sweep, out);
    if (failed == ended && advice[0] != '\0') {
        strbuf_adds(out, "; ");
        output_clean(advice, out);
    }
}

bool final_report_warn(const struct final_report *report)
{
    const char *id = json_text(report->sweep, "id");
    AUTO_JSON json_t *found = NULL;
    AUTO_JSON json_t *history = NULL;
    kept_files_warn(report->look, report->where, report->sweep);
    if (look_ask(report->look, "best", "sweep", id, &found, NULL) == ERR_OK) {
        const json_t *best = json_is_array(found) ? json_array_get(found, 0) : found;
        if (cause_json_is(best, CAUSE_FILES_LOST)
            || cause_json_is(best, CAUSE_FILES_MISSING)) {
            output_say("best trial %lld: %s", (long long)json_int(best, "number"),
                       json_text(best, "cause"));
        }
    }
    if (look_ask(report->look, "history", "ref", id, &history, NULL) != ERR_OK) {
        return false;
    }
    const json_t *events = json_object_get(history, "events");
    for (size_t i = json_array_size(events); i-- > 0;) {
        const json_t *event = json_array_get(events, i);
        if (strcmp(json_text(event, "kind"), "MODEL") == 0) {
            bool is_denied = cause_json_is(event, CAUSE_DENIED);
            bool is_missing = is_denied || cause_json_is(event, CAUSE_NO_VERSION);
            if (is_missing || report->names_model) {
                output_say("%s%s", is_missing ? "model " : "",
                           json_text(event, "cause"));
            }
            return is_denied;
        }
    }
    return false;
}

/* ---- suggested commands ---- */

struct proposal {
    const char *verb; /* NULL: none */
    int64_t trial;    /* -1: the sweep */
    const char *why;
};

/* A trial of the sweep in that state; -1: none. */
static int64_t a_trial(const struct final_report *report, const char *state)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *found = NULL;
    json_put_str(args, "sweep", json_text(report->sweep, "id"));
    json_put_str(args, "state", state);
    json_put_i64(args, "limit", 1);
    bool known = look_query(report->look, "trials", args, &found, NULL) == ERR_OK
                 && json_array_size(found) > 0;
    return known ? json_int(json_array_get(found, 0), "number") : -1;
}

static int64_t best_trial(const struct final_report *report)
{
    AUTO_JSON json_t *best = NULL; /* a list if there are several objectives */
    return look_ask(report->look, "best", "sweep", json_text(report->sweep, "id"),
                    &best, NULL)
                   == ERR_OK
               ? json_int(json_is_array(best) ? json_array_get(best, 0) : best,
                          "number")
               : -1;
}

static bool may_be_lucky(const struct final_report *report)
{
    const json_t *lead = json_object_get(report->findings, "lead");
    return json_flag(lead, "within_noise");
}

static bool needs_wider_range(const struct final_report *report)
{
    const json_t *bounds = json_object_get(report->findings, "bounds");
    bool needs = false;
    for (size_t i = 0; i < json_array_size(bounds); i++) {
        const json_t *bound = json_array_get(bounds, i);
        needs = needs || !json_flag(bound, "natural");
    }
    return needs;
}

/* Replaces the proposal if the best trial has a command. */
static void propose_training(const struct final_report *report, struct proposal *out)
{
    AUTO_JSON json_t *best = NULL;
    if (look_ask(report->look, "best", "sweep", json_text(report->sweep, "id"), &best,
                 NULL)
            == ERR_OK
        && (json_str(best, "command") != NULL
            || json_object_get(best, "in_copy") != NULL)) {
        *out =
            json_str(best, "command") == NULL
                    || strstr(json_text(best, "command"), "winnow script ") != NULL
                ? (struct proposal){ "best --source tuned", -1,
                                     "your code with the best values" }
                : (struct proposal){ "best --command", -1, "the best trial's command" };
    }
}

/* Whether certain values fail every time, as batches that are too large do. */
static bool params_explain_failures(const struct final_report *report)
{
    AUTO_JSON json_t *failures = NULL;
    bool explain = look_ask(report->look, "failures", "sweep",
                            json_text(report->sweep, "id"), &failures, NULL)
                   == ERR_OK;
    const json_t *causes = json_object_get(failures, "causes");
    for (size_t i = 0; i < json_array_size(causes) && explain; i++) {
        const json_t *rule = json_object_get(json_array_get(causes, i), "rule");
        explain = rule != NULL && json_int(rule, "others_failed") == 0
                  && json_int(rule, "failed") == json_int(rule, "trials");
    }
    return explain;
}

static struct proposal propose_for_search(const struct final_report *report)
{
    if (needs_wider_range(report)) {
        return (struct proposal){ "init --from", -1,
                                  "write a sweep with wider ranges" };
    }
    return report->has_plot
               ? (struct proposal){ "plot history", -1, "optimization history" }
               : (struct proposal){ "best -k 10", -1, "the ten best trials" };
}

#define PROPOSALS 4

static void propose(const struct final_report *report, struct proposal out[PROPOSALS])
{
    const char *state = json_text(report->sweep, "state");
    int64_t best = best_trial(report);
    int64_t failed =
        best < 0 || strcmp(state, "paused") == 0 ? a_trial(report, "failed") : -1;
    const char *next = json_str(report->sweep, "next");
    bool open = next != NULL
                    ? str_starts(str_from(next), STR_LIT("winnow resume "))
                    : strcmp(state, "running") == 0 || strcmp(state, "paused") == 0;
    struct proposal rerun =
        open ? (struct proposal){ "resume", -1, "continue the sweep" }
             : (struct proposal){ "retry", -1, "rerun the failed trials" };
    struct proposal why = { "explain", -1, "why it ended and how to continue" };
    if (failed >= 0) {
        out[0] = (struct proposal){ "logs", failed, "output of a failed trial" };
        out[1] = (struct proposal){ "explain", failed, "why it failed" };
        out[2] = rerun;
    } else if (open) {
        out[0] = rerun;
        out[1] = (struct proposal){ "explain", -1, "why it is not running" };
        out[2] = (struct proposal){ "trials", -1, "results so far" };
    } else if (best >= 0 && lacks_objective(report->sweep)) {
        out[0] = (struct proposal){ "logs", best, "output of the command" };
        out[1] = (struct proposal){ "show", best, "its parameters, metrics and files" };
        out[2] = why;
    } else if (best >= 0) {
        out[0] = propose_for_search(report);
        out[1] = why;
        out[2] = may_be_lucky(report)
                     ? (struct proposal){ "confirm", -1, "was the best trial lucky?" }
                 : report->where->connect == NULL
                     ? (struct proposal){ "reproduce", best, "rerun the best trial" }
                     : (struct proposal){ "show", best, "details of the best trial" };
        propose_training(report, may_be_lucky(report) ? &out[1] : &out[2]);
    } else {
        out[0] = why;
        out[1] = (struct proposal){ "trials", -1, "the state of each trial" };
        out[2] = (struct proposal){ "logs", -1, "output of the trials" };
    }
    if (failed < 0 && !open
        && json_int(json_object_get(report->sweep, "trials"), "failed") > 0) {
        out[1] = params_explain_failures(report)
                     ? (struct proposal){ "failures", -1, "the values that fail" }
                     : rerun;
    }
    out[3] = (struct proposal){ "ui", -1, "browse the results" };
}

void final_report_name(const struct final_report *report, struct strbuf *out)
{
    const char *name = json_text(report->sweep, "name");
    const char *id = json_text(report->sweep, "id");
    AUTO_JSON json_t *found = NULL;
    bool newest = look_ask(report->look, "resolve", "ref", name, &found, NULL) == ERR_OK
                  && strcmp(json_text(found, "run_id"), id) == 0;
    if (newest) {
        output_clean(name, out);
    } else {
        strbuf_add_str(out, str_sub(str_from(id), 0, ID_DIGITS));
    }
}

bool final_report_ran_out_of_time(const json_t *sweep)
{
    const json_t *counts = json_object_get(sweep, "trials");
    return sweep_end_of_text(json_text(sweep, "cause")) == SWEEP_END_TIME
           && strcmp(json_text(sweep, "state"), "finished") == 0
           && json_int(counts, "finished") + json_int(counts, "pruned") == 0;
}

void final_report_say_more_time(const struct final_report *report)
{
    AUTO_STRBUF struct strbuf args = STRBUF_INIT(LINE_BYTES);
    final_report_name(report, &args);
    where_add_options(report->where, &args);
    if (json_int(json_object_get(report->sweep, "trials"), "cancelled") > 0) {
        output_say("to run the cancelled trials to their end: winnow retry %s --state "
                   "cancelled && winnow resume %s",
                   strbuf_cstr(&args), strbuf_cstr(&args));
    }
    output_say(
        "to search longer, raise budget.time in the sweep file and run it again");
}

void final_report_files(const struct final_report *report, struct strbuf *out)
{
    AUTO_STRBUF struct strbuf name = STRBUF_INIT(LINE_BYTES);
    final_report_name(report, &name);
    kept_files_locate(report->look, report->where, report->sweep, strbuf_cstr(&name),
                      out);
}

void final_report_next(const struct final_report *report, struct strbuf *out)
{
    AUTO_STRBUF struct strbuf name = STRBUF_INIT(LINE_BYTES);
    AUTO_STRBUF struct strbuf place = STRBUF_INIT(LINE_BYTES);
    struct strbuf lines[PROPOSALS];
    struct proposal proposals[PROPOSALS];
    size_t widest = 0;
    propose(report, proposals);
    final_report_name(report, &name);
    where_add_options(report->where, &place);
    for (size_t i = 0; i < PROPOSALS; i++) {
        AUTO_FREE char *trial = proposals[i].trial >= 0
                                    ? mem_printf("%s/%lld", strbuf_cstr(&name),
                                                 (long long)proposals[i].trial)
                                    : mem_strdup(strbuf_cstr(&name));
        lines[i] = STRBUF_INIT(LINE_BYTES);
        strbuf_addf(&lines[i], "  winnow %s ", proposals[i].verb);
        shell_word_add(trial, " ", &lines[i]);
        strbuf_add_str(&lines[i], strbuf_str(&place));
        size_t width = display_width(strbuf_str(&lines[i]));
        widest = MAX_OF(width, widest);
    }
    strbuf_adds(out, "next:\n");
    for (size_t i = 0; i < PROPOSALS; i++) {
        bool fits =
            report->width == 0
            || widest + strlen("  # ") + strlen(proposals[i].why) <= report->width;
        display_pad(strbuf_str(&lines[i]),
                    fits ? widest : display_width(strbuf_str(&lines[i])), DISPLAY_LEFT,
                    out);
        strbuf_addf(out, "%s%s\n", fits ? "  # " : "", fits ? proposals[i].why : "");
        strbuf_fini(&lines[i]);
    }
}
