/* SPDX-License-Identifier: Apache-2.0 */
/* logged_param.h – checks the values that a program logs for its searched parameters.
 */
#ifndef AGENT_LOGGED_PARAM_H
#define AGENT_LOGGED_PARAM_H

struct trial;

/* Reports a value that differs from the given one as a tag (core/logged_param.h). Does
 * nothing if the trial has no such parameter. `trial` may be NULL. */
void logged_param_check(struct trial *trial, const char *name, const char *value);

#endif
