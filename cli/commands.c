/* SPDX-License-Identifier: Apache-2.0 */
/* commands.c – looks up the rows of commands.def. */
#include "cli/cli.h"

static const struct command_row rows[] = {
#define COMMAND(name, group) { &cli_##name, COMMANDS_##group },
#include "cli/io/commands.def"
#undef COMMAND
};

const struct command_row *commands_list(size_t *len)
{
    *len = 0;
    while (*len < ARRAY_LEN(rows) && rows[*len].group != COMMANDS_HIDDEN) {
        (*len)++;
    }
    return rows;
}

const struct verb *commands_find(const char *name)
{
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        if (strcmp(rows[i].verb->name, name) == 0) {
            return rows[i].verb;
        }
    }
    return NULL;
}
