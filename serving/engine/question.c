/* SPDX-License-Identifier: Apache-2.0 */
/* question.c – the life of a request, from submission to its single response.
 *
 * A request lives as long as a batch refers to it. If it exceeds a message, it is
 * split into chunks of rows, and the lists of predictions are concatenated. */
#include "serving/engine/internal.h"

#include <string.h>

/* ---- chunks ---- */

static uint32_t count_lines(struct str rows)
{
    uint32_t lines = 0;
    const char *next = rows.ptr;
    const char *end = rows.ptr + rows.len;
    while (next < end) {
        const char *line = memchr(next, '\n', (size_t)(end - next));
        lines++;
        next = line != NULL ? line + 1 : end;
    }
    return lines;
}

/* Bytes of the whole lines that fit; 0: the first one does not. */
static size_t lines_within(struct str rows, size_t bytes_max)
{
    size_t len = rows.len;
    if (len > bytes_max) {
        len = bytes_max;
        while (len > 0 && rows.ptr[len - 1] != '\n') {
            len--;
        }
    }
    return len;
}

static struct piece *piece_add_behind(struct piece *piece, struct str rows)
{
    struct piece *next = mem_alloc(sizeof *next);
    next->question = piece->question;
    next->rows = rows;
    next->count = count_lines(rows);
    next->next = piece->next;
    piece->next = next;
    piece->question->left++;
    return next;
}

/* False: a line is too long, or rows are not lines. */
static bool question_cut(struct question *question, size_t bytes_max)
{
    struct str rest = question->first.rows;
    struct piece *last = &question->first;
    last->rows.len = lines_within(rest, bytes_max);
    last->count = count_lines(last->rows);
    uint64_t count = last->count;
    size_t len = last->rows.len;
    while (len > 0 && len < rest.len) {
        rest = str_sub(rest, len, rest.len);
        len = lines_within(rest, bytes_max);
        last = piece_add_behind(last, str_sub(rest, 0, len));
        count += last->count;
    }
    return len > 0 && count == question->count;
}

bool piece_halve(struct serving *serving, struct piece *piece)
{
    struct str rows = piece->rows;
    if (piece->question->alone || piece->count < 2
        || count_lines(rows) != piece->count) {
        return false;
    }
    size_t len = lines_within(rows, rows.len / 2);
    len = len > 0 ? len : str_chr(rows, '\n') + 1;
    struct piece *second = piece_add_behind(piece, str_sub(rows, len, rows.len));
    piece->rows.len = len;
    piece->count -= second->count;
    piece_wait_again(serving, second);
    piece_wait_again(serving, piece);
    return true;
}

void piece_wait_again(struct serving *serving, struct piece *piece)
{
    list_add_head(&serving->waiting, &piece->waiting);
}

/* ---- life ---- */

static void question_destroy(struct question *question)
{
    struct piece *piece = question->first.next;
    while (piece != NULL) {
        struct piece *next = piece->next;
        mem_free(piece->answer);
        mem_free(piece);
        piece = next;
    }
    mem_free(question->first.answer);
    mem_free(question->head);
    mem_free(question->rows);
    mem_free(question);
}

void question_unref(struct question *question)
{
    ASSERT(question->refs > 0);
    question->refs--;
    if (question->refs == 0) {
        question_destroy(question);
    }
}

enum err_code question_create(const struct serving_config *config,
                              struct serving_question *from,
                              bool may_cut,
                              struct question **out,
                              struct err *err)
{
    struct question *question = mem_alloc(sizeof *question);
    question->id = from->id;
    question->refs = 1;
    question->head = mem_take(&from->head);
    question->head_len = question->head != NULL ? strlen(question->head) : 0;
    question->rows = mem_take(&from->rows);
    question->rows_len = from->rows_len;
    question->count = from->count;
    question->alone = from->alone;
    question->left = 1;
    question->first.question = question;
    question->first.rows = str_from_n(question->rows, question->rows_len);
    question->first.count = question->count;
    bool fits = question->rows_len <= config->piece_bytes_max
                && question->head_len <= config->head_bytes_max;
    bool cut = !fits && may_cut && !question->alone
               && question->head_len <= config->head_bytes_max
               && question_cut(question, config->piece_bytes_max);
    if (!fits && !cut) {
        size_t bytes = question->rows_len + question->head_len;
        question_unref(question);
        return err_set(
            err, ERR_TOOBIG,
            "the request has %zu bytes and cannot be split into rows; the limit is %zu",
            bytes, config->piece_bytes_max);
    }
    *out = question;
    return ERR_OK;
}

