/* SPDX-License-Identifier: Apache-2.0 */
/* metric_file.c – splits a metrics file into lines and passes each to the JSON, table
 * or NAME=VALUE reader. The three can be distinguished, so one file may mix them. */
#include "metrics/formats/metric_file.h"

#include "base/base.h"
#include "base/plain_text.h"
#include "metrics/emit/emit.h"
#include "metrics/formats/internal.h"
#include "metrics/formats/metric_events.h"
#include "metrics/metrics.h"

struct metric_file {
    enum metric_file_kind kind;
    bool muted;
    struct event_reader *events; /* METRIC_FILE_EVENTS; NULL for text, which has: */
    struct metric_rows *rows;
    struct metric_table *table;
    struct metric_json *json;
    struct plain_pieces pieces;
    struct strbuf plain;
    struct strbuf partial; /* the line that has not ended */
    struct strbuf quoted;  /* the lines of a row whose quoted cell has not ended */
    bool skipping;         /* in a line that was too long */
    bool returned;         /* the last byte was a carriage return */
    size_t line;           /* of those that are no JSON and no rows */
    /* Last seen hash of each such line; the lowest bit is set if it had pairs. */
    VEC(uint32_t) hashes;
};

/* ---- lines ----------------------------------------------------------------------- */

/* Reads NAME=VALUE and the like; false: the line has none. One that is as it was says
 * nothing again. */
static bool
read_pairs(struct metric_file *file, struct str line, const struct metric_sink *sink)
{
    size_t at = file->line++;
    uint32_t hash = (uint32_t)str_hash64(line) & ~1u;
    if (at < file->hashes.len && (file->hashes.ptr[at] & ~1u) == hash) {
        return (file->hashes.ptr[at] & 1u) != 0;
    }
    struct line_scan scan = scan_begin(sink->names, sink->points, sink->time_ms);
    scan.muted = file->muted;
    scan_output(&scan, line);
    hash |= scan.settled > 0 ? 1u : 0u;
    if (at < file->hashes.len) {
        file->hashes.ptr[at] = hash;
    } else if (at < METRIC_FILE_LINES_MAX) {
        vec_push(&file->hashes, hash);
    }
    return scan.settled > 0;
}

static void
read_line(struct metric_file *file, struct str line, const struct metric_sink *sink)
{
    if (file->kind == METRIC_FILE_TEXT) {
        if (metric_json_takes(file->json, line)
            && metric_json_line(file->json, line, file->muted, sink)) {
            return;
        }
        if (line.len > 0 && !metric_table_takes(file->table, line, sink->names)
            && read_pairs(file, line, sink)) {
            return;
        }
    }
    metric_table_line(file->table, line, file->muted, sink);
}

/* The opening quote was a mistake, so each line counts by itself. */
static void release_quoted(struct metric_file *file, const struct metric_sink *sink)
{
    struct str rest = strbuf_str(&file->quoted);
    for (struct str line; file->quoted.len > 0 && str_split_next(&rest, '\n', &line);) {
        read_line(file, line, sink);
    }
    strbuf_reset(&file->quoted);
}

static void
join_line(struct metric_file *file, struct str line, const struct metric_sink *sink)
{
    if (file->quoted.len + line.len >= LINE_BYTES_MAX) {
        release_quoted(file, sink);
    }
    if (file->quoted.len == 0) {
        bool is_json =
            file->kind == METRIC_FILE_TEXT && metric_json_takes(file->json, line);
        if (!is_json && metric_table_quotes(file->table, line) == QUOTES_OPEN) {
            strbuf_add_str(&file->quoted, line);
        } else {
            read_line(file, line, sink);
        }
        return;
    }
    strbuf_addc(&file->quoted, '\n');
    strbuf_add_str(&file->quoted, line);
    /* Without a quote, the line cannot end the cell. */
    enum row_quotes quotes =
        str_chr(line, '"') < line.len
            ? metric_table_quotes(file->table, strbuf_str(&file->quoted))
            : QUOTES_OPEN;
    if (quotes == QUOTES_CLOSED) {
        metric_table_line(file->table, strbuf_str(&file->quoted), file->muted, sink);
        strbuf_reset(&file->quoted);
    } else if (quotes == QUOTES_STRAY) {
        release_quoted(file, sink);
    }
}

static void
line_ends(struct metric_file *file, struct str line, const struct metric_sink *sink)
{
    if (!file->skipping) {
        join_line(file, str_trim(line), sink);
    }
    file->skipping = false;
}

static void partial_ends(struct metric_file *file, const struct metric_sink *sink)
{
    line_ends(file, strbuf_str(&file->partial), sink);
    strbuf_reset(&file->partial);
}

