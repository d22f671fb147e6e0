/* SPDX-License-Identifier: Apache-2.0 */
/* pool.c – the state of pools and their jobs, and the rules for submitting and
 * cancelling jobs.
 *
 * Until one of its jobs has worked, a pool submits only one, because a configuration
 * error would affect them all. Only one call is in progress at a time, so that the
 * batch system is never flooded. */
#include "coordinator/pool/pool.h"

#include "base/minmax.h"
#include "core/cause.h"
#include "core/gpu_share.h"
#include "core/spec/pool_spec.h"
#include "core/spec/sweep_spec.h"

void pools_init(struct pools *pools)
{
    *pools = (struct pools){ .next_pool = 1, .next_job = 1 };
}

static void job_destroy(struct pool_job *job)
{
    mem_free(job->id);
    mem_free(job->words);
    mem_free(job);
}

static void pool_destroy(struct pool *pool)
{
    pool_forget_secrets(pool);
    vec_destroy_all(&pool->jobs, job_destroy);
    vec_destroy_all(&pool->excluded, mem_free);
    vec_fini(&pool->suspected);
    pool_spec_destroy(pool->spec);
    mem_free(pool->text);
    mem_free(pool->stopped);
    mem_free(pool->last_words);
    mem_free(pool->limit);
    mem_free(pool->poll_error);
    mem_free(pool);
}

void pools_fini(struct pools *pools)
{
    vec_destroy_all(&pools->list, pool_destroy);
}

struct pool *pools_find(const struct pools *pools, uint32_t key)
{
    for (size_t i = 0; i < pools->list.len; i++) {
        if (pools->list.ptr[i]->key == key) {
            return pools->list.ptr[i];
        }
    }
    return NULL;
}

static size_t job_at(const struct pool *pool, uint32_t number)
{
    size_t i = 0;
    while (i < pool->jobs.len && pool->jobs.ptr[i]->number != number) {
        i++;
    }
    return i;
}

struct pool_job *
pools_job(const struct pools *pools, uint32_t number, struct pool **pool_out)
{
    for (size_t i = 0; i < pools->list.len; i++) {
        struct pool *pool = pools->list.ptr[i];
        size_t at = job_at(pool, number);
        if (at < pool->jobs.len) {
            if (pool_out != NULL) {
                *pool_out = pool;
            }
            return pool->jobs.ptr[at];
        }
    }
    return NULL;
}

const struct pool *pools_first_shared(const struct pools *pools)
{
    for (size_t i = 0; i < pools->list.len; i++) {
        const struct pool *pool = pools->list.ptr[i];
        if (pool->holder == 0 && pool->sweep == 0 && !pool->leaving) {
            return pool;
        }
    }
    return NULL;
}

/* ---- records ---- */

static void pool_remove(struct pools *pools, const struct pool *pool)
{
    for (size_t i = 0; i < pools->list.len; i++) {
        if (pools->list.ptr[i] == pool) {
            pool_destroy(pools->list.ptr[i]);
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
            vec_remove_at(&pools->list, i);
            return;
        }
    }
}

/* They are never used again. */
static void note_numbers(struct pools *pools, uint32_t pool, uint32_t job)
{
    pools->next_pool = pool >= pools->next_pool ? pool + 1 : pools->next_pool;
    pools->next_job = job >= pools->next_job ? job + 1 : pools->next_job;
}

/* Jobs that were queued with a wrong partition, time limit or setup command may never
 * start, or would stop the corrected pool. How many jobs it may have is no part of
 * them.
 */
static void cancel_outdated_jobs(struct pool *pool, const struct pool_spec *spec)
{
    AUTO_STRBUF struct strbuf former = STRBUF_INIT(YAML_BYTES_MAX);
    AUTO_STRBUF struct strbuf now = STRBUF_INIT(YAML_BYTES_MAX);
    struct pool_spec alike = *spec;
    alike.max_jobs = pool->spec->max_jobs;
    alike.max_waiting = pool->spec->max_waiting;
    alike.idle_ms = pool->spec->idle_ms;
    pool_spec_print(pool->spec, &former);
    pool_spec_print(&alike, &now);
    bool differs = !str_eq(strbuf_str(&former), strbuf_str(&now));
    for (size_t i = 0; differs && i < pool->jobs.len; i++) {
        struct pool_job *job = pool->jobs.ptr[i];
        job->leaving = job->leaving || !job->spoke;
    }
}

