/* SPDX-License-Identifier: Apache-2.0 */
/* interrupted.h – shows `waiting`, `interrupted` and `excluded` of responses as states.
 */
#ifndef CLI_IO_INTERRUPTED_H
#define CLI_IO_INTERRUPTED_H

#include "base/json.h"

/* Rewrites a sweep, trial or run that has such a flag, or an array of them, so that
 * nothing in it appears to be running. Not for JSON, CSV or TSV, whose states are
 * released. Accepts NULL. */
void interrupted_show(json_t *shown);

struct where;

/* The `next` of a sweep from `ls` or `show`, with the options that name its home;
 * owned. */
char *interrupted_next(const struct where *where, const json_t *sweep) MUST_USE;
/* Prints that no process is running this sweep, and the command that resumes it. */
void interrupted_say(const struct where *where, const char *ref);

/* Replaces `latest` of a running trial by "0.81 at step 7", as interrupted_show does.
 */
void latest_show(json_t *row);

#endif
