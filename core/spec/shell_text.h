/* SPDX-License-Identifier: Apache-2.0 */
/* shell_text.h – values inside the text that a shell is to read.
 *
 * A value must be data wherever it stands: as a word, inside single or double quotes.
 * The scan reads what stands before it and says which of these it is. Where that is not
 * certain, or where the shell reads its own data as text again (eval, arithmetic, a
 * shell inside the shell), only values of harmless characters fit. */
#ifndef CORE_SPEC_SHELL_TEXT_H
#define CORE_SPEC_SHELL_TEXT_H

#include <stddef.h>

#include "base/str.h"
#include "base/strbuf.h"

enum shell_place {
    SHELL_NOT,    /* no shell reads it */
    SHELL_BARE,   /* outside quotes */
    SHELL_SINGLE, /* inside '…' */
    SHELL_DOUBLE, /* inside "…" */
    SHELL_CODE,   /* only harmless characters fit here */
    SHELL_DOLLAR  /* behind a '$': it would name a variable */
};

/* What the words of a command say about the next one. */
enum shell_next {
    SHELL_NEXT_ANY,
    SHELL_NEXT_OPTION, /* of a shell, or its script's name */
    SHELL_NEXT_VALUE,  /* … the value of its option */
    SHELL_NEXT_TEXT    /* text that a shell reads, as behind `bash -c` */
};
enum shell_next shell_next(enum shell_next before, const char *word);

/* Longest word that is compared with names of programs. */
#define SHELL_WORD_MAX 64

/* Begin with { .at = SHELL_BARE }. */
struct shell_scan {
    enum shell_place at;       /* of what comes next */
    bool escaped;              /* a backslash acts on what comes next */
    bool dollar;               /* a '$' does */
    bool in_word;              /* something of a word was read */
    enum shell_next next;      /* of the command so far */
    char word[SHELL_WORD_MAX]; /* the word so far, without quotes */
    size_t word_len;           /* SHELL_WORD_MAX: too long to be a known one */
};

/* Reads on. */
void shell_scan_text(struct shell_scan *scan, struct str text);

/* A value stands here; says how it must be quoted. */
enum shell_place shell_scan_value(struct shell_scan *scan);

/* Appends the value so that a shell reads it back as it is. False, and nothing
 * appended, when it could be code there. */
bool shell_quote(enum shell_place place, struct str value, struct strbuf *out);

/* The shell runs a command that begins with this word itself. */
bool shell_is_reserved(const char *word);

/* An MLproject command does more than run one program with arguments: only a shell can
 * run it. {name} stands for a value, {{ and }} for braces. */
bool shell_needed(struct str command);

#endif
