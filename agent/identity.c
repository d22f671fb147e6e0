/* SPDX-License-Identifier: Apache-2.0 */
/* identity.c – agent id, boot counter and lock of a work-dir.
 *
 * Owns: the files `identity` ("<id> <boot>"), `place` (the folder's inode, which a copy
 * does not have), `home`, `lock` and, where flock cannot be relied on, `owner`.
 * Knows: nothing of what else lies in the work-dir but its folders.
 * Does not know: sessions. */
#include "agent/identity.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "agent/helper/stale_copies.h"
#include "agent/process/predecessor.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/num.h"
#include "base/str.h"
#include "base/strbuf.h"
#include "base/sys/claim.h"
#include "base/sys/clock.h"
#include "base/sys/dir.h"
#include "base/sys/fsx.h"
#include "base/sys/log.h"
#include "base/sys/network_fs.h"
#include "base/sys/shared_fs.h"

/* Agents that start in one folder; far more than a machine or a job array has. */
#define PLACES_MAX 10000u
/* "-" and the random digits of an id. */
#define ID_TAIL_BYTES 9u
/* An agent that comes back while the disk is full waits for space, as its trials do;
 * but not for ever, because nobody can stop it yet. */
#define FULL_WAIT_S 60

static bool id_char(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9')
           || c == '.' || c == '_' || c == '-';
}

/* True for 1 to 128 bytes of [A-Za-z0-9._-], not beginning with '.'. */
static int agent_id_is_valid(const char *agent_id)
{
    size_t len = strlen(agent_id);
    if (len == 0 || len > NAME_BYTES_MAX || agent_id[0] == '.') {
        return 0;
    }
    for (size_t i = 0; i < len; i++) {
        if (!id_char(agent_id[i])) {
            return 0;
        }
    }
    return 1;
}

/* "<name>-<8 digits>": readable, and unique without asking anybody. */
static char *id_make(const char *name, size_t len)
{
    uint8_t random[4];
    clock_entropy(random, sizeof random);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(NAME_BYTES_MAX);
    for (size_t i = 0; i < len; i++) {
        char c = name[i];
        if (!id_char(c)) {
            c = '-';
        }
        strbuf_addc(&text, c);
    }
    strbuf_addf(&text, "%s%02x%02x%02x%02x", text.len > 0 ? "-" : "agent-", random[0],
                random[1], random[2], random[3]);
    return strbuf_take(&text);
}

static char *id_of_host(const char *host)
{
    size_t len = strcspn(host, ".");
    return id_make(host, MIN_OF(len, 60));
}

/* A key whose name leaves no room for digits serves one agent. */
static char *id_of_key(const char *key_name)
{
    size_t len = strlen(key_name);
    return len + ID_TAIL_BYTES <= NAME_BYTES_MAX ? id_make(key_name, len)
                                                 : mem_strdup(key_name);
}

static bool id_fits_key(const char *agent_id, const char *key_name)
{
    size_t len = strlen(key_name);
    size_t rest = strncmp(agent_id, key_name, len) == 0 ? strlen(agent_id + len) : 1;
    return rest == 0 || (rest == ID_TAIL_BYTES && agent_id[len] == '-');
}

/* What the last start left: id and boot. Absent is fine. */
static enum err_code
identity_read(const char *path, struct identity *identity, struct err *err)
{
    AUTO_STRBUF struct strbuf buf = STRBUF_INIT(4096);
    if (!fsx_exists(path)) {
        return ERR_OK;
    }
    enum err_code code = fsx_read_file(path, &buf, err);
    if (code != ERR_OK) {
        return code;
    }
    struct str rest = str_trim(strbuf_str(&buf));
    struct str id;
    uint64_t boot = 0;
    if (!str_split_next(&rest, ' ', &id) || num_parse_u64(rest, &boot) != ERR_OK) {
        return err_set(err, ERR_INVALID, "'%s' is corrupt: expected 'ID BOOT'", path);
    }
    identity->agent_id = mem_strndup(id.ptr, id.len);
    identity->boot = boot;
    return ERR_OK;
}

/* FUSE and SMB clients may invent inode numbers, different for each mount. */
static bool has_stable_inodes(const char *path)
{
    static const char *const unstable[] = { "FUSE", "SMB", "SMB2", "CIFS", "9p" };
    const char *type = network_fs_of(path);
    for (size_t i = 0; type != NULL && i < ARRAY_LEN(unstable); i++) {
        if (strcmp(type, unstable[i]) == 0) {
            return false;
        }
    }
    return true;
}

