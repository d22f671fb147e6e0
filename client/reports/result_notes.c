/* SPDX-License-Identifier: Apache-2.0 */
/* result_notes.c – the notes on a sweep's result that need its parsed sweep file. */
#include "client/reports/live_warnings.h"

#include "base/json_reader.h"
#include "client/connection/where.h"
#include "core/spec/point.h"
#include "pruners/registry.h"
#include "samplers/registry.h"

struct sweep_spec *stored_sweep_spec(const json_t *sweep)
{
    const char *text = json_text(sweep, "text");
    const struct sweep_spec_input input = { .text = text,
                                            .text_len = strlen(text),
                                            .source = "sweep.yaml",
                                            .samplers = &sampler_registry_all,
                                            .pruners = &pruner_registry_all,
                                            .command_optional = true };
    struct sweep_spec *spec = NULL;
    struct err err = {};
    return sweep_spec_parse(&input, &spec, &err) == ERR_OK ? spec : NULL;
}

/* A pruned trial proves the warning wrong. After an edit the best trial may be of
 * another command, and a resumed one has only a part of its reports in each attempt. */
static char *warn_of_stopping(struct look *look,
                              const struct sweep_spec *spec,
                              const json_t *sweep,
                              const json_t *trial)
{
    AUTO_JSON json_t *metrics = NULL;
    bool is_evidence = json_int(json_object_get(sweep, "trials"), "pruned") == 0
                       && json_int(sweep, "revision") <= 1
                       && json_int(trial, "attempts") == 1;
    if (!sweep_spec_stops(spec) || !is_evidence
        || look_ask(look, "metrics", "run", json_text(trial, "run_id"), &metrics, NULL)
               != ERR_OK) {
        return NULL;
    }
    return stop_warning(spec, metrics);
}

static char *warn_of_removed(const struct space *space, const json_t *trial)
{
    AUTO_FREE double *x = mem_alloc_array(space->len, sizeof *x);
    const json_t *params = json_object_get(trial, "params");
    struct err err = {};
    if (params == NULL || space->open
        || point_from_json(space, params, x, &err) == ERR_OK) {
        return NULL;
    }
    return mem_printf("the best trial, %lld, is outside the edited space: %s",
                      (long long)json_int(trial, "number"), err.msg);
}

/* The trial's point as text; NULL if an edit has removed it from the space. */
static char *point_key(const struct space *space, const json_t *trial)
{
    AUTO_FREE double *x = mem_alloc_array(space->len, sizeof *x);
    AUTO_STRBUF struct strbuf key = STRBUF_INIT(SIZE_MAX);
    struct err err = {};
    if (point_from_json(space, json_object_get(trial, "params"), x, &err) != ERR_OK) {
        return NULL;
    }
    for (size_t i = 0; i < space->len; i++) {
        strbuf_addf(&key, "%a ", x[i]);
    }
    return strbuf_take(&key);
}

/* The points of the space whose trials were all cancelled. */
static size_t count_cancelled_points(const struct space *space, const json_t *trials)
{
    AUTO_JSON json_t *tried = json_object();
    AUTO_JSON json_t *missing = json_object();
    for (size_t i = 0; i < json_array_size(trials); i++) {
        const json_t *trial = json_array_get(trials, i);
        AUTO_FREE char *key = point_key(space, trial);
        if (key != NULL && strcmp(json_text(trial, "state"), "cancelled") != 0) {
            json_put_bool(tried, key, true);
            json_object_del(missing, key);
        } else if (key != NULL && json_object_get(tried, key) == NULL) {
            json_put_bool(missing, key, true);
        }
    }
    return json_object_size(missing);
}

/* Other searches replace a cancelled trial, or do not need its point. An edited grid
 * gives it a new trial. */
static char *
warn_of_cancelled(struct look *look, const struct sweep_spec *spec, const json_t *sweep)
{
    long long count = json_int(json_object_get(sweep, "trials"), "cancelled");
    AUTO_JSON json_t *trials = NULL;
    if (count == 0 || spec->sampler->count == NULL
        || strcmp(json_text(sweep, "state"), "finished") != 0) {
        return NULL;
    }
    if (json_int(sweep, "revision") > 1
        && look_ask(look, "trials", "sweep", json_text(sweep, "id"), &trials, NULL)
               == ERR_OK) {
        count = (long long)count_cancelled_points(spec->space, trials);
    }
    if (count == 0) {
        return NULL;
    }
    return mem_printf("%lld trial%s cancelled, so the grid may lack points; see "
                      "`winnow trials %s --state cancelled`",
                      count, count == 1 ? " was" : "s were", spec->name);
}

static void add_note(json_t *notes, const char *kind, char *owned_text)
{
    AUTO_FREE char *text = owned_text;
    if (text != NULL) {
        json_t *note = json_object_with("kind", kind);
        json_put_str(note, "text", text);
        json_push(notes, note);
    }
}

void result_notes_add(struct look *look, const json_t *sweep, json_t *findings)
{
    json_t *notes = json_object_get(findings, "notes");
    AUTO_JSON json_t *best = NULL;
    AUTO_SWEEP_SPEC struct sweep_spec *spec =
        notes != NULL ? stored_sweep_spec(sweep) : NULL;
    if (spec == NULL
        || look_ask(look, "best", "sweep", json_text(sweep, "id"), &best, NULL)
               != ERR_OK) {
        return;
    }
    const json_t *trial = json_is_array(best) ? json_array_get(best, 0) : best;
    add_note(notes, "stopping", warn_of_stopping(look, spec, sweep, trial));
    add_note(notes, "cancelled", warn_of_cancelled(look, spec, sweep));
    if (json_int(sweep, "revision") > 1) {
        add_note(notes, "outside", warn_of_removed(spec->space, trial));
    }
}
