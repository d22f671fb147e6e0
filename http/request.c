/* SPDX-License-Identifier: Apache-2.0 */
/* request.c – one request: what its head says, and its body in memory or in a file.
 * Owns the bounds of bodies and their encoding (gzip). Knows the library's connection.
 * Does not know what a request asks for. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zlib.h>

#include "base/mem.h"
#include "base/num.h"
#include "base/sys/fsx.h"
#include "base/sys/socket_owner.h"
#include "http/http.h"
#include "http/server_internal.h"

/* A body that is too large is read on, so that its sender hears why, up to this. */
#define REFUSED_BYTES_MAX ((uint64_t)2 * 1024 * 1024 * 1024)
/* Window bits for zlib: the largest, with a gzip header. */
#define GZIP_WINDOW (15 + 16)

static const char *known_method(const char *method)
{
    static const char *const known[] = { "GET",   "POST",   "PUT",
                                         "PATCH", "DELETE", "OPTIONS" };
    for (size_t i = 0; i < ARRAY_LEN(known); i++) {
        if (strcmp(known[i], method) == 0) {
            return known[i];
        }
    }
    return "";
}

static const char *without_prefix(const char *path, const char *prefix)
{
    size_t len = prefix != NULL ? strlen(prefix) : 0;
    bool has = len > 0 && strncmp(path, prefix, len) == 0
               && (path[len] == '/' || path[len] == '\0');
    return has ? path + len : path;
}

static const char *without_double_slash(const char *path)
{
    while (path[0] == '/' && path[1] == '/') { /* of an address that ends with one */
        path++;
    }
    return path;
}

struct http_request *http_request_create(struct http_server *server,
                                         struct MHD_Connection *connection,
                                         const char *method,
                                         const char *path)
{
    struct http_request *request = mem_alloc(sizeof *request);
    path = without_prefix(without_double_slash(path), server->prefix);
    path = without_double_slash(path);
    request->server = server;
    request->id = ++server->last_id;
    request->connection = connection;
    /* Asked like its GET: the library sends the same head, and no body. */
    request->is_head = strcmp(method, "HEAD") == 0;
    request->method = request->is_head ? "GET" : known_method(method);
    request->path = mem_strdup(path);
    request->file = -1;
    map_u64_set(&server->requests, request->id, request);
    return request;
}

void http_request_destroy(struct http_request *request)
{
    map_u64_del(&request->server->requests, request->id);
    if (request->response != NULL) {
        MHD_destroy_response(request->response);
    }
    if (request->stream != NULL) {
        const struct http_source *source = &request->stream->source;
        if (source->over != NULL) {
            source->over(source->ctx);
        }
        strbuf_fini(&request->stream->waiting);
        mem_free(request->stream);
    }
    if (request->file >= 0) {
        close(request->file);
    }
    if (request->file_path != NULL) {
        unlink(request->file_path); /* nobody took it */
    }
    mem_free(request->file_path);
    strbuf_fini(&request->body);
    mem_free(request->path);
    mem_free(request);
}

/* ---- the body ---- */

static enum err_code file_open(struct http_request *request, struct err *err)
{
    request->file_path = mem_printf("%s/upload-XXXXXX", request->plan.dir);
    request->file = mkstemp(request->file_path);
    if (request->file >= 0) {
        return ERR_OK;
    }
    int reason = errno;
    mem_free(mem_take(&request->file_path));
    return err_set_errno(err, reason, "cannot create a file in '%s'",
                         request->plan.dir);
}

/* Looked at when the body ends. */
static bool is_too_long(struct http_request *request, uint64_t bytes)
{
    if (bytes <= request->plan.bytes_max) {
        return false;
    }
    IGNORE_ERR(err_set(&request->body_err, ERR_TOOBIG,
                       "the body is larger than %llu bytes",
                       (unsigned long long)request->plan.bytes_max),
               "the answer says it");
    return true;
}

bool http_request_announces_too_much(struct http_request *request)
{
    const char *length = http_request_header(request, "Content-Length");
    uint64_t bytes = 0;
    return length != NULL && num_parse_u64(str_from(length), &bytes) == ERR_OK
           && is_too_long(request, bytes);
}

static void body_add(struct http_request *request, const char *bytes, size_t n)
{
    struct err *err = &request->body_err;
    if (is_too_long(request, request->body_bytes)) {
        return;
    }
    if (request->plan.kind == HTTP_BODY_MEMORY) {
        request->body.max = (size_t)request->plan.bytes_max;
        strbuf_add(&request->body, bytes, n);
    } else if (request->file >= 0 || file_open(request, err) == ERR_OK) {
        IGNORE_ERR(fsx_write_all(request->file, bytes, n, err),
                   "looked at when the body ends");
    }
}

bool http_request_add(struct http_request *request, const char *bytes, size_t n)
{
    request->body_bytes += n;
    bool wanted = !request->handled && request->body_err.code == ERR_OK;
    if (wanted) {
        body_add(request, bytes, n);
    }
    return wanted || request->body_bytes < REFUSED_BYTES_MAX;
}

/* The decoded body, not larger than an encoded one might have been. What stands behind
 * a gzip is another one, and belongs to the body, too. */