/* The folder is a copy of one that an agent uses or used. Renamed and mounted elsewhere
 * it still has its inode. */
static bool is_copied(const char *work_dir, const char *place, char now[NUM_TEXT_SIZE])
{
    struct stat status;
    AUTO_STRBUF struct strbuf kept = STRBUF_INIT(4096);
    bool known = stat(work_dir, &status) == 0;
    num_format_i64(known ? (int64_t)status.st_ino : 0, now);
    return known && fsx_exists(place) && fsx_read_file(place, &kept, NULL) == ERR_OK
           && !str_eq_c(str_trim(strbuf_str(&kept)), now);
}

/* What the original has to report is no affair of its copy. */
static void identity_forget(const char *work_dir, struct identity *identity)
{
    static const char *const names[] = { "spool", "logs", "depot", "home" };
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        AUTO_FREE char *path = fsx_path_join(work_dir, names[i]);
        IGNORE_ERR(fsx_remove_tree(path, NULL), "then it is sent twice, and kept once");
    }
    mem_free(mem_take(&identity->agent_id));
    identity->boot = 0;
}

enum err_code identity_set_id(const char *work_dir,
                              const char *agent_id,
                              uint64_t boot,
                              struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(work_dir, "identity");
    AUTO_FREE char *text = mem_printf("%s %llu\n", agent_id, (unsigned long long)boot);
    return fsx_write_atomic(path, text, strlen(text), 0600, err);
}

static enum err_code identity_renew(const char *work_dir,
                                    const char *key_name,
                                    const char *host,
                                    bool in_home,
                                    struct identity *identity,
                                    struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(work_dir, "identity");
    AUTO_FREE char *place = fsx_path_join(work_dir, "place");
    char inode[NUM_TEXT_SIZE];
    enum err_code code = identity_read(path, identity, err);
    if (code != ERR_OK) {
        return code;
    }
    if (is_copied(work_dir, place, inode) && !in_home && has_stable_inodes(work_dir)) {
        identity_forget(work_dir, identity);
    }
    if (key_name != NULL && identity->agent_id != NULL
        && !id_fits_key(identity->agent_id, key_name)) {
        mem_free(mem_take(&identity->agent_id));
    }
    if (identity->agent_id == NULL) {
        identity->agent_id = key_name != NULL ? id_of_key(key_name) : id_of_host(host);
    }
    if (!agent_id_is_valid(identity->agent_id)) {
        return err_set(
            err, ERR_INVALID,
            "'%s' is not a valid agent id: expected letters, digits, '.', '_', '-'",
            identity->agent_id);
    }
    identity->boot++;
    code = identity_set_id(work_dir, identity->agent_id, identity->boot, err);
    return code == ERR_OK ? fsx_write_atomic(place, inode, strlen(inode), 0600, err)
                          : code;
}

static void home_read(const char *work_dir, struct identity *identity)
{
    AUTO_FREE char *path = fsx_path_join(work_dir, "home");
    AUTO_STRBUF struct strbuf buf = STRBUF_INIT(4096);
    if (fsx_exists(path) && fsx_read_file(path, &buf, NULL) == ERR_OK) {
        struct str text = str_trim(strbuf_str(&buf));
        identity->home_id = mem_strndup(text.ptr, text.len);
    }
}

static enum err_code folders_make(const char *work_dir, struct err *err)
{
    static const char *const names[] = { "attempts", "logs", "bin" };
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        AUTO_FREE char *path = fsx_path_join(work_dir, names[i]);
        enum err_code code = fsx_mkdirs(path, 0700, err);
        if (code != ERR_OK) {
            return code;
        }
    }
    return ERR_OK;
}

