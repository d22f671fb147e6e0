/* SPDX-License-Identifier: Apache-2.0 */
/* reader.c – opens a home read-only and dispatches queries. Each query runs in one
 * snapshot of the store. */
#include "store/query/query.h"

#include <string.h>

#include "analysis/importance.h"
#include "base/assert.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "store/migrated_copy.h"
#include "store/query/browse/browse.h"
#include "store/query/logged/logged.h"
#include "store/shared_home.h"
#include "store/store.h"

static const struct verb {
    const char *name;
    query_fn fn;
} verbs[] = {
#define INTERNAL_QUERY(name) { #name, query_##name },
#define QUERY(name, ...)     INTERNAL_QUERY(name)
#include "core/requests.def"
};

static const char reader_pragmas[] = "PRAGMA query_only = 1;"
                                     "PRAGMA temp_store = MEMORY;"
                                     "PRAGMA mmap_size = 2147418112;"
                                     "PRAGMA trusted_schema = OFF;";

static enum err_code open_reader(struct store_reader *reader, struct err *err)
{
    struct db *db = &reader->db;
    bool old = false;
    enum err_code code = source_open(reader->home, &reader->source, db, err);
    code = code == ERR_OK ? migrate_check(db, &old, err) : code;
    if (code == ERR_OK && old) {
        db_close(db);
        source_close(&reader->source);
        code = migrated_copy_open(reader->home, &reader->source, db, err);
    }
    return code == ERR_OK ? db_exec(db, reader_pragmas, err) : code;
}

enum err_code
store_reader_open(const char *home, struct store_reader **out, struct err *err)
{
    struct store_reader *reader = mem_alloc(sizeof *reader);
    reader->home = mem_strdup(home);
    reader->logs_dir = fsx_path_join(home, "logs");
    enum err_code code = open_reader(reader, err);
    if (code != ERR_OK && reader->source.journal == NULL && home_is_shared(home)) {
        /* It was converted meanwhile, and store.db is now a placeholder. */
        db_close(&reader->db);
        source_close(&reader->source);
        code = open_reader(reader, err);
    }
    if (code != ERR_OK) {
        store_reader_close(reader);
        return code;
    }
    *out = reader;
    return ERR_OK;
}

enum err_code
store_reader_home_id(struct store_reader *reader, char **out, struct err *err)
{
    struct stmt *row = stmt_use(&reader->db, SQL_HOME_ID);
    if (stmt_next(row)) {
        *out = mem_strdup(col_text(row, 0));
        stmt_end(row);
    } else {
        db_fail(&reader->db, ERR_CORRUPT, "the store has no id");
    }
    return db_end(&reader->db, err);
}

void store_reader_keep(struct store_reader *reader)
{
    if (reader->cache == NULL) {
        reader->cache = cache_create();
    }
}

void store_reader_close(struct store_reader *reader)
{
    if (reader != NULL) {
        cache_destroy(reader->cache);
        members_destroy(reader->members);
        influence_model_destroy(reader->effects);
        browse_cache_destroy(reader->browse);
        db_close(&reader->db);
        reader_caller_destroy(reader->caller);
        json_decref(reader->interrupted);
        mem_free(reader->home);
        mem_free(reader->logs_dir);
        source_close(&reader->source);
        mem_free(reader);
    }
}

bool store_reader_is_held(const struct store_reader *reader)
{
    return source_is_held(&reader->source);
}

bool store_reader_is_outdated(const struct store_reader *reader)
{
    return source_is_outdated(&reader->source);
}

enum err_code reader_begin(struct store_reader *reader, struct err *err)
{
    ASSERT(db_ok(&reader->db)); /* a caller did not fetch the last error */
    json_decref(mem_take(&reader->interrupted)); /* it changes without a commit */
    return stmt_run(stmt_use(&reader->db, SQL_READ_BEGIN), err);
}

enum err_code reader_end(struct store_reader *reader, struct err *err)
{
    enum err_code code = db_end(&reader->db, err);
    db_reset(&reader->db);
    enum err_code end = stmt_run(stmt_use(&reader->db, SQL_READ_END), NULL);
    return code == ERR_OK && end != ERR_OK
               ? err_set(err, end, "cannot finish reading '%s'", reader->db.path)
               : code;
}

