/* SPDX-License-Identifier: Apache-2.0 */
/* suggestions.h – collects shell completions. */
#ifndef CLI_COMPLETE_SUGGESTIONS_H
#define CLI_COMPLETE_SUGGESTIONS_H

#include "base/strbuf.h"
#include "cli/complete/cursor.h"

struct suggestions {
    struct str typed;       /* only names that start with this are added */
    struct str word_prefix; /* printed before each name */
    struct strbuf out;
};

/* `about` is a description or NULL. Names that would need shell quoting are skipped. */
void suggestions_add(struct suggestions *to, const char *name, const char *about);

/* Queries the home or coordinator named on the command line. Adds nothing on error. */
void suggest_from_home(const struct cursor *cursor, struct suggestions *to);

#endif
