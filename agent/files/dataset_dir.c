/* SPDX-License-Identifier: Apache-2.0 */
/* dataset_dir.c – links the files of a data directory into a working copy.
 *
 * Unlike a symbolic link, a hard link is a file to `find -type f`, and Path.resolve()
 * stays in the copy. agent/helper/writes.c separates it from the user's file before a
 * program changes it. */
#include "agent/files/copy_plan.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/sys/dir.h"
#include "base/sys/fsx.h"

enum err_code link_file(const struct copy_plan *plan,
                        const char *from,
                        int at,
                        const char *to,
                        struct err *err)
{
    struct stat status;
    if (plan->has_hard_links && linkat(AT_FDCWD, from, at, to, 0) == 0) {
        return ERR_OK;
    }
    if (symlinkat(from, at, to) != 0) {
        return errno == EEXIST ? ERR_OK
                               : err_set_errno(err, errno, "cannot link to '%s'", from);
    }
    if (stat(from, &status) == 0) {
        const struct timespec times[] = { { .tv_nsec = UTIME_OMIT }, status.st_mtim };
        IGNORE_ERR(utimensat(at, to, times, AT_SYMLINK_NOFOLLOW),
                   "only `ls -t` sees it");
    }
    return ERR_OK;
}

/* A new file may get the inode of the symbolic link that it replaces. */
static uint64_t digest_of(const struct dir *dir)
{
    return str_hash64(str_from(dir->name)) ^ (dir->inode << 1 | S_ISLNK(dir_type(dir)));
}

static int compare_digests(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a;
    uint64_t y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

static bool has_own_entry(const struct copy_plan *plan,
                          const struct copy_entry *entry,
                          const char *name)
{
    AUTO_FREE char *path = fsx_path_join(entry->path, name);
    return copy_plan_find(plan, path) != NULL;
}

int copy_entry_list_added(const struct copy_plan *plan,
                          struct copy_entry *entry,
                          const char *dir)
{
    struct dataset_dir *dataset = entry->dataset;
    size_t len = dataset != NULL ? dataset->links.len : 0;
    size_t found = 0;
    if (entry->is_listed) {
        return 0;
    }
    vec_destroy_all(&entry->added, mem_free);
    AUTO_DIR struct dir names = dir_open(dir);
    while (dir_next(&names)) {
        uint64_t digest = digest_of(&names);
        if (len > 0
            && bsearch(&digest, dataset->links.ptr, len, sizeof digest, compare_digests)
                   != NULL) {
            found++;
        } else if (!has_own_entry(plan, entry, names.name)) {
            vec_push(&entry->added, fsx_path_join(entry->path, names.name));
        }
    }
    if (dataset != NULL) { /* too large to list twice */
        entry->is_listed = names.error == 0;
        dataset->is_complete &= found == len && names.error == 0;
    }
    return names.error;
}

enum err_code dataset_dir_link_missing(const struct copy_plan *plan,
                                       const struct copy_entry *entry,
                                       const char *dir,
                                       struct err *err)
{
    struct dataset_dir *dataset = entry->dataset;
    AUTO_DIR struct dir originals = dir_open(entry->source);
    AUTO_FD int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    while (dir_next(&originals)) {
        AUTO_FREE char *from = fsx_path_join(entry->source, originals.name);
        if (S_ISREG(dir_type(&originals)) && !has_own_entry(plan, entry, originals.name)
            && link_file(plan, from, fd, originals.name, err) != ERR_OK) {
            return err->code;
        }
    }
    if (originals.error != 0 && originals.error != ENOENT) {
        return err_set_errno(err, originals.error, "cannot read '%s'", entry->source);
    }
    AUTO_DIR struct dir links = dir_open(dir);
    vec_reset(&dataset->links);
    while (dir_next(&links)) {
        if (!has_own_entry(plan, entry, links.name)) {
            vec_push(&dataset->links, digest_of(&links));
        }
    }
    if (dataset->links.len > 0) {
        qsort(dataset->links.ptr, dataset->links.len, sizeof(uint64_t),
              compare_digests);
    }
    dataset->is_complete = true;
    return ERR_OK;
}

void dataset_dir_destroy(struct dataset_dir *dataset)
{
    if (dataset != NULL) {
        vec_fini(&dataset->links);
        mem_free(dataset);
    }
}
