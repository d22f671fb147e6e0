/* SPDX-License-Identifier: Apache-2.0 */
/* rest.c – sends requests to an MLflow server with libcurl, several at a time, and
 * keeps the response bodies in a temporary directory.
 *
 * Credentials and TLS settings come from MLflow's environment variables. Proxies, CA
 * bundles and retries are handled as by `curl --retry 2`. */
#include "client/mlflow/internal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/json_reader.h"
#include "base/minmax.h"
#include "base/sys/clock.h"
#include "base/sys/environ.h"
#include "base/sys/fsx.h"
#include "base/sys/libcurl.h"

/* A history of a million points. */
#define JSON_MAX ((size_t)256 * 1024 * 1024)
/* What MLflow nests, and a little. */
#define JSON_DEPTH    24
#define PARALLEL_MAX  8
#define REDIRECTS_MAX 5L
#define CONNECT_S     20L
/* A page of a large store can take a minute; a request fails after so long without
 * data. */
#define SILENCE_S   300L
#define TOTAL_S     (6L * 3600)
#define RETRIES_MAX 2
/* Before the first retry; doubled for the second. */
#define RETRY_MS ((int64_t)1000)
/* A longer Retry-After is shortened to this. */
#define RETRY_AFTER_S_MAX 3600

/* One request of a batch. */
struct transfer {
    CURL *curl; /* NULL: not running */
    int fd;     /* gets the body while it runs */
    uint64_t bytes_left;
    bool wanted;     /* is to be sent, or sent again */
    unsigned status; /* 0: no response */
    CURLcode result;
    char message[CURL_ERROR_SIZE]; /* if that is an error */
};

struct rest {
    CURLM *multi;                   /* keeps connections open between batches */
    struct curl_slist *json_header; /* for requests with a body */
    char *url;                      /* without a trailing slash */
    char *dir;                      /* has the bodies, named by their index */
    size_t len;                     /* requests of the last batch */
    int64_t pause_ms;               /* before the next retry */
    struct transfer transfers[REST_REQUESTS_MAX];
};

void rest_request_fini(struct rest_request *request)
{
    mem_free(request->path);
    mem_free(request->body);
    *request = (struct rest_request){ .path = NULL };
}

/* ---- configuration ---- */

static void set_credentials(CURL *curl)
{
    const char *token = environ_nonempty("MLFLOW_TRACKING_TOKEN");
    const char *user = environ_nonempty("MLFLOW_TRACKING_USERNAME");
    const char *password = environ_nonempty("MLFLOW_TRACKING_PASSWORD");
    if (user != NULL) {
        AUTO_FREE char *both =
            mem_printf("%s:%s", user, password != NULL ? password : "");
        curl_easy_setopt(curl, CURLOPT_USERPWD, both);
    } else if (token != NULL) {
        curl_easy_setopt(curl, CURLOPT_HTTPAUTH, (long)CURLAUTH_BEARER);
        curl_easy_setopt(curl, CURLOPT_XOAUTH2_BEARER, token);
    }
}

static bool prepare(CURL *curl)
{
    if (strcmp(environ_or("MLFLOW_TRACKING_INSECURE_TLS", ""), "true") == 0) {
        curl_easy_setopt(curl, CURLOPT_SSL_VERIFYPEER, 0L);
        curl_easy_setopt(curl, CURLOPT_SSL_VERIFYHOST, 0L);
    }
    return libcurl_prepare(curl, environ_nonempty("MLFLOW_TRACKING_SERVER_CERT_PATH"));
}

/* ---- sending ---- */

static char *body_path(const struct rest *rest, size_t at)
{
    return mem_printf("%s/%zu", rest->dir, at);
}

/* NOLINTNEXTLINE(readability-non-const-parameter): libcurl's type */
static size_t on_write(char *bytes, size_t size, size_t len, void *ctx)
{
    struct transfer *transfer = ctx;
    if (size * len > transfer->bytes_left) {
        transfer->result = CURLE_FILESIZE_EXCEEDED;
        return 0;
    }
    transfer->bytes_left -= size * len;
    return fsx_write_all(transfer->fd, bytes, size * len, NULL) == ERR_OK ? size * len
                                                                          : 0;
}

