/* SPDX-License-Identifier: Apache-2.0 */
/* local_result.c – prints how a sweep ended, and its best trials. */
#include "cli/local_run.h"

#include "base/json_reader.h"
#include "base/times.h"
#include "cli/cli.h"
#include "cli/io/interrupted.h"
#include "cli/io/output.h"
#include "cli/tables/final_table.h"
#include "cli/tables/matrix_report.h"
#include "client/connection/where.h"
#include "client/init/init.h"
#include "client/launch/launch.h"
#include "client/reports/live_warnings.h"
#include "core/spec/next_command.h"
#include "core/spec/spec_facts.h"
#include "core/work_files.h"

/* Prints the cause of the trials' failure on one line. */
static void say_failure(const json_t *sweep, const char *name)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    const json_t *failure = json_object_get(sweep, "failure");
    if (failure != NULL) {
        const char *advice = json_text(failure, "advice");
        output_clean(json_text(failure, "reason"), &text);
        strbuf_adds(&text, advice[0] != '\0' ? "; " : "");
        output_clean(advice, &text);
        output_say("%s/%lld failed: %s", name, (long long)json_int(failure, "trial"),
                   strbuf_cstr(&text));
    }
}

static bool has_only_failures(const json_t *sweep)
{
    const json_t *counts = json_object_get(sweep, "trials");
    return json_int(counts, "failed") > 0
           && json_int(counts, "finished") + json_int(counts, "pruned") == 0;
}

static void say_failed_trials(const struct final_report *report)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    final_report_failures(report->look, report->sweep, &text);
    if (text.len > 0) {
        output_say("%s", strbuf_cstr(&text));
    }
}

/* Appends the last step at which the trial has reported the objective. */
static void add_last_step(const struct final_report *report,
                          const json_t *trial,
                          struct strbuf *out)
{
    AUTO_JSON json_t *metrics = NULL;
    IGNORE_ERR(look_ask(report->look, "metrics", "run", json_text(trial, "run_id"),
                        &metrics, NULL),
               "then only its time is known");
    for (size_t i = 0; i < json_array_size(metrics); i++) {
        const json_t *metric = json_array_get(metrics, i);
        if (strcmp(json_text(metric, "key"), json_text(report->sweep, "metric")) == 0) {
            strbuf_addf(out, " and reached step %lld", json_int(metric, "step"));
        }
    }
}

/* Describes the first cancelled trial, which has run longest. */
static void say_out_of_time(const struct final_report *report)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_JSON json_t *args =
        json_pack("{sssssi}", "sweep", json_text(report->sweep, "id"), "state",
                  "cancelled", "limit", 1);
    AUTO_JSON json_t *trials = NULL;
    IGNORE_ERR(look_query(report->look, "trials", args, &trials, NULL),
               "then it is not described");
    const json_t *trial = json_array_get(trials, 0);
    if (json_int(trial, "start_time") > 0) {
        char span[NUM_TEXT_SIZE];
        times_format_span(json_int(trial, "end_time") - json_int(trial, "start_time"),
                          span);
        strbuf_addf(&text, "; trial %lld ran for %s", json_int(trial, "number"), span);
        add_last_step(report, trial, &text);
    }
    output_say("budget.time ran out before any trial had a result%s",
               strbuf_cstr(&text));
    final_report_say_more_time(report);
}

/* Returns whether the time budget has ended before any result. */
static bool
say_missing_results(const struct final_report *report, bool has_best, bool is_of_optuna)
{
    const json_t *sweep = report->sweep;
    const char *state = json_text(sweep, "state");
    AUTO_JSON json_t *result = NULL;
    if (!has_best && strcmp(state, "failed") == 0
        && look_ask(report->look, "outputs", "sweep", json_text(sweep, "id"), &result,
                    NULL)
               == ERR_OK) {
        output_say("%s", json_text(result, "reason"));
    } else if (strcmp(state, "paused") != 0) { /* say_state has given the error */
        say_failed_trials(report);
    }
    bool is_out_of_time = !is_of_optuna && final_report_ran_out_of_time(sweep)
                          && sweep_text_has_program(json_text(sweep, "text"));
    if (is_out_of_time) {
        say_out_of_time(report);
    } else if (!has_best && result == NULL && !is_of_optuna) {
        output_say("no trial has a value yet");
    }
    return is_out_of_time;
}

/* Prints the sweep's state on one line, unless it is finished or running. */
static void say_state(const struct where *where, const json_t *sweep, const char *state)
{
    AUTO_FREE char *next = interrupted_next(where, sweep);
    const char *cause = json_str(sweep, "cause");
    const char *name = json_str(sweep, "name");
    if (strcmp(state, "paused") == 0) {
        say_failure(sweep, name);
        output_say(
            "sweep %s paused: %s; check winnow trials and winnow logs, then continue "
            "with %s",
            name, cause != NULL ? cause : "no cause given", next);
    } else if (strcmp(state, "finished") != 0 && strcmp(state, "running") != 0) {
        output_say("sweep %s %s%s%s", name, state, cause != NULL ? ": " : "",
                   cause != NULL ? cause : "");
    }
}

static void add_best_mean(const struct final_report *report, struct strbuf *out)
{
    AUTO_JSON json_t *subject = NULL;
    if (look_ask(report->look, "subject", "sweep", json_text(report->sweep, "id"),
                 &subject, NULL)
            == ERR_OK
        && json_str(subject, "best_mean") != NULL) {
        output_clean(json_text(subject, "best_mean"), out);
        strbuf_addc(out, '\n');
    }
}

/* A grid with seeds or without an objective compares, and does not look for one trial.
 */
