/* SPDX-License-Identifier: Apache-2.0 */
/* migrate.c – the schema's version and the way to it, forward only.
 *
 * Owns application_id and user_version of the file, and the embedded migrations. A step
 * and its new version are one transaction. The names of codes (views show them) are
 * written again with every version. Does not know what the tables mean.
 */
#include "store/store_internal.h"

#include "base/assert.h"
#include "base/mem.h"
#include "core/states.h"
#include "core/tracking/tracking.h"
#include "store/stored_results.h"

/* "wnnw"; tells a store from other SQLite files. */
#define APPLICATION_ID 0x776e6e77

extern const unsigned char migration_0001_initial[];
extern const size_t migration_0001_initial_len;
extern const unsigned char migration_0002_sweep_revisions[];
extern const size_t migration_0002_sweep_revisions_len;
extern const unsigned char migration_0003_checkpoint[];
extern const size_t migration_0003_checkpoint_len;
extern const unsigned char migration_0004_projects_artifacts[];
extern const size_t migration_0004_projects_artifacts_len;
extern const unsigned char migration_0005_logged_models[];
extern const size_t migration_0005_logged_models_len;
extern const unsigned char migration_0006_run_files[];
extern const size_t migration_0006_run_files_len;
extern const unsigned char migration_0007_results[];
extern const size_t migration_0007_results_len;
extern const unsigned char migration_0008_browsing[];
extern const size_t migration_0008_browsing_len;
extern const unsigned char migration_0009_teams[];
extern const size_t migration_0009_teams_len;
extern const unsigned char migration_0010_run_results[];
extern const size_t migration_0010_run_results_len;
extern const unsigned char migration_0011_former_defaults[];
extern const size_t migration_0011_former_defaults_len;
/* Creates the schema of all migrations; see migrations/squash.c. */
extern const unsigned char migration_squashed[];

static const unsigned char *const migrations[] = {
    migration_0001_initial,         migration_0002_sweep_revisions,
    migration_0003_checkpoint,      migration_0004_projects_artifacts,
    migration_0005_logged_models,   migration_0006_run_files,
    migration_0007_results,         migration_0008_browsing,
    migration_0009_teams,           migration_0010_run_results,
    migration_0011_former_defaults,
};

/* The rows that the migrations would add to a new store. */
static const char first_rows_sql[] =
    "INSERT INTO meta VALUES ('home_id', lower(hex(randomblob(16))));"
    "INSERT INTO experiments SELECT 0, 'Default', NULL, 0, ms, ms"
    " FROM (SELECT strftime('%s', 'now') * 1000 AS ms);"
    "INSERT INTO subjects (id, name, created_ms) VALUES (0, 'everybody', 0)";

/* One row of code_names. */
struct code_name {
    const char *family;
    int code;
    const char *name;
};

#define SWEEP_NAME(suffix, number, text) { "sweep_state", (number), text },
#define TRIAL_NAME(suffix, number, text) { "trial_state", (number), text },
#define PHASE_NAME(suffix, number, text) { "phase", (number), text },
#define END_NAME(suffix, number, text)   { "attempt_end", (number), text },
#define STOP_NAME(suffix, number, text)  { "stop_reason", (number), text },
#define KIND_NAME(suffix, number)        { "event", (number), #suffix },

static const struct code_name code_names[] = {
    /* clang-format off */
    SWEEP_STATES(SWEEP_NAME)
    TRIAL_STATES(TRIAL_NAME)
    TRIAL_PHASES(PHASE_NAME)
    ATTEMPT_ENDS(END_NAME)
    STOP_REASONS(STOP_NAME)
    RECORD_KINDS(KIND_NAME)
    /* clang-format on */
    { "status", STATUS_RUNNING, "RUNNING" },
    { "status", STATUS_SCHEDULED, "SCHEDULED" },
    { "status", STATUS_FINISHED, "FINISHED" },
    { "status", STATUS_FAILED, "FAILED" },
    { "status", STATUS_KILLED, "KILLED" },
    { "run_kind", RUN_CLIENT, "run" },
    { "run_kind", RUN_SWEEP, "sweep" },
    { "run_kind", RUN_TRIAL, "trial" },
    { "run_kind", RUN_REPEAT, "repeat" },
};

int64_t migrate_version(void)
{
    return (int64_t)ARRAY_LEN(migrations);
}

