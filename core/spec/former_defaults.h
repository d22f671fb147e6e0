/* SPDX-License-Identifier: Apache-2.0 */
/* former_defaults.h – keeps the defaults of a stored sweep, as explicit keys. Pure.
 *
 * The store's migration writes the keys into stored files. The engine adds them to each
 * file that is submitted for such a sweep, so that the user's own file is no edit. */
#ifndef CORE_SPEC_FORMER_DEFAULTS_H
#define CORE_SPEC_FORMER_DEFAULTS_H

#include "base/base.h"

/* The sweep file with each key that it leaves unset and whose default has changed since
 * `rules` (core/stored_rules.h). Owned; a text that is no sweep file stays as it is. */
char *former_defaults_add(const char *text, uint32_t rules) MUST_USE;

/* Writes the goals that depend on `rules` into the owned text, so that every release
 * reads the same objectives from it. */
void former_defaults_state_goals(char **text, uint32_t rules);

#endif
