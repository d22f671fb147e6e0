/* SPDX-License-Identifier: Apache-2.0 */
/* webhooks.c – the endpoints that add, remove and list webhooks, and record how far
 * each has been served. endpoints.def restricts them to admins. */
#include "store/webhooks.h"

#include <sodium.h>

#include "base/ascii.h"
#include "base/base.h"
#include "base/sys/clock.h"
#include "core/notify/notify.h"
#include "store/track/audit/audit.h"
#include "store/track/registry.h"

/* Each has a thread in the coordinator. */
#define WEBHOOKS_MAX 32

static bool is_registry_action(const char *path)
{
    return text_has_head(path, "registered-models", '/')
           || text_has_head(path, "model-versions", '/')
           || text_has_head(path, "transition-requests", '/');
}

/* By the same rule as deliveries. */
static bool matches(struct db *db, const char *pattern, const char *action)
{
    struct stmt *row = stmt_use(db, SQL_AUDIT_GLOB);
    bind_text(row, action);
    bind_text(row, pattern);
    return stmt_i64(row, 0) != 0;
}

/* A misspelled action would silently deliver nothing. */
static bool matches_an_action(struct db *db, const char *pattern)
{
    static const char *const others[] = { "registered-models/delete-alias",
                                          "transition-requests/supersede",
                                          "import/model", "import/version" };
    bool found = false;
    for (size_t i = 0; i < ARRAY_LEN(others); i++) {
        found = found || matches(db, pattern, others[i]);
    }
    for (enum endpoint_id id = 0; id < EP_NR; id++) {
        const struct endpoint *endpoint = endpoint_get(id);
        found = found
                || (endpoint->writes && is_registry_action(endpoint->path)
                    && id != EP_VERSION_BEST /* logged as a creation */
                    && matches(db, pattern, endpoint->path));
    }
    return found;
}

static void check_request(struct track *t)
{
    const char *name = track_text(t, "name");
    const char *url = track_text(t, "url");
    const json_t *actions = json_object_get(t->request, "actions");
    size_t len = 0;
    while (ascii_is_word(name[len]) || name[len] == '-' || name[len] == '.') {
        len++;
    }
    if (name[len] != '\0' || len == 0 || len > NAME_BYTES_MAX) {
        db_fail(t->db, ERR_INVALID,
                "invalid name of a webhook: use up to %d letters, digits and '-_.'",
                NAME_BYTES_MAX);
    }
    if ((url[0] != '$' && url_scheme_len(str_from(url)) == 0)
        || strlen(url) >= PATH_BYTES_MAX) {
        db_fail(
            t->db, ERR_INVALID,
            "the URL must begin with https://, http:// or a variable, and have less "
            "than %zu bytes",
            (size_t)PATH_BYTES_MAX);
    }
    for (size_t i = 0; i < json_array_size(actions); i++) {
        const char *action = json_string_value(json_array_get(actions, i));
        if (!matches_an_action(t->db, action)) {
            db_fail(t->db, ERR_INVALID,
                    "'%.60s' matches no action of the registry, such as "
                    "registered-models/alias; see `winnow docs reference/audit`",
                    action);
        }
    }
    const char *model = json_text(t->request, "model");
    if (strchr(model, ',') != NULL && registry_find(t->db, model).id == 0) {
        db_fail(t->db, ERR_INVALID,
                "no model '%.60s': a webhook takes one name or pattern, so add one "
                "webhook for each model",
                model);
    }
    size_t count = 0;
    for (struct stmt *row = stmt_use(t->db, SQL_WEBHOOK_IDS); stmt_next(row);) {
        count++;
    }
    if (count >= WEBHOOKS_MAX) {
        db_fail(t->db, ERR_INVALID, "a home can have %d webhooks; remove one first",
                WEBHOOKS_MAX);
    }
}

