/* SPDX-License-Identifier: Apache-2.0 */
/* unpack_at.h – where an entry of an archive belongs, and nowhere else. Used by
 * unpack.c. */
#ifndef PACKAGE_UNPACK_AT_H
#define PACKAGE_UNPACK_AT_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/vec.h"

struct path_list {
    VEC(char *) all; /* owned */
};
void path_list_fini(struct path_list *list);

/* The place of an entry: a name in an open folder. */
struct place {
    int folder;
    const char *name; /* in the path that was asked for */
};

/* The path without `.`, doubled slashes and slashes at its end, owned; "" for the
 * folder itself. Gives NULL, or what is wrong with it, as "has '..' in its name". */
const char *unpack_clean_path(const char *path, char **clean_out) MUST_USE;

/* Opens the folder that holds the entry of that clean path (not ""), each folder on the
 * way from the one above and none through a link. Missing ones are made and listed in
 * `made`; with NULL they are ERR_NOTFOUND. */
enum err_code unpack_open_place(int root,
                                const char *path,
                                struct path_list *made,
                                struct place *place_out,
                                struct err *err);
void unpack_place_close(struct place *place);

#endif
