/* SPDX-License-Identifier: Apache-2.0 */
/* save_download.c – fetches the files that an attempt starts from: the save that
 * another agent has sent (save_upload.c), or the artifacts of the trial's source. It
 * outlasts outages, since starting over would cost more. */
#include "agent/internal.h"

#include <unistd.h>

#include "agent/agent_internal.h"
#include "agent/saves/attempt/checkpoint.h"
#include "agent/saves/source_files.h"
#include "agent/tracking_internal.h"
#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "core/work_files.h"

/* Small enough for the heartbeats behind it on a slow link. */
#define PIECE_BYTES ((int64_t)1024 * 1024)
/* A newer save is awaited while more of it arrives within this time. */
#define STALLED_MS_MAX 15000
/* A source's file shows no progress while it is hashed. */
#define SOURCE_STALLED_MS_MAX 600000
#define DAMAGED_MAX           2
/* Before a list is fetched again, since a long one keeps both sides busy. */
#define RELIST_FILES_PER_MS 10

struct save_download {
    struct trial *trial;
    char *dir;
    save_download_fn done;
    const char *source; /* borrowed from the sweep file; may be NULL */
    json_t *files;      /* NULL: they are not chosen yet */
    size_t fetched;
    struct blob_hash hash; /* of the next one */
    uint64_t size;
    struct blob_part *part; /* NULL: it has not begun */
    struct mono list_at;    /* the earliest time for the next list */
    int64_t progress;       /* of files that are coming, as last seen … */
    struct mono coming_at;  /* … and since when */
    unsigned damaged;
    struct err err;
};

static void finish(struct save_download *self, bool has_files)
{
    json_t *files = has_files ? mem_take(&self->files) : NULL;
    const struct err err = self->err;
    blob_part_close(mem_take(&self->part));
    self->done(self->trial, files, &err);
}

static void ask(struct save_download *self,
                const char *verb,
                const json_t *args,
                forward_done_fn done)
{
    const struct forward_question question = { .serial = self->trial->serial,
                                               .verb = verb,
                                               .args = json_dump_line(args),
                                               .repeatable = true,
                                               .is_own = true,
                                               .done = done,
                                               .ctx = self };
    self->trial->copying = true;
    forward_ask(self->trial->agent->tracking->forwards, &question);
}

/* False if there is nothing to do now. After most errors, the next poll asks again. */
static bool
take_answer(struct save_download *self, enum err_code code, const struct strbuf *answer)
{
    if (trial_work_done(&self->trial->copy) == NULL) {
        return false;
    }
    if (code == ERR_NOTFOUND) { /* a newer save has replaced it */
        blob_part_close(mem_take(&self->part));
        json_decref(mem_take(&self->files));
        self->damaged++;
    } else if (code == ERR_DENIED || code == ERR_INVALID) {
        self->damaged = DAMAGED_MAX + 1;
    }
    if (code != ERR_OK && self->damaged > DAMAGED_MAX) {
        (void)err_set(&self->err, code, "%.*s", STR_ARG(strbuf_str(answer)));
    }
    return code == ERR_OK;
}

/* ---- the content ---- */

static void check_run(uv_work_t *work)
{
    struct save_download *self = container_of(work, struct trial, copy)->download;
    IGNORE_ERR(blob_part_finish(self->part, &self->err), "check_done reads it");
}

static void check_done(uv_work_t *work, int)
{
    struct trial *trial = trial_work_done(work);
    if (trial == NULL) {
        return;
    }
    struct save_download *self = trial->download;
    if (self->err.code == ERR_OK) {
        blob_part_close(mem_take(&self->part));
        self->fetched++;
        save_download_poll(self);
    } else if (self->err.code == ERR_CORRUPT && ++self->damaged <= DAMAGED_MAX) {
        self->err = (struct err){};
    }
}

static void on_piece(void *ctx, enum err_code code, struct strbuf *answer)
{
    struct save_download *self = ctx;
    if (!take_answer(self, code, answer)) {
        return;
    }
    if (answer->len == 0) {
        (void)err_set(&self->err, ERR_CORRUPT, "the stored file ends early");
    } else if (blob_part_write(self->part, blob_part_have(self->part), answer->ptr,
                               answer->len, &self->err)
               == ERR_OK) {
        save_download_poll(self);
    }
}

static void fetch_more(struct save_download *self)
{
    struct trial *trial = self->trial;
    uint64_t have = blob_part_have(self->part);
    if (have < self->size) {
        AUTO_JSON json_t *args = json_object_with("hash", self->hash.hex);
        json_put_i64(args, "offset", (int64_t)have);
        json_put_i64(args, "limit", PIECE_BYTES);
        ask(self, "artifact_bytes", args, on_piece);
        return;
    }
    trial->copying = true;
    int rc = uv_queue_work(trial->agent->loop, &trial->copy, check_run, check_done);
    ASSERT(rc == 0);
}

/* ---- choosing the files ---- */

/* NULL: none has that state. Names are in the order of the saves. */
static const json_t *newest_with_state(const json_t *files, const char *state)
{
    const json_t *newest = NULL;
    for (size_t i = 0; i < json_array_size(files); i++) {
        const json_t *file = json_array_get(files, i);
        if (strcmp(json_text(file, "state"), state) == 0
            && strcmp(json_text(file, "path"), json_text(newest, "path")) > 0) {
            newest = file;
        }
    }
    return newest;
}

