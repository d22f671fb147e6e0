/* SPDX-License-Identifier: Apache-2.0 */
/* pool_rig.c – see pool_rig.h. Does what coordinator/engine/schedule/engine_pool.c
 * does. */
#include "tests/unit/coordinator/pool/pool_rig.h"

#include "base/mem.h"
#include "tests/lib/test.h"

static struct mono now(const struct pool_rig *rig)
{
    return mono_from_ms(rig->now_ms);
}

void pool_rig_init(struct pool_rig *rig)
{
    *rig = (struct pool_rig){ .now_ms = 5000000 };
    pools_init(&rig->pools);
}

void pool_rig_fini(struct pool_rig *rig)
{
    pools_fini(&rig->pools);
    for (size_t i = 0; i < rig->records.len; i++) {
        record_destroy(rig->records.ptr[i]);
    }
    vec_fini(&rig->records);
}

static void apply(struct pool_rig *rig, const struct record *record, struct mono at)
{
    struct err err = {};
    assert_ok(pools_apply(&rig->pools, record, at, &err), &err);
}

void pool_rig_restart(struct pool_rig *rig)
{
    pools_fini(&rig->pools);
    pools_init(&rig->pools);
    for (size_t i = 0; i < rig->records.len; i++) {
        apply(rig, rig->records.ptr[i], (struct mono){});
    }
    rig->now_ms += 5000000;
}

void pool_rig_record(struct pool_rig *rig, const struct record *record)
{
    apply(rig, record, now(rig));
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&rig->records, record_clone(record));
}

uint32_t pool_rig_add(struct pool_rig *rig, const char *text, uint32_t sweep)
{
    struct record record = { .kind = REC_POOL,
                             .key.sweep = sweep,
                             .as.pool = { .pool = rig->pools.next_pool,
                                          .text = text } };
    pool_rig_record(rig, &record);
    return record.as.pool.pool;
}

void pool_rig_wait(struct pool_rig *rig, uint64_t trials)
{
    rig->needs[0] = NEED(trials);
    rig->needs_len = trials > 0 ? 1 : 0;
}

/* ---- acts ---- */

static void record_act(struct pool_rig *rig)
{
    const struct pool *pool = rig->act.pool;
    AUTO_FREE char *text = mem_strdup(pool->text);
    struct record record = { .kind = REC_POOL,
                             .key.sweep = pool->sweep,
                             .as.pool.pool = pool->key };
    if (rig->act.kind == POOL_ASK) {
        rig->asked = rig->pools.next_job;
        record.kind = REC_JOB;
        record.as.job = (struct rec_job){ .pool = pool->key,
                                          .job = rig->asked,
                                          .state = JOB_ASKED,
                                          .size = rig->act.size };
    } else if (rig->act.kind == POOL_STOP) {
        record.cause = pool->last_words;
        record.as.pool.text = text;
        record.as.pool.stopped = true;
    }
    pool_rig_record(rig, &record);
    if (rig->act.kind == POOL_ASK) {
        pool_rig_job(rig, rig->asked)->delivers = rig->act.delivers;
    }
}

enum pool_act_kind pool_rig_next(struct pool_rig *rig)
{
    struct pool_act act;
    if (!pools_next(&rig->pools, rig->needs, rig->needs_len, now(rig), &act)) {
        return NO_ACT;
    }
    enum pool_act_kind kind = act.kind;
    rig->act = act;
    if (kind == POOL_ASK || kind == POOL_STOP || kind == POOL_DROP) {
        record_act(rig);
    }
    return kind;
}

enum pool_act_kind pool_rig_pass(struct pool_rig *rig, int64_t most_ms)
{
    enum pool_act_kind kind = pool_rig_next(rig);
    for (int64_t ms = 0; kind == NO_ACT && ms < most_ms; ms += POOL_TICK_MS) {
        rig->now_ms += POOL_TICK_MS;
        kind = pool_rig_next(rig);
    }
    return kind;
}

/* ---- answers ---- */

/* Those that `back` is about are marked, as pool_call_make does. */
static void list_jobs(const struct pool_rig *rig, uint32_t *jobs, size_t *len)
{
    const struct pool *pool = rig->act.pool;
    *len = 0;
    if (rig->act.kind == POOL_ASK) {
        jobs[(*len)++] = rig->asked;
        return;
    }
    for (size_t i = 0; i < pool->jobs.len; i++) {
        struct pool_job *job = pool->jobs.ptr[i];
        if (rig->act.kind == POOL_LOOK || (job->leaving && !job->told)) {
            jobs[(*len)++] = job->number;
        }
    }
}

static void hear(struct pool_rig *rig, bool ok, bool limited, const char *text)
{
    uint32_t jobs[64];
    pool_changes changes = {};
    struct pool_answer answer = { .pool = rig->act.pool->key,
                                  .call = rig->act.kind,
                                  .jobs = jobs,
                                  .ok = ok,
                                  .limited = limited,
                                  .text = text };
    list_jobs(rig, jobs, &answer.jobs_len);
    pools_handle_response(&rig->pools, &answer, now(rig), &changes);
    for (size_t i = 0; i < changes.len; i++) {
        struct record record = { .kind = REC_JOB,
                                 .cause = changes.ptr[i].cause,
                                 .as.job = changes.ptr[i].job };
        pool_rig_record(rig, &record);
    }
    pool_changes_fini(&changes);
}

void pool_rig_said(struct pool_rig *rig, bool ok, const char *text)
{
    hear(rig, ok, false, text);
}

void pool_rig_limited(struct pool_rig *rig, const char *text)
{
    hear(rig, false, true, text);
}

enum pool_act_kind pool_rig_look_until(struct pool_rig *rig, const char *text)
{
    int64_t until_ms = rig->now_ms + 3 * LONG_MS;
    enum pool_act_kind kind = pool_rig_pass(rig, LONG_MS);
    while (kind == POOL_LOOK) {
        pool_rig_said(rig, text != NULL, text != NULL ? text : "not now");
        kind = rig->now_ms < until_ms ? pool_rig_pass(rig, LONG_MS) : NO_ACT;
    }
    return kind;
}

uint32_t pool_rig_ask(struct pool_rig *rig)
{
    assert_int_equal(pool_rig_look_until(rig, NULL), POOL_ASK);
    pool_rig_said(rig, true, "4711\n");
    return rig->asked;
}

void pool_rig_look(struct pool_rig *rig, const char *text)
{
    assert_int_equal(pool_rig_pass(rig, 2 * POOL_LOOK_MS_MAX), POOL_LOOK);
    pool_rig_said(rig, true, text);
}

void pool_rig_agent(struct pool_rig *rig, uint32_t number, bool connected, bool busy)
{
    struct pool *pool = NULL;
    struct pool_job *job = pools_job(&rig->pools, number, &pool);
    assert_non_null(job);
    pool_job_seen(pool, job, connected, busy, now(rig));
    if (connected && !job->spoke) {
        struct record record = { .kind = REC_JOB,
                                 .as.job = { .pool = pool->key,
                                             .job = number,
                                             .state = JOB_RUNS,
                                             .spoke = true,
                                             .size = job->size } };
        pool_rig_record(rig, &record);
    }
}

struct pool *pool_rig_pool(const struct pool_rig *rig, uint32_t key)
{
    struct pool *pool = pools_find(&rig->pools, key);
    assert_non_null(pool);
    return pool;
}

struct pool_job *pool_rig_job(const struct pool_rig *rig, uint32_t number)
{
    return pools_job(&rig->pools, number, NULL);
}
