/* SPDX-License-Identifier: Apache-2.0 */
/* write_compare.c – compares the files that different trials wrote. */
#include "agent/files/write_watch.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/process/directories.h"
#include "base/ascii.h"
#include "base/sys/fsx.h"

#define BLOCK_BYTES  ((off_t)64 * 1024)
#define BLOCKS_MAX   1024
#define VERSIONS_MAX 100000
#define LARGE_BYTES  ((uint64_t)8 * 1024 * 1024)

/* Of a very large file, evenly spaced blocks from the last one on. */
static uint64_t hash_content(int fd, off_t size, off_t blocks_max)
{
    AUTO_FREE char *block = mem_alloc(BLOCK_BYTES);
    off_t step = size > blocks_max * BLOCK_BYTES ? size / blocks_max : BLOCK_BYTES;
    uint64_t hash = (uint64_t)size;
    for (off_t end = size; end > 0; end -= step) {
        ssize_t len =
            pread(fd, block, BLOCK_BYTES, end > BLOCK_BYTES ? end - BLOCK_BYTES : 0);
        hash = 31 * hash + str_hash64(str_from_n(block, len > 0 ? (size_t)len : 0));
    }
    return hash;
}

static struct file_version *version_of(struct file_versions *set, struct str name)
{
    struct file_version *version = map_str_get(&set->by_name, name);
    if (version == NULL) {
        version = mem_alloc(sizeof *version + name.len + 1);
        memcpy(version->name, name.ptr, name.len);
        version->trial = set->trial;
        map_str_set(&set->by_name, str_from(version->name), version);
    }
    return version;
}

void file_versions_add(struct file_versions *set, const char *path, const char *name)
{
    struct stat status;
    AUTO_FD int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &status) != 0 || !S_ISREG(status.st_mode)
        || map_str_len(&set->by_name) >= VERSIONS_MAX) {
        return;
    }
    struct str whole = str_from(name);
    off_t size = status.st_size;
    uint64_t hash =
        hash_content(fd, size, set->is_scan ? 1 : BLOCKS_MAX) ^ str_hash64(whole);
    /* Another trial may have written meanwhile. Its bytes with the earlier time would
     * look like a harmless repetition. */
    IGNORE_ERR(fstat(fd, &status), "then the earlier time stays");
    for (size_t len = 1; len <= whole.len; len++) {
        if (len == whole.len || (name[len] == '/' && name[0] != '/')) {
            struct file_version *version = version_of(set, str_from_n(name, len));
            version->hash += hash;
            version->size += (uint64_t)size;
            version->modified = status.st_mtim;
        }
    }
}

/* Whether a version of `set` counts, given another trial's version of its file. */
typedef bool version_test(const struct file_versions *set,
                          const struct file_version *version,
                          const struct file_version *other);

static bool passes(const struct file_versions *set,
                   const struct file_versions *earlier,
                   const struct file_version *version,
                   version_test *test)
{
    const struct file_version *other =
        map_str_get(&earlier->by_name, str_from(version->name));
    return other != NULL && other->trial != version->trial && test(set, version, other);
}

/* Names may be random, but the files of two trials agree in depth and extension. */
static uint64_t shape_of(const char *path)
{
    const char *dot = strrchr(text_base_name(path), '.');
    bool has_extension = dot != NULL && !ascii_is_digit(dot[1]); /* unlike "lr0.01" */
    uint64_t shape = str_hash64(str_from(has_extension ? dot : ""));
    for (; *path != '\0'; path++) {
        shape += *path == '/';
    }
    return shape;
}

static bool has_few_alike(const struct file_versions *scan, const char *name)
{
    size_t count = 0;
    const char *other = NULL;
    for (size_t at = 0; map_str_next(&scan->by_name, &at, &other, NULL);) {
        count += shape_of(other) == shape_of(name);
    }
    return count < scan->trial && count < FIRST_SCANS;
}

/* Writing the same bytes again is harmless. But trials that end together both show the
 * last writer's version, which says nothing about the other's.
 *
 * A scan does not show who wrote a file. So it passes over those that have grown, such
 * as logs, and those of which each trial may have its own. */
static bool collides(const struct file_versions *set,
                     const struct file_version *version,
                     const struct file_version *other)
{
    if (set->is_scan) {
        return other->hash != version->hash && version->size <= other->size
               && has_few_alike(set, version->name);
    }
    return other->hash != version->hash
           || timespec_is_same(other->modified, version->modified);
}

static bool repeats(const struct file_versions *,
                    const struct file_version *version,
                    const struct file_version *other)
{
    return other->hash == version->hash;
}

/* A directory wins over its only file. */
static const struct file_version *largest(const struct file_versions *set,
                                          const struct file_versions *earlier,
                                          version_test *test)
{
    const struct file_version *best = NULL;
    void *item = NULL;
    for (size_t at = 0; map_str_next(&set->by_name, &at, NULL, &item);) {
        const struct file_version *one = item;
        if (passes(set, earlier, one, test)
            && (best == NULL || one->size > best->size
                || (one->size == best->size && strcmp(one->name, best->name) < 0))) {
            best = one;
        }
    }
    return best;
}

const char *file_versions_collision(const struct file_versions *set,
                                    const struct file_versions *earlier)
{
    const struct file_version *found = largest(set, earlier, collides);
    return found != NULL ? found->name : NULL;
}

static struct str parent_of(const char *name)
{
    return str_from_n(name, (size_t)(text_base_name(name) - name));
}

bool file_versions_repeated(const struct file_versions *set,
                            const struct file_versions *earlier,
                            struct repeated_files *out)
{
    const struct file_version *first = largest(set, earlier, repeats);
    if (first == NULL) {
        return false;
    }
    *out = (struct repeated_files){ { first->name }, 1, first->size };
    void *item = NULL;
    for (size_t at = 0; map_str_next(&set->by_name, &at, NULL, &item);) {
        const struct file_version *one = item;
        if (one != first && passes(set, earlier, one, repeats)
            && str_eq(parent_of(one->name), parent_of(first->name))) {
            out->size += one->size;
            if (out->len < ARRAY_LEN(out->names)) {
                out->names[out->len++] = one->name;
            }
        }
    }
    return out->size >= LARGE_BYTES;
}

void file_versions_merge(struct file_versions *into, const struct file_versions *set)
{
    void *item = NULL;
    for (size_t at = 0; map_str_len(&into->by_name) < VERSIONS_MAX
                        && map_str_next(&set->by_name, &at, NULL, &item);) {
        const struct file_version *one = item;
        *version_of(into, str_from(one->name)) = *one;
    }
}

void file_versions_fini(struct file_versions *set)
{
    map_str_destroy_all(&set->by_name, mem_free);
}
