/* SPDX-License-Identifier: Apache-2.0 */
/* writer.c – writes the partial output, checkpoints it, and renames it at the end.
 * A checkpoint enters the journal only after its output is on disk. */
#include "serving/score/writer.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/json_reader.h"
#include "base/mem.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"
#include "serving/score/journal.h"
#include "serving/score/predictions.h"

#define TEXT_BYTES_MAX ((size_t)1024 * 1024 * 1024)
/* Checkpoint intervals, in time and in input. They bound the work that a crash loses.
 */
#define MARK_EVERY_MS    1000
#define MARK_EVERY_BYTES ((uint64_t)16 * 1024 * 1024)

struct writer {
    const struct reader *reader;
    char *target;     /* NULL: written to as it is, without a journal */
    char *part;       /* its name until it is whole */
    const char *name; /* for messages */
    int fd;
    json_t *about; /* the settings that must match in order to resume */
    bool errors;
    struct journal journal;
    struct predictions predictions;
    bool begun; /* the columns are known, and their names written */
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

static json_t *about(const struct writer *writer, const char *model)
{
    const struct form *form = reader_form(writer->reader);
    AUTO_STRBUF struct strbuf titles = STRBUF_INIT(TEXT_BYTES_MAX);
    json_t *about = json_object();
    add_titles(writer, &titles);
    json_put_str(about, "model", model);
    json_put_str(about, "columns", form->json ? "" : strbuf_cstr(&titles));
    json_put_str(about, "format", form->json ? "json" : (char[]){ form->sep, '\0' });
    json_put_bool(about, "errors", writer->errors);
    return about;
}

/* Describes how this run differs from the previous one; owned. */
static char *difference(const json_t *then, const json_t *now)
{
    const char *model = json_str(then, "model");
    if (model != NULL && strcmp(model, json_text(now, "model")) != 0) {
        return mem_printf("the partial output was written by %s", model);
    }
    return mem_strdup("the partial output has different columns");
}

/* Brings the reader after what is done already. size: bytes of the output so far. */
static enum err_code pass_done(struct writer *writer,
                               struct reader *reader,
                               uint64_t size,
                               char **why_out,
                               struct err *err)
{
    struct journal *journal = &writer->journal;
    size_t passed = 0;
    bool same = true;
    while (passed < journal->marks.len && same
           && journal->marks.ptr[passed].bytes <= size) {
        enum err_code code =
            reader_pass(reader, &journal->marks.ptr[passed].place, &same, err);
        if (code != ERR_OK) {
            return code;
        }
        passed += same ? 1 : 0;
    }
    if (passed > 0) {
        writer->done = journal->marks.ptr[passed - 1];
        writer->marked = writer->done;
        writer->begun = true;
    }
    if (!same) {
        *why_out = mem_printf("the input has changed after row %llu",
                              (unsigned long long)writer->done.place.rows);
    }
    return passed == journal->marks.len ? ERR_OK : journal_cut(journal, passed, err);
}

/* Whether an earlier process made the same output, and of which columns. */
static enum err_code
look_back(struct writer *writer, struct reader *reader, char **why_out, struct err *err)
{
    const json_t *head = writer->journal.head;
    const json_t *then = json_object_get(head, "about");
    struct stat st;
    if (head == NULL || fstat(writer->fd, &st) != 0 || st.st_size == 0) {
        return ERR_OK;
    }
    if (!json_equal(then, writer->about)) {
        *why_out = difference(then, writer->about);
        return ERR_OK;
    }
    enum err_code code = predictions_load(&writer->predictions,
                                          json_object_get(head, "predictions"), err);
    return code == ERR_OK
               ? pass_done(writer, reader, (uint64_t)st.st_size, why_out, err)
               : code;
}

/* Cuts off what no mark covers. */
static enum err_code cut_rest(struct writer *writer, struct err *err)
{
    off_t size = (off_t)writer->done.bytes;
    if (ftruncate(writer->fd, size) != 0 || lseek(writer->fd, size, SEEK_SET) != size) {
        return err_set_errno(err, errno, "cannot write '%s'", writer->part);
    }
    if (!writer->begun) {
        predictions_fini(&writer->predictions);
    }
    return ERR_OK;
}

static enum err_code open_part(struct writer *writer, struct err *err)
{
    AUTO_FREE char *journal = mem_printf("%s.journal", writer->target);
    writer->part = mem_printf("%s.part", writer->target);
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

/* The file that the path means, also after a link; NULL: it is none, or standard
 * output. */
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
                               .errors = config->errors,
                               .journal = { .fd = -1 },
                               .marked_at = clock_mono(),
                               .text = STRBUF_INIT(TEXT_BYTES_MAX) };
    writer->about = about(writer, config->model);
    enum err_code code = ERR_OK;
    if (writer->target == NULL) {
        code = open_plain(writer, config->path, err);
    } else {
        code = open_part(writer, err);
        code = code == ERR_OK ? look_back(writer, reader, why_out, err) : code;
        code = code == ERR_OK ? cut_rest(writer, err) : code;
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

/* ---- rows ---- */

/* The first predictions determine the columns. */
static enum err_code
begin(struct writer *writer, const struct chunk *chunk, struct err *err)
{
    const struct form *form = reader_form(writer->reader);
    predictions_find(&writer->predictions, chunk, reader_columns(writer->reader),
                     writer->errors);
    if (!form->json) {
        add_titles(writer, &writer->text);
        predictions_titles(&writer->predictions, form, &writer->text);
        strbuf_addc(&writer->text, '\n');
    }
    writer->begun = true;
    if (writer->target == NULL) {
        return ERR_OK;
    }
    AUTO_JSON json_t *head = json_object();
    json_put(head, "about", json_incref(writer->about));
    json_put(head, "predictions", predictions_save(&writer->predictions));
    return journal_begin(&writer->journal, head, err);
}

static enum err_code
add_row(struct writer *writer, const struct chunk *chunk, size_t row, struct err *err)
{
    const struct form *form = reader_form(writer->reader);
    const struct reply *reply = &chunk->replies[row];
    if (reply->code != ERR_OK && !writer->errors) {
        return err_set(err, reply->code, "%.*s", STR_ARG(reply->text));
    }
    strbuf_add_str(&writer->text, lines_between(&chunk->shown, row, row + 1));
    enum err_code code =
        predictions_add(&writer->predictions, form, reply, &writer->text, err);
    strbuf_adds(&writer->text, form->json ? "}\n" : "\n");
    return code;
}

static enum err_code write_text(struct writer *writer, struct err *err)
{
    if (writer->text.toobig) {
        return err_set(err, ERR_TOOBIG, "the predictions for some rows are too long");
    }
    enum err_code code =
        fsx_write_all(writer->fd, writer->text.ptr, writer->text.len, err);
    if (code != ERR_OK) {
        err_wrap(err, "%s", writer->name);
    }
    return code;
}

enum err_code
writer_add(struct writer *writer, const struct chunk *chunk, struct err *err)
{
    strbuf_reset(&writer->text);
    enum err_code code = writer->begun ? ERR_OK : begin(writer, chunk, err);
    for (size_t row = 0; row < chunk_rows(chunk) && code == ERR_OK; row++) {
        code = add_row(writer, chunk, row, err);
        if (code != ERR_OK) {
            uint64_t before = chunk->begin.rows + row;
            err_wrap(err, "row %llu, line %zu", (unsigned long long)before + 1,
                     chunk->at.ptr[row]);
        }
    }
    code = code == ERR_OK ? write_text(writer, err) : code;
    if (code != ERR_OK) {
        return code;
    }
    writer->done.place = chunk->end;
    writer->done.bytes += writer->text.len;
    return mark_is_due(writer) ? mark(writer, err) : ERR_OK;
}

enum err_code writer_finish(struct writer *writer, struct err *err)
{
    enum err_code code = ERR_OK;
    if (!writer->begun) {
        strbuf_reset(&writer->text);
        code = begin(writer, NULL, err);
        code = code == ERR_OK ? write_text(writer, err) : code;
    }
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

void writer_close(struct writer *writer)
{
    if (writer == NULL) {
        return;
    }
    if (writer->fd >= 0 && writer->journal.fd >= 0) {
        IGNORE_ERR(mark(writer, NULL), "then a little more is done again");
    }
    predictions_fini(&writer->predictions);
    journal_close(&writer->journal);
    fsx_fd_cleanup(&writer->fd);
    strbuf_fini(&writer->text);
    json_decref(writer->about);
    mem_free(writer->part);
    mem_free(writer->target);
    mem_free(writer);
}
