/* SPDX-License-Identifier: Apache-2.0 */
/* suggestions.h – names that a home holds, as proposals for a place on the command
 * line. */
#ifndef CLI_COMPLETE_SUGGESTIONS_H
#define CLI_COMPLETE_SUGGESTIONS_H

#include "base/strbuf.h"
#include "cli/complete/cursor.h"

struct proposals {
    struct str typed; /* others are left out */
    struct str lead;  /* stands before each */
    struct strbuf out;
};

/* `about` may be NULL. What holds a blank, a quote or a sign that steers a terminal is
 * left out: no shell would take it as it is. */
void proposals_add(struct proposals *to, const char *name, const char *about);

/* Asks the home or the coordinator that the command line names; nothing when it does
 * not answer. */
void stored_propose(const struct place *place, struct proposals *to);

#endif