static void
add_table(const struct final_report *report, bool has_seeds, struct strbuf *out)
{
    const struct sweep_facts facts = sweep_facts_of(json_str(report->sweep, "text"));
    if (json_int(json_object_get(report->sweep, "trials"), "finished") > 1
        && (!facts.has_objective
            || (facts.is_grid && (has_seeds || facts.usual_runs > 1)))) {
        AUTO_STRBUF struct strbuf name = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
        final_report_name(report, &name);
        final_table_add(report->look, report->where, strbuf_cstr(&name), out);
    }
}

static void add_allocation(const struct final_report *report, struct strbuf *out)
{
    AUTO_JSON json_t *allocation = NULL;
    IGNORE_ERR(look_ask(report->look, "allocation", "sweep",
                        json_text(report->sweep, "id"), &allocation, NULL),
               "the result is complete without it");
    if (json_str(allocation, "text") != NULL) {
        strbuf_addf(out, "allocation: %s\n", json_text(allocation, "text"));
    }
    if (json_str(allocation, "advice") != NULL) {
        strbuf_addf(out, "%s\n", json_text(allocation, "advice"));
    }
}

static void drop_printed_notes(const json_t *findings, const json_t *printed)
{
    json_t *notes = json_object_get(findings, "notes");
    for (size_t i = json_array_size(notes); i-- > 0;) {
        json_t *note = json_array_get(notes, i);
        if (json_flag(printed, json_text(note, "kind"))) {
            IGNORE_ERR(json_array_remove(notes, i), "it is there");
        }
    }
}

static int print_result(struct strbuf *text, bool to_stdout)
{
    if (to_stdout) {
        return output_flush(text);
    }
    output_chatter(strbuf_cstr(text));
    return 0;
}

/* The comments in which `init` has marked a guess, each on one line. */
static void repeat_guesses(struct str file, struct strbuf *out)
{
    AUTO_STRBUF struct strbuf guesses = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    struct str line;
    bool continues = false;
    while (str_split_next(&file, '\n', &line)) {
        bool starts = str_starts(line, STR_LIT("# " DRAFT_CHECK));
        continues = starts || (continues && str_starts(line, STR_LIT("# ")));
        if (continues) {
            strbuf_addf(&guesses, "%s%.*s", starts ? "\n" : " ",
                        STR_ARG(str_trim(str_sub(line, 2, SIZE_MAX))));
        }
    }
    for (struct str rest = str_sub(strbuf_str(&guesses), 1, SIZE_MAX);
         rest.len > 0 && str_split_next(&rest, '\n', &line);) {
        AUTO_FREE char *guess = mem_strndup(line.ptr, line.len);
        output_clean(guess, out);
        strbuf_addc(out, '\n');
    }
}

int local_run_result_without(const struct where *where,
                             const char *sweep_id,
                             bool to_stdout,
                             bool quiet,
                             const json_t *printed,
                             const json_t *cells)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *sweep = NULL;
    AUTO_JSON json_t *findings = NULL;
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_STRBUF struct strbuf next = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    struct err err = {};
    const char *state = NULL;
    bool found = false;
    if (look_open(where, &look, &err) != ERR_OK
        || look_ask(look, "show", "ref", sweep_id, &sweep, &err) != ERR_OK
        || json_get_str(sweep, "state", "", &state, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (json_flag(sweep, "interrupted")) {
        wait_reasons_add(NULL, where, sweep);
    }
    if (json_object_get(sweep, "matrix") != NULL) {
        const struct final_report matrix = { look, where, .sweep = sweep };
        matrix_report_table(&matrix, &out);
        int status = print_result(&out, to_stdout);
        return matrix_report_warn(&matrix, printed, cells) ? status : 1;
    }
    AUTO_JSON json_t *importance = NULL;
    if (!progress_shares_terminal()) { /* a script would wait for these, and drop them
                                        */
        IGNORE_ERR(look_ask(look, "findings", "sweep", sweep_id, &findings, NULL),
                   "the result is complete without it");
        importance = final_report_importance(look, sweep);
        result_notes_add(look, sweep, findings);
        drop_printed_notes(findings, printed);
    }
    struct final_report ending = { .look = look,
                                   .where = where,
                                   .sweep = sweep,
                                   .findings = findings,
                                   .importance = importance,
                                   .width = output_width(),
                                   .has_plot = commands_find("plot") != NULL,
                                   .names_model = !quiet };
    add_best_mean(&ending, &out);
    bool has_seeds = out.len > 0;
    if (final_report_best(&ending, &found, &out, &err) != ERR_OK) {
        return output_fail(&err);
    }
    final_report_notes(findings, ending.width, &out);
    final_report_files(&ending, &out);
    add_allocation(&ending, &out);
    add_table(&ending, has_seeds, &out);
    say_state(where, sweep, state);
    /* An Optuna script decides how its study continues, and may run many sweeps. */
    bool is_of_optuna = strstr(json_text(sweep, "text"), OPTUNA_RUNNER) != NULL;
    bool is_out_of_time = say_missing_results(&ending, found, is_of_optuna);
    int status = print_result(&out, to_stdout);
    status = final_report_warn(&ending) || is_out_of_time ? 1 : status;
    repeat_guesses(str_from(json_text(ending.sweep, "text")), &next);
    if (!quiet && !is_of_optuna) {
        final_report_next(&ending, &next);
    }
    output_chatter(strbuf_cstr(&next));
    return strcmp(state, "finished") != 0 || has_only_failures(sweep) ? 1 : status;
}

int local_run_result(const struct where *where,
                     const char *sweep_id,
                     bool to_stdout,
                     bool quiet)
{
    return local_run_result_without(where, sweep_id, to_stdout, quiet, NULL, NULL);
}
