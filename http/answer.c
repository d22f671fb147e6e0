/* SPDX-License-Identifier: Apache-2.0 */
/* answer.c – answers: bytes, files, streams.
 * Owns what waits in a stream. Knows when a connection must be woken. Does not know
 * what an answer says, but for errors that concern HTTP itself. */
#include <string.h>
#include <unistd.h>

#include "base/json.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "http/range.h"
#include "http/server_internal.h"

/* Pieces in which the library asks for a stream's bytes. */
#define STREAM_PIECE ((size_t)32 * 1024)

/* The answer is known: the library may go on with the connection. */
static void request_wake(struct http_request *request)
{
    if (request->suspended) {
        request->suspended = false;
        MHD_resume_connection(request->connection);
        http_server_kick(request->server);
    }
}

static void
add_header(struct MHD_Response *response, const char *name, const char *value)
{
    IGNORE_ERR(MHD_add_response_header(response, name, value) == MHD_YES,
               "a header that cannot be said is left out");
}

/* Other pages can neither embed it nor read it as something that it is not; without
 * CORS headers their scripts cannot read it either. */
static void add_guards(struct MHD_Response *response)
{
    add_header(response, "X-Content-Type-Options", "nosniff");
    add_header(response, "Cross-Origin-Resource-Policy", "same-origin");
}

static void add_headers(struct MHD_Response *response, const struct http_answer *answer)
{
    add_header(response, "Content-Type",
               answer->type != NULL ? answer->type : "application/json");
    add_guards(response);
    for (size_t i = 0; i < answer->headers_len; i++) {
        add_header(response, answer->headers[i].name, answer->headers[i].value);
    }
}

/* What lets its reader ask for a part later, or whether it is still the same. */
static void add_part_headers(struct MHD_Response *response,
                             const struct http_answer *answer,
                             const struct part *part)
{
    unsigned long long first = part->offset;
    unsigned long long whole = answer->file_len;
    add_header(response, "ETag", answer->etag);
    add_header(response, "Accept-Ranges", "bytes");
    add_header(response, "Cache-Control", "no-cache"); /* but to be kept */
    if (part->status == MHD_HTTP_PARTIAL_CONTENT) {
        AUTO_FREE char *place =
            mem_printf("bytes %llu-%llu/%llu", first, first + part->len - 1, whole);
        add_header(response, "Content-Range", place);
    } else if (part->status == MHD_HTTP_RANGE_NOT_SATISFIABLE) {
        AUTO_FREE char *place = mem_printf("bytes */%llu", whole);
        add_header(response, "Content-Range", place);
    }
}

static struct part
part_of(struct http_request *request, const char *etag, uint64_t file_len)
{
    const struct range_headers head = {
        .range = request->is_head ? NULL : http_request_header(request, "Range"),
        .if_range = http_request_header(request, "If-Range"),
        .if_none_match = http_request_header(request, "If-None-Match"),
    };
    return range_select(&head, etag, file_len);
}

/* The file, or the part of it that the request asks for. */
static struct MHD_Response *response_of_file(struct http_request *request,
                                             const struct http_answer *answer)
{
    if (answer->etag == NULL) {
        return MHD_create_response_from_fd64(answer->file_len, answer->fd);
    }
    struct part part = part_of(request, answer->etag, answer->file_len);
    struct MHD_Response *response =
        MHD_create_response_from_fd_at_offset64(part.len, answer->fd, part.offset);
    if (response != NULL) {
        request->status = part.status;
        add_part_headers(response, answer, &part);
    }
    return response;
}

static struct MHD_Response *response_of(struct http_request *request,
                                        const struct http_answer *answer)
{
    request->status = answer->status != 0 ? answer->status : MHD_HTTP_OK;
    return answer->is_file ? response_of_file(request, answer)
                           : MHD_create_response_from_buffer_with_free_callback(
                               answer->body_len, answer->body, mem_free);
}

/* What the answer owns when nobody will send it. */
static void answer_drop(const struct http_answer *answer)
{
    if (answer->is_file) {
        close(answer->fd);
    }
    mem_free(answer->body);
}

bool http_answer(struct http_server *server,
                 uint64_t id,
                 const struct http_answer *answer)
{
    struct http_request *request = map_u64_get(&server->requests, id);
    if (request == NULL || request->answered) {
        answer_drop(answer);
        return false;
    }
    struct http_answer sent = *answer;
    bool packed = http_pack(request, &sent);
    request->response = response_of(request, &sent);
    if (request->response == NULL) {
        answer_drop(&sent);
        return false;
    }
    add_headers(request->response, &sent);
    if (packed) {
        add_header(request->response, "Content-Encoding", "gzip");
        add_header(request->response, "Vary", "Accept-Encoding");
    }
    request->answered = true;
    request_wake(request);
    return true;
}

void http_answer_err(struct http_request *request, const struct err *err)
{
    struct strbuf body = STRBUF_INIT(JSON_BYTES_MAX);
    strbuf_addf(&body,
                "{\"error_code\": \"%s\", \"message\": ", err_mlflow_code(err->code));
    json_emit_str(str_from(err->msg), &body);
    strbuf_addc(&body, '}');
    struct http_answer answer = { .status = (unsigned)err_http_status(err->code),
                                  .body_len = body.len };
    answer.body = strbuf_take(&body);
    http_answer(request->server, request->id, &answer);
}

