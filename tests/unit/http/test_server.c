/* SPDX-License-Identifier: Apache-2.0 */
/* The server as a client sees it: raw bytes over a socket, from a thread of its own. */
#include "tests/lib/test.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>
#include <uv.h>
#include <zlib.h>

#include "base/mem.h"
#include "base/num.h"
#include "base/strbuf.h"
#include "base/sys/fsx.h"
#include "http/range.h"
#include "http/server.h"

#define ANSWER_MAX ((size_t)16 * 1024 * 1024)
/* A server that says nothing for so long has failed the test. */
#define PATIENCE_S 20

struct world {
    uv_loop_t loop;
    struct http_server *server;
    struct tmpdir dir;
    uint64_t waiting; /* a request that is answered later */
    unsigned handled;
    bool breaks;   /* the source's stream is not whole */
    unsigned over; /* how often the source heard that */
    uv_timer_t timer;
    char *kept; /* path of an uploaded file that was taken */
    /* the client's thread */
    const char *address;
    const char *ask;
    size_t ask_len;
    struct strbuf answer;
    uv_async_t done;
};

/* ---- the owner ---- */

static void say(struct world *w, uint64_t id, const char *text)
{
    struct http_answer answer = { .type = "text/plain",
                                  .body = mem_strdup(text),
                                  .body_len = strlen(text) };
    http_answer(w->server, id, &answer);
}

static void on_later(uv_timer_t *timer)
{
    struct world *w = timer->data;
    say(w, w->waiting, "later");
}

static void on_stream(uv_timer_t *timer)
{
    struct world *w = timer->data;
    if (w->handled++ < 3) {
        assert_true(http_stream_write(w->server, w->waiting, STR_LIT("piece ")));
        return;
    }
    http_stream_end(w->server, w->waiting);
    uv_timer_stop(timer);
}

/* A source: two pieces when it is asked, then its end, or a break. */
static void on_wanted(void *ctx, uint64_t id)
{
    struct world *w = ctx;
    if (w->handled++ < 2) {
        assert_true(http_stream_write(w->server, id, STR_LIT("asked ")));
    } else if (w->breaks) {
        http_stream_break(w->server, id);
    } else {
        http_stream_end(w->server, id);
    }
}

static void on_over(void *ctx)
{
    struct world *w = ctx;
    w->over++;
}

static void begin(void *ctx, struct http_request *request, struct http_body_plan *plan)
{
    struct world *w = ctx;
    const char *path = http_request_path(request);
    plan->bytes_max = 100000;
    if (strcmp(path, "/file") == 0) {
        plan->kind = HTTP_BODY_FILE;
        plan->dir = w->dir.path;
    } else if (strcmp(path, "/refused") == 0) {
        struct http_answer answer = { .status = 401 };
        http_answer(w->server, http_request_id(request), &answer);
    }
}

static void take_file(struct world *w, struct http_request *request)
{
    const char *path = NULL;
    char bytes[16] = "";
    int fd = http_request_file(request, &path);
    assert_int_equal(read(fd, bytes, sizeof bytes - 1), 4);
    w->kept = mem_strdup(tmpdir_path(&w->dir, "kept"));
    assert_int_equal(rename(path, w->kept), 0);
    say(w, http_request_id(request), bytes);
}

static void handle(void *ctx, struct http_request *request)
{
    struct world *w = ctx;
    const char *path = http_request_path(request);
    uint64_t id = http_request_id(request);
    if (strcmp(path, "/echo") == 0) {
        struct str body = http_request_body(request);
        AUTO_FREE char *text = mem_strndup(body.ptr, body.len);
        say(w, id, text);
    } else if (strcmp(path, "/later") == 0) {
        w->waiting = id;
        uv_timer_start(&w->timer, on_later, 1, 0);
    } else if (strcmp(path, "/stream") == 0) {
        w->waiting = id;
        assert_true(http_stream_begin(w->server, id, "text/event-stream"));
        uv_timer_start(&w->timer, on_stream, 1, 1);
    } else if (strcmp(path, "/source") == 0) {
        struct http_source source = { .wanted = on_wanted, .over = on_over, .ctx = w };
        struct http_answer head = { .type = "text/plain" };
        assert_true(http_stream_from(w->server, id, &head, &source));
    } else if (strcmp(path, "/file") == 0) {
        take_file(w, request);
    } else if (strcmp(path, "/a b") == 0) {
        say(w, id, http_request_query(request, "q"));
    } else if (strstr(path, "/path") != NULL) {
        say(w, id, path);
    } /* else it is never answered */
}

