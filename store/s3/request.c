/* SPDX-License-Identifier: Apache-2.0 */
/* request.c – sends signed S3 requests with libcurl, detects stalls and retries.
 * Versions of libcurl canonicalise requests differently, so nothing is left to them:
 * paths and queries are escaped and sorted here, and each request states the hash of
 * its body. A body is sent as an upload, because 7.88 signs posted fields with a
 * hash of its own. */
#include "store/s3/s3.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <time.h>
#include <unistd.h>

#include "base/minmax.h"
#include "base/sys/clock.h"
#include "base/sys/libcurl.h"
#include "store/s3/internal.h"

/* The first version whose signatures S3 takes: 7.87. */
#define VERSION_MIN 0x075700
/* A request that makes no progress for so long is reported. A small one is then sent
 * once more, with twice the time. */
#define STALL_MS ((int64_t)5000)
/* A larger body may still be in the buffers of a slow network, and joining the parts of
 * a large file takes long: such requests are reported as early, but wait longer. */
#define SMALL_BODY_BYTES ((uint64_t)256 * 1024)
#define UPLOAD_STALL_MS  ((int64_t)30000)
#define SLOW_STALL_MS    ((int64_t)600000)
/* Before a retry; doubled each time. */
#define RETRY_MS     ((int64_t)100)
#define RETRY_MS_MAX ((int64_t)20000)
/* Size of an error response. */
#define ERROR_BYTES_MAX ((size_t)16 * 1024)
#define REGION_SIZE     64

struct bucket_connection {
    CURL *curl;
    char *bucket, *server;
    const atomic_bool *stop;
    struct aws_credentials credentials;
    bucket_stall_fn stalled; /* NULL: none */
    void *stalled_ctx;
};

/* One request under way. */
struct exchange {
    struct bucket_connection *connection;
    struct bucket_request *request;
    uint64_t sent;            /* bytes of the body */
    struct strbuf error_body; /* of an error response */
    char region[REGION_SIZE];
    int errnum; /* of reading the file */
    const char *endpoint;
    int64_t timeout_ms;   /* without progress */
    curl_off_t moved;     /* bytes in both directions … */
    struct mono moved_at; /* … since then */
    bool reported, timed_out;
};

enum err_code bucket_connection_open(const char *bucket,
                                     const char *server,
                                     const atomic_bool *stop,
                                     struct bucket_connection **out,
                                     struct err *err)
{
    enum err_code code = lazy_load(LAZY_CURL, err);
    if (code != ERR_OK) {
        return code;
    }
    const curl_version_info_data *version = curl_version_info(CURLVERSION_NOW);
    if (version->version_num < VERSION_MIN) {
        return err_set(err, ERR_INVALID,
                       "libcurl %s cannot sign S3 requests: install 7.87 or newer, or "
                       "use winnow's portable archive, which includes it",
                       version->version);
    }
    CURL *curl = curl_easy_init();
    if (curl == NULL) {
        return err_set(err, ERR_INVALID, "cannot initialise libcurl");
    }
    struct bucket_connection *connection = mem_alloc(sizeof *connection);
    *connection = (struct bucket_connection){ .curl = curl,
                                              .bucket = mem_strdup(bucket),
                                              .server = mem_strdup(server),
                                              .stop = stop };
    *out = connection;
    return ERR_OK;
}

void bucket_connection_close(struct bucket_connection *connection)
{
    if (connection != NULL) {
        curl_easy_cleanup(connection->curl);
        aws_credentials_fini(&connection->credentials);
        mem_free(connection->bucket);
        mem_free(connection->server);
        mem_free(connection);
    }
}

void bucket_connection_on_stall(struct bucket_connection *connection,
                                bucket_stall_fn fn,
                                void *ctx)
{
    connection->stalled = fn;
    connection->stalled_ctx = ctx;
}

static bool is_stopped(const struct bucket_connection *connection)
{
    return connection->stop != NULL && atomic_load(connection->stop);
}

/* ---- callbacks of libcurl ---- */

