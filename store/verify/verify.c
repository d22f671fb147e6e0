/* SPDX-License-Identifier: Apache-2.0 */
/* verify.c – checks the files of a home against its store. A missing file is not always
 * damage: the store lists a file before its content arrives, and does not record the
 * arrival. */
#include "store/verify/verify.h"

#include <errno.h>
#include <fcntl.h>
#include <time.h>
#include <unistd.h>

#include "base/map.h"
#include "base/sys/clock.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "package/blob.h"
#include "store/offloaded.h"
#include "store/query/query.h"
#include "store/staged.h"

#define TEXT_BYTES_MAX ((size_t)64 * 1024)
/* Files named in each finding; the rest are counted. */
#define NAMED_MAX 5u
/* An agent may still be sending the files of a run that ended less long ago. */
#define UPLOAD_MS ((int64_t)10 * 60 * MS_PER_S)
/* The first schema with artifacts and packages. */
#define SCHEMA_WITH_FILES 4
/* How long a backup waits for files that are on their way to a running home. */
#define ARRIVAL_POLLS   20u
#define ARRIVAL_POLL_MS 50
/* Suffix of a file that records why an artifact is absent, for `winnow artifacts`. */
#define CAUSE_SUFFIX ".refused"

#define ARTIFACT_NAME_SQL                                                              \
    "coalesce(p.name || '/' || r.number, lower(hex(r.uuid)), '?') || ' ' || a.path"
#define ARTIFACT_TABLES_SQL                                                            \
    "artifacts a LEFT JOIN runs r ON r.id = a.run LEFT JOIN runs p ON p.id = r.parent"

/* Columns: hash, is a package, a name for people, end of its oldest run (NULL: none has
 * ended). In random order, so that a check of the bucket that runs out of time covers
 * other files each time. */
static const char files_sql[] =
    "SELECT * FROM (SELECT lower(hex(a.hash)), 0, " ARTIFACT_NAME_SQL ", min(r.end_ms)"
    " FROM " ARTIFACT_TABLES_SQL " GROUP BY a.hash"
    " UNION ALL SELECT v.project, 1, 'project of ' || r.name, 0 FROM sweep_revisions v"
    " JOIN sweeps s ON s.id = v.sweep JOIN runs r ON r.id = s.run"
    " WHERE v.project IS NOT NULL GROUP BY v.project"
    " UNION ALL SELECT t.value, 1, 'source diff of ' || r.name, 0 FROM sweeps s"
    " JOIN runs r ON r.id = s.run JOIN tags t ON t.run = s.run"
    " JOIN names n ON n.id = t.key WHERE n.name = 'winnow.source.diff' GROUP BY "
    "t.value)"
    " ORDER BY random()";

enum file_state {
    FILE_MISSING,
    FILE_CHANGED,
    FILE_UNREADABLE,
    FILE_PENDING,
    FILE_REMOVED,
    FILE_INTACT,
    FILE_UNCHECKED,
    FILE_STATE_NR
};

struct file {
    struct blob_hash hash;
    bool is_package;
    char *name;
    int64_t ended_ms; /* INT64_MAX: its run has not ended */
    enum file_state state;
};

/* The states that are reported. */
static const struct {
    const char *text, *hint;
    bool is_damage;
} findings[] = {
    [FILE_MISSING] = { "missing", "; lost, or never delivered by an agent", true },
    [FILE_CHANGED] = { "damaged", "; the content does not match the hash", true },
    [FILE_UNREADABLE] = { "unreadable", "", true },
    [FILE_PENDING] = { "missing so far",
                       "; an agent may still deliver the content, or winnow resume "
                       "store it.",
                       false },
    [FILE_REMOVED] = { "gone", "; removed from the home in the meantime", false },
};

struct verifier {
    const char *home;
    const char *origin; /* that `home` is a copy of; NULL: none */
    verify_offloaded_fn offloaded;
    void *ctx;
    VEC(struct file) files;
    uint64_t counts[FILE_STATE_NR];
    struct strbuf names[ARRAY_LEN(findings)];
    uint64_t bytes;
};