static void set_options(const struct rest *rest,
                        struct transfer *transfer,
                        const struct rest_request *request)
{
    CURL *curl = transfer->curl;
    AUTO_FREE char *url = mem_printf("%s%s", rest->url, request->path);
    curl_easy_setopt(curl, CURLOPT_URL, url);
    curl_easy_setopt(curl, CURLOPT_FOLLOWLOCATION, 1L);
    curl_easy_setopt(curl, CURLOPT_MAXREDIRS, REDIRECTS_MAX);
    curl_easy_setopt(curl, CURLOPT_ACCEPT_ENCODING, "");
    curl_easy_setopt(curl, CURLOPT_TCP_KEEPALIVE, 1L);
    curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, CONNECT_S);
    curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, 1L);
    curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, SILENCE_S);
    curl_easy_setopt(curl, CURLOPT_TIMEOUT, TOTAL_S);
    curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, transfer->message);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_write);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, transfer);
    set_credentials(curl);
    if (request->body != NULL) {
        curl_easy_setopt(curl, CURLOPT_HTTPHEADER, rest->json_header);
        curl_easy_setopt(curl, CURLOPT_POSTFIELDS, request->body);
    }
}

static void stop_transfer(struct rest *rest, struct transfer *transfer)
{
    if (transfer->curl != NULL) {
        curl_multi_remove_handle(rest->multi, transfer->curl);
        curl_easy_cleanup(transfer->curl);
        IGNORE_ERR(close(transfer->fd), "each write was checked");
        transfer->curl = NULL;
    }
}

static enum err_code start_transfer(struct rest *rest,
                                    size_t at,
                                    const struct rest_request *request,
                                    uint64_t bytes_max,
                                    struct err *err)
{
    struct transfer *transfer = &rest->transfers[at];
    AUTO_FREE char *file = body_path(rest, at);
    AUTO_FD int fd = open(file, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0) {
        return err_set_errno(err, errno, "cannot create '%s'", file);
    }
    *transfer = (struct transfer){ .curl = curl_easy_init(), .bytes_left = bytes_max };
    if (transfer->curl != NULL) {
        transfer->fd = fsx_fd_take(&fd);
        set_options(rest, transfer, request);
    }
    bool started = transfer->curl != NULL && prepare(transfer->curl)
                   && curl_multi_add_handle(rest->multi, transfer->curl) == CURLM_OK;
    return started ? ERR_OK : err_set(err, ERR_INTERNAL, "cannot initialise libcurl");
}

static bool is_transient(const struct transfer *transfer)
{
    unsigned status = transfer->status;
    return transfer->result == CURLE_OPERATION_TIMEDOUT
           || transfer->result == CURLE_COULDNT_RESOLVE_HOST
           || transfer->result == CURLE_COULDNT_RESOLVE_PROXY || status == 408
           || status == 429 || status == 500 || (status >= 502 && status <= 504);
}

static void finish_transfer(struct rest *rest, CURL *curl, CURLcode result)
{
    struct transfer *transfer = rest->transfers;
    long status = 0;
    curl_off_t after_s = 0;
    while (transfer->curl != curl) {
        transfer++;
    }
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status);
    curl_easy_getinfo(curl, CURLINFO_RETRY_AFTER, &after_s);
    transfer->status = (unsigned)status;
    if (transfer->result == CURLE_OK) {
        transfer->result = result;
    }
    transfer->wanted = is_transient(transfer);
    int64_t after_ms = (MIN_OF(after_s, RETRY_AFTER_S_MAX)) * MS_PER_S;
    if (transfer->wanted && after_ms > rest->pause_ms) {
        rest->pause_ms = after_ms;
    }
    stop_transfer(rest, transfer);
}

/* Waits for progress, and takes the transfers that have finished off *running. */
static enum err_code advance(struct rest *rest, size_t *running, struct err *err)
{
    int count = 0;
    if (curl_multi_wait(rest->multi, NULL, 0, (int)MS_PER_S, NULL) != CURLM_OK
        || curl_multi_perform(rest->multi, &count) != CURLM_OK) {
        return err_set(err, ERR_INTERNAL, "libcurl cannot continue the requests");
    }
    for (;;) {
        const CURLMsg *done = curl_multi_info_read(rest->multi, &count);
        if (done == NULL) {
            return ERR_OK;
        }
        finish_transfer(rest, done->easy_handle, done->data.result);
        --*running;
    }
}

