/* SPDX-License-Identifier: Apache-2.0 */
/* writer.c – writes the partial output, checkpoints it, and renames it at the end.
 * A checkpoint enters the journal only after its output is on disk. */
#include "serving/score/score.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include <zlib.h>

#include "base/json_reader.h"
#include "base/printable.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "serving/score/internal.h"

/* Increment it when the same settings start to give a different output. */
#define JOURNAL_VERSION 3

#define TEXT_BYTES_MAX ((size_t)1024 * 1024 * 1024)
/* Checkpoint intervals, in time and in input. They bound the work that a crash
 * loses. */
#define MARK_EVERY_MS    1000
#define MARK_EVERY_BYTES ((uint64_t)16 * 1024 * 1024)
#define READ_BYTES       ((size_t)256 * 1024)
/* Limit of the rejected rows that wait for the first prediction. */
#define HELD_BYTES_MAX ((size_t)64 * 1024 * 1024)

struct writer {
    const struct reader *reader;
    char *target;     /* NULL: written to as it is, without a journal */
    char *part;       /* its name until it is complete */
    const char *name; /* for messages */
    int fd;
    json_t *about; /* the settings that must match in order to resume */
    char *model;
    bool errors;
    bool is_gzip;
    struct journal journal;
    struct predictions predictions;
    bool begun;        /* the columns are known, and their names written */
    struct lines held; /* until then: the cells, then the error, of each rejected row */
    struct journal_mark done;
    struct journal_mark marked;
    struct mono marked_at;
    struct strbuf text;
};

/* ---- marks ---- */

static enum err_code mark(struct writer *writer, struct err *err)
{
    if (writer->target == NULL || writer->done.bytes == writer->marked.bytes) {
        return ERR_OK;
    }
    if (fdatasync(writer->fd) != 0) {
        return err_set_errno(err, errno, "cannot write '%s'", writer->part);
    }
    writer->marked = writer->done;
    writer->marked_at = clock_mono();
    return journal_add(&writer->journal, &writer->done, err);
}

static bool mark_is_due(const struct writer *writer)
{
    uint64_t text = writer->done.place.text - writer->marked.place.text;
    return text >= MARK_EVERY_BYTES
           || mono_diff_ms(clock_mono(), writer->marked_at) >= MARK_EVERY_MS;
}

/* ---- the beginning ---- */

/* The names of the input's columns, as the output has them. */
static void add_titles(const struct writer *writer, struct strbuf *out)
{
    const struct form *form = reader_form(writer->reader);
    const struct row_columns *columns = reader_columns(writer->reader);
    for (size_t i = 0; i < columns->list.len; i++) {
        if (i > 0) {
            strbuf_addc(out, form->sep);
        }
        form_add_text(form, str_from(columns->list.ptr[i].name), out);
    }
}

static json_t *about(const struct writer *writer, const struct writer_config *config)
{
    const struct form *form = reader_form(writer->reader);
    AUTO_STRBUF struct strbuf titles = STRBUF_INIT(TEXT_BYTES_MAX);
    AUTO_FREE char *format =
        mem_printf("%s %c%c%s", form->json ? "jsonl" : "table", form->sep,
                   form->decimal, writer->is_gzip ? " gzip" : "");
    AUTO_STRBUF struct strbuf reading = STRBUF_INIT(TEXT_BYTES_MAX);
    json_t *about = json_object();
    reader_describe(writer->reader, &reading);
    add_titles(writer, &titles);
    json_put_optional(about, "model_hash", config->model_hash);
    json_put_optional(about, "params", config->params);
    json_put_optional(about, "env", config->env);
    json_put_bool(about, "unbatched", config->is_unbatched);
    json_put_optional(about, "watched", config->is_watched ? "yes" : NULL);
    json_put_bool(about, "errors", config->errors);
    json_put_str(about, "format", format);
    json_put_str(about, "columns", strbuf_cstr(&titles));
    json_put_str(about, "reading", strbuf_cstr(&reading));
    return about;
}

