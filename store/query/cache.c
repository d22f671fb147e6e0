/* SPDX-License-Identifier: Apache-2.0 */
/* cache.c – keeps the cached trials up to date. Trials change only through events, so
 * each query reads only the events since the previous one. */
#include "store/query/query.h"
#include "store/track/trial_ranking.h"

/* An event: its id, and what a later one with the same id would hardly share. */
struct mark {
    int64_t id, time_ms, run, seq;
    int64_t deletions; /* so far; they are no events */
};

struct cache {
    uint64_t sweep_run; /* 0: none */
    struct mark last;   /* the columns are as after this event */
    struct columns columns;
    uint64_t ranking_run; /* 0: none */
    struct mark ranking_at;
    struct trial_ranking ranking;
};

struct cache *cache_create(void)
{
    return mem_alloc(sizeof(struct cache));
}

static void forget(struct cache *cache)
{
    columns_fini(&cache->columns);
    cache->columns = (struct columns){ .rows = 0 };
    cache->sweep_run = 0;
    cache->last = (struct mark){};
}

static void forget_ranking(struct cache *cache)
{
    trial_ranking_fini(&cache->ranking);
    cache->ranking = (struct trial_ranking){ .spec = NULL };
    cache->ranking_run = 0;
}

void cache_destroy(struct cache *cache)
{
    if (cache != NULL) {
        forget(cache);
        forget_ranking(cache);
        mem_free(cache);
    }
}

static struct mark mark_of(struct store_reader *reader, int64_t id)
{
    struct mark mark = { .id = id,
                         .deletions =
                             stmt_i64(stmt_use(&reader->db, SQL_DELETIONS), 0) };
    struct stmt *row = stmt_of(&reader->db, SQL_EVENT_MARK, (uint64_t)id);
    if (stmt_next(row)) {
        mark.time_ms = col_i64(row, 0);
        mark.run = col_i64(row, 1);
        mark.seq = col_i64(row, 2);
        stmt_end(row);
    }
    return mark;
}

static bool same(struct mark a, struct mark b)
{
    return a.id == b.id && a.time_ms == b.time_ms && a.run == b.run && a.seq == b.seq
           && a.deletions == b.deletions;
}

static bool too_many(struct store_reader *reader, uint64_t sweep_run)
{
    struct stmt *last = stmt_of(&reader->db, SQL_TRIAL_LAST, sweep_run);
    struct stmt *params = stmt_of(&reader->db, SQL_COLUMNS_PARAMS, sweep_run);
    size_t a_trial = 50 + sizeof(double) * (size_t)stmt_i64(params, 0);
    return (size_t)stmt_i64(last, 0) > CACHE_BYTES_MAX / 2 / a_trial;
}

/* Whether the columns could be brought up to now. */
static bool follow(struct store_reader *reader,
                   struct cache *cache,
                   uint64_t sweep_run,
                   int64_t now)
{
    return cache->sweep_run == sweep_run && now >= cache->last.id
           && same(mark_of(reader, cache->last.id), cache->last)
           && (now == cache->last.id
               || columns_follow(reader, sweep_run, cache->last.id, &cache->columns));
}

const struct columns *cache_columns(struct store_reader *reader, uint64_t sweep_run)
{
    struct cache *cache = reader->cache;
    if (cache == NULL || !db_ok(&reader->db)) {
        return NULL;
    }
    int64_t now = stmt_i64(stmt_use(&reader->db, SQL_EVENT_LAST), 0);
    if (!follow(reader, cache, sweep_run, now)) {
        forget(cache);
        if (too_many(reader, sweep_run)) {
            return NULL;
        }
        cache->columns = columns_read(reader, sweep_run);
    }
    if (!db_ok(&reader->db) || cache->columns.space == NULL) {
        forget(cache);
        return NULL;
    }
    cache->sweep_run = sweep_run;
    cache->last = now == cache->last.id ? cache->last : mark_of(reader, now);
    return &cache->columns;
}

const struct columns *cache_peek(struct store_reader *reader, uint64_t sweep_run)
{
    return reader->cache != NULL && reader->cache->sweep_run == sweep_run
               ? cache_columns(reader, sweep_run)
               : NULL;
}

const struct trial_ranking *cache_ranking(struct store_reader *reader,
                                          uint64_t sweep_run,
                                          struct trial_ranking *own)
{
    struct cache *cache = reader->cache;
    if (cache == NULL || !db_ok(&reader->db)) {
        return trial_ranking_read(&reader->db, sweep_run, own) ? own : NULL;
    }
    struct mark now =
        mark_of(reader, stmt_i64(stmt_use(&reader->db, SQL_EVENT_LAST), 0));
    if (cache->ranking_run != sweep_run || !same(now, cache->ranking_at)) {
        forget_ranking(cache);
        bool ranking = trial_ranking_read(&reader->db, sweep_run, own);
        size_t bytes = own->trials.len * sizeof *own->trials.ptr;
        if (!db_ok(&reader->db) || bytes > CACHE_BYTES_MAX / 2) {
            return ranking ? own : NULL;
        }
        cache->ranking = *own;
        cache->ranking_run = sweep_run;
        cache->ranking_at = now;
        *own = (struct trial_ranking){ .spec = NULL };
    }
    return cache->ranking.spec != NULL ? &cache->ranking : NULL;
}
