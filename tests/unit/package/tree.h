/* SPDX-License-Identifier: Apache-2.0 */
/* tree.h – small folders for the tests of package/, written as text and read back. */
#ifndef TESTS_UNIT_PACKAGE_TREE_H
#define TESTS_UNIT_PACKAGE_TREE_H

#include <stddef.h>

#include "package/blob.h"

/* Makes the entries in a folder that exists, one a line:
 *     src/                  a folder
 *     src/a.py = print(1)   a file; parents are made
 *     run.sh * true         an executable one
 *     link -> src/a.py      a link */
void tree_make(const char *folder, const char *entries);
/* The folder in that form, sorted; bytes of names that are not printable ASCII are
 * \xNN. Freed with mem_free. */
char *tree_read(const char *folder);
/* Runs fn as a user who is not root; its result, 0 to 255. The folder is given to them.
 */
int as_nobody(const char *folder, int (*fn)(const char *folder));

#endif
