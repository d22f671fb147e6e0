/* SPDX-License-Identifier: Apache-2.0 */
/* segments.c – restores a database from its journal, and compacts the journal. Needs no
 * lease: it only reads committed bytes, and a snapshot is right whoever wrote it. */
#include "store/journal/journal.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/sys/network_fs.h"

#define RESTORE_TRIES    5
#define RESTORE_RETRY_MS 500

char *segment_path(const char *journal, struct segment_id id)
{
    return mem_printf("%s/segment-%" PRIu64 "-%" PRIu64, journal, id.epoch, id.number);
}

char *snapshot_path(const char *journal, struct segment_id id)
{
    return mem_printf("%s/snapshot-%" PRIu64 "-%" PRIu64, journal, id.epoch, id.number);
}

/* ---- restoring ---- */

struct chain {
    VEC(struct journal_position) ends; /* newest first; the last one has a snapshot */
};

static enum err_code find_chain(const char *journal,
                                struct journal_position end,
                                struct chain *chain,
                                struct err *err)
{
    for (;;) {
        AUTO_FREE char *snapshot = snapshot_path(journal, end.segment);
        AUTO_FREE char *segment = segment_path(journal, end.segment);
        struct segment_id id = end.segment;
        vec_push(&chain->ends, end);
        if (fsx_exists(snapshot)) {
            return ERR_OK;
        }
        enum err_code code = page_file_previous(segment, &end, err);
        if (code == ERR_NOTFOUND) {
            return err_set(err, ERR_CORRUPT, "'%s' is missing",
                           id.epoch == 0 ? snapshot : segment);
        }
        if (code != ERR_OK) {
            return code;
        }
        if (!segment_is_before(end.segment, id)) {
            return err_set(err, ERR_CORRUPT, "'%s' belongs to another home", segment);
        }
    }
}

static enum err_code apply_chain(const char *journal,
                                 const struct chain *chain,
                                 int db_fd,
                                 struct segments_size *size,
                                 struct err *err)
{
    struct stat status;
    size_t count = chain->ends.len;
    AUTO_FREE char *snapshot =
        snapshot_path(journal, chain->ends.ptr[count - 1].segment);
    enum err_code code = page_file_apply(snapshot, PAGE_FILE_WHOLE, db_fd, err);
    *size = (struct segments_size){
        .snapshot_bytes = fstat(db_fd, &status) == 0 ? (uint64_t)status.st_size : 0,
        .segments = count,
    };
    while (code == ERR_OK && count-- > 0) {
        struct journal_position end = chain->ends.ptr[count];
        AUTO_FREE char *segment = segment_path(journal, end.segment);
        code = end.bytes > 0 ? page_file_apply(segment, end.bytes, db_fd, err) : ERR_OK;
        size->segment_bytes += end.bytes;
    }
    return code;
}

static enum err_code restore_once(const char *journal,
                                  struct journal_position end,
                                  const char *db_path,
                                  struct segments_size *size_out,
                                  struct err *err)
{
    struct chain chain = { .ends = {} };
    AUTO_FD int fd = open(db_path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0) {
        return err_set_errno(err, errno, "cannot create '%s'", db_path);
    }
    network_fs_refresh(journal);
    enum err_code code = find_chain(journal, end, &chain, err);
    code = code == ERR_OK ? apply_chain(journal, &chain, fd, size_out, err) : code;
    vec_fini(&chain.ends);
    return code;
}

static bool has_moved(const char *journal, struct journal_position end)
{
    struct lease_state state;
    return lease_read(journal, &state, NULL) == ERR_OK
           && !journal_position_eq(state.end, end);
}

enum err_code segments_restore(const char *journal,
                               struct journal_position end,
                               bool follow,
                               const char *db_path,
                               struct segments_size *size_out,
                               struct err *err)
{
    struct err why = {};
    for (unsigned tries = 1;; tries++) {
        enum err_code code = restore_once(journal, end, db_path, size_out, &why);
        if (code == ERR_OK) {
            return ERR_OK;
        }
        /* ERR_IO includes ESTALE, for a file that another machine deleted. */
        if (code != ERR_CORRUPT && code != ERR_NOTFOUND && code != ERR_IO) {
            return err_set(err, code, "%s", why.msg);
        }
        if (follow && has_moved(journal, end)) {
            return err_set(err, ERR_AGAIN, "%s", why.msg);
        }
        if (tries == RESTORE_TRIES) {
            return err_set(err, code == ERR_IO ? ERR_IO : ERR_CORRUPT,
                           "cannot read the store: %s", why.msg);
        }
        clock_sleep_ms(RESTORE_RETRY_MS);
    }
}

/* ---- compacting ---- */

/* Also removes unfinished snapshots and segments that were never committed. */
static void remove_if_replaced(void *ctx, const char *dir, const char *name)
{
    const struct segment_id *first_needed = ctx;
    uint64_t n[2];
    if ((directory_name_numbers(name, "segment", n, 2)
         || directory_name_numbers(name, "snapshot", n, 2))
        && segment_is_before((struct segment_id){ n[0], n[1] }, *first_needed)) {
        AUTO_FREE char *path = fsx_path_join(dir, name);
        unlink(path);
    }
}

static enum err_code
publish_snapshot(const char *db_path, const char *path, struct err *err)
{
    AUTO_FREE char *part = mem_printf("%s.part", path);
    AUTO_FD int fd = open(db_path, O_RDONLY | O_CLOEXEC);
    enum err_code code = fd >= 0
                             ? page_file_snapshot(fd, part, err)
                             : err_set_errno(err, errno, "cannot open '%s'", db_path);
    if (code == ERR_OK && rename(part, path) != 0) {
        code = err_set_errno(err, errno, "cannot rename '%s'", part);
    }
    if (code != ERR_OK) {
        unlink(part);
        return code;
    }
    return fsx_sync_parent(path, err);
}

enum err_code segments_compact(const char *journal,
                               struct segment_id id,
                               const char *scratch_path,
                               struct err *err)
{
    AUTO_FREE char *segment = segment_path(journal, id);
    AUTO_FREE char *snapshot = snapshot_path(journal, id);
    struct journal_position before;
    struct segments_size size;
    enum err_code code = page_file_previous(segment, &before, err);
    if (code == ERR_OK) {
        code = segments_restore(journal, before, false, scratch_path, &size, err);
    }
    code = code == ERR_OK ? publish_snapshot(scratch_path, snapshot, err) : code;
    unlink(scratch_path);
    return code == ERR_OK ? directory_each(journal, remove_if_replaced, &id, err)
                          : code;
}