static enum err_code
apply_pool(struct pools *pools, const struct record *record, struct err *err)
{
    const struct rec_pool *said = &record->as.pool;
    struct pool *pool = pools_find(pools, said->pool);
    note_numbers(pools, said->pool, 0);
    if (said->text == NULL) {
        pool_remove(pools, pool);
        return ERR_OK;
    }
    struct pool_spec *spec = NULL;
    enum err_code code = pool_spec_parse(said->text, "pool", &spec, err);
    if (code != ERR_OK) {
        return code;
    }
    if (pool == NULL) {
        pool = mem_alloc(sizeof *pool);
        pool->key = said->pool;
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&pools->list, pool);
    } else {
        for (size_t i = 0; pool->leaving && i < pool->jobs.len; i++) {
            pool->jobs.ptr[i]->leaving =
                pool->jobs.ptr[i]->told; /* it may be back in use */
        }
        cancel_outdated_jobs(pool, spec);
    }
    pool_spec_destroy(pool->spec);
    mem_free(pool->text);
    mem_free(pool->stopped);
    pool->spec = spec;
    pool->features = pool_features_by_name(spec->kind);
    pool->text = mem_strdup(said->text);
    pool->sweep = record->key.sweep;
    pool->holder = said->holder;
    pool->leaving = said->leaving;
    pool->stopped = NULL;
    if (said->stopped) {
        pool->stopped = mem_strdup(record->cause != NULL ? record->cause : "stopped");
    }
    pool->fails = 0;
    pool_forget_secrets(pool);
    vec_destroy_all(&pool->excluded, mem_free);
    mem_free(mem_take(&pool->limit));
    pool->not_before = (struct mono){};
    return ERR_OK;
}

static void job_ended(struct pool *pool, size_t at, const char *cause)
{
    bool refused = pool->jobs.ptr[at]->state == JOB_ASKED;
    job_destroy(pool->jobs.ptr[at]);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_remove_at(&pool->jobs, at);
    if (cause_is(cause, CAUSE_SUBMIT_LIMIT)) {
        return; /* it was never submitted */
    }
    pool->ended++;
    if (!refused || pool->last_words == NULL) { /* a refusal is more informative */
        mem_free(pool->last_words);
        pool->last_words = mem_strdup(cause);
    }
}

/* The pool of a sweep that was deleted is gone with its records, those of jobs stay. */
static void apply_job(struct pools *pools, const struct record *record, struct mono now)
{
    const struct rec_job *said = &record->as.job;
    struct pool *pool = pools_find(pools, said->pool);
    note_numbers(pools, said->pool, said->job);
    if (pool == NULL) {
        return;
    }
    size_t at = job_at(pool, said->job);
    if (said->state == JOB_ENDED) {
        if (at < pool->jobs.len) {
            job_ended(pool, at, record->cause);
        }
        return;
    }
    if (at == pool->jobs.len) {
        struct pool_job *made = mem_alloc(sizeof *made);
        made->number = said->job;
        made->since = made->silent_since = now;
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&pool->jobs, made);
    }
    struct pool_job *job = pool->jobs.ptr[at];
    if (said->state != job->state) {
        job->silent_since = now;
        job->started = false;
    }
    if (said->spoke && !job->spoke) {
        job->started = true;
        job->started_during_call = pool->busy;
    }
    job->state = said->state;
    job->refused = said->state == JOB_ASKED && record->cause != NULL;
    job->spoke = job->spoke || said->spoke;
    job->size = pool->last_size = said->size;
    pool->proven = pool->proven || said->spoke;
    if (said->id != NULL) {
        mem_free(job->id);
        job->id = mem_strdup(said->id);
    }
}

enum err_code pools_apply(struct pools *pools,
                          const struct record *record,
                          struct mono now,
                          struct err *err)
{
    if (record->kind == REC_POOL) {
        return apply_pool(pools, record, err);
    }
    apply_job(pools, record, now);
    return ERR_OK;
}

/* ---- what is wanted ---- */

static bool is_unsure(const struct pool_job *job, struct mono now)
{
    return job->state == JOB_ASKED
           && ((job->refused && job->is_found_absent)
               || mono_diff_ms(now, job->since) > POOL_UNSURE_MS);
}

