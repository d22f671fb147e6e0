/* SPDX-License-Identifier: Apache-2.0 */
/* scratch.c – a pool of scratch folders.
 * Owns the folders below its parent, named by numbers. Knows when one is as good as
 * new. Does not know whose it is. */
#include "agent/process/scratch.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

#include "base/mem.h"
#include "base/sys/clock.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/sys/remove_later.h"
#include "base/vec.h"

#define PARAMS_NAME    "params.json"
#define ARTIFACTS_NAME "artifacts"
#define JAX_CACHE_NAME "jax-cache" /* python/winnow/_preload/jax_cache.py */
/* Folders kept for later. */
#define KEPT_MAX 4096

struct scratch_pool {
    struct uv_loop_s *loop;
    char *parent;
    uint64_t last; /* number of the newest folder */
    VEC(struct scratch *) kept;
};

struct scratch_pool *scratch_pool_create(struct uv_loop_s *loop, const char *parent)
{
    struct scratch_pool *pool = mem_alloc(sizeof *pool);
    pool->loop = loop;
    pool->parent = mem_strdup(parent);
    return pool;
}

static void scratch_free(struct scratch *scratch)
{
    mem_free(scratch->dir);
    mem_free(scratch->params_path);
    mem_free(scratch->artifacts_dir);
    mem_free(scratch);
}

void scratch_pool_renew(struct scratch_pool *pool)
{
    while (pool->kept.len > 0) {
        struct scratch *scratch = vec_pop(&pool->kept);
        IGNORE_ERR(fsx_remove_tree(scratch->dir, NULL),
                   "what stays goes at next start");
        scratch_free(scratch);
    }
}

void scratch_pool_destroy(struct scratch_pool *pool)
{
    if (pool == NULL) {
        return;
    }
    scratch_pool_renew(pool);
    AUTO_FREE char *cache = fsx_path_join(pool->parent, JAX_CACHE_NAME);
    IGNORE_ERR(fsx_remove_tree(cache, NULL), "what stays goes at next start");
    vec_fini(&pool->kept);
    mem_free(pool->parent);
    mem_free(pool);
}

static enum err_code
scratch_make(struct scratch_pool *pool, struct scratch **scratch_out, struct err *err)
{
    AUTO_FREE char *dir =
        mem_printf("%s/%llu", pool->parent, (unsigned long long)++pool->last);
    AUTO_FREE char *artifacts = fsx_path_join(dir, ARTIFACTS_NAME);
    if ((mkdir(dir, 0700) != 0 || mkdir(artifacts, 0700) != 0)
        && (errno != ENOENT || fsx_mkdirs(artifacts, 0700, NULL) != ERR_OK)) {
        return err_set_errno(err, errno, "cannot make folder '%s'", dir);
    }
    struct scratch *scratch = mem_alloc(sizeof *scratch);
    scratch->artifacts_dir = mem_take(&artifacts);
    scratch->params_path = fsx_path_join(dir, PARAMS_NAME);
    scratch->dir = mem_take(&dir);
    scratch->kept_at = clock_mono();
    *scratch_out = scratch;
    return ERR_OK;
}

/* Not by O_TRUNC: ext4 writes a file that was cut to nothing to disk at close. */
static enum err_code
params_write(struct scratch *scratch, struct str params, struct err *err)
{
    AUTO_FD int fd =
        open(scratch->params_path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return err_set_errno(err, errno, "cannot write '%s'", scratch->params_path);
    }
    enum err_code code = fsx_write_all(fd, params.ptr, params.len, err);
    if (code != ERR_OK) {
        (void)err_wrap(err, "'%s'", scratch->params_path);
    }
    if (code == ERR_OK && params.len < scratch->params_len
        && ftruncate(fd, (off_t)params.len) != 0) {
        code = err_set_errno(err, errno, "cannot cut '%s'", scratch->params_path);
    }
    scratch->params_len = params.len;
    return code;
}

