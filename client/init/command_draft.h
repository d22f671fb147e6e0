/* SPDX-License-Identifier: Apache-2.0 */
/* command_draft.h – drafts the command and the search space of a sweep file from the
 * user's command and the program's settings. */
#ifndef CLIENT_INIT_COMMAND_DRAFT_H
#define CLIENT_INIT_COMMAND_DRAFT_H

#include "client/init/inference.h"

/* Fills in the command, the space and the lists of settings that are not searched. The
 * user's arguments keep their order and spelling; hyperparameters among them are
 * searched around the given value. */
void command_draft(struct inference *init);

/* The same for an entry point of an MLproject file, which has the command. */
void entry_draft(struct inference *init);

#endif
