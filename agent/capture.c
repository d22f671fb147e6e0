/* SPDX-License-Identifier: Apache-2.0 */
/* capture.c – files of a trial become the agent's.
 *
 * A trial may have put anything there: pipes, devices, names that are no text, files
 * that grow while they are read.
 *
 * _GNU_SOURCE for FICLONE's header. */
#define _GNU_SOURCE
#include "agent/capture.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/depot.h"
#include "agent/process/directories.h"
#include "base/minmax.h"
#include "base/sys/fsx.h"
#include "base/sys/read_at.h"
#include "core/entry.h"
#include "core/work_files.h"

#define CHUNK_BYTES ((size_t)256 * 1024)
/* A file that changes while it is copied is copied again so often. */
#define TRIES_MAX 3
/* Lines about single files; the rest is counted. */
#define SAID_BYTES_MAX ((size_t)8 * 1024)
#define SAID_MAX       20

/* ---- words ------------------------------------------------------------------------
 */

static void say(struct capture *c, const char *path, const char *what)
{
    strbuf_addf(&c->said, "artifact '%s' %s\n", show_path(path).text, what);
}

static void leave_out(struct capture *c, const char *path, const char *why)
{
    if (c->left_out++ < SAID_MAX) {
        say(c, path, why);
    }
}

void capture_fail(struct capture *capture, const char *path, const struct err *err)
{
    leave_out(capture, path, err->msg);
    if (err->code == ERR_FULL && capture->no_space.code == ERR_OK) {
        (void)err_set(&capture->no_space, ERR_FULL, "'%s' is not stored: %s",
                      show_path(path).text, err->msg);
    }
}

/* For what errno says. */
static void leave_out_errno(struct capture *c, const char *path, const char *why)
{
    struct err err = {};
    (void)err_set_errno(&err, errno, "%s", why);
    leave_out(c, path, err.msg);
}

/* ---- bytes ------------------------------------------------------------------------
 */

static bool is_for_staging(const struct capture *c, const struct stat *status)
{
    return c->staging.len > 0 && status->st_size >= STAGED_BYTES_MIN;
}

/* Adds all of `from` to the sum, or without one writes it to `to`. */
static enum err_code read_into(
    const struct capture *c, int from, int to, struct blob_sum *sum, struct err *err)
{
    AUTO_FREE char *chunk = mem_alloc(CHUNK_BYTES);
    for (uint64_t done = 0;;) {
        ssize_t n = read_some_at(from, chunk, CHUNK_BYTES, done);
        if (n <= 0) {
            return n == 0 ? ERR_OK : err_set_errno(err, errno, "cannot be read");
        }
        done += (uint64_t)n;
        if (c->cancelled != NULL && atomic_load(c->cancelled)) {
            return err_set(err, ERR_CLOSED, "was not stored: the agent is exiting");
        }
        if (sum != NULL) {
            blob_sum_add(sum, chunk, (size_t)n);
        } else if (done > c->room) {
            return err_set(err, ERR_FULL,
                           "exceeds the agent's storage limit for artifacts");
        } else if (fsx_write_all(to, chunk, (size_t)n, err) != ERR_OK) {
            return err->code;
        }
    }
}

static int64_t changed_ms(const struct stat *status)
{
    return (int64_t)status->st_mtim.tv_sec * 1000 + status->st_mtim.tv_nsec / 1000000;
}

