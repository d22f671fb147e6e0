/* SPDX-License-Identifier: Apache-2.0 */
/* blob.c – files named by their content.
 * Owns: the folder layout DIR/ab/<hash>, parts and their locks. Knows: SHA-256 through
 * libsodium and GnuTLS, POSIX files. Does not know: what the bytes mean, who sends
 * them, or which blobs are still wanted.
 *
 * A part is locked by flock. Between opening and locking, another writer may have
 * finished and renamed the file that was opened, so the name is looked at again under
 * the lock. */
#include "package/blob.h"

#include "base/assert.h"
#include "base/mem.h"
#include "base/sys/claim.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "base/sys/lazy.h"
#include "base/sys/network_fs.h"

#include <errno.h>
#include <fcntl.h>
#include <gnutls/crypto.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

/* Large enough that the calls do not count beside the hash. */
#define READ_BYTES ((size_t)128 * 1024)
/* Each further round means that another writer finished in between. */
#define LOCK_ROUNDS_MAX 100

/* GnuTLS uses the CPU's SHA instructions, but loading it takes longer than libsodium
 * needs for a small input. A first chunk of this size indicates a large one. */
#define ACCELERATED_BYTES_MIN READ_BYTES

struct blob_sum {
    crypto_hash_sha256_state state;
    gnutls_hash_hd_t accelerated; /* replaces `state` unless NULL */
    bool has_input;
};

struct blob_part {
    char *dir;
    char *path; /* …/<hash>.part */
    struct blob_hash hash;
    uint64_t size;
    uint64_t have;
    struct blob_sum *sum; /* of the bytes so far; NULL: an earlier writer began */
    int fd;
};

static_assert(crypto_hash_sha256_BYTES * 2 == BLOB_HEX_LEN, "two digits a byte");

/* ---- hashing ---- */

