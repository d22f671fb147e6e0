/* SPDX-License-Identifier: Apache-2.0 */
/* workflow_runs.c – reads the steps that a workflow's run records in its tags. Any
 * MLflow client can write these tags, so malformed parts are ignored. */
#include "store/query/lineage/lineage.h"

#include "base/base.h"
#include "store/track/track.h"

static json_t *read_json_tag(struct db *db, uint64_t run, const char *name)
{
    json_t *value = NULL;
    struct stmt *row = stmt_of(db, SQL_TAG_ONE, run);
    bind_text(row, name);
    if (stmt_next(row)) {
        const char *text = col_text(row, 0);
        IGNORE_ERR(json_parse(text, strlen(text), &value, NULL), "counts as absent");
        stmt_end(row);
    }
    return value;
}

static void copy_string(const json_t *from, const char *key, json_t *to)
{
    const char *text = json_text(from, key);
    json_put_optional(to, key, text[0] != '\0' ? text : NULL);
}

static json_t *read_step(struct db *db, uint64_t run, const json_t *declared)
{
    const char *name = json_text(declared, "name");
    AUTO_FREE char *tag = mem_printf("winnow.workflow.step.%s", name);
    AUTO_JSON json_t *recorded = read_json_tag(db, run, tag);
    json_t *step = json_object_with("name", name);
    copy_string(declared, "kind", step);
    json_t *needs = put_array(step, "needs");
    const json_t *names = json_object_get(declared, "needs");
    for (size_t i = 0; i < json_array_size(names); i++) {
        if (json_is_string(json_array_get(names, i))) {
            json_push(needs, json_incref(json_array_get(names, i)));
        }
    }
    json_put_str(step, "state", "waiting");
    copy_string(recorded, "state", step);
    copy_string(recorded, "run", step);
    json_put_bool(step, "reused", json_flag(recorded, "reused"));
    if (json_flag(recorded, "forced")) {
        json_put_bool(step, "forced", true);
    }
    copy_string(recorded, "reason", step);
    copy_string(recorded, "model", step);
    return step;
}

json_t *workflow_run_steps(struct db *db, uint64_t run)
{
    AUTO_JSON json_t *declared = read_json_tag(db, run, "winnow.workflow.steps");
    json_t *steps = json_is_array(declared) ? json_array() : NULL;
    for (size_t i = 0; i < json_array_size(declared); i++) {
        json_push(steps, read_step(db, run, json_array_get(declared, i)));
    }
    return steps;
}

void put_workflow_steps(struct db *db, json_t *object, uint64_t run)
{
    json_t *steps = workflow_run_steps(db, run);
    if (steps == NULL) {
        return;
    }
    json_put(object, "steps", steps);
    for (size_t i = 0; i < json_array_size(steps); i++) {
        json_t *step = json_array_get(steps, i);
        const char *id = json_str(step, "run");
        if (id == NULL) {
            continue;
        }
        struct stmt *row = stmt_of(db, SQL_LINEAGE_RUN, track_find_run(db, id).run);
        json_put_str(step, "run_state", "removed");
        if (stmt_next(row)) {
            put_col_text(step, "run_state", row, 2);
            stmt_end(row);
        }
    }
}

static json_t *uses_of(json_t *index, const char *run_id)
{
    json_t *uses = json_object_get(index, run_id);
    if (uses == NULL) {
        uses = json_object();
        json_put(uses, "next", json_object());
        json_put(index, run_id, uses);
    }
    return uses;
}

/* `run_ids` maps the names of the workflow's steps to their runs. */
static void index_needs(json_t *index, const json_t *step, const json_t *run_ids)
{
    const json_t *needs = json_object_get(step, "needs");
    for (size_t i = 0; i < json_array_size(needs); i++) {
        const char *name = json_string_value(json_array_get(needs, i));
        const char *needed = json_str(run_ids, name);
        if (needed != NULL) {
            json_t *link = json_object_with("from", name);
            copy_string(step, "kind", link);
            json_put(json_object_get(uses_of(index, needed), "next"),
                     json_text(step, "run"), link);
        }
    }
}

static void index_steps(json_t *index, json_t *workflow, const json_t *steps)
{
    AUTO_JSON json_t *run_ids = json_object();
    for (size_t i = 0; i < json_array_size(steps); i++) {
        const json_t *step = json_array_get(steps, i);
        json_copy_member(step, "run", run_ids, json_text(step, "name"));
    }
    for (size_t i = 0; i < json_array_size(steps); i++) {
        const json_t *step = json_array_get(steps, i);
        if (json_str(step, "run") == NULL) {
            continue;
        }
        json_t *uses = uses_of(index, json_text(step, "run"));
        if (json_flag(step, "reused")) {
            json_put_i64(uses, "reused_by", json_int(uses, "reused_by") + 1);
        } else if (json_object_get(uses, "workflow") == NULL) {
            json_put(uses, "workflow", json_incref(workflow));
        }
        /* A result that --reuse accepted was not made from this run's earlier steps. */
        if (!json_flag(step, "forced")) {
            index_needs(index, step, run_ids);
        }
    }
}

json_t *lineage_step_uses(struct lineage *lineage, const char *sweep_id)
{
    struct db *db = &lineage->reader->db;
    if (lineage->step_uses == NULL) {
        lineage->step_uses = json_object();
        struct stmt *row = stmt_use(db, SQL_WORKFLOW_RUNS);
        while (stmt_next(row)) {
            AUTO_JSON json_t *steps = workflow_run_steps(db, col_u64(row, 0));
            AUTO_JSON json_t *workflow = json_object();
            put_col_uuid(workflow, "run_id", row, 1);
            put_col_text(workflow, "name", row, 2);
            index_steps(lineage->step_uses, workflow, steps);
        }
    }
    return json_object_get(lineage->step_uses, sweep_id);
}
