/* SPDX-License-Identifier: Apache-2.0 */
/* events.c – follows the store's events for all who listen.
 *
 * Listeners who get all events share one query, which starts behind the slowest of
 * them. A listener who names a sweep, or from whom something is hidden, has its own. A
 * commit starts a round of these queries, and rounds never overlap. */
#include "coordinator/http/events.h"

#include <stdatomic.h>

#include "base/assert.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/owned.h"
#include "base/sys/clock.h"
#include "coordinator/http/http_thread_internal.h"
#include "store/visibility.h"

/* A sign of life finds out who has left, and keeps proxies from giving up. */
#define ALIVE_MS 15000

#define NO_LOOK SIZE_MAX

struct listener {
    uint64_t id;
    struct principal who;
    int64_t after; /* -1: not known yet: from now on */
    char *sweep;   /* NULL: all */
    size_t look;   /* its index in the current round; NO_LOOK: it came later */
    bool is_open;  /* the response has begun */
};

/* One query of a round. */
struct look {
    struct principal who;
    bool restricted;
    int64_t after;
    char *sweep;
    json_t *found; /* NULL: it failed */
};

struct events {
    struct http_thread *http;
    VEC(struct listener) listeners;
    atomic_size_t listeners_len; /* for events_notify */
    uv_async_t committed;
    uv_timer_t alive;
    uv_work_t work;
    struct store_reader *reader, *restricted_reader;
    struct policy *policy; /* of the current round */
    int64_t newest;        /* the last event of the current round */
    VEC(struct look) looks;
    bool looking, again;
};

static void listener_drop(struct events *events, size_t i)
{
    mem_free(events->listeners.ptr[i].sweep);
    events->listeners.ptr[i] = events->listeners.ptr[events->listeners.len - 1];
    events->listeners.len--;
    atomic_store(&events->listeners_len, events->listeners.len);
}

/* Clients act once they have the headers, so those wait until "from now on" is known.
 * False: the listener has left. */
static bool send_text(struct events *events, struct listener *listener, struct str text)
{
    struct http_server *server = events->http->server;
    listener->is_open = listener->is_open
                        || http_stream_begin(server, listener->id, "text/event-stream");
    return http_stream_write(server, listener->id, text);
}

static bool send_comment(struct events *events, struct listener *listener)
{
    return send_text(events, listener, STR_LIT(":\n\n"));
}

/* Ends the streams of removed users and of revoked or expired tokens. */
static void drop_revoked(struct events *events)
{
    const struct policy *policy = http_thread_policy(events->http);
    for (size_t i = events->listeners.len; i > 0; i--) {
        struct listener *listener = &events->listeners.ptr[i - 1];
        if (!policy_is_valid(policy, &listener->who, clock_wall().ms)) {
            (void)send_text(events, listener, STR_LIT(""));
            http_stream_end(events->http->server, listener->id);
            listener_drop(events, i - 1);
        }
    }
}

/* ---- looking ---- */

static enum err_code
open_reader(const struct events *events, bool restricted, struct store_reader **reader)
{
    return *reader != NULL
               ? ERR_OK
               : store_reader_open_as(events->http->home, restricted, reader, NULL);
}

static enum err_code
ask_backend(const struct http_backend *backend, json_t *args, json_t **out)
{
    struct err err = {};
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(REQUESTS_ANSWER_BYTES_MAX);
    enum err_code code = backend->call(backend->ctx, "events", args, &text, &err);
    return code == ERR_OK ? json_parse(text.ptr, text.len, out, NULL) : code;
}

/* The coordinator's policy can be one commit behind the store, and a hidden event is
 * skipped for good. So new events are filtered by a policy that is read after them. */
static enum err_code round_prepare(struct events *events)
{
    if (events->http->backend != NULL) {
        AUTO_JSON json_t *args = json_object();
        AUTO_JSON json_t *found = NULL;
        enum err_code code = ask_backend(events->http->backend, args, &found);
        events->newest = json_int(found, "last");
        return code;
    }
    enum err_code code = open_reader(events, false, &events->reader);
    code = code == ERR_OK ? store_newest_event(events->reader, &events->newest, NULL)
                          : code;
    bool filters = false;
    for (size_t i = 0; i < events->looks.len; i++) {
        const struct look *look = &events->looks.ptr[i];
        filters = filters || (look->restricted && look->after < events->newest);
    }
    if (code != ERR_OK || !filters) {
        return code;
    }
    policy_unref(mem_take(&events->policy));
    return store_reader_policy(events->reader, &events->policy, NULL);
}

static enum err_code look_run(struct events *events, struct look *look)
{
    AUTO_JSON json_t *args = json_object();
    json_put_i64(args, "after", MIN_OF(look->after, events->newest));
    json_put_optional(args, "name", look->sweep);
    if (events->http->backend != NULL) {
        return ask_backend(events->http->backend, args, &look->found);
    }
    struct store_reader **reader =
        look->restricted ? &events->restricted_reader : &events->reader;
    enum err_code code = open_reader(events, look->restricted, reader);
    if (code != ERR_OK) {
        return code;
    }
    store_reader_set_caller(*reader, events->policy, &look->who);
    return store_query(*reader, "events", args, &look->found, NULL);
}

