/* SPDX-License-Identifier: Apache-2.0 */
/* chunk.h – consecutive input rows: as the model gets them, as the output shows
 * them, and their predictions. Pure. */
#ifndef SERVING_SCORE_CHUNK_H
#define SERVING_SCORE_CHUNK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/str.h"
#include "base/strbuf.h"
#include "base/vec.h"
#include "package/blob.h"

/* Texts, one after the other. */
struct lines {
    struct strbuf text;
    VEC(size_t) ends; /* of each in `text` */
};
void lines_init(struct lines *lines);
void lines_fini(struct lines *lines);
/* Ends the line that has been appended to `text`. */
void lines_end(struct lines *lines);
/* Takes away what was added since the last one. */
void lines_undo(struct lines *lines);
/* Lines [from, to) together; borrowed. */
struct str lines_between(const struct lines *lines, size_t from, size_t to);

/* A place in the input. */
struct place {
    uint64_t rows;         /* before it, without the header */
    uint64_t line;         /* that begins there, from 1 */
    uint64_t text;         /* bytes of text before it */
    struct blob_hash hash; /* hash of that text */
};

/* The result for one row. */
struct reply {
    enum err_code code;
    struct str text; /* JSON, or why there is none */
};

struct chunk {
    struct lines sent;
    struct lines shown;
    VEC(size_t) at; /* for each row: the line of the input in which it begins */
    struct place begin;
    struct place end;
    struct reply *replies; /* one per row */
    size_t replied;
    VEC(char *) texts; /* storage of the replies; owned */
};

struct chunk *chunk_create(void) MUST_USE;
/* NULL allowed. */
void chunk_destroy(struct chunk *chunk);
size_t chunk_rows(const struct chunk *chunk);
/* Memory that it holds, about. */
size_t chunk_bytes(const struct chunk *chunk);

/* Stores the model's response to rows [from, to), one JSON value. ERR_CORRUPT: it does
 * not have a prediction per row. */
enum err_code chunk_set_response(struct chunk *chunk,
                                 size_t from,
                                 size_t to,
                                 struct str response,
                                 struct err *err) MUST_USE;
/* Stores the error of a request that held only this row. The request's own "row 1" is
 * removed from the message, since it is not the row's number in the input. */
void chunk_reject(struct chunk *chunk, size_t row, enum err_code code, struct str why);
/* Every row has its reply. */
bool chunk_is_complete(const struct chunk *chunk);

#endif
