/* SPDX-License-Identifier: Apache-2.0 */
/* registry_models.c – the endpoints for registered models: create, update, rename, tag,
 * alias, delete, and list changes. Every change is logged with its user. */

#include "store/track/monitoring.h"
#include "store/track/registry.h"
#include "store/track/track.h"

static void answer_model(struct track *t, int64_t model)
{
    strbuf_adds(t->out, "{\"registered_model\": ");
    render_model(t->db, model, t->out);
    strbuf_addc(t->out, '}');
}

static void get(struct track *t)
{
    answer_model(t, registry_model(t).id);
}

/* Notes the change and answers with the model. */
static void done(struct track *t, int64_t model, const char *name)
{
    registry_note_of(t, name, 0);
    answer_model(t, model);
}

/* ERR_EXISTS when the name is taken. */
static void check_free(struct track *t, const char *name)
{
    if (registry_find(t->db, name).id != 0) {
        db_fail(t->db, ERR_EXISTS, "Registered Model (name=%.150s) already exists.",
                name);
    }
}

static void create(struct track *t)
{
    const char *name = track_text(t, "name");
    check_free(t, name);
    struct registry_model model = registry_insert(t);
    registry_put_tags(t, model.id, 0);
    done(t, model.id, name);
}

/* Runs a statement with a new text for the model. */
static void change(struct track *t, enum sql_id how, int64_t model, const char *text)
{
    struct stmt *stmt = stmt_of(t->db, how, (uint64_t)model);
    bind_text(stmt, text);
    bind_i64(stmt, t->op->time_ms);
    stmt_do(stmt);
}

static void describe(struct track *t)
{
    struct registry_model model = registry_model(t);
    change(t, SQL_MODEL_DESCRIBE, model.id, track_text(t, "description"));
    done(t, model.id, track_text(t, "name"));
}

static void rename_model(struct track *t)
{
    const char *name = track_text(t, "new_name");
    struct registry_model model = registry_model(t);
    protections_guard(t, model.id, 0);
    if (strcmp(name, track_text(t, "name")) != 0) {
        int64_t predecessor = protections_predecessor(t, name);
        check_free(t, name);
        /* The model's aliases would stand in for protected ones. */
        if (predecessor != model.id && db_ok(t->db)) {
            protections_guard(t, predecessor, 0);
            if (t->db->failure.code == ERR_DENIED) {
                (void)err_set(&t->db->failure, ERR_DENIED,
                              "'%.100s' was the name of a protected model: only its "
                              "approvers may rename another model to it",
                              name);
            }
            protections_inherit(t, model.id, predecessor);
        }
        monitoring_rename(t, track_text(t, "name"), name);
    }
    change(t, SQL_MODEL_RENAME, model.id, name);
    done(t, model.id, name);
}

static void delete_model(struct track *t)
{
    struct registry_model model = registry_model(t);
    protections_guard(t, model.id, 0);
    registry_drop(t, model.id, 0);
    monitoring_delete(t, track_text(t, "name"));
    stmt_do(stmt_of(t->db, SQL_MODEL_DELETE_VERSIONS, (uint64_t)model.id));
    stmt_do(stmt_of(t->db, SQL_MODEL_DELETE, (uint64_t)model.id));
    registry_note(t, 0);
}

/* The highest versions of the stages asked for, or of all in use. */
static void latest(struct track *t)
{
    const json_t *stages = json_object_get(t->request, "stages");
    struct registry_model model = registry_model(t);
    unsigned wanted = json_array_size(stages) > 0 ? 0 : (1u << STAGE_NR) - 1;
    for (size_t i = 0; i < json_array_size(stages); i++) {
        wanted |= 1u << stage_parse(t, json_string_value(json_array_get(stages, i)));
    }
    bool any = false;
    struct stmt *row = stmt_of(t->db, SQL_MODEL_LATEST, (uint64_t)model.id);
    while (stmt_next(row)) {
        if ((wanted >> col_u32(row, 1) & 1) != 0) {
            strbuf_adds(t->out, any ? ", " : "{\"model_versions\": [");
            render_version(t->db, model.id, col_i64(row, 0), t->out);
            any = true;
        }
    }
    strbuf_adds(t->out, any ? "]}" : "");
}

/* ---- tags and aliases ---- */

static void set_tag(struct track *t)
{
    registry_set_tag(t, registry_model(t).id, 0);
}

