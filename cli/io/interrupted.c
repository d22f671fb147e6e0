/* SPDX-License-Identifier: Apache-2.0 */
/* interrupted.c – replaces the state, phase and counts of waiting and interrupted rows,
 * and the state of excluded and deleted ones. */
#include "cli/io/interrupted.h"

#include "base/base.h"
#include "base/json_reader.h"
#include "cli/io/io.h"
#include "cli/io/output.h"
#include "core/states.h"

static void show_excluded(json_t *row)
{
    if (!json_is_true(json_object_get(row, "excluded"))) { /* a sweep has a count */
        return;
    }
    json_put_str(row, json_str(row, "state") != NULL ? "state" : "status", "excluded");
    json_object_del(row, "cause");
    json_copy_member(row, "exclusion_reason", row, "cause");
    json_object_del(row, "excluded");
    json_object_del(row, "exclusion_reason");
}

/* Its running trials are counted as `instead`. */
static void show_sweep(json_t *sweep, const char *instead)
{
    json_t *counts = json_object_get(sweep, "trials");
    const char *waiting = json_str(sweep, "waiting");
    /* Short, because a table cuts long cells. */
    AUTO_FREE char *cause =
        json_str(sweep, "next") != NULL
            ? mem_printf("continue with %s", json_text(sweep, "next"))
            : mem_strdup(text_or(waiting, "no process is running it"));
    json_put_str(sweep, "cause", cause);
    json_object_del(sweep, "next");
    json_object_del(sweep, "waiting");
    json_put_i64(counts, instead,
                 json_int(counts, instead) + json_int(counts, "running"));
    json_put_i64(counts, "running", 0);
}

void latest_show(json_t *row)
{
    const json_t *latest = json_object_get(row, "latest");
    if (json_is_object(latest) && json_object_get(row, "run_id") != NULL) {
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
        output_cell(json_object_get(latest, "value"), &text);
        strbuf_addf(&text, " at step %lld", (long long)json_int(latest, "step"));
        json_put_str(row, "latest", strbuf_cstr(&text));
    }
}

static void show_row(json_t *row)
{
    latest_show(row);
    show_excluded(row);
    if (json_flag(row, "deleted")) {
        json_put_str(row, "state", "deleted");
        json_object_del(row, "deleted");
    }
    const char *key = json_str(row, "state") != NULL ? "state" : "status";
    bool waits = json_str(row, "waiting") != NULL;
    if (!waits && !json_flag(row, "interrupted")) {
        if (strcmp(json_text(row, "phase"), trial_phase_name(PHASE_PREPARING)) == 0) {
            json_put_str(row, key, "waiting");
        }
        return;
    }
    json_object_del(row, "interrupted");
    json_object_del(row, "phase");
    json_put_str(row, key, waits ? "waiting" : "interrupted");
    if (json_object_get(row, "trials") != NULL) {
        show_sweep(row, waits ? "queued" : "interrupted");
    }
}

void interrupted_show(json_t *shown)
{
    show_row(shown);
    for (size_t i = 0; i < json_array_size(shown); i++) {
        show_row(json_array_get(shown, i));
    }
}

char *interrupted_next(const struct where *where, const json_t *sweep)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(OUTPUT_TEXT_BYTES_MAX);
    AUTO_FREE char *usual = mem_printf("winnow resume %.8s", json_text(sweep, "id"));
    strbuf_adds(&text, text_or(json_str(sweep, "next"), usual));
    if (str_starts(strbuf_str(&text), STR_LIT("winnow "))) {
        where_add_options(where, &text);
    }
    return strbuf_take(&text);
}

void interrupted_say(const struct where *where, const char *ref)
{
    AUTO_JSON json_t *sweep = NULL;
    if (where_ask(where, "show", "ref", ref, &sweep, NULL) == ERR_OK
        && strcmp(json_text(sweep, "state"), "finished") != 0) {
        AUTO_FREE char *next = interrupted_next(where, sweep);
        output_say("no command is running the sweep; continue with %s", next);
    }
}
