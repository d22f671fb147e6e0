/* SPDX-License-Identifier: Apache-2.0 */
/* given.h – matches the arguments in the user's command with the program's settings. */
#ifndef CLIENT_INIT_GIVEN_H
#define CLIENT_INIT_GIVEN_H

#include "client/init/help_text.h"
#include "client/init/program.h"
#include "client/init/settings.h"

#define GIVEN_NO_SETTING SIZE_MAX

/* A flag with its values, or one other word. */
struct given_argument {
    char *const *words; /* in the user's command */
    size_t len;
    size_t setting;    /* index; GIVEN_NO_SETTING for a subcommand, `--` and `~key` */
    const char *value; /* owned by the settings; NULL: it has none */
    bool overridden;   /* by a later occurrence */
};

struct given {
    VEC(struct given_argument) list;
    bool has_command; /* a subcommand is among them */
};

/* Marks the settings that the user gave, and makes their values the defaults. Adds
 * settings for unknown flags and for positional arguments, also the missing ones. */
void given_read(const struct program *program,
                const struct usage *usage,
                struct settings *settings,
                struct given *out);

/* The first argument if it may be a subcommand, or NULL. */
const char *given_first_word(const struct program *program);

#endif