/* ---- the client ---- */

static int client_connect(const char *address)
{
    struct sockaddr_in to = { .sin_family = AF_INET };
    struct timeval patience = { .tv_sec = PATIENCE_S };
    uint64_t port = 0;
    assert_int_equal(num_parse_u64(str_from(strrchr(address, ':') + 1), &port), ERR_OK);
    to.sin_port = htons((uint16_t)port);
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    assert_int_equal(connect(fd, (struct sockaddr *)&to, sizeof to), 0);
    return fd;
}

static void client_main(void *arg)
{
    struct world *w = arg;
    char bytes[4096];
    AUTO_FD int fd = client_connect(w->address);
    ssize_t n = 0;
    IGNORE_ERR(fsx_write_all(fd, w->ask, w->ask_len, NULL), "the answer tells");
    while ((n = read(fd, bytes, sizeof bytes)) > 0) {
        strbuf_add(&w->answer, bytes, (size_t)n);
    }
    uv_async_send(&w->done);
}

static void on_done(uv_async_t *done)
{
    uv_stop(done->loop);
}

/* Sends the bytes and gives all that comes back until the server closes. */
static const char *ask_n(struct world *w, const char *bytes, size_t len)
{
    uv_thread_t thread;
    strbuf_reset(&w->answer);
    w->ask = bytes;
    w->ask_len = len;
    assert_int_equal(uv_thread_create(&thread, client_main, w), 0);
    uv_run(&w->loop, UV_RUN_DEFAULT);
    uv_thread_join(&thread);
    return strbuf_cstr(&w->answer);
}

static const char *ask(struct world *w, const char *bytes)
{
    return ask_n(w, bytes, strlen(bytes));
}

static void world_begin(struct world *w, size_t head_bytes)
{
    struct err err = {};
    *w = (struct world){ .answer = STRBUF_INIT(ANSWER_MAX) };
    tmpdir_init(&w->dir);
    assert_int_equal(uv_loop_init(&w->loop), 0);
    uv_async_init(&w->loop, &w->done, on_done);
    uv_timer_init(&w->loop, &w->timer);
    w->timer.data = w;
    struct http_config config = { .loop = &w->loop,
                                  .listen = "127.0.0.1:0",
                                  .prefix = "/lab",
                                  .head_bytes = head_bytes,
                                  .cb = { .begin = begin, .handle = handle },
                                  .ctx = w };
    assert_ok(http_server_create(&config, &w->server, &err), &err);
    assert_true(http_server_is_local(w->server));
    w->address = http_server_address(w->server);
}

static void world_init(struct world *w)
{
    world_begin(w, 0);
}

static void world_fini(struct world *w)
{
    http_server_close(w->server, NULL, NULL);
    uv_close((uv_handle_t *)&w->done, NULL);
    uv_close((uv_handle_t *)&w->timer, NULL);
    assert_int_equal(uv_run(&w->loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&w->loop), 0);
    strbuf_fini(&w->answer);
    mem_free(w->kept);
    tmpdir_fini(&w->dir);
}

#define CLOSE "Host: x\r\nConnection: close\r\n"

/* ---- tests ---- */

static void answers_at_once_and_later(void **)
{
    struct world w;
    world_init(&w);
    const char *got =
        ask(&w, "POST /echo HTTP/1.1\r\n" CLOSE "Content-Length: 5\r\n\r\nhello");
    assert_non_null(strstr(got, "HTTP/1.1 200 OK\r\n"));
    assert_non_null(strstr(got, "\r\n\r\nhello"));
    got = ask(&w, "GET /later HTTP/1.1\r\n" CLOSE "\r\n");
    assert_non_null(strstr(got, "\r\n\r\nlater"));
    got = ask(&w, "GET /a%20b?p=1&q=x%26y HTTP/1.1\r\n" CLOSE "\r\n");
    assert_non_null(strstr(got, "\r\n\r\nx&y"));
    world_fini(&w);
}

