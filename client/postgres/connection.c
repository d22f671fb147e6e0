/* SPDX-License-Identifier: Apache-2.0 */
/* connection.c – connects with libpq, and streams rows in both directions. */
#include "client/postgres/internal.h"

#include <libpq-fe.h>
#include <stdlib.h>

#include "base/minmax.h"
#include "base/sys/lazy.h"

#define COPY_CHUNK_BYTES 16384

/* clang-format off */
#define PQclear LAZY(PQ, PQclear)
#define PQconnectdbParams LAZY(PQ, PQconnectdbParams)
#define PQconninfoFree LAZY(PQ, PQconninfoFree)
#define PQconninfoParse LAZY(PQ, PQconninfoParse)
#define PQerrorMessage LAZY(PQ, PQerrorMessage)
#define PQexec LAZY(PQ, PQexec)
#define PQfinish LAZY(PQ, PQfinish)
#define PQgetResult LAZY(PQ, PQgetResult)
#define PQgetisnull LAZY(PQ, PQgetisnull)
#define PQgetvalue LAZY(PQ, PQgetvalue)
#define PQputCopyData LAZY(PQ, PQputCopyData)
#define PQputCopyEnd LAZY(PQ, PQputCopyEnd)
#define PQresultStatus LAZY(PQ, PQresultStatus)
#define PQsendQueryParams LAZY(PQ, PQsendQueryParams)
#define PQsetNoticeProcessor LAZY(PQ, PQsetNoticeProcessor)
#define PQsetSingleRowMode LAZY(PQ, PQsetSingleRowMode)
#define PQstatus LAZY(PQ, PQstatus)
/* clang-format on */

struct pg {
    PGconn *raw;
    PGresult *result;
    struct err failure;
};

bool pg_ok(const struct pg *pg)
{
    return pg->failure.code == ERR_OK;
}

void pg_fail(struct pg *pg, enum err_code code, const char *message)
{
    if (pg_ok(pg)) {
        (void)err_set(&pg->failure, code, "%s", message);
    }
}

/* Further lines of libpq's message quote statements and rows. */
static void check(struct pg *pg, bool succeeded)
{
    if (!succeeded && pg_ok(pg)) {
        const char *message = PQerrorMessage(pg->raw);
        (void)err_set(&pg->failure, ERR_IO, "PostgreSQL: %.*s",
                      (int)strcspn(message, "\n"), message);
    }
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
    PQconninfoOption *parsed = url == NULL ? NULL : PQconninfoParse(url, NULL);
    if (parsed == NULL) {
        pg_fail(pg, ERR_USAGE,
                "invalid PostgreSQL URL: check its parameters, and percent-encode "
                "special characters in the password ('@' is %40)");
        return;
    }
    PQconninfoFree(parsed);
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
    pg->raw = PQconnectdbParams(keys, values, 1);
    check(pg, PQstatus(pg->raw) == CONNECTION_OK);
    PQsetNoticeProcessor(pg->raw, ignore_notice, NULL);
}

struct pg *pg_open(const char *url, bool writes)
{
    ASSERT(postgres_is_url(url));
    struct pg *pg = mem_alloc(sizeof *pg);
    if (lazy_load(LAZY_PQ, &pg->failure) == ERR_OK) {
        connect_to(pg, url, writes);
    }
    return pg;
}

enum err_code pg_close(struct pg *pg, struct err *err)
{
    enum err_code code =
        pg_ok(pg) ? ERR_OK : err_set(err, pg->failure.code, "%s", pg->failure.msg);
    if (pg->raw != NULL) {
        PQclear(pg->result);
        PQfinish(pg->raw);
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
    PGresult *result = PQexec(pg->raw, strbuf_cstr(&sql));
    ExecStatusType status = PQresultStatus(result);
    check(pg, status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK
                  || status == PGRES_COPY_IN);
    PQclear(result);
}

void pg_query(struct pg *pg, const char *sql, const char *value)
{
    if (pg_ok(pg)) {
        check(pg, PQsendQueryParams(pg->raw, sql, value != NULL ? 1 : 0, NULL, &value,
                                    NULL, NULL, 0)
                          == 1
                      && PQsetSingleRowMode(pg->raw) == 1);
    }
}

bool pg_next(struct pg *pg)
{
    while (pg_ok(pg)) {
        PQclear(pg->result);
        pg->result = PQgetResult(pg->raw);
        if (pg->result == NULL) {
            break;
        }
        ExecStatusType status = PQresultStatus(pg->result);
        if (status == PGRES_SINGLE_TUPLE) {
            return true;
        }
        check(pg, status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK);
    }
    return false;
}

const char *pg_text(struct pg *pg, int column)
{
    return PQgetisnull(pg->result, 0, column) != 0 ? NULL
                                                   : PQgetvalue(pg->result, 0, column);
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
        size_t len = MIN_OF(bytes, sizeof chunk);
        if (fread(chunk, 1, len, from) != len) {
            pg_fail(pg, ERR_IO, "cannot read the export's temporary file");
            return;
        }
        check(pg, PQputCopyData(pg->raw, chunk, (int)len) == 1);
        bytes -= len;
    }
    if (pg_ok(pg)) {
        check(pg, PQputCopyEnd(pg->raw, NULL) == 1 && !pg_next(pg));
    }
    if (!pg_ok(pg)) {
        (void)err_wrap(&pg->failure, "cannot write " SCHEMA ".%s", table);
    }
}
