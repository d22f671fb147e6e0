/* SPDX-License-Identifier: Apache-2.0 */
/* commands.h – the table of commands, from which dispatch, help, manual pages and
 * completion are derived. */
#ifndef CLI_COMMANDS_H
#define CLI_COMMANDS_H

#include <stddef.h>

#include "cli/io/io.h"

enum command_group {
    COMMANDS_START,
    COMMANDS_RESULTS,
    COMMANDS_DEBUG,
    COMMANDS_CONTROL,
    COMMANDS_CLUSTER,
    COMMANDS_MODELS,
    COMMANDS_TEAM,
    COMMANDS_PROGRAM,
    COMMANDS_HOME,
    COMMANDS_HIDDEN /* winnow runs them itself */
};

struct command_row {
    const struct verb *verb;
    enum command_group group;
};

/* The commands that are not hidden. */
const struct command_row *commands_list(size_t *len);

/* NULL if there is no such command. */
const struct verb *commands_find(const char *name);

#endif
