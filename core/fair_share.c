/* SPDX-License-Identifier: Apache-2.0 */
/* fair_share.c – the arithmetic of fair-share accounts.
 *
 * It uses only exactly specified IEEE 754 operations, so every machine gets the same
 * numbers. */
#include "core/fair_share.h"

#include "base/assert.h"
#include "base/minmax.h"
#include "base/times.h"

/* Paces are powers of this, so that many sweeps have the same. */
#define PACE_FACTOR 4u
#define PACE_S_MAX  (1u << 20)
/* A trial's part in what is known of their length. */
#define NEWEST_PART 0.25
/* Accounts that have grown beyond all use stay in order with others. */
#define KEY_MAX 1e18

#define NS_PER_S (NS_PER_MS * MS_PER_S)

static double seconds(int64_t from_ns, int64_t to_ns)
{
    return to_ns > from_ns ? (double)(to_ns - from_ns) / (double)NS_PER_S : 0.0;
}

void fair_share_charge(struct fair_share *account, uint32_t held, int64_t now_ns)
{
    if (held > 0) {
        ASSERT(account->weight > 0.0);
        account->used += seconds(account->at_ns, now_ns) * held / account->weight;
    }
    account->at_ns = now_ns;
}

void fair_share_trial_took(struct fair_share *account, int64_t ns)
{
    double took_s = seconds(0, ns);
    account->trial_s +=
        account->trial_s > 0.0 ? (took_s - account->trial_s) * NEWEST_PART : took_s;
}

uint32_t fair_share_pace_s(const struct fair_share *account)
{
    uint32_t pace_s = PACE_FACTOR;
    while (pace_s < account->trial_s && pace_s < PACE_S_MAX) {
        pace_s *= PACE_FACTOR;
    }
    return pace_s;
}

static int64_t to_key(double used_s)
{
    double ms = used_s * (double)MS_PER_S;
    return (int64_t)(MIN_OF(ms, KEY_MAX));
}

int64_t fair_share_key(const struct fair_share *account, uint32_t held, int64_t now_ns)
{
    ASSERT(account->weight > 0.0);
    double ahead_s = seconds(account->at_ns, now_ns) + fair_share_pace_s(account);
    return to_key(account->used + ahead_s * held / account->weight);
}

int64_t fair_share_key_offset(uint32_t pace_s, double share)
{
    return to_key(share * pace_s);
}

/* ---- those who wait ---- */

static void line_count(struct fair_queue *queue, int64_t now_ns)
{
    queue->used += seconds(queue->at_ns, now_ns) * queue->held;
    queue->at_ns = now_ns;
}

void fair_queue_join(struct fair_queue *queue,
                     const struct fair_share *account,
                     uint32_t held)
{
    line_count(queue, account->at_ns);
    queue->len++;
    queue->used += account->used * account->weight;
    queue->weight += account->weight;
    queue->held += held;
}

void fair_queue_leave(struct fair_queue *queue,
                      const struct fair_share *account,
                      uint32_t held)
{
    ASSERT(queue->len > 0);
    line_count(queue, account->at_ns);
    queue->len--;
    queue->used -= account->used * account->weight;
    queue->weight -= account->weight;
    queue->held -= held;
    if (queue->len == 0) { /* and nothing that rounding left */
        *queue = (struct fair_queue){ .at_ns = queue->at_ns };
    }
}

void fair_queue_add(struct fair_queue *sum,
                    const struct fair_queue *queue,
                    int64_t now_ns)
{
    struct fair_queue now = *queue;
    line_count(&now, now_ns);
    sum->len += now.len;
    sum->used += now.used;
    sum->weight += now.weight;
    sum->held += now.held;
}

double fair_queue_level(const struct fair_queue *queue)
{
    return queue->len > 0 ? queue->used / queue->weight : 0.0;
}

double fair_queue_share(const struct fair_queue *queue)
{
    return queue->len > 0 ? queue->held / queue->weight : 0.0;
}
