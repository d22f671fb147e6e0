/* SPDX-License-Identifier: Apache-2.0 */
/* fair_share.h – weighted fair sharing of slots between sweeps. Pure.
 *
 * A sweep's account is its slot time divided by its weight, and the lowest account gets
 * the next free slot. Each slot that a sweep holds above its share is charged in
 * advance for the duration of a trial. So slots that become free together do not all go
 * to one sweep, and no sweep is ahead or behind by more than about one trial. */
#ifndef CORE_FAIR_SHARE_H
#define CORE_FAIR_SHARE_H

#include <stddef.h>
#include <stdint.h>

struct fair_share {
    double used;    /* seconds of slots, divided by the weight … */
    int64_t at_ns;  /* … up to then */
    double weight;  /* 0: not counted yet */
    double trial_s; /* about how long its trials take */
    bool waits;     /* for a slot */
};

/* Totals over the sweeps that wait for the same resources. */
struct fair_queue {
    size_t len;
    double used; /* each one's, times its weight */
    double weight;
    double held; /* slots */
    int64_t at_ns;
};

/* Charges `held` slots for the time since the last call. */
void fair_share_charge(struct fair_share *account, uint32_t held, int64_t now_ns);
/* A trial of it has ended. */
void fair_share_trial_took(struct fair_share *account, int64_t ns);
/* The advance charge for a slot, in seconds; rounded to one of a few values. */
uint32_t fair_share_pace_s(const struct fair_share *account);

/* Orders accounts with the same pace, the least first. It never decreases while `held`
 * is constant. */
int64_t fair_share_key(const struct fair_share *account, uint32_t held, int64_t now_ns);
/* Subtract this from the key to compare different paces. `share` is in slots per unit
 * of weight. */
int64_t fair_share_key_offset(uint32_t pace_s, double share);

/* `account` must have just been charged. */
void fair_queue_join(struct fair_queue *queue,
                     const struct fair_share *account,
                     uint32_t held);
void fair_queue_leave(struct fair_queue *queue,
                      const struct fair_share *account,
                      uint32_t held);
/* Adds `queue` to `sum`. */
void fair_queue_add(struct fair_queue *sum,
                    const struct fair_queue *queue,
                    int64_t now_ns);
/* The weighted mean of the accounts; 0 for an empty queue. */
double fair_queue_level(const struct fair_queue *queue);
/* Slots held per unit of weight. */
double fair_queue_share(const struct fair_queue *queue);

#endif