/* One copy: by sharing the blocks where the file system can, else by writing. */
static enum err_code
copy_once(const struct capture *c, int from, struct captured *file, struct err *err)
{
    AUTO_FD int to =
        open(file->kept, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (to < 0) {
        return err_set_errno(err, errno, "cannot be stored");
    }
    return ioctl(to, FICLONE, from) == 0 ? ERR_OK : read_into(c, from, to, NULL, err);
}

/* Copies until it is the same before and after. */
static enum err_code
copy_steady(struct capture *c, int from, struct captured *file, struct err *err)
{
    struct stat before = {};
    struct stat after = {};
    for (int tries = 0; tries < TRIES_MAX; tries++) {
        enum err_code code = fstat(from, &before) == 0
                                 ? copy_once(c, from, file, err)
                                 : err_set_errno(err, errno, "cannot be read");
        if (code != ERR_OK) {
            return code;
        }
        file->time_ms = changed_ms(&before);
        if (fstat(from, &after) == 0 && stat_is_same(&before, &after)) {
            return ERR_OK;
        }
    }
    say(c, file->path,
        "kept changing while it was read: the stored copy may be inconsistent");
    return ERR_OK;
}

/* ---- one file ---------------------------------------------------------------------
 */

static void captured_fini(struct captured *file)
{
    if (file->kept != NULL) {
        depot_unlink(file->kept);
    }
    mem_free(file->kept);
    mem_free(file->path);
}

void capture_truncate(struct capture *capture, size_t len)
{
    while (capture->files.len > len) {
        captured_fini(&capture->files.ptr[--capture->files.len]);
    }
}

/* The file's bytes are in its place, or an error says why not. */
static void file_add(struct capture *c,
                     struct captured *file,
                     enum err_code code,
                     const struct err *err)
{
    if (code != ERR_OK) {
        capture_fail(c, file->path, err);
        captured_fini(file);
        return;
    }
    vec_push(&c->files, *file);
}

static struct captured file_named(struct capture *c, const char *path)
{
    return (struct captured){
        .path = mem_strdup(path),
        .kept = mem_printf("%s/%llu-%zu", c->dir, (unsigned long long)c->id, ++c->made)
    };
}

/* Gives the file a name in the first staging directory on its file system. */
static bool
stage_file(struct capture *c, const char *from, bool moves, struct captured *file)
{
    size_t len = c->is_deduplicated ? c->stages_in_home : c->staging.len;
    for (size_t i = 0; i < len; i++) {
        AUTO_FREE char *target = fsx_path_join(c->staging.ptr[i], file->path);
        AUTO_FREE char *to =
            target[0] == '/' ? mem_strdup(target) : fsx_path_join(c->dir, target);
        AUTO_FREE char *parent = mem_strndup(to, (size_t)(text_base_name(to) - to) - 1);
        AUTO_FREE char *entry = mem_printf("%s.staged", file->kept);
        if (symlink(target, entry) == 0 && fsx_mkdirs(parent, 0700, NULL) == ERR_OK
            && (moves ? rename(from, to)
                      : linkat(AT_FDCWD, from, AT_FDCWD, to, AT_SYMLINK_FOLLOW))
                   == 0) {
            mem_free(file->kept);
            file->kept = mem_take(&entry);
            file->hash = blob_hash_provisional();
            c->staged_in =
                i > 0 || c->staged_in == NULL ? c->staging.ptr[i] : c->staged_in;
            return true;
        }
        depot_unlink(entry);
    }
    return false;
}

/* The file has arrived in c->dir. */
static enum err_code
stage_or_hash(struct capture *c, struct captured *file, struct err *err)
{
    struct stat status = {};
    AUTO_FD int fd = open(file->kept, O_RDONLY | O_NONBLOCK | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0 || fstat(fd, &status) != 0) {
        return err_set_errno(err, errno, "cannot be read");
    }
    file->size = (uint64_t)status.st_size;
    file->time_ms = file->time_ms != 0 ? file->time_ms : changed_ms(&status);
    if (is_for_staging(c, &status) && stage_file(c, file->kept, true, file)) {
        return ERR_OK;
    }
    struct blob_sum *sum = blob_sum_create();
    enum err_code code = read_into(c, fd, -1, sum, err);
    blob_sum_end(sum, &file->hash);
    blob_sum_destroy(sum);
    return code;
}

static void file_copy(struct capture *c, int fd, const char *path)
{
    struct captured file = file_named(c, path);
    struct err err = {};
    enum err_code code = copy_steady(c, fd, &file, &err);
    code = code == ERR_OK ? stage_or_hash(c, &file, &err) : code;
    c->room -= MIN_OF(file.size, c->room);
    file_add(c, &file, code, &err);
}

/* Nobody else has the file: it goes as it is. False: it could not be moved. */
static bool file_move(struct capture *c, const char *from, const char *path)
{
    struct captured file = file_named(c, path);
    struct err err = {};
    if (rename(from, file.kept) != 0) {
        mem_free(mem_take(&file.kept));
        captured_fini(&file);
        return false;
    }
    IGNORE_ERR(chmod(file.kept, 0600), "then opening says why");
    file_add(c, &file, stage_or_hash(c, &file, &err), &err);
    return true;
}

/* Nobody changes it while it has several names. False: it could not be linked. */
static bool file_link(struct capture *c, int fd, const char *path)
{
    AUTO_FREE char *from = mem_printf("/proc/self/fd/%d", fd);
    struct captured file = file_named(c, path);
    struct stat status;
    if (fstat(fd, &status) != 0 || !is_for_staging(c, &status)
        || !stage_file(c, from, false, &file)) {
        captured_fini(&file);
        return false;
    }
    file.size = (uint64_t)status.st_size;
    file.time_ms = changed_ms(&status);
    file_add(c, &file, ERR_OK, NULL);
    return true;
}

static void file_write(struct capture *c, const char *text, const char *path)
{
    struct captured file = file_named(c, path);
    struct err err = {};
    enum err_code code = overlay_write(file.kept, str_from(text), &err);
    file_add(c, &file, code == ERR_OK ? stage_or_hash(c, &file, &err) : code, &err);
}

/* ---- a manifest ---- */

static void take_artifact(struct capture *c, const struct planned_artifact *artifact)
{
    const struct trial_file *file = artifact->file;
    const char *name = artifact->name;
    if (artifact->link != NULL) {
        file_write(c, artifact->link, name);
        return;
    }
    /* Every trial keeps these, and a hash saves the upload of equal ones. */
    c->is_deduplicated = file->place == PLACE_ARTIFACTS;
    if (artifact->method == METHOD_MOVE && file_move(c, file->path, name)) {
        return;
    }
    AUTO_FD int fd = trial_file_open(file);
    if (fd < 0 && errno != ENOENT) { /* a declared output has been moved, for example */
        leave_out_errno(c, name, "cannot be read");
    } else if (fd >= 0
               && (artifact->method != METHOD_HARD_LINK || !file_link(c, fd, name))) {
        file_copy(c, fd, name);
    }
}

struct kept_files capture_manifest(struct capture *capture,
                                   const struct trial_manifest *manifest,
                                   const struct sweep_spec *keeping)
{
    CLEANUP(artifact_plan_fini)
    artifact_plan plan = artifact_plan_make(manifest, keeping);
    struct kept_files kept = { .planned = 0 };
    for (size_t i = 0; i < plan.len; i++) {
        const struct planned_artifact *artifact = &plan.ptr[i];
        size_t before = capture->files.len;
        if (artifact->fault != NULL) {
            leave_out(capture, artifact->file->name, artifact->fault);
        } else {
            take_artifact(capture, artifact);
        }
        bool is_lost = artifact->group != GROUP_NAMED && capture->files.len == before;
        kept.planned += artifact->group != GROUP_NAMED;
        kept.lost_checkpoint |= is_lost && artifact->group == GROUP_CHECKPOINT;
        if (is_lost && kept.lost++ == 0) {
            kept.first_lost = show_path(artifact->file->name);
        }
    }
    if (capture->left_out > SAID_MAX) {
        strbuf_addf(&capture->said, "… and %zu more artifacts were skipped\n",
                    capture->left_out - SAID_MAX);
    }
    if (manifest->err.code != ERR_OK) {
        capture->left_out++;
        strbuf_addf(&capture->said, "artifacts may be missing: %s\n",
                    manifest->err.msg);
    }
    return kept;
}

/* ---- what a running program logs ---- */

static void take_directory(struct capture *c, int fd, const char *as)
{
    CLEANUP(trial_manifest_fini) struct trial_manifest manifest = { .workdir = NULL };
    AUTO_FREE char *dir = mem_printf("/proc/self/fd/%d", fd);
    manifest_add_tree(&manifest, (struct file_search){ PLACE_ARTIFACTS, FILE_CREATED,
                                                       dir, .name = as });
    capture_manifest(c, &manifest, NULL);
}

void capture_open(struct capture *capture, int fd, const char *as)
{
    struct stat status;
    bool known = fstat(fd, &status) == 0;
    bool folder = known && S_ISDIR(status.st_mode);
    const char *fault =
        folder && as[0] == '\0' ? NULL : entry_name_fault(ENTRY_FILE, str_from(as));
    if (!known) {
        leave_out_errno(capture, as, "cannot be read");
    } else if (fault != NULL) {
        leave_out(capture, as, fault);
    } else if (folder) {
        take_directory(capture, fd, as);
    } else if (!S_ISREG(status.st_mode)) {
        leave_out(capture, as, "is not a regular file");
    } else {
        file_copy(capture, fd, as);
    }
}

void capture_own(struct capture *capture, const char *path, const char *as)
{
    if (!file_move(capture, path, as)) {
        leave_out_errno(capture, as, "cannot be stored");
    }
}

enum err_code capture_hashed(struct capture *capture,
                             const char *path,
                             const struct captured *file,
                             struct err *err)
{
    const char *fault = entry_name_fault(ENTRY_FILE, str_from(file->path));
    if (fault != NULL) {
        return err_set(err, ERR_INVALID, "it %s", fault);
    }
    if (file->size > capture->room) {
        return err_set(err, ERR_FULL,
                       "it exceeds the agent's storage for artifacts: free space on "
                       "the disk of its work-dir");
    }
    struct captured named = file_named(capture, file->path);
    named.hash = file->hash;
    named.size = file->size;
    named.time_ms = file->time_ms;
    if (rename(path, named.kept) != 0) {
        enum err_code code = err_set_errno(err, errno, "cannot move '%s'", path);
        captured_fini(&named);
        return code;
    }
    capture->room -= named.size;
    file_add(capture, &named, ERR_OK, err);
    return ERR_OK;
}

void capture_init(struct capture *capture,
                  const char *dir,
                  uint64_t id,
                  uint64_t room,
                  const atomic_bool *cancelled)
{
    *capture = (struct capture){ dir, id, room, .cancelled = cancelled };
    strbuf_init(&capture->said, SAID_BYTES_MAX);
}

void capture_fini(struct capture *capture)
{
    vec_fini_all(&capture->files, captured_fini);
    vec_destroy_all(&capture->staging, mem_free);
    strbuf_fini(&capture->said);
}