void verification_init(struct verification *result)
{
    *result = (struct verification){ .damage = STRBUF_INIT(TEXT_BYTES_MAX),
                                     .warnings = STRBUF_INIT(TEXT_BYTES_MAX) };
}

void verification_fini(struct verification *result)
{
    strbuf_fini(&result->damage);
    strbuf_fini(&result->warnings);
}

/* ---- one file ---- */

static char *file_dir(const char *home, const struct file *file)
{
    return fsx_path_join(home, file->is_package ? BLOB_FOLDER : "artifacts");
}

static char *file_path(const char *home, const struct file *file, const char *suffix)
{
    AUTO_FREE char *dir = file_dir(home, file);
    AUTO_FREE char *path = blob_path(dir, &file->hash);
    return mem_printf("%s%s", path, suffix);
}

static bool file_exists(const char *home, const struct file *file, const char *suffix)
{
    AUTO_FREE char *path = file_path(home, file, suffix);
    return fsx_exists(path);
}

static enum file_state check_bytes(struct verifier *verifier, const struct file *file)
{
    AUTO_FREE char *path = file_path(verifier->home, file, "");
    AUTO_FD int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    struct blob_hash hash;
    uint64_t size = 0;
    if (fd < 0) {
        return errno == ENOENT ? FILE_MISSING : FILE_UNREADABLE;
    }
    if (blob_of_fd(fd, &hash, &size, NULL) != ERR_OK) {
        return FILE_UNREADABLE;
    }
    if (!blob_hash_eq(&hash, &file->hash) && !hash_is_provisional(file->hash.hex)) {
        return FILE_CHANGED;
    }
    verifier->bytes += size;
    return FILE_INTACT;
}

/* A file moves from the home to the bucket, so that is the order to look in. */
static enum file_state check_places(struct verifier *verifier, const struct file *file)
{
    enum file_state state = check_bytes(verifier, file);
    struct offloaded offloaded;
    if (state != FILE_MISSING || file->is_package
        || !offloaded_find(verifier->home, file->hash.hex, &offloaded)) {
        return state;
    }
    enum err_code code = verifier->offloaded != NULL
                             ? verifier->offloaded(verifier->ctx, file->hash.hex)
                             : ERR_AGAIN;
    verifier->bytes += code == ERR_OK ? offloaded.size : 0;
    return code == ERR_OK         ? FILE_INTACT
           : code == ERR_NOTFOUND ? FILE_MISSING
           : code == ERR_CORRUPT  ? FILE_CHANGED
                                  : FILE_UNCHECKED;
}

static bool is_present(const char *home, const struct file *file)
{
    return file_exists(home, file, "")
           || (!file->is_package && offloaded_find(home, file->hash.hex, NULL));
}

/* The next command that uses such a work directory delivers it. */
static bool is_in_depot_of_command(const char *home, const struct file *file)
{
    AUTO_DIR struct dir dir = dir_open(home);
    bool found = false;
    while (!found && dir_next(&dir)) {
        AUTO_FREE char *depot = mem_printf("%s/%s/depot", home, dir.name);
        AUTO_FREE char *path = blob_path(depot, &file->hash);
        found = str_starts(str_from(dir.name), STR_LIT("agent")) && fsx_exists(path);
    }
    return found;
}

static bool is_staged_in_home(struct store_reader *reader, const struct file *file)
{
    AUTO_TRIAL_FILES struct trial_file_list found =
        trial_files_find(reader, file->hash.hex);
    return found.items.len > 0 && fsx_exists(found.items.ptr[0].staged_path);
}

static bool upload_has_begun(const char *home, const struct file *file)
{
    return file_exists(home, file, ".part") || file_exists(home, file, CAUSE_SUFFIX);
}

static bool make_parent(const char *path)
{
    AUTO_FREE char *dir = mem_strndup(path, (size_t)(strrchr(path, '/') - path));
    return fsx_mkdirs(dir, 0700, NULL) == ERR_OK;
}

