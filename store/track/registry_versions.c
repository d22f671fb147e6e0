/* SPDX-License-Identifier: Apache-2.0 */
/* registry_versions.c – the endpoints for model versions: create, change stage, request
 * a stage, tag and delete.
 *
 * A version number is never reused. A stage request stays open until it is approved or
 * rejected; the outcome is in the registry's events. */
#include "base/json_reader.h"
#include "base/mem.h"
#include "store/track/track.h"

static void answer_version(struct track *t, int64_t model, int64_t version)
{
    strbuf_adds(t->out, "{\"model_version\": ");
    render_version(t->db, model, version, t->out);
    strbuf_addc(t->out, '}');
}

static void get(struct track *t)
{
    struct registry_model model = registry_version(t);
    answer_version(t, model.id, model.version);
}

/* Notes the change and answers with the version. */
static void done(struct track *t, int64_t model, int64_t version)
{
    registry_note(t, version);
    answer_version(t, model, version);
}

/* ---- making ---- */

int64_t registry_add_version(struct track *t)
{
    struct registry_model model = registry_model(t);
    int64_t version = model.versions + 1;
    struct version_origin CLEANUP(version_origin_fini) origin = version_origin(t);
    struct stmt *stmt = registry_stmt(t->db, SQL_VERSION_INSERT, model.id, version);
    bind_text(stmt, track_text(t, "description"));
    bind_text(stmt, track_text(t, "source"));
    bind_text(stmt, origin.run_id);
    bind_text(stmt, track_text(t, "run_link"));
    bind_text(stmt, t->op->user);
    bind_i64(stmt, t->op->time_ms);
    bind_text(stmt, origin.location);
    stmt_do(stmt);
    stmt = registry_stmt(t->db, SQL_VERSION_COUNT, model.id, version);
    bind_i64(stmt, t->op->time_ms);
    stmt_do(stmt);
    registry_put_tags(t, model.id, version);
    if (origin.model != 0) {
        logged_model_add_version(t, origin.model, track_text(t, "name"), version);
    }
    registry_note(t, version);
    return version;
}

static void create(struct track *t)
{
    int64_t version = registry_add_version(t);
    answer_version(t, registry_model(t).id, version);
}

/* ---- changing ---- */

static void touch_model(struct track *t, int64_t model)
{
    struct stmt *stmt = stmt_of(t->db, SQL_MODEL_TOUCH, (uint64_t)model);
    bind_i64(stmt, t->op->time_ms);
    stmt_do(stmt);
}

static void describe(struct track *t)
{
    struct registry_model model = registry_version(t);
    struct stmt *stmt =
        registry_stmt(t->db, SQL_VERSION_DESCRIBE, model.id, model.version);
    bind_text(stmt, track_text(t, "description"));
    bind_i64(stmt, t->op->time_ms);
    stmt_do(stmt);
    done(t, model.id, model.version);
}

static void delete_version(struct track *t)
{
    struct registry_model model = registry_version(t);
    registry_note(t, model.version);
    registry_drop(t, model.id, model.version);
    stmt_do(registry_stmt(t->db, SQL_VERSION_DELETE, model.id, model.version));
    touch_model(t, model.id);
}

static void download_uri(struct track *t)
{
    AUTO_FREE char *uri = registry_location(t);
    strbuf_addc(t->out, '{');
    render_member(t->out, "artifact_uri", uri);
    strbuf_addc(t->out, '}');
}

static void set_tag(struct track *t)
{
    struct registry_model model = registry_version(t);
    registry_set_tag(t, model.id, model.version);
}

static void delete_tag(struct track *t)
{
    struct registry_model model = registry_version(t);
    registry_delete_tag(t, model.id, model.version);
}

/* ---- stages ---- */

/* The version and stage of the request. */
struct moving {
    int64_t model, version;
    enum model_stage stage;
};

static struct moving read_moving(struct track *t)
{
    struct registry_model model = registry_version(t);
    return (struct moving){ model.id, model.version,
                            stage_parse(t, track_text(t, "stage")) };
}

/* The statement about that version in that stage. */
static struct stmt *
moving_stmt(struct track *t, enum sql_id id, const struct moving *moving)
{
    struct stmt *stmt = registry_stmt(t->db, id, moving->model, moving->version);
    bind_i64(stmt, (int64_t)moving->stage);
    return stmt;
}

