/* SPDX-License-Identifier: Apache-2.0 */
/* best_command.h – a trial's command in `best` and `show`. */
#ifndef CLI_BEST_COMMAND_H
#define CLI_BEST_COMMAND_H

#include "cli/tables/tables.h"

/* Adds the home to `fetch_config` of a trial, or of each in a list. CSV and TSV have
 * fixed columns, so for them it removes the commands. */
void commands_adapt(const struct opts *opts, enum output_format format, json_t *trials);

/* `best --command` and `best --source`, with the arguments of the query. Returns the
 * exit status. */
int best_command(const struct opts *opts, json_t *args);

#endif
