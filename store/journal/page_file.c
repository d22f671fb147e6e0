/* SPDX-License-Identifier: Apache-2.0 */
/* page_file.c – writes and reads the format that page_file.h describes. */
#include "store/journal/journal.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include "base/big_endian.h"
#include "base/sys/fsx.h"
#include "base/sys/read_at.h"

#define MAGIC        "winnowj1"
#define MAGIC_BYTES  8u
#define HEADER_BYTES (MAGIC_BYTES + 3 * 8 + 4)

#define BLOCK_HEAD_BYTES 12u
#define PAGE_HEAD_BYTES  5u
#define RUN_HEAD_BYTES   4u
/* Pages are compared in words of this size; an equal word ends a run. */
#define WORD_BYTES 8u
/* Runs are separated by a word, which is more than their heads take. */
#define PAGE_BYTES_MAX  (PAGE_HEAD_BYTES + DB_PAGE_BYTES + 2 * RUN_HEAD_BYTES)
#define BLOCK_BYTES_MAX ((size_t)1024 * 1024)
/* Pages that a writer remembers. */
#define RECENT_PAGES 1024u

struct page_writer {
    char *path;
    int fd;
    uint64_t bytes;    /* written to the file */
    uint32_t db_pages; /* for the open block */
    size_t block_len;
    uint8_t block[BLOCK_BYTES_MAX];
    uint32_t recent_numbers[RECENT_PAGES]; /* 0: unused */
    uint8_t recent[RECENT_PAGES][DB_PAGE_BYTES];
};

static uint32_t checksum(uint32_t start, const uint8_t *bytes, size_t n)
{
    return (uint32_t)crc32(start, bytes, (uInt)n);
}

static uint32_t block_checksum(const uint8_t *block, size_t payload_len)
{
    return checksum(checksum(0, block, 8), block + BLOCK_HEAD_BYTES, payload_len);
}

/* ---- writing ---- */

static enum err_code
append(struct page_writer *writer, const uint8_t *bytes, size_t n, struct err *err)
{
    struct err why = {};
    if (fsx_write_all(writer->fd, bytes, n, &why) != ERR_OK) {
        return err_set(err, why.code, "'%s': %s", writer->path, why.msg);
    }
    writer->bytes += n;
    return ERR_OK;
}

enum err_code page_writer_create(const char *path,
                                 struct journal_position previous,
                                 struct page_writer **out,
                                 struct err *err)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return err_set_errno(err, errno, "cannot create '%s'", path);
    }
    struct page_writer *writer = mem_alloc(sizeof *writer);
    writer->path = mem_strdup(path);
    writer->fd = fd;
    writer->block_len = BLOCK_HEAD_BYTES;
    uint8_t header[HEADER_BYTES] = MAGIC;
    big_endian_put(header + MAGIC_BYTES, 8, previous.segment.epoch);
    big_endian_put(header + MAGIC_BYTES + 8, 8, previous.segment.number);
    big_endian_put(header + MAGIC_BYTES + 16, 8, previous.bytes);
    big_endian_put(header + HEADER_BYTES - 4, 4, checksum(0, header, HEADER_BYTES - 4));
    enum err_code code = append(writer, header, sizeof header, err);
    if (code != ERR_OK) {
        page_writer_close(writer);
        return code;
    }
    *out = writer;
    return ERR_OK;
}

static enum err_code write_block(struct page_writer *writer, struct err *err)
{
    size_t len = writer->block_len;
    big_endian_put(writer->block, 4, len - BLOCK_HEAD_BYTES);
    big_endian_put(writer->block + 4, 4, writer->db_pages);
    big_endian_put(writer->block + 8, 4,
                   block_checksum(writer->block, len - BLOCK_HEAD_BYTES));
    writer->block_len = BLOCK_HEAD_BYTES;
    return append(writer, writer->block, len, err);
}

/* The offset of the first word from `at` on that is equal, or differs, in both pages.
 */
static size_t find_word(const uint8_t *a, const uint8_t *b, size_t at, bool equal)
{
    while (at < DB_PAGE_BYTES && (memcmp(a + at, b + at, WORD_BYTES) == 0) != equal) {
        at += WORD_BYTES;
    }
    return at;
}

/* Returns the end of what it wrote. */
static uint8_t *put_runs(uint8_t *to, const uint8_t *before, const uint8_t *page)
{
    for (size_t at = 0;;) {
        size_t from = find_word(before, page, at, false);
        at = find_word(before, page, from, true);
        big_endian_put(to, 2, from);
        big_endian_put(to + 2, 2, at - from);
        memcpy(to + RUN_HEAD_BYTES, page + from, at - from);
        to += RUN_HEAD_BYTES + at - from;
        if (at == from) {
            return to;
        }
    }
}

