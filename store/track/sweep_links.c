/* SPDX-License-Identifier: Apache-2.0 */
/* sweep_links.c – links a new sweep's run to its inputs, as MLflow datasets, and a step
 * or cell to its parent. Both are committed together with the sweep. */
#include "base/json.h"
#include "core/matrix_tags.h"
#include "core/spec/input_spec.h"
#include "core/step_tags.h"
#include "store/track/track.h"

/* MLflow allows 36 characters. */
#define DIGEST_DIGITS 32

static char *dataset_source(const struct input_spec *input)
{
    AUTO_JSON json_t *source = json_object_with("hash", input->hash);
    json_put_str(source, "path", input->path);
    json_put_str(source, "kind", input_kind_name(input->kind));
    json_put_i64(source, "size", (int64_t)input->size);
    json_put_i64(source, "files", (int64_t)input->files);
    json_put_optional(source, "run", input->run);
    return json_dump_line(source);
}

static struct stmt *dataset_stmt(struct db *db,
                                 enum sql_id id,
                                 int64_t experiment,
                                 const char *name,
                                 const char *digest)
{
    struct stmt *stmt = stmt_of(db, id, (uint64_t)experiment);
    bind_text(stmt, name);
    bind_text(stmt, digest);
    return stmt;
}

/* Runs share a dataset's row, and two runs may produce the same bytes, so the producer
 * and the path are also tags of the link. SQL_SWEEP_INPUT recognizes the link by its
 * first tag. */
static char *link_tags(const struct input_spec *input)
{
    const char *const pairs[][2] = { { "winnow.hash", input->hash },
                                     { "winnow.run", input->run },
                                     { "winnow.path", input->path } };
    AUTO_STRBUF struct strbuf tags = STRBUF_INIT(SIZE_MAX / 2);
    for (size_t i = 0; i < ARRAY_LEN(pairs); i++) {
        if (pairs[i][1] != NULL) {
            strbuf_addf(&tags, "%c{\"key\":\"%s\",\"value\":", i == 0 ? '[' : ',',
                        pairs[i][0]);
            json_emit_str(str_from(pairs[i][1]), &tags);
            strbuf_addc(&tags, '}');
        }
    }
    strbuf_addc(&tags, ']');
    return strbuf_take(&tags);
}

static void link_input(struct db *db,
                       uint64_t run,
                       int64_t experiment,
                       const struct input_spec *input)
{
    AUTO_FREE char *digest = mem_strndup(input->hash, DIGEST_DIGITS);
    AUTO_FREE char *source = dataset_source(input);
    AUTO_FREE char *tags = link_tags(input);
    struct stmt *stmt =
        dataset_stmt(db, SQL_SWEEP_DATASET_INSERT, experiment, input->name, digest);
    bind_text(stmt, source);
    stmt_do(stmt);
    stmt = dataset_stmt(db, SQL_SWEEP_INPUT_INSERT, experiment, input->name, digest);
    bind_u64(stmt, run);
    bind_text(stmt, tags);
    stmt_do(stmt);
}

void sweep_links_inputs(struct db *db, const struct record *created, int64_t experiment)
{
    const char *text = created->as.sweep_created.text;
    struct input_list inputs = { .len = 0 };
    if (text == NULL || input_list_of_text(text, &inputs, NULL) != ERR_OK) {
        return;
    }
    for (size_t i = 0; i < inputs.len; i++) {
        if (input_is_pinned(&inputs.ptr[i])) {
            link_input(db, created->run_key, experiment, &inputs.ptr[i]);
        }
    }
    input_list_fini(&inputs);
}

void sweep_links_parent(struct store *store, const struct record *created)
{
    const struct rec_sweep_created *sweep = &created->as.sweep_created;
    const char *parent_id = NULL;
    bool is_nested = false;
    for (size_t i = 0; i < sweep->tags_len; i++) {
        is_nested |= strcmp(sweep->tags[i].name, TAG_STEP_KEY) == 0;
        is_nested |= strcmp(sweep->tags[i].name, TAG_CELL) == 0;
        if (strcmp(sweep->tags[i].name, TAG_STEP_PARENT) == 0) {
            parent_id = sweep->tags[i].value;
        }
    }
    uint64_t parent =
        is_nested && parent_id != NULL ? track_find_run(&store->db, parent_id).run : 0;
    if (parent == 0 || parent == created->run_key) {
        return;
    }
    struct stmt *stmt = stmt_of(&store->db, SQL_RUN_PARENT, created->run_key);
    bind_u64(stmt, parent);
    stmt_do(stmt);
    /* For sweeps and trials the tag is computed from the column. */
    int64_t key = names_key(store, TAG_STEP_PARENT);
    stmt = stmt_of(&store->db, SQL_TAG_DELETE, created->run_key);
    bind_i64(stmt, key);
    stmt_do(stmt);
}
