/* SPDX-License-Identifier: Apache-2.0 */
/* file_claim.h – coordinates which attempt writes the metrics files in a shared
 * directory, across all of a user's agents on a machine. */
#ifndef AGENT_FOLLOW_FILE_CLAIM_H
#define AGENT_FOLLOW_FILE_CLAIM_H

#include <stdbool.h>

#include "base/compiler.h"

/* For the claims of one attempt, which end when the descriptor is closed. -1: there is
 * no place to agree in, and every claim is granted. */
int file_claims_open(void) MUST_USE;

/* The files are those of one attempt. False: another has them. */
bool file_claim_take(int claims, const char *pattern) MUST_USE;

/* The files are those of all who join. */
void file_claim_join(int claims, const char *pattern);
/* Nobody else has joined. */
bool file_claim_is_alone(int claims, const char *pattern);

#endif