/* An agent that has not started yet may be delayed by slow `before` lines. */
bool pool_job_is_lost(const struct pool_job *job, struct mono now)
{
    int64_t most_ms = job->started ? POOL_SILENT_MS : POOL_LOST_MS;
    return job->state == JOB_RUNS && !job->connected
           && (job->unreachable || mono_diff_ms(now, job->silent_since) > most_ms);
}

/* Whether it counts towards max_jobs. A lost job that was cancelled, or that cannot be,
 * may stay listed for as long as its host is down. */
static bool is_live(const struct pool_job *job, struct mono now)
{
    return !is_unsure(job, now)
           && !(pool_job_is_lost(job, now) && (job->told || job->unreachable));
}

/* It will bring room that is not there yet. */
static bool is_coming(const struct pool_job *job, struct mono now)
{
    return !job->connected && !job->leaving && !is_unsure(job, now)
           && !pool_job_is_lost(job, now);
}

static bool fits(const struct pool_job *job, const struct pool_need *need)
{
    return job->size.cpus >= need->cpus
           && gpu_amount(job->size.gpus, job->size.gpu_share)
                  >= gpu_amount(need->gpus, need->gpu_share)
           && job->size.memory_bytes >= need->memory_bytes
           && (need->nodes <= 1 || job->size.nodes >= need->nodes);
}

static bool is_made_for(const struct pool_job *job, const struct pool_need *need)
{
    return job->size.cpus == need->cpus && job->size.gpus == need->gpus
           && job->size.gpu_share == need->gpu_share
           && job->size.memory_bytes == need->memory_bytes
           && (need->nodes <= 1 || job->size.nodes == need->nodes);
}

static bool serves(const struct pool *pool, const struct pool_need *need)
{
    return !pool->is_frozen && pool->group == need->group
           && (pool->sweep == 0 || pool->sweep == need->sweep)
           && pool_missing_secret(pool, need->secrets, need->secrets_len) == NULL;
}

static uint32_t slots_of(const struct pool_job *job)
{
    return job->size.slots > 0 ? job->size.slots : 1;
}

/* ---- which trials jobs on their way are for ---- */

/* Jobs whose capacity arrives first get trials first. An agent that was connected
 * before may return with trials of its own, so it takes none from pending jobs. */
enum turn {
    TURN_STARTS,
    TURN_WAITS,
    TURN_RETURNS,
    TURN_NR
};

static enum turn turn_of(const struct pool_job *job)
{
    if (job->state != JOB_RUNS) {
        return TURN_WAITS;
    }
    return job->spoke ? TURN_RETURNS : TURN_STARTS;
}

/* Trials of each need that no job is for yet. */
struct deal {
    const struct pool_need *needs;
    uint64_t *left;
    size_t len;
    struct mono now;
};

static void deal_to_job(const struct deal *deal,
                        const struct pool *pool,
                        struct pool_job *job,
                        bool exact)
{
    for (size_t i = 0; i < deal->len && job->spare > 0; i++) {
        const struct pool_need *need = &deal->needs[i];
        if (serves(pool, need) && (exact ? is_made_for(job, need) : fits(job, need))) {
            uint64_t dealt = MIN_OF(deal->left[i], job->spare);
            deal->left[i] -= dealt;
            job->spare -= (uint32_t)dealt;
        }
    }
}

/* exact: to jobs that were asked for because of such trials, before others. */
static void
deal_to_pool(const struct deal *deal, struct pool *pool, enum turn turn, bool exact)
{
    for (size_t i = 0; i < pool->jobs.len; i++) {
        struct pool_job *job = pool->jobs.ptr[i];
        if (!is_coming(job, deal->now) || turn_of(job) != turn) {
            continue;
        }
        job->spare = exact ? slots_of(job) : job->spare;
        if (!pool->unused || job->state == JOB_RUNS) {
            deal_to_job(deal, pool, job, exact);
        }
    }
}

static void deal_all(const struct deal *deal, const struct pools *pools)
{
    for (size_t i = 0; i < deal->len; i++) {
        deal->left[i] = deal->needs[i].trials;
    }
    for (unsigned round = 0; round < 2 * TURN_NR; round++) {
        for (size_t i = 0; i < pools->list.len; i++) {
            deal_to_pool(deal, pools->list.ptr[i], (enum turn)(round / 2),
                         round % 2 == 0);
        }
    }
}

