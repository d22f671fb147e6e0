/* SPDX-License-Identifier: Apache-2.0 */
/* query_allocation.c – the `allocation` query: how much time the batch jobs of a sweep
 * had, and what it was spent on. It is empty for a sweep that ran in no pool.
 *
 * A job that ran several sweeps is divided in proportion to their trials' time. One
 * that ran nothing belongs to a sweep that had its pool to itself. */
#include "store/query/query.h"

#include "base/minmax.h"
#include "base/owned.h"
#include "base/sys/clock.h"
#include "core/gpu_share.h"
#include "core/spec/pool_spec.h"

#define MS_PER_HOUR 3600e3
/* More waste than this share is pointed out, unless it took only a moment. */
#define WASTE_SHARE  0.2
#define WASTE_MS_MIN 10000

/* The numbers are those of SQL_ALLOCATION_USES. */
enum use {
    USE_FINISHED,
    USE_PRUNED,
    USE_RUNNING,
    USE_FAILED,
    USE_REPEATED,
    USE_IDLE,
    USE_NR
};

static const struct {
    const char *key, *text;
} uses[USE_NR] = {
    [USE_FINISHED] = { "finished", "finished trials" },
    [USE_PRUNED] = { "pruned", "pruned trials" },
    [USE_RUNNING] = { "unfinished", "unfinished trials" },
    [USE_FAILED] = { "failed", "failed or cancelled trials" },
    [USE_REPEATED] = { "repeated", "repeated work" },
    [USE_IDLE] = { "idle", "idle" },
};

struct job_pool {
    int64_t idle_ms, time_ms;
    bool has_before;
    bool is_batch; /* jobs have a time limit, and their agents a steady connection */
    bool has_own, has_other; /* trials of this sweep, and of others */
    int running;             /* jobs */
    bool is_concurrent;      /* several ran at a time */
};

struct job {
    struct job_pool *pool;
    enum job_state state;
    uint32_t slots, cpus, gpus, nodes; /* the middle two of each node */
    int64_t since_ms;                  /* it has been in this state */
    int64_t queue_ms;
    int64_t earlier_ms;       /* that it ran before it was requeued */
    int64_t start_ms, end_ms; /* of its last run; 0: not yet */
    int64_t setup_ms;         /* before its agent connected */
    int64_t active_ms;        /* end of its last attempt */
    double own_ms[USE_NR];    /* sums over attempts of this sweep … */
    double all_ms;            /* … and of all */
};

struct jobs {
    struct map_u64 pools;     /* key → struct job_pool, owned */
    struct map_u64 by_number; /* → struct job, owned */
    struct map_str by_id;
    struct map_u64 by_agent; /* see agent_key */
    int64_t now_ms;
};

/* ---- jobs, from events ---- */

static uint64_t agent_key(uint64_t agent, uint64_t boot)
{
    return agent << 32 ^ boot;
}

static void note_pool(struct jobs *jobs, const struct rec_pool *said)
{
    AUTO_POOL_SPEC struct pool_spec *spec = NULL;
    if (said->text == NULL
        || pool_spec_parse(said->text, "pool", &spec, NULL) != ERR_OK) {
        return;
    }
    struct job_pool *pool = map_u64_get(&jobs->pools, said->pool);
    pool = pool != NULL ? pool : mem_alloc(sizeof *pool);
    pool->idle_ms = spec->idle_ms;
    pool->time_ms = spec->time_ms;
    pool->has_before = spec->before != NULL;
    pool->is_batch =
        !str_list_has(STR_LIT("ssh kubernetes"), ' ', text_base_name(spec->kind));
    map_u64_set(&jobs->pools, said->pool, pool);
}

static void change_state(struct job *job, enum job_state state, int64_t time_ms)
{
    if (job->state == JOB_WAITS) {
        job->queue_ms += MAX_OF(time_ms - job->since_ms, 0);
    }
    if (state == JOB_RUNS) {
        job->earlier_ms += job->end_ms - job->start_ms;
        job->start_ms = time_ms;
    }
    if (state == JOB_RUNS || job->state == JOB_RUNS) {
        job->end_ms = time_ms;
    }
    job->pool->running += (state == JOB_RUNS) - (job->state == JOB_RUNS);
    job->pool->is_concurrent |= job->pool->running > 1;
    job->state = state;
    job->since_ms = time_ms;
}

