/* SPDX-License-Identifier: Apache-2.0 */
/* pool_response.c – updates jobs from the output of a pool program: parses the lines of
 * `look`, and decides when a job is lost or has failed. */
#include "coordinator/pool/pool.h"

#include "base/minmax.h"
#include "core/cause.h"
#include "core/spec/pool_spec.h"

#include <stdio.h>

/* Two looks in a row: a job that changes its state may be missing from one. */
#define MISSED_MAX 2u

void pool_changes_fini(pool_changes *changes)
{
    for (size_t i = 0; i < changes->len; i++) {
        mem_free(mem_take(&changes->ptr[i].job.id));
        mem_free(changes->ptr[i].cause);
    }
    vec_fini(changes);
}

static void fail(struct pool *pool, bool refused, struct mono now)
{
    /* Refusals do not count against the jobs that follow them. */
    pool->fails = pool->refused && !refused ? 0 : pool->fails;
    unsigned most = refused ? POOL_REFUSED_DOUBLINGS : POOL_FAILS_MAX;
    unsigned doublings = MIN_OF(pool->fails, most);
    pool->fails++;
    pool->refused = refused;
    pool->is_used_up = false;
    pool->not_before = mono_add_ms(now, POOL_BACKOFF_MS << doublings);
}

static bool has_unreachable_job(const struct pool *pool)
{
    bool found = false;
    for (size_t i = 0; i < pool->jobs.len; i++) {
        found = found || pool->jobs.ptr[i]->unreachable;
    }
    return found;
}

/* Not a failure: the pool tries again for as long as trials wait. */
static void wait_at_limit(struct pool *pool, const char *text, struct mono now)
{
    /* The refused job is still among them. */
    int64_t most_ms = pool->jobs.len > 1 ? POOL_LIMIT_MS_MAX : POOL_LOOK_MS_MAX;
    pool->limit_ms = pool->limit == NULL ? POOL_LOOK_MS_MIN : 2 * pool->limit_ms;
    pool->limit_ms = MIN_OF(pool->limit_ms, most_ms);
    pool->not_before = mono_add_ms(now, pool->limit_ms);
    mem_free(pool->limit);
    pool->limit = mem_strdup(text);
    pool->lacked_hosts = pool->avoids_drained || has_unreachable_job(pool);
    /* Steps are meant to fill their allocation. */
    pool->limit_warned = pool->limit_warned || (pool->features & POOL_RUNS_STEPS) != 0;
}

/* A job has left the queue, which may have made room under a submit limit. */
static void retry_limit(struct pool *pool, struct mono now)
{
    if (pool->limit != NULL) {
        pool->not_before = now;
        pool->limit_ms = POOL_LOOK_MS_MIN;
    }
}

/* The job is as before until that is recorded. */
static void change(const struct pool *pool,
                   const struct pool_job *job,
                   enum job_state state,
                   const char *id_taken,
                   /* NOLINTNEXTLINE(readability-non-const-parameter): it is owned */
                   char *cause_taken,
                   pool_changes *out)
{
    struct pool_change made = { .job = { .pool = pool->key,
                                         .job = job->number,
                                         .state = state,
                                         .spoke = job->spoke,
                                         .size = job->size,
                                         .id = id_taken },
                                .cause = cause_taken };
    vec_push(out, made);
}

/* An agent that has exited by itself with results could not deliver them later either.
 */
static bool
needs_successor(const struct pool *pool, const struct pool_job *job, struct str words)
{
    return !pool->leaving && (job->spoke || job->delivers)
           && (str_starts(words, STR_LIT("interrupted"))
               || (job->leaving && str_starts(words, STR_LIT("undelivered"))));
}

static bool ended_in_outage(const struct pool_job *job)
{
    return job->lost_at.ns != 0 && mono_before(job->lost_at, job->silent_since);
}

/* A job counts as failed if it exits before its agent connects, or if its agent got no
 * trial although some were waiting: its successors would do the same. Agent activity
 * before a restart is unknown. */
