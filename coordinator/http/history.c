/* SPDX-License-Identifier: Apache-2.0 */
/* history.c – see history.h.
 *
 * Each page is an answer of the store by itself; of it the list's inside is passed on,
 * and the token says where the next begins. Points that are logged meanwhile are in it
 * if their step is still to come. Owns how far a client is. Does not know points. */
#include "coordinator/http/history.h"

#include <string.h>

#include "base/mem.h"
#include "coordinator/http/http_thread_internal.h"
#include "core/tracking/endpoint.h"

/* Some 2 MB; a stream may have more waiting. */
#define PAGE_POINTS 25000

/* Lives until its request is over and no page is being read. */
struct history {
    struct http_thread *http;
    uint64_t id;
    json_t *request;
    struct principal who;
    bool begun;   /* the answer has */
    bool reading; /* a page */
    bool over;    /* the request is */
};

bool history_is_whole(const struct track_op *op)
{
    return op->endpoint == EP_METRIC_HISTORY
           && json_object_get(op->request, "max_results") == NULL
           && json_object_get(op->request, "max_points") == NULL;
}

static void history_destroy(struct history *history)
{
    json_decref(history->request);
    mem_free(history);
}

static void on_page(void *ctx,
                    struct http_thread *http,
                    uint64_t id,
                    enum err_code code,
                    const char *text);

static void read_page(struct history *history)
{
    struct track_op *op = mem_alloc(sizeof *op);
    op->endpoint = EP_METRIC_HISTORY;
    op->request = json_copy(history->request);
    op->who = history->who;
    history->reading = true;
    http_thread_then(history->http, history->id, on_page, history);
    http_thread_read(history->http, history->id, op);
}

static void on_wanted(void *ctx, uint64_t)
{
    read_page(ctx);
}

static void on_over(void *ctx)
{
    struct history *history = ctx;
    history->over = true;
    if (!history->reading) {
        history_destroy(history);
    }
}

/* {"metrics": [INSIDE], "next_page_token": "TOKEN"}, as the store writes it. */
struct page {
    struct str inside;
    struct str token; /* empty: the last page */
};

static struct page page_of(const char *text)
{
    static const char name[] = "\"next_page_token\": \"";
    struct page page = { .inside = STR_LIT("") };
    const char *from = strchr(text, '[');
    const char *to = strrchr(text, ']');
    if (from != NULL && to != NULL) {
        page.inside = str_from_n(from + 1, (size_t)(to - from) - 1);
        const char *token = strstr(to, name);
        if (token != NULL) {
            token += sizeof name - 1;
            page.token = str_from_n(token, strcspn(token, "\""));
        }
    }
    return page;
}

/* False: the client has left. */
static bool begin(struct history *history)
{
    struct http_source source = { .wanted = on_wanted,
                                  .over = on_over,
                                  .ctx = history };
    const struct http_answer head = { .type = "application/json" };
    history->begun =
        http_stream_from(history->http->server, history->id, &head, &source);
    if (!history->begun) {
        history_destroy(history);
        return false;
    }
    return http_stream_write(history->http->server, history->id,
                             STR_LIT("{\"metrics\": ["));
}

static void pass_on(struct history *history, struct page page)
{
    struct http_server *server = history->http->server;
    uint64_t id =
        history->id; /* the stream may end with a write, and the history too */
    bool first = !history->begun;
    bool last = page.token.len == 0;
    if (!last) {
        AUTO_FREE char *token = mem_strndup(page.token.ptr, page.token.len);
        json_put_str(history->request, "page_token", token);
    }
    if (first && !begin(history)) {
        return;
    }
    /* Nobody need know whether it is read: the request tells when it is over. */
    if (!first && page.inside.len > 0) {
        http_stream_write(server, id, STR_LIT(", "));
    }
    http_stream_write(server, id, page.inside);
    if (last) {
        http_stream_write(server, id, STR_LIT("]}"));
        http_stream_end(server, id);
    }
}

static void on_page(void *ctx,
                    struct http_thread *http,
                    uint64_t id,
                    enum err_code code,
                    const char *text)
{
    struct history *history = ctx;
    history->reading = false;
    if (http == NULL || history->over) {
        history_destroy(history);
        return;
    }
    struct page page = page_of(text);
    if (history->begun && code != ERR_OK) {
        http_stream_break(http->server, id);
    } else if (history->begun || (code == ERR_OK && page.token.len > 0)) {
        pass_on(history, page);
    } else if (code == ERR_OK) {
        http_thread_answer_text(http, id, 200, NULL, text);
        history_destroy(history);
    } else {
        http_thread_answer_err(http, id, code, text);
        history_destroy(history);
    }
}

void history_answer(struct http_thread *http, uint64_t id, struct track_op *op)
{
    struct history *history = mem_alloc(sizeof *history);
    *history = (struct history){
        .http = http, .id = id, .request = json_incref(op->request), .who = op->who
    };
    json_put_i64(history->request, "max_results", PAGE_POINTS);
    track_op_destroy(op);
    read_page(history);
}
