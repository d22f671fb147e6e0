/* SPDX-License-Identifier: Apache-2.0 */
/* counts.c – counts that follow a history row by row.
 * Owns what is kept with a history. Knows what each end of a trial tells. Does not know
 * who is asked because of it. */
#include "samplers/auto/counts.h"

#include <stdbool.h>

#include "base/mem.h"
#include "base/vec.h"

enum {
    NONE = UINT32_MAX
};

struct kept {
    struct known known;
    size_t rows;          /* that are counted */
    int64_t last;         /* the greatest step of them */
    VEC(uint32_t) newest; /* by trial: its newest of them; NONE: none */
};

static void kept_destroy(void *data)
{
    struct kept *kept = data;
    vec_fini(&kept->newest);
    mem_free(kept);
}

/* What the row alone tells. */
static struct known
known_of(const struct history *history, size_t row, int64_t last_step)
{
    bool finished = history->state[row] == TRIAL_FINISHED;
    bool stopped = history->state[row] == TRIAL_PRUNED;
    int64_t step = history->step[row];
    return (struct known){ .ended = finished || stopped,
                           .stopped = stopped,
                           .early = finished && step > 0 && step < last_step / 2,
                           .failed = history->state[row] == TRIAL_FAILED };
}

/* The trial's row before this one, or NONE. */
static uint32_t replace(struct kept *kept, uint32_t trial, uint32_t row)
{
    if (trial == HISTORY_PRIOR) {
        return NONE;
    }
    while (kept->newest.len <= trial) {
        vec_push(&kept->newest, NONE);
    }
    uint32_t before = kept->newest.ptr[trial];
    kept->newest.ptr[trial] = row;
    return before;
}

static void add_row(struct kept *kept, const struct history *history, uint32_t row)
{
    struct known *known = &kept->known;
    uint32_t before = replace(kept, history->trial[row], row);
    struct known more = known_of(history, row, kept->last);
    struct known less =
        before != NONE ? known_of(history, before, kept->last) : (struct known){ 0 };
    known->ended += more.ended - less.ended;
    known->stopped += more.stopped - less.stopped;
    known->early += more.early - less.early;
    known->failed += more.failed - less.failed;
}

static void begin_anew(struct kept *kept)
{
    kept->known = (struct known){ 0 };
    kept->rows = 0;
    vec_reset(&kept->newest);
}

struct known known_trials(const struct history *history, size_t rows)
{
    static const char owner;
    void **memo = history_memo(history, &owner, kept_destroy);
    if (*memo == NULL) {
        *memo = mem_alloc(sizeof(struct kept));
    }
    struct kept *kept = *memo;
    if (kept->rows > rows) {
        begin_anew(kept);
        kept->last = 0;
    }
    int64_t last = kept->last;
    for (size_t row = kept->rows; row < rows; row++) {
        last = history->step[row] > last ? history->step[row] : last;
    }
    if (last != kept->last) {
        begin_anew(kept); /* more steps may be early ones now */
        kept->last = last;
    }
    while (kept->rows < rows) {
        add_row(kept, history, (uint32_t)kept->rows++);
    }
    return kept->known;
}
