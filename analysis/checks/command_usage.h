/* SPDX-License-Identifier: Apache-2.0 */
/* command_usage.h – how a sweep's command passes a parameter. It reads the command as
 * text, so it also sees the options inside a script for `bash -c`. */
#ifndef ANALYSIS_CHECKS_COMMAND_USAGE_H
#define ANALYSIS_CHECKS_COMMAND_USAGE_H

#include <stdbool.h>

#include "base/compiler.h"
#include "base/str.h"

struct command_template;

/* The words before expansion, joined by spaces. Owned. */
char *command_usage_text(const struct command_template *command) MUST_USE;

/* Takes the next token from *rest. Spaces, quotes, `=` and `;` separate tokens. */
bool command_usage_next_token(struct str *rest, struct str *token_out);

struct command_usage {
    bool named;        /* the command has the parameter's placeholder */
    bool whole;        /* as a value of its own, and not only as in `1e{exponent}` */
    struct str option; /* "learning_rate" of `--learning_rate {lr}`; empty: none */
};

/* The result borrows from `command`. */
struct command_usage command_usage_find(struct str command, const char *parameter);

#endif
