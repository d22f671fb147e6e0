/* SPDX-License-Identifier: Apache-2.0 */
/* takeover.c – watches a coordinator and replaces it.
 *
 *   watching ──no response, and the home is free──► holding
 *       ▲                                              │
 *       └───────────── HOME/takeover.reclaim ──────────┘
 *
 * Two claims (base/sys/claim.h) order the processes, also across machines. The holder
 * has HOME/takeover from before it pauses the user's sweeps until it has resumed them.
 * A starting coordinator has HOME/takeover.reclaim until it has locked the home. The
 * paused sweeps are recognized by their cause, so that anyone can resume them after
 * the holder was killed. */
#include "client/local_cluster/local_cluster.h"

#include <uv.h>

#include "base/json_reader.h"
#include "base/minmax.h"
#include "base/sys/claim.h"
#include "base/sys/clock.h"
#include "base/sys/fsx.h"

#define HOLDER_FILE  "takeover"
#define RECLAIM_FILE "takeover.reclaim"
#define CAUSE_PAUSED "its coordinator exited; a model command is using the home"

#define POLL_MS 250
/* Failed pings in a row that count as an outage. */
#define MISSES_MIN 2u
/* After a failed start, because each attempt pauses and resumes sweeps. */
#define RETRY_MS 10000
/* Between warnings about one outage. */
#define REMIND_MS 30000
/* Covers the time that the holder's trials have to exit. */
#define RECLAIM_MS      30000
#define RECLAIM_POLL_MS 20
/* Without a coordinator, the attached commands lock the home briefly to write to it. */
#define LOCKED_MS 5000

struct takeover {
    struct takeover_config config;
    char *holder_path;
    char *reclaim_path;
    uv_thread_t thread;
    uv_mutex_t mutex; /* guards `stopping` */
    uv_cond_t wake;
    bool stopping;
    /* The rest belongs to the thread. */
    struct cluster_thread *cluster; /* NULL: watching */
    uint32_t misses;
    bool warned; /* of this outage */
    struct mono warned_at;
    struct err failure; /* of the last start, unless the home was locked */
    struct mono failed_at;
};

/* ---- the sweeps of the home ---- */

/* NULL if the home cannot be read. */
static json_t *list_sweeps(const char *home)
{
    const struct where where = { .home = home };
    json_t *sweeps = NULL;
    bool found = where_call(&where, "ls", NULL, &sweeps, NULL) == ERR_OK;
    return found ? sweeps : NULL;
}

static bool has_state(const json_t *sweep, const char *state)
{
    return strcmp(json_text(sweep, "state"), state) == 0;
}

/* Only in the store, which is locked if a coordinator runs after all. */
static enum err_code
pause_sweeps(const char *home, const json_t *sweeps, struct err *err)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < json_array_size(sweeps) && code == ERR_OK; i++) {
        const json_t *sweep = json_array_get(sweeps, i);
        const struct ev_steer pause = { .verb = STEER_PAUSE,
                                        .sweep = json_text(sweep, "id"),
                                        .cause = CAUSE_PAUSED };
        if (has_state(sweep, "running") && !json_flag(sweep, "internal")) {
            code = coordinator_offline_steer(home, &pause, NULL, err);
        }
    }
    return code;
}

static void resume_sweeps(const char *home)
{
    const struct where where = { .home = home };
    AUTO_JSON json_t *sweeps = list_sweeps(home);
    for (size_t i = 0; i < json_array_size(sweeps); i++) {
        const json_t *sweep = json_array_get(sweeps, i);
        AUTO_JSON json_t *response = NULL;
        const struct ev_steer resume = { .verb = STEER_RESUME,
                                         .sweep = json_text(sweep, "id"),
                                         .cause = "the home was given back" };
        if (has_state(sweep, "paused")
            && strcmp(json_text(sweep, "cause"), CAUSE_PAUSED) == 0) {
            IGNORE_ERR(where_steer(&where, &resume, NULL, &response, NULL),
                       "it shows why it is paused, and winnow resume continues it");
        }
    }
}