/* Why the output of the run with this head cannot be continued; NULL: it can. Owned. */
static char *difference(const json_t *head, const json_t *now)
{
    static const struct {
        const char *key;
        const char *text;
    } settings[] = {
        { "params", "was written with different --params" },
        { "env", "was written with a different --env" },
        { "unbatched", "was written with a different --batch" },
        { "errors", "was written with a different setting of --keep-going" },
        { "format", "has a different format" },
        { "columns", "has different columns" },
        { "reading", "was read with different column types or table options" },
    };
    const json_t *then = json_object_get(head, "about");
    const char *hash = json_str(now, "model_hash");
    if (json_int(head, "version") != JOURNAL_VERSION) {
        return mem_strdup(
            "the partial output was written by another version of winnow");
    }
    if (json_str(now, "watched") != NULL) {
        return mem_strdup(
            "--watch samples the whole file, so the partial output cannot be used");
    }
    if (hash == NULL || json_str(then, "model_hash") == NULL) {
        return mem_strdup("the model of the partial output cannot be identified");
    }
    if (strcmp(hash, json_text(then, "model_hash")) != 0) {
        return mem_printf("the partial output was written by a different model (%s, "
                          "content hash %.8s, now %.8s)",
                          json_text(head, "model"), json_text(then, "model_hash"),
                          hash);
    }
    for (size_t i = 0; i < ARRAY_LEN(settings); i++) {
        const json_t *before = json_object_get(then, settings[i].key);
        const json_t *after = json_object_get(now, settings[i].key);
        if (before != after && !json_equal(before, after)) {
            return mem_printf("the partial output %s", settings[i].text);
        }
    }
    return NULL;
}

/* Whether the output between two checkpoints is as it was written. */
static bool
is_intact(int fd, const struct journal_mark *from, const struct journal_mark *to)
{
    AUTO_FREE Bytef *buffer = mem_alloc(READ_BYTES);
    uLong checksum = from->checksum;
    for (uint64_t at = from->bytes; at < to->bytes;) {
        size_t len =
            to->bytes - at < READ_BYTES ? (size_t)(to->bytes - at) : READ_BYTES;
        ssize_t got = pread(fd, buffer, len, (off_t)at);
        if (got <= 0) {
            return false;
        }
        checksum = crc32(checksum, buffer, (uInt)got);
        at += (uint64_t)got;
    }
    return checksum == to->checksum;
}

/* Advances the reader past the rows whose input and output are unchanged. */
static enum err_code
pass_done(struct writer *writer, struct reader *reader, char **why_out, struct err *err)
{
    struct journal *journal = &writer->journal;
    size_t passed = 0;
    for (; passed < journal->marks.len; passed++) {
        const struct journal_mark *next = &journal->marks.ptr[passed];
        bool intact = is_intact(writer->fd, &writer->done, next);
        bool same = false;
        enum err_code code =
            intact ? reader_pass(reader, &next->place, &same, err) : ERR_OK;
        if (code != ERR_OK) {
            return code;
        }
        if (!same) {
            *why_out = mem_printf("the %s has changed after row %llu",
                                  intact ? "input" : "partial output",
                                  (unsigned long long)writer->done.place.rows);
            break;
        }
        writer->done = *next;
        writer->marked = *next;
        writer->begun = true;
    }
    return passed == journal->marks.len ? ERR_OK : journal_cut(journal, passed, err);
}

/* Resumes the output of an earlier run with the same settings, and its columns. */
static enum err_code
look_back(struct writer *writer, struct reader *reader, char **why_out, struct err *err)
{
    const json_t *head = writer->journal.head;
    struct stat st;
    if (head == NULL || fstat(writer->fd, &st) != 0 || st.st_size == 0) {
        return ERR_OK;
    }
    *why_out = difference(head, writer->about);
    if (*why_out != NULL) {
        return ERR_OK;
    }
    enum err_code code = predictions_load(&writer->predictions,
                                          json_object_get(head, "predictions"), err);
    return code == ERR_OK ? pass_done(writer, reader, why_out, err) : code;
}

/* Truncates the output to the last valid checkpoint. */
static enum err_code cut_rest(struct writer *writer, struct err *err)
{
    off_t size = (off_t)writer->done.bytes;
    if (ftruncate(writer->fd, size) != 0 || lseek(writer->fd, size, SEEK_SET) != size) {
        return err_set_errno(err, errno, "cannot write '%s'", writer->part);
    }
    return ERR_OK;
}

static enum err_code open_part(struct writer *writer, struct err *err)
{
    AUTO_FREE char *journal = mem_printf("%s" WRITER_JOURNAL, writer->target);
    writer->part = mem_printf("%s" WRITER_PART, writer->target);
    writer->name = writer->part;
    enum err_code code = journal_open(journal, &writer->journal, err);
    if (code != ERR_OK) {
        return code;
    }
    writer->fd = open(writer->part, O_RDWR | O_CREAT | O_CLOEXEC, 0666);
    return writer->fd >= 0
               ? ERR_OK
               : err_set_errno(err, errno, "cannot write '%s'", writer->part);
}