static void note_job(struct jobs *jobs, const struct rec_job *said, int64_t time_ms)
{
    const struct job_size *size = &said->size;
    struct job_pool *pool = map_u64_get(&jobs->pools, said->pool);
    struct job *job = map_u64_get(&jobs->by_number, said->job);
    if (pool == NULL) { /* it was deleted with its sweep */
        return;
    }
    if (job == NULL) {
        job = mem_alloc(sizeof *job);
        job->pool = pool;
        job->slots = size->slots > 0 ? size->slots : 1;
        job->cpus = job->slots * size->cpus;
        job->gpus = (uint32_t)gpu_devices_for(job->slots, size->gpus, size->gpu_share);
        job->nodes = size->nodes > 0 ? size->nodes : 1;
        map_u64_set(&jobs->by_number, said->job, job);
    }
    if (said->id != NULL) {
        map_str_set(&jobs->by_id, str_from(said->id), job);
    }
    if (said->state != job->state) {
        change_state(job, said->state, time_ms);
    }
}

/* A job may have got more than it requested. */
static void
note_agent(struct jobs *jobs, const struct rec_agent *agent, int64_t time_ms)
{
    struct job *job = map_u64_get(&jobs->by_number, agent->pool_job);
    if (job == NULL && agent->job != NULL) { /* recorded by an earlier release */
        job = map_str_get(&jobs->by_id, str_from(agent->job));
    }
    if (job != NULL) {
        job->setup_ms += job->state == JOB_RUNS ? time_ms - job->start_ms : 0;
        job->slots = agent->slots;
        job->cpus = agent->cpus > 0 ? agent->cpus : job->cpus;
        job->gpus = agent->gpus;
        map_u64_set(&jobs->by_agent, agent_key(agent->agent, agent->boot), job);
    }
}

static void read_jobs(struct db *db, struct jobs *jobs)
{
    struct event_scratch scratch = {};
    struct record record;
    struct stmt *row = stmt_use(db, SQL_EVENTS_OF_JOBS);
    while (events_next(row, &scratch, &record)) {
        if (record.kind == REC_POOL) {
            note_pool(jobs, &record.as.pool);
        } else if (record.kind == REC_JOB) {
            note_job(jobs, &record.as.job, record.time.ms);
        } else {
            note_agent(jobs, &record.as.agent, record.time.ms);
        }
    }
    event_scratch_fini(&scratch);
}

static void jobs_fini(struct jobs *jobs)
{
    map_u64_destroy_all(&jobs->pools, mem_free);
    map_u64_destroy_all(&jobs->by_number, mem_free);
    map_str_fini(&jobs->by_id);
    map_u64_fini(&jobs->by_agent);
}

/* ---- what ran in them ---- */

/* For a row that starts with an agent and its boot; NULL: it was in no pool. */
static struct job *job_of(const struct jobs *jobs, struct stmt *row)
{
    return map_u64_get(&jobs->by_agent, agent_key(col_u64(row, 0), col_u64(row, 1)));
}

static double own_ms(const struct job *job)
{
    double sum = 0;
    for (size_t i = 0; i < USE_NR; i++) {
        sum += job->own_ms[i];
    }
    return sum;
}

/* Returns whether the sweep ran in any job. */
static bool read_own_attempts(struct db *db, uint64_t sweep, const struct jobs *jobs)
{
    bool found = false;
    struct stmt *row = stmt_of(db, SQL_ALLOCATION_USES, sweep);
    bind_i64(row, jobs->now_ms);
    while (stmt_next(row)) {
        struct job *job = job_of(jobs, row);
        if (job != NULL) {
            job->own_ms[col_u32(row, 2) % USE_NR] += col_f64(row, 3);
            job->pool->has_own = true;
            found = true;
        }
    }
    return found;
}

static void read_all_attempts(struct db *db, const struct jobs *jobs)
{
    struct stmt *row = stmt_of(db, SQL_ALLOCATION_AGENTS, (uint64_t)jobs->now_ms);
    while (stmt_next(row)) {
        struct job *job = job_of(jobs, row);
        if (job != NULL) {
            job->all_ms += col_f64(row, 2);
            job->active_ms = MAX_OF(job->active_ms, col_i64(row, 3));
            job->pool->has_other |= job->all_ms > own_ms(job);
        }
    }
}

