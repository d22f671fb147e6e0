/* SPDX-License-Identifier: Apache-2.0 */
/* import_files.c – files of runs and logged models of another store.
 *
 *   copied and hashed into a folder of its own ─▶ entry written ─▶ moved to its place
 *
 * The entry comes first: bytes that no run names may be removed at any commit (see
 * store/artifacts.c). Owns files until they are in their place. Does not know where
 * they come from. */
#include "client/mlflow/import/import_internal.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/num.h"
#include "base/sys/fsx.h"
#include "coordinator/files/artifact_files.h"

struct bringing {
    struct import *import;
    const struct mlflow_holder *holders;
};

/* ---- into a folder of ours ---- */

/* Below the one that a coordinator empties when it starts. */
static enum err_code make_incoming(struct import *import, struct err *err)
{
    AUTO_FREE char *artifacts = artifact_files_dir(import->home);
    AUTO_FREE char *parent = fsx_path_join(artifacts, "incoming");
    AUTO_FREE char *folder = fsx_path_join(parent, "import-XXXXXX");
    if (import->incoming != NULL) {
        return ERR_OK;
    }
    if (tracker_is_alone(import->tracker)) {
        IGNORE_ERR(fsx_remove_tree(parent, NULL), "what a killed import left");
    }
    enum err_code code = fsx_mkdirs(parent, 0700, err);
    if (code == ERR_OK && mkdtemp(folder) == NULL) {
        code = err_set_errno(err, errno, "cannot create directory '%s'", folder);
    }
    if (code == ERR_OK) {
        import->incoming = mem_take(&folder);
    }
    return code;
}

/* The hash is that of the file's path and state, because its content is not read. */
static enum err_code
link_file(int fd, struct import_file *file, uint64_t *size_out, struct err *err)
{
    struct stat status;
    AUTO_FREE char *open_as = mem_printf("/proc/self/fd/%d", fd);
    char target[PATH_MAX] = "";
    if (readlink(open_as, target, sizeof target - 1) < 0) {
        return err_set_errno(err, errno, "cannot find '%s'", open_as);
    }
    if (fstat(fd, &status) != 0 || symlink(target, file->path) != 0) {
        return err_set_errno(err, errno, "cannot create a link to '%s'", target);
    }
    AUTO_FREE char *state =
        mem_printf("%s %lld %lld", target, (long long)status.st_size,
                   (long long)status.st_mtim.tv_sec);
    blob_of_bytes(state, strlen(state), &file->hash);
    *size_out = (uint64_t)status.st_size;
    return ERR_OK;
}

/* ---- what the source asks ---- */

/* The size of the file in this home; -1: its content is not here. */
static int64_t size_here(struct import *import, const char *holder, const char *path)
{
    struct blob_hash hash;
    struct str hex;
    int64_t size = -1;
    AUTO_FREE char *text = NULL;
    if (tracker_find_file(import->tracker, holder, path, &text) != ERR_OK) {
        return -1;
    }
    struct str rest = str_from(text);
    bool here = str_split_next(&rest, ' ', &hex) && blob_hash_parse(hex, &hash)
                && num_parse_i64(rest, &size) == ERR_OK
                && artifact_files_have(import->home, &hash);
    return here ? size : -1;
}

static bool want(void *ctx, size_t at, const char *path, int64_t size)
{
    struct bringing *bringing = ctx;
    struct import *import = bringing->import;
    const char *holder = bringing->holders[at].id;
    int64_t existing = size_here(import, holder, path);
    import->found_files = true;
    if (existing >= 0 && size >= 0 && existing != size) { /* either may be the newer */
        AUTO_FREE char *what = mem_printf("file '%s' of %s", path, holder);
        import_left_out(import, what,
                        "this home has a file of another size at that path; delete it "
                        "to import the file again");
    }
    if (existing >= 0) {
        return false;
    }
    if (import->dry_run) {
        import->counts.files++;
        import->counts.file_bytes += size > 0 ? (uint64_t)size : 0;
    }
    return !import->dry_run;
}