static void answers_a_head_without_the_body(void **)
{
    struct world w;
    world_init(&w);
    const char *got = ask(&w, "HEAD /later HTTP/1.1\r\n" CLOSE "\r\n");
    assert_non_null(strstr(got, "HTTP/1.1 200 OK\r\n"));
    assert_non_null(strstr(got, "Content-Length: 5\r\n"));
    assert_string_equal(strstr(got, "\r\n\r\n"), "\r\n\r\n");
    got = ask(&w, "HEAD /source HTTP/1.1\r\n" CLOSE "\r\n");
    assert_string_equal(strstr(got, "\r\n\r\n"), "\r\n\r\n");
    world_fini(&w);
    assert_int_equal(w.over, 1);
}

/* The same part as the reader has not got yet, and nothing of what it has. */
static void knows_which_part_is_wanted(void **)
{
    static const struct {
        struct range_headers head;
        struct part part;
    } cases[] = {
        { { .range = NULL }, { 200, 0, 10 } },
        { { .range = "bytes=0-3" }, { 206, 0, 4 } },
        { { .range = "bytes=4-" }, { 206, 4, 6 } },
        { { .range = "bytes=-3" }, { 206, 7, 3 } },
        { { .range = "bytes=-99" }, { 206, 0, 10 } },
        { { .range = "bytes=9-99999999999" }, { 206, 9, 1 } },
        { { .range = "bytes=10-" }, { 416, 0, 0 } },
        { { .range = "bytes=-0" }, { 416, 0, 0 } },
        { { .range = "bytes=3-2" }, { 200, 0, 10 } },
        { { .range = "bytes=-" }, { 200, 0, 10 } },
        { { .range = "bytes=0-1,3-4" }, { 200, 0, 10 } },
        { { .range = "lines=1-2" }, { 200, 0, 10 } },
        { { .range = "bytes=4-", .if_range = "\"a\"" }, { 206, 4, 6 } },
        { { .range = "bytes=4-", .if_range = "\"b\"" }, { 200, 0, 10 } },
        { { .if_none_match = "\"b\", W/\"a\"" }, { 304, 0, 0 } },
        { { .if_none_match = "\"b\"" }, { 200, 0, 10 } },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct part part = range_select(&cases[i].head, "\"a\"", 10);
        assert_int_equal(part.status, cases[i].part.status);
        assert_int_equal(part.offset, cases[i].part.offset);
        assert_int_equal(part.len, cases[i].part.len);
    }
}

static void takes_requests_one_after_another(void **)
{
    struct world w;
    world_init(&w);
    const char *got =
        ask(&w, "GET /later HTTP/1.1\r\nHost: x\r\n\r\n"
                "POST /echo HTTP/1.1\r\n" CLOSE
                "Transfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n2\r\nde\r\n0\r\n\r\n");
    const char *first = strstr(got, "\r\n\r\nlater");
    assert_non_null(first);
    assert_non_null(strstr(first, "\r\n\r\nabcde"));
    world_fini(&w);
}

/* With a body of 3 MB, all of which is sent before the answer is read. */
static const char *ask_big(struct world *w, const char *what)
{
    AUTO_STRBUF struct strbuf big = STRBUF_INIT(ANSWER_MAX);
    strbuf_addf(&big, "%s HTTP/1.1\r\n" CLOSE "Content-Length: 3000000\r\n\r\n", what);
    for (size_t i = 0; i < 300000; i++) {
        strbuf_adds(&big, "0123456789");
    }
    return ask_n(w, big.ptr, big.len);
}