/* ---- ends ---- */

/* It is open no more. */
static void question_close(struct serving *serving, struct question *question)
{
    ASSERT(question_is_open(question));
    map_u64_del(&serving->by_id, question->id);
    list_remove(&serving->open, &question->open);
    serving->open_bytes -= question->rows_len;
    for (struct piece *piece = &question->first; piece != NULL; piece = piece->next) {
        if (list_node_is_linked(&piece->waiting)) {
            list_remove(&serving->waiting, &piece->waiting);
        }
    }
    question_unref(question);
}

void question_drop(struct serving *serving, struct question *question)
{
    question_close(serving, question);
}

void question_fail(struct serving *serving,
                   struct question *question,
                   struct version *version,
                   enum figures_error error,
                   struct str why)
{
    static const enum err_code codes[] = {
        [FIGURES_REJECTED] = ERR_USAGE, [FIGURES_TIMEOUT] = ERR_TIMEOUT,
        [FIGURES_FULL] = ERR_AGAIN,     [FIGURES_TOOBIG] = ERR_TOOBIG,
        [FIGURES_FATAL] = ERR_USAGE,    [FIGURES_BROKEN] = ERR_INTERNAL,
    };
    if (version != NULL) {
        figures_failed(&version->figures, error, serving->now, why);
    }
    effect_add(serving, &(struct serving_effect){ .kind = SERVING_FX_ANSWER,
                                                  .question = question->id,
                                                  .code = codes[error],
                                                  .text = why });
    question_close(serving, question);
}

static void question_answer(struct serving *serving,
                            struct question *question,
                            struct version *version,
                            struct str text)
{
    figures_answered(&version->figures, question->count,
                     serving->now.ns - question->asked.ns);
    effect_add(serving, &(struct serving_effect){ .kind = SERVING_FX_ANSWER,
                                                  .question = question->id,
                                                  .text = text });
    question_close(serving, question);
}

/* The text between the brackets of a list; false if it is not a list. */
static bool list_inside(const struct piece *piece, struct str *out)
{
    struct str text = str_trim(str_from_n(piece->answer, piece->answer_len));
    if (text.len < 2 || text.ptr[0] != '[' || text.ptr[text.len - 1] != ']') {
        return false;
    }
    *out = str_trim(str_sub(text, 1, text.len - 2));
    return true;
}

/* One list of all chunks' lists; owned. NULL: one of them is none. */
static char *join(const struct question *question, size_t *len_out)
{
    size_t bytes = 2;
    struct str inside;
    for (const struct piece *one = &question->first; one != NULL; one = one->next) {
        bytes += one->answer_len;
    }
    AUTO_FREE char *text = mem_alloc(bytes);
    size_t len = 0;
    text[len++] = '[';
    for (const struct piece *one = &question->first; one != NULL; one = one->next) {
        if (!list_inside(one, &inside)) {
            return NULL;
        }
        if (len > 1 && inside.len > 0) {
            text[len++] = ',';
        }
        memcpy(text + len, inside.ptr, inside.len);
        len += inside.len;
    }
    text[len++] = ']';
    ASSERT(len <= bytes);
    *len_out = len;
    return mem_take(&text);
}

void piece_answered(struct serving *serving,
                    struct version *version,
                    struct piece *piece,
                    struct str text)
{
    struct question *question = piece->question;
    ASSERT(!piece->answered);
    piece->answered = true;
    question->left--;
    if (question->first.next == NULL) {
        question_answer(serving, question, version, text);
        return;
    }
    piece->answer = mem_strndup(text.ptr, text.len);
    piece->answer_len = text.len;
    if (question->left > 0) {
        return;
    }
    size_t len = 0;
    char *all = join(question, &len);
    if (all != NULL) {
        effect_keep(serving, all);
        question_answer(serving, question, version, str_from_n(all, len));
        return;
    }
    question_fail(
        serving, question, version, FIGURES_TOOBIG,
        STR_LIT("the request or its response exceeds the maximum message size, and the "
                "model does not return one prediction per row: send fewer rows"));
}
