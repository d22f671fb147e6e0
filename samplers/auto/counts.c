/* SPDX-License-Identifier: Apache-2.0 */
/* counts.c – updates the counts row by row, cached with the history. */
#include "samplers/auto/internal.h"

#include "base/minmax.h"

enum {
    NONE = UINT32_MAX
};

struct count_cache {
    struct trial_counts known;
    size_t rows;          /* that are counted */
    int64_t last;         /* the greatest step of them */
    VEC(uint32_t) newest; /* by trial: its newest of them; NONE: none */
};

static void cache_destroy(void *data)
{
    struct count_cache *cache = data;
    vec_fini(&cache->newest);
    mem_free(cache);
}

/* The contribution of one row. */
static struct trial_counts
known_of(const struct history *history, size_t row, int64_t last_step)
{
    bool finished = history->state[row] == TRIAL_FINISHED;
    bool stopped = history->state[row] == TRIAL_PRUNED;
    int64_t step = history->step[row];
    return (struct trial_counts){ .ended = finished || stopped,
                                  .stopped = stopped,
                                  .early = finished && step > 0 && step < last_step / 2,
                                  .failed = history->state[row] == TRIAL_FAILED };
}

/* The trial's row before this one, or NONE. */
static uint32_t replace(struct count_cache *cache, uint32_t trial, uint32_t row)
{
    if (trial == HISTORY_PRIOR) {
        return NONE;
    }
    while (cache->newest.len <= trial) {
        vec_push(&cache->newest, NONE);
    }
    uint32_t before = cache->newest.ptr[trial];
    cache->newest.ptr[trial] = row;
    return before;
}

static void
add_row(struct count_cache *cache, const struct history *history, uint32_t row)
{
    struct trial_counts *known = &cache->known;
    uint32_t before = replace(cache, history->trial[row], row);
    struct trial_counts more = known_of(history, row, cache->last);
    struct trial_counts less = before != NONE ? known_of(history, before, cache->last)
                                              : (struct trial_counts){};
    known->ended += more.ended - less.ended;
    known->stopped += more.stopped - less.stopped;
    known->early += more.early - less.early;
    known->failed += more.failed - less.failed;
}

static void reset_cache(struct count_cache *cache)
{
    cache->known = (struct trial_counts){};
    cache->rows = 0;
    vec_reset(&cache->newest);
}

struct trial_counts trial_counts_of(const struct history *history, size_t rows)
{
    static const char owner;
    void **memo = history_memo(history, &owner, cache_destroy);
    if (*memo == NULL) {
        *memo = mem_alloc(sizeof(struct count_cache));
    }
    struct count_cache *cache = *memo;
    if (cache->rows > rows) {
        reset_cache(cache);
        cache->last = 0;
    }
    int64_t last = cache->last;
    for (size_t row = cache->rows; row < rows; row++) {
        last = MAX_OF(history->step[row], last);
    }
    if (last != cache->last) {
        reset_cache(cache); /* more steps may be early ones now */
        cache->last = last;
    }
    while (cache->rows < rows) {
        add_row(cache, history, (uint32_t)cache->rows++);
    }
    return cache->known;
}