/* A sweep that was sized for a cluster gets no more workers than there are CPUs. */
static uint32_t count_workers(const json_t *sweeps)
{
    uint64_t workers = 0;
    for (size_t i = 0; i < json_array_size(sweeps); i++) {
        const json_t *sweep = json_array_get(sweeps, i);
        const json_t *trials = json_object_get(sweep, "trials");
        int64_t open = json_int(trials, "queued") + json_int(trials, "running");
        if (has_state(sweep, "running") && json_flag(sweep, "internal")) {
            workers += min_u64((uint64_t)open, uv_available_parallelism());
        }
    }
    return (uint32_t)workers;
}

/* ---- holding the home ---- */

static bool is_reclaimed(const struct takeover *self)
{
    if (!fsx_exists(self->reclaim_path)) {
        return false;
    }
    /* This also removes the claim of a process that has died. */
    enum err_code code = claim_take(self->reclaim_path, NULL);
    claim_release(self->reclaim_path);
    return code == ERR_LOCKED;
}

static void release_home(struct takeover *self)
{
    cluster_thread_stop(mem_take(&self->cluster));
    resume_sweeps(self->config.cluster.home);
    claim_release(self->holder_path);
}

static enum err_code start_cluster(struct takeover *self, struct err *err)
{
    warn_fn *warn = self->config.where->warn;
    struct local_cluster_config config = self->config.cluster;
    AUTO_JSON json_t *sweeps = list_sweeps(config.home);
    if (sweeps == NULL) {
        return err_set(err, ERR_NOTFOUND, "cannot read the home '%s'", config.home);
    }
    if (config.offer.slots == 0) {
        config.offer.slots = count_workers(sweeps) + self->config.spare_slots;
    }
    enum err_code code = pause_sweeps(config.home, sweeps, err);
    if (code != ERR_OK) {
        return code;
    }
    code = cluster_thread_start(&config, warn, &self->cluster, err);
    if (code != ERR_OK && code != ERR_LOCKED && config.http != NULL) {
        struct err cause = *err;
        config.http = "none";
        code = cluster_thread_start(&config, warn, &self->cluster, err);
        if (code == ERR_OK) {
            warn("%s; continuing without the web page", cause.msg);
        }
    }
    return code;
}

/* ERR_LOCKED: another process holds the home, or is about to. */
static enum err_code take_home(struct takeover *self, struct err *err)
{
    if (is_reclaimed(self)) {
        return err_set(err, ERR_LOCKED, "a coordinator is starting in the home");
    }
    if (self->failure.code != ERR_OK
        && mono_diff_ms(clock_mono(), self->failed_at) < RETRY_MS) {
        *err = self->failure;
        return err->code;
    }
    enum err_code code = claim_take(self->holder_path, err);
    if (code == ERR_OK && start_cluster(self, err) != ERR_OK) {
        release_home(self);
        if (err->code != ERR_LOCKED) {
            self->failure = *err;
            self->failed_at = clock_mono();
        }
        return err->code;
    }
    return code;
}

/* ---- watching ---- */

static void report_outage(struct takeover *self, const struct err *err)
{
    const struct where *where = self->config.where;
    struct mono now = clock_mono();
    bool is_first = self->misses == MISSES_MIN;
    /* A locked home normally means that another command is taking over. */
    bool is_due = is_first ? err->code != ERR_LOCKED
                           : mono_diff_ms(now, self->warned_at) >= REMIND_MS;
    if (is_first || is_due) {
        self->warned_at = now;
    }
    if (is_due) {
        self->warned = true;
        where->warn("lost the coordinator%s: %s; trying again",
                    where->connect != NULL ? "" : " and cannot take over", err->msg);
    }
}

static void watch_coordinator(struct takeover *self)
{
    const struct where *where = self->config.where;
    struct err err = { 0 };
    if (where_request(where, "ping", NULL, NULL, &err) == ERR_OK) {
        if (self->warned) {
            where->warn("the coordinator is back");
        }
    } else if (++self->misses < MISSES_MIN) {
        return;
    } else if (where->connect != NULL || take_home(self, &err) != ERR_OK) {
        report_outage(self, &err);
        return;
    } else {
        where->warn("the coordinator of this home has exited; taking over");
        self->config.started(where);
    }
    self->misses = 0;
    self->warned = false;
}