static size_t on_read(char *bytes, size_t size, size_t len, void *ctx)
{
    struct exchange *exchange = ctx;
    const struct bucket_request *request = exchange->request;
    uint64_t left = request->len - exchange->sent;
    size_t want = size * len < left ? size * len : (size_t)left;
    if (want == 0) {
        return 0;
    }
    if (request->text.ptr != NULL) {
        memcpy(bytes, request->text.ptr + exchange->sent, want);
        exchange->sent += want;
        return want;
    }
    ssize_t n = 0;
    do {
        n = pread(request->fd, bytes, want, (off_t)(request->offset + exchange->sent));
    } while (n < 0 && errno == EINTR);
    if (n <= 0) {
        exchange->errnum = n < 0 ? errno : EIO;
        return CURL_READFUNC_ABORT;
    }
    exchange->sent += (uint64_t)n;
    return (size_t)n;
}

/* A connection that was closed meanwhile: the body is sent again over another. */
static int on_seek(void *ctx, curl_off_t offset, int origin)
{
    struct exchange *exchange = ctx;
    if (origin != SEEK_SET || offset < 0 || (uint64_t)offset > exchange->request->len) {
        return CURL_SEEKFUNC_FAIL;
    }
    exchange->sent = (uint64_t)offset;
    return CURL_SEEKFUNC_OK;
}

/* NOLINTNEXTLINE(readability-non-const-parameter): libcurl's type */
static size_t on_write(char *bytes, size_t size, size_t len, void *ctx)
{
    struct exchange *exchange = ctx;
    struct bucket_connection *connection = exchange->connection;
    long status = 0;
    curl_easy_getinfo(connection->curl, CURLINFO_RESPONSE_CODE, &status);
    if (status >= 300) {
        strbuf_add(&exchange->error_body, bytes, size * len); /* as much as fits */
    } else if (exchange->request->response != NULL) {
        strbuf_add(exchange->request->response, bytes, size * len);
        return exchange->request->response->toobig ? 0 : size * len;
    }
    return size * len;
}

static void take_header(struct str line, const char *name, char *out, size_t size)
{
    size_t len = strlen(name);
    for (size_t i = 0; i < len; i++) {
        int c = i < line.len ? line.ptr[i] : 0;
        if ((c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c) != name[i]) {
            return;
        }
    }
    struct str value = str_trim(str_sub(line, len, line.len));
    if (value.len < size) {
        memcpy(out, value.ptr, value.len);
        out[value.len] = '\0';
    }
}

/* NOLINTNEXTLINE(readability-non-const-parameter): libcurl's type */
static size_t on_header(char *bytes, size_t size, size_t len, void *ctx)
{
    struct exchange *exchange = ctx;
    struct str line = str_from_n(bytes, size * len);
    take_header(line, "etag:", exchange->request->etag, sizeof exchange->request->etag);
    take_header(line, "x-amz-bucket-region:", exchange->region,
                sizeof exchange->region);
    return size * len;
}

/* Called at least once a second, also while connecting. */
static int
on_progress(void *ctx, curl_off_t, curl_off_t received, curl_off_t, curl_off_t sent)
{
    struct exchange *exchange = ctx;
    const struct bucket_connection *connection = exchange->connection;
    struct mono now = clock_mono();
    if (received + sent != exchange->moved) {
        exchange->moved = received + sent;
        exchange->moved_at = now;
    }
    int64_t silent_ms = mono_diff_ms(now, exchange->moved_at);
    if (silent_ms >= STALL_MS && !exchange->reported && connection->stalled != NULL) {
        AUTO_FREE char *message =
            mem_printf("'%s' has not responded for %d s", exchange->endpoint,
                       (int)(STALL_MS / MS_PER_S));
        exchange->reported = true;
        connection->stalled(connection->stalled_ctx, message);
    }
    exchange->timed_out = silent_ms >= exchange->timeout_ms;
    return exchange->timed_out || is_stopped(connection) ? 1 : 0;
}

/* ---- sending ---- */

