/* SPDX-License-Identifier: Apache-2.0 */
/* journal.h – the journal and lease of a shared home. */
#ifndef STORE_JOURNAL_JOURNAL_H
#define STORE_JOURNAL_JOURNAL_H

#include "base/base.h"

/* ---- directory.c: listing directories, and reading the numbers in the names of their
 * entries. */

/* Calls fn for each entry except those whose name starts with a dot. */
typedef void (*directory_entry_fn)(void *ctx, const char *dir, const char *name);
enum err_code
directory_each(const char *path, directory_entry_fn fn, void *ctx, struct err *err);

/* Reads a name such as "holder-3-17" or "holder-3-17.tmp": the prefix, then exactly
 * `count` numbers, each after a dash. False if the name has another form. */
bool directory_name_numbers(const char *name,
                            const char *prefix,
                            uint64_t *numbers_out,
                            size_t count);

/* ---- position: a place in the journal of a shared home. */

/* Only the holder of `epoch` creates segments with it, so ids are never reused. */
struct segment_id {
    uint64_t epoch;
    uint64_t number;
};

/* The database after all earlier segments and the first `bytes` of this one. */
struct journal_position {
    struct segment_id segment;
    uint64_t bytes;
};

static inline bool segment_is_before(struct segment_id a, struct segment_id b)
{
    return a.epoch != b.epoch ? a.epoch < b.epoch : a.number < b.number;
}

static inline bool journal_position_eq(struct journal_position a,
                                       struct journal_position b)
{
    return a.segment.epoch == b.segment.epoch && a.segment.number == b.segment.number
           && a.bytes == b.bytes;
}

/* ---- lease.c: the right to write a shared home, and the commit point of its journal.
 *
 * JOURNAL/lease/ contains one empty file. Its name is the whole state: the holder, the
 * time of the last renewal, and the end of the committed journal. Every change is a
 * rename of that file. The file server executes renames one at a time and fails those
 * whose source name is gone, so a rename is a compare-and-swap:
 *
 * - A holder commits by renaming. Once another process has taken over, the rename
 * fails, however long the holder was frozen and whatever its machine has cached.
 * - A takeover is a rename too, so the new holder knows exactly how much of the journal
 *   was committed. Bytes that the old holder appends later are never read.
 *
 * Clocks and caches only decide when a takeover is attempted, never whether it is safe.
 * docs/internals/journal.md has the reasons for each file system. */

struct lease_state {
    uint64_t epoch;       /* number of takeovers so far */
    uint64_t token;       /* random; tells contenders for one epoch apart */
    uint64_t serial;      /* renames within the epoch */
    uint64_t renewed_ms;  /* by the holder's wall clock */
    uint64_t duration_ms; /* 0: the lease was released */
    struct journal_position end;
};

/* Creates the released lease of an empty journal, in a directory not yet published. */
enum err_code lease_create(const char *journal, struct err *err);
enum err_code lease_read(const char *journal, struct lease_state *out, struct err *err);
/* Held and renewed recently, as far as this machine's clock tells. */
bool lease_is_current(const struct lease_state *state);

/* Watches a held lease. ERR_OK: it expired without a renewal. ERR_AGAIN: it changed,
 * and *state is its new state. */
enum err_code
lease_await_expiry(const char *journal, struct lease_state *state, struct err *err);

struct lease;

/* Takes the lease for epoch `seen->epoch + 1` and renews it from a thread until
 * lease_release. ERR_AGAIN: its state is not `seen` any more. */
enum err_code lease_take(const char *journal,
                         const struct lease_state *seen,
                         uint64_t token,
                         uint64_t duration_ms,
                         struct lease **out,
                         struct err *err);

/* Makes `end` the end of the journal, durably; the bytes before it must be synced.
 * ERR_FULL: nothing changed, try again. Any other error is permanent. */
enum err_code
lease_commit(struct lease *lease, struct journal_position end, struct err *err);

/* The permanent error, if a commit or a renewal met one. No I/O; any thread. */
enum err_code lease_check(struct lease *lease, struct err *err);

/* Lets the next process take over without waiting, and frees it. NULL is allowed. */
void lease_release(struct lease *lease);

/* ---- holder.c: the process that holds the lease of a shared home.
 *
 *   JOURNAL/holder-EPOCH-TOKEN/process   JSON: host, process, local work directory
 *   JOURNAL/holder-EPOCH-TOKEN/trash/    see home_remove_file
 *
 * A coordinator adds its address and keys. The next holder removes the directory. */

/* JOURNAL, in the home. */
#define HOME_JOURNAL "journal"

enum holder_state {
    HOLDER_NONE,    /* the lease was released, or its process is known to be dead */
    HOLDER_EXPIRED, /* dead or frozen, unless the clocks differ */
    HOLDER_CURRENT
};

struct holder {
    enum holder_state state;
    struct lease_state lease;
    /* Owned; NULL with HOLDER_NONE. */
    char *dir;
    char *name;     /* "process 812 on node7", for messages */
    char *work_dir; /* NULL unless it runs on this machine */
    bool is_this_process;
};