/* ---- the sum ---- */

struct account {
    int64_t jobs;
    double job_ms, cpu_ms, gpu_ms, queue_ms, setup_ms;
    double tail_ms;                           /* of jobs after their last trial */
    double used_ms[USE_NR];                   /* of whole jobs */
    bool has_slots;                           /* a job has several */
    bool has_before, is_batch, is_concurrent; /* the pool of a job */
};

/* The end of a job is recorded late if no coordinator was there to see it. */
static double run_ms(const struct job *job, int64_t now_ms)
{
    if (job->start_ms == 0) {
        return 0;
    }
    int64_t idle_end_ms = MAX_OF(job->active_ms, job->start_ms) + job->pool->idle_ms;
    int64_t ms = MIN_OF(job->end_ms, MIN_OF(idle_end_ms, now_ms)) - job->start_ms;
    ms = job->pool->time_ms > 0 ? MIN_OF(ms, job->pool->time_ms) : ms;
    return (double)(job->earlier_ms + MAX_OF(ms, 0));
}

static void add_job(struct job *job, int64_t now_ms, struct account *account)
{
    bool is_own = job->pool->has_own && !job->pool->has_other;
    double share = job->all_ms > 0 ? own_ms(job) / job->all_ms : is_own ? 1 : 0;
    change_state(job, JOB_ENDED, job->state == JOB_ENDED ? job->since_ms : now_ms);
    double ms = share * run_ms(job, now_ms);
    /* The agent's clock is another, and a trial on several nodes takes all slots. */
    double slots =
        ms > 0 ? MAX_OF(own_ms(job) / ms, job->nodes > 1 ? 1 : job->slots) : 0;
    account->jobs += ms > 0 ? 1 : 0;
    account->job_ms += ms;
    account->cpu_ms += ms * job->cpus * job->nodes;
    account->gpu_ms += ms * job->gpus * job->nodes;
    account->queue_ms += share * (double)job->queue_ms;
    account->setup_ms += share * (double)job->setup_ms;
    double active_ms =
        (double)(job->earlier_ms + MAX_OF(job->active_ms - job->start_ms, 0));
    account->tail_ms += MAX_OF(ms - share * active_ms, 0);
    account->has_slots |= ms > 0 && job->slots > 1;
    account->has_before |= ms > 0 && job->pool->has_before;
    account->is_concurrent |= ms > 0 && job->pool->is_concurrent;
    account->is_batch |= ms > 0 && job->pool->is_batch;
    for (size_t i = 0; i < USE_NR && slots > 0; i++) {
        account->used_ms[i] += job->own_ms[i] / slots;
    }
    account->used_ms[USE_IDLE] += slots > 0 ? MAX_OF(ms - own_ms(job) / slots, 0) : 0;
}

/* "4 jobs, 1.5 CPU-hours (90% finished trials, 10% idle); 3m in the queue" */
static char *describe(const struct account *account)
{
    struct strbuf text = STRBUF_INIT(CAUSE_BYTES_MAX);
    char queue[NUM_TEXT_SIZE];
    const char *separator = " (";
    strbuf_addf(&text, "%lld job%s, %.*f CPU-hours", (long long)account->jobs,
                account->jobs == 1 ? "" : "s", account->cpu_ms < MS_PER_HOUR ? 3 : 1,
                account->cpu_ms / MS_PER_HOUR);
    if (account->gpu_ms > 0) {
        strbuf_addf(&text, ", %.*f GPU-hours", account->gpu_ms < MS_PER_HOUR ? 3 : 1,
                    account->gpu_ms / MS_PER_HOUR);
    }
    for (size_t i = 0; i < USE_NR; i++) {
        double percent = 100 * account->used_ms[i] / account->job_ms;
        if (percent >= 0.5) {
            strbuf_addf(&text, "%s%.0f%% %s", separator, percent, uses[i].text);
            separator = ", ";
        }
    }
    times_format_span((int64_t)account->queue_ms, queue);
    strbuf_addf(&text, "); %s in the queue", queue);
    return strbuf_take(&text);
}