/* Waits for the next poll; false: the thread is to stop. */
static bool wait_for_poll(struct takeover *self)
{
    uv_mutex_lock(&self->mutex);
    if (!self->stopping) {
        IGNORE_ERR(
            uv_cond_timedwait(&self->wake, &self->mutex, (uint64_t)POLL_MS * NS_PER_MS),
            "an early poll does no harm");
    }
    bool stopping = self->stopping;
    uv_mutex_unlock(&self->mutex);
    return !stopping;
}

static void thread_main(void *arg)
{
    struct takeover *self = arg;
    struct mono refreshed = clock_mono();
    while (wait_for_poll(self)) {
        if (self->cluster == NULL) {
            watch_coordinator(self);
        } else if (is_reclaimed(self)) {
            self->config.where->warn(
                "handing the home over to a new coordinator; "
                "the workers restart once it has an agent with a free slot");
            release_home(self);
        } else if (mono_diff_ms(clock_mono(), refreshed) >= CLAIM_REFRESH_MS) {
            claim_refresh(self->holder_path);
            refreshed = clock_mono();
        }
    }
    if (self->cluster != NULL) {
        release_home(self);
    }
}

struct takeover *takeover_start(const struct takeover_config *config)
{
    struct takeover *self = mem_alloc(sizeof *self);
    self->config = *config;
    self->holder_path = fsx_path_join(config->where->home, HOLDER_FILE);
    self->reclaim_path = fsx_path_join(config->where->home, RECLAIM_FILE);
    int rc = uv_mutex_init(&self->mutex);
    rc |= uv_cond_init(&self->wake);
    rc |= uv_thread_create(&self->thread, thread_main, self);
    ASSERT(rc == 0);
    return self;
}

void takeover_stop(struct takeover *self)
{
    if (self == NULL) {
        return;
    }
    uv_mutex_lock(&self->mutex);
    self->stopping = true;
    uv_cond_signal(&self->wake);
    uv_mutex_unlock(&self->mutex);
    uv_thread_join(&self->thread);
    uv_cond_destroy(&self->wake);
    uv_mutex_destroy(&self->mutex);
    mem_free(self->holder_path);
    mem_free(self->reclaim_path);
    mem_free(self);
}

/* ---- reclaiming ---- */

static bool wait_for_claim(const char *path, struct mono deadline)
{
    enum err_code code = claim_take(path, NULL);
    while (code == ERR_LOCKED && mono_before(clock_mono(), deadline)) {
        clock_sleep_ms(RECLAIM_POLL_MS);
        code = claim_take(path, NULL);
    }
    return code == ERR_OK;
}

bool takeover_is_active(const char *home)
{
    AUTO_FREE char *holder = fsx_path_join(home, HOLDER_FILE);
    return fsx_exists(holder);
}

/* A model command that started first does not give way: the home was always its own. */
static enum err_code create_coordinator(const struct coordinator_config *config,
                                        struct coordinator **out,
                                        struct err *err)
{
    enum err_code code = coordinator_create(config, out, err);
    if (code != ERR_LOCKED || !cluster_thread_holds(config->home)) {
        return code;
    }
    struct err cause = *err;
    return err_set(err, ERR_STATE,
                   "%s, a winnow serve, score or models check that started first: stop "
                   "it and start it again after this command, or use another --home",
                   cause.msg);
}

enum err_code takeover_reclaim(const struct coordinator_config *config,
                               struct coordinator **out,
                               struct err *err)
{
    AUTO_FREE char *holder = fsx_path_join(config->home, HOLDER_FILE);
    AUTO_FREE char *reclaim = fsx_path_join(config->home, RECLAIM_FILE);
    struct mono deadline = mono_add_ms(clock_mono(), RECLAIM_MS);
    if (!fsx_exists(holder)) {
        return create_coordinator(config, out, err);
    }
    if (wait_for_claim(reclaim, deadline) && wait_for_claim(holder, deadline)) {
        resume_sweeps(config->home);
    }
    deadline = mono_add_ms(clock_mono(), LOCKED_MS);
    enum err_code code = coordinator_create(config, out, err);
    while (code == ERR_LOCKED && mono_before(clock_mono(), deadline)) {
        clock_sleep_ms(RECLAIM_POLL_MS);
        code = coordinator_create(config, out, err);
    }
    claim_release(holder);
    claim_release(reclaim);
    return code;
}
