/* SPDX-License-Identifier: Apache-2.0 */
/* reader.c – buffers the input, cuts it into chunks, and hashes the consumed text.
 *
 *     hashed     │ text: at ──► parsed rows │ rest
 *     ───────────┴──────────────────────────┴─────
 *                base
 *
 * A row is complete if text follows it or the file has ended. Otherwise more is
 * read, and the row is parsed again. */
#include "serving/score/reader.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/plain_text.h"
#include "base/sys/fsx.h"
#include "serving/score/object_rows.h"
#include "serving/score/table_rows.h"

/* Size of the sample from which columns and number format are detected. */
#define SAMPLE_BYTES ((size_t)1024 * 1024)
#define READ_BYTES   ((size_t)256 * 1024)
/* A longer row is almost certainly an unclosed quote. */
#define ROW_BYTES_MAX ((size_t)16 * 1024 * 1024)
/* More is read ahead only to compare it with an earlier run. */
#define TEXT_BYTES_MAX ((size_t)1024 * 1024 * 1024)
/* Maximum size of a chunk, however few rows it has. */
#define CHUNK_BYTES_MAX ((size_t)1024 * 1024)
#define STOP_POLL_MS    100

struct reader {
    const char *path; /* for messages */
    const atomic_bool *stop;
    int fd;
    uint64_t size;
    bool ended;
    struct plain_pieces plain;
    struct strbuf text;
    uint64_t base;
    size_t at;
    struct blob_sum *sum;
    uint64_t rows; /* before `at` */
    size_t line;   /* that begins there */
    bool is_json;
    struct table_rows table; /* for JSON, only its columns are used */
    struct cell_reader csv;
    struct strbuf head; /* CSV header of requests */
    struct form form;
};

/* ---- text ---- */

static enum err_code wait_for_input(const struct reader *reader, struct err *err)
{
    struct pollfd input = { .fd = reader->fd, .events = POLLIN };
    while (!atomic_load(reader->stop)) {
        if (poll(&input, 1, STOP_POLL_MS) != 0) {
            return ERR_OK; /* an error shows when it is read */
        }
    }
    return err_set(err, ERR_CLOSED, "interrupted");
}

/* Appends at least a few bytes, or ends. */
static enum err_code read_more(struct reader *reader, struct err *err)
{
    /* Twice as much for a row that is read again and again. */
    size_t want = reader->text.len > READ_BYTES ? reader->text.len : READ_BYTES;
    AUTO_FREE char *bytes = mem_alloc(want);
    AUTO_STRBUF struct strbuf buf = STRBUF_INIT(4 * want);
    enum err_code code = wait_for_input(reader, err);
    if (code != ERR_OK) {
        return code;
    }
    ssize_t n = read(reader->fd, bytes, want);
    if (n < 0 && errno != EINTR) {
        return err_set_errno(err, errno, "cannot read '%s'", reader->path);
    }
    reader->ended = n == 0;
    struct str chunk = { bytes, n > 0 ? (size_t)n : 0 };
    struct str text = plain_text_piece(&reader->plain, chunk, &buf);
    if (text.len > 0 && memchr(text.ptr, '\0', text.len) != NULL) {
        return err_set(err, ERR_INVALID,
                       "'%s' is not a text file: it contains NUL bytes", reader->path);
    }
    strbuf_add_str(&reader->text, text);
    return reader->text.toobig
               ? err_set(err, ERR_TOOBIG, "the rows of '%s' are too long", reader->path)
               : ERR_OK;
}

static enum err_code fill(struct reader *reader, size_t len, struct err *err)
{
    enum err_code code = ERR_OK;
    while (code == ERR_OK && !reader->ended && reader->text.len < len) {
        code = read_more(reader, err);
    }
    return code;
}

/* Hashes and discards the consumed text. */
static void settle(struct reader *reader)
{
    if (reader->at > 0) {
        blob_sum_add(reader->sum, reader->text.ptr, reader->at);
        strbuf_consume(&reader->text, reader->at);
        reader->base += reader->at;
        reader->at = 0;
    }
}

static void hash_of(const struct blob_sum *sum, struct blob_hash *out)
{
    struct blob_sum *copy = blob_sum_copy(sum);
    blob_sum_end(copy, out);
    blob_sum_destroy(copy);
}

/* ---- the beginning ---- */

/* Independent of how the reads were split. */
static struct str sample_of(const struct reader *reader)
{
    return str_sub(strbuf_str(&reader->text), 0, SAMPLE_BYTES);
}

