/* SPDX-License-Identifier: Apache-2.0 */
/* registry_pins.c – pins the files of a model version.
 *
 * A pin is a copy of the version's rows in `artifacts` under a negative key, which no
 * upload, retention rule or removal can address. The bytes are shared with the
 * originals, and are kept as long as any row has their hash. The paths stay the same,
 * so the digest equals the one that serving/deploy/model_folder.c computes both before
 * and after pinning. */
#include <sodium.h>
#include <stdio.h>

#include "base/ascii.h"
#include "core/tracking/artifact_path.h"
#include "store/track/registry.h"
#include "store/track/track.h"

#define DIGEST_SIZE   (2 * crypto_hash_sha256_BYTES + 1)
#define HOLDER_DIGITS 32

enum pin_column {
    PIN_DIGEST,
    PIN_HOLDER,
    PIN_PATH
};

/* The files of a version. */
struct files {
    char *uri;                /* owned */
    bool is_pinned;           /* then only `digest` is set */
    bool is_local;            /* the URI refers to this home's artifacts */
    uint64_t key;             /* in `artifacts` */
    char *path;               /* below the key; owned */
    char digest[DIGEST_SIZE]; /* empty: there are no files */
};

static void files_fini(struct files *files)
{
    mem_free(files->uri);
    mem_free(files->path);
}

static uint64_t holder_key(struct db *db, const char *id)
{
    struct stmt *row = stmt_use(db, SQL_PIN_OF_HOLDER);
    bind_text(row, id);
    return stmt_u64(row);
}

uint64_t model_files_key(struct db *db, const char *id)
{
    uint64_t key = holder_key(db, id);
    return key != 0 ? key : logged_model_key(db, id);
}

static void compute_digest(struct db *db, struct files *files)
{
    crypto_hash_sha256_state state;
    unsigned char bytes[crypto_hash_sha256_BYTES];
    bool any = false;
    crypto_hash_sha256_init(&state);
    struct stmt *row = stmt_of(db, SQL_PIN_FILES, files->key);
    bind_text(row, files->path);
    for (; files->key != 0 && stmt_next(row); any = true) {
        for (int i = 0; i < 2; i++) {
            const char *text = col_text(row, i);
            crypto_hash_sha256_update(&state, (const unsigned char *)text,
                                      strlen(text) + 1);
        }
    }
    crypto_hash_sha256_final(&state, bytes);
    if (any) {
        ascii_hex_print(bytes, sizeof bytes, files->digest);
    }
}

/* In MLflow 3, runs:/RUN/NAME also means the model that the run logged as NAME. */
static void find_in_run(struct track *t, const char *id, struct files *files)
{
    struct track_run run = track_find_run(t->db, id);
    AUTO_FREE char *root = run.run != 0 ? track_run_place(t, &run) : NULL;
    files->is_local = root == NULL || text_has_head(root, "mlflow-artifacts", ':');
    files->key = files->is_local ? run.run : 0;
    compute_digest(t->db, files);
    if (files->key != 0 && files->digest[0] == '\0'
        && text_has_head(files->uri, "runs", ':')) {
        struct stmt *row = stmt_use(t->db, SQL_PIN_LOGGED_MODEL);
        bind_text(row, id);
        bind_text(row, files->path);
        bind_i64(row, run.experiment);
        files->key = stmt_u64(row);
        files->path[0] = '\0';
        compute_digest(t->db, files);
    }
}

static struct files files_find(struct track *t, int64_t model, int64_t version)
{
    struct files files = { .uri = NULL };
    struct artifact_place place;
    struct stmt *row = registry_stmt(t->db, SQL_PIN_OF_VERSION, model, version);
    if (stmt_next(row)) {
        files.is_pinned = true;
        (void)snprintf(files.digest, DIGEST_SIZE, "%s", col_text(row, PIN_DIGEST));
        stmt_end(row);
        return files;
    }
    /* An import is checked before its version exists. */
    files.uri = t->op->endpoint == EP_IMPORT_VERSION
                    ? mem_strdup(track_text(t, "source"))
                    : registry_location_of(t->db, track_text(t, "name"), version);
    if (files.uri != NULL && str_starts(str_from(files.uri), STR_LIT("models:/m-"))) {
        AUTO_FREE char *source = mem_take(&files.uri);
        AUTO_FREE char *run = NULL;
        logged_model_place(t, source + strlen("models:/"), &files.uri, &run);
    }
    if (files.uri == NULL || artifact_place_of_uri(files.uri, &place, NULL) != ERR_OK) {
        return files;
    }
    AUTO_FREE char *id = mem_strndup(place.run.ptr, place.run.len);
    files.path = mem_strdup(place.path);
    for (size_t len = strlen(files.path); len > 0 && files.path[len - 1] == '/';) {
        files.path[--len] = '\0';
    }
    if (strncmp(id, "m-", 2) != 0) {
        find_in_run(t, id, &files);
        return files;
    }
    files.is_local = true;
    files.key = holder_key(t->db, id);
    files.key = files.key != 0 ? files.key : logged_model_find(t->db, id);
    compute_digest(t->db, &files);
    return files;
}