static void set_callbacks(struct exchange *exchange)
{
    const struct bucket_connection *connection = exchange->connection;
    curl_easy_setopt(connection->curl, CURLOPT_WRITEFUNCTION, on_write);
    curl_easy_setopt(connection->curl, CURLOPT_WRITEDATA, exchange);
    curl_easy_setopt(connection->curl, CURLOPT_HEADERFUNCTION, on_header);
    curl_easy_setopt(connection->curl, CURLOPT_HEADERDATA, exchange);
    curl_easy_setopt(connection->curl, CURLOPT_READFUNCTION, on_read);
    curl_easy_setopt(connection->curl, CURLOPT_READDATA, exchange);
    curl_easy_setopt(connection->curl, CURLOPT_SEEKFUNCTION, on_seek);
    curl_easy_setopt(connection->curl, CURLOPT_SEEKDATA, exchange);
    curl_easy_setopt(connection->curl, CURLOPT_XFERINFOFUNCTION, on_progress);
    curl_easy_setopt(connection->curl, CURLOPT_XFERINFODATA, exchange);
    curl_easy_setopt(connection->curl, CURLOPT_NOPROGRESS, 0L);
}

static void set_access(const struct bucket_connection *connection,
                       const struct bucket_access *access)
{
    AUTO_FREE char *sign = mem_printf("aws:amz:%s:s3", access->region);
    curl_easy_setopt(connection->curl, CURLOPT_AWS_SIGV4, sign);
    curl_easy_setopt(connection->curl, CURLOPT_USERNAME, connection->credentials.key);
    curl_easy_setopt(connection->curl, CURLOPT_PASSWORD,
                     connection->credentials.secret);
    (void)libcurl_prepare(connection->curl, access->authorities);
}

static void set_body(const struct bucket_connection *connection,
                     const struct bucket_request *request)
{
    /* Also without a body: some servers require Content-Length then. */
    if (strcmp(request->method, "GET") != 0) {
        curl_easy_setopt(connection->curl, CURLOPT_UPLOAD, 1L);
        curl_easy_setopt(connection->curl, CURLOPT_INFILESIZE_LARGE,
                         (curl_off_t)request->len);
    }
    curl_easy_setopt(connection->curl, CURLOPT_CUSTOMREQUEST, request->method);
    if (request->limit > 0) {
        AUTO_FREE char *range =
            mem_printf("%llu-%llu", (unsigned long long)request->from,
                       (unsigned long long)(request->from + request->limit - 1));
        curl_easy_setopt(connection->curl, CURLOPT_RANGE, range);
    }
}

/* Explains why there was no response. */
static enum err_code explain(const struct exchange *exchange,
                             CURLcode done,
                             const char *message,
                             struct err *err)
{
    const char *endpoint = exchange->endpoint;
    const char *text = message[0] != '\0' ? message : curl_easy_strerror(done);
    if (done == CURLE_ABORTED_BY_CALLBACK && exchange->errnum != 0) {
        return err_set_errno(err, exchange->errnum, "cannot read the file");
    }
    if (exchange->timed_out) {
        return err_set(err, ERR_TIMEOUT, "no response from '%s': timed out after %d s",
                       endpoint, (int)(exchange->timeout_ms / MS_PER_S));
    }
    if (done == CURLE_ABORTED_BY_CALLBACK) {
        return err_set(err, ERR_CLOSED, "the request was cancelled");
    }
    if (done == CURLE_PEER_FAILED_VERIFICATION || done == CURLE_SSL_CACERT_BADFILE) {
        return err_set(
            err, ERR_INVALID,
            "%s (set AWS_CA_BUNDLE to a file with the CA certificate of '%s')", text,
            endpoint);
    }
    if (done == CURLE_SSL_CONNECT_ERROR && strstr(text, "wrong version") != NULL) {
        return err_set(err, ERR_INVALID, "'%s' uses http, not https", endpoint);
    }
    if (done == CURLE_WRITE_ERROR) {
        return err_set(err, ERR_TOOBIG, "'%s' sent more data than was requested",
                       endpoint);
    }
    return err_set(err, ERR_CLOSED, "no response from '%s': %s", endpoint, text);
}

