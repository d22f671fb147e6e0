/* SPDX-License-Identifier: Apache-2.0 */
/* capture.c – files of a trial become the agent's.
 *
 * Owns: the walk, the copy with its hash, what is said of files that are left out.
 * Knows: that the trial may have put anything there: links that lead outside, pipes,
 * devices, names that are no text, files that grow while they are read.
 * Does not know: reports, the depot's size, who wants the files.
 *
 * Nothing outside the folder is ever read (base/sys/beneath.h).
 *
 * _GNU_SOURCE for FICLONE's header. */
#define _GNU_SOURCE
#include "agent/capture.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/depot.h"
#include "base/glob.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/owned.h"
#include "base/str.h"
#include "base/sys/beneath.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/sys/read_at.h"
#include "core/entry.h"
#include "core/work_files.h"
#include "package/package.h"
#include "package/show.h"

#define CHUNK_BYTES ((size_t)256 * 1024)
/* A file that changes while it is copied is copied again so often. */
#define TRIES_MAX 3
/* Lines about single files; the rest is counted. */
#define SAID_BYTES_MAX ((size_t)8 * 1024)
#define SAID_MAX       20
/* Entries looked at for patterns: a data set beside the program is not searched for
 * ever. */
#define ENTRIES_MAX 1000000u

enum {
    OPEN_FILE = O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC,
    OPEN_DIR = O_RDONLY | O_DIRECTORY | O_CLOEXEC
};

/* A folder whose files are taken. */
struct tree {
    struct capture *capture;
    int root;                            /* open folder */
    const char *path;                    /* of the root, if there is a filter */
    const char *as;                      /* its name among the artifacts, "" for none */
    bool own;                            /* files may be moved out of it */
    const struct capture_filter *filter; /* NULL: everything counts */
    VEC(char *) waiting; /* folders below root that were not looked at; "" is root */
    VEC(char *) movable; /* files that go last: links may lead to them */
    size_t entries;      /* looked at */
};

/* ---- words ------------------------------------------------------------------------
 */

static void say(struct capture *c, const char *path, const char *what)
{
    strbuf_adds(&c->said, "artifact '");
    for (const char *p = path; *p != '\0'; p++) {
        bool shown = (unsigned char)*p >= 0x20 && *p != 0x7f;
        strbuf_add(&c->said, shown ? p : "?", 1);
    }
    strbuf_addf(&c->said, "' %s\n", what);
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
        err_set(&capture->no_space, ERR_FULL, "'%s' is not stored: %s",
                show_path(path).text, err->msg);
    }
}

/* For what errno says. */
static void leave_out_errno(struct capture *c, const char *path, const char *why)
{
    struct err err = { 0 };
    err_set_errno(&err, errno, "%s", why);
    leave_out(c, path, err.msg);
}

const char *capture_name_fault(const char *path)
{
    return entry_name_fault(ENTRY_FILE, str_from(path));
}

/* ---- bytes ------------------------------------------------------------------------
 */

