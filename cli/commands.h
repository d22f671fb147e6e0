/* SPDX-License-Identifier: Apache-2.0 */
/* commands.h – the verbs of the program, for everything that is made from their table:
 * the choice of one, help, manual pages, completion. */
#ifndef CLI_COMMANDS_H
#define CLI_COMMANDS_H

#include <stddef.h>

#include "cli/io/opt.h"

/* All of them, hidden ones too, in the order of the overview. */
const struct verb *verbs_list(size_t *len);

/* NULL: none has that name. */
const struct verb *verbs_find(const char *name);

#endif
