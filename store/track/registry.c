/* SPDX-License-Identifier: Apache-2.0 */
/* registry.c – helpers for all endpoints of the model registry: stage names, lookup of
 * models and versions, their JSON, and the audit log. */
#include <strings.h>

#include "store/track/registry.h"
#include "store/track/track.h"

static const char *const stage_names[STAGE_NR] = { "None", "Staging", "Production",
                                                   "Archived" };

const char *stage_name(enum model_stage stage)
{
    return (unsigned)stage < STAGE_NR ? stage_names[stage] : "None";
}

enum model_stage stage_parse(struct track *t, const char *text)
{
    for (size_t i = 0; i < STAGE_NR; i++) {
        if (strcasecmp(stage_names[i], text) == 0) {
            return (enum model_stage)i;
        }
    }
    if (strcasecmp(text, "Development") != 0) { /* as some call what has no stage */
        db_fail(t->db, ERR_INVALID,
                "Invalid Model Version stage: %.60s. Value must be one of None, "
                "Staging, Production, Archived.",
                text);
    }
    return STAGE_NONE;
}

/* ---- finding ---- */

struct registry_model registry_find(struct db *db, const char *name)
{
    struct registry_model model = {};
    struct stmt *row = stmt_use(db, SQL_MODEL_BY_NAME);
    bind_text(row, name);
    if (stmt_next(row)) {
        model = (struct registry_model){ .id = col_i64(row, 0),
                                         .versions = col_i64(row, 1) };
        stmt_end(row);
    }
    return model;
}

struct registry_model registry_model(struct track *t)
{
    const char *name = track_text(t, "name");
    struct registry_model model = registry_find(t->db, name);
    if (model.id == 0) {
        db_fail(t->db, ERR_NOTFOUND, "Registered Model with name=%.150s not found",
                name);
    }
    return model;
}

struct registry_model registry_version(struct track *t)
{
    struct registry_model model = registry_model(t);
    model.version = track_i64(t, "version");
    struct stmt *row = registry_stmt(t->db, SQL_VERSION_ROW, model.id, model.version);
    if (!stmt_next(row)) {
        db_fail(t->db, ERR_NOTFOUND,
                "Model Version (name=%.120s, version=%lld) not found",
                track_text(t, "name"), (long long)model.version);
    }
    stmt_end(row);
    return model;
}

struct stmt *
registry_stmt(struct db *db, enum sql_id id, int64_t model, int64_t version)
{
    struct stmt *stmt = stmt_of(db, id, (uint64_t)model);
    bind_i64(stmt, version);
    return stmt;
}

/* ---- writing ---- */

struct registry_model registry_insert(struct track *t)
{
    int64_t predecessor = protections_predecessor(t, track_text(t, "name"));
    struct stmt *stmt = stmt_use(t->db, SQL_MODEL_INSERT);
    bind_text(stmt, track_text(t, "name"));
    bind_text(stmt, track_text(t, "description"));
    bind_i64(stmt, t->op->time_ms);
    stmt_do(stmt);
    struct registry_model model = registry_model(t);
    store_grant_creator(t->store, principal_sweep_owner(&t->op->who), SCOPE_MODEL,
                        model.id);
    protections_inherit(t, model.id, predecessor);
    return model;
}

static void put_tag(struct track *t, int64_t model, int64_t version, const json_t *tag)
{
    struct stmt *stmt = registry_stmt(t->db, SQL_MODEL_TAG_PUT, model, version);
    bind_text(stmt, json_str(tag, "key"));
    bind_text(stmt, json_text(tag, "value"));
    stmt_do(stmt);
}

void registry_put_tags(struct track *t, int64_t model, int64_t version)
{
    const json_t *tags = json_object_get(t->request, "tags");
    for (size_t i = 0; i < json_array_size(tags); i++) {
        put_tag(t, model, version, json_array_get(tags, i));
    }
}

void registry_set_tag(struct track *t, int64_t model, int64_t version)
{
    protections_guard_tags(t, model);
    put_tag(t, model, version, t->request);
    registry_note(t, version);
}

void registry_delete_tag(struct track *t, int64_t model, int64_t version)
{
    protections_guard_tags(t, model);
    struct stmt *stmt = registry_stmt(t->db, SQL_MODEL_TAG_DELETE, model, version);
    bind_text(stmt, track_text(t, "key"));
    stmt_do(stmt);
    registry_note(t, version);
}

void registry_drop(struct track *t, int64_t model, int64_t version)
{
    stmt_do(registry_stmt(t->db, SQL_MODEL_DELETE_TAGS, model, version));
    stmt_do(registry_stmt(t->db, SQL_MODEL_DELETE_ALIASES, model, version));
    stmt_do(registry_stmt(t->db, SQL_MODEL_DELETE_REQUESTS, model, version));
    stmt_do(registry_stmt(t->db, SQL_MODEL_DELETE_CHECKS, model, version));
    pins_drop(t, model, version); /* protections remain for protections_inherit */
}

void registry_touch(struct track *t, int64_t model)
{
    struct stmt *stmt = stmt_of(t->db, SQL_MODEL_TOUCH, (uint64_t)model);
    bind_i64(stmt, t->op->time_ms);
    stmt_do(stmt);
}