/* All errors of usage are about arguments. */
static void end_args(struct json_reader *args, const char *verb)
{
    if (json_reader_end(args) == ERR_USAGE) {
        IGNORE_ERR(err_wrap(args->err, "%s", verb), "the connection has it");
    }
}

static enum err_code run_verb(struct store_reader *reader,
                              const struct verb *verb,
                              const json_t *args,
                              json_t **result_out,
                              struct err *err)
{
    if (!json_is_object(args)) {
        return err_set(err, ERR_USAGE, "%s: expected an object of arguments",
                       verb->name);
    }
    enum err_code code = reader_begin(reader, err);
    if (code != ERR_OK) {
        return code;
    }
    struct json_reader given = json_reader(args, &reader->db.failure);
    reader->as_typed = false;
    json_read_opt_bool(&given, "as_typed", &reader->as_typed);
    AUTO_JSON json_t *result = verb->fn(reader, &given);
    end_args(&given, verb->name);
    code = reader_end(reader, err);
    if (code == ERR_OK) {
        *result_out = json_incref(result);
    }
    return code;
}

enum err_code store_query(struct store_reader *reader,
                          const char *verb,
                          const json_t *args,
                          json_t **result_out,
                          struct err *err)
{
    AUTO_JSON json_t *none = json_object();
    const json_t *given = args != NULL ? args : none;
    const char *names[ARRAY_LEN(verbs)];
    for (size_t i = 0; i < ARRAY_LEN(verbs); i++) {
        names[i] = verbs[i].name;
        if (strcmp(verbs[i].name, verb) == 0) {
            return run_verb(reader, &verbs[i], given, result_out, err);
        }
    }
    AUTO_FREE char *near = did_you_mean(verb, names, ARRAY_LEN(names));
    return err_set(err, ERR_USAGE, "unknown query '%s'%s", verb, near);
}

/* Rows that may gather: a tree takes ten times the memory of its text. */
#define SPILL_ROWS 64

static void spill(struct store_reader *reader, json_t *rows)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        strbuf_addc(reader->to->out, reader->spilled ? ',' : '[');
        json_emit(json_array_get(rows, i), reader->to->out, false);
        reader->spilled = true;
    }
    IGNORE_ERR(json_array_clear(rows), "it is an array");
}

void reader_spill(struct store_reader *reader, json_t *rows)
{
    const struct store_text *to = reader->to;
    if (to == NULL || json_array_size(rows) < SPILL_ROWS) {
        return;
    }
    spill(reader, rows);
    if (to->take != NULL && to->out->len >= STORE_PIECE_BYTES) {
        DB_TRY(&reader->db, to->take(to->ctx, to->out, &reader->db.failure));
    }
}

enum err_code store_query_text(struct store_reader *reader,
                               const char *verb,
                               const json_t *args,
                               const struct store_text *to,
                               struct err *err)
{
    AUTO_JSON json_t *result = NULL;
    struct strbuf *out = to->out;
    reader->to = to;
    reader->spilled = false;
    enum err_code code = store_query(reader, verb, args, &result, err);
    if (code == ERR_OK && reader->spilled) {
        spill(reader, result);
        strbuf_addc(out, ']');
    } else if (code == ERR_OK) {
        json_emit(result, out, false);
    }
    reader->to = NULL;
    reader->spilled = false;
    if (code == ERR_OK && out->toobig) {
        return err_set(err, ERR_TOOBIG,
                       "the response exceeds %zu bytes: request less at a time",
                       out->max);
    }
    return code;
}

enum err_code store_read(struct store_reader *reader,
                         struct track_op *op,
                         struct strbuf *out,
                         struct err *err)
{
    enum err_code code = reader_begin(reader, err);
    if (code != ERR_OK) {
        return code;
    }
    code = track_read(&reader->db, op, out, err);
    if (code != ERR_OK) {
        db_reset(&reader->db);
    }
    IGNORE_ERR(stmt_run(stmt_use(&reader->db, SQL_READ_END), NULL),
               "nothing was written");
    return code;
}

enum err_code
store_reader_data_version(struct store_reader *reader, int64_t *out, struct err *err)
{
    return db_number(&reader->db, "PRAGMA data_version", out, err);
}
