/* SPDX-License-Identifier: Apache-2.0 */
/* gzip_output.h – writes a gzip file in blocks. A later process can cut the file after
 * any block and continue it. Pure. */
#ifndef SERVING_SCORE_GZIP_OUTPUT_H
#define SERVING_SCORE_GZIP_OUTPUT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/str.h"
#include "base/strbuf.h"

/* All that is needed to continue a file. Zeroed: the file is empty. */
struct gzip_output {
    uint32_t crc;   /* CRC-32 of the text so far */
    uint64_t bytes; /* its length, uncompressed */
};

/* Appends the next bytes of the file. The text has at most 1 GiB, and only the last one
 * may be empty. */
void gzip_output_add(struct gzip_output *gzip,
                     struct str text,
                     bool is_last,
                     struct strbuf *out);

#endif