static bool is_arriving(struct save_download *self, int64_t progress)
{
    if (self->coming_at.ns == 0 || progress != self->progress) {
        self->progress = progress;
        self->coming_at = clock_mono();
    }
    return mono_diff_ms(clock_mono(), self->coming_at)
           < (self->source != NULL ? SOURCE_STALLED_MS_MAX : STALLED_MS_MAX);
}

/* NULL: a newer one is awaited. */
static json_t *choose_save(struct save_download *self, const json_t *files)
{
    const json_t *stored = newest_with_state(files, "here");
    const json_t *coming = newest_with_state(files, "coming");
    return strcmp(json_text(coming, "path"), json_text(stored, "path")) > 0
                   && is_arriving(self, json_int(coming, "have"))
               ? NULL
               : json_pack("[O*]", stored);
}

/* NULL after an error, or while some are still being stored. */
static json_t *choose_of_source(struct save_download *self, const json_t *files)
{
    AUTO_JSON json_t *chosen = json_array();
    for (size_t i = 0; i < json_array_size(files); i++) {
        json_t *file = json_array_get(files, i);
        if (!source_files_include(self->trial->sweep->spec, json_text(file, "path"))) {
            continue;
        }
        if (strcmp(json_text(file, "state"), "here") != 0) {
            if (!is_arriving(self, (int64_t)i + json_int(file, "have"))) {
                (void)err_set(
                    &self->err, ERR_STATE,
                    "'%s' has not been stored; resume its sweep to deliver it",
                    json_text(file, "path"));
            }
            return NULL;
        }
        json_push(chosen, json_incref(file));
    }
    return mem_take(&chosen);
}

static void on_list(void *ctx, enum err_code code, struct strbuf *answer)
{
    static const struct json_limits limits = { SIZE_MAX, JSON_DEPTH_MAX };
    struct save_download *self = ctx;
    AUTO_JSON json_t *files = NULL;
    if (!take_answer(self, code, answer)
        || json_parse_within(strbuf_str(answer), &limits, &files, &self->err)
               != ERR_OK) {
        return;
    }
    self->list_at = mono_add_ms(clock_mono(),
                                (int64_t)json_array_size(files) / RELIST_FILES_PER_MS);
    self->files =
        self->source != NULL ? choose_of_source(self, files) : choose_save(self, files);
    self->fetched = 0;
    if (self->files != NULL && fsx_remove_tree(self->dir, &self->err) == ERR_OK) {
        save_download_poll(self);
    }
}

/* Skips the files that are here already, or in a home that the agent sees. */
static void begin_next_file(struct save_download *self)
{
    AUTO_FREE char *home = self->source != NULL
                               ? checkpoint_shared_path(self->trial->agent, "artifacts")
                               : NULL;
    for (; self->fetched < json_array_size(self->files); self->fetched++) {
        json_t *file = json_array_get(self->files, self->fetched);
        if (!blob_hash_parse(str_from(json_text(file, "hash")), &self->hash)) {
            (void)err_set(&self->err, ERR_CORRUPT, "'%s' has no hash",
                          json_text(file, "path"));
            return;
        }
        AUTO_FREE char *stored = home != NULL ? blob_path(home, &self->hash) : NULL;
        AUTO_FREE char *path = stored != NULL && access(stored, R_OK) == 0
                                   ? mem_take(&stored)
                                   : blob_path(self->dir, &self->hash);
        json_put_str(file, "content", path);
        self->size = (uint64_t)json_int(file, "size");
        if (!fsx_exists(path)) {
            IGNORE_ERR(blob_part_open(self->dir, &self->hash, self->size, &self->part,
                                      &self->err),
                       "the caller reads it");
            return;
        }
    }
}

void save_download_poll(struct save_download *self)
{
    if (self->trial->copying) {
        return;
    }
    if (self->files != NULL && self->part == NULL && self->err.code == ERR_OK) {
        begin_next_file(self);
    }
    if (self->trial->stopping || self->err.code != ERR_OK) {
        finish(self, false);
    } else if (self->part != NULL) {
        fetch_more(self);
    } else if (self->files != NULL) {
        finish(self, true);
    } else if (!mono_before(clock_mono(), self->list_at)) {
        AUTO_JSON json_t *args =
            json_object_with("run", text_or(self->source, self->trial->run_id.hex));
        json_put_str(args, "path", self->source != NULL ? "" : RESUME_FILES_DIR);
        ask(self, "artifacts", args, on_list);
    }
}

void save_download_start(struct trial *trial,
                         const char *source,
                         const char *dir,
                         save_download_fn done)
{
    const struct save_download self = { trial, mem_strdup(dir), done,
                                        .source = source };
    trial->download = mem_dup(&self, sizeof self);
    save_download_poll(trial->download);
}

void save_download_destroy(struct save_download *self)
{
    if (self != NULL) {
        blob_part_close(self->part);
        json_decref(self->files);
        mem_free(self->dir);
        mem_free(self);
    }
}
