/* SPDX-License-Identifier: Apache-2.0 */
/* upload_order.c – defers a trial's files while those of a better one are arriving. */
#include "coordinator/files/upload_order.h"

struct trial_upload *trial_upload_find(const trial_uploads *all, uint64_t run)
{
    for (size_t i = 0; i < all->len; i++) {
        if (all->ptr[i].run == run) {
            return &all->ptr[i];
        }
    }
    return NULL;
}

static bool
goes_before(const struct trial_upload *a, const struct trial_upload *b, struct mono now)
{
    return a->sweep == b->sweep && a->rank < b->rank
           && mono_diff_ms(now, a->active_at) < UPLOAD_STALLED_MS;
}

void upload_order_decide(trial_uploads *all,
                         const trial_uploads *before,
                         struct mono now)
{
    for (size_t i = 0; i < all->len; i++) {
        struct trial_upload *trial = &all->ptr[i];
        const struct trial_upload *was = trial_upload_find(before, trial->run);
        bool is_stalled = was != NULL && !was->is_deferred
                          && was->missing_bytes == trial->missing_bytes;
        trial->active_at = is_stalled ? was->active_at : now;
    }
    for (size_t i = 0; i < all->len; i++) {
        struct trial_upload *trial = &all->ptr[i];
        trial->is_deferred = false;
        for (size_t k = 0; k < all->len && !trial->is_deferred; k++) {
            trial->is_deferred = goes_before(&all->ptr[k], trial, now);
        }
    }
}
