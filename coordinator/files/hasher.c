/* SPDX-License-Identifier: Apache-2.0 */
/* hasher.c – hashes and syncs a file, commits its hash, and then renames it.
 *
 * In this order, deleting another run's identical file cannot remove it. After a crash
 * the file still has its provisional name, and all steps are repeated. */
#include "coordinator/files/staging.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/fsx.h"
#include "base/sys/read_at.h"
#include "coordinator/coordinator_internal.h"
#include "coordinator/files/artifact_files.h"
#include "coordinator/requests/requests.h"
#include "store/claims.h"
#include "store/staged.h"
#include "store/store.h"

#define CHUNK_BYTES ((size_t)256 * 1024)

enum hasher_state {
    HASHER_IDLE,
    HASHER_READING,
    HASHER_RENAMING
};

struct hasher {
    struct coordinator *c;

    char *dir;
    VEC(struct blob_hash) queue;
    enum hasher_state state;
    atomic_bool is_cancelled;
    /* Of the current file: */
    uv_work_t work;
    struct store_reader *reader;
    struct blob_hash provisional, hash;
    _Atomic uint64_t bytes_read;
    struct ev_files files;
    struct err err; /* ERR_NOTFOUND: it was deleted, or the coordinator exits */
};

/* ---- on the thread pool ---- */

static enum err_code read_file(struct hasher *self, int fd, struct blob_sum *sum)
{
    AUTO_FREE char *chunk = mem_alloc(CHUNK_BYTES);
    struct stat status;
    for (;;) {
        if (self->is_cancelled || (fstat(fd, &status) == 0 && status.st_nlink == 0)) {
            return err_set(&self->err, ERR_NOTFOUND, "it is not needed");
        }
        ssize_t n = read_some_at(fd, chunk, CHUNK_BYTES, self->bytes_read);
        if (n <= 0) {
            return n == 0 && fsync(fd) == 0
                       ? ERR_OK
                       : err_set_errno(&self->err, errno, "cannot read or sync a file");
        }
        blob_sum_add(sum, chunk, (size_t)n);
        self->bytes_read += (uint64_t)n;
    }
}

static void run_hash(uv_work_t *work)
{
    struct hasher *self = work->data;
    AUTO_FREE char *path = blob_path(self->dir, &self->provisional);
    if (self->reader == NULL
        && store_reader_open(self->c->home, &self->reader, &self->err) != ERR_OK) {
        return;
    }
    AUTO_TRIAL_FILES struct trial_file_list found =
        trial_files_find(self->reader, self->provisional.hex);
    const struct trial_file *file = found.items.len > 0 ? &found.items.ptr[0] : NULL;
    if (file != NULL) {
        self->files = (struct ev_files){ .sweep = file->sweep,
                                         .trial = file->trial,
                                         .run = file->run };
    }
    AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0) {
        (void)err_set_errno(&self->err, errno, "cannot open '%s'", path);
        return;
    }

    struct blob_sum *sum = blob_sum_create();
    if (read_file(self, fd, sum) == ERR_OK && file != NULL
        && self->bytes_read != file->size) {
        (void)err_set(&self->err, ERR_CORRUPT,
                      "a file has changed its size since the trial ended");
    }
    blob_sum_end(sum, &self->hash);
    blob_sum_destroy(sum);
}

static void run_rename(uv_work_t *work)
{
    struct hasher *self = work->data;
    const char *home = self->c->home;
    AUTO_FREE char *path = blob_path(self->dir, &self->provisional);
    bool wanted = true;
    if (artifact_files_have(home, &self->hash)) {
        unlink(path);
    } else if (artifact_files_rename(self->dir, path, &self->hash, &self->err) == ERR_OK
               && store_artifact_wanted(self->reader, self->hash.hex, &wanted, NULL)
                      == ERR_OK
               && !wanted) {
        artifact_files_release(home, &self->hash);
    }
    struct run_bytes bytes = staged_measure(self->reader, self->files.run, false);
    self->files.bytes = bytes.staged == 0 ? bytes.all : 0;
    self->files.kept_bytes = bytes.kept;
    self->files.disk_free = artifact_files_room(home);
}

