/* SPDX-License-Identifier: Apache-2.0 */
/* journal.h – how far an output that is not finished has come, in a file beside it.
 *
 * The first line says what the output is made of and how. Each line behind it is a
 * mark: the input up to a place, and the bytes of output that were made of it and are
 * on the disk. Blocking; one thread at a time. */
#ifndef SERVING_SCORE_JOURNAL_H
#define SERVING_SCORE_JOURNAL_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "base/vec.h"
#include "serving/score/piece.h"

struct journal_mark {
    struct place place;
    uint64_t bytes; /* of the output */
};

struct journal {
    int fd;
    char *path;
    json_t *head; /* NULL: there was no journal, or none that can be read */
    VEC(struct journal_mark) marks;
};

/* Reads it, or makes an empty one. ERR_LOCKED: another process writes this output. */
enum err_code
journal_open(const char *path, struct journal *out, struct err *err) MUST_USE;
/* Begins anew with that head, which is borrowed. */
enum err_code
journal_begin(struct journal *journal, json_t *head, struct err *err) MUST_USE;
/* Forgets the marks from `len` on. */
enum err_code
journal_cut(struct journal *journal, size_t len, struct err *err) MUST_USE;
enum err_code journal_add(struct journal *journal,
                          const struct journal_mark *mark,
                          struct err *err) MUST_USE;
/* The output is finished: the file goes. */
void journal_remove(struct journal *journal);
void journal_close(struct journal *journal);

#endif
