/* SPDX-License-Identifier: Apache-2.0 */
/* spec_set.h – changes single keys in the text of a sweep file.
 *
 * The text stays as it is, comments and all, but for the section (top-level key) that
 * is changed: that is written anew. What the key means is not looked at; parsing the
 * result says whether it is a sweep file.
 */
#ifndef CORE_SPEC_SPEC_SET_H
#define CORE_SPEC_SPEC_SET_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/strbuf.h"

/* Sets the dotted `key` (budget.trials, space.C, run.resources.cpus) to `value`, YAML
 * text, or removes it when value is NULL, and appends the new text to out. A number
 * selects an item of a list (pools.0.queue). What follows "space." and "tags." is one
 * name, dots included, except for a key of an existing parameter (space.C.scale). A
 * single value fixes an existing parameter.
 * ERR_INVALID with the key in the message. */
enum err_code spec_text_set(const char *text,
                            const char *source,
                            const char *key,
                            const char *value,
                            struct strbuf *out,
                            struct err *err);

/* The same in place: *text is owned, and another one afterwards. */
enum err_code
spec_text_replace(char **text, const char *key, const char *value, struct err *err);

struct yaml_node;
/* Appends the node as YAML on one line. */
void spec_print_flow(const struct yaml_node *root, struct strbuf *out);
/* Starts an entry of a map on one line, whose opening brace `out` has. */
void spec_print_key(const char *name, struct strbuf *out);
/* Appends a map as the lines of a sweep file. */
void spec_print_sections(const struct yaml_node *root, struct strbuf *out);

#endif
