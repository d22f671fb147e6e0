/* SPDX-License-Identifier: Apache-2.0 */
/* serving.c – the engine's interface: the queue and its limits, timeouts, steps
 * and effects. All requests have the same timeout, so the oldest expires first. */
#include "serving/engine/engine.h"

#include <inttypes.h>

#include "serving/engine/internal.h"

/* Interval between health checks of workers. */
#define POLL_MS ((int64_t)1000)
/* A gap this long between steps means that this process was stalled, and messages from
 * workers are still unread. */
#define AWAY_MS ((int64_t)3000)

struct serving *serving_create(const struct serving_config *config)
{
    struct serving *serving = mem_alloc(sizeof *serving);
    serving->config = *config;
    serving->held_until.ns = INT64_MAX;
    map_u64_init(&serving->by_id);
    map_u64_init(&serving->workers);
    list_init(&serving->open);
    list_init(&serving->waiting);
    list_init(&serving->versions);
    return serving;
}

/* ---- effects ---- */

void effect_add(struct serving *serving, const struct serving_effect *effect)
{
    vec_push(&serving->effects, *effect);
}

void effect_keep(struct serving *serving, char *text)
{
    vec_push(&serving->texts, text);
}

void effect_report(struct serving *serving,
                   enum serving_effect_kind kind,
                   const struct version *version,
                   const char *text)
{
    effect_add(serving, &(struct serving_effect){ .kind = kind,
                                                  .model = version->model,
                                                  .text = str_from(text) });
}

bool serving_next(struct serving *serving, struct serving_effect *out)
{
    if (serving->effects_taken == serving->effects.len) {
        return false;
    }
    *out = serving->effects.ptr[serving->effects_taken++];
    return true;
}

static void effects_reset(struct serving *serving)
{
    for (size_t i = 0; i < serving->texts.len; i++) {
        mem_free(serving->texts.ptr[i]);
    }
    vec_reset(&serving->texts);
    vec_reset(&serving->effects);
    serving->effects_taken = 0;
}

static void forget_all(struct serving *serving)
{
    while (!list_is_empty(&serving->open)) {
        struct list_node *node = list_first(&serving->open);
        request_drop(serving, container_of(node, struct request, open));
    }
}

void serving_finish(struct serving *serving)
{
    serving->is_finishing = true;
}

void serving_end(struct serving *serving)
{
    forget_all(serving);
    LIST_FOREACH (node, &serving->versions) {
        container_of(node, struct version, node)->left = true;
    }
}

bool serving_is_empty(const struct serving *serving)
{
    return map_u64_len(&serving->workers) == 0;
}

void serving_destroy(struct serving *serving)
{
    size_t pos = 0;
    void *value = NULL;
    if (serving == NULL) {
        return;
    }
    forget_all(serving);
    while (map_u64_next(&serving->workers, &pos, NULL, &value)) {
        batches_lost(serving, value, 0, "");
        worker_destroy(serving, value);
    }
    while (!list_is_empty(&serving->versions)) {
        version_destroy(
            container_of(list_pop_head(&serving->versions), struct version, node));
    }
    effects_reset(serving);
    vec_fini(&serving->texts);
    vec_fini(&serving->effects);
    map_u64_fini(&serving->by_id);
    map_u64_fini(&serving->workers);
    mem_free(serving);
}

/* ---- requests ---- */

static enum err_code
has_room(const struct serving *serving, size_t bytes, struct err *err)
{
    size_t open = map_u64_len(&serving->by_id);
    if (open >= serving->config.open_max) {
        return err_set(err, ERR_AGAIN,
                       "the queue is full (%zu requests): try again later", open);
    }
    if (open > 0 && serving->open_bytes + bytes > serving->config.open_bytes_max) {
        return err_set(err, ERR_AGAIN,
                       "the queue is full (%" PRIu64 " bytes): try again later",
                       serving->open_bytes);
    }
    return ERR_OK;
}