/* Copies the bytes from the origin, or else the note that they are in the bucket. */
static void copy_again(const struct verifier *verifier, const struct file *file)
{
    AUTO_FREE char *from = file_path(verifier->origin, file, "");
    AUTO_FREE char *to = file_path(verifier->home, file, "");
    AUTO_FD int fd = open(from, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    struct blob_hash hash;
    struct offloaded offloaded;
    uint64_t size = 0;
    if (fd >= 0 && make_parent(to)) {
        unlink(to);
        IGNORE_ERR(blob_copy_fd(fd, to, &hash, &size, NULL), "it is checked again");
    } else if (!file->is_package
               && offloaded_find(verifier->origin, file->hash.hex, &offloaded)) {
        IGNORE_ERR(offloaded_put(verifier->home, file->hash.hex, &offloaded, NULL),
                   "likewise");
    }
}

/* `reader` is of the home in use, and was opened after the file was found missing. */
static enum file_state explain_missing(const struct verifier *verifier,
                                       struct store_reader *reader,
                                       const struct file *file)
{
    bool wanted = true;
    IGNORE_ERR(store_artifact_wanted(reader, file->hash.hex, &wanted, NULL),
               "then it counts as wanted");
    if (!wanted) {
        return FILE_REMOVED;
    }
    if (offloaded_find(verifier->home, file->hash.hex, NULL)) {
        return FILE_MISSING; /* it did arrive, but the bucket has lost it */
    }
    bool recent = file->ended_ms > clock_wall().ms - UPLOAD_MS;
    return upload_has_begun(reader->home, file) || is_present(reader->home, file)
                   || file->ended_ms == INT64_MAX
                   || (recent && store_reader_is_held(reader))
                   || is_in_depot_of_command(reader->home, file)
                   || is_staged_in_home(reader, file)
               ? FILE_PENDING
               : FILE_MISSING;
}

/* A copy is checked on its own contents, as `winnow doctor` will check it later. */
static enum file_state check_file(struct verifier *verifier, const struct file *file)
{
    enum file_state state = check_places(verifier, file);
    if (verifier->origin == NULL || state == FILE_INTACT || state == FILE_UNCHECKED) {
        return state;
    }
    copy_again(verifier, file);
    state = check_places(verifier, file);
    return state == FILE_MISSING && !file->is_package
                   && upload_has_begun(verifier->home, file)
               ? FILE_PENDING
               : state;
}

/* ---- all files ---- */

struct input_listing {
    struct verifier *verifier;
    struct map_str seen; /* hashes: many sweeps share an input */
};

static void list_input(void *ctx, const char *hash, const char *name)
{
    struct input_listing *listing = ctx;
    struct file file = { .state = FILE_MISSING, .is_package = true };
    if (!map_str_has(&listing->seen, str_from(hash))
        && blob_hash_parse(str_from(hash), &file.hash)) {
        map_str_set(&listing->seen, str_from(hash), listing);
        file.name = mem_strdup(name);
        vec_push(&listing->verifier->files, file);
    }
}

/* They are listed first: a transaction that lasts as long as the hashing would keep a
 * writer's WAL from being reset. */
static enum err_code
list_files(struct verifier *verifier, struct db *db, struct err *err)
{
    AUTO_STMT struct stmt row = { .raw = NULL };
    enum err_code code = stmt_open(&row, db, files_sql, err);
    while (code == ERR_OK && stmt_next(&row)) {
        struct file file = { .state = FILE_MISSING,
                             .is_package = col_i64(&row, 1) != 0,
                             .ended_ms =
                                 col_is_null(&row, 3) ? INT64_MAX : col_i64(&row, 3) };
        if (blob_hash_parse(str_from(col_text(&row, 0)), &file.hash)) {
            file.name =
                mem_printf("%s", col_is_null(&row, 2) ? "?" : col_text(&row, 2));
            vec_push(&verifier->files, file);
        }
    }
    if (code != ERR_OK) {
        return code;
    }
    struct input_listing listing = { .verifier = verifier };
    map_str_init(&listing.seen);
    input_blobs_each(db, list_input, &listing);
    map_str_fini(&listing.seen);
    return db_end(db, err);
}

static void files_fini(struct verifier *verifier)
{
    while (verifier->files.len > 0) {
        mem_free(vec_pop(&verifier->files).name);
    }
    vec_fini(&verifier->files);
}

/* Asks the home in use about missing artifacts; returns whether a process writes it.
 * The reader is new because that of a shared home may not see later changes. */
static bool explain_all(struct verifier *verifier, const char *live)
{
    struct store_reader *reader = NULL;
    for (size_t i = 0; i < verifier->files.len; i++) {
        struct file *file = &verifier->files.ptr[i];
        if (file->state != FILE_MISSING || file->is_package) {
            continue;
        }
        if (reader == NULL && store_reader_open(live, &reader, NULL) != ERR_OK) {
            return false; /* then it excuses no missing file */
        }
        file->state = explain_missing(verifier, reader, file);
    }
    bool held = reader != NULL && store_reader_is_held(reader);
    store_reader_close(reader);
    return held;
}

static void
report_state(const struct verifier *verifier, size_t state, struct verification *result)
{
    struct strbuf *out =
        findings[state].is_damage ? &result->damage : &result->warnings;
    uint64_t count = verifier->counts[state];
    if (count == 0) {
        return;
    }
    strbuf_addf(out, "%llu file%s %s: %s", (unsigned long long)count,
                count == 1 ? " is" : "s are", findings[state].text,
                strbuf_cstr(&verifier->names[state]));
    if (count > NAMED_MAX) {
        strbuf_addf(out, " and %llu more", (unsigned long long)(count - NAMED_MAX));
    }
    strbuf_addf(out, "%s\n", findings[state].hint);
}

static enum err_code check_files(struct verifier *verifier,
                                 struct db *db,
                                 struct verification *result,
                                 struct err *err)
{
    enum err_code code = list_files(verifier, db, err);
    for (size_t i = 0; i < ARRAY_LEN(findings); i++) {
        verifier->names[i] = STRBUF_INIT(TEXT_BYTES_MAX);
    }
    for (size_t i = 0; i < verifier->files.len; i++) {
        struct file *file = &verifier->files.ptr[i];
        file->state = code == ERR_OK ? check_file(verifier, file) : FILE_UNCHECKED;
    }
    if (verifier->origin == NULL) {
        (void)explain_all(verifier, verifier->home);
    }
    for (size_t i = 0; i < verifier->files.len; i++) {
        const struct file *file = &verifier->files.ptr[i];
        size_t state = file->state;
        if (++verifier->counts[state] <= NAMED_MAX && state < ARRAY_LEN(findings)) {
            strbuf_addf(&verifier->names[state], "%s%s (%.12s)",
                        verifier->counts[state] > 1 ? ", " : "", file->name,
                        hash_is_provisional(file->hash.hex) ? "staged"
                                                            : file->hash.hex);
        }
    }
    files_fini(verifier);
    for (size_t i = 0; i < ARRAY_LEN(findings); i++) {
        report_state(verifier, i, result);
        strbuf_fini(&verifier->names[i]);
    }
    result->files = verifier->counts[FILE_INTACT];
    result->bytes = verifier->bytes;
    result->pending = verifier->counts[FILE_PENDING];
    result->unchecked = verifier->counts[FILE_UNCHECKED];
    return code;
}

enum err_code verify_files(struct store_reader *reader,
                           verify_offloaded_fn offloaded,
                           void *ctx,
                           struct verification *result,
                           struct err *err)
{
    struct verifier verifier = { .home = reader->home,
                                 .offloaded = offloaded,
                                 .ctx = ctx };
    return check_files(&verifier, &reader->db, result, err);
}

char *verify_artifact_name(struct store_reader *reader, const char *hash)
{
    AUTO_FREE char *sql = NULL;
    AUTO_STMT struct stmt row = { .raw = NULL };
    struct blob_hash parsed;
    char *name = NULL;
    if (blob_hash_parse(str_from(hash), &parsed)) {
        sql = mem_printf("SELECT " ARTIFACT_NAME_SQL " FROM " ARTIFACT_TABLES_SQL
                         " WHERE a.hash = x'%s' LIMIT 1",
                         parsed.hex);
    }
    if (sql != NULL && stmt_open(&row, &reader->db, sql, NULL) == ERR_OK) {
        while (stmt_next(&row)) {
            name = mem_printf("%s (%.12s)", col_text(&row, 0), hash);
        }
    }
    IGNORE_ERR(db_end(&reader->db, NULL), "then the hash is its name");
    return name != NULL ? name : mem_strdup(hash);
}

/* ---- a backup ---- */

/* Not by store_reader_open, which would migrate it and needs shared memory, which the
 * copy's file system may not have. */
static enum err_code open_copy(const char *copy, struct db *db, struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(copy, "store.db");
    enum err_code code = db_open(db, path, false, err);
    return code == ERR_OK
               ? db_exec(db,
                         "PRAGMA locking_mode = EXCLUSIVE;"
                         "PRAGMA query_only = 1; PRAGMA trusted_schema = OFF;",
                         err)
               : code;
}

/* The origin deletes the object of a file that it no longer has. */
static void drop_if_released(void *ctx, const char *hex, const struct offloaded *)
{
    const struct verifier *verifier = ctx;
    if (!offloaded_find(verifier->origin, hex, NULL)) {
        offloaded_drop(verifier->home, hex);
    }
}

/* Copies the files in that state which the copy lacks; returns how many it still does.
 */
static size_t copy_lacking(struct verifier *verifier, enum file_state state)
{
    size_t lacking = 0;
    for (size_t i = 0; i < verifier->files.len; i++) {
        struct file *file = &verifier->files.ptr[i];
        if (file->state != state) {
            continue;
        }
        if (!is_present(verifier->home, file)) {
            copy_again(verifier, file);
        }
        file->state = is_present(verifier->home, file) ? FILE_UNCHECKED : state;
        lacking += file->state == state;
    }
    return lacking;
}

/* Only the origin knows that a file is still expected, so the copy gets a note. */
static void note_pending(const struct verifier *verifier)
{
    static const char cause[] = "it had not arrived when this backup was made";
    for (size_t i = 0; i < verifier->files.len; i++) {
        const struct file *file = &verifier->files.ptr[i];
        AUTO_FREE char *path = file_path(verifier->home, file, CAUSE_SUFFIX);
        if (file->state == FILE_PENDING && make_parent(path)) {
            IGNORE_ERR(fsx_write_atomic(path, cause, sizeof cause - 1, 0600, NULL),
                       "then it is reported as missing");
        }
    }
}

bool verify_complete_backup(const char *copy, const char *origin, struct db *snapshot)
{
    struct verifier verifier = { .home = copy, .origin = origin };
    IGNORE_ERR(list_files(&verifier, snapshot, NULL), "verify_backup reports it");
    offloaded_each(copy, drop_if_released, &verifier);
    bool held =
        copy_lacking(&verifier, FILE_MISSING) > 0 && explain_all(&verifier, origin);
    bool current = copy_lacking(&verifier, FILE_REMOVED) == 0;
    for (unsigned i = 0; current && held && i < ARRIVAL_POLLS
                         && copy_lacking(&verifier, FILE_PENDING) > 0;
         i++) {
        nanosleep(&(struct timespec){ .tv_nsec = ARRIVAL_POLL_MS * 1000000L }, NULL);
    }
    if (current) {
        note_pending(&verifier);
    }
    files_fini(&verifier);
    return current;
}

enum err_code verify_backup(const char *copy,
                            const char *origin,
                            struct verification *result,
                            struct err *err)
{
    struct verifier verifier = { .home = copy, .origin = origin };
    struct db db = { .raw = NULL };
    int64_t schema = 0;
    enum err_code code = open_copy(copy, &db, err);
    code = code == ERR_OK ? db_number(&db, "PRAGMA user_version", &schema, err) : code;
    if (code == ERR_OK) {
        code = audit_db(&db, schema == migrate_version(), &result->damage, err);
    }
    if (code == ERR_OK && result->damage.len == 0 && schema >= SCHEMA_WITH_FILES) {
        code = check_files(&verifier, &db, result, err);
    }
    db_close(&db);
    return code;
}
