/* SPDX-License-Identifier: Apache-2.0 */
/* notice_queue.c – orders notifications, limits their rate and schedules retries. */
#include "coordinator/notify/notify.h"

#include "base/minmax.h"

void notice_destroy(struct notice *notice)
{
    if (notice != NULL) {
        mem_free(notice->command);
        mem_free(notice->url);
        mem_free(notice->body);
        mem_free(notice->shell);
        json_decref(notice->receipt);
        mem_free(notice);
    }
}

void notice_queue_init(struct notice_queue *queue)
{
    *queue = (struct notice_queue){ .is_closed = false };
    list_init(&queue->waiting);
    map_u64_init(&queue->best_told);
}

static struct notice *notice_of(struct list_node *node)
{
    return container_of(node, struct notice, node);
}

void notice_queue_fini(struct notice_queue *queue)
{
    struct list_node *node = NULL;
    while ((node = list_pop_head(&queue->waiting)) != NULL) {
        notice_destroy(notice_of(node));
    }
    map_u64_destroy_all(&queue->best_told, mem_free);
}

static uint64_t key_of(const struct notice *notice)
{
    return (uint64_t)notice->sweep << 32 | notice->rule;
}

/* Only a sweep's newest best trial is announced, and none once the sweep has ended or
 * paused, because that notification includes the best trial. */
static bool is_outdated(const struct notice *old, const struct notice *new)
{
    return old->event == NOTIFY_BEST && key_of(old) == key_of(new)
           && new->event <= NOTIFY_BEST;
}

static void drop_outdated(struct notice_queue *queue, const struct notice *new)
{
    LIST_FOREACH_SAFE (node, next, &queue->waiting) {
        if (is_outdated(notice_of(node), new)) {
            list_remove(&queue->waiting, node);
            notice_destroy(notice_of(node));
        }
    }
}

static struct mono
best_due(const struct notice_queue *queue, uint64_t key, struct mono now)
{
    const struct mono *told = map_u64_get(&queue->best_told, key);
    struct mono due = now;
    if (told != NULL) {
        due = mono_add_ms(*told, NOTICE_BEST_GAP_MS);
    }
    return mono_before(due, now) ? now : due;
}

bool notice_queue_add(struct notice_queue *queue,
                      struct notice *notice,
                      struct mono now)
{
    drop_outdated(queue, notice);
    if (queue->waiting.len >= NOTICES_MAX) {
        notice_destroy(notice);
        return false;
    }
    notice->due =
        notice->event == NOTIFY_BEST ? best_due(queue, key_of(notice), now) : now;
    list_add_tail(&queue->waiting, &notice->node);
    return true;
}

static void note_best(struct notice_queue *queue, uint64_t key, struct mono now)
{
    mem_free(map_u64_del(&queue->best_told, key));
    map_u64_set(&queue->best_told, key, mem_dup(&now, sizeof now));
}

void notice_queue_close(struct notice_queue *queue, struct mono now)
{
    queue->is_closed = true;
    queue->closed_at = now;
}

int64_t notice_queue_timeout_ms(const struct notice_queue *queue,
                                const struct notice *notice,
                                struct mono now)
{
    if (!queue->is_closed) {
        return NOTICE_TIMEOUT_MS;
    }
    int64_t wait_ms = notice->retry_at.ns != 0 ? NOTICE_CLOSING_RETRY_MS : 0;
    int64_t left_ms = wait_ms + NOTICE_CLOSING_MS - mono_diff_ms(now, queue->closed_at);
    return MIN_OF(left_ms, NOTICE_CLOSING_MS);
}

/* False: the queue is closed, and has no time left for this notice. */
static bool next_attempt(const struct notice_queue *queue,
                         const struct notice *notice,
                         struct mono now,
                         struct mono *at_out)
{
    *at_out = queue->is_closed ? notice->retry_at : notice->due;
    return !queue->is_closed
           || (mono_diff_ms(*at_out, queue->closed_at) <= NOTICE_CLOSING_RETRY_MS
               && notice_queue_timeout_ms(queue, notice, now) > 0);
}

struct notice *notice_queue_take(struct notice_queue *queue, struct mono now)
{
    LIST_FOREACH (node, &queue->waiting) {
        struct notice *notice = notice_of(node);
        struct mono at;
        if (next_attempt(queue, notice, now, &at) && !mono_before(now, at)) {
            list_remove(&queue->waiting, node);
            if (notice->event == NOTIFY_BEST) {
                note_best(queue, key_of(notice), now);
            }
            return notice;
        }
    }
    return NULL;
}

bool notice_queue_again(struct notice_queue *queue,
                        struct notice *notice,
                        int64_t retry_after_ms,
                        struct mono now)
{
    int64_t wait_ms = NOTICE_BACKOFF_MS;
    bool is_requested = retry_after_ms > 0;
    if (++notice->tries >= NOTICE_TRIES_MAX || (queue->is_closed && !is_requested)) {
        return false;
    }
    for (unsigned i = 1; i < notice->tries; i++) {
        wait_ms *= 4;
    }
    notice->due = mono_add_ms(now, MAX_OF(wait_ms, retry_after_ms));
    notice->retry_at =
        is_requested ? mono_add_ms(now, retry_after_ms) : (struct mono){};
    list_add_tail(&queue->waiting, &notice->node);
    return true;
}

bool notice_queue_due(const struct notice_queue *queue,
                      struct mono now,
                      struct mono *at_out)
{
    bool any = false;
    LIST_FOREACH (node, &queue->waiting) {
        struct mono at;
        if (next_attempt(queue, notice_of(node), now, &at)
            && (!any || mono_before(at, *at_out))) {
            *at_out = at;
            any = true;
        }
    }
    return any;
}
