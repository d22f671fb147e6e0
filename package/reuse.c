/* SPDX-License-Identifier: Apache-2.0 */
/* reuse.c – writes a package's index, and rebuilds entries of the tar from it. */
#include "package/reuse.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "package/tar.h"

/* A new file costs a `stat` in each of the earlier packages. */
#define TREES_MAX 16u
/* Skipping fewer bytes is not worth the round trip that it costs. */
#define RUN_BYTES_MIN   ((uint64_t)64 * 1024)
#define INDEX_BYTES_MAX ((uint64_t)64 * 1024 * 1024)
#define CHUNK_BYTES     ((size_t)128 * 1024)

struct tree {
    int fd;
    time_t unpacked;
};

struct reusable {
    uint64_t start, end; /* in the tar, with header and padding */
    const char *path;    /* in `index` */
    uint64_t size;
    enum package_kind kind;
    bool executable;
    int tree;
};

struct package_reuse {
    VEC(struct tree) trees; /* the newest first */
    char *index;            /* NULL: not read yet */
    VEC(struct reusable) entries;
    size_t next;
};

static uint64_t entry_bytes(const struct scan_entry *entry)
{
    AUTO_STRBUF struct strbuf header = STRBUF_INIT(SIZE_MAX);
    tar_add_header(&header, entry);
    return header.len + entry->size + tar_padding(entry->size);
}

void package_index_print(const struct scan *scan, struct strbuf *out)
{
    uint64_t offset = 0;
    for (size_t i = 0; i < scan->entries.len; i++) {
        const struct scan_entry *entry = &scan->entries.ptr[i];
        const struct timespec time =
            entry->kind == PACKAGE_FILE ? entry->stat.st_mtim : (struct timespec){};
        if (entry->kind != PACKAGE_LINK) {
            strbuf_addf(out, "%" PRIu64 " %d %d %" PRIu64 " %lld %ld %s", offset,
                        (int)entry->kind, entry->executable, entry->size,
                        (long long)time.tv_sec, time.tv_nsec, entry->path);
            strbuf_add(out, "", 1);
        }
        offset += entry_bytes(entry);
    }
}

/* ---- earlier packages ---- */

static int compare_trees(const void *a, const void *b)
{
    time_t x = ((const struct tree *)a)->unpacked;
    time_t y = ((const struct tree *)b)->unpacked;
    return (x < y) - (x > y);
}