static void create(struct track *t)
{
    uint8_t key[WEBHOOK_KEY_BYTES];
    char digits[2 * WEBHOOK_KEY_BYTES];
    const json_t *list = json_object_get(t->request, "actions");
    check_request(t);
    clock_entropy(key, sizeof key);
    sodium_bin2base64(digits, sizeof digits, key, sizeof key,
                      sodium_base64_VARIANT_ORIGINAL);
    AUTO_FREE char *secret = mem_printf(WEBHOOK_SECRET_PREFIX "%s", digits);
    AUTO_FREE char *actions = list != NULL ? json_dump_line(list) : mem_strdup("[]");
    struct stmt *stmt = stmt_use(t->db, SQL_WEBHOOK_INSERT);
    bind_text(stmt, track_text(t, "name"));
    bind_text(stmt, track_text(t, "url"));
    bind_text(stmt, secret);
    bind_text(stmt, actions);
    bind_text(stmt, track_text(t, "model"));
    bind_i64(stmt, t->op->time_ms);
    stmt_do(stmt);
    if (db_changes(t->db) == 0) {
        db_fail(t->db, ERR_EXISTS, "webhook '%s' exists already; remove it first",
                track_text(t, "name"));
    }
    strbuf_addf(t->out, "{\"secret\": \"%s\"}", secret);
}

static uint64_t find(struct track *t)
{
    struct stmt *row = stmt_use(t->db, SQL_WEBHOOK_FIND);
    bind_text(row, track_text(t, "name"));
    uint64_t id = stmt_u64(row);
    if (id == 0) {
        db_fail(t->db, ERR_NOTFOUND, "no webhook '%.100s'; see `winnow webhooks`",
                track_text(t, "name"));
    }
    return id;
}

static void delete_webhook(struct track *t)
{
    stmt_do(stmt_of(t->db, SQL_WEBHOOK_DELETE, find(t)));
}

static void set_progress(struct db *db, uint64_t id, int64_t entry, const char *error)
{
    struct stmt *stmt = stmt_of(db, SQL_WEBHOOK_PROGRESS, id);
    bind_i64(stmt, entry);
    bind_text(stmt, error);
    stmt_do(stmt);
}

static void progress(struct track *t)
{
    set_progress(t->db, (uint64_t)track_i64(t, "id"), track_i64(t, "delivered"),
                 track_text(t, "error"));
}

static void skip(struct track *t)
{
    uint64_t id = find(t);
    struct stmt *row = stmt_of(t->db, SQL_WEBHOOK_NEXT, id);
    bind_i64(row, 0);
    int64_t entry = stmt_i64(row, 0);
    if (entry == 0) {
        db_fail(t->db, ERR_STATE, "webhook '%.100s' has no pending delivery",
                track_text(t, "name"));
    }
    set_progress(t->db, id, entry, NULL);
    strbuf_addf(t->out, "{\"skipped\": %lld}", (long long)entry);
}

static void list(struct track *t)
{
    AUTO_JSON json_t *response = json_object();
    json_t *rows = json_array();
    json_put(response, "webhooks", rows);
    struct stmt *row = stmt_use(t->db, SQL_WEBHOOK_LIST);
    bind_text(row, track_text(t, "name"));
    while (stmt_next(row)) {
        AUTO_FREE char *url = url_origin(col_text(row, 1));
        json_t *webhook = json_object_with("name", col_text(row, 0));
        json_put_str(webhook, "url", url);
        json_put_optional(webhook, "actions", col_text(row, 2));
        json_put_optional(webhook, "model", col_text(row, 3));
        json_put_i64(webhook, "created_time", col_i64(row, 4));
        json_put_i64(webhook, "pending", col_i64(row, 5));
        json_put_optional(webhook, "error", col_text(row, 6));
        json_push(rows, webhook);
    }
    json_emit(response, t->out, false);
}

track_fn audit_fn(enum endpoint_id id)
{
    static const track_fn fns[EP_NR] = {
        [EP_AUDIT_LIST] = audit_list, [EP_AUDIT_APPEND] = audit_control,
        [EP_WEBHOOK_CREATE] = create, [EP_WEBHOOK_DELETE] = delete_webhook,
        [EP_WEBHOOK_SKIP] = skip,     [EP_WEBHOOK_PROGRESS] = progress,
        [EP_WEBHOOK_LIST] = list,
    };
    return fns[id];
}