/* ---- asking for more ---- */

size_t pool_live_jobs(const struct pool *pool, struct mono now)
{
    size_t live = 0;
    for (size_t i = 0; i < pool->jobs.len; i++) {
        live += is_live(pool->jobs.ptr[i], now) ? 1 : 0;
    }
    return live;
}

static bool is_at_max_waiting(const struct pool *pool, struct mono now)
{
    size_t waiting = 0;
    for (size_t i = 0; i < pool->jobs.len; i++) {
        const struct pool_job *job = pool->jobs.ptr[i];
        waiting += job->state != JOB_RUNS && is_live(job, now) ? 1 : 0;
    }
    return pool->spec->max_waiting > 0 && waiting >= pool->spec->max_waiting;
}

/* An outage of the batch system does not stop a pool that has worked or that nobody
 * watches, and failing jobs do not stop one that is both. */
static bool has_failed_too_often(const struct pool *pool)
{
    if (pool->is_used_up && pool->fails > 0) {
        return true; /* a later step would have even less time */
    }
    bool persists = pool->refused ? pool->proven || pool->is_unattended
                                  : pool->proven && pool->is_unattended;
    return !persists
           && pool->fails >= (pool->proven ? POOL_FAILS_MAX : POOL_FAILS_FIRST);
}

/* It has or had a working job, so the batch system does grant jobs. */
static bool is_of_use(const struct pool *pool)
{
    bool found = false;
    for (size_t i = 0; i < pool->jobs.len; i++) {
        found = found || pool->jobs.ptr[i]->worked;
    }
    return found;
}

static bool may_ask(const struct pool *pool, struct mono now)
{
    size_t live = pool_live_jobs(pool, now);
    return !pool->busy && (!pool->unused || pool->undelivered > 0)
           && !has_failed_too_often(pool) && pool->stopped == NULL && !pool->leaving
           && !mono_before(now, pool->not_before) && live < pool->spec->max_jobs
           && (pool->proven || live == 0) && !is_at_max_waiting(pool, now);
}

struct pool_need pool_need_of(const struct resources *need)
{
    return (struct pool_need){ .cpus = need->cpus,
                               .gpus = need->gpus,
                               .gpu_share = need->gpu_share,
                               .memory_bytes = need->memory_bytes,
                               .nodes = need->nodes };
}

struct job_size pool_job_size(const struct pool_spec *spec,
                              const struct pool_need *need)
{
    /* One slot would keep packed trials from sharing: they get one for each CPU. */
    uint32_t slots =
        need->gpu_share == GPU_SHARE_AUTO && spec->slots == 1 ? 0 : spec->slots;
    return (struct job_size){ .slots = need->nodes > 1 ? 1 : slots,
                              .nodes = need->nodes,
                              .cpus = need->cpus,
                              .gpus = need->gpus,
                              .gpu_share = need->gpu_share,
                              .memory_bytes = need->memory_bytes };
}

static int compare_sizes(const struct pool_need *a, const struct pool_need *b)
{
    const uint64_t pairs[][2] = {
        { a->nodes, b->nodes },
        { gpu_amount(a->gpus, a->gpu_share), gpu_amount(b->gpus, b->gpu_share) },
        { a->memory_bytes, b->memory_bytes },
        { a->cpus, b->cpus },
    };
    for (size_t i = 0; i < ARRAY_LEN(pairs); i++) {
        if (pairs[i][0] != pairs[i][1]) {
            return pairs[i][0] < pairs[i][1] ? -1 : 1;
        }
    }
    return 0;
}

static double jobs_per_trial(const struct pool *pool, const struct pool_need *need)
{
    size_t jobs = 0;
    for (size_t i = 0; i < pool->jobs.len; i++) {
        jobs += is_made_for(pool->jobs.ptr[i], need) ? 1 : 0;
    }
    return (double)jobs / (double)need->trials;
}

/* The sizes of one matrix get jobs in proportion to their trials. The largest is first,
 * because its job can also run the others. After a failure the smallest is, so that a
 * size which the site refuses does not hold up the rest. */
