/* SPDX-License-Identifier: Apache-2.0 */
/* command_internal.h – the parts of a command template; for command*.c and mlproject.c.
 */
#ifndef CORE_SPEC_COMMAND_INTERNAL_H
#define CORE_SPEC_COMMAND_INTERNAL_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/str.h"
#include "base/vec.h"
#include "core/spec/command.h"
#include "core/spec/shell_text.h"

/* ---- splitting ---- */

struct split_word {
    char *text; /* owned; quotes removed */
    size_t at;  /* byte offset of its first character */
};

struct split_words {
    VEC(struct split_word) list;
};

void split_words_fini(struct split_words *words);
/* Takes a copy of text. */
void split_words_add(struct split_words *words, const char *text, size_t at);

/* Splits as a POSIX shell does, without expanding anything; operators of the shell are
 * errors. *at_out is the offset an error is about. */
enum err_code split_command(struct str text,
                            struct split_words *words_out,
                            size_t *at_out,
                            struct err *err);

/* ---- templates ---- */

/* How a parameter's value is spelled: {name}, {name:json}, {name:repr} or {name:args}.
 */
enum piece_format {
    PIECE_TEXT,
    PIECE_JSON,
    PIECE_REPR,
    PIECE_ARGS
};

/* A literal, a parameter's value or a placeholder. */
struct piece {
    char *literal; /* owned; with a parameter: its text when inactive, may be NULL */
    int32_t param; /* index in the space, or -1 */
    enum placeholder placeholder;
    size_t input; /* index among the inputs, plus one; 0: none */
    enum piece_format format;
    bool declared;          /* by an MLproject entry point */
    enum shell_place place; /* how its value is quoted */
    bool path;              /* of a file: made absolute */
};

struct word {
    char *raw;         /* owned; as written, for printing and comparing */
    size_t first, len; /* its pieces */
    int32_t group;     /* drops out with its group; -1: never */
    bool bracket;      /* "[" or "]": printed, never passed */
    bool flag;         /* its one piece is only passed when its parameter is true */
};

struct command_template {
    VEC(struct piece) pieces;
    VEC(struct word) words;
    int32_t groups;
    enum shell_next next; /* of the words so far */
    char *script;         /* owned; the undeclared entry point, or NULL */
};

/* A parameter of an MLproject entry point. */
struct declared {
    const char *name;   /* borrowed from the syntax tree */
    const char *preset; /* its default, or NULL */
    int32_t param;      /* index in the space, or -1 */
    bool path;          /* its values name files */
};

/* What {name} may mean. */
struct command_names {
    const struct space *space;
    const struct declared *declared; /* NULL: the space's parameters, in brackets */
    size_t declared_len;
    const struct input_list *inputs; /* may be NULL */
};

struct command_template *command_create(void);

/* Appends a word. The error's message has no position. */
enum err_code command_add_word(struct command_template *command,
                               const struct command_names *names,
                               const char *text,
                               int32_t group,
                               struct err *err);

/* Appends a word that no shell reads and that may name conditional parameters. */
enum err_code command_add_text(struct command_template *command,
                               const struct command_names *names,
                               struct str text,
                               struct err *err);

/* A point, and what else a command depends on. */
struct command_place {
    const struct space *space;
    const double *x;
    struct command_setting setting;
};

/* Appends the words with the fixed values of `place` filled in, for comparing commands.
 * Placeholders, and the parameters that `varies` marks, stay symbolic. */
void command_print_fixed(const struct command_template *command,
                         const struct command_place *place,
                         const bool *varies,
                         struct strbuf *out);

/* Appends the piece's text, without quoting. False for a placeholder whose value is
 * unknown. */
bool command_piece_text(const struct piece *piece,
                        const struct command_place *place,
                        struct strbuf *out);

#endif
