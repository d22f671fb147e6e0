/* SPDX-License-Identifier: Apache-2.0 */
/* track_artifacts.c – the endpoints that list and change the artifact entries of a run,
 * in MLflow's format. File contents are handled elsewhere. */
#include <string.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/str.h"
#include "core/tracking/artifact_path.h"
#include "store/claims.h"
#include "store/track/registry.h"
#include "store/track/track.h"

/* Owned. "" and "." mean the run's root directory; a trailing slash is allowed. */
static char *path_of(const struct track *t, const char *name)
{
    struct str path = str_from(json_text(t->request, name));
    while (path.len > 0 && path.ptr[path.len - 1] == '/') {
        path.len--;
    }
    if (str_eq_c(path, ".")) {
        path.len = 0;
    }
    if (path.len > 0 && !str_is_inner_path(path)) {
        db_fail(t->db, ERR_INVALID, "Invalid path");
    }
    return mem_strndup(path.ptr, path.len);
}

/* The owner of the files: a run, a logged model (which has a key like a run), a pin,
 * or none. */
static struct track_run holder_of(struct track *t, bool active)
{
    const char *id = json_text(t->request, "run_id");
    if (strcmp(id, ARTIFACT_SHARED) == 0) {
        return (struct track_run){ .run = 0 }; /* no run has this number */
    }
    if (strncmp(id, "m-", 2) == 0) {
        bool writes = endpoint_get(t->op->endpoint)->writes;
        return (struct track_run){ .run = writes ? logged_model_key(t->db, id)
                                                 : model_files_key(t->db, id) };
    }
    return active ? track_active_run(t) : track_run(t);
}

/* ---- what clients ask ---- */

struct listing {
    struct strbuf *out;
    size_t len;
};

/* Columns of SQL_ARTIFACT_FROM. */
enum {
    FILE_HASH = 1,
    FILE_SIZE = 2
};

static void render_entry(void *ctx, const char *path, struct stmt *row)
{
    struct listing *listing = ctx;
    bool first = listing->len++ == 0;
    strbuf_adds(listing->out,
                listing->out->ptr[listing->out->len - 1] == '{' ? "" : ", ");
    strbuf_adds(listing->out, first ? "\"files\": [{" : "{");
    render_member(listing->out, "path", path);
    strbuf_adds(listing->out,
                row == NULL ? ", \"is_dir\": true}" : ", \"is_dir\": false");
    if (row != NULL) {
        render_number(listing->out, "file_size", col_i64(row, FILE_SIZE));
        strbuf_addc(listing->out, '}');
    }
}

char *track_run_place(struct track *t, const struct track_run *run)
{
    char *uri = NULL;
    struct stmt *row = stmt_of(t->db, SQL_ARTIFACT_ROOT, run->run);
    if (stmt_next(row)) {
        uri = col_is_null(row, 2) ? render_artifact_uri(
                  col_text(row, 0), col_text(row, 1), run->run_id.hex)
                                  : mem_strdup(col_text(row, 2));
        stmt_end(row);
    }
    return uri;
}

static void list(struct track *t)
{
    struct listing listing = { .out = t->out };
    AUTO_FREE char *path = path_of(t, "path");
    struct track_run run = holder_of(t, false);
    AUTO_FREE char *root = track_run_place(t, &run);
    AUTO_FREE char *folder = mem_printf("%s%s", path, path[0] != '\0' ? "/" : "");
    strbuf_addc(t->out, '{');
    if (root != NULL) { /* logged models have theirs in their description */
        render_member(t->out, "root_uri", root);
    }
    artifacts_level(t->db, run.run, folder, render_entry, &listing);
    strbuf_adds(t->out, listing.len > 0 ? "]}" : "}");
}

/* The same for a logged model, under names of its own. */
static void list_of_model(struct track *t)
{
    json_t *path = json_object_get(t->request, "artifact_directory_path");
    json_put(t->request, "run_id",
             json_incref(json_object_get(t->request, "model_id")));
    if (path != NULL) {
        json_put(t->request, "path", json_incref(path));
    }
    list(t);
}

/* ---- what goes with bytes ---- */

/* A path that names something in the run. */
static char *file_of(struct track *t)
{
    char *path = path_of(t, "path");
    if (path[0] == '\0') {
        db_fail(t->db, ERR_INVALID, "Invalid path");
    }
    return path;
}