/* Describes the holder of that state of the lease; holder_fini. */
void holder_read(const char *journal,
                 const struct lease_state *lease,
                 struct holder *out);
void holder_fini(struct holder *holder);
#define AUTO_HOLDER CLEANUP(holder_fini)

/* Owned. */
char *holder_dir(const char *journal, uint64_t epoch, uint64_t token) MUST_USE;
/* Describes this process in `dir`, before it tries to take the lease. */
enum err_code holder_write(const char *dir, const char *work_dir, struct err *err);
/* After a takeover from `previous`: removes the directories of all earlier holders,
 * which keeps them from deleting files. */
enum err_code holder_remove_earlier(const char *journal,
                                    const struct lease_state *previous,
                                    struct err *err);

/* ---- local_copy.c: where this machine keeps databases of shared homes.
 *
 *   TMP/winnow-UID/work-TOKEN/      of one process, locked while it lives: store.db
 *   TMP/winnow-UID/replica-HOME-…   read-only database at one position of a journal
 *
 * TMP is the first of $TMPDIR, /tmp, /var/tmp and /dev/shm that is on a local file
 * system and writable. Everything here can be rebuilt from the journal. */

struct work_dir {
    char *path; /* owned; NULL: none */
    uint64_t token;
    int lock_fd;
};

enum err_code work_dir_create(struct work_dir *out, struct err *err);
/* Unlocks and removes it. A zeroed one is allowed. */
void work_dir_destroy(struct work_dir *dir);
/* Keeps cleaners of temporary files away. An error if one has removed the database. */
enum err_code work_dir_touch(const struct work_dir *dir, struct err *err);
/* Removes the directories that killed processes left beside this one. */
void work_dir_remove_abandoned(const struct work_dir *dir);

/* The path (owned) of the database at the end that `state` names. It is restored unless
 * an earlier call did so. ERR_AGAIN: the journal has moved on; read the lease again. */
enum err_code replica_get(const char *journal,
                          const struct lease_state *state,
                          char **path_out,
                          struct err *err);

/* ---- page_file.c: the format of journal segments and snapshots: changes to the pages
 * of a SQLite database. Numbers are big-endian.
 *
 *   file    header, then blocks
 *   header  "winnowj1", the position that the file continues (3 × u64), CRC-32 (u32)
 *   block   payload length (u32), pages in the database (u32), CRC-32 of these two and
 *           the payload (u32), payload
 *   payload for each page: number (u32), 1 if the page starts as zeros (u8), then
 *           runs of offset (u16), length (u16) and new bytes; length 0 ends them
 *
 * A snapshot ends with an empty block. The lease says where a segment ends.
 * A commit changes a few dozen bytes in most of the pages that it touches, so pages
 * that were written recently are stored as differences. */

#define DB_PAGE_BYTES 4096u

struct page_writer;

/* Creates the file exclusively. It is only ever appended to. After an error of any
 * function the writer can only be closed. */
enum err_code page_writer_create(const char *path,
                                 struct journal_position previous,
                                 struct page_writer **out,
                                 struct err *err);
/* Adds the new content of a page; numbers start at 1. db_pages is the size that the
 * database has after the transaction. */
enum err_code page_writer_add(struct page_writer *writer,
                              uint32_t number,
                              const uint8_t page[DB_PAGE_BYTES],
                              uint32_t db_pages,
                              struct err *err);
/* Writes and syncs all added pages; *bytes_out is the file's length. */
enum err_code
page_writer_sync(struct page_writer *writer, uint64_t *bytes_out, struct err *err);
/* NULL is allowed. */
void page_writer_close(struct page_writer *writer);

/* Reads the header. ERR_NOTFOUND, ERR_CORRUPT. */
enum err_code
page_file_previous(const char *path, struct journal_position *out, struct err *err);

/* For `bytes` of a snapshot. */
#define PAGE_FILE_WHOLE UINT64_MAX

/* Applies the first `bytes` of the file to the database file db_fd. ERR_CORRUPT if the
 * file is shorter or a checksum differs. */
enum err_code
page_file_apply(const char *path, uint64_t bytes, int db_fd, struct err *err);

/* Writes all pages of the database file db_fd as a new, synced file. */
enum err_code page_file_snapshot(int db_fd, const char *path, struct err *err);

/* ---- segments.c: the files that hold the database of a shared home.
 *
 *   JOURNAL/segment-EPOCH-N    transactions; its header names the position it continues
 *   JOURNAL/snapshot-EPOCH-N   the whole database as it was before that segment
 *
 * The database at a position is the newest snapshot on the chain of segments that leads
 * there, plus the segments after that snapshot. Files are never modified, only appended
 * to or deleted, and only deleted once a later snapshot has replaced them. */

/* Owned. */
char *segment_path(const char *journal, struct segment_id id) MUST_USE;
char *snapshot_path(const char *journal, struct segment_id id) MUST_USE;

/* How much a restore had to read. */
struct segments_size {
    uint64_t snapshot_bytes; /* of the database that the snapshot holds */
    uint64_t segment_bytes;
    uint64_t segments;
};