static void delete_tag(struct track *t)
{
    registry_delete_tag(t, registry_model(t).id, 0);
}

/* The statement about the alias that the request names. */
static struct stmt *alias_stmt(struct track *t, enum sql_id id, int64_t model)
{
    struct stmt *stmt = stmt_of(t->db, id, (uint64_t)model);
    bind_text(stmt, track_text(t, "alias"));
    return stmt;
}

static void set_alias(struct track *t)
{
    AUTO_ASSIGNMENT struct assignment assignment = assignment_read(t);
    assignment_check(t, &assignment);
    assignment_apply(t, &assignment);
}

static void delete_alias(struct track *t)
{
    int64_t model = registry_model(t).id;
    protection_guard(t, model, track_text(t, "alias"));
    stmt_do(alias_stmt(t, SQL_ALIAS_DELETE, model));
    registry_note(t, 0);
}

static void get_alias(struct track *t)
{
    struct registry_model model = registry_model(t);
    int64_t version = stmt_i64(alias_stmt(t, SQL_ALIAS_ONE, model.id), 0);
    if (version == 0) {
        db_fail(t->db, ERR_INVALID, "Registered model alias %.150s not found.",
                track_text(t, "alias"));
    }
    strbuf_adds(t->out, "{\"model_version\": ");
    render_version(t->db, model.id, version, t->out);
    strbuf_addc(t->out, '}');
}

/* ---- what was changed ---- */

#define EVENTS_PAGE_MAX INT64_C(1000)

static void render_event(struct strbuf *out, struct stmt *row, bool has_users)
{
    strbuf_addc(out, '{');
    render_number(out, "id", col_i64(row, 0));
    render_number(out, "timestamp", col_i64(row, 1));
    render_if(out, "user_id", row, 2);
    render_if(out, "verified_user", row, 7);
    if (has_users && !col_is_null(row, 2)
        && (col_is_null(row, 7) || strcmp(col_text(row, 2), col_text(row, 7)) != 0)) {
        strbuf_adds(out, ", \"unverified\": true");
    }
    render_member(out, "name", col_text(row, 3));
    render_if(out, "version", row, 4);
    render_member(out, "action", col_text(row, 5));
    strbuf_addf(out, ", \"request\": %s}", col_text(row, 6));
}

static void events(struct track *t)
{
    const char *token = track_text(t, "page_token");
    int64_t max = track_i64(t, "max_results");
    int64_t last = INT64_MAX;
    int64_t count = 0;
    if (token != NULL && num_parse_i64(str_from(token), &last) != ERR_OK) {
        db_fail(t->db, ERR_INVALID, "Invalid page token '%.60s'", token);
    }
    max = max > 0 && max < EVENTS_PAGE_MAX ? max : EVENTS_PAGE_MAX;
    struct policy *policy = track_policy(t);
    bool has_users = policy_has_users(policy);
    policy_unref(policy);
    struct stmt *row = stmt_use(t->db, SQL_REGISTRY_EVENTS);
    bind_text(row, track_text(t, "name"));
    bind_i64(row, last);
    bind_i64(row, max);
    for (; stmt_next(row); count++) {
        strbuf_adds(t->out, count > 0 ? ", " : "{\"events\": [");
        last = col_i64(row, 0);
        render_event(t->out, row, has_users);
    }
    if (count == max) {
        strbuf_addf(t->out, "], \"next_page_token\": \"%lld\"}", (long long)last);
    } else {
        strbuf_adds(t->out, count > 0 ? "]}" : "");
    }
}

track_fn registry_models_fn(enum endpoint_id id)
{
    static const track_fn fns[EP_NR] = {
        [EP_MODEL_CREATE] = create,       [EP_MODEL_GET] = get,
        [EP_MODEL_UPDATE] = describe,     [EP_MODEL_RENAME] = rename_model,
        [EP_MODEL_DELETE] = delete_model, [EP_MODEL_LATEST] = latest,
        [EP_MODEL_SET_TAG] = set_tag,     [EP_MODEL_DELETE_TAG] = delete_tag,
        [EP_ALIAS_SET] = set_alias,       [EP_ALIAS_GET] = get_alias,
        [EP_ALIAS_DELETE] = delete_alias, [EP_REGISTRY_EVENTS] = events,
    };
    return fns[id];
}
