/* SPDX-License-Identifier: Apache-2.0 */
/* command_draft.h – drafts the command and the search space of a sweep file from the
 * user's command and the program's settings. */
#ifndef PROJECT_INFER_COMMAND_DRAFT_H
#define PROJECT_INFER_COMMAND_DRAFT_H

#include "project/infer/draft.h"
#include "project/infer/help_text.h"
#include "project/infer/program.h"
#include "project/infer/settings.h"

/* Fills in the command, the space and the list of skipped settings. Settings that
 * the user gave keep their position; hyperparameters among them are searched around
 * the given value. */
void command_draft(const struct program *program,
                   struct settings *settings,
                   const struct usage *usage,
                   struct draft *draft);

/* The same for an entry point of an MLproject file, which has the command. */
void entry_draft(struct settings *settings, struct draft *draft);

#endif
