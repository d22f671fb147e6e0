/* SPDX-License-Identifier: Apache-2.0 */
/* chunk.c – stores the rows of a chunk and their predictions. */
#include "serving/score/score.h"

/* Only a safety limit: the reader ends a chunk long before it. */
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

struct str lines_between(const struct lines *lines, size_t from, size_t to)
{
    size_t begin = begin_of(lines, from);
    return str_sub(strbuf_str(&lines->text), begin, begin_of(lines, to) - begin);
}

struct chunk *chunk_create(void)
{
    struct chunk *chunk = mem_alloc(sizeof *chunk);
    lines_init(&chunk->sent);
    lines_init(&chunk->shown);
    return chunk;
}

void chunk_destroy(struct chunk *chunk)
{
    if (chunk == NULL) {
        return;
    }
    vec_destroy_all(&chunk->texts, mem_free);
    vec_fini(&chunk->at);
    mem_free(chunk->replies);
    lines_fini(&chunk->sent);
    lines_fini(&chunk->shown);
    mem_free(chunk);
}

size_t chunk_rows(const struct chunk *chunk)
{
    return chunk->shown.ends.len;
}

size_t chunk_bytes(const struct chunk *chunk)
{
    return chunk->sent.text.cap + chunk->shown.text.cap;
}

/* A copy that lives as long as the chunk. */
static struct str keep(struct chunk *chunk, struct str text)
{
    char *copy = mem_strndup(text.ptr, text.len);
    vec_push(&chunk->texts, copy);
    return (struct str){ copy, text.len };
}

static void reply(struct chunk *chunk, size_t row, struct reply reply)
{
    if (chunk->replies == NULL) {
        chunk->replies = mem_alloc_array(chunk_rows(chunk), sizeof *chunk->replies);
    }
    ASSERT(row < chunk_rows(chunk));
    chunk->replies[row] = reply;
    chunk->replied++;
}

enum err_code chunk_set_response(
    struct chunk *chunk, size_t from, size_t to, struct str response, struct err *err)
{
    struct response_rows rows = {};
    enum err_code code = response_split(keep(chunk, response), to - from, &rows, err);
    for (size_t i = 0; i < rows.values.len && code == ERR_OK; i++) {
        reply(chunk, from + i, (struct reply){ ERR_OK, rows.values.ptr[i] });
    }
    if (rows.text != NULL) {
        vec_push(&chunk->texts, rows.text);
    }
    vec_fini(&rows.values);
    return code;
}

/* Appends the message without the location in "row 1: …", "column 'x', row 1: …",
 * "row 1, column 'x': …" or "row 1 is …". */
static void add_without_row(struct str why, struct strbuf *out)
{
    static const struct {
        const char *text;
        const char *replacement;
        bool is_prefix;
    } forms[] = { { "row 1: ", "", true },
                  { "row 1, ", "", true },
                  { "row 1 ", "the row ", true },
                  { ", row 1: ", ": ", false } };
    for (size_t i = 0; i < ARRAY_LEN(forms); i++) {
        struct str text = str_from(forms[i].text);
        size_t at = str_find(why, text);
        if (at < why.len && (at == 0 || !forms[i].is_prefix)) {
            strbuf_add_str(out, str_sub(why, 0, at));
            strbuf_adds(out, forms[i].replacement);
            why = str_sub(why, at + text.len, why.len);
            break;
        }
    }
    strbuf_add_str(out, why);
}

void chunk_reject(struct chunk *chunk, size_t row, enum err_code code, struct str why)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(LINES_BYTES_MAX);
    /* An empty error cell would look like success. */
    add_without_row(why.len > 0 ? why : STR_LIT("the model rejected the row"), &text);
    reply(chunk, row, (struct reply){ code, keep(chunk, strbuf_str(&text)) });
}

bool chunk_is_complete(const struct chunk *chunk)
{
    ASSERT(chunk->replied <= chunk_rows(chunk));
    return chunk->replied == chunk_rows(chunk);
}
