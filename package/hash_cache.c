/* SPDX-License-Identifier: Apache-2.0 */
/* hash_cache.c – one table for each hashed path, in CACHE/hashes.
 *
 * A table is a header and records in the order of the paths. It is replaced atomically
 * and every record is true on its own, so concurrent callers need no lock: the last one
 * wins. */
#include "package/data_hash.h"

#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/sys/clock.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"

/* Timestamps are coarse: a file this young could change again and keep its stamp. */
#define SETTLE_NS ((uint64_t)2000000000)
/* Beyond these, the least recently used tables are removed. */
#define TABLES_MAX       4096
#define TABLES_BYTES_MAX ((uint64_t)4 * 1024 * 1024 * 1024)

struct table_header {
    unsigned char checksum[crypto_shorthash_BYTES]; /* of all that follows */
    char packed[BLOB_HEX_LEN], blob[BLOB_HEX_LEN];
    uint64_t blob_bytes;
};

struct table_record {
    struct file_stamp stamp;
    char hash[BLOB_HEX_LEN];
};

struct table_file {
    char *name;
    struct file_stamp stamp;
};

static void compute_checksum(const char *table, size_t len, unsigned char *out)
{
    static const unsigned char format[crypto_shorthash_KEYBYTES] = "winnow hashes 1";
    crypto_shorthash(out, (const unsigned char *)table + crypto_shorthash_BYTES,
                     len - crypto_shorthash_BYTES, format);
}

static bool read_table(struct hash_cache *cache)
{
    struct table_header header;
    unsigned char checksum[crypto_shorthash_BYTES];
    if (fsx_read_file(cache->path, &cache->table, NULL) != ERR_OK
        || cache->table.len < sizeof header) {
        return false;
    }
    memcpy(&header, cache->table.ptr, sizeof header);
    compute_checksum(cache->table.ptr, cache->table.len, checksum);
    if (memcmp(checksum, header.checksum, sizeof checksum) != 0) {
        return false;
    }
    memcpy(cache->packed.hex, header.packed, BLOB_HEX_LEN);
    memcpy(cache->blob.hex, header.blob, BLOB_HEX_LEN);
    cache->blob_bytes = header.blob_bytes;
    utimensat(AT_FDCWD, cache->path, NULL, 0);
    return true;
}

struct hash_cache
hash_cache_open(const char *cache_dir, const char *root, const char *variant)
{
    struct hash_cache cache = { .table = STRBUF_INIT(SIZE_MAX / 2),
                                .opened_ns = (uint64_t)clock_wall().ms * 1000000 };
    AUTO_FREE char *real = NULL;
    struct blob_hash name;
    struct stat status;
    if (cache_dir == NULL || fsx_real_path(root, &real, NULL) != ERR_OK
        || stat(real, &status) != 0) {
        return cache;
    }
    /* Hosts that share a cache number their devices differently. */
    AUTO_FREE char *key =
        mem_printf("%ju\n%s\n%s", (uintmax_t)status.st_dev, real, variant);
    blob_of_bytes(key, strlen(key), &name);
    cache.path = mem_printf("%s/hashes/%s", cache_dir, name.hex);
    if (!read_table(&cache)) {
        strbuf_truncate(&cache.table, 0);
    }
    return cache;
}

static int compare_stamps(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct file_stamp));
}

