/* SPDX-License-Identifier: Apache-2.0 */
/* changes.c – finds the blocks that differ from the last export, and writes their rows
 * to a temporary file in COPY's text format. */
#include "client/postgres/internal.h"

#include <errno.h>
#include <stdlib.h>

#include "base/sys/fsx.h"
#include "store/journal/journal.h"
#include "store/query/scan.h"

void pg_changes_init(struct pg_changes *changes)
{
    *changes = (struct pg_changes){ .spool = NULL };
    for (size_t i = 0; i < GROUP_NR; i++) {
        changes->groups[i].block_size = pg_groups[i].block_size;
        map_u64_init(&changes->groups[i].by_first);
    }
}

void pg_changes_fini(struct pg_changes *changes)
{
    for (size_t i = 0; i < GROUP_NR; i++) {
        map_u64_fini(&changes->groups[i].by_first);
        vec_destroy_all(&changes->groups[i].blocks, mem_free);
        vec_fini(&changes->groups[i].ranges);
    }
    if (changes->spool != NULL) {
        IGNORE_ERR(fclose(changes->spool), "it is no longer needed");
    }
}

struct block *pg_changes_block(struct group_changes *group, int64_t key)
{
    int64_t first = key - key % group->block_size;
    if (group->recent == NULL || group->recent->first != first) {
        group->recent = map_u64_get(&group->by_first, (uint64_t)first);
    }
    if (group->recent == NULL) {
        group->recent = mem_alloc(sizeof *group->recent);
        group->recent->first = first;
        map_u64_set(&group->by_first, (uint64_t)first, group->recent);
        vec_push(&group->blocks, group->recent);
    }
    return group->recent;
}

/* A sum does not depend on the order of the rows. */
static void add_hash(void *ctx, int64_t key, uint64_t hash)
{
    struct group_changes *group = ctx;
    pg_changes_block(group, key)->current += hash + group->salt;
}

static int compare_blocks(const void *a, const void *b)
{
    int64_t x = (*(struct block *const *)a)->first;
    int64_t y = (*(struct block *const *)b)->first;
    return (x > y) - (x < y);
}

/* Consecutive changed blocks become one range. */
static void find_ranges(struct group_changes *group)
{
    bool in_range = false;
    if (group->blocks.len > 0) {
        qsort(group->blocks.ptr, group->blocks.len, sizeof(struct block *),
              compare_blocks);
    }
    for (size_t i = 0; i < group->blocks.len; i++) {
        const struct block *block = group->blocks.ptr[i];
        struct key_range range = { block->first,
                                   block->first + (group->block_size - 1) };
        bool changed = block->current != block->exported;
        if (changed && in_range) {
            group->ranges.ptr[group->ranges.len - 1].last = range.last;
        } else if (changed) {
            vec_push(&group->ranges, range);
        }
        in_range = changed;
    }
}

/* PostgreSQL rejects NUL and invalid UTF-8, so they become U+FFFD. */
static void add_text(struct str text, struct strbuf *line)
{
    size_t copied = 0;
    for (size_t at = 0; at < text.len;) {
        unsigned char c = (unsigned char)text.ptr[at];
        size_t len = c < 0x80 ? 1 : str_utf8_len(str_sub(text, at, text.len));
        if (len > 0 && c >= ' ' && c != '\\') {
            at += len;
            continue;
        }
        strbuf_add_str(line, str_sub(text, copied, at - copied));
        if (len == 0 || c == '\0') {
            strbuf_adds(line, "\xef\xbf\xbd");
        } else {
            strbuf_addf(line, "\\%03o", c);
        }
        copied = ++at;
    }
    strbuf_add_str(line, str_sub(text, copied, text.len));
}

static void
add_row(const struct view_column *columns, struct stmt *row, struct strbuf *line)
{
    for (int i = 0; columns[i].name != NULL; i++) {
        char number[NUM_TEXT_SIZE];
        if (col_is_null(row, i)) {
            strbuf_adds(line, "\\N");
        } else if (columns[i].type == COLUMN_INTEGER) {
            strbuf_add(line, number, num_format_i64(col_i64(row, i), number));
        } else if (columns[i].type == COLUMN_REAL) {
            strbuf_add(line, number, num_format_f64(col_f64(row, i), number));
        } else {
            size_t len = 0;
            const char *bytes = col_blob(row, i, &len);
            add_text(str_from_n(text_or(bytes, ""), len), line);
        }
        strbuf_addc(line, columns[i + 1].name != NULL ? '\t' : '\n');
    }
}

