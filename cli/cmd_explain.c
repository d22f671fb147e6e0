/* SPDX-License-Identifier: Apache-2.0 */
/* cmd_explain.c – `winnow explain`: why a sweep or trial is as it is.
 * Owns putting together what the store tells (what happened) and what the engine tells
 * (why it is so now). Does not know the words. */
#include "cli/io/io.h"

#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/sys/clock.h"
#include "cli/explain_text.h"
#include "cli/io/output.h"
#include "client/launch/launch.h"
#include "client/reports/live_warnings.h"

/* The history of a trial that was given out a thousand times. */
#define ANSWER_BYTES_MAX ((size_t)64 * 1024 * 1024)

/* The engine's answer about what the history is of. */
static enum err_code ask_engine(const struct where *where,
                                const json_t *history,
                                bool is_table,
                                json_t **now_out,
                                struct err *err)
{
    struct json_reader r = json_reader(history, err);
    bool is_trial = strcmp(json_read_str(&r, "kind"), "trial") == 0;
    const char *sweep = json_read_str(&r, is_trial ? "sweep_id" : "id");
    uint32_t trial = is_trial ? (uint32_t)json_read_i64(&r, "number") : 0;
    if (is_table && is_trial && json_int(history, "end_time") > 0) {
        /* The other trials need not be read. A coordinator has them, and no such
         * option. */
        AUTO_JSON json_t *args = json_pack("{sssIsb}", "sweep", sweep, "trial",
                                           (json_int_t)trial, "alone", true);
        if (where_call(where, "explain", args, now_out, &(struct err){}) == ERR_OK) {
            return ERR_OK;
        }
    }
    return r.code == ERR_OK
               ? where_explain(where, sweep, is_trial ? &trial : NULL, now_out, err)
               : r.code;
}

/* Adds `findings` to a sweep. Their forecast allows for bounds and noise, so it
 * replaces the sweep's own. */
static void put_findings(struct look *look, json_t *sweep)
{
    json_t *findings = NULL;
    if (strcmp(json_text(sweep, "kind"), "sweep") != 0
        || look_ask(look, "findings", "sweep", json_text(sweep, "id"), &findings, NULL)
               != ERR_OK) {
        return;
    }
    json_t *forecast = json_object_get(findings, "forecast");
    if (forecast != NULL) {
        json_put(sweep, "forecast", json_incref(forecast));
    }
    AUTO_JSON json_t *shown = NULL;
    if (look_ask(look, "show", "ref", json_text(sweep, "id"), &shown, NULL) == ERR_OK) {
        result_notes_add(look, shown, findings);
    }
    json_put(sweep, "findings", findings);
}

/* The engine does not know the numbers of an Optuna study. */
static void put_best_study_number(struct look *look, const char *id, json_t *sweep)
{
    AUTO_JSON json_t *best = NULL;
    AUTO_FREE char *ref = mem_printf("%s/%lld", id, json_int(sweep, "best_trial"));
    if (json_object_get(sweep, "best") != NULL
        && look_ask(look, "show", "ref", ref, &best, NULL) == ERR_OK) {
        json_copy_member(best, "study_number", sweep, "best_study_number");
    }
}

/* The value of the fidelity in this trial, or in the newest one of this sweep. */
static void put_level(struct look *look, const json_t *found, const json_t *sweep)
{
    json_t *fidelity = json_object_get(sweep, "fidelity");
    AUTO_JSON json_t *newest = NULL;
    if (fidelity != NULL && json_str(found, "sweep_id") == NULL) {
        const char *state = NULL;
        json_t *count = NULL;
        long long trials = 0;
        json_object_foreach(json_object_get(sweep, "trials"), state, count)
        {
            trials += json_integer_value(count);
        }
        AUTO_FREE char *ref = mem_printf("%s/%lld", json_text(found, "id"), trials - 1);
        IGNORE_ERR(look_ask(look, "show", "ref", ref, &newest, NULL),
                   "it has no trial yet");
        found = newest;
    }
    if (fidelity != NULL) {
        json_copy_member(json_object_get(found, "params"),
                         json_text(fidelity, "parameter"), fidelity, "level");
    }
}

/* Without a coordinator, the engine does not know that one is queued as a job. */
static void put_wait_reason(struct look *look,
                            const struct where *where,
                            json_t *found,
                            json_t *now)
{
    AUTO_JSON json_t *sweep = NULL;
    const char *id = text_or(json_str(found, "sweep_id"), json_text(found, "id"));
    if (look_ask(look, "progress", "sweep", id, &sweep, NULL) != ERR_OK) {
        return;
    }
    wait_reasons_add(NULL, where, sweep);
    const char *reason = json_str(sweep, "waiting");
    if (reason != NULL && json_flag(found, "interrupted")
        && json_str(sweep, "next") == NULL) {
        json_t *reasons = json_array();
        json_push(reasons, json_object_with("text", reason));
        json_put(now, "reasons", reasons);
    }
    json_put_optional(found, "waiting", reason);
}

