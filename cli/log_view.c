/* SPDX-License-Identifier: Apache-2.0 */
/* log_view.c – lines of one attempt's log on stdout.
 * Owns the paging, the unfinished line, and the lines around matches; memory is bounded
 * by them. Knows the `log` look-up. Does not know sweeps, or when to read on.
 *
 * Files and pipes get the bytes as they were printed, a terminal only what it can show
 * and colours: a trial must not set its title, write its clipboard or clear it. */
#include "cli/log_view.h"

#include <stdio.h>

#include "base/json_reader.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/pattern.h"
#include "base/printable.h"
#include "base/str.h"
#include "cli/io/output.h"

/* Bytes asked for at once. */
#define PIECE_BYTES ((int64_t)256 * 1024)
/* A piece, where it is no UTF-8 three times as long, behind an unfinished line. */
#define TEXT_BYTES_MAX ((size_t)4 * PIECE_BYTES + LINE_BYTES_MAX)
/* Lines kept for a match that may follow. */
#define BEFORE_BYTES_MAX ((size_t)4 * 1024 * 1024)

/* NOLINTNEXTLINE(readability-non-const-parameter): the view owns them */
void log_view_init(struct log_view *view, char *run, char *prefix, int64_t attempt)
{
    *view = (struct log_view){ .run = run,
                               .prefix = prefix,
                               .attempt = attempt,
                               .on_terminal = output_stdout_is_tty() };
    strbuf_init(&view->text, TEXT_BYTES_MAX);
    strbuf_init(&view->before, BEFORE_BYTES_MAX);
}

void log_view_fini(struct log_view *view)
{
    strbuf_fini(&view->text);
    strbuf_fini(&view->before);
    mem_free(view->run);
    mem_free(view->prefix);
}

bool log_view_is_over(const struct log_view *view)
{
    return view->ended && view->offset >= view->size;
}

/* ---- showing ----------------------------------------------------------------------
 */

/* What cannot be written is noted by stdout. */
static void put(const struct log_view *view, struct str text)
{
    AUTO_STRBUF struct strbuf shown = STRBUF_INIT(SIZE_MAX / 2);
    if (view->on_terminal) {
        printable_add_lines(text, &shown);
        text = strbuf_str(&shown);
    }
    IGNORE_ERR(fwrite(text.ptr, 1, text.len, stdout) < text.len,
               "ferror tells at the end");
}

/* Whole lines, each behind the prefix. */
static void put_lines(const struct log_view *view, struct str lines)
{
    const char *prefix = view->prefix != NULL ? view->prefix : "";
    struct str rest = lines;
    while (rest.len > 0) {
        size_t len = str_chr(rest, '\n');
        len += len < rest.len ? 1 : 0;
        IGNORE_ERR(fputs(prefix, stdout), "ferror tells at the end");
        put(view, str_sub(rest, 0, len));
        rest = str_sub(rest, len, rest.len);
    }
}

static void keep_before(struct log_view *view, struct str line, uint32_t context)
{
    if (view->before_len == context) {
        view->gap = view->any;
        if (context == 0) {
            return;
        }
        strbuf_consume(&view->before, str_chr(strbuf_str(&view->before), '\n') + 1);
        view->before_len--;
    }
    strbuf_add_str(&view->before, line);
    view->before_len++;
}

/* Shows the line if it matches or stands near one that does. */
static void
filter_line(struct log_view *view, struct str line, struct log_filter *filter)
{
    struct pattern_match match;
    bool hit = pattern_match(filter->pattern, str_sub(line, 0, line.len - 1), 0, &match)
               == ERR_OK;
    if (!hit && view->behind == 0) {
        keep_before(view, line, filter->context);
        return;
    }
    if (hit) {
        if (view->gap && filter->context > 0) {
            IGNORE_ERR(fputs("--\n", stdout), "ferror tells at the end");
        }
        put_lines(view, strbuf_str(&view->before));
        strbuf_reset(&view->before);
        view->before_len = 0;
        filter->matches++;
    }
    put_lines(view, line);
    view->behind = hit ? filter->context : view->behind - 1;
    view->gap = false;
    view->any = true;
}

/* One line with its end. */
static void show_line(struct log_view *view, struct str line, struct log_filter *filter)
{
    if (view->skip > 0) {
        view->skip--;
    } else if (filter->pattern != NULL) {
        filter_line(view, line, filter);
    } else {
        put_lines(view, line);
    }
}

