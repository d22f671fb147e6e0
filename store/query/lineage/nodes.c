/* SPDX-License-Identifier: Apache-2.0 */
/* nodes.c – describes runs, data versions and model versions as nodes of a lineage. */
#include "store/query/lineage/lineage.h"

#include <string.h>

#include "core/spec/spec_continue.h"
#include "core/step_tags.h"
#include "store/track/track.h"

/* `package` is the one that a trial started with; NULL: unknown. The tags describe the
 * sweep's newest package, so their commit may not be the trial's. */
static void put_code(json_t *node, const json_t *tags, const char *package)
{
    AUTO_JSON json_t *code = json_object();
    const char *newest = json_str(tags, "winnow.project.hash");
    json_put_optional(code, "package", package != NULL ? package : newest);
    if (package == NULL || newest == NULL || strcmp(package, newest) == 0) {
        json_copy_member(tags, "mlflow.source.git.commit", code, "commit");
        if (strcmp(json_text(tags, "winnow.source.dirty"), "true") == 0) {
            json_put_bool(code, "dirty", true);
        }
    }
    if (json_str(tags, "winnow.project.changed") != NULL) {
        json_put_bool(code, "changed", true);
    }
    if (json_object_size(code) > 0) {
        json_put(node, "code", json_incref(code));
    }
}

json_t *lineage_run(struct lineage *lineage, const char *run_id)
{
    struct db *db = &lineage->reader->db;
    struct track_run run = track_find_run(db, run_id);
    json_t *node = json_object_with("kind", "run");
    json_put_str(node, "run_id", run_id);
    json_put_str(node, "state", "removed");
    AUTO_JSON json_t *tagged = json_object();
    put_tags(lineage->reader, tagged, run.run);
    const json_t *tags = json_object_get(tagged, "tags");
    struct stmt *row = stmt_of(db, SQL_LINEAGE_RUN, run.run);
    if (!stmt_next(row)) {
        return node;
    }
    put_col_text(node, "kind", row, 0);
    put_col_text(node, "name", row, 1);
    put_col_text(node, "state", row, 2);
    put_col_uuid(node, "parent_id", row, 3);
    put_code(node, tags, col_text(row, 4));
    stmt_end(row);
    put_interrupted(lineage->reader, node, run.run);
    json_copy_member(tags, TAG_SOURCE_RUN, node, "continues");
    if (json_str(tags, "winnow.workflow") != NULL && run.kind == RUN_CLIENT) {
        json_put_str(node, "kind", "workflow");
    }
    if (json_str(tags, TAG_STEP) != NULL) {
        const json_t *uses = lineage_step_uses(
            lineage, run.kind == RUN_TRIAL ? json_text(node, "parent_id") : run_id);
        json_copy_member(tags, TAG_STEP, node, "step");
        json_copy_member(tags, "winnow.step.params", node, "params_from");
        json_copy_member(uses, "workflow", node, "workflow");
        json_copy_member(uses, "reused_by", node, "reused_by");
    }
    return node;
}

json_t *lineage_data(struct stmt *row)
{
    static const char *const keys[] = { "name", "digest", "source_type",
                                        "hash", "source", "made_by" };
    json_t *nodes = json_array();
    while (stmt_next(row)) {
        json_t *node = json_object_with("kind", "data");
        json_push(nodes, node);
        for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
            put_col_text(node, keys[i], row, (int)i);
        }
        if (json_str(node, "made_by") != NULL) {
            json_object_del(node, "source"); /* an output's name contains its path */
        }
    }
    return nodes;
}

json_t *lineage_versions(struct stmt *row)
{
    json_t *nodes = json_array();
    while (stmt_next(row)) {
        json_t *node = json_object_with("kind", "model");
        json_t *aliases = NULL;
        const char *text = col_text(row, 3);
        json_push(nodes, node);
        put_col_text(node, "name", row, 0);
        put_col_i64(node, "version", row, 1);
        put_col_text(node, "made_by", row, 2);
        put_col_text(node, "checked_by", row, 4);
        if (json_parse(text, strlen(text), &aliases, NULL) == ERR_OK) {
            json_put(node, "aliases", aliases);
        }
    }
    return nodes;
}