static void refuses_large_bodies_with_words(void **)
{
    struct world w;
    world_init(&w);
    const char *got = ask_big(&w, "POST /echo");
    assert_non_null(strstr(got, "HTTP/1.1 413 "));
    assert_non_null(strstr(got, "larger than 100000 bytes"));
    got = ask(&w, "POST /echo HTTP/1.1\r\n" CLOSE "Content-Length: 3000000\r\n"
                  "Expect: 100-continue\r\n\r\n"); /* and nothing was sent in vain */
    assert_non_null(strstr(got, "HTTP/1.1 413 "));
    got = ask(&w, "GET /refused HTTP/1.1\r\n" CLOSE "\r\n");
    assert_non_null(strstr(got, "HTTP/1.1 401 "));
    got = ask_big(&w, "PUT /refused");
    assert_non_null(strstr(got, "HTTP/1.1 401 "));
    world_fini(&w);
}

/* gzip of n bytes of `fill`. */
static size_t gzip_of(char fill, size_t n, unsigned char *out, size_t out_max)
{
    z_stream stream = { .next_out = out, .avail_out = (uInt)out_max };
    AUTO_FREE char *text = mem_alloc(n);
    memset(text, fill, n);
    stream.next_in = (Bytef *)text;
    stream.avail_in = (uInt)n;
    assert_int_equal(deflateInit2(&stream, 6, Z_DEFLATED, 31, 8, Z_DEFAULT_STRATEGY),
                     Z_OK);
    assert_int_equal(deflate(&stream, Z_FINISH), Z_STREAM_END);
    deflateEnd(&stream);
    return stream.total_out;
}

static const char *ask_packed(struct world *w, const unsigned char *packed, size_t len)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(ANSWER_MAX);
    strbuf_addf(&text,
                "POST /echo HTTP/1.1\r\n" CLOSE
                "Content-Encoding: gzip\r\nContent-Length: %zu\r\n\r\n",
                len);
    strbuf_add(&text, packed, len);
    return ask_n(w, text.ptr, text.len);
}

static const char *ask_gzip(struct world *w, size_t n, size_t cut)
{
    unsigned char packed[8192];
    size_t len = gzip_of('z', n, packed, sizeof packed) - cut;
    return ask_packed(w, packed, len);
}

static void reads_gzip_and_no_bombs(void **)
{
    struct world w;
    world_init(&w);
    assert_non_null(strstr(ask_gzip(&w, 7, 0), "\r\n\r\nzzzzzzz"));
    assert_non_null(strstr(ask_gzip(&w, 1000000, 0), "HTTP/1.1 413 "));
    assert_non_null(strstr(ask_gzip(&w, 1000, 9), "HTTP/1.1 400 "));
    /* Two in a row are one body; what is no gzip behind one is not left out. */
    unsigned char packed[256] = "";
    size_t len = gzip_of('a', 3, packed, sizeof packed);
    len += gzip_of('b', 2, packed + len, sizeof packed - len);
    assert_non_null(strstr(ask_packed(&w, packed, len), "\r\n\r\naaabb"));
    assert_non_null(strstr(ask_packed(&w, packed, len + 1), "HTTP/1.1 400 "));
    const char *got = ask(&w, "POST /echo HTTP/1.1\r\n" CLOSE "Content-Encoding: br\r\n"
                              "Content-Length: 1\r\n\r\nx");
    assert_non_null(strstr(got, "HTTP/1.1 501 "));
    world_fini(&w);
}

static void puts_bodies_into_files(void **)
{
    struct world w;
    world_init(&w);
    const char *got =
        ask(&w, "PUT /file HTTP/1.1\r\n" CLOSE "Content-Length: 4\r\n\r\ndata");
    assert_non_null(strstr(got, "\r\n\r\ndata"));
    assert_true(fsx_exists(w.kept));
    world_fini(&w);
}

static void streams_pieces(void **)
{
    struct world w;
    world_init(&w);
    const char *got = ask(&w, "GET /stream HTTP/1.1\r\n" CLOSE "\r\n");
    assert_non_null(strstr(got, "text/event-stream"));
    size_t pieces = 0;
    for (const char *at = got; (at = strstr(at, "piece ")) != NULL; at++) {
        pieces++;
    }
    assert_int_equal(pieces, 3);
    world_fini(&w);
}