/* Sends each request that is wanted once. */
static enum err_code send_wanted(struct rest *rest,
                                 const struct rest_request *requests,
                                 uint64_t bytes_max,
                                 struct err *err)
{
    enum err_code code = ERR_OK;
    size_t running = 0;
    size_t next = 0;
    while (code == ERR_OK && (next < rest->len || running > 0)) {
        if (next == rest->len || running == PARALLEL_MAX) {
            code = advance(rest, &running, err);
            continue;
        }
        if (rest->transfers[next].wanted) {
            code = start_transfer(rest, next, &requests[next], bytes_max, err);
            running++;
        }
        next++;
    }
    for (size_t i = 0; i < rest->len; i++) {
        stop_transfer(rest, &rest->transfers[i]);
    }
    return code;
}

static const char *failure_of(const struct rest *rest, size_t at)
{
    const struct transfer *transfer = &rest->transfers[at];
    return transfer->result != CURLE_FILESIZE_EXCEEDED && transfer->message[0] != '\0'
               ? transfer->message
               : curl_easy_strerror(transfer->result);
}

enum err_code rest_send(struct rest *rest,
                        const struct rest_request *requests,
                        size_t len,
                        uint64_t bytes_max,
                        struct err *err)
{
    ASSERT(len <= REST_REQUESTS_MAX);
    for (size_t i = 0; i < rest->len; i++) {
        AUTO_FREE char *file = body_path(rest, i);
        unlink(file);
    }
    rest->len = len;
    for (size_t i = 0; i < len; i++) {
        rest->transfers[i] = (struct transfer){ .wanted = true };
    }
    bool responded = len == 0;
    bool retry = true;
    for (unsigned attempt = 0; retry; attempt++) {
        rest->pause_ms = RETRY_MS * (attempt + 1);
        enum err_code code =
            send_wanted(rest, requests, bytes_max > 0 ? bytes_max : JSON_MAX, err);
        if (code != ERR_OK) {
            return code;
        }
        retry = false;
        for (size_t i = 0; i < len; i++) {
            rest->transfers[i].wanted =
                rest->transfers[i].wanted && !requests[i].no_retry;
            retry = retry || (rest->transfers[i].wanted && attempt < RETRIES_MAX);
            responded = responded || rest->transfers[i].status != 0;
        }
        if (retry) {
            clock_sleep_ms(rest->pause_ms);
        }
    }
    return responded
               ? ERR_OK
               : err_set(err, ERR_CLOSED, "no response from the MLflow server: %s",
                         failure_of(rest, 0));
}

/* ---- responses ---- */

static enum err_code code_of(unsigned status)
{
    return status == 401 || status == 403 ? ERR_DENIED
           : status == 404                ? ERR_NOTFOUND
           : status < 500                 ? ERR_INVALID
                                          : ERR_INTERNAL;
}

/* The body as text, as much of it as fits. */
static enum err_code
read_body(const struct rest *rest, size_t at, struct strbuf *text, struct err *err)
{
    AUTO_FREE char *file = body_path(rest, at);
    return fsx_read_file(file, text, err);
}

unsigned rest_status(const struct rest *rest, size_t at)
{
    return rest->transfers[at].status;
}

bool rest_error_contains(const struct rest *rest, size_t at, const char *text)
{
    AUTO_STRBUF struct strbuf body = STRBUF_INIT(JSON_BYTES_MAX);
    return rest_status(rest, at) >= 400 && read_body(rest, at, &body, NULL) == ERR_OK
           && strstr(strbuf_cstr(&body), text) != NULL;
}

static enum err_code check_status(const struct rest *rest, size_t at, struct err *err)
{
    unsigned status = rest->transfers[at].status;
    AUTO_JSON json_t *body = NULL;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
    if (status < 400 && rest->transfers[at].result != CURLE_OK) {
        return err_set(err, ERR_IO, "incomplete response from the MLflow server: %s",
                       failure_of(rest, at));
    }
    if (status < 400) {
        return ERR_OK;
    }
    IGNORE_ERR(read_body(rest, at, &text, NULL), "then the number must do");
    IGNORE_ERR(json_parse(strbuf_cstr(&text), text.len, &body, NULL),
               "or it is a page");
    const char *words = json_str(body, "message");
    return code_of(status) == ERR_DENIED
               ? err_set(err, ERR_DENIED,
                         "the MLflow server requires authentication (HTTP %u): set "
                         "MLFLOW_TRACKING_TOKEN, or MLFLOW_TRACKING_USERNAME and "
                         "MLFLOW_TRACKING_PASSWORD",
                         status)
               : err_set(err, code_of(status), "the MLflow server returned HTTP %u%s%s",
                         status, words != NULL ? ": " : "", words != NULL ? words : "");
}

/* Python writes some numbers as JSON does not have them. Appends the text with these as
 * texts. */