static const struct pool_need *
choose_size(const struct deal *deal, const struct pool *pool, size_t best)
{
    for (size_t i = best + 1; i < deal->len; i++) {
        const struct pool_need *need = &deal->needs[i];
        if (need->sweep != deal->needs[best].sweep || deal->left[i] == 0
            || !serves(pool, need)) {
            continue;
        }
        int size = compare_sizes(need, &deal->needs[best]);
        double lead =
            jobs_per_trial(pool, need) - jobs_per_trial(pool, &deal->needs[best]);
        if (pool->fails > 0 ? size < 0 : lead < 0 || (lead <= 0 && size > 0)) {
            best = i;
        }
    }
    return &deal->needs[best];
}

static bool
next_ask(const struct pools *pools, const struct deal *deal, struct pool_act *out)
{
    for (size_t i = 0; i < deal->len; i++) {
        const struct pool_need *need = &deal->needs[i];
        for (size_t k = 0; deal->left[i] > 0 && k < pools->list.len; k++) {
            struct pool *pool = pools->list.ptr[k];
            if (serves(pool, need) && !pool->unused && may_ask(pool, deal->now)) {
                need = choose_size(deal, pool, i);
                *out = (struct pool_act){ .kind = POOL_ASK,
                                          .pool = pool,
                                          .size = pool_job_size(pool->spec, need) };
                return true;
            }
        }
    }
    return false;
}

/* A job for trials would do as well, because pool programs prefer such a directory. */
static bool
next_delivery(const struct pools *pools, struct mono now, struct pool_act *out)
{
    for (size_t i = 0; i < pools->list.len; i++) {
        struct pool *pool = pools->list.ptr[i];
        if (pool->undelivered > 0 && !pool->is_frozen && may_ask(pool, now)) {
            *out = (struct pool_act){ .kind = POOL_ASK,
                                      .pool = pool,
                                      .size = pool->last_size };
            out->size.slots = pool->spec->slots;
            return true;
        }
    }
    return false;
}

/* ---- what is not wanted ---- */

static bool is_wanted(const struct pool *pool, const struct deal *deal)
{
    bool wanted = false;
    for (size_t i = 0; i < deal->len && !wanted; i++) {
        wanted = serves(pool, &deal->needs[i]) && deal->needs[i].trials > 0;
    }
    return wanted;
}

/* The newest pending job that no trial needs. There may also be more than max_jobs: the
 * limit was lowered, or the batch system accepted jobs that it seemed to refuse. */
static struct pool_job *surplus_job(const struct pool *pool, struct mono now)
{
    size_t live = 0;
    struct pool_job *newest = NULL;
    struct pool_job *useless = NULL;
    for (size_t i = 0; i < pool->jobs.len; i++) {
        struct pool_job *job = pool->jobs.ptr[i];
        live += !job->leaving && is_live(job, now) ? 1 : 0;
        if (is_coming(job, now) && job->state != JOB_RUNS) {
            newest = job;
            useless = job->spare == slots_of(job) ? job : useless;
        }
    }
    return useless != NULL || live <= pool->spec->max_jobs ? useless : newest;
}

/* Marks what is to leave. A short moment without trials, as between two suggestions, is
 * no reason. */
static void mark_surplus(struct pool *pool, struct mono now)
{
    struct pool_job *job = surplus_job(pool, now);
    if (job == NULL || !pool->surplus) {
        pool->surplus = job != NULL;
        pool->surplus_since = now;
        return;
    }
    while (job != NULL && mono_diff_ms(now, pool->surplus_since) >= POOL_SURPLUS_MS) {
        job->leaving = true;
        job = surplus_job(pool, now);
    }
}

/* Cancels a lost job whose place under max_jobs a waiting trial needs; one at a time,
 * because their agents may still return. */
static void mark_lost(const struct pool *pool, const struct deal *deal)
{
    struct pool_job *lost = NULL;
    bool needed = false;
    for (size_t i = 0; i < deal->len; i++) {
        needed = needed || (serves(pool, &deal->needs[i]) && deal->left[i] > 0);
    }
    if (!needed || pool->stopped != NULL || pool->unused
        || pool_live_jobs(pool, deal->now) < pool->spec->max_jobs) {
        return;
    }
    for (size_t i = 0; i < pool->jobs.len; i++) {
        struct pool_job *job = pool->jobs.ptr[i];
        if (job->leaving && is_live(job, deal->now)) {
            return;
        }
        if (job->started && !job->awaited && pool_job_is_lost(job, deal->now)
            && is_live(job, deal->now)
            && mono_diff_ms(job->reached_at, job->silent_since) > POOL_REPLACE_MS) {
            lost = job;
        }
    }
    if (lost != NULL) {
        lost->leaving = true;
    }
}