/* Lets clients that wait for that run's models be notified. */
static void note_run(struct track *t, const char *name, int64_t version)
{
    struct stmt *row = stmt_use(t->db, SQL_VERSION_RUN);
    bind_text(row, name);
    bind_i64(row, version);
    if (stmt_next(row)) {
        const char *run = col_text(row, 0);
        if (run != NULL && run_id_is_valid(run)) {
            memcpy(t->op->model_run.hex, run, sizeof t->op->model_run.hex);
            t->op->model_version = version;
        }
        stmt_end(row);
    }
}

void registry_note_of(struct track *t, const char *name, int64_t version)
{
    if (version > 0) {
        note_run(t, name, version);
    }
    /* Setting and deleting an alias have one path. */
    const char *action = t->op->endpoint == EP_ALIAS_DELETE
                             ? "registered-models/delete-alias"
                             : endpoint_get(t->op->endpoint)->path;
    registry_log(t, name, version, action, t->request);
}

void registry_note(struct track *t, int64_t version)
{
    registry_note_of(t, track_text(t, "name"), version);
}

/* ---- JSON ---- */

/* `"aliases": ["a", "b"]` of one version. */
static void render_version_aliases(struct db *db,
                                   int64_t model,
                                   int64_t version,
                                   struct strbuf *out)
{
    bool any = false;
    struct stmt *row = registry_stmt(db, SQL_MODEL_ALIASES, model, version);
    for (; stmt_next(row); any = true) {
        strbuf_adds(out, any ? ", " : ", \"aliases\": [");
        json_emit_str(str_from(col_text(row, 0)), out);
    }
    strbuf_adds(out, any ? "]" : "");
}

void render_version(struct db *db, int64_t model, int64_t version, struct strbuf *out)
{
    char number[NUM_TEXT_SIZE];
    struct stmt *row = registry_stmt(db, SQL_VERSION_ROW, model, version);
    if (!stmt_next(row)) {
        return;
    }
    num_format_f64((double)version, number);
    strbuf_addc(out, '{');
    render_member(out, "name", col_text(row, 0));
    render_member(out, "version", number);
    render_member(out, "current_stage", stage_name((enum model_stage)col_i64(row, 2)));
    render_member(out, "description", col_is_null(row, 3) ? "" : col_text(row, 3));
    render_member(out, "source", col_text(row, 4));
    render_member(out, "run_id", col_is_null(row, 5) ? "" : col_text(row, 5));
    render_if(out, "run_link", row, 6);
    render_if(out, "user_id", row, 7);
    render_number(out, "creation_timestamp", col_i64(row, 8));
    render_number(out, "last_updated_timestamp", col_i64(row, 9));
    render_member(out, "status", "READY");
    stmt_end(row);
    render_pairs(out, "tags", registry_stmt(db, SQL_MODEL_TAGS, model, version));
    render_version_aliases(db, model, version, out);
    pin_render(db, model, version, out);
    checks_render(db, model, version, out);
    strbuf_addc(out, '}');
}

/* The highest version of each stage in use. */
static void render_latest(struct db *db, int64_t model, struct strbuf *out)
{
    bool any = false;
    struct stmt *row = stmt_of(db, SQL_MODEL_LATEST, (uint64_t)model);
    for (; stmt_next(row); any = true) {
        strbuf_adds(out, any ? ", " : ", \"latest_versions\": [");
        render_version(db, model, col_i64(row, 0), out);
    }
    strbuf_adds(out, any ? "]" : "");
}

static void render_aliases(struct db *db, int64_t model, struct strbuf *out)
{
    bool any = false;
    struct stmt *row = registry_stmt(db, SQL_MODEL_ALIASES, model, 0);
    for (; stmt_next(row); any = true) {
        strbuf_adds(out, any ? ", {" : ", \"aliases\": [{");
        render_member(out, "alias", col_text(row, 0));
        render_member(out, "version", col_text(row, 1));
        strbuf_addc(out, '}');
    }
    strbuf_adds(out, any ? "]" : "");
}

void render_model(struct db *db, int64_t model, struct strbuf *out)
{
    struct stmt *row = stmt_of(db, SQL_MODEL_ROW, (uint64_t)model);
    if (!stmt_next(row)) {
        return;
    }
    strbuf_addc(out, '{');
    render_member(out, "name", col_text(row, 0));
    render_member(out, "description", col_is_null(row, 1) ? "" : col_text(row, 1));
    render_number(out, "creation_timestamp", col_i64(row, 2));
    render_number(out, "last_updated_timestamp", col_i64(row, 3));
    int64_t highest = col_i64(row, 4);
    bool highest_is_deleted = highest > col_i64(row, 5);
    stmt_end(row);
    render_latest(db, model, out);
    render_pairs(out, "tags", registry_stmt(db, SQL_MODEL_TAGS, model, 0));
    render_aliases(db, model, out);
    protections_render(db, model, out);
    if (highest_is_deleted) { /* so that a copy of the registry does not reuse it */
        render_number(out, "highest_version", highest);
    }
    strbuf_addc(out, '}');
}
