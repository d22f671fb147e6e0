/* SPDX-License-Identifier: Apache-2.0 */
/* follow_up.h – drafts a sweep file from the results of an earlier sweep. Blocking. */
#ifndef CLIENT_FOLLOW_UP_FOLLOW_UP_H
#define CLIENT_FOLLOW_UP_FOLLOW_UP_H

#include "client/connection/where.h"

struct follow_up_config {
    const struct where *where; /* its `warn` must be set */
    const char *sweep;         /* the earlier one */
    const char *name;          /* of the new sweep; NULL: the next free number */
    const char *path; /* where the file will be written, or "-"; NULL: chosen */
    bool force;       /* a file may exist there */
};

/* All strings are owned. */
struct follow_up_file {
    char *name, *path, *text;
    char *changes; /* as "lr narrowed, depth fixed"; "" if there are none */
};
void follow_up_file_fini(struct follow_up_file *file);

/* Writes no file. `err` must not be NULL. */
enum err_code follow_up_draft(const struct follow_up_config *config,
                              struct follow_up_file *out,
                              struct err *err);

#endif
