/* SPDX-License-Identifier: Apache-2.0 */
/* logs.c – captured output of attempts: the head in the database, the rest in a file.
 *
 * Bytes below LOG_HEAD_BYTES are rows of log_heads, written in the batch's transaction;
 * those above are in HOME/logs/RUN_ID/ATTEMPT.log, where byte LOG_HEAD_BYTES of the log
 * is byte 0 of the file. So a trial that prints little costs no file, and where a byte
 * lies depends on its offset only.
 *
 * Owns the ends of the logs written last, with their open files, the least recently
 * used making room. A piece sent twice changes nothing. Does not know what asks for a
 * piece.
 */
#include "store/store_internal.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/sys/fsx.h"

/* ---- sizes ---- */

char *log_file_path(const struct log_ref *log)
{
    return mem_printf("%s/%s/%u.log", log->dir, log->run_id->hex,
                      (unsigned)log->attempt);
}

uint64_t logs_size(const struct log_ref *log)
{
    struct stmt *row = stmt_of(log->db, SQL_LOG_HEAD_SIZE, log->run);
    bind_i64(row, log->attempt);
    uint64_t size = stmt_u64(row);
    if (size >= LOG_HEAD_BYTES) {
        AUTO_FREE char *path = log_file_path(log);
        struct stat info;
        /* NFS revalidates its cached size when a file is opened, but not for stat. */
        AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
        size +=
            (fd >= 0 ? fstat(fd, &info) : stat(path, &info)) == 0 && info.st_size > 0
                ? (uint64_t)info.st_size
                : 0;
    }
    return size;
}

/* ---- writing ---- */

static void ends_clear(struct logs *logs)
{
    for (size_t i = 0; i < LOG_ENDS_KNOWN; i++) {
        logs->ends[i] = (struct log_end){ .fd = -1 };
    }
}

void logs_init(struct logs *logs, struct db *db, const char *home)
{
    *logs = (struct logs){ .db = db,
                           .dir = fsx_path_join(home, "logs"),
                           .limit = LOG_BYTES_MAX };
    ends_clear(logs);
}

void logs_forget(struct logs *logs)
{
    for (size_t i = 0; i < LOG_ENDS_KNOWN && logs->dir != NULL; i++) {
        fsx_fd_cleanup(&logs->ends[i].fd);
    }
    ends_clear(logs);
    log_holes_forget(logs);
}

void logs_fini(struct logs *logs)
{
    logs_forget(logs);
    vec_fini(&logs->holes);
    mem_free(logs->dir);
    logs->dir = NULL;
}

static void sync_end(struct logs *logs, struct log_end *end)
{
    if (logs->sync && end->unsynced && db_ok(logs->db) && fsync(end->fd) != 0) {
        db_note(logs->db, err_set_errno(&logs->db->failure, errno,
                                        "cannot sync the log of attempt %u",
                                        (unsigned)end->attempt));
    }
    end->unsynced = false;
}

void logs_sync(struct logs *logs)
{
    for (size_t i = 0; i < LOG_ENDS_KNOWN && logs->sync; i++) {
        sync_end(logs, &logs->ends[i]);
    }
}

/* Makes the names of a new file and its directory durable. */
static void sync_names(const struct log_ref *log)
{
    AUTO_FREE char *dir = fsx_path_join(log->dir, log->run_id->hex);
    AUTO_FREE char *file = log_file_path(log);
    const char *const names[] = { file, dir, log->dir };
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        DB_TRY(log->db, fsx_sync_parent(names[i], &log->db->failure));
    }
}

static void open_file(const struct log_ref *log, struct log_end *end)
{
    struct err *err = &log->db->failure;
    AUTO_FREE char *path = log_file_path(log);
    const int flags = O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW;
    end->fd = open(path, flags, 0600);
    if (end->fd < 0 && errno == ENOENT) {
        AUTO_FREE char *dir = fsx_path_join(log->dir, log->run_id->hex);
        DB_TRY(log->db, fsx_mkdirs(dir, 0700, err));
        end->fd = open(path, flags, 0600);
    }
    if (end->fd < 0) {
        DB_TRY(log->db, err_set_errno(err, errno, "cannot open '%s'", path));
    }
}

/* The known end of an attempt's log, or the slot to note it in. */
static struct log_end *find_slot(struct logs *logs, uint64_t run, uint32_t attempt)
{
    struct log_end *oldest = &logs->ends[0];
    for (size_t i = 0; i < LOG_ENDS_KNOWN; i++) {
        struct log_end *end = &logs->ends[i];
        if (end->run == run && end->attempt == attempt) {
            return end;
        }
        oldest = end->used < oldest->used ? end : oldest;
    }
    return oldest;
}

void logs_forget_end(struct logs *logs, const struct log_ref *log)
{
    struct log_end *end = find_slot(logs, log->run, log->attempt);
    if (end->run == log->run && end->attempt == log->attempt) {
        sync_end(logs, end);
        fsx_fd_cleanup(&end->fd);
        *end = (struct log_end){ .fd = -1 };
    }
}

