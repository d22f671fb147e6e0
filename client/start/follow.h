/* SPDX-License-Identifier: Apache-2.0 */
/* follow.h – the last step of a start: decides when the workers of a sweep end. */
#ifndef CLIENT_START_FOLLOW_H
#define CLIENT_START_FOLLOW_H

#include "client/local_cluster/local_cluster.h"

/* Each may be NULL. */
struct start_hooks {
    /* The sweep is in the store and has work to do. An error ends the run. */
    enum err_code (*started)(void *ctx,
                             const char *sweep_id,
                             const char *name,
                             struct err *err);
    /* Several times a second from then on, with the status of struct local_workers.
     * True: exit now, and leave the jobs running. */
    bool (*tick)(void *ctx, const json_t *status, uint64_t trials_ended);
    /* Before the pool's jobs are cancelled. `failure` says why it cannot start any;
     * NULL: no sweep is running any more. */
    void (*ending)(void *ctx, const char *failure);
    void *ctx;
};

/* The workers' own sweep in their last status; NULL: it has been removed. */
const json_t *start_own_sweep(const struct local_workers *workers);
/* Its finished, pruned and failed trials. */
uint64_t start_trials_ended(const struct local_workers *workers);
bool start_is_over(const struct local_workers *workers);
/* After each status: ends the workers if the sweep is over, or if hooks->tick hands it
 * to another process. Returns whether it was handed over. */
bool start_follow(struct local_workers *workers, const struct start_hooks *hooks);

/* Records that the sweep's later trials run other files than its earlier ones. */
void start_tag_changed(const char *home, const char *id);
/* Records when the files that its trials run last changed, if that is news. */
void start_tag_change_time(const char *home, const char *id);

#endif