static void put_code_names(struct db *db)
{
    for (size_t i = 0; i < ARRAY_LEN(code_names); i++) {
        struct stmt *stmt = stmt_use(db, SQL_CODE_NAME_PUT);
        bind_text(stmt, code_names[i].family);
        bind_i64(stmt, code_names[i].code);
        bind_text(stmt, code_names[i].name);
        stmt_do(stmt);
    }
}

/* A release may add codes without changing the schema. */
static bool has_code_names(struct db *db)
{
    int64_t names = 0;
    return db_number(db, "SELECT count(*) FROM code_names", &names, NULL) != ERR_OK
           || names >= (int64_t)ARRAY_LEN(code_names);
}

/* One step to `version`, in the caller's transaction. */
static void migrate_step(struct db *db, const unsigned char *sql, int64_t version)
{
    AUTO_FREE char *pragmas =
        mem_printf("PRAGMA application_id = %d; PRAGMA user_version = %lld",
                   APPLICATION_ID, (long long)version);
    DB_TRY(db, db_exec(db, (const char *)sql, &db->failure));
    DB_TRY(db, db_exec(db, pragmas, &db->failure));
}

/* Before schema 9 only a sweep's first record named the key that submitted it. */
static void fill_sweep_owners(struct db *db)
{
    struct event_scratch scratch = {};
    struct record record;
    struct stmt *row = stmt_use(db, SQL_SWEEP_CREATIONS);
    while (events_next(row, &scratch, &record)) {
        struct stmt *stmt = stmt_of(db, SQL_SWEEP_OWNER, record.key.sweep);
        bind_text(stmt, record.as.sweep_created.user);
        stmt_do(stmt);
    }
    event_scratch_fini(&scratch);
}

static void tag_model_outputs(struct db *db)
{
    static const char sql[] =
        "INSERT OR IGNORE INTO model_tags SELECT model, version, '" OUTPUT_TAG
        "', '" OUTPUT_TAG_BOOSTER "' FROM model_versions";
    DB_TRY(db, db_exec(db, sql, &db->failure));
}

/* The file's version, which is one of ours; *empty_out: it has no table yet. */
static int64_t read_version(struct db *db, bool *empty_out)
{
    struct err *err = &db->failure;
    int64_t application = 0;
    int64_t tables = 0;
    int64_t version = 0;
    DB_TRY(db, db_number(db, "SELECT count(*) FROM sqlite_schema", &tables, err));
    DB_TRY(db, db_number(db, "PRAGMA application_id", &application, err));
    DB_TRY(db, db_number(db, "PRAGMA user_version", &version, err));
    *empty_out = tables == 0 && application == 0;
    if (!*empty_out && application != APPLICATION_ID) {
        db_fail(db, ERR_CORRUPT, "'%s' is a SQLite database, but not a winnow store",
                db->path);
    }
    if (version > migrate_version()) {
        db_fail(db, ERR_VERSION,
                "'%s' has schema version %lld, but this winnow supports versions up to "
                "%lld: use a newer winnow",
                db->path, (long long)version, (long long)migrate_version());
    }
    return version;
}

enum err_code migrate_check(struct db *db, bool *old_out, struct err *err)
{
    bool empty = false;
    int64_t version = read_version(db, &empty);
    if (empty) {
        db_fail(db, ERR_NOTFOUND, "'%s' is still empty", db->path);
    }
    *old_out = version < migrate_version();
    return db_end(db, err);
}

enum err_code migrate_up(struct db *db, struct err *err)
{
    bool empty = false;
    int64_t version = read_version(db, &empty);
    if (!db_ok(db) || (version == migrate_version() && has_code_names(db))) {
        return db_end(db, err);
    }
    stmt_do(stmt_use(db, SQL_BEGIN));
    if (empty) {
        version = migrate_version();
        migrate_step(db, migration_squashed, version);
        DB_TRY(db, db_exec(db, first_rows_sql, &db->failure));
    }
    for (int64_t step = version; step < migrate_version(); step++) {
        migrate_step(db, migrations[step], step + 1);
    }
    if (version < 8) {
        tag_model_outputs(db);
    }
    if (version < 9) {
        fill_sweep_owners(db);
    }
    if (version < migrate_version()) {
        migrate_sweep_files(db);
    }
    if (version < 10) {
        results_fill(db);
    }
    put_code_names(db);
    stmt_do(stmt_use(db, SQL_COMMIT));
    if (!db_ok(db)) {
        IGNORE_ERR(stmt_run(stmt_use(db, SQL_ROLLBACK), NULL), "first error counts");
    }
    return db_end(db, err);
}