/* ---- streams ---- */

/* The library wants more of the body. */
static ssize_t on_read(void *ctx, uint64_t, char *bytes, size_t max)
{
    struct http_request *request = ctx;
    struct http_stream *stream = request->stream;
    size_t n = MIN_OF(stream->waiting.len, max);
    if (n > 0) {
        memcpy(bytes, stream->waiting.ptr, n);
        strbuf_consume(&stream->waiting, n);
        return (ssize_t)n;
    }
    if (stream->ended) {
        return stream->broken ? MHD_CONTENT_READER_END_WITH_ERROR
                              : MHD_CONTENT_READER_END_OF_STREAM;
    }
    if (stream->source.wanted != NULL) {
        vec_push(&request->server->wanting, request->id);
    }
    stream->suspended = true;
    MHD_suspend_connection(request->connection);
    return 0;
}

static void stream_wake(struct http_request *request)
{
    if (request->stream->suspended) {
        request->stream->suspended = false;
        MHD_resume_connection(request->connection);
        http_server_kick(request->server);
    }
}

/* What will come, as far as it is known. */
static struct MHD_Response *response_of_stream(struct http_request *request,
                                               const struct http_answer *head)
{
    struct part part = { .status = MHD_HTTP_OK,
                         .len = head->is_file ? head->file_len : MHD_SIZE_UNKNOWN };
    if (head->is_file && head->etag != NULL) {
        part = part_of(request, head->etag, head->file_len);
    }
    struct MHD_Response *response = MHD_create_response_from_callback(
        part.len, STREAM_PIECE, on_read, request, NULL);
    request->status = part.status;
    if (response != NULL && head->is_file && head->etag != NULL) {
        add_part_headers(response, head, &part);
    } else if (response != NULL) {
        add_header(response, "Cache-Control", "no-store");
    }
    return response;
}

static bool
stream_begin(struct http_server *server, uint64_t id, const struct http_answer *head)
{
    struct http_request *request = map_u64_get(&server->requests, id);
    if (request == NULL || request->answered) {
        return false;
    }
    request->stream = mem_alloc(sizeof *request->stream);
    request->stream->waiting = STRBUF_INIT(HTTP_STREAM_BYTES_MAX);
    request->response = response_of_stream(request, head);
    if (request->response == NULL) {
        return false;
    }
    if (request->is_head && !head->is_file) {
        /* Else the library says that pieces will come, and sends a last one. */
        int known = MHD_set_response_options(
            request->response, MHD_RF_HTTP_1_0_COMPATIBLE_STRICT, MHD_RO_END);
        IGNORE_ERR(known == MHD_YES, "it is since 0.9.73");
    }
    add_headers(request->response, head);
    request->answered = true;
    request_wake(request);
    return true;
}

bool http_part_wanted(struct http_server *server,
                      uint64_t id,
                      const char *etag,
                      uint64_t file_len,
                      uint64_t *offset_out,
                      uint64_t *len_out)
{
    struct http_request *request = map_u64_get(&server->requests, id);
    if (request == NULL || request->answered) {
        return false;
    }
    struct part part = part_of(request, etag, file_len);
    *offset_out = part.offset;
    *len_out = request->is_head ? 0 : part.len;
    return true;
}

bool http_stream_begin(struct http_server *server, uint64_t id, const char *type)
{
    const struct http_answer head = { .type = type };
    return stream_begin(server, id, &head);
}

bool http_stream_write(struct http_server *server, uint64_t id, struct str bytes)
{
    struct http_request *request = map_u64_get(&server->requests, id);
    if (request == NULL || request->stream == NULL || request->stream->ended) {
        return false;
    }
    strbuf_add_str(&request->stream->waiting, bytes);
    if (request->stream->waiting.toobig) {
        request->stream->ended = true; /* what waits is sent, then it closes */
    }
    stream_wake(request);
    return !request->stream->ended;
}

void http_stream_end(struct http_server *server, uint64_t id)
{
    struct http_request *request = map_u64_get(&server->requests, id);
    if (request != NULL && request->stream != NULL) {
        request->stream->ended = true;
        stream_wake(request);
    }
}

void http_stream_break(struct http_server *server, uint64_t id)
{
    struct http_request *request = map_u64_get(&server->requests, id);
    if (request != NULL && request->stream != NULL) {
        request->stream->broken = true;
        http_stream_end(server, id);
    }
}

bool http_stream_from(struct http_server *server,
                      uint64_t id,
                      const struct http_answer *head,
                      const struct http_source *source)
{
    if (!stream_begin(server, id, head)) {
        return false;
    }
    struct http_request *request = map_u64_get(&server->requests, id);
    request->stream->source = *source;
    return true;
}

void http_streams_ask(struct http_server *server)
{
    while (server->wanting.len > 0) {
        uint64_t id = vec_pop(&server->wanting);
        const struct http_request *request = map_u64_get(&server->requests, id);
        if (request != NULL) {
            request->stream->source.wanted(request->stream->source.ctx, id);
        }
    }
}
