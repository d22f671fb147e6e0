/* SPDX-License-Identifier: Apache-2.0 */
/* edges.c – finds what a node was made from, and what was made from it.
 *
 * Upstream follows what each run recorded when it started. Downstream from a step
 * follows the workflow runs instead: a step that ran again and wrote the same bytes
 * also leads to the later steps that were reused, although they name its predecessor.
 */
#include "store/query/lineage/lineage.h"

#include "base/base.h"
#include "store/track/track.h"

/* Autologging records a dataset on every run of a search. Runs that lead to no further
 * node are listed up to this number for each data version, and then counted. */
#define LEAF_RUNS_MAX 20

static bool is_kind(const json_t *node, const char *kind)
{
    return strcmp(json_text(node, "kind"), kind) == 0;
}

/* Takes the node. */
static void push(json_t *out, const char *role, json_t *node)
{
    json_put_str(node, "role", role);
    json_push(out, node);
}

static void
push_run(struct lineage *lineage, json_t *out, const char *role, const char *id)
{
    if (id != NULL) {
        push(out, role, lineage_run(lineage, id));
    }
}

/* Takes the array. */
static void push_all(json_t *out, const char *role, json_t *nodes)
{
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        push(out, role, json_incref(json_array_get(nodes, i)));
    }
    json_decref(nodes);
}

static struct stmt *
run_stmt(struct lineage *lineage, enum sql_id id, const char *run_id)
{
    struct db *db = &lineage->reader->db;
    return stmt_of(db, id, track_find_run(db, run_id).run);
}

static struct stmt *
data_stmt(struct lineage *lineage, enum sql_id id, const json_t *data)
{
    struct stmt *row = stmt_use(&lineage->reader->db, id);
    bind_text(row, json_text(data, "digest"));
    bind_text(row, json_text(data, "name"));
    return row;
}

/* ---- upstream ---- */

static void push_steps(struct lineage *lineage, const char *run_id, json_t *out)
{
    struct db *db = &lineage->reader->db;
    AUTO_JSON json_t *steps = workflow_run_steps(db, track_find_run(db, run_id).run);
    for (size_t i = 0; i < json_array_size(steps); i++) {
        const json_t *step = json_array_get(steps, i);
        push_run(lineage, out, json_flag(step, "reused") ? "reused" : "step",
                 json_str(step, "run"));
    }
}

void lineage_push_sources(struct lineage *lineage, json_t *node, json_t *out)
{
    const char *id = json_text(node, "run_id");
    if (is_kind(node, "data") && json_object_get(node, "role") == NULL) {
        struct stmt *row = data_stmt(lineage, SQL_LINEAGE_PRODUCERS, node);
        while (stmt_next(row)) {
            push_run(lineage, out, "producer", col_text(row, 0));
        }
    } else if (is_kind(node, "data") || is_kind(node, "model")) {
        push_run(lineage, out, "producer", json_str(node, "made_by"));
    } else if (is_kind(node, "workflow")) {
        push_steps(lineage, id, out);
    } else {
        push_all(out, "input", lineage_data(run_stmt(lineage, SQL_LINEAGE_INPUTS, id)));
        push_run(lineage, out, "params", json_str(node, "params_from"));
        push_run(lineage, out, "continue", json_str(node, "continues"));
    }
    /* Scripts often log the dataset on a parent run, and the model on a child. */
    if (is_kind(node, "run") || is_kind(node, "repeat")) {
        const char *parent_id = json_str(node, "parent_id");
        AUTO_JSON json_t *parent =
            parent_id != NULL ? lineage_run(lineage, parent_id) : NULL;
        if (parent != NULL && !is_kind(parent, "workflow")) {
            push(out, "parent", json_incref(parent));
        }
    }
}

/* ---- downstream ---- */

/* Unrelated steps can write equal bytes, such as a list of labels. So an output leads
 * only to the runs that took it from this step, or that a workflow reused after it. */
static bool took_output(struct lineage *lineage, const json_t *data, const char *id)
{
    const char *sweep_id = json_text(data, "output_of");
    const json_t *next = json_object_get(lineage_step_uses(lineage, sweep_id), "next");
    if (json_object_get(next, id) != NULL) {
        return true;
    }
    uint64_t sweep = track_find_run(&lineage->reader->db, sweep_id).run;
    AUTO_JSON json_t *inputs = lineage_data(run_stmt(lineage, SQL_LINEAGE_INPUTS, id));
    for (size_t i = 0; i < json_array_size(inputs); i++) {
        const char *source = json_str(json_array_get(inputs, i), "made_by");
        if (source != NULL
            && stmt_u64(run_stmt(lineage, SQL_RUN_PARENT_OF, source)) == sweep) {
            return true;
        }
    }
    return false;
}