static void round_run(uv_work_t *work)
{
    struct events *events = container_of(work, struct events, work);
    bool ready = round_prepare(events) == ERR_OK;
    for (size_t i = 0; ready && i < events->looks.len; i++) {
        IGNORE_ERR(look_run(events, &events->looks.ptr[i]),
                   "the next commit tries again");
    }
}

/* Sends it to the listener unless it has it; false: it has left. */
static bool tell(struct events *events, struct listener *listener, const json_t *event)
{
    int64_t id = json_int(event, "id");
    if (id <= listener->after) {
        return true;
    }
    listener->after = id;
    AUTO_FREE char *data = json_dump_line(event);
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(HTTP_STREAM_BYTES_MAX);
    strbuf_addf(&text, "id: %lld\nevent: %s\ndata: %s\n\n", (long long)id,
                json_str(event, "kind"), data);
    return send_text(events, listener, strbuf_str(&text));
}

/* False: the listener has left. */
static bool
tell_look(struct events *events, struct listener *listener, const struct look *look)
{
    const json_t *list = json_object_get(look->found, "events");
    bool there = true;
    if (listener->after < 0) {
        listener->after = events->newest;
        there = send_comment(events, listener);
    }
    for (size_t i = 0; i < json_array_size(list) && there; i++) {
        const json_t *event = json_array_get(list, i);
        /* Later events wait for the next round and its policy. */
        there = json_int(event, "id") > events->newest || tell(events, listener, event);
    }
    if (json_array_size(list) > 0) {
        events->again = true;
    } else if (listener->after < events->newest) {
        listener->after = events->newest; /* the rest is not for this listener */
    }
    return there;
}

static void tell_all(struct events *events)
{
    drop_revoked(events);
    for (size_t i = events->listeners.len; i > 0; i--) {
        struct listener *listener = &events->listeners.ptr[i - 1];
        const struct look *look =
            listener->look != NO_LOOK ? &events->looks.ptr[listener->look] : NULL;
        if (look != NULL && look->found != NULL && !tell_look(events, listener, look)) {
            listener_drop(events, i - 1);
        }
    }
}

static void round_start(struct events *events);

static void round_done(uv_work_t *work, int)
{
    struct events *events = container_of(work, struct events, work);
    events->looking = false;
    if (!events->http->stopping) {
        tell_all(events);
    }
    for (size_t i = 0; i < events->looks.len; i++) {
        json_decref(events->looks.ptr[i].found);
    }
    vec_free_members(&events->looks, sweep);
    policy_unref(mem_take(&events->policy));
    if (events->again && !events->http->stopping) {
        round_start(events);
    }
}

static void round_start(struct events *events)
{
    events->again = events->looking;
    if (events->looking || events->listeners.len == 0) {
        return;
    }
    events->policy = policy_ref(http_thread_policy(events->http));
    size_t shared = NO_LOOK;
    for (size_t i = 0; i < events->listeners.len; i++) {
        struct listener *listener = &events->listeners.ptr[i];
        bool restricted = !policy_reads_all(events->policy, &listener->who);
        bool shares = !restricted && listener->sweep == NULL;
        listener->look = shares && shared != NO_LOOK ? shared : events->looks.len;
        shared = shares ? listener->look : shared;
        if (listener->look == events->looks.len) {
            struct look look = { .who = listener->who,
                                 .restricted = restricted,
                                 .after = INT64_MAX,
                                 .sweep = mem_strdup(listener->sweep) };
            vec_push(&events->looks, look);
        }
        int64_t *after = &events->looks.ptr[listener->look].after;
        *after =
            listener->after >= 0 && listener->after < *after ? listener->after : *after;
    }
    events->looking = true;
    int rc = uv_queue_work(&events->http->loop, &events->work, round_run, round_done);
    ASSERT(rc == 0);
}

static void on_committed(uv_async_t *async)
{
    round_start(async->data);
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
    drop_revoked(events);
    for (size_t i = events->listeners.len; i > 0; i--) {
        if (!send_comment(events, &events->listeners.ptr[i - 1])) {
            listener_drop(events, i - 1);
        }
    }
}

void events_listen(struct events *events,
                   const struct principal *who,
                   uint64_t id,
                   int64_t after,
                   const char *sweep)
{
    struct listener listener = { .id = id,
                                 .who = *who,
                                 .after = after,
                                 .sweep = mem_strdup(sweep),
                                 .look = NO_LOOK };
    if (after >= 0 && !send_comment(events, &listener)) {
        mem_free(listener.sweep);
        return;
    }
    vec_push(&events->listeners, listener);
    atomic_store(&events->listeners_len, events->listeners.len);
    round_start(events);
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
    store_reader_close(events->restricted_reader);
    mem_free(events);
}
