/* SPDX-License-Identifier: Apache-2.0 */
/* tree_sum.c – one hash for a folder.
 * Owns the list of folders still to be read. Knows that names are sorted, so that the
 * order of the file system does not matter. Does not know what the files are for. */
#include "agent/machine/tree_sum.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/limits.h"
#include "base/mem.h"
#include "base/owned.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/text.h"
#include "base/vec.h"

const char *const tree_skipped[] = { ".winnow", ".git", "__pycache__" };
const size_t tree_skipped_len = ARRAY_LEN(tree_skipped);

struct names {
    VEC(char *) list;
};

struct walk {
    const char *root;
    bool (*wants)(const char *name);
    struct names found; /* relative paths; folders grow the list while it is read */
};

static void names_fini(struct names *names)
{
    vec_destroy_all(&names->list, mem_free);
}

static bool is_skipped(const char *name)
{
    for (size_t i = 0; i < tree_skipped_len; i++) {
        if (strcmp(tree_skipped[i], name) == 0) {
            return true;
        }
    }
    return strcmp(name, ".") == 0 || strcmp(name, "..") == 0;
}

/* Adds the entries of one folder, in whatever order. */
static enum err_code read_folder(struct walk *walk, const char *below, struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(walk->root, below);
    AUTO_DIR struct dir dir = dir_open(path);
    if (dir.error != 0) {
        return err_set_errno(err, dir.error, "cannot read the folder '%s'", path);
    }
    while (dir_next(&dir)) {
        if (!is_skipped(dir.name)) {
            char *name = below[0] != '\0' ? mem_printf("%s/%s", below, dir.name)
                                          : mem_strdup(dir.name);
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
            vec_push(&walk->found.list, name);
        }
    }
    return ERR_OK;
}

static enum err_code find_all(struct walk *walk, struct err *err)
{
    enum err_code code = read_folder(walk, "", err);
    for (size_t i = 0; i < walk->found.list.len && code == ERR_OK; i++) {
        AUTO_FREE char *path = fsx_path_join(walk->root, walk->found.list.ptr[i]);
        struct stat status;
        if (lstat(path, &status) == 0 && S_ISDIR(status.st_mode)) {
            AUTO_FREE char *below = mem_strdup(walk->found.list.ptr[i]);
            code = read_folder(walk, below, err);
        }
    }
    if (code == ERR_OK && walk->found.list.len > 0) {
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        qsort(walk->found.list.ptr, walk->found.list.len, sizeof(char *),
              compare_texts);
    }
    return code;
}

static enum err_code add_entry(const struct walk *walk,
                               const char *name,
                               struct blob_sum *sum,
                               struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(walk->root, name);
    struct stat status;
    struct blob_hash hash = { "" };
    char target[PATH_BYTES_MAX];
    uint64_t size = 0;
    if (lstat(path, &status) != 0) {
        return err_set_errno(err, errno, "cannot read '%s'", path);
    }
    if (walk->wants != NULL && !walk->wants(text_base_name(name))) {
        return ERR_OK;
    }
    enum err_code code = ERR_OK;
    if (S_ISREG(status.st_mode)) {
        code = blob_of_file(path, &hash, &size, err);
    } else if (S_ISLNK(status.st_mode)) {
        ssize_t n = readlink(path, target, sizeof target);
        blob_of_bytes(target, n > 0 ? (size_t)n : 0, &hash);
    }
    blob_sum_add(sum, name, strlen(name) + 1);
    blob_sum_add(sum, hash.hex, sizeof hash.hex);
    return code;
}

enum err_code tree_sum(const char *path,
                       bool (*wants)(const char *name),
                       struct blob_hash *out,
                       struct err *err)
{
    uint64_t size = 0;
    if (!fsx_is_dir(path)) {
        return blob_of_file(path, out, &size, err);
    }
    struct walk walk = { .root = path, .wants = wants };
    struct blob_sum *sum = blob_sum_create();
    enum err_code code = find_all(&walk, err);
    for (size_t i = 0; i < walk.found.list.len && code == ERR_OK; i++) {
        code = add_entry(&walk, walk.found.list.ptr[i], sum, err);
    }
    if (code == ERR_OK) {
        blob_sum_end(sum, out);
    }
    blob_sum_destroy(sum);
    names_fini(&walk.found);
    return code;
}

enum err_code tree_size(const char *path, uint64_t *bytes_out, struct err *err)
{
    struct walk walk = { .root = path };
    uint64_t bytes = 0;
    enum err_code code = find_all(&walk, err);
    for (size_t i = 0; i < walk.found.list.len && code == ERR_OK; i++) {
        AUTO_FREE char *one = fsx_path_join(path, walk.found.list.ptr[i]);
        struct stat status;
        if (lstat(one, &status) == 0) {
            bytes += (uint64_t)status.st_blocks * 512;
        }
    }
    names_fini(&walk.found);
    *bytes_out = bytes;
    return code;
}