static enum err_code
take(void *ctx, size_t at, const char *path, int fd_taken, struct err *err)
{
    struct bringing *bringing = ctx;
    struct import *import = bringing->import;
    struct import_file file = { .path = NULL };
    uint64_t size = 0;
    AUTO_FD int fd = fd_taken;
    if (artifact_files_fit(import->home, 0, err) != ERR_OK
        || make_incoming(import, err) != ERR_OK) {
        return err->code;
    }
    file.path = mem_printf("%s/%llu", import->incoming,
                           (unsigned long long)++import->incoming_len);
    enum err_code code = import->config->links_artifacts
                             ? link_file(fd, &file, &size, err)
                             : blob_copy_fd(fd, file.path, &file.hash, &size, err);
    if (code != ERR_OK) {
        unlink(file.path);
        mem_free(file.path);
        return code;
    }
    vec_push(&import->files, file);
    import->counts.files++;
    import->counts.file_bytes += size;
    import_progress(import);
    const struct tracker_note note = { .kind = IMPORT_FILE,
                                       .name = bringing->holders[at].id };
    json_t *request = json_object();
    json_put_str(request, "run_id", note.name);
    json_put_str(request, "path", path);
    json_put_str(request, "hash", file.hash.hex);
    json_put_i64(request, "size", (int64_t)size);
    return tracker_write(import->tracker, &note, EP_ARTIFACT_KEEP, request, err);
}

static void away(void *ctx, size_t, enum err_code code)
{
    struct bringing *bringing = ctx;
    struct import_counts *counts = &bringing->import->counts;
    if (code == ERR_UNSUPPORTED) {
        counts->files_stay++;
    } else {
        counts->files_lost++;
    }
}

enum err_code import_files(struct import *import,
                           const struct mlflow_holder *holders,
                           size_t len,
                           struct err *err)
{
    if (import->config->no_artifacts) {
        return ERR_OK;
    }
    struct bringing bringing = { .import = import, .holders = holders };
    const struct mlflow_files_fns fns = {
        .want = want, .take = take, .away = away, .ctx = &bringing
    };
    return import->source->ops->files(import->source, holders, len, &fns, err);
}

/* ---- to their place ---- */

static enum err_code
keep_link(const char *dir, const struct import_file *file, struct err *err)
{
    AUTO_FREE char *path = blob_path(dir, &file->hash);
    if (rename(file->path, path) == 0) {
        return ERR_OK;
    }
    AUTO_FREE char *parent = mem_strndup(path, (size_t)(strrchr(path, '/') - path));
    enum err_code code = fsx_mkdirs(parent, 0700, err);
    return code == ERR_OK && rename(file->path, path) != 0
               ? err_set_errno(err, errno, "cannot create '%s'", path)
               : code;
}

void import_file_done(struct import *import, enum err_code code)
{
    struct import_file *file = &import->files.ptr[import->files_done++];
    AUTO_FREE char *dir = artifact_files_dir(import->home);
    if (code == ERR_OK && import->file_err.code == ERR_OK) {
        IGNORE_ERR(
            import->config->links_artifacts
                ? keep_link(dir, file, &import->file_err)
                : blob_keep_file(dir, file->path, &file->hash, &import->file_err),
            "it is told at the end");
    } else {
        unlink(file->path);
    }
    mem_free(file->path);
    if (import->files_done == import->files.len) {
        vec_reset(&import->files);
        import->files_done = 0;
    }
}

void import_files_end(struct import *import)
{
    for (size_t i = import->files_done; i < import->files.len; i++) {
        mem_free(import->files.ptr[i].path);
    }
    vec_fini(&import->files);
    if (import->incoming != NULL) {
        IGNORE_ERR(fsx_remove_tree(import->incoming, NULL),
                   "a coordinator does it later");
        mem_free(mem_take(&import->incoming));
    }
}
