/* SPDX-License-Identifier: Apache-2.0 */
/* postgres.h – copies a home's SQL views to PostgreSQL, and PostgreSQL's tables to
 * SQLite. libpq is loaded on first use. No message contains the URL, which may hold a
 * password. */
#ifndef CLIENT_POSTGRES_POSTGRES_H
#define CLIENT_POSTGRES_POSTGRES_H

#include "base/base.h"
#include "base/warn.h"

struct db;

/* postgresql://, postgres://, or SQLAlchemy's postgresql+DRIVER://. */
bool postgres_is_url(const char *text);

struct postgres_export_config {
    const char *home;
    const char *url;
    const char *const *experiments; /* names or ids; none: the whole home */
    size_t experiments_len;
    bool points;
    bool quiet;
    int64_t every_ms; /* the pause between passes; 0: one pass */
    warn_fn *warn;
};

/* With `every_ms`, returns only if the first pass fails or the schema is refused. */
enum err_code postgres_export(const struct postgres_export_config *config,
                              struct err *err);

enum postgres_column_use {
    POSTGRES_SKIP_TABLE, /* for all columns of a table that is not read */
    POSTGRES_SKIP,
    POSTGRES_COPY,
    POSTGRES_COPY_AND_INDEX
};
typedef enum postgres_column_use postgres_column_fn(const char *table,
                                                    const char *column);

/* Opens `out` as a temporary database with one snapshot of the tables in the search
 * path. Skipped columns are NULL. `out` needs closing after an error too. */
enum err_code postgres_import(const char *url,
                              postgres_column_fn *use,
                              struct db *out,
                              struct err *err);

#endif
