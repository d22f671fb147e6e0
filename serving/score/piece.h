/* SPDX-License-Identifier: Apache-2.0 */
/* piece.h – some rows of the input on their way: as questions, as the output will show
 * them, and what the model says of each. Pure. */
#ifndef SERVING_SCORE_PIECE_H
#define SERVING_SCORE_PIECE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/str.h"
#include "base/strbuf.h"
#include "base/vec.h"
#include "project/package/blob.h"

/* Texts, one behind the other. */
struct lines {
    struct strbuf text;
    VEC(size_t) ends; /* of each in `text` */
};
void lines_init(struct lines *lines);
void lines_fini(struct lines *lines);
/* What was added to `text` since the last one is a line. */
void lines_end(struct lines *lines);
/* Takes away what was added since the last one. */
void lines_undo(struct lines *lines);
/* What was added since the last one; borrowed. */
struct str lines_open(const struct lines *lines);
/* Lines [from, to) together; borrowed. */
struct str lines_between(const struct lines *lines, size_t from, size_t to);

/* A place in the input. */
struct place {
    uint64_t rows;         /* before it, without the header */
    uint64_t line;         /* that begins there, from 1 */
    uint64_t text;         /* bytes of text before it … */
    struct blob_hash hash; /* … and their hash */
};

/* What the model says of a row. */
struct reply {
    enum err_code code;
    struct str text; /* JSON, or why there is none */
};

struct piece {
    struct lines asked;
    struct lines shown;
    VEC(size_t) at; /* for each row: the line of the input in which it begins */
    struct place begin;
    struct place end;
    struct reply *replies; /* one a row, once it is asked */
    size_t replied;
    VEC(char *) texts; /* in which the replies lie; owned */
};

struct piece *piece_create(void) MUST_USE;
/* NULL allowed. */
void piece_destroy(struct piece *piece);
size_t piece_rows(const struct piece *piece);
/* Memory that it holds, about. */
size_t piece_bytes(const struct piece *piece);

/* The model's answer to rows [from, to): one value of JSON for all of them.
 * ERR_CORRUPT: it has not one for each. */
enum err_code piece_answer(struct piece *piece,
                           size_t from,
                           size_t to,
                           struct str answer,
                           struct err *err) MUST_USE;
/* The row is refused. */
void piece_refuse(struct piece *piece, size_t row, enum err_code code, struct str why);
/* Every row has its reply. */
bool piece_is_whole(const struct piece *piece);

#endif