enum err_code page_writer_add(struct page_writer *writer,
                              uint32_t number,
                              const uint8_t page[DB_PAGE_BYTES],
                              uint32_t db_pages,
                              struct err *err)
{
    ASSERT(number > 0);
    if (db_pages < writer->db_pages) { /* readers drop the pages beyond the new end */
        memset(writer->recent_numbers, 0, sizeof writer->recent_numbers);
    }
    writer->db_pages = db_pages;
    if (number > db_pages) {
        return ERR_OK;
    }
    size_t slot = number % RECENT_PAGES;
    bool from_zeros = writer->recent_numbers[slot] != number;
    if (from_zeros) {
        memset(writer->recent[slot], 0, DB_PAGE_BYTES);
    }
    uint8_t *head = writer->block + writer->block_len;
    big_endian_put(head, 4, number);
    head[4] = from_zeros ? 1 : 0;
    uint8_t *end = put_runs(head + PAGE_HEAD_BYTES, writer->recent[slot], page);
    writer->block_len = (size_t)(end - writer->block);
    writer->recent_numbers[slot] = number;
    memcpy(writer->recent[slot], page, DB_PAGE_BYTES);
    return writer->block_len + PAGE_BYTES_MAX > BLOCK_BYTES_MAX
               ? write_block(writer, err)
               : ERR_OK;
}

enum err_code
page_writer_sync(struct page_writer *writer, uint64_t *bytes_out, struct err *err)
{
    enum err_code code = write_block(writer, err);
    if (code == ERR_OK && fsync(writer->fd) != 0) {
        code = err_set_errno(err, errno, "cannot sync '%s'", writer->path);
    }
    *bytes_out = writer->bytes;
    return code;
}

void page_writer_close(struct page_writer *writer)
{
    if (writer != NULL) {
        close(writer->fd);
        mem_free(writer->path);
        mem_free(writer);
    }
}

static uint64_t page_offset(uint32_t number)
{
    return (uint64_t)(number - 1) * DB_PAGE_BYTES;
}

static enum err_code
add_all_pages(struct page_writer *writer, int db_fd, struct err *err)
{
    struct stat status;
    uint8_t page[DB_PAGE_BYTES];
    if (fstat(db_fd, &status) != 0) {
        return err_set_errno(err, errno, "cannot read the database");
    }
    uint32_t pages = (uint32_t)((uint64_t)status.st_size / DB_PAGE_BYTES);
    enum err_code code = ERR_OK;
    AUTO_FREE bool *is_free = free_pages_read(db_fd, pages);
    for (uint32_t number = 1; number <= pages && code == ERR_OK; number++) {
        if (is_free[number]) {
            continue;
        }
        code = read_all_at(db_fd, page, sizeof page, page_offset(number))
                       == (ssize_t)sizeof page
                   ? page_writer_add(writer, number, page, pages, err)
                   : err_set_errno(err, errno, "cannot read the database");
    }
    return code;
}

enum err_code page_file_snapshot(int db_fd, const char *path, struct err *err)
{
    struct page_writer *writer = NULL;
    uint64_t bytes = 0;
    enum err_code code =
        page_writer_create(path, (struct journal_position){ .bytes = 0 }, &writer, err);
    if (writer == NULL) {
        return code;
    }
    code = add_all_pages(writer, db_fd, err);
    if (code == ERR_OK && writer->block_len > BLOCK_HEAD_BYTES) {
        code = write_block(writer, err); /* so that the last block is the empty one */
    }
    code = code == ERR_OK ? page_writer_sync(writer, &bytes, err) : code;
    page_writer_close(writer);
    return code;
}

/* ---- reading ---- */

struct page_reader {
    const char *path;
    int fd;
    uint64_t offset;
    struct err *err;
};

static enum err_code damaged(const struct page_reader *reader, const char *how)
{
    /* This machine may have cached the file while it was being written. */
    IGNORE_ERR(posix_fadvise(reader->fd, 0, 0, POSIX_FADV_DONTNEED), "only a hint");
    return err_set(reader->err, ERR_CORRUPT, "'%s' is damaged: %s at byte %llu",
                   reader->path, how, (unsigned long long)reader->offset);
}

static enum err_code read_next(struct page_reader *reader, uint8_t *bytes, size_t n)
{
    ssize_t got = read_all_at(reader->fd, bytes, n, reader->offset);
    if (got < 0) {
        return err_set_errno(reader->err, errno, "cannot read '%s'", reader->path);
    }
    reader->offset += (uint64_t)got;
    return (size_t)got == n ? ERR_OK : damaged(reader, "it ends early");
}

