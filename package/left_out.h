/* SPDX-License-Identifier: Apache-2.0 */
/* left_out.h – the entries of the user's own directory that a package omits, and that
 * agents on the same file system add to each working copy.
 *
 * The package lists them in LEFT_OUT_FILE, which older agents ignore. It has strings
 * that end in NUL: the directory, then for each entry its kind followed by its path,
 * and its target. Blocking; any thread. */
#ifndef PACKAGE_LEFT_OUT_H
#define PACKAGE_LEFT_OUT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/str.h"
#include "base/strbuf.h"
#include "base/vec.h"

#define LEFT_OUT_FILE      ".winnow/left-out"
#define LEFT_OUT_BYTES_MAX ((size_t)64 * 1024 * 1024)

/* The values are stored. */
enum left_out_kind {
    LEFT_OUT_LINKED =
        'l',              /* a link that leaves the project, or a virtual environment */
    LEFT_OUT_LARGE = 'd', /* ignored, and linked: trials share it */
    LEFT_OUT_SMALL = 's'  /* ignored, and copied */
};

struct left_out_entry {
    enum left_out_kind kind;
    char *path;   /* relative to the directory */
    char *target; /* of a link that is not ignored, and so counts as code; else NULL */
};

/* Zeroed: nothing is left out. Owns all strings. */
struct left_out {
    char *directory; /* absolute */
    VEC(struct left_out_entry) entries;
};

/* Copies the strings. */
void left_out_add(struct left_out *list,
                  enum left_out_kind kind,
                  const char *path,
                  const char *target);
void left_out_sort(struct left_out *list);
/* The list must be sorted, and may be NULL. */
bool left_out_has(const struct left_out *list, const char *path);

void left_out_print(const struct left_out *list, struct strbuf *out);
/* Skips malformed entries. The result is sorted. */
struct left_out left_out_parse(struct str text);
/* The list of an unpacked package. */
struct left_out left_out_read(const char *package_dir);
void left_out_fini(struct left_out *list);

#endif