static bool has_untold(const struct pool *pool, struct mono now)
{
    for (size_t i = 0; i < pool->jobs.len; i++) {
        const struct pool_job *job = pool->jobs.ptr[i];
        if (job->leaving && !job->told && !mono_before(now, job->told_at)) {
            return true;
        }
    }
    return false;
}

/* ---- the next thing ---- */

/* Records have no times, so a job submitted before a restart may still be accepted.
 * resumed: no coordinator was listening for agents until now. The response to a running
 * poll may predate that gap. */
static void date_jobs(const struct pool *pool, bool resumed, struct mono now)
{
    for (size_t i = 0; i < pool->jobs.len; i++) {
        struct pool_job *job = pool->jobs.ptr[i];
        if (resumed || job->since.ns == 0) {
            job->unobserved = pool->busy ? 2 : 1;
            job->silent_since = job->lost_at = now;
        }
        job->since = job->since.ns == 0 ? now : job->since;
    }
}

static bool next_of_pool(struct pool *pool, struct mono now, struct pool_act *out)
{
    *out = (struct pool_act){ .pool = pool };
    for (size_t i = 0; i < pool->jobs.len; i++) {
        struct pool_job *job = pool->jobs.ptr[i];
        /* A slow call or an outage can delay `back` until the agent has trials. */
        bool stays = job->awaited && !job->told && !pool->busy;
        job->leaving = pool->leaving || (job->leaving && !stays);
    }
    if (pool->leaving && pool->jobs.len == 0) {
        out->kind = POOL_DROP;
        return true;
    }
    if (has_failed_too_often(pool) && pool->stopped == NULL && !is_of_use(pool)) {
        out->kind = POOL_STOP;
        return true;
    }
    if (pool->busy || pool->jobs.len == 0) {
        return false;
    }
    if (has_untold(pool, now)) {
        out->kind = POOL_BACK;
        return true;
    }
    if (!mono_before(now, pool->look_at)) {
        out->kind = POOL_LOOK;
        return true;
    }
    return false;
}

static bool
next_of_all(const struct pools *pools, const struct deal *deal, struct pool_act *out)
{
    deal_all(deal, pools);
    for (size_t i = 0; i < pools->list.len; i++) {
        struct pool *pool = pools->list.ptr[i];
        if (pool->is_frozen) {
            continue;
        }
        if (!pools->held) {
            pool->wanted = is_wanted(pool, deal);
            mark_surplus(pool, deal->now);
            mark_lost(pool, deal);
            if (!pool->wanted) {
                mem_free(mem_take(&pool->limit));
            }
        }
        if (next_of_pool(pool, deal->now, out)) {
            pool->busy = out->kind == POOL_LOOK || out->kind == POOL_BACK;
            return true;
        }
    }
    if (!pools->held
        && (next_ask(pools, deal, out) || next_delivery(pools, deal->now, out))) {
        out->delivers = out->pool->undelivered > 0;
        out->pool->busy = true;
        return true;
    }
    return false;
}

bool pools_next(struct pools *pools,
                const struct pool_need *needs,
                size_t needs_len,
                struct mono now,
                struct pool_act *out)
{
    struct deal deal = { .needs = needs, .len = needs_len, .now = now };
    deal.left = mem_alloc_array(needs_len, sizeof *deal.left);
    bool resumed = mono_diff_ms(now, pools->ticked) > POOL_GAP_MS;
    pools->ticked = now;
    for (size_t i = 0; i < pools->list.len; i++) {
        date_jobs(pools->list.ptr[i], resumed || pools->list.ptr[i]->is_frozen, now);
    }
    bool found = next_of_all(pools, &deal, out);
    mem_free(deal.left);
    return found;
}

bool pools_mark_dirty(const struct pools *pools)
{
    for (size_t i = 0; i < pools->list.len; i++) {
        const struct pool *pool = pools->list.ptr[i];
        if (pool->jobs.len > 0 || pool->leaving || pool->undelivered > 0) {
            return true;
        }
    }
    return false;
}