static void move(struct track *t, const struct moving *moving)
{
    bool archive = json_flag(t->request, "archive_existing_versions");
    bool active = moving->stage == STAGE_STAGING || moving->stage == STAGE_PRODUCTION;
    if (archive && !active) {
        db_fail(t->db, ERR_INVALID,
                "Model version transition cannot archive existing model versions "
                "because '%s' is not an Active stage. Valid stages are Staging and "
                "Production",
                stage_name(moving->stage));
    }
    const enum sql_id statements[] = { SQL_VERSION_STAGE, SQL_VERSION_ARCHIVE };
    for (size_t i = 0; i < (archive ? 2u : 1u); i++) {
        struct stmt *stmt = moving_stmt(t, statements[i], moving);
        bind_i64(stmt, t->op->time_ms);
        stmt_do(stmt);
    }
    touch_model(t, moving->model);
}

static void transition(struct track *t)
{
    struct moving moving = read_moving(t);
    move(t, &moving);
    done(t, moving.model, moving.version);
}

/* ---- requests for a stage ---- */

/* The open request's key; 0: there is none. */
static int64_t find_request(struct track *t, const struct moving *moving)
{
    return stmt_i64(moving_stmt(t, SQL_REQUEST_ONE, moving), 0);
}

static void render_request(struct strbuf *out, struct stmt *row)
{
    strbuf_addc(out, '{');
    render_member(out, "to_stage", stage_name((enum model_stage)col_i64(row, 0)));
    render_if(out, "user_id", row, 1);
    render_if(out, "comment", row, 2);
    render_number(out, "creation_timestamp", col_i64(row, 3));
    strbuf_addc(out, '}');
}

static void list_requests(struct track *t)
{
    bool any = false;
    struct registry_model model = registry_version(t);
    struct stmt *row = registry_stmt(t->db, SQL_REQUESTS, model.id, model.version);
    for (; stmt_next(row); any = true) {
        strbuf_adds(t->out, any ? ", " : "{\"requests\": [");
        render_request(t->out, row);
    }
    strbuf_adds(t->out, any ? "]}" : "");
}

static void request(struct track *t)
{
    struct moving moving = read_moving(t);
    if (find_request(t, &moving) != 0) {
        db_fail(t->db, ERR_EXISTS, "a request for stage %s is already open",
                stage_name(moving.stage));
    }
    struct stmt *stmt = moving_stmt(t, SQL_REQUEST_INSERT, &moving);
    bind_text(stmt, t->op->user);
    bind_text(stmt, track_text(t, "comment"));
    bind_i64(stmt, t->op->time_ms);
    stmt_do(stmt);
    registry_note(t, moving.version);
}

/* Ends the open request; `approved`: the version moves. */
static void decide(struct track *t, bool approved)
{
    struct moving moving = read_moving(t);
    int64_t open = find_request(t, &moving);
    if (open == 0) {
        db_fail(t->db, ERR_NOTFOUND, "no request for stage %s is open",
                stage_name(moving.stage));
    }
    if (approved) {
        move(t, &moving);
    }
    stmt_do(stmt_of(t->db, SQL_REQUEST_DELETE, (uint64_t)open));
    done(t, moving.model, moving.version);
}

static void approve(struct track *t)
{
    decide(t, true);
}

static void reject(struct track *t)
{
    decide(t, false);
}

track_fn registry_versions_fn(enum endpoint_id id)
{
    static const track_fn fns[EP_NR] = {
        [EP_VERSION_CREATE] = create,         [EP_VERSION_GET] = get,
        [EP_VERSION_UPDATE] = describe,       [EP_VERSION_DELETE] = delete_version,
        [EP_VERSION_DOWNLOAD] = download_uri, [EP_VERSION_STAGE] = transition,
        [EP_VERSION_SET_TAG] = set_tag,       [EP_VERSION_DELETE_TAG] = delete_tag,
        [EP_REQUEST_CREATE] = request,        [EP_REQUEST_LIST] = list_requests,
        [EP_REQUEST_APPROVE] = approve,       [EP_REQUEST_REJECT] = reject,
    };
    return fns[id];
}
