/* SPDX-License-Identifier: Apache-2.0 */
/* events.c – one reader follows the store's events for all who listen.
 *
 * Owns: listeners and the reader. Knows: that one look behind the slowest listener
 * serves them all. A commit tells that there may be something new; looks never overlap,
 * and without listeners there are none. */
#include "coordinator/http/events.h"

#include <stdatomic.h>
#include <string.h>

#include "base/assert.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "coordinator/http/http_thread_internal.h"

/* A sign of life finds out who has left, and keeps proxies from giving up. */
#define ALIVE_MS 15000

struct listener {
    uint64_t id;
    int64_t after; /* -1: not known yet: from now on */
    char *sweep;   /* NULL: all */
};

struct events {
    struct http_thread *http;
    VEC(struct listener) listeners;
    atomic_size_t listeners_len; /* for events_notify */
    uv_async_t committed;
    uv_timer_t alive;
    uv_work_t work;
    struct store_reader *reader;
    int64_t after; /* of the look that runs */
    json_t *found; /* … and what it found; NULL: nothing, it failed */
    bool looking, again;
};

static void listener_drop(struct events *events, size_t i)
{
    mem_free(events->listeners.ptr[i].sweep);
    events->listeners.ptr[i] = events->listeners.ptr[events->listeners.len - 1];
    events->listeners.len--;
    atomic_store(&events->listeners_len, events->listeners.len);
}

/* ---- looking ---- */

static void look_run(uv_work_t *work)
{
    struct events *events = container_of(work, struct events, work);
    AUTO_JSON json_t *args = json_object();
    if (events->reader == NULL
        && store_reader_open(events->http->home, &events->reader, NULL) != ERR_OK) {
        return;
    }
    if (events->after >= 0) {
        json_put_i64(args, "after", events->after);
    }
    IGNORE_ERR(store_query(events->reader, "events", args, &events->found, NULL),
               "the next commit tries again");
}

/* Sends it to the listener unless it has it or did not ask for it; false: it has left.
 */
static bool tell(struct events *events, struct listener *listener, const json_t *event)
{
    int64_t id = json_int(event, "id");
    const char *sweep = json_str(event, "sweep");
    if (id <= listener->after) {
        return true;
    }
    listener->after = id;
    if (listener->sweep != NULL
        && (sweep == NULL || strcmp(sweep, listener->sweep) != 0)) {
        return true;
    }
    AUTO_FREE char *data = json_dump_line(event);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(HTTP_STREAM_BYTES_MAX);
    strbuf_addf(&text, "id: %lld\nevent: %s\ndata: %s\n\n", (long long)id,
                json_str(event, "kind"), data);
    return http_stream_write(events->http->server, listener->id, strbuf_str(&text));
}

/* From now on nothing is missed. */
static void greet(struct events *events, uint64_t id)
{
    IGNORE_ERR(!http_stream_write(events->http->server, id, STR_LIT(":\n\n")),
               "a client that has left is found out later");
}

static void tell_all(struct events *events)
{
    const json_t *list = json_object_get(events->found, "events");
    int64_t last = json_int(events->found, "last");
    for (size_t i = events->listeners.len; i > 0; i--) {
        struct listener *listener = &events->listeners.ptr[i - 1];
        bool there = true;
        if (listener->after < 0) { /* it came after this look began, or with it */
            if (events->after < 0) {
                listener->after = last;
                greet(events, listener->id);
            }
            events->again = true;
            continue;
        }
        for (size_t k = 0; k < json_array_size(list) && there; k++) {
            there = tell(events, listener, json_array_get(list, k));
        }
        if (!there) {
            listener_drop(events, i - 1);
        }
    }
    events->again = events->again || json_array_size(list) > 0;
}

static void look(struct events *events);

static void look_done(uv_work_t *work, int status)
{
    struct events *events = container_of(work, struct events, work);
    UNUSED(status);
    events->looking = false;
    if (events->found != NULL && !events->http->stopping) {
        tell_all(events);
    }
    json_decref(events->found);
    events->found = NULL;
    if (events->again && !events->http->stopping) {
        look(events);
    }
}

/* From behind the slowest; a listener that has no place yet gets one first. */
static void look(struct events *events)
{
    if (events->looking) {
        events->again = true;
        return;
    }
    events->again = false;
    if (events->listeners.len == 0) {
        return;
    }
    events->after = INT64_MAX;
    for (size_t i = 0; i < events->listeners.len; i++) {
        int64_t after = events->listeners.ptr[i].after;
        events->after = after < events->after ? after : events->after;
    }
    events->looking = true;
    int rc = uv_queue_work(&events->http->loop, &events->work, look_run, look_done);
    ASSERT(rc == 0);
}

static void on_committed(uv_async_t *async)
{
    look(async->data);
}

void events_notify(struct events *events)
{
    if (atomic_load(&events->listeners_len) > 0) {
        uv_async_send(&events->committed);
    }
}

/* ---- listeners ---- */

static void on_alive(uv_timer_t *timer)
{
    struct events *events = timer->data;
    for (size_t i = events->listeners.len; i > 0; i--) {
        if (!http_stream_write(events->http->server, events->listeners.ptr[i - 1].id,
                               STR_LIT(":\n\n"))) {
            listener_drop(events, i - 1);
        }
    }
}

void events_listen(struct events *events, uint64_t id, int64_t after, const char *sweep)
{
    struct listener listener = { .id = id, .after = after, .sweep = mem_strdup(sweep) };
    if (!http_stream_begin(events->http->server, id, "text/event-stream")) {
        mem_free(listener.sweep);
        return;
    }
    if (after >= 0) { /* else once it is known what "from now on" is */
        greet(events, id);
    }
    vec_push(&events->listeners, listener);
    atomic_store(&events->listeners_len, events->listeners.len);
    look(events);
}

/* ---- life ---- */

struct events *events_create(struct http_thread *http)
{
    struct events *events = mem_alloc(sizeof *events);
    events->http = http;
    int rc = uv_async_init(&http->loop, &events->committed, on_committed);
    ASSERT(rc == 0);
    events->committed.data = events;
    rc = uv_timer_init(&http->loop, &events->alive);
    ASSERT(rc == 0);
    events->alive.data = events;
    rc = uv_timer_start(&events->alive, on_alive, ALIVE_MS, ALIVE_MS);
    ASSERT(rc == 0);
    return events;
}

void events_stop(struct events *events)
{
    uv_close((uv_handle_t *)&events->committed, NULL);
    uv_close((uv_handle_t *)&events->alive, NULL);
}

void events_destroy(struct events *events)
{
    while (events->listeners.len > 0) {
        listener_drop(events, 0);
    }
    vec_fini(&events->listeners);
    store_reader_close(events->reader);
    mem_free(events);
}
