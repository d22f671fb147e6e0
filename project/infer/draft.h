/* SPDX-License-Identifier: Apache-2.0 */
/* draft.h – a sweep file with comments, put together piece by piece and written once.
 *
 * Texts of YAML are given as they stand in the file (draft_text quotes a string); all
 * others are quoted here. Everything is copied. */
#ifndef PROJECT_INFER_DRAFT_H
#define PROJECT_INFER_DRAFT_H

#include <stdbool.h>

#include "base/compiler.h"
#include "base/mem.h"
#include "base/str.h"
#include "base/strbuf.h"
#include "base/vec.h"

/* Stands in comments where a person has to look. */
#define DRAFT_CHECK "CHECK: "

struct draft_row {
    const char *name;
    const char *value; /* YAML */
    const char *note;  /* "": none */
};

struct draft {
    struct arena texts;
    const char *name;         /* of the sweep */
    const char *metric;       /* the objective */
    const char *goal;         /* min or max */
    VEC(const char *) title;  /* paragraphs of the comment at the top */
    VEC(const char *) duties; /* paragraphs above the command */
    VEC(const char *) words;  /* of the command, quoted; none: it has no command */
    VEC(const char *) wishes; /* paragraphs above the objective */
    VEC(struct draft_row) space;
    VEC(struct draft_row) left;  /* what is not searched: its word, "", and why */
    VEC(struct draft_row) more;  /* further keys of the file, after the space */
    VEC(struct draft_row) front; /* … and before the command */
};

void draft_init(struct draft *draft);
/* A zeroed one is allowed. */
void draft_fini(struct draft *draft);
#define AUTO_DRAFT CLEANUP(draft_fini)

/* A copy that lives as long as the draft. */
const char *draft_keep(struct draft *draft, const char *fmt, ...) PRINTF_LIKE(2, 3);
/* The same of a string as YAML, quoted where it must be. */
const char *draft_text(struct draft *draft, const char *text);

/* Any text as a sweep's name: from its last path, without its ending. */
void draft_set_name(struct draft *draft, const char *text);

/* Appends a word that every trial gets as it is. */
void draft_add_word(struct draft *draft, struct str word);
/* … and one with parameters in braces, which needs no quotes. */
void draft_add_template(struct draft *draft, const char *word);

/* Makes the command a line for `sh -c`, whose words may hold variables. */
void draft_wrap_shell(struct draft *draft);

/* Whether a parameter of that name would get another one. */
bool draft_is_taken(const struct draft *draft, const char *name);
/* A parameter of the space. Gives its name in the file: what the name may not hold
 * becomes
 * `_`, and one whose variable is taken gets a number. */
const char *draft_add_param(struct draft *draft,
                            struct str name,
                            const char *value,
                            const char *note);

/* Appends the file. */
void draft_print(const struct draft *draft, struct strbuf *out);

#endif