static enum err_code
lock_dir(const char *dir, bool in_home, int *lock_fd_out, struct err *err)
{
    AUTO_FREE char *lock = fsx_path_join(dir, "lock");
    AUTO_FREE char *owner = fsx_path_join(dir, "owner");
    AUTO_FD int fd = -1;
    enum err_code code = fsx_mkdirs(dir, 0700, err);
    if (code != ERR_OK) {
        return code;
    }
    code = fsx_lock(lock, &fd, NULL, err);
    bool has_locks = code != ERR_UNSUPPORTED;
    if (!has_locks) {
        fd = open(lock, O_RDONLY | O_CLOEXEC);
        code = fd >= 0 ? ERR_OK : err_set_errno(err, errno, "cannot open '%s'", lock);
    }
    if (code == ERR_OK && !in_home && (!has_locks || network_fs_of(dir) != NULL)) {
        code = claim_take(owner, err);
    }
    /* Its last agent is removing it, or has, and this host's cache does not know yet.
     */
    bool retired = code == ERR_NOTFOUND || (code == ERR_OK && !fsx_exists(lock));
    if (code == ERR_LOCKED || retired) {
        return err_set(err, ERR_LOCKED, "work-dir '%s' is used by another agent", dir);
    }
    if (code == ERR_OK) {
        *lock_fd_out = fsx_fd_take(&fd);
    }
    return code;
}

enum err_code
identity_lock_one(const char *dir, bool in_home, int *lock_fd_out, struct err *err)
{
    if (!in_home || network_fs_of(dir) == NULL) {
        return lock_dir(dir, in_home, lock_fd_out, err);
    }
    AUTO_FREE char *lock = fsx_path_join(dir, "lock");
    AUTO_FREE char *owner = fsx_path_join(dir, "owner");
    claim_break_lock(owner, lock, CLAIM_HOME_STALE_MS);
    enum err_code code = lock_dir(dir, true, lock_fd_out, err);
    if (code == ERR_OK) {
        claim_break_lock(owner, NULL, INT64_MIN); /* however recent */
        IGNORE_ERR(claim_take(owner, NULL), "then nobody can break our lock");
    }
    return code;
}

static enum err_code lock_free_dir(
    const char *wanted, bool in_home, char **dir_out, int *lock_fd_out, struct err *err)
{
    size_t len = strlen(wanted);
    while (len > 1 && wanted[len - 1] == '/') {
        len--;
    }
    enum err_code code = ERR_LOCKED;
    for (unsigned i = 1; code == ERR_LOCKED && i <= PLACES_MAX; i++) {
        AUTO_FREE char *dir =
            i == 1 ? mem_strdup(wanted) : mem_printf("%.*s-%u", (int)len, wanted, i);
        code = identity_lock_one(dir, in_home, lock_fd_out, err);
        code = code == ERR_OK ? fsx_real_path(dir, dir_out, err) : code;
    }
    return code;
}

enum err_code
identity_lock(const char *wanted, char **dir_out, int *lock_fd_out, struct err *err)
{
    return lock_free_dir(wanted, false, dir_out, lock_fd_out, err);
}

enum err_code identity_lock_in_home(const char *wanted,
                                    char **dir_out,
                                    int *lock_fd_out,
                                    struct err *err)
{
    return lock_free_dir(wanted, true, dir_out, lock_fd_out, err);
}

void identity_refresh_lock(const char *work_dir)
{
    AUTO_FREE char *owner = fsx_path_join(work_dir, "owner");
    AUTO_FREE char *lock = fsx_path_join(work_dir, "lock");
    struct stat status;
    claim_refresh(owner);
    shared_fs_stat(AT_FDCWD, lock, &status, 0); /* lets the agent see a broken lock */
}

void identity_unlock(const char *work_dir, int lock_fd)
{
    AUTO_FREE char *owner = fsx_path_join(work_dir, "owner");
    claim_release(owner);
    close(lock_fd);
}

bool identity_is_abandoned(const char *work_dir)
{
    AUTO_FREE char *note = fsx_path_join(work_dir, HELPER_NOTE_NAME);
    AUTO_FREE char *owner = fsx_path_join(work_dir, "owner");
    int fd = -1;
    if (predecessor_is_running(note) || lock_dir(work_dir, true, &fd, NULL) != ERR_OK) {
        return false;
    }
    /* Also on a local disk, which this machine may export to the agent's. */
    enum err_code code = claim_take(owner, NULL);
    identity_unlock(work_dir, fd);
    return code == ERR_OK || code == ERR_FULL;
}

/* ---- work-dirs that last for one job ---- */

static char *saved_path(const char *work_dir, const char *access_dir)
{
    const char *name = strrchr(work_dir, '/') + 1;
    return mem_printf("%s/identities/%s", access_dir, name + strspn(name, "."));
}

void identity_resume(const char *work_dir, const char *access_dir)
{
    AUTO_FREE char *saved = saved_path(work_dir, access_dir);
    AUTO_FREE char *path = fsx_path_join(work_dir, "identity");
    if (!fsx_exists(path)) {
        IGNORE_ERR(rename(saved, path), "then it is a new agent");
    }
}