#define RESTARTED                                                                      \
    "on trials that were interrupted and started again; add 'checkpoint: auto' to "    \
    "'run'"

/* NULL if the cause is unknown: over a tunnel, a job may have been idle in an outage.
 */
static const char *main_waste(const struct account *account)
{
    const double *used = account->used_ms;
    if (used[USE_REPEATED] >= MAX_OF(used[USE_FAILED], used[USE_IDLE])) {
        return account->is_batch ? RESTARTED
                   ", or request longer jobs with --time (for the pool "
                   "srun, that of sbatch)"
                                 : RESTARTED;
    }
    if (used[USE_FAILED] >= used[USE_IDLE]) {
        return "on trials that failed or were cancelled; winnow failures shows why";
    }
    if (2 * account->setup_ms > used[USE_IDLE] && account->has_before) {
        return "in the setup of jobs; shorten --before, or run fewer and longer jobs";
    }
    /* No option shortens the time in which an agent prepares or preloads a trial. */
    if (!account->is_batch
        || (!account->has_slots && 2 * account->tail_ms < used[USE_IDLE])) {
        return NULL;
    }
    return account->has_slots ? "in slots without a trial; lower --slots"
           : account->is_concurrent
               ? "in jobs without a trial; lower --max-jobs, or their idle "
                 "timeout with --set idle=TIME"
               : "in jobs without a trial; lower their idle timeout with --set "
                 "idle=TIME";
}

/* Owned; NULL: little was wasted, or no trial has succeeded, which matters more. */
static char *advise(const struct account *account)
{
    const double *used = account->used_ms;
    double wasted_ms = used[USE_FAILED] + used[USE_REPEATED] + used[USE_IDLE];
    if (wasted_ms <= WASTE_SHARE * account->job_ms || wasted_ms < WASTE_MS_MIN
        || used[USE_FINISHED] + used[USE_PRUNED] <= 0 || main_waste(account) == NULL) {
        return NULL;
    }
    return mem_printf("%.0f%% of the allocation was wasted, mostly %s",
                      100 * wasted_ms / account->job_ms, main_waste(account));
}

static void put_account(const struct account *account, json_t *result)
{
    AUTO_FREE char *text = describe(account);
    AUTO_FREE char *advice = advise(account);
    json_t *shares = json_object();
    json_put_i64(result, "jobs", account->jobs);
    json_put_i64(result, "job_ms", (int64_t)account->job_ms);
    json_put_i64(result, "queue_ms", (int64_t)account->queue_ms);
    json_put_f64(result, "cpu_hours", account->cpu_ms / MS_PER_HOUR);
    json_put_f64(result, "gpu_hours", account->gpu_ms / MS_PER_HOUR);
    json_put(result, "shares", shares);
    for (size_t i = 0; i < USE_NR; i++) {
        json_put_f64(shares, uses[i].key, account->used_ms[i] / account->job_ms);
    }
    json_put_str(result, "text", text);
    json_put_optional(result, "advice", advice);
}

/* Without a coordinator, nothing is known of the time after the last event. */
static int64_t known_until_ms(struct store_reader *reader)
{
    int64_t last = stmt_i64(stmt_use(&reader->db, SQL_EVENT_LAST), 0);
    return source_is_held(&reader->source)
               ? clock_wall().ms
               : stmt_i64(stmt_of(&reader->db, SQL_EVENT_TIME, (uint64_t)last), 0);
}

json_t *query_allocation(struct store_reader *reader, struct json_reader *args)
{
    AUTO_REF struct ref ref = ref_find_sweep(reader, json_read_str(args, "sweep"));
    CLEANUP(jobs_fini) struct jobs jobs = { .now_ms = known_until_ms(reader) };
    struct account account = { .jobs = 0 };
    json_t *result = json_object();
    read_jobs(&reader->db, &jobs);
    if (map_u64_len(&jobs.by_agent) == 0
        || !read_own_attempts(&reader->db, ref.run, &jobs)) {
        return result;
    }
    read_all_attempts(&reader->db, &jobs);
    size_t pos = 0;
    void *job = NULL;
    while (map_u64_next(&jobs.by_number, &pos, NULL, &job)) {
        add_job(job, jobs.now_ms, &account);
    }
    if (account.job_ms > 0) {
        put_account(&account, result);
    }
    return result;
}