struct package_reuse *package_reuse_create(const char *directory, const char *tree)
{
    struct package_reuse *self = mem_alloc(sizeof *self);
    AUTO_DIR struct dir dir = dir_open(directory);
    while (dir_next(&dir)) {
        AUTO_FREE char *path = fsx_path_join(dir.name, tree);
        AUTO_FD int fd = openat(dir.fd, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        struct stat status;
        if (fd >= 0 && fstat(fd, &status) == 0) {
            vec_push(&self->trees,
                     ((struct tree){ fsx_fd_take(&fd), status.st_ctime }));
            qsort(self->trees.ptr, self->trees.len, sizeof(struct tree), compare_trees);
        }
        if (self->trees.len > TREES_MAX) {
            close(self->trees.ptr[--self->trees.len].fd);
        }
    }
    if (self->trees.len == 0) {
        package_reuse_destroy(mem_take(&self));
    }
    return self;
}

void package_reuse_destroy(struct package_reuse *self)
{
    if (self == NULL) {
        return;
    }
    for (size_t i = 0; i < self->trees.len; i++) {
        close(self->trees.ptr[i].fd);
    }
    vec_fini(&self->trees);
    vec_fini(&self->entries);
    mem_free(self->index);
    mem_free(self);
}

/* ---- the plan ---- */

static struct scan_entry as_scan_entry(const struct reusable *entry)
{
    return (struct scan_entry){ .path = unconst(entry->path),
                                .kind = entry->kind,
                                .executable = entry->executable,
                                .size = entry->size };
}

/* False if the line is malformed, or no earlier package has its file. */
static bool
find_entry(const struct package_reuse *self, struct str line, struct reusable *out)
{
    uint64_t start = 0;
    uint64_t kind = 0;
    uint64_t executable = 0;
    uint64_t size = 0;
    uint64_t seconds = 0;
    uint64_t nanoseconds = 0;
    uint64_t *const fields[] = { &start, &kind,    &executable,
                                 &size,  &seconds, &nanoseconds };
    for (size_t i = 0; i < ARRAY_LEN(fields); i++) {
        struct str word;
        if (!str_split_next(&line, ' ', &word)
            || num_parse_u64(word, fields[i]) != ERR_OK) {
            return false;
        }
    }
    if (!str_is_inner_path(line)) {
        return false;
    }
    *out =
        (struct reusable){ .start = start, .path = line.ptr, .kind = PACKAGE_FOLDER };
    for (size_t i = 0; kind == PACKAGE_FILE && i < self->trees.len; i++) {
        struct stat status;
        out->tree = self->trees.ptr[i].fd;
        if (fstatat(out->tree, out->path, &status, AT_SYMLINK_NOFOLLOW) == 0
            && S_ISREG(status.st_mode) && (uint64_t)status.st_size == size
            && (uint64_t)status.st_mtim.tv_sec == seconds
            && (uint64_t)status.st_mtim.tv_nsec == nanoseconds) {
            out->kind = PACKAGE_FILE;
            out->executable = executable != 0;
            out->size = size;
            return true;
        }
    }
    return kind == PACKAGE_FOLDER;
}

static void plan(struct package_reuse *self, struct str index, uint64_t base)
{
    size_t run = 0; /* the first of the last entries without a gap */
    for (struct str line; str_split_next(&index, '\0', &line);) {
        struct reusable entry;
        if (!find_entry(self, line, &entry)) {
            continue;
        }
        const struct scan_entry scanned = as_scan_entry(&entry);
        entry.start += base;
        entry.end = entry.start + entry_bytes(&scanned);
        size_t len = self->entries.len;
        if (len > 0 && self->entries.ptr[len - 1].end != entry.start) {
            uint64_t bytes =
                self->entries.ptr[len - 1].end - self->entries.ptr[run].start;
            run = self->entries.len = bytes < RUN_BYTES_MIN ? run : len;
        }
        vec_push(&self->entries, entry);
    }
}

/* Returns how much of the package that needs, if the part is shorter; otherwise 0. */
static uint64_t read_index(struct package_reuse *self, struct blob_part *part)
{
    char header[TAR_BLOCK];
    uint64_t len = 0;
    if (!blob_part_read(part, 0, header, sizeof header)) {
        return TAR_BLOCK;
    }
    if (!tar_header_is_of(header, PACKAGE_INDEX_FILE, &len) || len > INDEX_BYTES_MAX) {
        len = 0;
    }
    if (blob_part_have(part) < TAR_BLOCK + len) {
        return TAR_BLOCK + len;
    }
    self->index = mem_alloc(len + 1);
    if (blob_part_read(part, TAR_BLOCK, self->index, len)) {
        plan(self, str_from_n(self->index, len), TAR_BLOCK + len + tar_padding(len));
    }
    return 0;
}

/* ---- copying ---- */

static bool append(struct blob_part *part, uint64_t *at, const void *bytes, size_t n)
{
    *at += n;
    return blob_part_write(part, *at - n, bytes, n, NULL) == ERR_OK;
}

/* After an error, as when the cache has evicted the file, the rest is downloaded. */
static void copy_entry(const struct reusable *entry, struct blob_part *part)
{
    static const char zeros[TAR_BLOCK];
    const struct scan_entry scanned = as_scan_entry(entry);
    AUTO_STRBUF struct strbuf header = STRBUF_INIT(SIZE_MAX);
    uint64_t at = entry->start;
    tar_add_header(&header, &scanned);
    if (!append(part, &at, header.ptr, header.len) || entry->size == 0) {
        return;
    }
    AUTO_FD int fd = openat(entry->tree, entry->path, O_RDONLY | O_CLOEXEC);
    size_t most = entry->size < CHUNK_BYTES ? (size_t)entry->size : CHUNK_BYTES;
    AUTO_FREE char *chunk = mem_alloc(most);
    for (uint64_t left = entry->size; left > 0;) {
        ssize_t n = fd >= 0 ? read(fd, chunk, left < most ? (size_t)left : most) : -1;
        if (n <= 0 || !append(part, &at, chunk, (size_t)n)) {
            return;
        }
        left -= (uint64_t)n;
    }
    IGNORE_ERR(append(part, &at, zeros, tar_padding(entry->size)), "see above");
}

uint64_t
package_reuse_advance(struct package_reuse *self, struct blob_part *part, uint64_t size)
{
    uint64_t until = self->index == NULL ? read_index(self, part) : 0;
    while (until == 0 && self->next < self->entries.len) {
        const struct reusable *entry = &self->entries.ptr[self->next];
        if (entry->start > blob_part_have(part)) {
            until = entry->start;
            break;
        }
        if (entry->end > blob_part_have(part)) {
            copy_entry(entry, part);
        }
        self->next++;
    }
    return until > blob_part_have(part) && until < size ? until : size;
}
