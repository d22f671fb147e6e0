/* SPDX-License-Identifier: Apache-2.0 */
/* compress.c – compresses responses for remote clients. It runs on the loop's thread,
 * so it uses the fastest level and skips very long responses. */
#include <zlib.h>

#include "base/base.h"
#include "http/server_internal.h"

/* Less fits into a packet or two. */
#define PACK_BYTES_MIN ((size_t)2 * 1024)
#define PACK_BYTES_MAX ((size_t)8 * 1024 * 1024)

void http_request_pack(struct http_request *request)
{
    const char *takes = http_request_header(request, "Accept-Encoding");
    request->packs = takes != NULL && strstr(takes, "gzip") != NULL;
}

bool http_pack(const struct http_request *request, struct http_answer *answer)
{
    if (!request->packs || answer->is_file || answer->body_len < PACK_BYTES_MIN
        || answer->body_len > PACK_BYTES_MAX) {
        return false;
    }
    z_stream stream = { .next_in = (Bytef *)answer->body,
                        .avail_in = (uInt)answer->body_len };
    if (deflateInit2(&stream, Z_BEST_SPEED, Z_DEFLATED, 15 + 16, 8, Z_DEFAULT_STRATEGY)
        != Z_OK) {
        return false;
    }
    size_t room = deflateBound(&stream, (uLong)answer->body_len);
    char *body = mem_alloc_array(room, 1);
    stream.next_out = (Bytef *)body;
    stream.avail_out = (uInt)room;
    bool done = deflate(&stream, Z_FINISH) == Z_STREAM_END;
    deflateEnd(&stream);
    if (!done) {
        mem_free(body);
        return false;
    }
    mem_free(answer->body);
    answer->body_len = room - stream.avail_out;
    answer->body = mem_realloc_array(body, answer->body_len, 1);
    return true;
}