static struct curl_slist *headers_of(const struct bucket_connection *connection,
                                     const struct bucket_request *request)
{
    AUTO_FREE char *hash =
        mem_printf("x-amz-content-sha256: %s",
                   request->hash != NULL ? request->hash : BUCKET_HASH_EMPTY);
    struct curl_slist *headers = curl_slist_append(NULL, hash);
    if (connection->credentials.token != NULL) {
        AUTO_FREE char *token =
            mem_printf("x-amz-security-token: %s", connection->credentials.token);
        headers = curl_slist_append(headers, token);
    }
    return headers;
}

/* A server that closes early must not end the process, which may be one whose output
 * is a pipe: there the signal keeps its meaning. */
static CURLcode perform_quietly(const struct bucket_connection *connection)
{
    const struct timespec now = { .tv_sec = 0 };
    sigset_t pipes;
    sigset_t before;
    sigset_t pending;
    sigemptyset(&pipes);
    sigaddset(&pipes, SIGPIPE);
    sigpending(&pending);
    bool was_pending = sigismember(&pending, SIGPIPE) == 1;
    pthread_sigmask(SIG_BLOCK, &pipes, &before);
    CURLcode done = curl_easy_perform(connection->curl);
    if (!was_pending) {
        IGNORE_ERR(sigtimedwait(&pipes, NULL, &now), "there is none as a rule");
    }
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return done;
}

/* The response to a POST may be an error despite status 200, as the server continues to
 * work after it has sent the status. */
static enum err_code
check_response(const struct exchange *exchange, long status, struct err *err)
{
    const struct bucket_request *request = exchange->request;
    const struct aws_credentials *credentials = &exchange->connection->credentials;
    struct bucket_error_response error = { .status = status,
                                           .body = strbuf_str(&exchange->error_body),
                                           .region = exchange->region,
                                           .bucket = exchange->connection->bucket,
                                           .endpoint = exchange->endpoint,
                                           .key = credentials->key,
                                           .key_is_fixed =
                                               credentials->from_environment };
    if (status < 300 && request->response != NULL
        && strcmp(request->method, "POST") == 0) {
        error.body = strbuf_str(request->response);
    }
    return status < 300 && bucket_element(error.body, "Code").len == 0
               ? ERR_OK
               : bucket_explain_error(&error, err);
}

static enum err_code
perform(struct exchange *exchange, const struct bucket_access *access, struct err *err)
{
    struct bucket_connection *connection = exchange->connection;
    const struct bucket_request *request = exchange->request;
    char message[CURL_ERROR_SIZE] = "";
    long status = 0;
    AUTO_FREE char *base = bucket_access_url(access, connection->bucket);
    AUTO_FREE char *url =
        mem_printf("%s%s%s%s%s", base, request->key[0] != '\0' ? "/" : "", request->key,
                   request->query != NULL ? "?" : "",
                   request->query != NULL ? request->query : "");
    struct curl_slist *headers = headers_of(connection, request);
    exchange->endpoint = access->endpoint != NULL ? access->endpoint : base;
    exchange->moved_at = clock_mono();
    curl_easy_reset(connection->curl);
    curl_easy_setopt(connection->curl, CURLOPT_URL, url);
    curl_easy_setopt(connection->curl, CURLOPT_HTTPHEADER, headers);
    curl_easy_setopt(connection->curl, CURLOPT_ERRORBUFFER, message);
    set_callbacks(exchange);
    set_access(connection, access);
    set_body(connection, request);
    CURLcode done = perform_quietly(connection);
    curl_easy_getinfo(connection->curl, CURLINFO_RESPONSE_CODE, &status);
    curl_slist_free_all(headers);
    /* It may refuse a body and close before it has it all. */
    return done != CURLE_OK && (status < 300 || exchange->error_body.len == 0)
               ? explain(exchange, done, message, err)
               : check_response(exchange, status, err);
}

/* ---- retrying ---- */

/* All attempts of one request. */
struct attempts {
    unsigned made, max;
    int64_t timeout_ms; /* of the next one */
    int64_t pause_ms;   /* before the next one */
    bool sent;          /* the last one got as far as the network */
    bool renewed;       /* credentials were read again after a refusal */
};