/* The output's path with links resolved; NULL for stdout, devices and pipes. */
static char *target_of(const char *path)
{
    struct stat st;
    char *real = NULL;
    if (path == NULL || strcmp(path, "-") == 0) {
        return NULL;
    }
    if (stat(path, &st) != 0) {
        return mem_strdup(path);
    }
    if (!S_ISREG(st.st_mode) || fsx_real_path(path, &real, NULL) != ERR_OK) {
        return NULL;
    }
    return real;
}

static enum err_code
open_plain(struct writer *writer, const char *path, struct err *err)
{
    bool is_stdout = path == NULL || strcmp(path, "-") == 0;
    writer->name = is_stdout ? "standard output" : path;
    writer->fd = is_stdout ? dup(STDOUT_FILENO) : open(path, O_WRONLY | O_CLOEXEC);
    return writer->fd >= 0
               ? ERR_OK
               : err_set_errno(err, errno, "cannot write '%s'", writer->name);
}

enum err_code writer_open(const struct writer_config *config,
                          struct reader *reader,
                          struct writer **out,
                          char **why_out,
                          struct err *err)
{
    struct writer *writer = mem_alloc(sizeof *writer);
    *writer = (struct writer){ .reader = reader,
                               .target = target_of(config->path),
                               .fd = -1,
                               .model = mem_strdup(config->model),
                               .errors = config->errors,
                               .is_gzip = output_name_is_gzip(config->path),
                               .journal = { .fd = -1 },
                               .marked_at = clock_mono(),
                               .text = STRBUF_INIT(TEXT_BYTES_MAX) };
    lines_init(&writer->held);
    writer->about = about(writer, config);
    enum err_code code = ERR_OK;
    if (writer->target == NULL) {
        code = open_plain(writer, config->path, err);
    } else {
        code = open_part(writer, err);
        code = code == ERR_OK ? look_back(writer, reader, why_out, err) : code;
        code = code == ERR_OK && writer->begun ? cut_rest(writer, err) : code;
    }
    if (code != ERR_OK) {
        writer_close(writer);
        return code;
    }
    *out = writer;
    return ERR_OK;
}

uint64_t writer_rows(const struct writer *writer)
{
    return writer->done.place.rows;
}

uint64_t writer_failed_rows(const struct writer *writer)
{
    return writer->done.failed;
}

/* ---- rows ---- */

static enum err_code add_row(struct writer *writer,
                             struct str cells,
                             const struct reply *reply,
                             struct err *err)
{
    const struct form *form = reader_form(writer->reader);
    strbuf_add_str(&writer->text, cells);
    enum err_code code =
        predictions_add(&writer->predictions, form, reply, &writer->text, err);
    strbuf_adds(&writer->text, form->json ? "}\n" : "\n");
    return code;
}

/* Holds back a chunk of rejected rows while the columns are unknown. False: it is to be
 * written now. */
static bool hold_back(struct writer *writer, const struct chunk *chunk)
{
    if (writer->begun || !writer->errors || predictions_exist(chunk)
        || writer->held.text.len >= HELD_BYTES_MAX) {
        return false;
    }
    for (size_t row = 0; row < chunk_rows(chunk); row++) {
        strbuf_add_str(&writer->held.text, lines_between(&chunk->shown, row, row + 1));
        lines_end(&writer->held);
        strbuf_add_str(&writer->held.text, chunk->replies[row].text);
        lines_end(&writer->held);
    }
    writer->done.failed += chunk_rows(chunk);
    return true;
}

static void add_held_rows(struct writer *writer)
{
    const struct lines *held = &writer->held;
    for (size_t i = 0; i < held->ends.len; i += 2) {
        const struct reply reply = { ERR_USAGE, lines_between(held, i + 1, i + 2) };
        struct err cause;
        IGNORE_ERR(add_row(writer, lines_between(held, i, i + 1), &reply, &cause),
                   "it is in the error column");
    }
}

/* The first predictions determine the columns. An earlier output is discarded only now,
 * so that a run that fails to start does not destroy it. */
static enum err_code
begin(struct writer *writer, const struct chunk *chunk, struct err *err)
{
    const struct form *form = reader_form(writer->reader);
    predictions_fini(&writer->predictions);
    predictions_find(&writer->predictions, chunk, reader_columns(writer->reader),
                     writer->errors);
    if (!form->json) {
        add_titles(writer, &writer->text);
        predictions_titles(&writer->predictions, form, &writer->text);
        strbuf_addc(&writer->text, '\n');
    }
    add_held_rows(writer);
    writer->begun = true;
    if (writer->target == NULL) {
        return ERR_OK;
    }
    AUTO_JSON json_t *head = json_object();
    json_put_i64(head, "version", JOURNAL_VERSION);
    json_put_str(head, "model", writer->model);
    json_put(head, "about", json_incref(writer->about));
    json_put(head, "predictions", predictions_save(&writer->predictions));
    enum err_code code = cut_rest(writer, err);
    return code == ERR_OK ? journal_begin(&writer->journal, head, err) : code;
}