static enum err_code read_header(struct page_reader *reader,
                                 struct journal_position *out)
{
    uint8_t header[HEADER_BYTES];
    if (reader->fd < 0) {
        return err_set_errno(reader->err, errno, "cannot open '%s'", reader->path);
    }
    enum err_code code = read_next(reader, header, sizeof header);
    if (code != ERR_OK) {
        return code;
    }
    if (memcmp(header, MAGIC, MAGIC_BYTES) != 0
        || big_endian_get(header + HEADER_BYTES - 4, 4)
               != checksum(0, header, HEADER_BYTES - 4)) {
        return damaged(reader, "wrong header");
    }
    out->segment.epoch = big_endian_get(header + MAGIC_BYTES, 8);
    out->segment.number = big_endian_get(header + MAGIC_BYTES + 8, 8);
    out->bytes = big_endian_get(header + MAGIC_BYTES + 16, 8);
    return ERR_OK;
}

enum err_code
page_file_previous(const char *path, struct journal_position *out, struct err *err)
{
    AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct page_reader reader = { .path = path, .fd = fd, .err = err };
    return read_header(&reader, out);
}

/* Returns the end of the runs, or NULL if they leave the page or the payload. */
static const uint8_t *apply_runs(const uint8_t *at, const uint8_t *end, uint8_t *page)
{
    while (end - at >= RUN_HEAD_BYTES) {
        size_t from = big_endian_get(at, 2);
        size_t len = big_endian_get(at + 2, 2);
        at += RUN_HEAD_BYTES;
        if (len == 0) {
            return at;
        }
        if (from + len > DB_PAGE_BYTES || len > (size_t)(end - at)) {
            return NULL;
        }
        memcpy(page + from, at, len);
        at += len;
    }
    return NULL;
}

static enum err_code local_failure(const struct page_reader *reader, int error)
{
    return err_set_errno(reader->err, error,
                         "cannot write the local copy of the store");
}

static enum err_code apply_block(const struct page_reader *reader,
                                 const uint8_t *block,
                                 size_t payload_len,
                                 int db_fd)
{
    const uint8_t *at = block + BLOCK_HEAD_BYTES;
    const uint8_t *end = at + payload_len;
    uint32_t db_pages = (uint32_t)big_endian_get(block + 4, 4);
    uint8_t page[DB_PAGE_BYTES];
    while (at < end) {
        uint32_t number =
            end - at > PAGE_HEAD_BYTES ? (uint32_t)big_endian_get(at, 4) : 0;
        if (number == 0 || number > db_pages) {
            return damaged(reader, "wrong page number");
        }
        memset(page, 0, sizeof page);
        if (at[4] == 0
            && read_all_at(db_fd, page, sizeof page, page_offset(number)) < 0) {
            return local_failure(reader, errno);
        }
        at = apply_runs(at + PAGE_HEAD_BYTES, end, page);
        if (at == NULL) {
            return damaged(reader, "wrong page");
        }
        ssize_t written = pwrite(db_fd, page, sizeof page, (off_t)page_offset(number));
        if (written != (ssize_t)sizeof page) {
            return local_failure(reader, written < 0 ? errno : ENOSPC);
        }
    }
    return ERR_OK;
}

static enum err_code
read_block(struct page_reader *reader, uint8_t *block, size_t *payload_len_out)
{
    enum err_code code = read_next(reader, block, BLOCK_HEAD_BYTES);
    if (code != ERR_OK) {
        return code;
    }
    size_t len = big_endian_get(block, 4);
    if (len > BLOCK_BYTES_MAX - BLOCK_HEAD_BYTES) {
        return damaged(reader, "wrong length");
    }
    code = read_next(reader, block + BLOCK_HEAD_BYTES, len);
    if (code == ERR_OK && big_endian_get(block + 8, 4) != block_checksum(block, len)) {
        return damaged(reader, "wrong checksum");
    }
    *payload_len_out = len;
    return code;
}

enum err_code
page_file_apply(const char *path, uint64_t bytes, int db_fd, struct err *err)
{
    AUTO_FREE uint8_t *block = mem_alloc(BLOCK_BYTES_MAX);
    AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct page_reader reader = { .path = path, .fd = fd, .err = err };
    struct journal_position previous;
    enum err_code code = read_header(&reader, &previous);
    bool ended = false;
    while (code == ERR_OK && reader.offset < bytes && !ended) {
        size_t len = 0;
        code = read_block(&reader, block, &len);
        code = code == ERR_OK ? apply_block(&reader, block, len, db_fd) : code;
        ended = bytes == PAGE_FILE_WHOLE && len == 0;
    }
    off_t db_bytes = (off_t)(big_endian_get(block + 4, 4) * DB_PAGE_BYTES);
    if (code == ERR_OK && ftruncate(db_fd, db_bytes) != 0) {
        return local_failure(&reader, errno);
    }
    return code;
}
