/* SPDX-License-Identifier: Apache-2.0 */
/* sweep_list.c – lets commands treat a sweep and the cells of a matrix alike. */
#include "client/connection/sweep_list.h"

#include "base/base.h"
#include "base/json_reader.h"

json_t *sweep_list(struct look *look, const char *ref)
{
    AUTO_JSON json_t *cells = NULL;
    IGNORE_ERR(look_ask(look, "cells", "ref", ref, &cells, NULL),
               "the next query reports it");
    return json_array_size(cells) > 0 ? json_incref(cells)
                                      : json_pack("[o]", json_object_with("id", ref));
}

/* A sweep's files and logs are those of its trials' own runs. */
static void warn_of_failed_seed(struct look *look, const json_t *sweep, warn_fn *warn)
{
    AUTO_JSON json_t *trial = NULL;
    AUTO_FREE char *ref = mem_printf("%s/0", json_text(sweep, "id"));
    if (look_ask(look, "show", "ref", ref, &trial, NULL) == ERR_OK
        && json_flag(json_object_get(trial, "stand_in"), "first_failed")) {
        warn("the first run of %s failed; for one that finished, use %s/best",
             json_text(sweep, "name"), json_text(sweep, "name"));
    }
}

/* Only a cell without `space` finishes after a failed first run. */
static void
use_stand_ins(struct look *look, const json_t *items, bool is_best, warn_fn *warn)
{
    bool has_warned = false;
    for (size_t i = 0; i < json_array_size(items); i++) {
        AUTO_JSON json_t *trial = NULL;
        json_t *item = json_array_get(items, i);
        IGNORE_ERR(look_ask(look, "show", "ref", json_text(item, "id"), &trial, NULL),
                   "the next query fails too");
        if (json_object_get(trial, "trials") != NULL) {
            warn_of_failed_seed(look, trial, warn);
        }
        const json_t *stand_in = json_object_get(trial, "stand_in");
        const char *run = json_str(stand_in, "run_id");
        if (json_flag(stand_in, "first_failed")) {
            warn("the first run of %s failed; %s repeat %lld (%.8s)",
                 json_text(trial, "name"),
                 is_best ? "using" : "for one that finished, use",
                 (long long)json_int(stand_in, "repeat"), run);
            if (is_best) {
                json_put_str(item, "id", run);
            }
            continue;
        }
        const json_t *own = json_array_get(json_object_get(trial, "runs_list"), 0);
        if (json_flag(own, "removed") && !has_warned) {
            warn("a trial's own files, log and curves here are of a seed that was "
                 "removed from the sweep file");
            has_warned = true;
        }
        if (run != NULL) {
            warn("for a current seed of %s: `winnow logs %.8s`, `winnow metrics %.8s`, "
                 "or to make its files `winnow reproduce %.8s`",
                 json_text(trial, "name"), run, run, run);
        }
    }
}

/* The PARENT of PARENT/best; owned. NULL for any other reference. */
static char *parent_of_best(const char *ref)
{
    const char *slash = strrchr(ref, '/');
    return slash != NULL && strcmp(slash, "/best") == 0
               ? mem_strndup(ref, (size_t)(slash - ref))
               : NULL;
}

static void warn_of_study(const json_t *subject, warn_fn *warn)
{
    if (json_str(subject, "study_note") != NULL) {
        warn("%s", json_text(subject, "study_note"));
    }
}

void sweep_warn_of_study(struct look *look, const char *sweep, warn_fn *warn)
{
    AUTO_JSON json_t *subject = NULL;
    if (look_ask(look, "subject", "sweep", sweep, &subject, NULL) == ERR_OK) {
        warn_of_study(subject, warn);
    }
}

void best_ref_warn(struct look *look, const char *ref, warn_fn *warn)
{
    AUTO_FREE char *sweep = parent_of_best(ref);
    AUTO_JSON json_t *subject = NULL;
    if (sweep == NULL
        || look_ask(look, "subject", "sweep", sweep, &subject, NULL) != ERR_OK) {
        return;
    }
    warn_of_study(subject, warn);
    long long front_size = json_int(subject, "front_size");
    if (front_size > 1) {
        warn(
            "%s is the best trial in the first objective only; `winnow best` lists all "
            "%lld trials of the Pareto front",
            ref, front_size);
    }
}

enum err_code sweep_list_runs(
    struct look *look, const char *ref, warn_fn *warn, json_t **out, struct err *err)
{
    AUTO_FREE char *head = parent_of_best(ref);
    AUTO_JSON json_t *cells = head != NULL ? sweep_list(look, head) : NULL;
    if (json_str(json_array_get(cells, 0), "name") == NULL) {
        *out = sweep_list(look, ref);
        use_stand_ins(look, *out, head != NULL, warn);
        best_ref_warn(look, ref, warn);
        return ERR_OK;
    }
    *out = json_array();
    for (size_t i = 0; i < json_array_size(cells); i++) {
        json_t *cell = json_array_get(cells, i);
        AUTO_FREE char *best = mem_printf("%s/best", json_text(cell, "id"));
        AUTO_JSON json_t *found = NULL;
        struct err missing = {};
        if (look_ask(look, "resolve", "ref", best, &found, &missing) == ERR_OK) {
            json_copy_member(found, "run_id", cell, "id");
            json_push(*out, json_incref(cell));
        } else {
            warn("%s", missing.msg);
        }
    }
    use_stand_ins(look, *out, true, warn);
    return json_array_size(*out) > 0
               ? ERR_OK
               : err_set(err, ERR_NOTFOUND, "no cell of '%s' has a best trial", head);
}

void sweep_list_add_rows(const json_t *item, const json_t *own, json_t *rows)
{
    for (size_t i = 0; i < json_array_size(own); i++) {
        json_t *row = json_object();
        json_put_optional(row, "cell", json_str(item, "name"));
        IGNORE_ERR(json_object_update(row, json_array_get(own, i)), "both are objects");
        json_push(rows, row);
    }
}