/* Writes the buffered text, and advances `mark` past it. */
static enum err_code write_text(struct writer *writer,
                                bool is_last,
                                struct journal_mark *mark,
                                struct err *err)
{
    AUTO_STRBUF struct strbuf encoded = STRBUF_INIT(2 * TEXT_BYTES_MAX);
    struct str bytes = strbuf_str(&writer->text);
    if (writer->text.toobig) {
        return err_set(err, ERR_TOOBIG, "the predictions for some rows are too long");
    }
    if (writer->is_gzip) {
        gzip_output_add(&mark->gzip, bytes, is_last, &encoded);
        bytes = strbuf_str(&encoded);
    } else if (isatty(writer->fd)) {
        if (reader_form(writer->reader)->json) {
            printable_add_json(bytes, &encoded);
        } else {
            printable_add(bytes, "\n\t", &encoded);
        }
        bytes = strbuf_str(&encoded);
    }
    mark->bytes += bytes.len;
    if (bytes.len > 0 && writer->target != NULL) {
        mark->checksum =
            (uint32_t)crc32(mark->checksum, (const Bytef *)bytes.ptr, (uInt)bytes.len);
    }
    enum err_code code = fsx_write_all(writer->fd, bytes.ptr, bytes.len, err);
    if (code != ERR_OK) {
        (void)err_wrap(err, "%s", writer->name);
    }
    return code;
}

enum err_code
writer_add(struct writer *writer, const struct chunk *chunk, struct err *err)
{
    if (hold_back(writer, chunk)) {
        return ERR_OK;
    }
    struct journal_mark next = writer->done;
    struct err cause = {};
    strbuf_reset(&writer->text);
    enum err_code code = writer->begun ? ERR_OK : begin(writer, chunk, err);
    for (size_t row = 0; row < chunk_rows(chunk) && code == ERR_OK; row++) {
        struct str cells = lines_between(&chunk->shown, row, row + 1);
        if (add_row(writer, cells, &chunk->replies[row], &cause) == ERR_OK) {
            continue;
        }
        next.failed++;
        if (!writer->errors) {
            uint64_t number = chunk->begin.rows + row + 1;
            code = err_set(err, cause.code, "row %llu, line %zu: %s",
                           (unsigned long long)number, chunk->at.ptr[row], cause.msg);
        }
    }
    code = code == ERR_OK ? write_text(writer, false, &next, err) : code;
    if (code != ERR_OK) {
        return code;
    }
    next.place = chunk->end;
    writer->done = next;
    return mark_is_due(writer) ? mark(writer, err) : ERR_OK;
}

enum err_code writer_finish(struct writer *writer, struct err *err)
{
    /* A copy, because no checkpoint may include the end of a gzip file. */
    struct journal_mark end = writer->done;
    strbuf_reset(&writer->text);
    enum err_code code = writer->begun ? ERR_OK : begin(writer, NULL, err);
    code = code == ERR_OK ? write_text(writer, true, &end, err) : code;
    if (code != ERR_OK || writer->target == NULL) {
        return code;
    }
    if (fsync(writer->fd) != 0 || rename(writer->part, writer->target) != 0) {
        return err_set_errno(err, errno, "cannot write '%s'", writer->target);
    }
    journal_remove(&writer->journal);
    fsx_fd_cleanup(&writer->fd);
    return fsx_sync_parent(writer->target, err);
}

void writer_discard(struct writer *writer)
{
    if (writer->fd >= 0 && writer->target != NULL) {
        (void)unlink(writer->part);
        journal_remove(&writer->journal);
        fsx_fd_cleanup(&writer->fd);
    }
}

void writer_close(struct writer *writer)
{
    struct stat st;
    if (writer == NULL) {
        return;
    }
    if (writer->fd >= 0 && fstat(writer->fd, &st) == 0 && st.st_size == 0) {
        writer_discard(writer);
    }
    if (writer->fd >= 0 && writer->journal.fd >= 0) {
        IGNORE_ERR(mark(writer, NULL), "then a little more is done again");
    }
    predictions_fini(&writer->predictions);
    journal_close(&writer->journal);
    fsx_fd_cleanup(&writer->fd);
    strbuf_fini(&writer->text);
    lines_fini(&writer->held);
    json_decref(writer->about);
    mem_free(writer->model);
    mem_free(writer->part);
    mem_free(writer->target);
    mem_free(writer);
}
