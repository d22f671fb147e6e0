/* SPDX-License-Identifier: Apache-2.0 */
/* python.h – the little Python syntax that `winnow init` needs: statements, blocks,
 * arguments and literals. Results are views into the text; empty means "not found". */
#ifndef CLIENT_INIT_PYTHON_H
#define CLIENT_INIT_PYTHON_H

#include <stdbool.h>

#include "base/str.h"
#include "base/strbuf.h"

/* The line that follows each file in a program's source. */
#define PYTHON_FILE_END "#"

/* Appends a file with one statement a line, without comments and docstrings. An
 * `imported` file also loses its `if __name__ == "__main__":` block. The functions
 * below expect this form. */
void python_statements(struct str text, bool imported, struct strbuf *out);

size_t python_indent(struct str line);
/* The line that contains byte `at`. */
struct str python_line_at(struct str source, size_t at);
/* Whether `line`, a view into `source`, is in an `if` whose condition contains one of
 * `parts` (see contains_any) and none of `unless`, which may be NULL. */
bool python_is_guarded(struct str source,
                       struct str line,
                       const char *parts,
                       const char *unless);
/* The indented lines below `line`, a view into `source`. */
struct str python_block(struct str source, struct str line);
/* The name that a `def` or `class` statement defines. */
struct str python_defined_name(struct str line);
/* The line `def NAME(…` or `class NAME…`. */
struct str python_definition(struct str source, struct str name);
/* The right side of the first assignment to `name`. */
struct str python_assigned(struct str source, struct str name);

/* The index of the first `wanted` outside strings and brackets, or text.len. */
size_t python_find(struct str text, char wanted);
/* Whether byte `at` is inside a string literal. */
bool python_is_in_string(struct str text, size_t at);
/* The text between the bracket at `at` and the one that closes it. */
struct str python_inside(struct str text, size_t at);
/* The arguments of the first call that begins with `opening`, such as "open(". The
 * pointer is NULL if there is no such call. */
struct str python_call(struct str text, const char *opening);
/* Takes the next of the items that `separator` divides, trimmed. */
bool python_next_item(struct str *rest, char separator, struct str *item_out);
/* The argument `name=…`, or else the positional one with that index (-1: none). */
struct str python_argument(struct str arguments, const char *name, int index);

/* The content of a string literal, or of an f-string; the pointer is NULL if the
 * expression is something else. */
struct str python_string(struct str expression);
/* The expression if it is a number, string, boolean or list, or the value of the
 * constant that it names. */
struct str python_literal(struct str source, struct str expression);

#endif