static enum err_code begin_json(struct reader *reader, struct err *err)
{
    struct object_reader objects = { sample_of(reader), 0, 1 };
    object_rows_columns(objects, &reader->table.columns);
    return reader->table.columns.list.len > 0
               ? ERR_OK
               : err_set(err, ERR_INVALID,
                         "line 1: expected JSON objects with at least one field");
}

static enum err_code
begin_table(struct reader *reader, const struct map_str *known, struct err *err)
{
    reader->csv.text = sample_of(reader);
    enum err_code code = table_rows_begin(&reader->table, &reader->csv, known, err);
    table_rows_head(&reader->table, &reader->head);
    reader->at = reader->csv.at;
    reader->line = reader->csv.line;
    return code;
}

static struct form form_of(const struct reader *reader, enum reader_output output)
{
    struct form form = { .sep = ',', .decimal = '.' };
    bool same = output == READER_SAME;
    form.json = output == READER_JSON || (same && reader->is_json);
    if (output == READER_TSV || (same && reader->csv.sep == '\t')) {
        form.sep = '\t';
    } else if (!reader->is_json && reader->csv.sep == ';') {
        form.sep = ';';
        form.decimal = (char)(reader->table.decimal == ',' ? ',' : '.');
    }
    return form;
}

static enum err_code
begin(struct reader *reader, const struct reader_config *config, struct err *err)
{
    enum err_code code = fill(reader, SAMPLE_BYTES, err);
    if (code != ERR_OK) {
        return code;
    }
    struct str text = str_trim(strbuf_str(&reader->text));
    if (text.len == 0) {
        return err_set(err, ERR_INVALID, "'%s' is empty", reader->path);
    }
    reader->is_json = text.ptr[0] == '{' || text.ptr[0] == '[';
    code = reader->is_json ? begin_json(reader, err)
                           : begin_table(reader, config->known, err);
    reader->form = form_of(reader, config->output);
    return code == ERR_OK ? code : (err_wrap(err, "%s", reader->path), code);
}

enum err_code
reader_open(const struct reader_config *config, struct reader **out, struct err *err)
{
    bool is_stdin = strcmp(config->path, "-") == 0;
    int fd = is_stdin ? dup(STDIN_FILENO) : open(config->path, O_RDONLY | O_CLOEXEC);
    struct stat st;
    if (fd < 0) {
        return err_set_errno(err, errno, "cannot open '%s'", config->path);
    }
    struct reader *reader = mem_alloc(sizeof *reader);
    *reader = (struct reader){ .path = is_stdin ? "standard input" : config->path,
                               .stop = config->stop,
                               .fd = fd,
                               .text = STRBUF_INIT(TEXT_BYTES_MAX),
                               .sum = blob_sum_create(),
                               .line = 1,
                               .csv = { .line = 1, .cell = STRBUF_INIT(ROW_BYTES_MAX) },
                               .head = STRBUF_INIT(ROW_BYTES_MAX) };
    if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode)) {
        reader->size = (uint64_t)st.st_size;
    }
    enum err_code code = begin(reader, config, err);
    if (code != ERR_OK) {
        reader_close(reader);
        return code;
    }
    *out = reader;
    return ERR_OK;
}

void reader_close(struct reader *reader)
{
    if (reader == NULL) {
        return;
    }
    row_columns_fini(&reader->table.columns);
    strbuf_fini(&reader->csv.cell);
    strbuf_fini(&reader->head);
    strbuf_fini(&reader->text);
    blob_sum_destroy(reader->sum);
    fsx_fd_cleanup(&reader->fd);
    mem_free(reader);
}

const struct form *reader_form(const struct reader *reader)
{
    return &reader->form;
}

const struct row_columns *reader_columns(const struct reader *reader)
{
    return &reader->table.columns;
}

uint64_t reader_size(const struct reader *reader)
{
    return reader->size;
}

/* ---- rows ---- */

enum err_code reader_pass(struct reader *reader,
                          const struct place *place,
                          bool *same_out,
                          struct err *err)
{
    struct blob_hash hash;
    size_t len = (size_t)(place->text - reader->base);
    enum err_code code = fill(reader, len, err);
    *same_out = false;
    if (code != ERR_OK || place->text < reader->base || reader->text.len < len) {
        return code;
    }
    struct blob_sum *sum = blob_sum_copy(reader->sum);
    blob_sum_add(sum, reader->text.ptr, len);
    hash_of(sum, &hash);
    *same_out = blob_hash_eq(&hash, &place->hash);
    if (*same_out) {
        reader->at = len;
        reader->rows = place->rows;
        reader->line = (size_t)place->line;
        settle(reader);
    }
    blob_sum_destroy(sum);
    return ERR_OK;
}