/* Unchanged data has the records' order. Only after a difference are they searched. */
void hash_cache_recall(const struct hash_cache *cache, struct data_list *list)
{
    const size_t start = sizeof(struct table_header);
    const size_t size = sizeof(struct table_record);
    if (cache->table.len < start + size) {
        return;
    }
    const struct table_record *records = (const void *)(cache->table.ptr + start);
    const size_t len = (cache->table.len - start) / size;
    AUTO_FREE struct table_record *sorted = NULL;
    size_t next = 0;
    for (size_t i = 0; i < list->entries.len; i++) {
        struct data_entry *entry = &list->entries.ptr[i];
        if (entry->is_directory) {
            continue;
        }
        if (sorted == NULL
            && (next == len || compare_stamps(&entry->stamp, &records[next]) != 0)) {
            sorted = memcpy(mem_alloc(len * size), records, len * size);
            qsort(sorted, len, size, compare_stamps);
        }
        const struct table_record *found =
            sorted == NULL ? &records[next++]
                           : bsearch(&entry->stamp, sorted, len, size, compare_stamps);
        if (found != NULL) {
            memcpy(entry->hash.hex, found->hash, BLOB_HEX_LEN);
        }
    }
}

static int compare_newest_first(const void *a, const void *b)
{
    uint64_t left = ((const struct table_file *)a)->stamp.mtime_ns;
    uint64_t right = ((const struct table_file *)b)->stamp.mtime_ns;
    return (left < right) - (left > right);
}

static void evict_tables(const char *directory)
{
    AUTO_DIR struct dir dir = dir_open(directory);
    VEC(struct table_file) files = {};
    struct stat status;
    uint64_t bytes = 0;
    while (dir_next(&dir)) {
        if (fstatat(dir.fd, dir.name, &status, 0) == 0) {
            struct table_file file = { mem_strdup(dir.name), file_stamp_of(&status) };
            vec_push(&files, file);
        }
    }
    if (files.len > 1) {
        qsort(files.ptr, files.len, sizeof *files.ptr, compare_newest_first);
    }
    for (size_t i = 0; i < files.len; i++) {
        bytes += files.ptr[i].stamp.size;
        if (i >= TABLES_MAX || bytes > TABLES_BYTES_MAX) {
            unlinkat(dir.fd, files.ptr[i].name, 0);
        }
    }
    vec_free_members(&files, name);
}

/* An archive may give a file any mtime, so one far in the future does not count. */
static bool is_settled(const struct hash_cache *cache, const struct file_stamp *stamp)
{
    return stamp->ctime_ns + SETTLE_NS < cache->opened_ns
           && (stamp->mtime_ns + SETTLE_NS < cache->opened_ns
               || stamp->mtime_ns > (uint64_t)clock_wall().ms * 1000000 + SETTLE_NS);
}

void hash_cache_save(const struct hash_cache *cache, const struct data_list *list)
{
    AUTO_STRBUF struct strbuf table = STRBUF_INIT(SIZE_MAX / 2);
    struct table_header header = { .blob_bytes = cache->blob_bytes };
    struct table_record record;
    if (cache->path == NULL) {
        return;
    }
    memcpy(header.packed, cache->packed.hex, BLOB_HEX_LEN);
    memcpy(header.blob, cache->blob.hex, BLOB_HEX_LEN);
    strbuf_add(&table, &header, sizeof header);
    for (size_t i = 0; i < list->entries.len; i++) {
        const struct data_entry *entry = &list->entries.ptr[i];
        if (entry->hash.hex[0] != '\0' && is_settled(cache, &entry->stamp)) {
            record.stamp = entry->stamp;
            memcpy(record.hash, entry->hash.hex, BLOB_HEX_LEN);
            strbuf_add(&table, &record, sizeof record);
        }
    }
    compute_checksum(table.ptr, table.len, (unsigned char *)table.ptr);
    AUTO_FREE char *directory =
        mem_strndup(cache->path, strlen(cache->path) - BLOB_HEX_LEN - 1);
    if (!str_eq(strbuf_str(&table), strbuf_str(&cache->table))
        && fsx_mkdirs(directory, 0700, NULL) == ERR_OK
        && fsx_write_atomic(cache->path, table.ptr, table.len, 0600, NULL) == ERR_OK) {
        evict_tables(directory);
    }
}

void hash_cache_fini(struct hash_cache *cache)
{
    mem_free(cache->path);
    strbuf_fini(&cache->table);
}