/* Shows whole lines; one that is longer than any line may be, or the last, as it is. */
static void show_text(struct log_view *view, struct log_filter *filter)
{
    struct str rest = strbuf_str(&view->text);
    size_t end = 0;
    while ((end = str_chr(rest, '\n')) < rest.len) {
        show_line(view, str_sub(rest, 0, end + 1), filter);
        rest = str_sub(rest, end + 1, rest.len);
    }
    bool cut = rest.len > LINE_BYTES_MAX || (rest.len > 0 && log_view_is_over(view));
    if (cut && view->prefix == NULL && filter->pattern == NULL && view->skip == 0) {
        put(view, rest);
        rest.len = 0;
    } else if (cut) {
        AUTO_FREE char *line = mem_printf("%.*s\n", STR_ARG(rest));
        show_line(view, str_from(line), filter);
        rest.len = 0;
    }
    strbuf_consume(&view->text, view->text.len - rest.len);
}

/* ---- reading ----------------------------------------------------------------------
 */

/* Appends a piece and moves behind it. */
static enum err_code
take_piece(struct log_view *view, const json_t *piece, struct err *err)
{
    const json_t *data = json_object_get(piece, "data");
    struct json_reader r = json_reader(piece, err);
    view->size = json_read_i64(&r, "size");
    view->ended = json_read_bool(&r, "ended");
    json_read_opt_i64(&r, "attempt", &view->attempt);
    view->at = json_read_i64(&r, "offset");
    view->offset = json_read_i64(&r, "next");
    if (r.code == ERR_OK) {
        strbuf_add(&view->text, json_string_value(data), json_string_length(data));
    }
    return r.code;
}

/* The same for the one at the offset, which is asked for. */
static enum err_code
next_piece(struct log_view *view, struct look *look, struct err *err)
{
    AUTO_JSON json_t *args = json_object();
    AUTO_JSON json_t *answer = NULL;
    json_put_str(args, "run", view->run);
    json_put_i64(args, "offset", view->offset);
    json_put_i64(args, "limit", PIECE_BYTES);
    if (view->attempt != 0) {
        json_put_i64(args, "attempt", view->attempt);
    }
    enum err_code code = look_query(look, "log", args, &answer, err);
    return code == ERR_OK ? take_piece(view, answer, err) : code;
}

/* Starts so far before the end that `tail` lines are left; as the bytes of a piece are
 * not those of the log where it is no UTF-8, lines are counted, not bytes. */
static size_t count_lines(const struct strbuf *text)
{
    size_t lines = 0;
    for (size_t i = 0; i < text->len; i++) {
        lines += text->ptr[i] == '\n';
    }
    return lines;
}

bool log_view_take(struct log_view *view,
                   const json_t *piece,
                   struct log_filter *filter)
{
    struct err err = {};
    if (!json_is_object(piece) || json_int(piece, "attempt") != view->attempt
        || take_piece(view, piece, &err) != ERR_OK) {
        return false;
    }
    size_t lines = count_lines(&view->text);
    if (filter->tail > 0 && view->at > 0 && lines <= filter->tail) {
        view->offset = 0; /* too few: they are looked for */
        view->ended = false;
        strbuf_reset(&view->text);
        return false;
    }
    view->skip = filter->tail > 0 && lines > filter->tail ? lines - filter->tail : 0;
    show_text(view, filter);
    return view->offset > 0;
}

static enum err_code
seek_tail(struct log_view *view, struct look *look, uint32_t tail, struct err *err)
{
    enum err_code code = next_piece(view, look, err);
    int64_t from = view->size;
    uint64_t lines = 0;
    while (code == ERR_OK && from > 0 && lines <= tail) {
        int64_t to = from;
        from = from > PIECE_BYTES ? from - PIECE_BYTES : 0;
        view->offset = from;
        while (code == ERR_OK && view->offset < to) {
            strbuf_reset(&view->text);
            code = next_piece(view, look, err);
            from = MIN_OF(view->at, from); /* of what was cut out */
            for (size_t i = 0; i < view->text.len; i++) {
                lines += view->text.ptr[i] == '\n';
            }
        }
    }
    view->skip = lines > tail ? lines - tail : 0;
    view->offset = from;
    strbuf_reset(&view->text);
    return code;
}

enum err_code log_view_read(struct log_view *view,
                            struct look *look,
                            struct log_filter *filter,
                            bool *moved_out,
                            struct err *err)
{
    enum err_code code = ERR_OK;
    if (filter->tail > 0 && view->offset == 0) {
        code = seek_tail(view, look, filter->tail, err);
    }
    int64_t before = -1;
    while (code == ERR_OK && view->offset != before) {
        before = view->offset;
        code = next_piece(view, look, err);
        *moved_out = *moved_out || view->offset != before;
        show_text(view, filter);
    }
    return code;
}