static void end_job(struct pool *pool,
                    struct pool_job *job,
                    const char *words,
                    struct mono now,
                    pool_changes *out)
{
    char *cause = NULL;
    retry_limit(pool, now);
    if (job->leaving) {
        cause = mem_strdup("given back");
    } else if (!job->spoke && job->state != JOB_ASKED && job->unobserved > 0) {
        cause = mem_printf("started while the coordinator was down%s%s",
                           words[0] != '\0' ? ": " : "", words);
    } else if (!job->spoke && job->state != JOB_ASKED) {
        fail(pool, false, now);
        cause = mem_printf("ended before its agent came%s%s",
                           words[0] != '\0' ? ": " : "", words);
    } else if (job->seen && !job->worked && pool->wanted && !pool->trials_wait
               && !ended_in_outage(job)) {
        fail(pool, false, now);
        pool->is_used_up = (pool->features & POOL_RUNS_STEPS) != 0;
        cause = mem_strdup(
            pool_lacks_secret(pool) ? "its agent lacks one of the sweep's secrets"
            : pool->is_used_up
                ? "no trial fits the rest of this allocation"
                : "its agent got no trial: none may fit its time or its room");
    } else {
        cause = mem_strdup(words[0] != '\0' ? words : "ended");
    }
    if (job->worked) { /* a refused job may be accepted now */
        pool->fails = 0;
        pool->not_before = now;
    }
    change(pool, job, JOB_ENDED, NULL, cause, out);
    if (needs_successor(pool, job, str_from(words))) {
        out->ptr[out->len - 1].is_interrupted = true;
        pool->undelivered++;
        if (job->seen && !job->worked) { /* its successor may die in the same way */
            fail(pool, false, now);
        }
    }
}

/* ---- look ---- */

/* NAME, STATE, ID and TEXT of a line. */
struct seen {
    struct str name, state, id, words;
};

static struct str next_field(struct str *rest)
{
    size_t len = 0;
    while (len < rest->len && rest->ptr[len] != '\t') {
        len++;
    }
    struct str field = str_from_n(rest->ptr, len);
    size_t skip = len < rest->len ? len + 1 : len;
    *rest = str_from_n(rest->ptr + skip, rest->len - skip);
    return field;
}

/* The line about that job; false: there is none. Names end with the job's number. */
static bool find_line(const char *text, uint32_t number, struct seen *out)
{
    char end[16];
    (void)snprintf(end, sizeof end, "-%u", number);
    while (*text != '\0') {
        size_t len = strcspn(text, "\n");
        struct str rest = str_from_n(text, len);
        out->name = next_field(&rest);
        if (str_ends(out->name, str_from(end))) {
            out->state = next_field(&rest);
            out->id = next_field(&rest);
            out->words = rest;
            return true;
        }
        text += len + (text[len] == '\n');
    }
    return false;
}

static void
job_missed(struct pool *pool, struct pool_job *job, struct mono now, pool_changes *out)
{
    job->missed++;
    job->is_found_absent |= job->missed >= MISSED_MAX;
    if (job->connected) {
        return; /* the batch system lags behind its agent */
    }
    bool sure = job->state != JOB_ASKED;
    int64_t most_ms = !job->leaving ? POOL_LOST_MS : job->refused ? 0 : POOL_UNSURE_MS;
    bool gone =
        job->missed >= MISSED_MAX && (sure || mono_diff_ms(now, job->since) > most_ms);
    if (gone) {
        end_job(pool, job,
                sure ? "the site does not know it any more" : "never seen at the site",
                now, out);
    }
}

/* The agent needs time to reconnect once the outage is over. */
static void note_reach(struct pool_job *job, bool is_reachable, struct mono now)
{
    job->silent_since = is_reachable && !job->unreachable ? job->silent_since : now;
    job->reached_at = is_reachable ? now : job->reached_at;
    job->unreachable = !is_reachable;
}

static void job_found(struct pool *pool,
                      struct pool_job *job,
                      const struct seen *seen,
                      struct mono now,
                      pool_changes *out)
{
    AUTO_FREE char *id = mem_strndup(seen->id.ptr, seen->id.len);
    AUTO_FREE char *words = mem_strndup(seen->words.ptr, seen->words.len);
    job->missed = 0;
    if (str_eq(seen->state, STR_LIT("ended"))) {
        end_job(pool, job, words, now, out);
        return;
    }
    bool runs = job->started_during_call || str_eq(seen->state, STR_LIT("runs"));
    enum job_state state = runs ? JOB_RUNS : JOB_WAITS;
    bool new_id = id[0] != '\0' && (job->id == NULL || strcmp(job->id, id) != 0);
    if (state != job->state || new_id) {
        pool->look_ms = POOL_LOOK_MS_MIN;
        change(pool, job, state, new_id ? mem_take(&id) : NULL, NULL, out);
    }
    if (state == JOB_RUNS && job->state != JOB_RUNS) {
        retry_limit(pool, now);
    }
    if (state == JOB_WAITS && job->unobserved > 0) {
        job->unobserved--;
    }
    note_reach(job,
               state != JOB_RUNS || !str_starts(seen->words, STR_LIT("unreachable")),
               now);
    bool explained = (state == JOB_WAITS && words[0] != '\0') || job->unreachable;
    mem_free(job->words);
    job->words = explained ? mem_take(&words) : NULL;
    bool late =
        job->state == JOB_ASKED; /* cancelled before the batch system listed it */
    if (job->told && (late || mono_diff_ms(now, job->told_at) > POOL_TOLD_MS)) {
        job->told = false;
    }
}