/* Responds with the hash of its content, followed by a space and the size if
 * requested. */
static void find(struct track *t)
{
    AUTO_FREE char *path = file_of(t);
    struct track_run run = holder_of(t, false);
    struct stmt *row = stmt_of(t->db, SQL_ARTIFACT_HASH, run.run);
    bind_text(row, path);
    if (!stmt_next(row)) {
        db_fail(t->db, ERR_NOTFOUND, "'%.80s' has no file '%s'",
                track_text(t, "run_id"), path);
        return;
    }
    size_t len = 0;
    struct artifact_hash hash;
    char hex[2 * ARTIFACT_HASH_BYTES + 1] = "";
    const void *bytes = col_blob(row, 0, &len);
    if (bytes != NULL && len == sizeof hash.bytes) {
        memcpy(hash.bytes, bytes, len);
        artifact_hash_print(&hash, hex);
    }
    if (len > sizeof hash.bytes) { /* a claim */
        db_fail(t->db, ERR_NOTFOUND, "the file's content has not been uploaded yet");
    }
    strbuf_adds(t->out, hex);
    if (json_flag(t->request, "with_size")) {
        strbuf_addf(t->out, " %lld", (long long)col_i64(row, 1));
    }
    stmt_end(row);
}

static void find_of_version(struct track *t)
{
    struct artifact_place place = { .path = "" };
    AUTO_FREE char *path = path_of(t, "path");
    AUTO_FREE char *location = registry_location(t);
    DB_TRY(t->db, artifact_place_of_uri(location, &place, &t->db->failure));
    if (!db_ok(t->db)) {
        return;
    }
    AUTO_FREE char *run = mem_strndup(place.run.ptr, place.run.len);
    AUTO_FREE char *whole =
        mem_printf("%s%s%s", place.path, place.path[0] != '\0' ? "/" : "", path);
    json_put_str(t->request, "run_id", run);
    json_put_str(t->request, "path", whole);
    find(t);
}

/* In runs, and in the model versions that have pinned their files meanwhile. */
static void
replace_hash(struct db *db, const struct claim *old, const struct claim *hash)
{
    struct stmt *row = stmt_use(db, SQL_ARTIFACT_REHASH);
    bind_blob(row, old->bytes, old->len);
    bind_blob(row, hash->bytes, hash->len);
    while (stmt_next(row)) {
        if (col_i64(row, 0) < 0) {
            pin_update_digest(db, col_u64(row, 0));
        }
    }
}

static void keep(struct track *t)
{
    struct claim claim;
    struct claim old;
    if (!claim_parse(json_text(t->request, "hash"), &claim)) {
        db_fail(t->db, ERR_INVALID, "the file's hash is not a SHA-256 hash");
        return;
    }
    if (t->op->who.kind == PRINCIPAL_OWNER
        && claim_parse(json_text(t->request, CLAIM_CONFIRM_FIELD), &old)) {
        replace_hash(t->db, &old, &claim);
        return;
    }
    AUTO_FREE char *path = file_of(t);
    struct track_run run = holder_of(t, true);
    struct record record = { .run_key = run.run };
    record.key.attempt = run.attempts;
    struct rec_note file = {
        .kind = NOTE_FILE,
        .name = path,
        .value = track_text(t, "hash"),
        .size = (uint64_t)track_i64(t, "size"),
        .time_ms = t->op->time_ms,
    };
    artifacts_put(t->store, &record, &file);
}

/* Also of a deleted run, whose files only take up room; without a path all of a run's,
 * as `mlflow gc` asks. */
static void drop(struct track *t)
{
    AUTO_FREE char *path = path_of(t, "path");
    struct track_run run = holder_of(t, false);
    if (path[0] == '\0' && run.run == 0) {
        db_fail(t->db, ERR_INVALID, "Invalid path");
    }
    artifacts_drop(t->store, run.run, path[0] != '\0' ? path : NULL);
}

track_fn track_artifacts_fn(enum endpoint_id id)
{
    static const track_fn fns[EP_NR] = {
        [EP_ARTIFACT_LIST] = list, [EP_LOGGED_MODEL_FILES] = list_of_model,
        [EP_ARTIFACT_FIND] = find, [EP_ARTIFACT_KEEP] = keep,
        [EP_ARTIFACT_DROP] = drop, [EP_VERSION_FILE] = find_of_version,
    };
    return fns[id];
}