bool blob_hash_parse(struct str text, struct blob_hash *out)
{
    if (text.len != BLOB_HEX_LEN) {
        return false;
    }
    for (size_t i = 0; i < text.len; i++) {
        char c = text.ptr[i];
        if (!((c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'))) {
            return false;
        }
    }
    memcpy(out->hex, text.ptr, BLOB_HEX_LEN);
    out->hex[BLOB_HEX_LEN] = '\0';
    return true;
}

bool blob_hash_eq(const struct blob_hash *a, const struct blob_hash *b)
{
    return strcmp(a->hex, b->hex) == 0;
}

struct blob_hash blob_hash_provisional(void)
{
    struct blob_hash hash = { PROVISIONAL_HASH_PREFIX };
    unsigned char bytes[(sizeof hash.hex - sizeof PROVISIONAL_HASH_PREFIX) / 2];
    randombytes_buf(bytes, sizeof bytes);
    sodium_bin2hex(hash.hex + strlen(hash.hex), 2 * sizeof bytes + 1, bytes,
                   sizeof bytes);
    return hash;
}

struct blob_sum *blob_sum_create(void)
{
    struct blob_sum *sum = mem_alloc(sizeof *sum);
    crypto_hash_sha256_init(&sum->state);
    return sum;
}

void blob_sum_add(struct blob_sum *sum, const void *bytes, size_t n)
{
    if (!sum->has_input && n >= ACCELERATED_BYTES_MIN
        && LAZY(GNUTLS, gnutls_hash_init)(&sum->accelerated, GNUTLS_DIG_SHA256) != 0) {
        sum->accelerated = NULL;
    }
    sum->has_input = true;
    int rc = sum->accelerated != NULL
                 ? LAZY(GNUTLS, gnutls_hash)(sum->accelerated, bytes, n)
                 : crypto_hash_sha256_update(&sum->state, bytes, n);
    ASSERT(rc == 0);
}

struct blob_sum *blob_sum_copy(const struct blob_sum *sum)
{
    struct blob_sum *copy = mem_dup(sum, sizeof *sum);
    if (sum->accelerated != NULL) {
        copy->accelerated = LAZY(GNUTLS, gnutls_hash_copy)(sum->accelerated);
        ASSERT(copy->accelerated != NULL);
    }
    return copy;
}

void blob_sum_end(struct blob_sum *sum, struct blob_hash *out)
{
    unsigned char digest[crypto_hash_sha256_BYTES];
    if (sum->accelerated != NULL) {
        LAZY(GNUTLS, gnutls_hash_output)(sum->accelerated, digest);
    } else {
        crypto_hash_sha256_final(&sum->state, digest);
    }
    sodium_bin2hex(out->hex, sizeof out->hex, digest, sizeof digest);
}

void blob_sum_destroy(struct blob_sum *sum)
{
    if (sum != NULL && sum->accelerated != NULL) {
        LAZY(GNUTLS, gnutls_hash_deinit)(sum->accelerated, NULL);
    }
    mem_free(sum);
}

void blob_of_bytes(const void *bytes, size_t n, struct blob_hash *out)
{
    struct blob_sum *sum = blob_sum_create();
    blob_sum_add(sum, bytes, n);
    blob_sum_end(sum, out);
    blob_sum_destroy(sum);
}

/* Adds what fd holds from where it stands, and writes it to `to` unless that is -1. */
static enum err_code
add_fd(struct blob_sum *sum, int fd, int to, uint64_t *size_out, struct err *err)
{
    AUTO_FREE unsigned char *chunk = mem_alloc(READ_BYTES);
    uint64_t size = 0;
    for (;;) {
        ssize_t n = read(fd, chunk, READ_BYTES);
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n < 0) {
            return err_set_errno(err, errno, "cannot read");
        }
        if (n == 0) {
            *size_out = size;
            return ERR_OK;
        }
        enum err_code code =
            to >= 0 ? fsx_write_all(to, chunk, (size_t)n, err) : ERR_OK;
        if (code != ERR_OK) {
            return code;
        }
        blob_sum_add(sum, chunk, (size_t)n);
        size += (uint64_t)n;
    }
}

static enum err_code
take_fd(int fd, int to, struct blob_hash *hash_out, uint64_t *size_out, struct err *err)
{
    struct blob_sum *sum = blob_sum_create();
    enum err_code code = add_fd(sum, fd, to, size_out, err);
    if (code == ERR_OK) {
        blob_sum_end(sum, hash_out);
    }
    blob_sum_destroy(sum);
    return code;
}

enum err_code
blob_of_fd(int fd, struct blob_hash *hash_out, uint64_t *size_out, struct err *err)
{
    return take_fd(fd, -1, hash_out, size_out, err);
}

enum err_code blob_copy_fd(int fd,
                           const char *path,
                           struct blob_hash *hash_out,
                           uint64_t *size_out,
                           struct err *err)
{
    AUTO_FD int to = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    return to >= 0 ? take_fd(fd, to, hash_out, size_out, err)
                   : err_set_errno(err, errno, "cannot make '%s'", path);
}

enum err_code blob_of_file(const char *path,
                           struct blob_hash *hash_out,
                           uint64_t *size_out,
                           struct err *err)
{
    AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return err_set_errno(err, errno, "cannot open '%s'", path);
    }
    enum err_code code = blob_of_fd(fd, hash_out, size_out, err);
    if (code != ERR_OK && err != NULL) {
        (void)err_wrap(err, "'%s'", path);
    }
    return code;
}

/* ---- what is there ---- */

char *blob_path(const char *dir, const struct blob_hash *hash)
{
    ASSERT(strlen(hash->hex) == BLOB_HEX_LEN);
    AUTO_FREE char *name = mem_printf("%.2s/%s", hash->hex, hash->hex);
    return fsx_path_join(dir, name);
}

enum err_code blob_size(const char *dir,
                        const struct blob_hash *hash,
                        uint64_t *size_out,
                        struct err *err)
{
    AUTO_FREE char *path = blob_path(dir, hash);
    struct stat st;
    if (lstat(path, &st) != 0) {
        return err_set_errno(err, errno, "blob %.12s…", hash->hex);
    }
    if (!S_ISREG(st.st_mode)) {
        return err_set(err, ERR_CORRUPT, "'%s' is no file", path);
    }
    if (size_out != NULL) {
        *size_out = (uint64_t)st.st_size;
    }
    return ERR_OK;
}

void blob_touch(const char *dir, const struct blob_hash *hash)
{
    AUTO_FREE char *path = blob_path(dir, hash);
    IGNORE_ERR(utimensat(AT_FDCWD, path, NULL, AT_SYMLINK_NOFOLLOW),
               "somebody else's file is not ours to remove either");
}

static enum err_code
make_folder(const char *dir, const struct blob_hash *hash, struct err *err)
{
    AUTO_FREE char *folder = mem_printf("%s/%.2s", dir, hash->hex);
    return fsx_mkdirs(folder, 0700, err);
}