/* The engine knows neither the sweep's place, nor that its whole matrix is meant. */
static void correct_next(struct look *look,
                         const struct where *where,
                         const char *ref,
                         json_t *found)
{
    AUTO_JSON json_t *sweep = NULL;
    if (look_ask(look, "show", "ref", ref, &sweep, NULL) != ERR_OK) {
        return;
    }
    wait_reasons_add(NULL, where, sweep);
    const json_t *reasons = json_object_get(json_object_get(found, "now"), "reasons");
    for (size_t i = 0; i < json_array_size(reasons); i++) {
        json_t *reason = json_array_get(reasons, i);
        if (json_equal(json_object_get(reason, "change"),
                       json_object_get(found, "next"))) {
            json_put_optional(reason, "change", json_str(sweep, "next"));
        }
    }
    json_put_optional(found, "next", json_str(sweep, "next"));
}

/* A matrix is explained by the cell that the engine finds to determine its state. */
static void choose_cell(struct look *look, const struct where *where, json_t *args)
{
    const char *ref = json_text(args, "ref");
    AUTO_JSON json_t *cells = NULL;
    AUTO_JSON json_t *now = NULL;
    struct err err = {};
    if (look_ask(look, "cells", "ref", ref, &cells, &err) == ERR_OK
        && json_array_size(cells) > 0
        && where_explain(where, ref, NULL, &now, &err) == ERR_OK) {
        const json_t *cell = json_object_get(now, "sweep");
        output_say("'%s' is a matrix; this explains its cell %s, and `winnow show %s` "
                   "lists all",
                   ref, json_text(cell, "name"), ref);
        json_put_str(args, "ref", json_text(cell, "id"));
    }
}

static enum err_code
explain(const struct opts *opts, bool is_table, json_t **found_out, struct err *err)
{
    AUTO_LOOK struct look *look = NULL;
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *found = NULL;
    json_t *now = NULL;
    struct where where;
    where_resolve(opts, &where);
    const char *ref = opts->args_len > 0 ? opts->args[0] : "last";
    json_put_str(args, "ref", ref);
    if (look_open(&where, &look, err) != ERR_OK) {
        return err->code;
    }
    choose_cell(look, &where, args);
    if (look_query(look, "history", args, &found, err) != ERR_OK
        || ask_engine(&where, found, is_table, &now, err) != ERR_OK) {
        return err->code;
    }
    /* This counts all trials, and matters to a trial only if it was interrupted. */
    if (is_table
        && (json_flag(found, "interrupted") || json_str(found, "sweep_id") == NULL)) {
        put_wait_reason(look, &where, found, now);
    }
    if (is_table && json_str(found, "sweep_id") == NULL) {
        put_best_study_number(look, json_text(found, "id"),
                              json_object_get(now, "sweep"));
    }
    put_level(look, found, json_object_get(now, "sweep"));
    json_put(found, "now", now);
    if (is_table && json_flag(found, "interrupted")) {
        correct_next(look, &where, ref, found);
    }
    put_findings(look, found);
    *found_out = json_incref(found);
    return ERR_OK;
}

static int cmd_explain(const struct opts *opts)
{
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(ANSWER_BYTES_MAX);
    AUTO_JSON json_t *found = NULL;
    enum output_format format = OUTPUT_TABLE;
    struct err err = {};
    if (output_format_get(opts, &format, &err) != ERR_OK
        || explain(opts, format == OUTPUT_TABLE, &found, &err) != ERR_OK) {
        return output_fail(&err);
    }
    if (format == OUTPUT_TABLE) {
        explain_print(found, clock_wall(), &out);
    } else {
        output_object(found, format, &out);
    }
    return output_flush_as(&out, format);
}

/* clang-format off */
const struct verb cli_explain = {
    .name = "explain", .fn = cmd_explain, .args = "[REF]", .args_max = 1,
    .options = OPTS(QUERY_OPTIONS),
    .summary = "Explain why a sweep or trial is waiting, failed or ended",
    .text = "REF is a sweep or a trial; the default is the last sweep. Prints its state, the\n"
            "reason, and the command that would change it. The history follows, with the\n"
            "agent and outcome of each attempt and the last output of a failed attempt. It\n"
            "works whether or not a coordinator is running. Times are local.\n\n"
            REF_TEXT,
    .example = "  winnow explain last\n"
               "  winnow explain last/17\n",
};
/* clang-format on */