static struct log_end *find_end(struct logs *logs, const struct log_ref *log)
{
    struct log_end *end = find_slot(logs, log->run, log->attempt);
    if (end->run != log->run || end->attempt != log->attempt) {
        sync_end(logs, end);
        fsx_fd_cleanup(&end->fd);
        *end = (struct log_end){ .run = log->run, .attempt = log->attempt, .fd = -1 };
        end->size = logs_size(log);
        if (end->size > LOG_HEAD_BYTES) {
            end->cut = log_cut_find(log);
        }
    }
    end->used = ++logs->tick;
    return end;
}

static void write_head(const struct log_ref *log, struct log_end *end, struct str bytes)
{
    struct stmt *stmt = stmt_of(log->db, SQL_LOG_HEAD_INSERT, log->run);
    bind_i64(stmt, log->attempt);
    bind_u64(stmt, end->size);
    bind_blob(stmt, bytes.ptr, bytes.len);
    stmt_do(stmt);
    end->size += bytes.len;
}

static void write_file(const struct log_ref *log, struct log_end *end, struct str bytes)
{
    if (end->fd < 0 && db_ok(log->db)) {
        open_file(log, end);
    }
    while (bytes.len > 0 && db_ok(log->db)) {
        ssize_t n =
            pwrite(end->fd, bytes.ptr, bytes.len, (off_t)(end->size - LOG_HEAD_BYTES));
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            db_note(log->db, err_set_errno(&log->db->failure, n == 0 ? EIO : errno,
                                           "cannot write the log of attempt %u",
                                           (unsigned)log->attempt));
            return;
        }
        end->unsynced = true;
        end->size += (uint64_t)n;
        bytes = str_sub(bytes, (size_t)n, bytes.len);
    }
}

void logs_write(struct logs *logs,
                const struct run_id *run_id,
                const struct record *record)
{
    const struct rec_log *piece = &record->as.log;
    struct log_ref log = { .db = logs->db,
                           .dir = logs->dir,
                           .run_id = run_id,
                           .run = record->run_key,
                           .attempt = record->key.attempt };
    struct log_end *end = find_end(logs, &log);
    uint64_t to = piece->offset + piece->len;
    if (piece->offset > end->size || to <= end->size
        || (logs->no_holes && to > logs->limit)) {
        return;
    }
    struct str bytes = str_from_n((const char *)piece->data, piece->len);
    bytes = str_sub(bytes, (size_t)(end->size - piece->offset), bytes.len);
    if (end->size < LOG_HEAD_BYTES) {
        struct str head = str_sub(bytes, 0, (size_t)(LOG_HEAD_BYTES - end->size));
        write_head(&log, end, head);
        bytes = str_sub(bytes, head.len, bytes.len);
    }
    if (bytes.len > 0) {
        bool is_new = end->size == LOG_HEAD_BYTES;
        write_file(&log, end, bytes);
        if (is_new && logs->sync) {
            sync_names(&log);
        }
    }
    log_cut_make(logs, &log, end);
}

/* ---- reading ---- */

/* Where a reader wants its bytes. */
struct room {
    uint8_t *bytes;
    size_t len;
    size_t got;
};

/* Copies the part of a piece of the head that is wanted next. */
static void
copy_piece(struct str piece, uint64_t at, uint64_t offset, struct room *room)
{
    uint64_t from = offset + room->got;
    if (at + piece.len <= from) {
        return;
    }
    struct str wanted =
        str_sub(piece, from > at ? (size_t)(from - at) : 0, room->len - room->got);
    memcpy(room->bytes + room->got, wanted.ptr, wanted.len);
    room->got += wanted.len;
}

static void read_head(const struct log_ref *log, uint64_t offset, struct room *room)
{
    struct stmt *row = stmt_of(log->db, SQL_LOG_HEAD_READ, log->run);
    bind_i64(row, log->attempt);
    while (room->got < room->len && stmt_next(row)) {
        size_t len = 0;
        const void *bytes = col_blob(row, 1, &len);
        copy_piece(str_from_n(bytes, len), col_u64(row, 0), offset, room);
    }
    stmt_end(row);
}

static void read_file(const struct log_ref *log, uint64_t offset, struct room *room)
{
    struct err *err = &log->db->failure;
    AUTO_FREE char *path = log_file_path(log);
    AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0 && errno != ENOENT) {
        DB_TRY(log->db, err_set_errno(err, errno, "cannot open '%s'", path));
    }
    while (fd >= 0 && room->got < room->len) {
        ssize_t n = pread(fd, room->bytes + room->got, room->len - room->got,
                          (off_t)(offset + room->got - LOG_HEAD_BYTES));
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n < 0) {
            DB_TRY(log->db, err_set_errno(err, errno, "cannot read '%s'", path));
        }
        if (n <= 0) {
            return;
        }
        room->got += (size_t)n;
    }
}

size_t logs_read(const struct log_ref *log,
                 uint64_t offset,
                 uint8_t *bytes, /* NOLINT(readability-non-const-parameter) */
                 size_t len)
{
    struct room room = { .bytes = bytes, .len = len };
    if (offset < LOG_HEAD_BYTES) {
        read_head(log, offset, &room);
    }
    if (offset + room.got >= LOG_HEAD_BYTES) {
        read_file(log, offset, &room);
    }
    return room.got;
}