static char *select_range(const struct view_table *table, const char *experiments)
{
    const struct table_group *group = &pg_groups[table->group];
    AUTO_STRBUF struct strbuf sql = STRBUF_INIT(SIZE_MAX / 2);
    for (const struct view_column *at = table->columns; at->name != NULL; at++) {
        strbuf_addf(&sql, "%s v.\"%s\"", sql.len > 0 ? "," : "SELECT", at->name);
    }
    strbuf_addf(&sql, " FROM %s v WHERE %s BETWEEN ? AND ?", table->name,
                text_or(group->key, "0"));
    if (experiments[0] != '\0') {
        strbuf_addf(&sql, " AND %s IN (%s)", group->experiment, experiments);
    }
    return strbuf_take(&sql);
}

/* Returns the number of bytes written. */
static size_t spool_table(struct pg_changes *changes,
                          struct db *db,
                          const struct view_table *table,
                          const char *experiments)
{
    const struct group_changes *group = &changes->groups[table->group];
    AUTO_FREE char *sql = select_range(table, experiments);
    AUTO_STRBUF struct strbuf line = STRBUF_INIT(SIZE_MAX / 2);
    AUTO_STMT struct stmt row = { .raw = NULL };
    size_t bytes = 0;
    DB_TRY(db, stmt_open(&row, db, sql, &db->failure));
    for (size_t i = 0; i < group->ranges.len && db_ok(db); i++) {
        stmt_again(&row);
        bind_i64(&row, group->ranges.ptr[i].first);
        bind_i64(&row, group->ranges.ptr[i].last);
        while (ferror(changes->spool) == 0 && stmt_next(&row)) {
            strbuf_reset(&line);
            add_row(table->columns, &row, &line);
            bytes += fwrite(line.ptr, 1, line.len, changes->spool);
            changes->rows++;
        }
    }
    return bytes;
}

static void spool_fingerprints(struct pg_changes *changes, size_t group)
{
    for (size_t i = 0; i < changes->groups[group].blocks.len; i++) {
        const struct block *block = changes->groups[group].blocks.ptr[i];
        if (block->current != block->exported && block->current != 0) {
            AUTO_FREE char *line =
                mem_printf("%zu\t%lld\t%lld\n", group, (long long)block->first,
                           (long long)block->current);
            changes->fingerprint_bytes += fwrite(line, 1, strlen(line), changes->spool);
        }
    }
}

static enum err_code open_spool(FILE **out, struct err *err)
{
    struct work_dir dir = { .path = NULL };
    enum err_code code = work_dir_create(&dir, err);
    if (code == ERR_OK) {
        AUTO_FREE char *path = fsx_path_join(dir.path, "export");
        *out = fopen(path, "w+e");
        code = *out != NULL ? ERR_OK
                            : err_set_errno(err, errno, "cannot create '%s'", path);
    }
    work_dir_destroy(&dir); /* the open file stays usable */
    return code;
}

enum err_code pg_changes_collect(struct pg_changes *changes,
                                 struct db *db,
                                 const char *experiments,
                                 bool points,
                                 struct err *err)
{
    enum err_code code = open_spool(&changes->spool, err);
    if (code != ERR_OK) {
        return code;
    }
    stmt_do(stmt_use(db, SQL_READ_BEGIN));
    for (size_t i = 0; i < GROUP_NR; i++) {
        /* Another selection changes every fingerprint. */
        changes->groups[i].salt = str_hash64(str_from(experiments));
        if (points || i != GROUP_POINTS) {
            scan_hashes(db, pg_groups[i].hashes, add_hash, &changes->groups[i]);
        }
        find_ranges(&changes->groups[i]);
    }
    for (size_t i = 0; i < TABLE_NR; i++) {
        if (points || pg_tables[i].group != GROUP_POINTS) {
            changes->table_bytes[i] =
                spool_table(changes, db, &pg_tables[i], experiments);
        }
    }
    code = db_end(db, err);
    IGNORE_ERR(stmt_run(stmt_use(db, SQL_READ_END), NULL), "nothing was written");
    for (size_t i = 0; i < GROUP_NR; i++) {
        spool_fingerprints(changes, i);
    }
    if (code == ERR_OK
        && (fseek(changes->spool, 0, SEEK_SET) != 0 || ferror(changes->spool) != 0)) {
        return err_set_errno(err, errno, "cannot write the export's temporary file");
    }
    return code;
}