/* Reads the row at the place, whose text may be cut; csv.at is where it ends. */
static enum err_code try_row(struct reader *reader,
                             struct chunk *chunk,
                             size_t *line_out,
                             bool *any_out,
                             struct err *err)
{
    struct str text = strbuf_str(&reader->text);
    if (reader->is_json) {
        struct object_reader objects = { text, reader->at, reader->line };
        object_rows_skip(&objects);
        enum err_code code = ERR_OK;
        *any_out = objects.at < text.len;
        *line_out = objects.line;
        if (*any_out) {
            code = object_rows_next(&reader->table.columns, &objects, &reader->form,
                                    chunk, err);
        }
        reader->csv.at = code == ERR_AGAIN ? text.len : objects.at;
        reader->csv.line = objects.line;
        return code == ERR_AGAIN ? ERR_INVALID : code;
    }
    reader->csv.text = text;
    reader->csv.at = reader->at;
    reader->csv.line = reader->line;
    cell_reader_skip_rules(&reader->csv);
    *line_out = reader->csv.line;
    return table_rows_next(&reader->table, &reader->csv, &reader->form, chunk, any_out,
                           err);
}

/* The row at the place continues after the text that is there. */
static enum err_code
more_of_row(struct reader *reader, enum err_code code, struct err *err)
{
    if (reader->text.len - reader->at < ROW_BYTES_MAX) {
        settle(reader);
        return read_more(reader, err);
    }
    return code != ERR_OK ? code : err_set(err, ERR_TOOBIG, "the row is too long");
}

static void end_row(struct chunk *chunk, size_t line)
{
    vec_push(&chunk->at, line);
    lines_end(&chunk->sent);
    lines_end(&chunk->shown);
}

/* Adds the next row, if any is left; blank ones are none. */
static enum err_code
next_row(struct reader *reader, struct chunk *chunk, struct err *err)
{
    enum err_code code = ERR_OK;
    bool any = false;
    while (code == ERR_OK && !any
           && (reader->at < reader->text.len || !reader->ended)) {
        size_t line = reader->line;
        code = try_row(reader, chunk, &line, &any, err);
        if (reader->csv.at >= reader->text.len && !reader->ended) {
            any = false;
            code = more_of_row(reader, code, err);
        } else if (code == ERR_OK) {
            reader->at = reader->csv.at;
            reader->line = reader->csv.line;
        }
        if (code == ERR_OK && any) {
            end_row(chunk, line);
            reader->rows++;
        } else {
            lines_undo(&chunk->sent);
            lines_undo(&chunk->shown);
        }
        if (code != ERR_OK && code != ERR_CLOSED) {
            err_wrap(err, "%s: row %llu, line %zu", reader->path,
                     (unsigned long long)reader->rows + 1, line);
        }
    }
    return code;
}

static struct place place_of(struct reader *reader)
{
    struct place place = { .rows = reader->rows, .line = reader->line };
    settle(reader);
    place.text = reader->base;
    hash_of(reader->sum, &place.hash);
    return place;
}

enum err_code
reader_next(struct reader *reader, size_t rows, struct chunk **out, struct err *err)
{
    struct chunk *chunk = chunk_create();
    enum err_code code = ERR_OK;
    chunk->begin = place_of(reader);
    for (size_t had = 0;
         code == ERR_OK && had < rows && chunk->sent.text.len < CHUNK_BYTES_MAX;) {
        code = next_row(reader, chunk, err);
        if (chunk_rows(chunk) == had) {
            break;
        }
        had++;
    }
    /* Rows before a bad one go their way; that is met again by the next call. */
    code = chunk_rows(chunk) > 0 && code != ERR_CLOSED ? ERR_OK : code;
    if (code != ERR_OK || chunk_rows(chunk) == 0) {
        chunk_destroy(chunk);
        *out = NULL;
        return code;
    }
    chunk->end = place_of(reader);
    *out = chunk;
    return ERR_OK;
}

const char *reader_request(const struct reader *reader,
                           const struct chunk *chunk,
                           size_t from,
                           size_t to,
                           struct strbuf *body)
{
    struct str rows = lines_between(&chunk->sent, from, to);
    if (!reader->is_json) {
        strbuf_add_str(body, strbuf_str(&reader->head));
        strbuf_add_str(body, rows);
        return "text/csv";
    }
    strbuf_adds(body, "{\"dataframe_records\":[");
    strbuf_add_str(body, str_sub(rows, 0, rows.len - 1)); /* without the last comma */
    strbuf_adds(body, "]}");
    return "application/json";
}
