/* SPDX-License-Identifier: Apache-2.0 */
/* draft.h – builds a sweep file with comments. Values are passed as YAML (draft_text
 * quotes a string); other strings are quoted here. Strings are copied unless a
 * function notes otherwise. */
#ifndef CLIENT_INIT_DRAFT_H
#define CLIENT_INIT_DRAFT_H

#include <stdbool.h>

#include "base/compiler.h"
#include "base/mem.h"
#include "base/str.h"
#include "base/strbuf.h"
#include "base/vec.h"

/* Marks comments that the user must review. */
#define DRAFT_CHECK "CHECK: "

struct draft_row {
    const char *name;
    const char *value; /* YAML */
    const char *note;  /* "": none */
};

struct draft {
    struct arena texts;
    const char *name;                /* of the sweep */
    const char *metric;              /* the objective; NULL: a key has `objectives` */
    const char *goal;                /* min or max */
    const char *read;                /* objective.read */
    VEC(const char *) title;         /* paragraphs of the comment at the top */
    VEC(const char *) command_notes; /* paragraphs above the command */
    VEC(const char *) words; /* of the command, quoted; none: it has no command */
    VEC(const char *) objective_notes; /* paragraphs above the objective */
    VEC(struct draft_row) space;
    VEC(struct draft_row) offered;        /* parameters that are commented out */
    VEC(struct draft_row) skipped;        /* settings: flag, "", and the reason */
    VEC(struct draft_row) after_space;    /* other top-level keys */
    VEC(struct draft_row) before_command; /* likewise */
};

void draft_init(struct draft *draft);
/* A zeroed one is allowed. */
void draft_fini(struct draft *draft);
#define AUTO_DRAFT CLEANUP(draft_fini)

/* A copy that lives as long as the draft. */
const char *draft_keep(struct draft *draft, const char *fmt, ...) PRINTF_LIKE(2, 3);
/* The same for a string as a YAML scalar, quoted if necessary. */
const char *draft_text(struct draft *draft, const char *text);

/* Derives the sweep's name from a path: its last component without the extension. */
void draft_set_name(struct draft *draft, const char *text);

/* Appends a literal argument to the command. */
void draft_add_word(struct draft *draft, struct str word);
/* The same, but its braces are placeholders. */
void draft_add_pattern(struct draft *draft, const char *word);
/* Appends an argument with placeholders in braces; it is not quoted. */
void draft_add_template(struct draft *draft, const char *word);

/* Whether the name is reserved or collides with another parameter. */
bool draft_is_taken(const struct draft *draft, const char *name);
/* Adds a parameter and returns its name in the file: invalid characters become `_`,
 * and a name that is taken gets a number. */
const char *draft_add_param(struct draft *draft,
                            struct str name,
                            const char *value,
                            const char *note);

/* Adds a top-level key after the space. The strings are not copied. */
void draft_add_key(struct draft *draft,
                   const char *name,
                   const char *value,
                   const char *note);

/* Appends the file. */
void draft_print(const struct draft *draft, struct strbuf *out);

#endif
