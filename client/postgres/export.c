/* SPDX-License-Identifier: Apache-2.0 */
/* export.c – brings the tables in PostgreSQL up to date, once or repeatedly.
 *
 * A pass is one connection and one transaction. Fingerprints are committed with the
 * rows, so a pass can be killed anywhere and the next one needs no recovery. */
#include "client/postgres/internal.h"

#include "base/sys/clock.h"
#include "store/query/scan.h"
#include "store/store.h"

/* The advisory lock that serializes passes: "winnow" in ASCII. */
#define LOCK_KEY   "x'77696e6e6f77'::bigint"
#define NO_VERSION (-1)

struct exporter {
    const struct postgres_export_config *config;
    struct store_reader *reader;
    char *home_id;
    struct strbuf experiments; /* as for pg_changes_collect */
    int64_t exported_version;  /* the reader's data_version before the last pass */
    int64_t rows;              /* written by the last pass */
};

static enum err_code refresh_reader(struct exporter *self, struct err *err)
{
    if (self->reader != NULL && self->home_id != NULL
        && !store_reader_is_outdated(self->reader)) {
        return ERR_OK;
    }
    store_reader_close(mem_take(&self->reader));
    mem_free(mem_take(&self->home_id));
    self->exported_version = NO_VERSION;
    enum err_code code = store_reader_open(self->config->home, &self->reader, err);
    if (code == ERR_OK) { /* a scan would make the whole mapped file resident */
        code = db_exec(scan_db(self->reader), "PRAGMA mmap_size = 0", err);
    }
    return code == ERR_OK ? store_reader_home_id(self->reader, &self->home_id, err)
                          : code;
}

/* Only once, so that an experiment can be renamed while it is followed. */
static enum err_code resolve_experiments(struct exporter *self, struct err *err)
{
    struct db *db = scan_db(self->reader);
    AUTO_STMT struct stmt row = { .raw = NULL };
    DB_TRY(db, stmt_open(&row, db,
                         "SELECT id FROM experiments WHERE ?1 IN (name, CAST(id AS "
                         "TEXT)) ORDER BY name <> ?1 LIMIT 1",
                         &db->failure));
    for (size_t i = 0; i < self->config->experiments_len && db_ok(db); i++) {
        const char *name = self->config->experiments[i];
        stmt_again(&row);
        bind_text(&row, name);
        int64_t id = stmt_i64(&row, -1);
        if (id < 0) {
            db_fail(db, ERR_NOTFOUND, "no experiment has the name or id '%s'", name);
        }
        strbuf_addf(&self->experiments, "%s%lld", i > 0 ? "," : "", (long long)id);
    }
    return db_end(db, err);
}

static void read_fingerprints(struct pg *pg, struct pg_changes *changes)
{
    pg_query(pg,
             "SELECT table_group, first_key, fingerprint FROM " SCHEMA ".export_blocks",
             NULL);
    while (pg_next(pg)) {
        int64_t group = pg_i64(pg, 0);
        if (group >= 0 && group < GROUP_NR) {
            pg_changes_block(&changes->groups[group], pg_i64(pg, 1))->exported =
                (uint64_t)pg_i64(pg, 2);
        }
    }
}

static void delete_range(struct pg *pg, size_t group, struct key_range range)
{
    AUTO_STRBUF struct strbuf sql = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_FREE char *between = mem_printf("BETWEEN %lld AND %lld",
                                         (long long)range.first, (long long)range.last);
    for (size_t i = 0; i < TABLE_NR; i++) {
        if (pg_tables[i].group == group) {
            strbuf_addf(&sql, "DELETE FROM " SCHEMA ".%s WHERE %s %s;",
                        pg_tables[i].name, text_or(pg_groups[group].key, "0"), between);
        }
    }
    pg_run(pg,
           "%s DELETE FROM " SCHEMA
           ".export_blocks WHERE table_group = %zu AND first_key %s",
           strbuf_cstr(&sql), group, between);
}

static void send_changes(struct pg *pg, const struct pg_changes *changes)
{
    for (size_t group = 0; group < GROUP_NR; group++) {
        for (size_t i = 0; i < changes->groups[group].ranges.len; i++) {
            delete_range(pg, group, changes->groups[group].ranges.ptr[i]);
        }
    }
    for (size_t i = 0; i < TABLE_NR; i++) {
        pg_copy(pg, pg_tables[i].name, changes->spool, changes->table_bytes[i]);
    }
    pg_copy(pg, "export_blocks", changes->spool, changes->fingerprint_bytes);
}

/* The store is read under the lock, so an older snapshot never replaces a newer one. */
static enum err_code run_pass(struct exporter *self, struct err *err)
{
    struct err why = {};
    struct pg_changes changes;
    pg_changes_init(&changes);
    struct pg *pg = pg_open(self->config->url, true);
    pg_run(pg, "BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL search_path = '';"
               "SET LOCAL lock_timeout = '1min'; SELECT pg_advisory_xact_lock(" LOCK_KEY
               ")");
    pg_prepare_schema(pg, self->home_id);
    read_fingerprints(pg, &changes);
    if (pg_ok(pg)
        && pg_changes_collect(&changes, scan_db(self->reader),
                              strbuf_cstr(&self->experiments), self->config->points,
                              &why)
               != ERR_OK) {
        pg_fail(pg, why.code, why.msg);
    }
    send_changes(pg, &changes);
    pg_run(pg, "UPDATE " SCHEMA ".export_state SET exported_at = now(); COMMIT");
    if (pg_ok(pg) && !self->config->points
        && changes.groups[GROUP_POINTS].ranges.len > 0) {
        self->config->warn("v_metrics was emptied, because --points was not given");
    }
    self->rows = changes.rows;
    pg_changes_fini(&changes);
    return pg_close(pg, err);
}

static enum err_code export_if_changed(struct exporter *self, struct err *err)
{
    int64_t version = NO_VERSION;
    enum err_code code = store_reader_data_version(self->reader, &version, err);
    if (code == ERR_OK && version != self->exported_version) {
        code = run_pass(self, err);
    }
    self->exported_version = code == ERR_OK ? version : NO_VERSION;
    return code;
}

static enum err_code follow(struct exporter *self, struct err *err)
{
    bool failing = false;
    for (;;) {
        clock_sleep_ms(self->config->every_ms);
        enum err_code code = refresh_reader(self, err);
        code = code == ERR_OK ? export_if_changed(self, err) : code;
        if (code == ERR_EXISTS || code == ERR_VERSION) {
            return code;
        }
        if (code != ERR_OK && !failing) {
            self->config->warn("the export failed and will be retried: %s", err->msg);
        } else if (code == ERR_OK && failing) {
            self->config->warn("the export is up to date again");
        }
        failing = code != ERR_OK;
    }
}

enum err_code postgres_export(const struct postgres_export_config *config,
                              struct err *err)
{
    struct exporter self = { .config = config,
                             .experiments = STRBUF_INIT(SIZE_MAX / 2) };
    enum err_code code = refresh_reader(&self, err);
    code = code == ERR_OK ? resolve_experiments(&self, err) : code;
    code = code == ERR_OK ? export_if_changed(&self, err) : code;
    if (code == ERR_OK && !config->quiet) {
        config->warn("the schema '" SCHEMA "' is up to date; rows written: %lld",
                     (long long)self.rows);
    }
    if (code == ERR_OK && config->every_ms > 0) {
        code = follow(&self, err);
    }
    store_reader_close(self.reader);
    mem_free(self.home_id);
    strbuf_fini(&self.experiments);
    return code;
}
