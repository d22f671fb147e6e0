/* SPDX-License-Identifier: Apache-2.0 */
/* changes.c – the open pages, and their requests that wait for a change. */
#include "coordinator/http/changes.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/owned.h"
#include "base/sys/clock.h"
#include "coordinator/coordinator_internal.h"
#include "coordinator/http/http_thread_internal.h"

/* A request waits this long for a change, which is below the timeouts of proxies. */
#define HOLD_MS 25000
/* The time for a page's next request. */
#define PATIENCE_MS 5000
/* The longest delay of an exit, while pages load the final state. */
#define CLOSING_MS 20000
#define TICK_MS    500
#define TEXT_SIZE  64

struct page {
    char name[TEXT_SIZE];
    uint64_t request; /* that waits; 0: none */
    uint64_t
        until; /* loop time at which it gets a response, or else counts as closed */
};

struct changes {
    struct http_thread *http;
    VEC(struct page) pages;
    atomic_bool watched; /* there are pages */
    atomic_bool closing;
    atomic_uint_fast64_t version;
    uint64_t sent;     /* the version that the waiting requests have */
    uint64_t deadline; /* of closing; 0: it is not announced */
    uv_async_t wake;
    uv_timer_t tick;
    struct {
        uv_work_t work;
        bool runs;
        char *text;
    } stamp; /* of a backend, whose store is written by other processes */
};

static void respond(struct changes *changes, uint64_t request)
{
    struct http_thread *http = changes->http;
    AUTO_JSON json_t *response = json_object();
    json_put_i64(response, "version", (int64_t)changes->sent);
    json_put_bool(response, "closing", changes->deadline != 0);
    if (http->coordinator != nullptr && http->coordinator->holds.is_on_demand) {
        json_put_str(response, "home", http->home);
    }
    AUTO_FREE char *text = json_dump_line(response);
    http_thread_answer_text(http, request, 200, "application/json", text);
}

static void release(struct changes *changes, struct page *page)
{
    if (page->request != 0) {
        respond(changes, page->request);
    }
    page->request = 0;
    page->until = uv_now(&changes->http->loop) + PATIENCE_MS;
}

static void on_tick(uv_timer_t *timer);

/* Responds to the requests whose wait is over, and forgets pages that are closed. */
static void update(struct changes *changes)
{
    struct http_thread *http = changes->http;
    uint64_t now = uv_now(&http->loop);
    uint64_t version = atomic_load(&changes->version);
    bool announces = atomic_load(&changes->closing) && changes->deadline == 0;
    bool changed = announces || version != changes->sent;
    changes->sent = version;
    changes->deadline = announces ? now + CLOSING_MS : changes->deadline;
    bool is_over = changes->deadline != 0 && now >= changes->deadline;
    for (size_t i = changes->pages.len; i > 0; i--) {
        struct page *page = &changes->pages.ptr[i - 1];
        if (page->request != 0 && (changed || now >= page->until)) {
            release(changes, page);
        } else if (is_over || now >= page->until) {
            *page = changes->pages.ptr[--changes->pages.len];
        }
    }
    atomic_store(&changes->watched, changes->pages.len > 0);
    if (changes->pages.len == 0) {
        uv_timer_stop(&changes->tick);
    } else if (!uv_is_active((uv_handle_t *)&changes->tick)) {
        uv_timer_start(&changes->tick, on_tick, TICK_MS, TICK_MS);
    }
    if (changes->pages.len == 0 && atomic_load(&changes->closing)
        && http->coordinator != nullptr) {
        uv_async_send(&http->asked);
    }
}

static void read_stamp(uv_work_t *work)
{
    struct changes *changes = container_of(work, struct changes, stamp.work);
    const struct http_backend *backend = changes->http->backend;
    AUTO_FREE char *before = changes->stamp.text;
    changes->stamp.text = backend->stamp(backend->ctx);
    if (before != nullptr && strcmp(before, changes->stamp.text) != 0) {
        atomic_fetch_add(&changes->version, 1);
    }
}

static void on_stamp(uv_work_t *work, int)
{
    struct changes *changes = container_of(work, struct changes, stamp.work);
    changes->stamp.runs = false;
    if (!changes->http->stopping) {
        update(changes);
    }
}

static void on_tick(uv_timer_t *timer)
{
    struct changes *changes = timer->data;
    if (changes->http->backend != nullptr && !changes->stamp.runs) {
        changes->stamp.runs = true;
        int rc = uv_queue_work(timer->loop, &changes->stamp.work, read_stamp, on_stamp);
        ASSERT(rc == 0);
    }
    update(changes);
}

static void on_wake(uv_async_t *async)
{
    update(async->data);
}

static struct page *page_named(struct changes *changes, const char *name)
{
    struct page added = {};
    (void)snprintf(added.name, sizeof added.name, "%s", name);
    for (size_t i = 0; i < changes->pages.len; i++) {
        if (strcmp(changes->pages.ptr[i].name, added.name) == 0) {
            return &changes->pages.ptr[i];
        }
    }
    vec_push(&changes->pages, added);
    return &changes->pages.ptr[changes->pages.len - 1];
}

void changes_answer(struct http_thread *http, struct http_request *request)
{
    struct changes *changes = http->changes;
    const char *name = http_request_query(request, "page");
    const char *after = text_or(http_request_query(request, "after"), "");
    bool leaves = http_request_query(request, "leave") != nullptr;
    uint64_t id = http_request_id(request);
    update(changes);
    if (name == nullptr) {
        respond(changes, id);
        return;
    }
    bool is_current = strtoull(after, nullptr, 10) == changes->sent;
    struct page *page = page_named(changes, name);
    atomic_store(&changes->watched, true);
    release(changes, page);
    if (is_current && !leaves && changes->deadline == 0) {
        page->request = id;
        page->until = uv_now(&http->loop) + HOLD_MS;
    } else {
        /* A page that has missed the last commit stays, to load it. */
        page->until = leaves && (is_current || after[0] == '\0') ? 0 : page->until;
        respond(changes, id);
    }
    update(changes);
}

void changes_notify(struct changes *changes)
{
    atomic_fetch_add(&changes->version, 1);
    if (atomic_load(&changes->watched)) {
        uv_async_send(&changes->wake);
    }
}

bool changes_finish(struct changes *changes)
{
    if (!atomic_exchange(&changes->closing, true)) {
        uv_async_send(&changes->wake);
    }
    return !atomic_load(&changes->watched);
}

struct changes *changes_create(struct http_thread *http)
{
    struct changes *changes = mem_alloc(sizeof *changes);
    changes->http = http;
    /* So that a restarted server repeats no version. */
    atomic_store(&changes->version, (uint64_t)clock_wall().ms * 1000);
    int rc = uv_async_init(&http->loop, &changes->wake, on_wake);
    ASSERT(rc == 0);
    changes->wake.data = changes;
    rc = uv_timer_init(&http->loop, &changes->tick);
    ASSERT(rc == 0);
    changes->tick.data = changes;
    if (http->backend != nullptr) {
        read_stamp(&changes->stamp.work);
    }
    return changes;
}

void changes_stop(struct changes *changes)
{
    uv_close((uv_handle_t *)&changes->wake, nullptr);
    uv_close((uv_handle_t *)&changes->tick, nullptr);
}

void changes_destroy(struct changes *changes)
{
    vec_fini(&changes->pages);
    mem_free(changes->stamp.text);
    mem_free(changes);
}
