/* SPDX-License-Identifier: Apache-2.0 */
/* command_draft.h – drafts the command and the search space of a sweep file from the
 * user's command and the program's settings. */
#ifndef PROJECT_INFER_COMMAND_DRAFT_H
#define PROJECT_INFER_COMMAND_DRAFT_H

#include "project/infer/inference.h"

/* Fills in the command, the space and the lists of settings that are not searched. The
 * user's arguments keep their order and spelling; hyperparameters among them are
 * searched around the given value. */
void command_draft(struct inference *init);

/* The same for an entry point of an MLproject file, which has the command. */
void entry_draft(struct inference *init);

#endif
