/* SPDX-License-Identifier: Apache-2.0 */
/* programs.h – programs on a PATH, and the name `python` where only python3 is. */
#ifndef AGENT_PREPARE_PROGRAMS_H
#define AGENT_PREPARE_PROGRAMS_H

#include "base/compiler.h"
#include "base/err.h"

/* The first executable file of that name in the folders of `path` (as in PATH; NULL:
 * the usual ones), owned; NULL: there is none. */
char *program_find(const char *path, const char *name) MUST_USE;

/* Projects written for MLflow call `python`, which Debian does not have. Where `path`
 * has python3 but no python, makes DIR/python a link to it, so that DIR can be the last
 * folder of a trial's PATH; *made_out says so. */
enum err_code
python_alias(const char *path, const char *dir, bool *made_out, struct err *err);

#endif