/* A command waits for its cancelled jobs before it exits. */
static bool has_ending_job(const struct pool *pool, struct mono now)
{
    bool found = false;
    for (size_t i = 0; i < pool->jobs.len && !found; i++) {
        const struct pool_job *job = pool->jobs.ptr[i];
        found = job->told && mono_diff_ms(now, job->told_at) < POOL_ENDING_MS;
    }
    return found;
}

static void on_look_response(struct pool *pool,
                             const struct pool_answer *answer,
                             struct mono now,
                             pool_changes *out)
{
    pool->look_ms = MIN_OF(pool->look_ms * 2, POOL_LOOK_MS_MAX);
    bool was_failing = pool->poll_error != NULL;
    mem_free(pool->poll_error);
    pool->poll_error =
        answer->ok || answer->terminated ? NULL : mem_strdup(answer->text);
    for (size_t i = 0; (was_failing || pool->poll_error != NULL) && i < pool->jobs.len;
         i++) {
        pool->jobs.ptr[i]->silent_since = now;
    }
    for (size_t i = 0; answer->ok && i < pool->jobs.len; i++) {
        struct pool_job *job = pool->jobs.ptr[i];
        struct seen seen;
        if (find_line(answer->text, job->number, &seen)) {
            job_found(pool, job, &seen, now, out);
        } else {
            job_missed(pool, job, now, out);
        }
    }
    if (pool->look_ms == 0 || has_ending_job(pool, now)) {
        pool->look_ms = POOL_LOOK_MS_MIN;
    }
    pool->look_at = mono_add_ms(now, pool->look_ms);
}

/* ---- ask and back ---- */

const char *pool_submit_limit(const struct pool *pool)
{
    return pool->lacked_hosts ? NULL : pool->limit;
}

/* A refused job may exist anyway, if the controller was slow to respond. The next polls
 * will show it. */
static void on_ask_response(struct pool *pool,
                            struct pool_job *job,
                            const struct pool_answer *answer,
                            struct mono now,
                            pool_changes *out)
{
    if (answer->limited) {
        wait_at_limit(pool, answer->text, now);
        change(pool, job, JOB_ENDED, NULL,
               mem_printf("%s%s", cause_text(CAUSE_SUBMIT_LIMIT), answer->text), out);
        return;
    }
    mem_free(mem_take(&pool->limit));
    pool->look_ms = POOL_LOOK_MS_MIN;
    pool->look_at = mono_add_ms(now, POOL_LOOK_MS_MIN);
    if (answer->ok) {
        pool->undelivered -= job->delivers && pool->undelivered > 0 ? 1 : 0;
        size_t len = strcspn(answer->text, "\r\n");
        change(pool, job, job->started_during_call ? JOB_RUNS : JOB_WAITS,
               mem_strndup(answer->text, len), NULL, out);
        return;
    }
    if (job->started_during_call) {
        return;
    }
    if (has_unreachable_job(pool)) { /* an outage must not stop the pool */
        pool->not_before = mono_add_ms(now, POOL_LOOK_MS_MAX);
    } else {
        fail(pool, true, now);
    }
    mem_free(pool->last_words);
    pool->last_words = mem_strdup(answer->text);
    job->is_found_absent = true;
    change(pool, job, JOB_ASKED, NULL, mem_strdup(answer->text), out);
}

static void
on_back_response(struct pool *pool, const struct pool_answer *answer, struct mono now)
{
    for (size_t i = 0; i < pool->jobs.len; i++) {
        struct pool_job *job = pool->jobs.ptr[i];
        for (size_t k = 0; k < answer->jobs_len; k++) {
            if (answer->jobs[k] == job->number) {
                job->told = answer->ok;
                job->told_at = answer->ok ? now : mono_add_ms(now, POOL_BACKOFF_MS);
            }
        }
    }
    pool->look_ms = POOL_LOOK_MS_MIN;
    pool->look_at = now;
}

void pools_handle_response(struct pools *pools,
                           const struct pool_answer *answer,
                           struct mono now,
                           pool_changes *out)
{
    struct pool *pool = pools_find(pools, answer->pool);
    if (pool == NULL) {
        return;
    }
    pool->busy = false;
    if ((answer->features & POOL_IS_DESCRIBED) != 0) {
        pool->features = answer->features;
    }
    if (answer->call == POOL_LOOK) {
        on_look_response(pool, answer, now, out);
    } else if (answer->call == POOL_BACK) {
        on_back_response(pool, answer, now);
    } else if (answer->jobs_len > 0) {
        struct pool_job *job = pools_job(pools, answer->jobs[0], NULL);
        if (job != NULL) {
            on_ask_response(pool, job, answer, now, out);
        }
    }
    for (size_t i = 0; i < pool->jobs.len; i++) {
        pool->jobs.ptr[i]->started_during_call = false;
    }
}