void pin_check(struct track *t,
               int64_t model,
               int64_t version,
               const json_t *protection)
{
    if (protection == NULL) {
        return;
    }
    CLEANUP(files_fini) struct files files = files_find(t, model, version);
    const char *name = track_text(t, "name");
    const char *checked = track_text(t, "files");
    if (!db_ok(t->db)) {
        return;
    }
    if (files.digest[0] != '\0') {
        if (checked != NULL && strcmp(checked, files.digest) != 0) {
            db_fail(t->db, ERR_STATE,
                    "the files of %.80s/%lld have changed since they were checked: "
                    "run the check again",
                    name, (long long)version);
        }
    } else if (files.is_local) {
        db_fail(t->db, ERR_INVALID,
                "cannot pin %.60s/%lld, because its source has no files: upload them, "
                "or register another version",
                name, (long long)version);
    } else if (!json_flag(protection, "allow_unpinned")) {
        db_fail(t->db, ERR_INVALID,
                "cannot pin %.40s/%lld, because its source is not an artifact of this "
                "home: register a copy with `winnow models add`, or protect '%.30s' "
                "with --allow-unpinned",
                name, (long long)version, json_text(protection, "target"));
    }
}

static void
copy_files(struct db *db, int64_t model, int64_t version, const struct files *files)
{
    unsigned char bytes[HOLDER_DIGITS / 2];
    char holder[sizeof "m-" + HOLDER_DIGITS] = "m-";
    randombytes_buf(bytes, sizeof bytes);
    ascii_hex_print(bytes, sizeof bytes, holder + strlen(holder));
    struct stmt *stmt = registry_stmt(db, SQL_PIN_INSERT, model, version);
    bind_text(stmt, holder);
    bind_text(stmt, files->path);
    bind_text(stmt, files->digest);
    stmt_do(stmt);
    uint64_t key = holder_key(db, holder);
    stmt = stmt_of(db, SQL_PIN_COPY, files->key);
    bind_text(stmt, files->path);
    bind_u64(stmt, key);
    stmt_do(stmt);
}

void pin_update_digest(struct db *db, uint64_t key)
{
    CLEANUP(files_fini) struct files files = { .key = key, .path = mem_strdup("") };
    compute_digest(db, &files);
    struct stmt *stmt = stmt_of(db, SQL_PIN_DIGEST_PUT, key);
    bind_text(stmt, files.digest);
    stmt_do(stmt);
}

void pin_write(struct track *t, int64_t model, int64_t version)
{
    CLEANUP(files_fini) struct files files = files_find(t, model, version);
    if (!files.is_pinned && files.digest[0] != '\0') {
        copy_files(t->db, model, version, &files);
    }
}

/* With users, every new version is pinned, so that its files follow the permissions of
 * the model and not those of the experiment that they came from. */
void pin_inherit(struct track *t, int64_t model, int64_t version)
{
    AUTO_FREE char *uri = registry_location_of(t->db, track_text(t, "name"), version);
    if (uri != NULL
        && (policy_has_users(store_policy(t->store))
            || str_starts(str_from(uri), STR_LIT(ARTIFACT_PINNED_ROOT)))) {
        pin_write(t, model, version);
    }
}

void pins_drop(struct track *t, int64_t model, int64_t version)
{
    struct stmt *row = registry_stmt(t->db, SQL_PIN_KEYS, model, version);
    while (stmt_next(row)) {
        artifacts_drop(t->store, col_u64(row, 0), NULL);
    }
    stmt_do(registry_stmt(t->db, SQL_MODEL_DELETE_PINS, model, version));
}

char *pin_uri(struct db *db, int64_t model, int64_t version)
{
    char *uri = NULL;
    struct stmt *row = registry_stmt(db, SQL_PIN_OF_VERSION, model, version);
    if (stmt_next(row)) {
        const char *path = col_text(row, PIN_PATH);
        uri = mem_printf(ARTIFACT_PINNED_ROOT "%s/artifacts%s%s",
                         col_text(row, PIN_HOLDER), path[0] != '\0' ? "/" : "", path);
        stmt_end(row);
    }
    return uri;
}

void pin_render(struct db *db, int64_t model, int64_t version, struct strbuf *out)
{
    struct stmt *row = registry_stmt(db, SQL_PIN_OF_VERSION, model, version);
    if (stmt_next(row)) {
        render_member(out, "pinned_digest", col_text(row, PIN_DIGEST));
        stmt_end(row);
    }
}