static void quote_numbers(struct str text, struct strbuf *out)
{
    static const char *const words[] = { "NaN", "-Infinity", "Infinity" };
    bool in_string = false;
    for (size_t i = 0; i < text.len; i++) {
        size_t len = 0;
        for (size_t w = 0; w < ARRAY_LEN(words) && !in_string && len == 0; w++) {
            struct str rest = str_sub(text, i, text.len);
            len = str_starts(rest, str_from(words[w])) ? strlen(words[w]) : 0;
        }
        if (len > 0) {
            strbuf_addf(out, "\"%.*s\"", (int)len, text.ptr + i);
            i += len - 1;
            continue;
        }
        bool escapes = in_string && text.ptr[i] == '\\';
        in_string = text.ptr[i] == '"' ? !in_string : in_string;
        strbuf_add(out, text.ptr + i, escapes && i + 1 < text.len ? 2 : 1);
        i += escapes ? 1 : 0;
    }
}

enum err_code rest_json(struct rest *rest, size_t at, json_t **out, struct err *err)
{
    static const struct json_limits limits = { .bytes = JSON_MAX, .depth = JSON_DEPTH };
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_MAX);
    AUTO_STRBUF struct strbuf quoted = STRBUF_INIT(JSON_MAX);
    enum err_code code = check_status(rest, at, err);
    if (code == ERR_OK) {
        code = read_body(rest, at, &text, err);
    }
    struct str body = strbuf_str(&text);
    if (str_find(body, STR_LIT("NaN")) < body.len
        || str_find(body, STR_LIT("Infinity")) < body.len) {
        quote_numbers(body, &quoted);
        body = strbuf_str(&quoted);
    }
    AUTO_JSON json_t *answer = NULL;
    if (code == ERR_OK) {
        code = json_parse_within(body, &limits, &answer, err);
    }
    if (code == ERR_OK && !json_is_object(answer)) {
        code = err_set(err, ERR_INVALID, "the response is not a JSON object");
    }
    if (code == ERR_OK) {
        *out = mem_take(&answer);
    }
    return code == ERR_INVALID && rest->transfers[at].status < 400
               ? err_wrap(err, "this is not an MLflow server")
               : code;
}

enum err_code rest_file(struct rest *rest, size_t at, int *fd_out, struct err *err)
{
    AUTO_FREE char *file = body_path(rest, at);
    enum err_code code = check_status(rest, at, err);
    if (code == ERR_OK) {
        *fd_out = open(file, O_RDONLY | O_CLOEXEC);
        code =
            *fd_out >= 0 ? ERR_OK : err_set_errno(err, errno, "cannot open '%s'", file);
    }
    return code;
}

/* ---- life ---- */

enum err_code rest_open(const char *url, struct rest **out, struct err *err)
{
    const char *tmp = environ_nonempty("TMPDIR");
    struct rest *rest = mem_alloc(sizeof *rest);
    size_t len = strlen(url);
    while (len > 0 && url[len - 1] == '/') {
        len--;
    }
    rest->url = mem_strndup(url, len);
    rest->dir = fsx_path_join(tmp != NULL ? tmp : "/tmp", "winnow-XXXXXX");
    enum err_code code = ERR_OK;
    if (lazy_load(LAZY_CURL, err) != ERR_OK) {
        code = err_set(err, ERR_NOTFOUND, "cannot read from an MLflow server: %s",
                       err->msg);
    } else {
        rest->multi = curl_multi_init();
        rest->json_header = curl_slist_append(NULL, "Content-Type: application/json");
        code = rest->multi != NULL && rest->json_header != NULL
                   ? ERR_OK
                   : err_set(err, ERR_INTERNAL, "cannot initialise libcurl");
    }
    if (code == ERR_OK && mkdtemp(rest->dir) == NULL) {
        code = err_set_errno(err, errno, "cannot create directory '%s'", rest->dir);
    }
    if (code != ERR_OK) {
        rest->dir[0] = '\0';
        rest_close(rest);
        return code;
    }
    *out = rest;
    return ERR_OK;
}

void rest_close(struct rest *rest)
{
    if (rest == NULL) {
        return;
    }
    if (rest->dir[0] != '\0') {
        IGNORE_ERR(fsx_remove_tree(rest->dir, NULL), "it is temporary");
    }
    mem_free(rest->url);
    mem_free(rest->dir);
    if (rest->multi != NULL || rest->json_header != NULL) {
        curl_multi_cleanup(rest->multi);
        curl_slist_free_all(rest->json_header);
    }
    mem_free(rest);
}
