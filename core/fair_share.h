/* SPDX-License-Identifier: Apache-2.0 */
/* fair_share.h – whose turn it is when a slot comes free, so that shares go by weight.
 * Pure.
 *
 * A sweep's account is the time that it held slots, divided by its weight: whoever has
 * less on it was given less than its share. A slot that is given now is held for as
 * long as a trial takes, so each one that a sweep holds above its share counts that
 * much too. Thus slots that come free together do not all go to one sweep, and none is
 * owed or owes more than about one trial. */
#ifndef CORE_FAIR_SHARE_H
#define CORE_FAIR_SHARE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct fair_share {
    double used;    /* seconds of slots, divided by the weight … */
    int64_t at_ns;  /* … up to then */
    double weight;  /* 0: not counted yet */
    double trial_s; /* about how long its trials take */
    bool waits;     /* for a slot */
};

/* Those who wait for the same, together. */
struct fair_queue {
    size_t len;
    double used; /* each one's, times its weight */
    double weight;
    double held; /* slots */
    int64_t at_ns;
};

/* Counts the time since the last call, in which it held so many slots. */
void fair_share_charge(struct fair_share *account, uint32_t held, int64_t now_ns);
/* A trial of it has ended. */
void fair_share_trial_took(struct fair_share *account, int64_t ns);
/* What a slot counts that is held now, in seconds: one of a few values. */
uint32_t fair_share_pace_s(const struct fair_share *account);

/* Orders those with the same pace, the least first. It only grows while they hold the
 * same number of slots. */
int64_t fair_share_key(const struct fair_share *account, uint32_t held, int64_t now_ns);
/* Less this, those with different ones; share: slots that each weight of 1 holds. */
int64_t fair_share_key_offset(uint32_t pace_s, double share);

/* fair_share_charge was called for `turn` just now. */
void fair_queue_join(struct fair_queue *queue,
                     const struct fair_share *account,
                     uint32_t held);
void fair_queue_leave(struct fair_queue *queue,
                      const struct fair_share *account,
                      uint32_t held);
/* Adds up lines. */
void fair_queue_add(struct fair_queue *sum,
                    const struct fair_queue *queue,
                    int64_t now_ns);
/* The account of one who is owed nothing and owes nothing; 0 for nobody's line. */
double fair_queue_level(const struct fair_queue *queue);
/* Slots that each weight of 1 holds. */
double fair_queue_share(const struct fair_queue *queue);

#endif