/* ---- bytes ----------------------------------------------------------------------- */

/* Where the first line ends: at a newline, or a carriage return. */
static size_t line_len(struct str text)
{
    size_t end = str_chr(text, '\n');
    return str_chr(str_sub(text, 0, end), '\r');
}

/* Keeps a part of a line. One of text that is too long is passed over; JSON may have
 * all of a training on one. */
static void keep_part(struct metric_file *file, struct str part)
{
    struct str line = file->partial.len > 0 ? strbuf_str(&file->partial) : part;
    bool json = file->kind == METRIC_FILE_TEXT && line.len > 0
                && metric_json_takes(file->json, line);
    size_t max = json ? METRIC_JSON_BYTES_MAX : LINE_BYTES_MAX;
    if (file->partial.len + part.len > max) {
        strbuf_reset(&file->partial);
        file->skipping = true;
    } else if (!file->skipping) {
        strbuf_add_str(&file->partial, part);
    }
}

bool metric_file_feed(struct metric_file *file,
                      struct str bytes,
                      const struct metric_sink *sink)
{
    if (file->events != NULL) {
        return event_reader_feed(file->events, bytes, file->muted, sink);
    }
    struct str text = plain_text_piece(&file->pieces, bytes, &file->plain);
    while (text.len > 0) {
        if (file->returned && text.ptr[0] == '\n') {
            text = str_sub(text, 1, text.len); /* both end one line */
        }
        file->returned = false;
        size_t end = line_len(text);
        struct str line = str_sub(text, 0, end);
        bool whole = end < text.len;
        if (!whole || file->partial.len > 0 || line.len > LINE_BYTES_MAX) {
            keep_part(file, line);
        }
        if (whole && (file->partial.len > 0 || file->skipping)) {
            partial_ends(file, sink);
        } else if (whole) {
            line_ends(file, line, sink);
        }
        file->returned = whole && text.ptr[end] == '\r';
        text = str_sub(text, end + 1, text.len);
    }
    return true;
}

void metric_file_rest(struct metric_file *file, const struct metric_sink *sink)
{
    struct str text = str_trim(strbuf_str(&file->partial));
    if (file->kind == METRIC_FILE_TEXT && text.len > 0
        && strchr("}]", text.ptr[text.len - 1]) != NULL) {
        partial_ends(file, sink);
    }
}

void metric_file_end(struct metric_file *file, const struct metric_sink *sink)
{
    if (file->events != NULL) {
        return;
    }
    if (file->partial.len > 0) {
        partial_ends(file, sink);
    }
    release_quoted(file, sink);
    metric_table_finish(file->table, sink);
    metric_json_finish(file->json, sink);
    metric_rows_finish(file->rows, sink);
}

void metric_file_again(struct metric_file *file)
{
    if (file->events != NULL) {
        event_reader_reset(file->events);
        return;
    }
    file->pieces = (struct plain_pieces){};
    strbuf_reset(&file->partial);
    strbuf_reset(&file->quoted);
    file->skipping = false;
    file->returned = false;
    file->line = 0;
    metric_table_rewind(file->table);
    metric_json_rewind(file->json);
}

/* ---- creation and destruction ---- */

struct metric_file *metric_file_create(enum metric_file_kind kind, const char *prefix)
{
    struct metric_file *file = mem_alloc(sizeof *file);
    file->kind = kind;
    if (kind == METRIC_FILE_EVENTS) {
        file->events = event_reader_create(prefix);
        return file;
    }
    file->rows = metric_rows_create();
    file->table = metric_table_create(file->rows, kind == METRIC_FILE_TABLE);
    file->json = metric_json_create(file->rows);
    strbuf_init(&file->partial, METRIC_JSON_BYTES_MAX);
    strbuf_init(&file->quoted, LINE_BYTES_MAX);
    strbuf_init(&file->plain, METRIC_JSON_BYTES_MAX);
    return file;
}

void metric_file_of_fold(struct metric_file *file,
                         struct fold_curves *folds,
                         uint64_t fold)
{
    if (file->events != NULL) {
        event_reader_of_fold(file->events, folds, fold);
    } else {
        metric_rows_of_fold(file->rows, folds, fold);
    }
}

void metric_file_destroy(struct metric_file *file)
{
    if (file == NULL) {
        return;
    }
    metric_json_destroy(file->json);
    metric_table_destroy(file->table);
    metric_rows_destroy(file->rows);
    vec_fini(&file->hashes);
    strbuf_fini(&file->partial);
    strbuf_fini(&file->quoted);
    strbuf_fini(&file->plain);
    event_reader_destroy(file->events);
    mem_free(file);
}

void metric_file_mute(struct metric_file *file, bool mute)
{
    file->muted = mute;
}