enum err_code blob_keep_bytes(const char *dir,
                              const void *bytes,
                              size_t n,
                              struct blob_hash *hash_out,
                              struct err *err)
{
    struct blob_hash hash;
    blob_of_bytes(bytes, n, &hash);
    if (blob_size(dir, &hash, NULL, NULL) != ERR_OK) {
        AUTO_FREE char *path = blob_path(dir, &hash);
        enum err_code code = make_folder(dir, &hash, err);
        if (code == ERR_OK) {
            code = fsx_write_atomic(path, bytes, n, 0600, err);
        }
        if (code != ERR_OK) {
            return code;
        }
    }
    blob_touch(dir, &hash);
    *hash_out = hash;
    return ERR_OK;
}

enum err_code blob_keep_file(const char *dir,
                             const char *path,
                             const struct blob_hash *hash,
                             struct err *err)
{
    AUTO_FREE char *final = blob_path(dir, hash);
    AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0 || fsync(fd) != 0) {
        return err_set_errno(err, errno, "cannot sync '%s'", path);
    }
    enum err_code code = make_folder(dir, hash, err);
    if (code == ERR_OK && rename(path, final) != 0) {
        code = err_set_errno(err, errno, "cannot rename '%s' to '%s'", path, final);
    }
    return code == ERR_OK ? fsx_sync_parent(final, err) : code;
}

/* ---- one that arrives in pieces ---- */

/* NFS 3 keeps a dead machine's lock for ever. */
static bool is_abandoned(int fd, const char *path)
{
    struct stat status;
    return network_fs_of(path) != NULL && fstat(fd, &status) == 0
           && clock_wall().ms - (int64_t)status.st_mtim.tv_sec * MS_PER_S
                  >= CLAIM_HOME_STALE_MS;
}

/* Opens and locks the part; ERR_AGAIN when its name went to another file meanwhile. */
static enum err_code open_locked(const char *path, int *fd_out, struct err *err)
{
    AUTO_FD int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return err_set_errno(err, errno, "cannot open '%s'", path);
    }
    /* Without locks a second writer is found out by the hash. */
    int error = flock(fd, LOCK_EX | LOCK_NB) == 0 ? 0 : errno;
    if (error != 0 && !fsx_lacks_locks(error) && !is_abandoned(fd, path)) {
        return error == EWOULDBLOCK
                   ? err_set(err, ERR_LOCKED, "'%s' is being written", path)
                   : err_set_errno(err, error, "cannot lock '%s'", path);
    }
    struct stat opened;
    struct stat named;
    if (fstat(fd, &opened) != 0 || lstat(path, &named) != 0
        || opened.st_ino != named.st_ino || opened.st_dev != named.st_dev) {
        return err_set(err, ERR_AGAIN, "'%s' was finished by another process", path);
    }
    *fd_out = fsx_fd_take(&fd);
    return ERR_OK;
}

/* Under the lock: is the blob whole by now, and how much of it is there if not? */
static enum err_code look(struct blob_part *part, struct err *err)
{
    if (blob_size(part->dir, &part->hash, NULL, NULL) == ERR_OK) {
        blob_touch(part->dir, &part->hash);
        unlink(part->path); /* ours: empty, or left by a writer that lost the race */
        return err_set(err, ERR_EXISTS, "blob %.12s… is there", part->hash.hex);
    }
    struct stat st;
    if (fstat(part->fd, &st) != 0) {
        return err_set_errno(err, errno, "cannot look at '%s'", part->path);
    }
    part->have = (uint64_t)st.st_size;
    if (part->have > part->size) { /* cannot be the beginning of this one */
        part->have = 0;
        if (ftruncate(part->fd, 0) != 0) {
            return err_set_errno(err, errno, "cannot empty '%s'", part->path);
        }
    }
    if (part->have == 0 && !hash_is_provisional(part->hash.hex)) {
        part->sum = blob_sum_create();
    }
    return ERR_OK;
}