/* Writes the database at `end` to the local file db_path. Retries for some seconds
 * while files seem missing or short, because this machine's view of them may be stale;
 * then ERR_CORRUPT. With `follow`, gives up with ERR_AGAIN as soon as the lease names
 * another end, because its holder may have deleted the files. */
enum err_code segments_restore(const char *journal,
                               struct journal_position end,
                               bool follow,
                               const char *db_path,
                               struct segments_size *size_out,
                               struct err *err);

/* Publishes the snapshot for segment `id`, which must be committed, and deletes the
 * files that it replaces. It is built from the journal, so it does not hold up the
 * writer. scratch_path is a local file, removed afterwards. */
enum err_code segments_compact(const char *journal,
                               struct segment_id id,
                               const char *scratch_path,
                               struct err *err);

/* ---- shared_store.c: what the writer of a shared home has in place of a lock and a
 * database file: the lease, a local working copy, and a VFS that journals its commits.
 */

/* A duration; for tests, and for file servers that pause for longer than the default.
 */
#define HOME_LEASE_ENV "WINNOW_HOME_LEASE"

struct shared_store {
    char *journal;
    char *holder_dir;
    struct work_dir work;
    char *db_path; /* of the working copy */
    struct lease *lease;
    struct journal_writer *writer;
    struct wal_capture *capture;
};

/* The duration of leases in that home. */
enum err_code
shared_store_lease_ms(const char *home, uint64_t *ms_out, struct err *err);

/* Takes the lease and restores the working copy. If the holder has stopped renewing the
 * lease, waits for it to expire. ERR_LOCKED: the holder is alive. */
enum err_code
shared_store_open(const char *home, struct shared_store **out, struct err *err);
/* After the connection to the working copy is closed. NULL is allowed. */
void shared_store_close(struct shared_store *shared);

/* ---- wal_capture.c: a SQLite VFS that makes the journal the durable part of a commit.
 *
 * With synchronous=FULL, SQLite writes a transaction's pages to its write-ahead log
 * (WAL), syncs the WAL, and only then lets readers see the transaction. This VFS
 * replaces that sync by a commit of the same pages to the journal. So every write is
 * covered, whichever SQL made it, and a transaction that the journal refuses is rolled
 * back unseen. */

struct journal_writer;
struct wal_capture;

/* Registers the VFS, for one connection to a database that has no WAL yet. */
struct wal_capture *wal_capture_create(struct journal_writer *writer) MUST_USE;
/* After that connection is closed. NULL is allowed. */
void wal_capture_destroy(struct wal_capture *capture);
/* For sqlite3_open_v2; borrowed. */
const char *wal_capture_vfs(const struct wal_capture *capture);

/* Gives the final result of a transaction for which SQLite returned `code` and reported
 * `wal_frames` in its WAL (-1: it reported none). A failure of the journal replaces
 * SQLite's vaguer message, and it is an error if the journal and the local database
 * disagree about what happened. */
enum err_code wal_capture_conclude(struct wal_capture *capture,
                                   enum err_code code,
                                   int wal_frames,
                                   struct err *err);

/* ---- writer.c: appends transactions to the journal under a lease, and has the journal
 * compacted in the background when it has grown. One thread uses a writer. */

struct journal_writer_config {
    const char *journal;         /* directory; copied */
    const char *scratch_path;    /* local file for compactions; copied */
    struct lease *lease;         /* borrowed until journal_writer_destroy */
    uint64_t epoch;              /* of the lease */
    struct journal_position end; /* when the lease was taken */
    struct segments_size size;   /* of the journal up to there */
};

struct journal_writer *
journal_writer_create(const struct journal_writer_config *config) MUST_USE;
/* Waits for a compaction that is running. NULL is allowed. */
void journal_writer_destroy(struct journal_writer *writer);

/* A transaction is its pages, as for page_writer_add, then a commit. After an error of
 * either function the transaction is dropped; after ERR_FULL it may be written again.
 */
enum err_code journal_writer_add(struct journal_writer *writer,
                                 uint32_t number,
                                 const uint8_t page[DB_PAGE_BYTES],
                                 uint32_t db_pages,
                                 struct err *err);
/* Without pages it only confirms that the lease is still ours. */
enum err_code journal_writer_commit(struct journal_writer *writer, struct err *err);
/* Drops the pages that were added since the last commit. */
void journal_writer_abort(struct journal_writer *writer);

/* Between transactions: the next commit starts one. */
void journal_writer_request_compaction(struct journal_writer *writer);
void journal_writer_await_compaction(struct journal_writer *writer);
/* The error of the last compaction, once. The journal is complete without it. */
enum err_code journal_writer_compaction_error(struct journal_writer *writer,
                                              struct err *err);

/* ---- free_pages.c: the unused pages of a database file, whose content SQLite never
 * reads. */

/* For a file of `pages` pages with an empty WAL. Returns a flag for each page number,
 * starting at 1; owned. None is set if the list is damaged. */
bool *free_pages_read(int db_fd, uint32_t pages) MUST_USE;

#endif