/* Settings and credentials are read for each attempt, as they may change any time. */
static enum err_code attempt(struct bucket_connection *connection,
                             struct bucket_request *request,
                             struct attempts *attempts,
                             struct err *err)
{
    AUTO_AWS_PROFILE struct aws_profile profile = { .name = NULL };
    AUTO_BUCKET_ACCESS struct bucket_access access = { .region = NULL };
    struct exchange exchange = { .connection = connection,
                                 .request = request,
                                 .error_body = STRBUF_INIT(ERROR_BYTES_MAX),
                                 .timeout_ms = attempts->timeout_ms };
    enum err_code code = aws_profile_read(&profile, err);
    if (code == ERR_OK) {
        code = bucket_access_read(&profile, connection->server, &access, err);
    }
    if (code == ERR_OK) {
        code = aws_credentials_update(&connection->credentials, &profile, err);
    }
    attempts->made++;
    attempts->max = access.attempts;
    attempts->sent = code == ERR_OK;
    request->etag[0] = '\0';
    code = code == ERR_OK ? perform(&exchange, &access, err) : code;
    strbuf_fini(&exchange.error_body);
    return code;
}

/* Adds up to a quarter at random, so that threads do not retry in step. */
static void pause_before_retry(const struct bucket_connection *connection, int64_t ms)
{
    const struct timespec slice = { .tv_nsec = 20 * NS_PER_MS };
    uint8_t random = 0;
    clock_entropy(&random, sizeof random);
    struct mono end = mono_add_ms(clock_mono(), ms + ms * random / 1024);
    while (!is_stopped(connection) && mono_before(clock_mono(), end)) {
        IGNORE_ERR(nanosleep(&slice, NULL), "the clock is read again");
    }
}

/* Decides whether another attempt follows that error, and prepares it. */
static bool prepare_retry(struct bucket_connection *connection,
                          const struct bucket_request *request,
                          struct attempts *attempts,
                          enum err_code code)
{
    if (!attempts->sent || is_stopped(connection)) {
        return false;
    }
    /* Servers report expired credentials with various codes. A refused DELETE is
     * usually policy, and would run the credential_process for each object. */
    if (code == ERR_DENIED && !attempts->renewed
        && !connection->credentials.from_environment
        && strcmp(request->method, "DELETE") != 0) {
        aws_credentials_fini(&connection->credentials);
        attempts->renewed = true;
        return true;
    }
    if (attempts->made >= attempts->max) {
        return false;
    }
    if (code == ERR_TIMEOUT && attempts->timeout_ms == STALL_MS) {
        attempts->timeout_ms *= 2;
        return true;
    }
    if (code != ERR_AGAIN && code != ERR_CLOSED) {
        return false;
    }
    pause_before_retry(connection, attempts->pause_ms);
    attempts->pause_ms = MIN_OF(2 * attempts->pause_ms, RETRY_MS_MAX);
    return true;
}

enum err_code bucket_send(struct bucket_connection *connection,
                          struct bucket_request *request,
                          struct err *err)
{
    if (request->text.ptr != NULL) {
        request->len = request->text.len;
    }
    struct attempts attempts = { .timeout_ms = request->slow ? SLOW_STALL_MS
                                               : request->len > SMALL_BODY_BYTES
                                                   ? UPLOAD_STALL_MS
                                                   : STALL_MS,
                                 .pause_ms = RETRY_MS };
    size_t before = request->response != NULL ? request->response->len : 0;
    enum err_code code = attempt(connection, request, &attempts, err);
    while (code != ERR_OK && prepare_retry(connection, request, &attempts, code)) {
        if (request->response != NULL) {
            strbuf_truncate(request->response, before);
        }
        code = attempt(connection, request, &attempts, err);
    }
    return code;
}

struct str bucket_element(struct str xml, const char *name)
{
    AUTO_FREE char *begin = mem_printf("<%s>", name);
    AUTO_FREE char *end = mem_printf("</%s>", name);
    size_t from = str_find(xml, str_from(begin)) + strlen(begin);
    struct str rest = str_sub(xml, from, xml.len);
    return str_sub(rest, 0, from < xml.len ? str_find(rest, str_from(end)) : 0);
}
