/* SPDX-License-Identifier: Apache-2.0 */
/* glob.h – patterns for paths, as `models/e*.pt`.
 *
 * A pattern is matched part by part, parts being separated by slashes. In a part `*`
 * stands for any characters, `?` for one, [a-c] or [!a-c] for one of a set; a backslash
 * takes the next character as it is. The part `**` stands for any number of folders. As
 * in a shell, a name that begins with a dot is only matched by a part that does. */
#ifndef BASE_GLOB_H
#define BASE_GLOB_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"

/* Parts of a pattern. */
#define GLOB_PARTS_MAX 32

/* ERR_INVALID with what is wrong: empty, absolute, a part that is empty, `.` or `..`,
 * more parts than GLOB_PARTS_MAX, a set without an end. */
enum err_code glob_check(struct str pattern, struct err *err);

/* The path, relative and without `.` and `..`, matches as a whole. */
bool glob_match(struct str pattern, struct str path);

/* The same as in .gitignore: no name is hidden, and a final `**` needs at least one. */
bool glob_match_git(struct str pattern, struct str path);

/* glob_match for one of several patterns, which spaces separate. */
bool glob_match_any(const char *patterns, const char *path);

/* A name without slashes matches one part; a dot at its beginning is as any other
 * character. Takes at most pattern times name, whatever they are. */
bool glob_part_match(struct str pattern, struct str name);

/* The index behind the set that begins at `at`, or 0 if it has no end. */
size_t glob_set_end(struct str pattern, size_t at);

/* Something below the folder could match. "" is the folder that paths start from. */
bool glob_reaches(struct str pattern, struct str folder);

#endif
