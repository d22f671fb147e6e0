/* SPDX-License-Identifier: Apache-2.0 */
/* journal.h – records the progress of an unfinished output in a file next to it.
 *
 * The first line holds all settings that affect the output. Each later line is a
 * checkpoint: a position in the input, and the output bytes for it that are on disk.
 * Blocking; one thread at a time. */
#ifndef SERVING_SCORE_JOURNAL_H
#define SERVING_SCORE_JOURNAL_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "base/vec.h"
#include "serving/score/chunk.h"
#include "serving/score/gzip_output.h"

struct journal_mark {
    struct place place;
    uint64_t bytes;          /* of the output */
    uint32_t checksum;       /* CRC-32 of them */
    uint64_t failed;         /* rows in it that have an error */
    struct gzip_output gzip; /* zeroed if the output is not compressed */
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
/* Begins again with that head, which is borrowed. */
enum err_code
journal_begin(struct journal *journal, json_t *head, struct err *err) MUST_USE;
/* Forgets the marks from `len` on. */
enum err_code
journal_cut(struct journal *journal, size_t len, struct err *err) MUST_USE;
enum err_code journal_add(struct journal *journal,
                          const struct journal_mark *mark,
                          struct err *err) MUST_USE;
/* Removes the file; it stays open. */
void journal_remove(struct journal *journal);
void journal_close(struct journal *journal);

#endif
