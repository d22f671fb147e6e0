/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of client/ui/ use. */
#ifndef CLIENT_UI_INTERNAL_H
#define CLIENT_UI_INTERNAL_H

#include "client/ui/ui.h"

/* ---- readers.c: keeps stores and connections open between requests. Thread-safe. */

struct readers;

struct reader {
    struct look *look;
    ino_t store; /* detects a created or replaced home; 0: it has no store */
};

/* Borrows `where`. */
struct readers *readers_create(const struct where *where) MUST_USE;
void readers_destroy(struct readers *readers);
/* Reads an empty home while the real one does not exist. */
enum err_code
readers_take(struct readers *readers, struct reader *out, struct err *err);
/* `code` is the outcome of its use. False: it had lost its connection. */
bool readers_return(struct readers *readers, struct reader reader, enum err_code code);

#endif
