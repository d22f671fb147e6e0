/* SPDX-License-Identifier: Apache-2.0 */
/* query_lineage.c – the `lineage` query: finds its subjects, and walks from each in
 * both directions, depth first. A node is expanded once per walk, which also ends the
 * cycle of a step that copies its input. */
#include "store/query/lineage/lineage.h"

#include "base/base.h"

/* Rows of one response. */
#define LINEAGE_ROWS_MAX 10000

/* Adds the node to the set; false if it was there. The same bytes from another run
 * have other sources and other consumers. */
static bool visit(json_t *set, const json_t *node, bool upstream)
{
    bool by_hash = json_str(node, "hash") != NULL;
    AUTO_FREE char *key =
        mem_printf("%s %s %lld %s %s", json_text(node, "run_id"),
                   json_text(node, "digest"), (long long)json_int(node, "version"),
                   json_text(node, upstream ? "made_by" : "output_of"),
                   by_hash ? "" : json_text(node, "name"));
    bool is_new = json_object_get(set, key) == NULL;
    json_put_bool(set, key, true);
    return is_new;
}

/* Pushes the node's neighbours so that the first is on top. */
static void expand(struct lineage *lineage, json_t *node, bool upstream, json_t *stack)
{
    AUTO_JSON json_t *found = json_array();
    AUTO_JSON json_t *listed = json_object();
    (upstream ? lineage_push_sources : lineage_push_products)(lineage, node, found);
    for (size_t i = json_array_size(found); i-- > 0;) {
        json_t *next = json_array_get(found, i);
        json_put_i64(next, "depth", json_int(node, "depth") + 1);
        /* Several steps can lead to the same output. */
        if (upstream || visit(listed, next, false)) {
            json_push(stack, json_incref(next));
        }
    }
}

static void walk(struct lineage *lineage, json_t *subject, bool upstream)
{
    AUTO_JSON json_t *stack = json_array();
    AUTO_JSON json_t *visited = json_object();
    json_t *rows = put_array(subject, upstream ? "upstream" : "downstream");
    (void)visit(visited, subject, upstream);
    expand(lineage, subject, upstream, stack);
    for (; json_array_size(stack) > 0 && lineage->rows_left > 0; lineage->rows_left--) {
        size_t top = json_array_size(stack) - 1;
        json_t *node = json_incref(json_array_get(stack, top));
        json_push(rows, node);
        IGNORE_ERR(json_array_remove(stack, top), "it is there");
        if (visit(visited, node, upstream)) {
            expand(lineage, node, upstream, stack);
        } else {
            json_put_bool(node, "repeated", true);
        }
    }
    lineage->truncated = lineage->truncated || json_array_size(stack) > 0;
}

static json_t *find_data(struct db *db, const char *text)
{
    struct stmt *row = stmt_use(db, SQL_LINEAGE_DATA_FIND);
    bind_text(row, text);
    bind_i64(row, LINEAGE_ROWS_MAX);
    json_t *found = lineage_data(row);
    if (json_array_size(found) == 0) {
        AUTO_FREE char *near = nearest_name(stmt_use(db, SQL_DATASET_NAMES), text, "");
        db_fail(db, ERR_NOTFOUND, "no data has the name or hash '%.80s'%s", text, near);
    }
    return found;
}

static json_t *find_version(struct db *db, const char *name, const char *version)
{
    int64_t number = 0;
    if (version == NULL || num_parse_i64(str_from(version), &number) != ERR_OK) {
        db_fail(db, ERR_USAGE, "'model' needs a 'version', which is a number");
    }
    struct stmt *row = stmt_use(db, SQL_LINEAGE_VERSION_ONE);
    bind_text(row, name);
    bind_i64(row, number);
    json_t *found = lineage_versions(row);
    if (json_array_size(found) == 0) {
        db_fail(db, ERR_NOTFOUND, "no version %lld of model '%.100s'",
                (long long)number, name);
    }
    return found;
}

static json_t *find_subjects(struct lineage *lineage, struct json_reader *args)
{
    struct db *db = &lineage->reader->db;
    const char *run = NULL;
    const char *model = NULL;
    const char *version = NULL;
    const char *data = NULL;
    json_read_opt_str(args, "run", &run);
    json_read_opt_str(args, "model", &model);
    json_read_opt_str(args, "version", &version);
    json_read_opt_str(args, "data", &data);
    if ((run != NULL) + (model != NULL || version != NULL) + (data != NULL) != 1
        || (version != NULL && model == NULL)) {
        db_fail(db, ERR_USAGE,
                "specify one of 'run', 'data', or 'model' with 'version'");
        return json_array();
    }
    if (run == NULL) {
        return data != NULL ? find_data(db, data) : find_version(db, model, version);
    }
    AUTO_REF struct ref ref = ref_find(lineage->reader, run);
    json_t *found = json_array();
    json_push(found, lineage_run(lineage, ref.run_id.hex));
    return found;
}

json_t *query_lineage(struct store_reader *reader, struct json_reader *args)
{
    struct lineage lineage = { .reader = reader, .rows_left = LINEAGE_ROWS_MAX };
    AUTO_JSON json_t *found = find_subjects(&lineage, args);
    json_t *response = json_object();
    json_t *subjects = put_array(response, "subjects");
    for (size_t i = 0; i < json_array_size(found) && !lineage.truncated; i++) {
        json_push(subjects, json_incref(json_array_get(found, i)));
        walk(&lineage, json_array_get(found, i), true);
        walk(&lineage, json_array_get(found, i), false);
    }
    json_put_bool(response, "truncated", lineage.truncated);
    json_decref(lineage.step_uses);
    return response;
}