enum err_code scratch_renew(struct scratch *scratch, struct str params, struct err *err)
{
    enum err_code code = fsx_mkdirs(scratch->artifacts_dir, 0700, err);
    return code == ERR_OK ? params_write(scratch, params, err) : code;
}

enum err_code scratch_take(struct scratch_pool *pool,
                           struct str params,
                           struct scratch **scratch_out,
                           struct err *err)
{
    struct scratch *scratch = NULL;
    if (pool->kept.len > 0) {
        scratch = vec_pop(&pool->kept);
    } else {
        enum err_code code = scratch_make(pool, &scratch, err);
        if (code != ERR_OK) {
            return code;
        }
    }
    ASSERT(scratch != NULL);
    /* A cleaner may have removed an empty directory that was kept for long. */
    bool is_old = mono_diff_ms(clock_mono(), scratch->kept_at) >= SCRATCH_TRUST_MS;
    enum err_code code = is_old ? scratch_renew(scratch, params, err)
                                : params_write(scratch, params, err);
    if (code != ERR_OK) {
        scratch_release(pool, scratch);
        return code;
    }
    *scratch_out = scratch;
    return ERR_OK;
}

/* The folder holds nothing but what is ours. */
static bool names_are_ours(const char *path)
{
    static const char *const ours[] = { PARAMS_NAME, ARTIFACTS_NAME };
    AUTO_DIR struct dir dir = dir_open(path);
    if (dir.error != 0) {
        return false;
    }
    bool clean = true;
    while (clean && dir_next(&dir)) {
        clean = false;
        for (size_t i = 0; i < ARRAY_LEN(ours) && !clean; i++) {
            clean = strcmp(dir.name, ours[i]) == 0;
        }
    }
    return clean;
}

bool scratch_has_artifacts(const struct scratch *scratch)
{
    struct stat status; /* a link in its place leads to files that are not ours */
    return !stamp_holds(AT_FDCWD, scratch->artifacts_dir, &scratch->artifacts_stamp)
           && lstat(scratch->artifacts_dir, &status) == 0 && S_ISDIR(status.st_mode)
           && dir_has_entries(scratch->artifacts_dir);
}

/* Folders are looked through only if something was done to them. */
static bool holds_only_ours(struct scratch *scratch)
{
    return stamp_holds(AT_FDCWD, scratch->dir, &scratch->dir_stamp)
           || (stamp_take(AT_FDCWD, scratch->dir, &scratch->dir_stamp)
               && names_are_ours(scratch->dir));
}

/* The next trial can write to it. */
static bool is_fit_for_artifacts(struct scratch *scratch)
{
    struct stamp *stamp = &scratch->artifacts_stamp;
    return stamp_holds(AT_FDCWD, scratch->artifacts_dir, stamp)
           || (stamp_take(AT_FDCWD, scratch->artifacts_dir, stamp)
               && S_ISDIR(stamp->was.st_mode) && (stamp->was.st_mode & 0777) == 0700
               && !dir_has_entries(scratch->artifacts_dir));
}

/* Nothing but the file, of the length we gave it, ours alone to write, and an empty
 * folder. */
static bool scratch_is_clean(struct scratch *scratch)
{
    struct stat status;
    return holds_only_ours(scratch) && is_fit_for_artifacts(scratch)
           && lstat(scratch->params_path, &status) == 0 && S_ISREG(status.st_mode)
           && status.st_nlink == 1 && (status.st_mode & 0777) == 0600
           && (size_t)status.st_size == scratch->params_len;
}

void scratch_release(struct scratch_pool *pool, struct scratch *scratch)
{
    if (pool->kept.len < KEPT_MAX && scratch_is_clean(scratch)) {
        scratch->kept_at = clock_mono();
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&pool->kept, scratch);
        return;
    }
    tree_remove_later(pool->loop, mem_take(&scratch->dir));
    scratch_free(scratch);
}