static bool has_checkpoints(const char *work_dir)
{
    AUTO_FREE char *path = fsx_path_join(work_dir, "checkpoints");
    AUTO_DIR struct dir dir = dir_open(path);
    bool found = false;
    while (!found && dir_next(&dir)) {
        found = dir.name[0] != '.';
    }
    return found;
}

void identity_retire(const char *work_dir, const char *access_dir)
{
    AUTO_FREE char *gone = mem_printf("%s.removed", work_dir);
    int fd = -1;
    if (has_checkpoints(work_dir)
        || identity_lock_one(work_dir, false, &fd, NULL) != ERR_OK) {
        return;
    }
    if (access_dir != NULL) {
        AUTO_FREE char *path = fsx_path_join(work_dir, "identity");
        AUTO_FREE char *saved = saved_path(work_dir, access_dir);
        AUTO_FREE char *parent = fsx_path_join(access_dir, "identities");
        IGNORE_ERR(fsx_mkdirs(parent, 0700, NULL), "then the next is a new agent");
        IGNORE_ERR(rename(path, saved), "likewise");
    }
    /* Renamed under the lock, so that nobody starts in what is half removed; removed
     * after it, because NFS keeps a directory that has an open file. */
    IGNORE_ERR(fsx_remove_tree(gone, NULL), "what a killed agent left");
    IGNORE_ERR(rename(work_dir, gone), "then the next agent uses it");
    identity_unlock(work_dir, fd);
    IGNORE_ERR(fsx_remove_tree(gone, NULL), "the next agent tries again");
}

/* ---- opening ---- */

static enum err_code open_now(const char *work_dir,
                              const char *key_name,
                              const char *host,
                              bool in_home,
                              struct identity *identity,
                              struct err *err)
{
    *identity = (struct identity){ .boot = 0 };
    enum err_code code =
        identity_renew(work_dir, key_name, host, in_home, identity, err);
    if (code == ERR_OK) { /* after what a copy forgets */
        code = folders_make(work_dir, err);
    }
    if (code != ERR_OK) {
        identity_fini(identity);
        return code;
    }
    home_read(work_dir, identity);
    return ERR_OK;
}

enum err_code identity_open(const char *work_dir,
                            const char *key_name,
                            const char *host,
                            bool in_home,
                            struct identity *identity,
                            struct err *err)
{
    const struct timespec pause = { .tv_sec = 1 };
    enum err_code code = open_now(work_dir, key_name, host, in_home, identity, err);
    for (int i = 0; code == ERR_FULL && i < FULL_WAIT_S; i++) {
        if (i == 0) {
            log_warn("identity.waits", "for_space=%s seconds=%d reason=\"%s\"",
                     work_dir, FULL_WAIT_S, err->msg);
        }
        IGNORE_ERR(nanosleep(&pause, NULL), "looked at again");
        code = open_now(work_dir, key_name, host, in_home, identity, err);
    }
    return code;
}

enum err_code identity_mend(const char *work_dir,
                            const char *agent_id,
                            uint64_t boot,
                            struct err *err)
{
    char inode[NUM_TEXT_SIZE];
    AUTO_FREE char *place = fsx_path_join(work_dir, "place");
    enum err_code code = folders_make(work_dir, err);
    if (code == ERR_OK) {
        code = identity_set_id(work_dir, agent_id, boot, err);
    }
    IGNORE_ERR(is_copied(work_dir, place, inode), "only the number is wanted");
    return code == ERR_OK ? fsx_write_atomic(place, inode, strlen(inode), 0600, err)
                          : code;
}

void identity_fini(struct identity *identity)
{
    mem_free(identity->agent_id);
    mem_free(identity->home_id);
    *identity = (struct identity){ .boot = 0 };
}

enum err_code
identity_set_home(const char *work_dir, const char *home_id, struct err *err)
{
    AUTO_FREE char *path = fsx_path_join(work_dir, "home");
    return fsx_write_atomic(path, home_id, strlen(home_id), 0600, err);
}

char *identity_own_dir(const char *dir)
{
    struct stat status;
    char *real = NULL;
    return stat(dir, &status) == 0 && status.st_uid == geteuid()
                   && fsx_real_path(dir, &real, NULL) == ERR_OK
               ? real
               : NULL;
}