/* The end of a chunked body is an empty chunk; without it its reader knows. */
static void asks_for_more_when_it_is_read(void **)
{
    struct world w;
    world_init(&w);
    const char *got = ask(&w, "GET /source HTTP/1.1\r\n" CLOSE "\r\n");
    assert_non_null(strstr(got, "asked \r\n"));
    assert_non_null(strstr(got, "\r\n0\r\n"));
    assert_int_equal(w.handled, 3);
    assert_int_equal(w.over, 1);
    w.breaks = true;
    w.handled = 0;
    got = ask(&w, "GET /source HTTP/1.1\r\n" CLOSE "\r\n");
    assert_non_null(strstr(got, "asked \r\n"));
    assert_null(strstr(got, "\r\n0\r\n"));
    world_fini(&w);
    assert_int_equal(w.over, 2);
}

/* A client that will never hear anything must not keep the server from closing. */
static void closes_with_open_requests(void **)
{
    struct world w;
    world_init(&w);
    AUTO_FD int fd = client_connect(w.address);
    static const char text[] = "GET /never HTTP/1.1\r\nHost: x\r\n\r\n";
    assert_code(fsx_write_all(fd, text, sizeof text - 1, NULL), ERR_OK);
    for (int i = 0; i < 20; i++) {
        uv_run(&w.loop, UV_RUN_NOWAIT);
    }
    world_fini(&w);
}

/* A path is the same with and without the prefix; one that only begins alike has none.
 */
static void leaves_out_the_prefix(void **)
{
    static const char *const paths[] = { "/a%20b", "/lab/a%20b", "//lab//a%20b" };
    struct world w;
    world_init(&w);
    for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
        AUTO_FREE char *head =
            mem_printf("GET %s?q=found HTTP/1.1\r\n" CLOSE "\r\n", paths[i]);
        assert_non_null(strstr(ask(&w, head), "\r\n\r\nfound"));
    }
    const char *got = ask(&w, "GET /lab/lab/path HTTP/1.1\r\n" CLOSE "\r\n");
    assert_non_null(strstr(got, "\r\n\r\n/lab/path"));
    got = ask(&w, "GET /labour/path HTTP/1.1\r\n" CLOSE "\r\n");
    assert_non_null(strstr(got, "\r\n\r\n/labour/path"));
    world_fini(&w);
}

static void has_room_for_heads_as_told(void **)
{
    static const size_t rooms[] = { 0, 16384 };
    AUTO_STRBUF struct strbuf request = STRBUF_INIT(ANSWER_MAX);
    strbuf_adds(&request, "GET /path HTTP/1.1\r\n" CLOSE "X-Long: ");
    for (size_t i = 0; i < 20000; i++) {
        strbuf_addc(&request, 'x');
    }
    strbuf_adds(&request, "\r\n\r\n");
    for (size_t i = 0; i < ARRAY_LEN(rooms); i++) {
        struct world w;
        world_begin(&w, rooms[i]);
        const char *got = ask(&w, strbuf_cstr(&request));
        assert_non_null(strstr(got, i == 0 ? "HTTP/1.1 200 " : "HTTP/1.1 431 "));
        world_fini(&w);
    }
}

static void says_why_it_cannot_listen(void **)
{
    struct world w;
    struct err err = {};
    struct http_server *second = NULL;
    world_init(&w);
    struct http_config config = { .loop = &w.loop, .listen = w.address };
    assert_code(http_server_create(&config, &second, &err), ERR_EXISTS);
    assert_non_null(strstr(err.msg, "in use"));
    config.listen = "localhost";
    assert_code(http_server_create(&config, &second, &err), ERR_INVALID);
    config.listen = "127.0.0.1:99999";
    assert_code(http_server_create(&config, &second, &err), ERR_INVALID);
    world_fini(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(answers_at_once_and_later),       TEST(answers_a_head_without_the_body),
        TEST(knows_which_part_is_wanted),      TEST(takes_requests_one_after_another),
        TEST(refuses_large_bodies_with_words), TEST(reads_gzip_and_no_bombs),
        TEST(puts_bodies_into_files),          TEST(streams_pieces),
        TEST(asks_for_more_when_it_is_read),   TEST(closes_with_open_requests),
        TEST(leaves_out_the_prefix),           TEST(says_why_it_cannot_listen),
        TEST(has_room_for_heads_as_told),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