static bool is_cancelled(const struct capture *c)
{
    return c->cancelled != NULL && atomic_load(c->cancelled);
}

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
        if (is_cancelled(c)) {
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

static bool is_unchanged(const struct stat *a, const struct stat *b)
{
    return a->st_size == b->st_size && a->st_mtim.tv_sec == b->st_mtim.tv_sec
           && a->st_mtim.tv_nsec == b->st_mtim.tv_nsec
           && a->st_ctim.tv_sec == b->st_ctim.tv_sec
           && a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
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
    struct stat before = { 0 };
    struct stat after = { 0 };
    for (int tries = 0; tries < TRIES_MAX; tries++) {
        enum err_code code = fstat(from, &before) == 0
                                 ? copy_once(c, from, file, err)
                                 : err_set_errno(err, errno, "cannot be read");
        if (code != ERR_OK) {
            return code;
        }
        file->time_ms = changed_ms(&before);
        if (fstat(from, &after) == 0 && is_unchanged(&before, &after)) {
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
    map_str_set(&c->names, str_from(file->path), NULL);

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
    struct stat status = { 0 };
    AUTO_FD int fd = open(file->kept, OPEN_FILE | O_NOFOLLOW);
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
    struct err err = { 0 };
    enum err_code code = copy_steady(c, fd, &file, &err);
    code = code == ERR_OK ? stage_or_hash(c, &file, &err) : code;
    c->room -= file.size < c->room ? file.size : c->room;
    file_add(c, &file, code, &err);
}

/* Nobody else has the file: it goes as it is. False: it could not be moved. */
static bool file_move(struct capture *c, int root, const char *below, const char *path)
{
    struct captured file = file_named(c, path);
    struct err err = { 0 };
    if (renameat(root, below, AT_FDCWD, file.kept) != 0) {
        mem_free(mem_take(&file.kept));
        captured_fini(&file);
        return false;
    }
    IGNORE_ERR(chmod(file.kept, 0600), "then opening says why");
    file_add(c, &file, stage_or_hash(c, &file, &err), &err);
    return true;
}

/* ---- the walk ---------------------------------------------------------------------
 */

static char *path_below(const char *folder, const char *name)
{
    return folder[0] == '\0' ? mem_strdup(name) : mem_printf("%s/%s", folder, name);
}

/* A link is followed to a file, if that lies below the root too. */
static void take_linked(struct tree *tree, const char *below, const char *path)
{
    struct stat status;
    AUTO_FD int fd = beneath_open(tree->root, below, OPEN_FILE);
    if (fd < 0) {
        if (errno == EXDEV || errno == ELOOP) {
            leave_out(tree->capture, path,
                      "is a symlink that points outside its directory: not followed");
        } else {
            leave_out_errno(tree->capture, path,
                            "is a symlink that cannot be followed");
        }
    } else if (fstat(fd, &status) == 0 && S_ISREG(status.st_mode)) {
        file_copy(tree->capture, fd, path);
    } else {
        leave_out(tree->capture, path,
                  "is a symlink to something other than a regular file");
    }
}

static void take_file(struct capture *c, int root, const char *below, const char *path)
{
    AUTO_FD int fd = beneath_open(root, below, OPEN_FILE);
    if (fd < 0) {
        leave_out_errno(c, path, "cannot be read");
    } else {
        file_copy(c, fd, path);
    }
}

static void take_movable(struct tree *tree)
{
    for (size_t i = 0; i < tree->movable.len; i++) {
        AUTO_FREE char *below = tree->movable.ptr[i];
        AUTO_FREE char *path = path_below(tree->as, below);
        if (!file_move(tree->capture, tree->root, below, path)) {
            take_file(tree->capture, tree->root, below, path);
        }
    }
    vec_fini(&tree->movable);
}

static bool filter_reaches(const struct capture_filter *filter, const char *below)
{
    for (size_t i = 0; i < filter->patterns_len; i++) {
        if (glob_reaches(str_from(filter->patterns[i]), str_from(below))) {
            return true;
        }
    }
    return false;
}

/* By the change of the inode: a file may have been given an older date. But the inodes
 * of a working copy's data also change when another copy links to them. */
static bool filter_takes(const struct capture_filter *filter,
                         const char *below,
                         const struct stat *status)
{
    const struct timespec *at =
        status->st_nlink > 1 && filter->may_move ? &status->st_mtim : &status->st_ctim;
    bool fresh =
        at->tv_sec > filter->since.tv_sec
        || (at->tv_sec == filter->since.tv_sec && at->tv_nsec >= filter->since.tv_nsec);
    for (size_t i = 0; fresh != filter->older && i < filter->patterns_len; i++) {
        if (glob_match(str_from(filter->patterns[i]), str_from(below))) {
            return true;
        }
    }
    return false;
}

/* Whether the tree wants it at all. */
static bool
entry_counts(const struct tree *tree, const char *below, const struct stat *status)
{
    if (tree->filter == NULL) {
        return true;
    }
    AUTO_FREE char *path = path_below(tree->path, below);
    return S_ISDIR(status->st_mode)
               ? filter_reaches(tree->filter, below) && !entry_is_home(path)
               : filter_takes(tree->filter, below, status) && !entry_is_database(path);
}

static void
take_entry(struct tree *tree, int folder, const char *name, const char *below)
{
    struct capture *c = tree->capture;
    struct stat status;
    AUTO_FREE char *path = path_below(tree->as, below);
    const char *fault = capture_name_fault(path);
    if (fstatat(folder, name, &status, AT_SYMLINK_NOFOLLOW) != 0
        || !entry_counts(tree, below, &status)) {
        return; /* gone meanwhile, or none of ours */
    }
    if (fault == NULL && S_ISDIR(status.st_mode)) {
        char *copy = mem_strdup(below);
        vec_push(&tree->waiting, copy);
    } else if (fault != NULL) {
        leave_out(c, path, fault);
    } else if (map_str_has(&c->names, str_from(path))) {
        return; /* another source had it first */
    } else if (c->files.len + tree->movable.len >= c->files_max) {
        leave_out(c, path, "exceeds the limit on the number of files per attempt");
    } else if (S_ISREG(status.st_mode)) {
        if (tree->own && status.st_nlink == 1) {
            char *copy = mem_strdup(below);
            vec_push(&tree->movable, copy);
        } else {
            take_file(c, tree->root, below, path);
        }
    } else if (S_ISLNK(status.st_mode)) {
        take_linked(tree, below, path);
    } else {
        leave_out(c, path, "is not a regular file");
    }
}

static void take_folder(struct tree *tree, const char *below)
{
    int fd = beneath_open(tree->root, below[0] == '\0' ? "." : below, OPEN_DIR);
    AUTO_DIR struct dir dir = dir_from_fd(fd);
    if (dir.error != 0) {
        leave_out_errno(tree->capture, below, "is a directory that cannot be read");
        return;
    }
    while (dir_next(&dir) && !is_cancelled(tree->capture)
           && tree->entries < ENTRIES_MAX) {
        tree->entries++;
        AUTO_FREE char *one = path_below(below, dir.name);
        take_entry(tree, dir.fd, dir.name, one);
    }
}

static void take_tree(struct tree *tree)
{
    char *root = mem_strdup("");
    vec_push(&tree->waiting, root);
    while (tree->waiting.len > 0) {
        AUTO_FREE char *below = vec_pop(&tree->waiting);
        take_folder(tree, below);
    }
    vec_fini(&tree->waiting);
    take_movable(tree);
    if (tree->entries >= ENTRIES_MAX) {
        strbuf_addf(&tree->capture->said,
                    "only the first %u files were searched for artifacts\n",
                    ENTRIES_MAX);
    }
}

/* ---- all of it --------------------------------------------------------------------
 */

static int by_path(const void *a, const void *b)
{
    const struct captured *x = a;
    const struct captured *y = b;
    return strcmp(x->path, y->path);
}

static void finish(struct capture *c)
{
    if (c->files.len > 1) {
        qsort(c->files.ptr, c->files.len, sizeof *c->files.ptr, by_path);
    }
    if (c->left_out > SAID_MAX) {
        strbuf_addf(&c->said, "… and %zu more artifacts were skipped\n",
                    c->left_out - SAID_MAX);
    }
}

void capture_folder(struct capture *capture, const char *folder)
{
    AUTO_FD int root = open(folder, OPEN_DIR | O_NOFOLLOW);
    struct tree tree = { .capture = capture, .root = root, .as = "", .own = true };
    if (root >= 0) {
        take_tree(&tree);
        finish(capture);
    }
}

void capture_matching(struct capture *capture,
                      const char *folder,
                      const struct capture_filter *filter)
{
    AUTO_FD int root = open(folder, OPEN_DIR);
    struct tree tree = { .capture = capture,
                         .root = root,
                         .path = folder,
                         .as = "",
                         .filter = filter,
                         .own = filter->may_move };
    if (root >= 0) {
        take_tree(&tree);
        finish(capture);
    }
}

/* Whether one more file may come; says so when not. */
static bool has_place(struct capture *c, const char *path)
{
    if (c->files.len >= c->files_max) {
        leave_out(c, path, "exceeds the limit on the number of files per attempt");
        return false;
    }
    return true;
}

void capture_open(struct capture *capture, int fd, const char *as)
{
    struct stat status;
    bool known = fstat(fd, &status) == 0;
    bool folder = known && S_ISDIR(status.st_mode);
    const char *fault = folder && as[0] == '\0' ? NULL : capture_name_fault(as);
    if (!known) {
        leave_out_errno(capture, as, "cannot be read");
    } else if (fault != NULL) {
        leave_out(capture, as, fault);
    } else if (folder) {
        struct tree tree = { .capture = capture, .root = fd, .as = as };
        take_tree(&tree);
    } else if (!S_ISREG(status.st_mode)) {
        leave_out(capture, as, "is not a regular file");
    } else if (has_place(capture, as)) {
        file_copy(capture, fd, as);
    }
    finish(capture);
}

void capture_shared(struct capture *capture, int fd, const char *as)
{
    AUTO_FREE char *from = mem_printf("/proc/self/fd/%d", fd);
    struct captured file = file_named(capture, as);
    struct stat status;
    if (fstat(fd, &status) == 0 && is_for_staging(capture, &status)
        && stage_file(capture, from, false, &file)) {
        file.size = (uint64_t)status.st_size;
        file.time_ms = changed_ms(&status);
        file_add(capture, &file, ERR_OK, NULL);
    } else {
        captured_fini(&file);
        capture_open(capture, fd, as);
    }
}

void capture_own(struct capture *capture, const char *path, const char *as)
{
    if (has_place(capture, as) && !file_move(capture, AT_FDCWD, path, as)) {
        leave_out_errno(capture, as, "cannot be stored");
    }
}

enum err_code capture_hashed(struct capture *capture,
                             const char *path,
                             const struct captured *file,
                             struct err *err)
{
    const char *fault = capture_name_fault(file->path);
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
    *capture = (struct capture){
        .dir = dir,
        .id = id,
        .room = room,
        .files_max = ARTIFACTS_PER_ATTEMPT_MAX,
        .cancelled = cancelled,
    };
    strbuf_init(&capture->said, SAID_BYTES_MAX);
}

void capture_fini(struct capture *capture)
{
    vec_fini_all(&capture->files, captured_fini);
    map_str_fini(&capture->names);
    vec_destroy_all(&capture->staging, mem_free);
    strbuf_fini(&capture->said);
}
