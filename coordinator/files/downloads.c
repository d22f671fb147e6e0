/* SPDX-License-Identifier: Apache-2.0 */
/* downloads.c – pieces of files for agents.
 *
 * Owns: the questions that wait, by agent, and whose turn it is.
 * Knows: how a piece is read and packed, both on the pool.
 * Does not know: why an agent wants a file.
 *
 *   asked ──▶ its agent's list ──▶ (turn) ──▶ being read ──▶ answered
 *                    ▲                              │
 *                    └── the agent's next question ─┘ */
#include "coordinator/files/downloads.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

#include "base/assert.h"
#include "base/list.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/sys/fsx.h"
#include "base/sys/read_at.h"
#include "coordinator/files/artifact_files.h"
#include "proto/wire/wire.h"
#include "store/shared_home.h"

/* Beginnings of downloads that are remembered. */
#define STARTS_MAX 64

struct question {
    struct list_node node; /* in its asker's list */
    uv_work_t work;
    struct downloads *owner;
    uint64_t peer;
    struct blob_hash hash;
    uint64_t offset;
    size_t bytes_max;
    bool verify; /* the agent starts over, as it does after a wrong hash */
    uint8_t *frame;
    size_t frame_len;
    size_t sent; /* bytes of the file in it */
};

/* An agent with questions. */
struct asker {
    struct list_node turn; /* in downloads.turns while it has some and none is read */
    uint64_t peer;
    struct list questions;
    bool reading;
    bool lost;
};

struct downloads {
    struct uv_loop_s *loop;
    char *dir;
    downloads_answer_fn answer;
    void *ctx;
    struct map_u64 askers;
    struct list turns;
    size_t running;
    uint64_t sent_bytes;
    struct {
        uint64_t peer;
        struct blob_hash hash;
    } starts[STARTS_MAX];
    size_t starts_len; /* ever; the oldest are overwritten */
};

/* ---- on the pool ------------------------------------------------------------------
 */

static bool is_damaged(const char *path, const struct blob_hash *hash)
{
    struct blob_hash found;
    uint64_t size = 0;
    return blob_of_file(path, &found, &size, NULL) == ERR_OK
           && !blob_hash_eq(&found, hash);
}

/* Nobody sends a file that the home seems to have, so a damaged one must go. A step's
 * output is also an artifact, usually the same file under another name. */
static enum err_code
remove_if_damaged(const char *dir, const struct blob_hash *hash, struct err *err)
{
    AUTO_FREE char *path = blob_path(dir, hash);
    if (!is_damaged(path, hash)) {
        return ERR_OK;
    }
    AUTO_FREE char *home = mem_strndup(dir, strlen(dir) - strlen("/" BLOB_FOLDER));
    AUTO_FREE char *artifacts = artifact_files_dir(home);
    AUTO_FREE char *artifact = blob_path(artifacts, hash);
    enum err_code code =
        is_damaged(artifact, hash) ? home_remove_file(home, artifact, err) : ERR_OK;
    code = code == ERR_OK ? home_remove_file(home, path, err) : code;
    return code != ERR_OK
               ? code
               : err_set(err, ERR_CORRUPT,
                         "the home's copy was damaged and has been removed; run the "
                         "command again to store it anew, with --again STEP if it is a "
                         "step's output");
}

static enum err_code piece_read(const struct question *question,
                                struct msg_blob_data *piece,
                                struct err *err)
{
    AUTO_FREE char *path = blob_path(question->owner->dir, &question->hash);
    struct stat status;
    if (question->verify
        && remove_if_damaged(question->owner->dir, &question->hash, err) != ERR_OK) {
        return err->code;
    }
    AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0 || fstat(fd, &status) != 0) {
        return err_set_errno(err, errno, "the coordinator cannot open it");
    }
    piece->size = (uint64_t)status.st_size;
    if (question->offset >= piece->size) {
        return ERR_OK;
    }
    uint64_t left = piece->size - question->offset;
    piece->len = left < question->bytes_max ? (size_t)left : question->bytes_max;
    uint8_t *data = mem_alloc(piece->len);
    piece->data = data;
    /* A file never changes under its name. */
    ssize_t got = read_all_at(fd, data, piece->len, question->offset);
    if (got < 0) {
        return err_set_errno(err, errno, "cannot read");
    }
    piece->len = (size_t)got;
    return ERR_OK;
}

static void on_read(uv_work_t *work)
{
    struct question *question = container_of(work, struct question, work);
    struct err err = {};
    struct msg_blob_data piece = { .hash = question->hash.hex,
                                   .offset = question->offset };
    if (piece_read(question, &piece, &err) != ERR_OK) {
        piece.error = err.msg;
        piece.len = 0;
    }
    question->sent = piece.len;
    enum err_code code =
        wire_pack_blob_data(&piece, &question->frame, &question->frame_len, NULL);
    ASSERT(code == ERR_OK); /* a piece fits a message */
    mem_free(mem_take(&piece.data));
}

/* ---- turns ------------------------------------------------------------------------
 */

