/* SPDX-License-Identifier: Apache-2.0 */
/* ignore.h – which paths of a project are left out of its package. Pure.
 *
 * `.winnowignore` in the project's folder has one pattern a line, as in .gitignore:
 *
 *     # comment                 an empty line means nothing; `\#` and `\!` begin a name
 *     *.ckpt                    at any depth
 *     /data                     only beside .winnowignore
 *     runs/old                  a slash inside: from the folder of .winnowignore
 *     cache/                    only folders
 *     !keep.ckpt                takes back what an earlier line left out
 *
 * `**` alone between slashes stands for any number of folders, at the end for all that
 * is in the folder. `*` and `?` match no slash; `[a-z]` and `[!a-z]` are sets of bytes;
 * `\` takes the next byte as it is. The last line that matches decides. What lies in a
 * folder that is left out cannot be taken back. */
#ifndef PACKAGE_IGNORE_H
#define PACKAGE_IGNORE_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"

struct ignore;

/* ERR_TOOBIG: more patterns than IGNORE_PATTERNS_MAX; ERR_INVALID: a set without its
 * end or a `\` at the end of a line, with the line's number. */
enum err_code
ignore_parse(struct str text, struct ignore **ignore_out, struct err *err);
/* NULL allowed. */
void ignore_destroy(struct ignore *ignore);

/* True when the path (relative, without slashes at its ends, its folders not left out)
 * is left out. `.git`, `.winnow` and `__pycache__` always are, and the output files of
 * batch jobs unless a line takes them back. ignore may be NULL. */
bool ignore_matches(const struct ignore *ignore, const char *path, bool is_folder);

enum ignore_verdict {
    IGNORE_UNNAMED,
    IGNORE_EXCLUDED,
    IGNORE_INCLUDED
};
/* What the lines alone say of the path. */
enum ignore_verdict
ignore_verdict(const struct ignore *ignore, const char *path, bool is_folder);

/* Whether a batch system gives this name to a job's output by default. */
bool ignore_is_job_output(const char *path);

#endif
