/* SPDX-License-Identifier: Apache-2.0 */
/* range.h – which part of a file a request wants: readers that were cut off go on where
 * they were, and those who have it need none. Pure. */
#ifndef HTTP_RANGE_H
#define HTTP_RANGE_H

#include <stdint.h>

#include "base/compiler.h"

/* What a request's head says of it; NULL: nothing. */
struct part_head {
    const char *range;         /* Range */
    const char *if_range;      /* If-Range */
    const char *if_none_match; /* If-None-Match */
};

/* What is sent: from `offset` on `len` bytes. */
struct part {
    unsigned status; /* 200, 206, 304: the reader has it, 416: there is no such part */
    uint64_t offset, len;
};

/* Of a file with so many bytes, whose ETag is `tag` with its quotes. What is not
 * understood, or names several parts, is answered with the whole. */
struct part
part_wanted(const struct part_head *head, const char *tag, uint64_t len) MUST_USE;

#endif
