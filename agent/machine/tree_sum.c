/* SPDX-License-Identifier: Apache-2.0 */
/* tree_sum.c – one hash for a directory tree.
 * Names are sorted, so the hash does not depend on the file system's order. */
#include "agent/machine/tree_sum.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/limits.h"
#include "base/mem.h"
#include "base/owned.h"
#include "base/sys/fsx.h"
#include "base/sys/walk.h"
#include "base/text.h"
#include "base/vec.h"

const char *const tree_skipped[] = { ".winnow", ".git", "__pycache__" };
const size_t tree_skipped_len = ARRAY_LEN(tree_skipped);

static bool next_entry(struct walk *walk)
{
    while (walk_next(walk)) {
        if (!text_is_one_of(walk->name, tree_skipped, tree_skipped_len)) {
            return true;
        }
        walk_prune(walk);
    }
    return false;
}

static enum err_code
add_entry(const char *root, const char *name, struct blob_sum *sum, struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(root, name);
    struct stat status;
    struct blob_hash hash = { "" };
    char target[PATH_BYTES_MAX];
    uint64_t size = 0;
    if (lstat(path, &status) != 0) {
        return err_set_errno(err, errno, "cannot read '%s'", path);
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
    AUTO_WALK struct walk walk = walk_open(path);
    VEC(char *) names = {};
    while (next_entry(&walk)) {
        if (wants == NULL || wants(walk.name)) {
            vec_push(&names, mem_strdup(walk.relative));
        }
    }
    if (names.len > 0) {
        qsort(names.ptr, names.len, sizeof(char *), compare_texts);
    }
    struct blob_sum *sum = blob_sum_create();
    enum err_code code = walk_check(&walk, err);
    for (size_t i = 0; i < names.len && code == ERR_OK; i++) {
        code = add_entry(path, names.ptr[i], sum, err);
    }
    if (code == ERR_OK) {
        blob_sum_end(sum, out);
    }
    blob_sum_destroy(sum);
    vec_destroy_all(&names, mem_free);
    return code;
}

enum err_code tree_size(const char *path, uint64_t *bytes_out, struct err *err)
{
    AUTO_WALK struct walk walk = walk_open(path);
    *bytes_out = 0;
    while (next_entry(&walk)) {
        *bytes_out += (uint64_t)walk.status.st_blocks * 512;
    }
    return walk_check(&walk, err);
}
