/* SPDX-License-Identifier: Apache-2.0 */
/* wal_capture.c – see wal_capture.h. Wraps the default VFS and changes only writes and
 * syncs of the WAL. Its layout is described at sqlite.org/fileformat2.html#walformat: a
 * header, then frames of a header and a page. A frame header starts with the page
 * number and, in the last frame of a transaction, the new size of the database. */
#include "store/journal/journal.h"

#include <sqlite3.h>

#include "base/big_endian.h"

#define WAL_HEADER_BYTES   32
#define FRAME_HEADER_BYTES 24
#define FRAME_BYTES        (FRAME_HEADER_BYTES + (int)DB_PAGE_BYTES)

struct wal_methods {
    sqlite3_io_methods io;
    struct wal_capture *capture;
};

struct wal_capture {
    sqlite3_vfs vfs;
    struct wal_methods methods;
    sqlite3_vfs *base;
    const sqlite3_io_methods *base_methods;
    char *name;
    struct journal_writer *writer;
    int64_t journaled;  /* frames of the WAL that are in the journal */
    int64_t complete;   /* frames up to the end of the last complete transaction */
    uint32_t db_pages;  /* after that transaction */
    bool committed;     /* to the journal, since the last conclusion */
    struct err failure; /* of the journal, since the last conclusion */
};

static struct wal_capture *capture_of(const sqlite3_file *file)
{
    return container_of_const(file->pMethods, struct wal_methods, io)->capture;
}

static int write_wal(sqlite3_file *file, const void *bytes, int n, sqlite3_int64 offset)
{
    struct wal_capture *capture = capture_of(file);
    int rc = capture->base_methods->xWrite(file, bytes, n, offset);
    if (offset == 0) { /* SQLite starts the WAL again */
        capture->journaled = 0;
    }
    if (offset == 0 || rc != SQLITE_OK) {
        capture->complete = capture->journaled;
        return rc;
    }
    int64_t from_first = offset - WAL_HEADER_BYTES;
    bool is_header = n == FRAME_HEADER_BYTES && from_first % FRAME_BYTES == 0;
    uint64_t db_pages = is_header ? big_endian_get((const uint8_t *)bytes + 4, 4) : 0;
    if (db_pages != 0) {
        capture->complete = from_first / FRAME_BYTES + 1;
        capture->db_pages = (uint32_t)db_pages;
    }
    return rc;
}

/* Frames are read back because SQLite rewrites some of them within a transaction. */
static enum err_code
journal_frames(struct wal_capture *capture, sqlite3_file *file, struct err *err)
{
    uint8_t frame[FRAME_BYTES];
    for (int64_t i = capture->journaled; i < capture->complete; i++) {
        int rc = capture->base_methods->xRead(file, frame, FRAME_BYTES,
                                              WAL_HEADER_BYTES + i * FRAME_BYTES);
        if (rc != SQLITE_OK) {
            journal_writer_abort(capture->writer);
            return err_set(err, ERR_IO, "cannot read the local copy of the store: %s",
                           sqlite3_errstr(rc));
        }
        enum err_code code =
            journal_writer_add(capture->writer, (uint32_t)big_endian_get(frame, 4),
                               frame + FRAME_HEADER_BYTES, capture->db_pages, err);
        if (code != ERR_OK) {
            return code;
        }
    }
    return journal_writer_commit(capture->writer, err);
}

/* The local files need no sync: after a crash they are restored from the journal. */
static int sync_wal(sqlite3_file *file, int)
{
    struct wal_capture *capture = capture_of(file);
    if (capture->complete == capture->journaled) {
        return SQLITE_OK;
    }
    enum err_code code = journal_frames(capture, file, &capture->failure);
    if (code != ERR_OK) {
        capture->complete = capture->journaled;
        return code == ERR_FULL ? SQLITE_FULL : SQLITE_IOERR_FSYNC;
    }
    capture->journaled = capture->complete;
    capture->committed = true;
    return SQLITE_OK;
}

static int open_file(
    sqlite3_vfs *vfs, const char *path, sqlite3_file *file, int flags, int *flags_out)
{
    struct wal_capture *capture = container_of(vfs, struct wal_capture, vfs);
    int rc = capture->base->xOpen(capture->base, path, file, flags, flags_out);
    if (rc == SQLITE_OK && (flags & SQLITE_OPEN_MAIN_DB) != 0) {
        /* Otherwise SQLite pads a commit with frames and syncs in the middle of one. */
        int on = 1;
        IGNORE_ERR(
            file->pMethods->xFileControl(file, SQLITE_FCNTL_POWERSAFE_OVERWRITE, &on),
            "wal_capture_conclude checks the outcome");
    }
    if (rc == SQLITE_OK && (flags & SQLITE_OPEN_WAL) != 0) {
        capture->base_methods = file->pMethods;
        capture->methods = (struct wal_methods){ *file->pMethods, capture };
        capture->methods.io.xWrite = write_wal;
        capture->methods.io.xSync = sync_wal;
        file->pMethods = &capture->methods.io;
    }
    return rc;
}

struct wal_capture *wal_capture_create(struct journal_writer *writer)
{
    struct wal_capture *capture = mem_alloc(sizeof *capture);
    capture->writer = writer;
    capture->base = sqlite3_vfs_find(NULL);
    ASSERT(capture->base != NULL);
    capture->name = mem_printf("winnow-journal-%p", (void *)capture);
    capture->vfs = *capture->base;
    capture->vfs.zName = capture->name;
    capture->vfs.xOpen = open_file;
    int rc = sqlite3_vfs_register(&capture->vfs, 0);
    ASSERT(rc == SQLITE_OK);
    return capture;
}

void wal_capture_destroy(struct wal_capture *capture)
{
    if (capture != NULL) {
        sqlite3_vfs_unregister(&capture->vfs);
        mem_free(capture->name);
        mem_free(capture);
    }
}

const char *wal_capture_vfs(const struct wal_capture *capture)
{
    return capture->name;
}

enum err_code wal_capture_conclude(struct wal_capture *capture,
                                   enum err_code code,
                                   int wal_frames,
                                   struct err *err)
{
    struct err failure = capture->failure;
    bool committed = capture->committed;
    capture->failure.code = ERR_OK;
    capture->committed = false;
    if (failure.code != ERR_OK) {
        return err_set(err, failure.code, "%s", failure.msg);
    }
    if (code != ERR_OK) {
        /* Not ERR_FULL: a retry would write the transaction a second time. */
        return committed ? err_set(err, ERR_IO,
                                   "cannot update the local copy of the store: %s",
                                   err_text(code))
                         : code;
    }
    if (wal_frames >= 0 && wal_frames != capture->journaled) {
        return err_set(err, ERR_INTERNAL,
                       "SQLite %s committed %d pages, but %lld reached the journal",
                       sqlite3_libversion(), wal_frames, (long long)capture->journaled);
    }
    /* A transaction that changed nothing was still judged by our copy of the data. */
    return committed ? ERR_OK : journal_writer_commit(capture->writer, err);
}
