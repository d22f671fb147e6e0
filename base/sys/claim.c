/* SPDX-License-Identifier: Apache-2.0 */
/* claim.c – creates, checks and removes claim files. Their content is "MACHINE PID
 * START_TIME", where MACHINE is the kernel's boot id and the pid namespace. */
#include "base/sys/claim.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/base.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/sys/process.h"

#define TEXT_BYTES_MAX ((size_t)256)

/* Owned; empty if /proc does not say. */
static char *machine_name(void)
{
    AUTO_STRBUF struct strbuf boot = STRBUF_INIT(TEXT_BYTES_MAX);
    struct stat pids;
    if (fsx_read_file("/proc/sys/kernel/random/boot_id", &boot, NULL) != ERR_OK
        || stat("/proc/self/ns/pid", &pids) != 0) {
        return mem_strdup("");
    }
    struct str id = str_trim(strbuf_str(&boot));
    return mem_printf("%.*s/%" PRIu64, STR_ARG(id), (uint64_t)pids.st_ino);
}

/* The content of a claim held by that local process. Owned. */
static char *text_of(pid_t pid)
{
    AUTO_FREE char *machine = machine_name();
    uint64_t ticks = 0;
    IGNORE_ERR(!process_start_time(pid, &ticks), "then no claim of it matches");
    return mem_printf("%s %d %" PRIu64 "\n", machine, (int)pid, ticks);
}

enum state {
    NOT_STALE,
    EXITED_HERE,
    EXPIRED_ELSEWHERE
};

static enum state judge(struct str text, const struct stat *status, int64_t stale_ms)
{
    AUTO_FREE char *machine = machine_name();
    struct str rest = text;
    struct str where;
    struct str number;
    int64_t pid = 0;
    if (str_split_next(&rest, ' ', &where) && where.len > 0 && str_eq_c(where, machine)
        && str_split_next(&rest, ' ', &number) && num_parse_i64(number, &pid) == ERR_OK
        && pid > 0 && pid <= INT32_MAX) {
        AUTO_FREE char *live = text_of((pid_t)pid);
        return str_eq_c(text, live) ? NOT_STALE : EXITED_HERE;
    }
    int64_t age_ms = clock_wall().ms - (int64_t)status->st_mtim.tv_sec * MS_PER_S;
    return age_ms < stale_ms ? NOT_STALE : EXPIRED_ELSEWHERE;
}

/* Reads from an open file, for which NFS and sshfs revalidate what they have cached. */
static bool read_claim(const char *path, struct strbuf *text, struct stat *status)
{
    AUTO_FD int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    return fd >= 0 && fstat(fd, status) == 0
           && fsx_read_fd(fd, path, text, NULL) == ERR_OK;
}

static enum err_code create(const char *path, struct err *err)
{
    AUTO_FREE char *text = text_of(getpid());
    AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        int why = errno; /* sshfs has no EEXIST */
        return why == EEXIST || why == EPERM
                   ? err_set(err, ERR_LOCKED, "'%s' is held by another process", path)
                   : err_set_errno(err, why, "cannot create '%s'", path);
    }
    enum err_code code = fsx_write_all(fd, text, strlen(text), err);
    if (code != ERR_OK) {
        unlink(path);
    }
    return code;
}

static enum state state_of(const char *path, int64_t stale_ms)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
    struct stat status;
    return read_claim(path, &text, &status)
               ? judge(strbuf_str(&text), &status, stale_ms)
               : NOT_STALE;
}

/* Of several who find it stale only one may remove it, or the second would remove the
 * new claim of the first. That right is a claim too, held for a moment. */
static void remove_stale(const char *path, const char *lock, int64_t stale_ms)
{
    AUTO_FREE char *guard = mem_printf("%s.takeover", path);
    if (state_of(guard, CLAIM_STALE_MS) != NOT_STALE) {
        unlink(guard);
    }
    if (create(guard, NULL) == ERR_OK) {
        if (state_of(path, stale_ms) != NOT_STALE
            && (lock == NULL || unlink(lock) == 0)) {
            unlink(path);
        }
        unlink(guard);
    }
}

enum err_code claim_take(const char *path, struct err *err)
{
    if (state_of(path, CLAIM_STALE_MS) != NOT_STALE) {
        remove_stale(path, NULL, CLAIM_STALE_MS);
    }
    return create(path, err);
}

void claim_break_lock(const char *path, const char *lock, int64_t stale_ms)
{
    if (state_of(path, stale_ms) == EXPIRED_ELSEWHERE) {
        remove_stale(path, lock, stale_ms);
    }
}

static bool is_ours(const char *path)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(TEXT_BYTES_MAX);
    struct stat status;
    if (!read_claim(path, &text, &status)) {
        return false;
    }
    AUTO_FREE char *ours = text_of(getpid());
    return str_eq_c(strbuf_str(&text), ours);
}

void claim_refresh(const char *path)
{
    if (is_ours(path)) {
        utimensat(AT_FDCWD, path, NULL, 0);
    }
}

void claim_release(const char *path)
{
    if (is_ours(path)) {
        unlink(path);
    }
}