static const char *sweep_of(const json_t *node)
{
    return json_text(node, is_kind(node, "trial") ? "parent_id" : "run_id");
}

static void push_consumers(struct lineage *lineage, json_t *data, json_t *out)
{
    int64_t leaves = 0;
    struct stmt *row = data_stmt(lineage, SQL_LINEAGE_CONSUMERS, data);
    while (stmt_next(row)) {
        if (json_str(data, "output_of") != NULL
            && !took_output(lineage, data, col_text(row, 0))) {
            continue;
        }
        bool is_leaf = col_i64(row, 1) == 0;
        /* One more than fits, so that the walk reports the truncation. */
        if ((!is_leaf || ++leaves <= LEAF_RUNS_MAX)
            && json_array_size(out) <= lineage->rows_left) {
            push_run(lineage, out, "consumer", col_text(row, 0));
        }
    }
    if (leaves > LEAF_RUNS_MAX) {
        json_put_i64(data, "more_runs", leaves - LEAF_RUNS_MAX);
    }
}

/* Whether a later step, which recorded `source` as the trial that supplied it, counts
 * as made from the node. If that trial is of an earlier sweep with an equal result,
 * this sweep's best trial stands for it. */
static bool supplies(struct lineage *lineage, const json_t *node, const char *source)
{
    const char *id = json_text(node, "run_id");
    if (!is_kind(node, "trial") || strcmp(source, id) == 0) {
        return true;
    }
    struct db *db = &lineage->reader->db;
    uint64_t sweep = track_find_run(db, json_text(node, "parent_id")).run;
    AUTO_STANDINGS struct standings standings =
        sweep_standings(lineage->reader, sweep, 1);
    return stmt_u64(run_stmt(lineage, SQL_RUN_PARENT_OF, source)) != sweep
           && standings.ranked > 0
           && standings.trials.ptr[0].run == track_find_run(db, id).run;
}

/* The later step `id` needed `node`: for its outputs, its parameters or its model. */
static void push_dependent(struct lineage *lineage,
                           const json_t *node,
                           const char *id,
                           const json_t *link,
                           json_t *out)
{
    AUTO_FREE char *prefix = mem_printf("%s/", json_text(link, "from"));
    AUTO_JSON json_t *inputs = lineage_data(run_stmt(lineage, SQL_LINEAGE_INPUTS, id));
    bool has_outputs = false;
    for (size_t i = 0; i < json_array_size(inputs); i++) {
        json_t *input = json_array_get(inputs, i);
        if (str_starts(str_from(json_text(input, "name")), str_from(prefix))) {
            has_outputs = true;
            if (supplies(lineage, node, json_text(input, "made_by"))) {
                json_put_str(input, "output_of", sweep_of(node));
                push(out, "output", json_incref(input));
            }
        }
    }
    /* A check appears below the model version that it checked. */
    AUTO_JSON json_t *step =
        has_outputs || is_kind(link, "check") ? NULL : lineage_run(lineage, id);
    if (step != NULL && supplies(lineage, node, json_text(step, "params_from"))) {
        const char *role = json_str(step, "params_from") != NULL ? "params" : "step";
        push(out, role, json_incref(step));
    }
}

/* Test data did not make the model, so it is a field and not a node. */
static void push_check(struct lineage *lineage, const char *id, json_t *out)
{
    json_t *check = lineage_run(lineage, id);
    AUTO_JSON json_t *inputs = lineage_data(run_stmt(lineage, SQL_LINEAGE_INPUTS, id));
    if (json_array_size(inputs) > 0) {
        json_put(check, "test_data", json_incref(json_array_get(inputs, 0)));
    }
    push(out, "check", check);
}

static void push_continuations(struct lineage *lineage, const char *id, json_t *out)
{
    struct stmt *row = stmt_use(&lineage->reader->db, SQL_LINEAGE_CONTINUATIONS);
    bind_text(row, id);
    while (stmt_next(row)) {
        push_run(lineage, out, "continue", col_text(row, 0));
    }
}

void lineage_push_products(struct lineage *lineage, json_t *node, json_t *out)
{
    const char *id = json_str(node, "run_id");
    if (is_kind(node, "data")) {
        push_consumers(lineage, node, out);
    } else if (json_str(node, "checked_by") != NULL) {
        push_check(lineage, json_text(node, "checked_by"), out);
    } else if (id != NULL) {
        push_all(out, "model",
                 lineage_versions(run_stmt(lineage, SQL_LINEAGE_VERSIONS_BELOW, id)));
        push_continuations(lineage, id, out);
    }
    if (json_str(node, "step") != NULL) {
        const char *next = NULL;
        json_t *link = NULL;
        json_t *links =
            json_object_get(lineage_step_uses(lineage, sweep_of(node)), "next");
        json_object_foreach(links, next, link)
        {
            push_dependent(lineage, node, next, link, out);
        }
    }
}
