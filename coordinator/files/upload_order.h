/* SPDX-License-Identifier: Apache-2.0 */
/* upload_order.h – lets the files of a sweep's better trials arrive first. All agents
 * may share one slow link, and worse trials lose their files once better ones are
 * stored. Pure. */
#ifndef COORDINATOR_FILES_UPLOAD_ORDER_H
#define COORDINATOR_FILES_UPLOAD_ORDER_H

#include "base/base.h"
#include "base/times.h"

/* A trial whose files make no progress for so long holds up no others. */
#define UPLOAD_STALLED_MS 10000

/* A trial with files that have yet to arrive. */
struct trial_upload {
    uint64_t run;
    uint32_t sweep, rank; /* 0 is the best */
    uint64_t missing_bytes;
    /* Results: */
    struct mono active_at; /* when it last made progress, or had to wait */
    bool is_deferred;
};

typedef VEC(struct trial_upload) trial_uploads;

/* NULL: that run has none. */
struct trial_upload *trial_upload_find(const trial_uploads *all, uint64_t run);
/* Sets the results. `before` is what the last call returned. */
void upload_order_decide(trial_uploads *all,
                         const trial_uploads *before,
                         struct mono now);

#endif
