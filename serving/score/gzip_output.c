/* SPDX-License-Identifier: Apache-2.0 */
/* gzip_output.c – compresses each block independently, up to a byte boundary. The
 * blocks form a single gzip member, because some readers silently stop after the first
 * member of a file. */
#include "serving/score/internal.h"

#define ZLIB_CONST
#include <zlib.h>

#define MEMORY_LEVEL 8
/* deflateBound does not count the marker that Z_SYNC_FLUSH appends. */
#define FLUSH_BYTES 16u

static void add_u32(uint32_t value, struct strbuf *out)
{
    for (unsigned shift = 0; shift < 32; shift += 8) {
        strbuf_addc(out, (char)(value >> shift & 0xFFu));
    }
}

/* Uses the fastest level: the default one is slower than many models. */
static void add_deflated(struct str text, bool is_last, struct strbuf *out)
{
    z_stream stream = { .next_in = (const Bytef *)text.ptr,
                        .avail_in = (uInt)text.len };
    int rc = deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, -MAX_WBITS, MEMORY_LEVEL,
                          Z_DEFAULT_STRATEGY);
    ASSERT(rc == Z_OK);
    size_t capacity = deflateBound(&stream, (uLong)text.len) + FLUSH_BYTES;
    stream.next_out = (Bytef *)strbuf_reserve(out, capacity);
    stream.avail_out = (uInt)capacity;
    if (stream.next_out != NULL) {
        rc = deflate(&stream, is_last ? Z_FINISH : Z_SYNC_FLUSH);
        ASSERT(rc == (is_last ? Z_STREAM_END : Z_OK));
        ASSERT(stream.avail_out > 0);
        strbuf_commit(out, capacity - stream.avail_out);
    }
    deflateEnd(&stream);
}

void gzip_output_add(struct gzip_output *gzip,
                     struct str text,
                     bool is_last,
                     struct strbuf *out)
{
    /* RFC 1952: deflate, no name, no time, fastest level, Unix. */
    static const unsigned char header[] = { 0x1F, 0x8B, 8, 0, 0, 0, 0, 0, 4, 3 };
    ASSERT(text.len > 0 || is_last);
    if (gzip->bytes == 0) {
        strbuf_add(out, header, sizeof header);
    }
    add_deflated(text, is_last, out);
    if (text.len > 0) {
        gzip->crc = (uint32_t)crc32(gzip->crc, (const Bytef *)text.ptr, (uInt)text.len);
        gzip->bytes += text.len;
    }
    if (is_last) {
        add_u32(gzip->crc, out);
        add_u32((uint32_t)gzip->bytes, out);
    }
}