/* ---- on the loop's thread ---- */

static void on_work_done(uv_work_t *work, int status);

static void start_work(struct hasher *self, uv_work_cb run)
{
    self->c->works++;
    int rc = uv_queue_work(self->c->loop, &self->work, run, on_work_done);
    ASSERT(rc == 0);
}

static void start_next(struct hasher *self)
{
    if (self->state == HASHER_IDLE && self->queue.len > 0 && !self->is_cancelled) {
        self->state = HASHER_READING;
        self->provisional = self->queue.ptr[0];
        vec_remove_at(&self->queue, 0);
        self->bytes_read = 0;
        self->files = (struct ev_files){ .run = 0 };
        self->err = (struct err){};
        start_work(self, run_hash);
    }
}

static void finish_file(struct hasher *self)
{
    if (self->err.code != ERR_OK && self->err.code != ERR_NOTFOUND) {
        self->files.refusal = self->err.msg;
        artifact_files_refuse(self->dir, &self->provisional, self->err.msg);
    }
    self->state = HASHER_IDLE;
    staging_hashed(self->c->staging,
                   self->files.bytes > 0 || self->files.refusal != NULL ? &self->files
                                                                        : NULL);
    start_next(self);
}

static void on_committed(void *ctx, uint64_t, struct track_op *op)
{
    struct coordinator *c = ctx;
    struct hasher *self = c->phase <= PHASE_FLUSH ? c->hasher : NULL;
    if (self != NULL && op->code == ERR_OK) {
        start_work(self, run_rename);
    } else if (self != NULL) {
        (void)err_set(&self->err, ERR_IO, "%s", text_or(op->text, err_text(op->code)));
        finish_file(self);
    }
    track_op_destroy(op);
}

static void on_work_done(uv_work_t *work, int)
{
    struct hasher *self = work->data;
    struct coordinator *c = self->c;
    c->works--;
    coordinator_wake(c);
    if (c->phase != PHASE_RUN) {
        return;
    }
    if (self->state == HASHER_RENAMING || self->err.code != ERR_OK) {
        finish_file(self);
        return;
    }
    struct track_op *op = mem_alloc(sizeof *op);
    *op = (struct track_op){ .endpoint = EP_ARTIFACT_KEEP,
                             .request = json_object_with("hash", self->hash.hex),
                             .who = c->owner };
    json_put_str(op->request, CLAIM_CONFIRM_FIELD, self->provisional.hex);
    self->state = HASHER_RENAMING;
    tracking_write(c, (struct tracked){ .op = op, .done = on_committed, .ctx = c });
}

struct hasher *hasher_create(struct coordinator *c)
{
    struct hasher *self = mem_alloc(sizeof *self);
    self->c = c;

    self->dir = artifact_files_dir(c->home);
    self->work.data = self;
    return self;
}

void hasher_add(struct hasher *self, const struct blob_hash *provisional)
{
    vec_push(&self->queue, *provisional);
    start_next(self);
}

uint64_t hasher_progress(const struct hasher *self, const char *provisional)
{
    return strcmp(self->provisional.hex, provisional) == 0 ? self->bytes_read : 0;
}

bool hasher_is_renaming(const struct hasher *self)
{
    return self->state == HASHER_RENAMING;
}

bool hasher_is_idle(const struct hasher *self)
{
    return self->state == HASHER_IDLE;
}

void hasher_cancel(struct hasher *self)
{
    self->is_cancelled = true;
}

void hasher_destroy(struct hasher *self)
{
    store_reader_close(self->reader);
    vec_fini(&self->queue);
    mem_free(self->dir);
    mem_free(self);
}
