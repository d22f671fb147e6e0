/* SPDX-License-Identifier: Apache-2.0 */
/* sqlite_heap.c – keeps the memory of SQLite's parser out of ASan's heap.
 *
 * Parsing the schema takes thousands of allocations, up to a third of a sanitized
 * command. Only SQLite touches them, and it is not instrumented. The connection and the
 * values that queries return stay in ASan's heap, so leaks and late uses are still
 * found. */
#include <stdlib.h>

#include <sqlite3.h>

/* Precedes each block, and keeps the alignment of 8 bytes that SQLite requires. */
struct block {
    alignas(8) int bytes;
    bool from_libc;
};

/* glibc's allocator, under names that ASan does not intercept. */
void *__libc_malloc(size_t bytes);
void *__libc_realloc(void *block, size_t bytes);
void __libc_free(void *block);

typeof(sqlite3_exec) __real_sqlite3_exec;
typeof(sqlite3_exec) __wrap_sqlite3_exec;
typeof(sqlite3_prepare_v2) __wrap_sqlite3_prepare_v2;
typeof(sqlite3_prepare_v3) __real_sqlite3_prepare_v3;
typeof(sqlite3_prepare_v3) __wrap_sqlite3_prepare_v3;

static thread_local int parser_depth;

static struct block *block_of(void *data)
{
    return (struct block *)data - 1;
}

static void *block_init(struct block *block, int bytes, bool from_libc)
{
    if (block == NULL) {
        return NULL;
    }
    *block = (struct block){ .bytes = bytes, .from_libc = from_libc };
    return block + 1;
}

static void *heap_allocate(int bytes)
{
    size_t total = sizeof(struct block) + (size_t)bytes;
    bool from_libc = parser_depth > 0;
    return block_init(from_libc ? __libc_malloc(total) : malloc(total), bytes,
                      from_libc);
}

static void *heap_resize(void *data, int bytes)
{
    size_t total = sizeof(struct block) + (size_t)bytes;
    bool from_libc = block_of(data)->from_libc;
    void *moved = (from_libc ? __libc_realloc : realloc)(block_of(data), total);
    return block_init(moved, bytes, from_libc);
}

static void heap_free(void *data)
{
    (block_of(data)->from_libc ? __libc_free : free)(block_of(data));
}

static int heap_size(void *data)
{
    return block_of(data)->bytes;
}

static int heap_round_up(int bytes)
{
    return (bytes + 7) & ~7;
}

static int heap_init(void *context)
{
    (void)context;
    return SQLITE_OK;
}

__attribute__((constructor)) static void install_heap(void)
{
    const sqlite3_mem_methods methods = { .xMalloc = heap_allocate,
                                          .xFree = heap_free,
                                          .xRealloc = heap_resize,
                                          .xSize = heap_size,
                                          .xRoundup = heap_round_up,
                                          .xInit = heap_init };
    if (sqlite3_config(SQLITE_CONFIG_MALLOC, &methods) != SQLITE_OK) {
        abort();
    }
}

int __wrap_sqlite3_exec(sqlite3 *db,
                        const char *sql,
                        sqlite3_callback on_row,
                        void *context,
                        char **error_out)
{
    parser_depth++;
    int status = __real_sqlite3_exec(db, sql, on_row, context, error_out);
    parser_depth--;
    return status;
}

int __wrap_sqlite3_prepare_v3(sqlite3 *db,
                              const char *sql,
                              int bytes,
                              unsigned flags,
                              sqlite3_stmt **out,
                              const char **tail_out)
{
    parser_depth++;
    int status = __real_sqlite3_prepare_v3(db, sql, bytes, flags, out, tail_out);
    parser_depth--;
    return status;
}

int __wrap_sqlite3_prepare_v2(
    sqlite3 *db, const char *sql, int bytes, sqlite3_stmt **out, const char **tail_out)
{
    return __wrap_sqlite3_prepare_v3(db, sql, bytes, 0, out, tail_out);
}
