/* SPDX-License-Identifier: Apache-2.0 */
/* command_split.c – a command line to words, as a POSIX shell splits it.
 * Owns nothing. Knows blanks, quotes, backslashes and which characters mean something
 * to a shell. Does not know parameters, and expands nothing. */
#include "core/spec/command_internal.h"

#include "base/ascii.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/owned.h"
#include "base/shell_word.h"
#include "base/strbuf.h"
#include "core/spec/shell_arguments.h"

#include <string.h>

struct splitter {
    struct str text;
    size_t at;
    struct strbuf word;
    struct err *err;
};

void split_words_fini(struct split_words *words)
{
    vec_free_members(&words->list, text);
}

void split_words_add(struct split_words *words, const char *text, size_t at)
{
    struct split_word word = { .text = mem_strdup(text), .at = at };
    vec_push(&words->list, word);
}

static bool at_end(const struct splitter *s)
{
    return s->at >= s->text.len;
}

static char peek(const struct splitter *s, size_t ahead)
{
    if (s->at + ahead >= s->text.len) {
        return '\0';
    }
    return s->text.ptr[s->at + ahead];
}

/* Characters a shell would act on; `quoted`: inside double quotes. */
static enum err_code check_shell(const struct splitter *s, bool quoted)
{
    char c = peek(s, 0);
    bool acts = c == '`';
    if (!quoted) {
        acts = acts || (c != '\0' && strchr("|&;<>()", c) != NULL)
               || (c == '$' && peek(s, 1) == '(');
    }
    if (!acts) {
        return ERR_OK;
    }
    return err_set(s->err, ERR_INVALID,
                   "'%c' is shell syntax, but commands run without a shell; quote it, "
                   "or write bash -c '…'",
                   c);
}

static enum err_code read_single(struct splitter *s)
{
    struct str rest = str_sub(s->text, s->at + 1, SIZE_MAX);
    size_t len = str_chr(rest, '\'');
    if (len == rest.len) {
        return err_set(s->err, ERR_INVALID, "the quote ' is not closed");
    }
    strbuf_add(&s->word, rest.ptr, len);
    s->at += len + 2;
    return ERR_OK;
}

static enum err_code read_double(struct splitter *s)
{
    size_t opened = s->at++;
    while (!at_end(s) && peek(s, 0) != '"') {
        enum err_code code = check_shell(s, true);
        if (code != ERR_OK) {
            return code;
        }
        if (peek(s, 0) == '\\' && peek(s, 1) == '\n') {
            s->at += 2;
            continue;
        }
        if (peek(s, 0) == '\\' && peek(s, 1) != '\0' && strchr("$`\"\\", peek(s, 1))) {
            s->at++;
        }
        strbuf_addc(&s->word, peek(s, 0));
        s->at++;
    }
    if (at_end(s)) {
        s->at = opened;
        return err_set(s->err, ERR_INVALID, "the quote \" is not closed");
    }
    s->at++;
    return ERR_OK;
}

static enum err_code read_plain(struct splitter *s)
{
    enum err_code code = check_shell(s, false);
    if (code != ERR_OK) {
        return code;
    }
    if (peek(s, 0) == '\\') {
        s->at++;
        if (at_end(s)) {
            return err_set(s->err, ERR_INVALID, "the command ends in a backslash");
        }
        if (peek(s, 0) == '\n') {
            s->at++;
            return ERR_OK;
        }
    }
    strbuf_addc(&s->word, peek(s, 0));
    s->at++;
    return ERR_OK;
}

static enum err_code read_word(struct splitter *s)
{
    enum err_code code = ERR_OK;
    strbuf_reset(&s->word);
    while (code == ERR_OK && !at_end(s) && !ascii_is_space(peek(s, 0))) {
        if (peek(s, 0) == '\'') {
            code = read_single(s);
        } else if (peek(s, 0) == '"') {
            code = read_double(s);
        } else {
            code = read_plain(s);
        }
    }
    return code;
}

/* Skips blanks and continued lines. */
static void skip_blanks(struct splitter *s)
{
    while (!at_end(s)) {
        if (peek(s, 0) == '\\' && peek(s, 1) == '\n') {
            s->at += 2;
        } else if (ascii_is_space(peek(s, 0))) {
            s->at++;
        } else {
            return;
        }
    }
}

static enum err_code split_all(struct splitter *s, struct split_words *words)
{
    for (;;) {
        skip_blanks(s);
        if (at_end(s)) {
            return ERR_OK;
        }
        if (words->list.len >= COMMAND_WORDS_MAX) {
            return err_set(s->err, ERR_INVALID, "the command has more than %d words",
                           COMMAND_WORDS_MAX);
        }
        size_t start = s->at;
        enum err_code code = read_word(s);
        if (code != ERR_OK) {
            return code;
        }
        if (s->word.toobig) {
            return err_set(s->err, ERR_INVALID, "a word of the command is too long");
        }
        split_words_add(words, strbuf_cstr(&s->word), start);
    }
}

enum err_code split_command(struct str text,
                            struct split_words *words_out,
                            size_t *at_out,
                            struct err *err)
{
    struct splitter s = { .text = text,
                          .word = STRBUF_INIT(COMMAND_BYTES_MAX),
                          .err = err };
    enum err_code code = split_all(&s, words_out);
    strbuf_fini(&s.word);
    *at_out = MIN_OF(s.at, text.len);
    return code;
}

enum err_code command_line_forward(struct strbuf *line, struct err *err)
{
    CLEANUP(split_words_fini) struct split_words split = {};
    AUTO_VEC VEC(const char *) words = {};
    struct shell_forward forward = {};
    size_t at = 0;
    enum err_code code = split_command(strbuf_str(line), &split, &at, err);
    for (size_t i = 0; i < split.list.len; i++) {
        vec_push(&words, split.list.ptr[i].text);
    }
    code =
        code == ERR_OK ? shell_forward_find(words.ptr, words.len, &forward, err) : code;
    if (forward.text != nullptr) {
        words.ptr[forward.at] = forward.text;
        strbuf_reset(line);
        for (size_t i = 0; i < words.len; i++) {
            strbuf_adds(line, i > 0 ? " " : "");
            shell_word_add(words.ptr[i], "\n", line);
        }
    }
    strbuf_adds(line, forward.needs_name ? " " SHELL_FORWARD_NAME : "");
    mem_free(forward.text);
    return code;
}

enum err_code command_check_forward(const struct command_template *command,
                                    struct err *err)
{
    AUTO_VEC VEC(const char *) words = {};
    struct shell_forward forward;
    for (size_t i = 0; i < command_words_len(command); i++) {
        vec_push(&words, command_word(command, i));
    }
    enum err_code code = shell_forward_find(words.ptr, words.len, &forward, err);
    mem_free(forward.text);
    return code;
}
