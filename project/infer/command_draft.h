/* SPDX-License-Identifier: Apache-2.0 */
/* command_draft.h – the command of a sweep file and its space, from the command that a
 * user typed and what is known of the program's settings. */
#ifndef PROJECT_INFER_COMMAND_DRAFT_H
#define PROJECT_INFER_COMMAND_DRAFT_H

#include "project/infer/draft.h"
#include "project/infer/help_text.h"
#include "project/infer/program.h"
#include "project/infer/settings.h"

/* Fills in command, space and what is left out. Settings that the user gave keep their
 * place; where they are hyperparameters they are searched around the value given. */
void command_draft(const struct program *program,
                   struct settings *settings,
                   const struct usage *usage,
                   struct draft *draft);

/* The same for an entry point of an MLproject file, which has the command. */
void entry_draft(struct settings *settings, struct draft *draft);

#endif
