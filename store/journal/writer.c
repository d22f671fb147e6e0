/* SPDX-License-Identifier: Apache-2.0 */
/* writer.c – appends to the open segment, and runs the compaction thread. */
#include "store/journal/journal.h"

#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

#include "base/sys/fsx.h"

/* The thread has it to itself until `done`. */
struct compaction {
    const char *journal;
    const char *scratch_path;
    struct segment_id id;
    pthread_t thread;
    bool started; /* and not yet joined */
    atomic_bool done;
    struct err result;
};

struct journal_writer {
    char *journal;
    char *scratch_path;
    struct lease *lease;
    struct journal_position end; /* committed */
    struct segments_size size;   /* since the last compaction was started */
    struct segment_id id;        /* of the newest segment created */
    struct page_writer *segment; /* NULL: the next transaction starts a new one */
    bool has_pages;              /* not yet committed */
    uint32_t db_pages;
    bool wants_compaction;
    struct compaction compaction;
};

struct journal_writer *journal_writer_create(const struct journal_writer_config *config)
{
    struct journal_writer *writer = mem_alloc(sizeof *writer);
    writer->journal = mem_strdup(config->journal);
    writer->scratch_path = mem_strdup(config->scratch_path);
    writer->lease = config->lease;
    writer->end = config->end;
    writer->size = config->size;
    writer->id.epoch = config->epoch;
    writer->compaction.journal = writer->journal;
    writer->compaction.scratch_path = writer->scratch_path;
    atomic_init(&writer->compaction.done, false);
    return writer;
}

/* ---- compaction ---- */

static void *compact(void *arg)
{
    struct compaction *compaction = arg;
    struct err why = {};
    if (segments_compact(compaction->journal, compaction->id, compaction->scratch_path,
                         &why)
        != ERR_OK) {
        compaction->result = why;
    }
    atomic_store(&compaction->done, true);
    return NULL;
}

static bool is_compacting(struct compaction *compaction)
{
    if (compaction->started && atomic_load(&compaction->done)) {
        pthread_join(compaction->thread, NULL);
        compaction->started = false;
    }
    return compaction->started;
}

/* Waiting until the segments outweigh the snapshot keeps the total of bytes written
 * proportional to the changes, and a restore proportional to the database. */
static bool is_compaction_due(struct journal_writer *writer)
{
    const struct segments_size *size = &writer->size;
    bool grown = size->segment_bytes > JOURNAL_COMPACT_BYTES_LEAST
                 && size->segment_bytes > size->snapshot_bytes;
    return (grown || writer->wants_compaction || size->segments > JOURNAL_SEGMENTS_MAX)
           && !is_compacting(&writer->compaction);
}

static void start_compaction(struct journal_writer *writer)
{
    struct compaction *compaction = &writer->compaction;
    writer->wants_compaction = false;
    compaction->id = writer->id;
    atomic_store(&compaction->done, false);
    compaction->started =
        pthread_create(&compaction->thread, NULL, compact, compaction) == 0;
    writer->size = (struct segments_size){
        .snapshot_bytes = (uint64_t)writer->db_pages * DB_PAGE_BYTES,
        .segment_bytes = writer->end.bytes,
        .segments = 1,
    };
}

void journal_writer_await_compaction(struct journal_writer *writer)
{
    if (writer->compaction.started) {
        pthread_join(writer->compaction.thread, NULL);
        writer->compaction.started = false;
    }
}

enum err_code journal_writer_compaction_error(struct journal_writer *writer,
                                              struct err *err)
{
    struct compaction *compaction = &writer->compaction;
    if (is_compacting(compaction) || compaction->result.code == ERR_OK) {
        return ERR_OK;
    }
    enum err_code code =
        err_set(err, compaction->result.code, "cannot compact the journal: %s",
                compaction->result.msg);
    compaction->result.code = ERR_OK;
    return code;
}

/* ---- transactions ---- */

static bool is_segment_committed(const struct journal_writer *writer)
{
    return !segment_is_before(writer->end.segment, writer->id);
}

static void close_segment(struct journal_writer *writer)
{
    page_writer_close(mem_take(&writer->segment));
    writer->has_pages = false;
}

void journal_writer_request_compaction(struct journal_writer *writer)
{
    journal_writer_await_compaction(writer);
    close_segment(writer);
    writer->compaction.result.code = ERR_OK;
    writer->wants_compaction = true;
}

/* What a failed write left in the file is unknown, so the segment is not continued. */
void journal_writer_abort(struct journal_writer *writer)
{
    AUTO_FREE char *path = segment_path(writer->journal, writer->id);
    close_segment(writer);
    /* With a failed lease it is unknown whether the last commit took effect. */
    if (!is_segment_committed(writer) && lease_check(writer->lease, NULL) == ERR_OK) {
        unlink(path);
    }
}

static enum err_code open_segment(struct journal_writer *writer, struct err *err)
{
    writer->id.number++;
    AUTO_FREE char *path = segment_path(writer->journal, writer->id);
    enum err_code code = page_writer_create(path, writer->end, &writer->segment, err);
    return code == ERR_OK ? fsx_sync_parent(path, err) : code;
}

enum err_code journal_writer_add(struct journal_writer *writer,
                                 uint32_t number,
                                 const uint8_t page[DB_PAGE_BYTES],
                                 uint32_t db_pages,
                                 struct err *err)
{
    enum err_code code = lease_check(writer->lease, err);
    if (code == ERR_OK && writer->segment == NULL) {
        code = open_segment(writer, err);
    }
    if (code == ERR_OK) {
        code = page_writer_add(writer->segment, number, page, db_pages, err);
    }
    writer->has_pages = true;
    writer->db_pages = db_pages;
    if (code != ERR_OK) {
        journal_writer_abort(writer);
    }
    return code;
}

/* A snapshot belongs to the start of a committed segment, so a compaction that is due
 * ends this segment and starts after the first commit of the next one. */
static void note_commit(struct journal_writer *writer, struct journal_position end)
{
    bool first = !is_segment_committed(writer);
    writer->size.segments += first ? 1 : 0;
    writer->size.segment_bytes += end.bytes - (first ? 0 : writer->end.bytes);
    writer->end = end;
    writer->has_pages = false;
    if (!is_compaction_due(writer)) {
        return;
    }
    if (first) {
        start_compaction(writer);
    } else {
        close_segment(writer);
    }
}

enum err_code journal_writer_commit(struct journal_writer *writer, struct err *err)
{
    if (!writer->has_pages) {
        return lease_commit(writer->lease, writer->end, err);
    }
    struct journal_position end = { .segment = writer->id };
    enum err_code code = page_writer_sync(writer->segment, &end.bytes, err);
    code = code == ERR_OK ? lease_commit(writer->lease, end, err) : code;
    if (code == ERR_OK) {
        note_commit(writer, end);
    } else {
        journal_writer_abort(writer);
    }
    return code;
}

void journal_writer_destroy(struct journal_writer *writer)
{
    if (writer == NULL) {
        return;
    }
    close_segment(writer);
    journal_writer_await_compaction(writer);
    mem_free(writer->journal);
    mem_free(writer->scratch_path);
    mem_free(writer);
}