enum err_code serving_submit(struct serving *serving,
                             struct mono now,
                             struct serving_request *sent,
                             struct err *err)
{
    struct version *version = serving->current;
    bool may_cut = version_may_cut(serving, version);
    struct request *request = NULL;
    enum err_code code = has_room(serving, sent->rows_len, err);
    if (code == ERR_OK) {
        code = request_create(&serving->config, sent, may_cut, &request, err);
    }
    if (code != ERR_OK) {
        mem_free(mem_take(&sent->head));
        mem_free(mem_take(&sent->rows));
        if (version != NULL) {
            stats_failed(&version->stats, code == ERR_AGAIN ? STATS_FULL : STATS_TOOBIG,
                         now, str_from(""));
        }
        return code;
    }
    request->sent = now;
    void *before = map_u64_set(&serving->by_id, request->id, request);
    ASSERT(before == NULL);
    list_add_tail(&serving->open, &request->open);
    serving->open_bytes += request->rows_len;
    for (struct chunk *chunk = &request->first; chunk != NULL; chunk = chunk->next) {
        list_add_tail(&serving->waiting, &chunk->waiting);
    }
    return ERR_OK;
}

void serving_forget(struct serving *serving, uint64_t id)
{
    struct request *request = map_u64_get(&serving->by_id, id);
    if (request != NULL) {
        request_drop(serving, request);
        return;
    }
    for (size_t i = serving->effects_taken; i < serving->effects.len; i++) {
        const struct serving_effect *effect = &serving->effects.ptr[i];
        if (effect->kind == SERVING_FX_RESPONSE && effect->request == id) {
            vec_remove_at(&serving->effects, i);
            return;
        }
    }
}

void serving_rejected(struct serving *serving, struct mono now, struct str why)
{
    if (serving->current != NULL) {
        stats_failed(&serving->current->stats, STATS_REJECTED, now, why);
    }
}

/* ---- steps ---- */

static struct request *oldest(const struct serving *serving)
{
    struct list_node *node = list_first(&serving->open);
    return node != NULL ? container_of(node, struct request, open) : NULL;
}

static struct mono end_of(const struct serving *serving, const struct request *request)
{
    return mono_add_ms(request->sent, serving->config.time_limit_ms);
}

static void expire(struct serving *serving)
{
    struct request *request = oldest(serving);
    if (request == NULL || mono_before(serving->now, end_of(serving, request))) {
        return;
    }
    char seconds[NUM_TEXT_SIZE];
    times_format_span(serving->config.time_limit_ms, seconds);
    bool nobody = serving->current == NULL || serving->current->ready == 0;
    char *why =
        mem_printf("the request timed out after %s, including time in the queue%s",
                   seconds, nobody ? ": no worker of the model is ready" : "");
    effect_keep(serving, why);
    while (request != NULL && !mono_before(serving->now, end_of(serving, request))) {
        request_fail(serving, request, serving->current, STATS_TIMEOUT, str_from(why));
        request = oldest(serving);
    }
}

/* A stall of this process does not count as silence of the workers. */
static void excuse(struct serving *serving)
{
    size_t pos = 0;
    void *value = NULL;
    while (map_u64_next(&serving->workers, &pos, NULL, &value)) {
        struct worker *worker = value;
        worker->heard = serving->now;
    }
}

void serving_step(struct serving *serving, const struct serving_event *event)
{
    ASSERT(serving->effects_taken == serving->effects.len);
    effects_reset(serving);
    if (mono_diff_ms(event->now, serving->now) >= AWAY_MS) {
        serving->now = event->now;
        excuse(serving);
    }
    serving->now = event->now;
    if (event->kind != SERVING_EV_TIME) {
        on_worker(serving, event);
        return;
    }
    expire(serving);
    workers_poll(serving);
    if (serving->is_finishing) {
        workers_finish(serving);
    }
    versions_check(serving);
    batches_send(serving);
}

struct mono serving_deadline(const struct serving *serving)
{
    struct mono at = { INT64_MAX };
    const struct request *request = oldest(serving);
    if (request != NULL) {
        at = end_of(serving, request);
    }
    if (!list_is_empty(&serving->waiting) && mono_before(serving->held_until, at)) {
        at = serving->held_until;
    }
    struct mono look = mono_add_ms(serving->now, POLL_MS);
    return map_u64_len(&serving->workers) > 0 && mono_before(look, at) ? look : at;
}
