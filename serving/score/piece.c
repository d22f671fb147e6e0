/* SPDX-License-Identifier: Apache-2.0 */
/* piece.c – stores the rows of a chunk and their predictions. */
#include "serving/score/piece.h"

#include "base/assert.h"
#include "base/mem.h"
#include "serving/score/answer.h"

/* Far above what one chunk gets to hold: rows are added until it is large enough. */
#define LINES_BYTES_MAX ((size_t)1024 * 1024 * 1024)

void lines_init(struct lines *lines)
{
    *lines = (struct lines){ .text = STRBUF_INIT(LINES_BYTES_MAX) };
}

void lines_fini(struct lines *lines)
{
    strbuf_fini(&lines->text);
    vec_fini(&lines->ends);
}

static size_t begin_of(const struct lines *lines, size_t line)
{
    return line > 0 ? lines->ends.ptr[line - 1] : 0;
}

void lines_end(struct lines *lines)
{
    vec_push(&lines->ends, lines->text.len);
}

void lines_undo(struct lines *lines)
{
    strbuf_truncate(&lines->text, begin_of(lines, lines->ends.len));
}

struct str lines_open(const struct lines *lines)
{
    size_t begin = begin_of(lines, lines->ends.len);
    return str_sub(strbuf_str(&lines->text), begin, lines->text.len);
}

struct str lines_between(const struct lines *lines, size_t from, size_t to)
{
    size_t begin = begin_of(lines, from);
    return str_sub(strbuf_str(&lines->text), begin, begin_of(lines, to) - begin);
}

struct piece *piece_create(void)
{
    struct piece *piece = mem_alloc(sizeof *piece);
    lines_init(&piece->asked);
    lines_init(&piece->shown);
    return piece;
}

void piece_destroy(struct piece *piece)
{
    if (piece == NULL) {
        return;
    }
    for (size_t i = 0; i < piece->texts.len; i++) {
        mem_free(piece->texts.ptr[i]);
    }
    vec_fini(&piece->texts);
    vec_fini(&piece->at);
    mem_free(piece->replies);
    lines_fini(&piece->asked);
    lines_fini(&piece->shown);
    mem_free(piece);
}

size_t piece_rows(const struct piece *piece)
{
    return piece->shown.ends.len;
}

size_t piece_bytes(const struct piece *piece)
{
    return piece->asked.text.cap + piece->shown.text.cap;
}

/* A copy that lives as long as the chunk. */
static struct str keep(struct piece *piece, struct str text)
{
    char *copy = mem_strndup(text.ptr, text.len);
    vec_push(&piece->texts, copy);
    return (struct str){ copy, text.len };
}

static void reply(struct piece *piece, size_t row, struct reply reply)
{
    if (piece->replies == NULL) {
        piece->replies = mem_alloc_array(piece_rows(piece), sizeof *piece->replies);
    }
    ASSERT(row < piece_rows(piece));
    piece->replies[row] = reply;
    piece->replied++;
}

enum err_code piece_answer(
    struct piece *piece, size_t from, size_t to, struct str answer, struct err *err)
{
    struct answer_rows rows = { 0 };
    enum err_code code = answer_split(keep(piece, answer), to - from, &rows, err);
    for (size_t i = 0; i < rows.values.len && code == ERR_OK; i++) {
        reply(piece, from + i, (struct reply){ ERR_OK, rows.values.ptr[i] });
    }
    if (rows.text != NULL) {
        vec_push(&piece->texts, rows.text);
    }
    vec_fini(&rows.values);
    return code;
}

void piece_refuse(struct piece *piece, size_t row, enum err_code code, struct str why)
{
    reply(piece, row, (struct reply){ code, keep(piece, why) });
}

bool piece_is_whole(const struct piece *piece)
{
    ASSERT(piece->replied <= piece_rows(piece));
    return piece->replied == piece_rows(piece);
}