static void asker_free(struct downloads *downloads, struct asker *asker)
{
    for (;;) {
        struct list_node *node = list_pop_head(&asker->questions);
        if (node == NULL) {
            break;
        }
        mem_free(container_of(node, struct question, node));
    }
    if (list_node_is_linked(&asker->turn)) {
        list_remove(&downloads->turns, &asker->turn);
    }
    map_u64_del(&downloads->askers, asker->peer);
    mem_free(asker);
}

static void on_done(uv_work_t *work, int status);

static void read_next(struct downloads *downloads)
{
    while (downloads->running < DOWNLOAD_READERS && !list_is_empty(&downloads->turns)) {
        struct list_node *turn = list_pop_head(&downloads->turns);
        ASSERT(turn != NULL);
        struct asker *asker = container_of(turn, struct asker, turn);
        struct list_node *node = list_pop_head(&asker->questions);
        ASSERT(node != NULL); /* else it would have no turn */
        struct question *question = container_of(node, struct question, node);
        asker->reading = true;
        downloads->running++;
        int rc = uv_queue_work(downloads->loop, &question->work, on_read, on_done);
        ASSERT(rc == 0);
    }
}

static void on_done(uv_work_t *work, int)
{
    struct question *question = container_of(work, struct question, work);
    struct downloads *downloads = question->owner;
    struct asker *asker = map_u64_get(&downloads->askers, question->peer);
    downloads->running--;
    downloads->sent_bytes += question->sent;
    asker->reading = false;
    if (asker->lost || list_is_empty(&asker->questions)) {
        asker_free(downloads, asker);
    } else {
        list_add_tail(&downloads->turns, &asker->turn);
    }
    downloads->answer(downloads->ctx, question->peer, question->frame,
                      question->frame_len);
    mem_free(question);
    read_next(downloads);
}

/* ---- for the coordinator ----------------------------------------------------------
 */

struct downloads *downloads_create(struct uv_loop_s *loop,
                                   const char *dir,
                                   downloads_answer_fn answer,
                                   void *ctx)
{
    struct downloads *downloads = mem_alloc(sizeof *downloads);
    downloads->loop = loop;
    downloads->dir = mem_strdup(dir);
    downloads->answer = answer;
    downloads->ctx = ctx;
    list_init(&downloads->turns);
    return downloads;
}

static struct asker *asker_of(struct downloads *downloads, uint64_t peer)
{
    struct asker *asker = map_u64_get(&downloads->askers, peer);
    if (asker == NULL) {
        asker = mem_alloc(sizeof *asker);
        asker->peer = peer;
        list_init(&asker->questions);
        map_u64_set(&downloads->askers, peer, asker);
    }
    return asker;
}

/* Notes that the agent begins the file; true if it did so before. */
static bool
starts_over(struct downloads *downloads, uint64_t peer, const struct blob_hash *hash)
{
    for (size_t i = 0; i < STARTS_MAX; i++) {
        if (downloads->starts[i].peer == peer
            && blob_hash_eq(&downloads->starts[i].hash, hash)) {
            return true;
        }
    }
    size_t at = downloads->starts_len++ % STARTS_MAX;
    downloads->starts[at].peer = peer;
    downloads->starts[at].hash = *hash;
    return false;
}

void downloads_ask(struct downloads *downloads,
                   uint64_t peer,
                   const struct blob_hash *hash,
                   uint64_t offset,
                   size_t bytes_max)
{
    struct asker *asker = asker_of(downloads, peer);
    if (asker->questions.len >= DOWNLOAD_ASKED_MAX) {
        return;
    }
    struct question *question = mem_alloc(sizeof *question);
    question->owner = downloads;
    question->peer = peer;
    question->hash = *hash;
    question->offset = offset;
    question->verify = offset == 0 && starts_over(downloads, peer, hash);
    question->bytes_max = MIN_OF(bytes_max, DOWNLOAD_PIECE_MAX);
    list_add_tail(&asker->questions, &question->node);
    if (!asker->reading && !list_node_is_linked(&asker->turn)) {
        list_add_tail(&downloads->turns, &asker->turn);
    }
    read_next(downloads);
}

void downloads_peer_lost(struct downloads *downloads, uint64_t peer)
{
    struct asker *asker = map_u64_get(&downloads->askers, peer);
    if (asker != NULL && asker->reading) {
        asker->lost = true;
    } else if (asker != NULL) {
        asker_free(downloads, asker);
    }
}

void downloads_cancel(struct downloads *downloads)
{
    size_t pos = 0;
    uint64_t peer = 0;
    while (map_u64_next(&downloads->askers, &pos, &peer, NULL)) {
        downloads_peer_lost(downloads, peer);
    }
}

size_t downloads_running(const struct downloads *downloads)
{
    return downloads->running;
}

uint64_t downloads_sent_bytes(const struct downloads *downloads)
{
    return downloads->sent_bytes;
}

void downloads_destroy(struct downloads *downloads)
{
    if (downloads == NULL) {
        return;
    }
    ASSERT(downloads->running == 0);
    downloads_cancel(downloads);
    map_u64_fini(&downloads->askers);
    mem_free(downloads->dir);
    mem_free(downloads);
}