static enum err_code
inflate_body(const struct strbuf *body, struct strbuf *out, struct err *err)
{
    z_stream stream = { .next_in = (Bytef *)body->ptr, .avail_in = (uInt)body->len };
    unsigned char chunk[16384];
    int rc = inflateInit2(&stream, GZIP_WINDOW);
    if (rc != Z_OK) {
        return err_set(err, ERR_NOMEM, "cannot read a gzip body");
    }
    do {
        stream.next_out = chunk;
        stream.avail_out = sizeof chunk;
        rc = inflate(&stream, Z_NO_FLUSH);
        strbuf_add(out, chunk, sizeof chunk - stream.avail_out);
        if (rc == Z_STREAM_END && stream.avail_in > 0) {
            rc = inflateReset(&stream);
        }
    } while (rc == Z_OK && !out->toobig);
    inflateEnd(&stream);
    if (out->toobig) {
        return err_set(err, ERR_TOOBIG, "the body is larger than %zu bytes", out->max);
    }
    return rc == Z_STREAM_END
               ? ERR_OK
               : err_set(err, ERR_INVALID, "the gzip body is truncated or corrupt");
}

static void decode(struct http_request *request)
{
    const char *encoding = http_request_header(request, "Content-Encoding");
    if (encoding == NULL || strcmp(encoding, "identity") == 0
        || request->body.len == 0) {
        return;
    }
    if (strcmp(encoding, "gzip") != 0) {
        IGNORE_ERR(err_set(&request->body_err, ERR_UNSUPPORTED,
                           "unsupported Content-Encoding '%.32s'", encoding),
                   "looked at by the caller");
        return;
    }
    struct strbuf plain = STRBUF_INIT(request->body.max);
    IGNORE_ERR(inflate_body(&request->body, &plain, &request->body_err),
               "looked at by the caller");
    strbuf_fini(&request->body);
    request->body = plain;
}

void http_request_complete(struct http_request *request)
{
    bool in_file = request->plan.kind == HTTP_BODY_FILE;
    if (request->body_err.code != ERR_OK) {
        return;
    }
    if (!in_file) {
        decode(request);
    } else if (request->file < 0) { /* an empty file is one, too */
        IGNORE_ERR(file_open(request, &request->body_err), "looked at by the caller");
    } else if (lseek(request->file, 0, SEEK_SET) != 0) {
        (void)err_set_errno(&request->body_err, errno, "cannot read a body again");
    }
}

/* ---- what the owner asks ---- */

uint64_t http_request_id(const struct http_request *request)
{
    return request->id;
}

const char *http_request_method(const struct http_request *request)
{
    return request->method;
}

const char *http_request_path(const struct http_request *request)
{
    return request->path;
}

struct str http_request_body(const struct http_request *request)
{
    return strbuf_str(&request->body);
}

int http_request_file(const struct http_request *request, const char **path_out)
{
    *path_out = request->file_path;
    return request->file;
}

const char *http_request_header(struct http_request *request, const char *name)
{
    return MHD_lookup_connection_value(request->connection, MHD_HEADER_KIND, name);
}

const char *http_request_query(struct http_request *request, const char *name)
{
    return MHD_lookup_connection_value(request->connection, MHD_GET_ARGUMENT_KIND,
                                       name);
}

bool http_request_has_body(struct http_request *request)
{
    const char *said = http_request_header(request, "Content-Length");
    return (said != NULL && strcmp(said, "0") != 0)
           || http_request_header(request, "Transfer-Encoding") != NULL;
}

enum err_code http_request_owner(struct http_request *request, uid_t *uid_out)
{
    const union MHD_ConnectionInfo *info = MHD_get_connection_info(
        request->connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT);
    struct http_peer *peer = info->socket_context;
    if (!peer->is_asked) {
        info = MHD_get_connection_info(request->connection,
                                       MHD_CONNECTION_INFO_CONNECTION_FD);
        peer->is_asked = true;
        peer->code = socket_owner_of_fd(info->connect_fd, &peer->uid);
    }
    if (peer->code == ERR_OK) {
        *uid_out = peer->uid;
    }
    return peer->code;
}

struct each {
    http_query_fn fn;
    void *ctx;
};

static enum MHD_Result
on_field(void *ctx, enum MHD_ValueKind, const char *name, const char *value)
{
    const struct each *each = ctx;
    each->fn(each->ctx, name, value != NULL ? value : "");
    return MHD_YES;
}

void http_request_each_query(struct http_request *request, http_query_fn fn, void *ctx)
{
    struct each each = { .fn = fn, .ctx = ctx };
    MHD_get_connection_values(request->connection, MHD_GET_ARGUMENT_KIND, on_field,
                              &each);
}

struct access_head access_head_of(struct http_request *request, bool takes_file)
{
    return (struct access_head){
        .method = http_request_method(request),
        .host = http_request_header(request, "Host"),
        .origin = http_request_header(request, "Origin"),
        .fetch_site = http_request_header(request, "Sec-Fetch-Site"),
        .fetch_mode = http_request_header(request, "Sec-Fetch-Mode"),
        .fetch_dest = http_request_header(request, "Sec-Fetch-Dest"),
        .type = http_request_header(request, "Content-Type"),
        .is_tls = request->server->tls != NULL,
        .has_body = http_request_has_body(request),
        .takes_file = takes_file,
    };
}
