/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – shared by the files of client/postgres. */
#ifndef CLIENT_POSTGRES_INTERNAL_H
#define CLIENT_POSTGRES_INTERNAL_H

#include <stdio.h>

#include "client/postgres/postgres.h"
#include "store/stmt.h"

/* ---- url.c ---- */

/* Owned. NULL: it is unclear where the password ends. */
char *pg_libpq_url(const char *url) MUST_USE;

/* ---- connection.c ----
 * Like struct db, a connection keeps its first failure and does nothing after it. */

struct pg;

/* Never NULL. `writes` selects the primary among several hosts. */
struct pg *pg_open(const char *url, bool writes) MUST_USE;
/* Returns the first failure. An open transaction is rolled back. */
enum err_code pg_close(struct pg *pg, struct err *err);
bool pg_ok(const struct pg *pg);
void pg_fail(struct pg *pg, enum err_code code, const char *message);
/* Runs statements, which must not contain users' text. */
void pg_run(struct pg *pg, const char *fmt, ...) PRINTF_LIKE(2, 3);
/* Starts one statement; `value` is its $1, or NULL. Call pg_next until it is false. */
void pg_query(struct pg *pg, const char *sql, const char *value);
bool pg_next(struct pg *pg);
/* Borrowed until the next row; NULL for NULL. */
const char *pg_text(struct pg *pg, int column);
int64_t pg_i64(struct pg *pg, int column);
/* As pg_query; returns the number in the only row, or 0 without one. */
int64_t pg_number(struct pg *pg, const char *sql, const char *value);
/* Appends the next `bytes` of a file in COPY's text format to a table of SCHEMA. */
void pg_copy(struct pg *pg, const char *table, FILE *from, size_t bytes);

/* ---- tables.c ---- */

#define SCHEMA "winnow"

/* The tables of a group share a key. A block is a range of keys with one fingerprint,
 * and is replaced as a whole. These numbers are stored. */
enum group_id {
    GROUP_RUNS,
    GROUP_POINTS,
    GROUP_EVENTS,
    GROUP_SWEEPS,
    GROUP_DATASETS,
    GROUP_MODELS,
    GROUP_NR
};

struct table_group {
    const char *key; /* a column; NULL: all rows have the key 0 */
    int64_t block_size;
    const char *hashes;     /* for scan_hashes: all that the rows depend on */
    const char *experiment; /* an expression for the experiment id of the row `v` */
};

enum column_type {
    COLUMN_TEXT,
    COLUMN_INTEGER,
    COLUMN_REAL
};

#define TABLE_COLUMNS_MAX 24
#define TABLE_NR          19

struct view_table {
    const char *name;
    enum group_id group;
    struct view_column {
        const char *name; /* NULL: the end */
        enum column_type type;
    } columns[TABLE_COLUMNS_MAX];
};

extern const struct table_group pg_groups[GROUP_NR];
extern const struct view_table pg_tables[TABLE_NR];

/* Creates the tables unless they exist. ERR_EXISTS: the schema holds something else. */
void pg_prepare_schema(struct pg *pg, const char *home_id);

/* ---- changes.c ---- */

struct block {
    int64_t first;     /* key */
    uint64_t exported; /* fingerprints; 0: no rows */
    uint64_t current;
};

struct key_range {
    int64_t first;
    int64_t last;
};

struct group_changes {
    int64_t block_size;
    uint64_t salt;
    struct map_u64 by_first;
    struct block *recent;
    VEC(struct block *) blocks;   /* owned */
    VEC(struct key_range) ranges; /* to replace */
};

/* New rows wait in a file, so that a slow server never keeps a snapshot of the store
 * open. */
struct pg_changes {
    struct group_changes groups[GROUP_NR];
    FILE *spool; /* the rows of each table, then the fingerprints */
    size_t table_bytes[TABLE_NR];
    size_t fingerprint_bytes;
    int64_t rows;
};

void pg_changes_init(struct pg_changes *changes);
void pg_changes_fini(struct pg_changes *changes);
/* The block that contains `key`, which is added if necessary. */
struct block *pg_changes_block(struct group_changes *group, int64_t key);
/* Compares one snapshot with the `exported` fingerprints, and spools what differs.
 * `experiments` has ids with commas between them; "": all. */
enum err_code pg_changes_collect(struct pg_changes *changes,
                                 struct db *db,
                                 const char *experiments,
                                 bool points,
                                 struct err *err);

#endif
