/* SPDX-License-Identifier: Apache-2.0 */
/* connection.c – loads libpq with dlopen, connects, and streams rows in both
 * directions. */
#include "client/postgres/internal.h"

#include <dlfcn.h>
#include <libpq-fe.h>
#include <stdlib.h>

#define LIBRARY          "libpq.so.5"
#define COPY_CHUNK_BYTES 16384

/* clang-format off */
#define FUNCTIONS(X) \
    X(PQconninfoParse) X(PQconninfoFree) X(PQconnectdbParams) X(PQstatus) X(PQfinish) \
    X(PQerrorMessage) X(PQsetNoticeProcessor) X(PQexec) X(PQsendQueryParams) \
    X(PQsetSingleRowMode) X(PQgetResult) X(PQresultStatus) X(PQclear) X(PQgetvalue) \
    X(PQgetisnull) X(PQputCopyData) X(PQputCopyEnd)
/* clang-format on */

struct pg {
    PGconn *raw;
    PGresult *result;
    struct err failure;
#define X(name) typeof(name) *(name);
    FUNCTIONS(X)
#undef X
};

bool pg_ok(const struct pg *pg)
{
    return pg->failure.code == ERR_OK;
}

void pg_fail(struct pg *pg, enum err_code code, const char *message)
{
    if (pg_ok(pg)) {
        err_set(&pg->failure, code, "%s", message);
    }
}

/* Further lines of libpq's message quote statements and rows. */
static void check(struct pg *pg, bool succeeded)
{
    if (!succeeded && pg_ok(pg)) {
        const char *message = pg->PQerrorMessage(pg->raw);
        err_set(&pg->failure, ERR_IO, "PostgreSQL: %.*s", (int)strcspn(message, "\n"),
                message);
    }
}

static void load_function(struct pg *pg, void *library, const char *name, void *out)
{
    void *function = library != NULL ? dlsym(library, name) : NULL;
    if (function == NULL) {
        pg_fail(pg, ERR_INVALID, LIBRARY " is missing: apt-get install libpq5");
    }
    memcpy(out, &function, sizeof function);
}

static void ignore_notice(void *ctx, const char *message)
{
    (void)ctx;
    (void)message;
}

static void connect_to(struct pg *pg, const char *given, bool writes)
{
    AUTO_FREE char *url = pg_libpq_url(given);
    /* Parsed separately, because libpq's syntax errors quote the URL. */
    PQconninfoOption *parsed = url == NULL ? NULL : pg->PQconninfoParse(url, NULL);
    if (parsed == NULL) {
        pg_fail(pg, ERR_USAGE,
                "invalid PostgreSQL URL: check its parameters, and percent-encode "
                "special characters in the password ('@' is %40)");
        return;
    }
    pg->PQconninfoFree(parsed);
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): nothing changes the environment */
    const char *timeout = text_or(getenv("PGCONNECT_TIMEOUT"), "10");
    /* The URL overrides the settings before it. */
    const char *const keys[] = { "connect_timeout",      "tcp_user_timeout",
                                 "keepalives_idle",      "fallback_application_name",
                                 "target_session_attrs", "dbname",
                                 "client_encoding",      NULL };
    const char *const values[] = {
        timeout, "60000", "30", "winnow", writes ? "read-write" : NULL,
        url,     "UTF8",  NULL
    };
    pg->raw = pg->PQconnectdbParams(keys, values, 1);
    check(pg, pg->PQstatus(pg->raw) == CONNECTION_OK);
    pg->PQsetNoticeProcessor(pg->raw, ignore_notice, NULL);
}

struct pg *pg_open(const char *url, bool writes)
{
    ASSERT(postgres_is_url(url));
    struct pg *pg = mem_alloc(sizeof *pg);
    void *library = dlopen(LIBRARY, RTLD_NOW | RTLD_LOCAL);
#define X(name) load_function(pg, library, #name, &pg->name);
    FUNCTIONS(X)
#undef X
    if (pg_ok(pg)) {
        connect_to(pg, url, writes);
    }
    return pg;
}

enum err_code pg_close(struct pg *pg, struct err *err)
{
    enum err_code code =
        pg_ok(pg) ? ERR_OK : err_set(err, pg->failure.code, "%s", pg->failure.msg);
    if (pg->raw != NULL) {
        pg->PQclear(pg->result);
        pg->PQfinish(pg->raw);
    }
    mem_free(pg);
    return code;
}

void pg_run(struct pg *pg, const char *fmt, ...)
{
    if (!pg_ok(pg)) {
        return;
    }
    AUTO_STRBUF struct strbuf sql = STRBUF_INIT(SIZE_MAX / 2);
    va_list args;
    va_start(args, fmt);
    strbuf_addv(&sql, fmt, args);
    va_end(args);
    PGresult *result = pg->PQexec(pg->raw, strbuf_cstr(&sql));
    ExecStatusType status = pg->PQresultStatus(result);
    check(pg, status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK
                  || status == PGRES_COPY_IN);
    pg->PQclear(result);
}

void pg_query(struct pg *pg, const char *sql, const char *value)
{
    if (pg_ok(pg)) {
        check(pg, pg->PQsendQueryParams(pg->raw, sql, value != NULL ? 1 : 0, NULL,
                                        &value, NULL, NULL, 0)
                          == 1
                      && pg->PQsetSingleRowMode(pg->raw) == 1);
    }
}

bool pg_next(struct pg *pg)
{
    while (pg_ok(pg)) {
        pg->PQclear(pg->result);
        pg->result = pg->PQgetResult(pg->raw);
        if (pg->result == NULL) {
            break;
        }
        ExecStatusType status = pg->PQresultStatus(pg->result);
        if (status == PGRES_SINGLE_TUPLE) {
            return true;
        }
        check(pg, status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK);
    }
    return false;
}

const char *pg_text(struct pg *pg, int column)
{
    return pg->PQgetisnull(pg->result, 0, column) != 0
               ? NULL
               : pg->PQgetvalue(pg->result, 0, column);
}

int64_t pg_i64(struct pg *pg, int column)
{
    int64_t value = 0;
    if (num_parse_i64(str_from(text_or(pg_text(pg, column), "")), &value) != ERR_OK) {
        pg_fail(pg, ERR_CORRUPT, "PostgreSQL: expected an integer");
    }
    return value;
}

int64_t pg_number(struct pg *pg, const char *sql, const char *value)
{
    int64_t number = 0;
    pg_query(pg, sql, value);
    while (pg_next(pg)) {
        number = pg_i64(pg, 0);
    }
    return number;
}

void pg_copy(struct pg *pg, const char *table, FILE *from, size_t bytes)
{
    if (bytes == 0 || !pg_ok(pg)) {
        return;
    }
    pg_run(pg, "COPY " SCHEMA ".%s FROM STDIN", table);
    while (bytes > 0 && pg_ok(pg)) {
        char chunk[COPY_CHUNK_BYTES];
        size_t len = bytes < sizeof chunk ? bytes : sizeof chunk;
        if (fread(chunk, 1, len, from) != len) {
            pg_fail(pg, ERR_IO, "cannot read the export's temporary file");
            return;
        }
        check(pg, pg->PQputCopyData(pg->raw, chunk, (int)len) == 1);
        bytes -= len;
    }
    if (pg_ok(pg)) {
        check(pg, pg->PQputCopyEnd(pg->raw, NULL) == 1 && !pg_next(pg));
    }
    if (!pg_ok(pg)) {
        err_wrap(&pg->failure, "cannot write " SCHEMA ".%s", table);
    }
}