enum err_code blob_part_open(const char *dir,
                             const struct blob_hash *hash,
                             uint64_t size,
                             struct blob_part **part_out,
                             struct err *err)
{
    enum err_code code = make_folder(dir, hash, err);
    if (code != ERR_OK) {
        return code;
    }
    AUTO_FREE char *final = blob_path(dir, hash);
    struct blob_part *part = mem_alloc(sizeof *part);
    part->dir = mem_strdup(dir);
    part->path = mem_printf("%s.part", final);
    part->hash = *hash;
    part->size = size;
    part->fd = -1;
    code = ERR_AGAIN;
    for (int round = 0; code == ERR_AGAIN && round < LOCK_ROUNDS_MAX; round++) {
        code = open_locked(part->path, &part->fd, err);
    }
    if (code == ERR_OK) {
        code = look(part, err);
    }
    if (code != ERR_OK) {
        blob_part_close(part);
        return code;
    }
    *part_out = part;
    return ERR_OK;
}

uint64_t blob_part_have(const struct blob_part *part)
{
    return part->have;
}

bool blob_part_read(const struct blob_part *part,
                    uint64_t offset,
                    void *bytes,
                    size_t n)
{
    return pread(part->fd, bytes, n, (off_t)offset) == (ssize_t)n;
}

static enum err_code
write_at(int fd, uint64_t offset, const char *bytes, size_t n, struct err *err)
{
    while (n > 0) {
        ssize_t written = pwrite(fd, bytes, n, (off_t)offset);
        if (written < 0 && errno == EINTR) {
            continue;
        }
        if (written < 0) {
            return err_set_errno(err, errno, "cannot write");
        }
        bytes += written;
        offset += (uint64_t)written;
        n -= (size_t)written;
    }
    return ERR_OK;
}

enum err_code blob_part_write(struct blob_part *part,
                              uint64_t offset,
                              const void *bytes,
                              size_t n,
                              struct err *err)
{
    if (offset > part->have) {
        return err_set(err, ERR_INVALID,
                       "bytes from %" PRIu64 " on, but only %" PRIu64 " are there",
                       offset, part->have);
    }
    if (offset > part->size || n > part->size - offset) {
        return err_set(err, ERR_INVALID,
                       "%zu bytes from %" PRIu64 " on, but the blob ends at %" PRIu64,
                       n, offset, part->size);
    }
    uint64_t known = part->have - offset;
    if (known >= n) {
        return ERR_OK;
    }
    const char *fresh = (const char *)bytes + known;
    size_t fresh_len = n - (size_t)known;
    enum err_code code = write_at(part->fd, part->have, fresh, fresh_len, err);
    if (code != ERR_OK) {
        if (err != NULL) {
            (void)err_wrap(err, "'%s'", part->path);
        }
        return code;
    }
    part->have += fresh_len;
    if (part->sum != NULL) {
        blob_sum_add(part->sum, fresh, fresh_len);
    }
    return ERR_OK;
}

/* The hash of all that is there. */
static enum err_code
sum_of(struct blob_part *part, struct blob_hash *hash_out, struct err *err)
{
    if (part->sum != NULL) {
        blob_sum_end(part->sum, hash_out);
        blob_sum_destroy(part->sum);
        part->sum = NULL;
        return ERR_OK;
    }
    uint64_t size = 0;
    if (lseek(part->fd, 0, SEEK_SET) != 0) {
        return err_set_errno(err, errno, "cannot read '%s'", part->path);
    }
    return blob_of_fd(part->fd, hash_out, &size, err);
}

static enum err_code throw_away(struct blob_part *part, struct err *err)
{
    part->have = 0;
    if (ftruncate(part->fd, 0) != 0) {
        return err_set_errno(err, errno, "cannot empty '%s'", part->path);
    }
    part->sum = blob_sum_create();
    return err_set(err, ERR_CORRUPT, "what arrived for blob %.12s… has another hash",
                   part->hash.hex);
}

enum err_code blob_part_finish(struct blob_part *part, struct err *err)
{
    if (part->have != part->size) {
        return err_set(err, ERR_STATE, "%" PRIu64 " of %" PRIu64 " bytes are there",
                       part->have, part->size);
    }
    struct blob_hash found = part->hash;
    enum err_code code =
        hash_is_provisional(found.hex) ? ERR_OK : sum_of(part, &found, err);
    if (code != ERR_OK) {
        return code;
    }
    if (!blob_hash_eq(&found, &part->hash)) {
        return throw_away(part, err);
    }
    return blob_keep_file(part->dir, part->path, &part->hash, err);
}

void blob_part_close(struct blob_part *part)
{
    if (part == NULL) {
        return;
    }
    fsx_fd_cleanup(&part->fd);
    blob_sum_destroy(part->sum);
    mem_free(part->dir);
    mem_free(part->path);
    mem_free(part);
}
