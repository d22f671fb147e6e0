/* SPDX-License-Identifier: Apache-2.0 */
/* local_workers.c – renews a command's hold, and releases it gracefully.
 *
 * Each poll carries the command's full state, so a new coordinator needs no other
 * steps. Polls block, and run on a thread so that the agent's loop does not. */
#include "client/local_cluster/local_cluster.h"

#include <stdatomic.h>

#include "base/json_reader.h"
#include "base/sys/clock.h"
#include "base/sys/log.h"
#include "client/launch/launch.h"
#include "coordinator/peers/peers.h"
#include "store/staged.h"

/* Batch systems give a job half a minute between TERM and KILL. */
#define CANCEL_MS_MAX 60000
/* While other commands run, the files that arrive may be theirs. */
#define RECEIVE_MS_MAX 10000
/* Between two lines about files that the command waits for. */
#define STORING_LINE_MS 5000
#define STORING         "storing the trials' files: "
/* Between polls that the coordinator answers at once. */
#define POLL_PAUSE_MS 100

static bool has_workers(const struct local_workers *self)
{
    return self->dir.path != NULL || self->config.attachment.has_pool;
}

/* ---- one poll ---- */

/* Without a pool, these are the jobs that an interrupted command has left. */
static bool cancels_jobs(const struct local_workers *self)
{
    return !self->config.keeps_pool && !self->config.uses_shared_pools
           && has_workers(self)
           && (!self->config.attachment.has_pool || self->cancelling_since.ns != 0);
}

static void prepare_poll(struct local_workers *self)
{
    json_t *args = json_object_with("do", "poll");
    json_t *adopted = json_object_get(self->status, "adopted");
    json_put_i64(args, "command", (int64_t)attachment_state(self->attachment).command);
    json_put_str(args, "holder", self->holder);
    json_put(args, "sweeps",
             has_workers(self) ? held_sweeps_list(self->held) : json_array());
    json_put(args, "adopted", adopted != NULL ? json_deep_copy(adopted) : json_array());
    if (self->cells != NULL) {
        json_put(args, "cells", json_deep_copy(self->cells));
    }
    json_put_optional(args, "pool", self->pool);
    if (self->pool != NULL && self->config.undelivered > 0) {
        json_put_i64(args, "undelivered", self->config.undelivered);
    }
    json_put_bool(args, "shared", self->config.is_shared);
    json_put_bool(args, "unattended", self->config.is_unattended);
    json_put_bool(args, "primary", self->is_primary);
    json_put_bool(args, "draining", self->end != LOCAL_END_NONE);
    json_put_bool(args, "cancel", cancels_jobs(self));
    json_put(args, "report", local_tasks_report(self));
    json_cleanup(&self->poll.args);
    json_cleanup(&self->poll.response);
    self->poll.args = args;
    self->poll.response = NULL;
    self->poll.err.code = ERR_OK;
}

static void send_poll(struct thread_pool_job *job)
{
    struct local_workers *self = container_of(job, struct local_workers, poll.job);
    struct err err = {};
    enum err_code code = attachment_connect(self->attachment, &err);
    struct attachment_state state = attachment_state(self->attachment);
    bool waits =
        state.connections == self->connections && json_flag(self->poll.args, "wait");
    json_put_bool(self->poll.args, "wait", waits);
    if (state.connections != self->connections) {
        json_put(self->poll.args, "report", json_object());
    }
    if (code == ERR_OK) {
        code = attachment_send(self->attachment, "hold", self->poll.args, STR_LIT(""),
                               &self->poll.response, &err);
    }
    if (code != ERR_OK) {
        self->poll.err = err;
    }
}

static bool must_repeat_poll(const struct local_workers *self)
{
    return self->poll.err.code == ERR_CLOSED || self->poll.err.code == ERR_AGAIN;
}

/* The coordinator whose agents ran the sweeps is gone. */
static enum err_code bring_agent(struct local_workers *self, struct err *err)
{
    local_workers_say(self, "the coordinator of this home has exited; taking over");
    if (local_workers_start_agent(self, NULL, false, err) == ERR_OK) {
        held_sweeps_name(self->held, self->holder);
    }
    return err->code;
}

static enum err_code take_response(struct local_workers *self, struct err *err)
{
    if (self->poll.err.code != ERR_OK) {
        *err = self->poll.err;
        return err->code;
    }
    json_decref(self->status);
    self->status = mem_take(&self->poll.response);
    self->pool = NULL;
    const json_t *warnings = json_object_get(self->status, "warnings");
    struct attachment_state state = attachment_state(self->attachment);
    bool is_disk_full = json_flag(self->status, "disk_full");
    if ((json_array_size(warnings) > 0 || is_disk_full != state.is_disk_full)
        && self->config.before_output != NULL) {
        self->config.before_output(self->config.ctx);
    }
    attachment_print_warnings(self->status, self->config.attachment.warn);
    attachment_report_disk(self->attachment, is_disk_full);
    local_tasks_take(self, state.connections != self->connections);
    if (state.connections == self->connections) {
        /* Unlike ZeroMQ, a local socket does not reconnect by itself. */
        return self->is_agent_lost && state.address->socket_name != NULL
                   ? local_agent_connect(self, err)
                   : ERR_OK;
    }
    bool needs_agent = self->connections > 0 && !has_workers(self) && state.is_on_demand
                       && self->end == LOCAL_END_NONE;
    self->connections = state.connections;
    return needs_agent && bring_agent(self, err) != ERR_OK
               ? err->code
               : local_agent_connect(self, err);
}

/* ---- the end ---- */

static void on_poller_closed(void *ctx)
{
    struct local_workers *self = ctx;
    local_tasks_close(self);
    if (self->config.on_closed != NULL) {
        self->config.on_closed(self->config.ctx);
    }
}

static int64_t ms_since(struct mono *since)
{
    *since = since->ns != 0 ? *since : clock_mono();
    return mono_diff_ms(clock_mono(), *since);
}

static void report_storing(struct local_workers *self)
{
    const json_t *storing = json_object_get(self->status, "storing");
    struct agent_status agent = { .files = 0 };
    if (self->agent != NULL && json_flag(self->status, "receiving")) {
        agent_status(self->agent, &agent);
    }
    if (self->end < LOCAL_END_FINISH
        || (agent.files == 0 && (storing == NULL || self->end != LOCAL_END_FINISH))
        || ms_since(&self->storing_line_at) < STORING_LINE_MS) {
        return;
    }
    const char *step = json_int(storing, "receive") > 0 ? "receive" : "hash";
    char left[NUM_TEXT_SIZE];
    num_format_size_about((uint64_t)json_int(storing, step), left);
    AUTO_FREE char *line =
        json_int(storing, step) > 0 ? mem_printf(STORING "%s left to %s", left, step)
        : agent.files > 0           ? mem_printf(STORING "%zu left", agent.files)
                                    : mem_strdup(STORING "syncing the disk");
    self->storing_line_at = clock_mono();
    local_workers_say(self, line);
}

static bool is_receiving(struct local_workers *self)
{
    return json_flag(self->status, "receiving")
           && (json_int(self->status, "commands") == 1
               || ms_since(&self->ending_since) < RECEIVE_MS_MAX);
}

static bool awaits_files(struct local_workers *self)
{
    if (self->end == LOCAL_END_FINISH
        && json_object_get(self->status, "storing") != NULL) {
        return true;
    }
    return self->end == LOCAL_END_FINISH && self->config.attachment.has_pool
           && self->cancelling_since.ns == 0
           && (json_flag(self->status, "awaits_agent") || is_receiving(self));
}

/* Whether to keep waiting for the pool's jobs, which nothing would cancel later. */
static bool awaits_jobs(struct local_workers *self, bool has_cancelled)
{
    int64_t jobs = json_int(self->status, "jobs");
    int64_t waited_ms = ms_since(&self->cancelling_since);
    if (self->status == NULL || !cancels_jobs(self)) {
        return false;
    }
    if (jobs > 0 && jobs == json_int(self->status, "unreachable_jobs")) {
        local_workers_say(
            self, "some hosts are unreachable, so their jobs were not cancelled; "
                  "repeat this command later to do that, and to fetch any "
                  "files that they hold");
        return false;
    }
    /* An agent sends its trials' checkpoints before it exits. */
    if (jobs > 0 && waited_ms > CANCEL_MS_MAX && !is_receiving(self)) {
        AUTO_FREE char *text = mem_printf("%lld jobs are still in the batch system; "
                                          "their agents will exit automatically",
                                          (long long)jobs);
        local_workers_say(self, text);
        return false;
    }
    return jobs > 0 || (self->config.attachment.has_pool && !has_cancelled);
}

static void continue_ending(struct local_workers *self, bool has_cancelled)
{
    enum local_end end = self->end;
    if (self->is_closed || self->agent != NULL || end < LOCAL_END_FINISH
        || (end != LOCAL_END_LEAVE
            && (awaits_files(self) || awaits_jobs(self, has_cancelled)))) {
        return;
    }
    self->is_closed = true;
    uv_close((uv_handle_t *)&self->poll.pause, NULL);
    attachment_cancel(self->attachment);
    thread_pool_close(self->poller, on_poller_closed, self);
}

static void on_wake(uv_async_t *wake)
{
    local_agent_end(wake->data);
    continue_ending(wake->data, false);
}

void local_workers_end(struct local_workers *self, enum local_end how)
{
    enum local_end before = self->end;
    while (before < how && !atomic_compare_exchange_weak(&self->end, &before, how)) {
    }
    uv_async_send(&self->wake);
}

void local_workers_fail(struct local_workers *self,
                        const struct err *err,
                        enum local_end how)
{
    if (self->failure.code == ERR_OK) {
        self->failure = *err;
        local_workers_say(self, err->msg);
    }
    local_workers_end(self, how);
}

/* ---- the loop ---- */

static void check_status(struct local_workers *self)
{
    const char *stuck = json_str(self->status, "stuck");
    struct err err = {};
    /* Fail rather than wait for a job that will never start. */
    if (stuck != NULL && self->config.attachment.has_pool
        && self->end < LOCAL_END_FINISH) {
        (void)err_set(&err, ERR_STATE, "the pool cannot start any job: %s", stuck);
        local_workers_fail(self, &err, LOCAL_END_STOP);
    }
    if (self->config.on_status != NULL) {
        self->config.on_status(self->config.ctx);
    }
    if (json_flag(self->poll.args, "draining") && json_int(self->status, "live") == 0
        && !json_flag(self->status, "unsaved")) {
        local_workers_end(self, LOCAL_END_FINISH);
    }
    report_storing(self);
    continue_ending(self, json_flag(self->poll.args, "cancel"));
}

static void submit_poll(struct local_workers *self, bool waits)
{
    bool had_cancelled = json_flag(self->poll.args, "cancel");
    prepare_poll(self);
    json_put_bool(self->poll.args, "wait",
                  waits && had_cancelled == cancels_jobs(self));
    thread_pool_submit(self->poller, 0, &self->poll.job);
}

static void on_pause_end(uv_timer_t *timer)
{
    struct local_workers *self = timer->data;
    submit_poll(self, self->tasks.calls == 0);
}

void local_workers_poll_now(struct local_workers *self)
{
    if (uv_is_active((uv_handle_t *)&self->poll.pause)) {
        uv_timer_stop(&self->poll.pause);
        on_pause_end(&self->poll.pause);
    }
}

/* While a pool program runs, polls wait here and not in the coordinator, so that its
 * answer can be sent at once. An answer is often followed by the next call. */
static void schedule_poll(struct local_workers *self)
{
    const json_t *report = json_object_get(self->poll.args, "report");
    if (self->tasks.calls > 0 && json_array_size(self->tasks.answers) == 0
        && json_array_size(json_object_get(report, "answers")) == 0) {
        uv_timer_start(&self->poll.pause, on_pause_end, POLL_PAUSE_MS, 0);
    } else {
        submit_poll(self, self->tasks.calls == 0);
    }
}

static void on_polled(struct thread_pool_job *job)
{
    struct local_workers *self = container_of(job, struct local_workers, poll.job);
    struct err err = {};
    if (!self->is_closed && !must_repeat_poll(self)) {
        if (take_response(self, &err) != ERR_OK) {
            local_workers_fail(self, &err, LOCAL_END_LEAVE);
            return;
        }
        check_status(self);
    }
    if (!self->is_closed) {
        schedule_poll(self);
    }
}

enum err_code local_workers_open(struct local_workers *self,
                                 const struct local_workers_config *config,
                                 struct err *err)
{
    *self = (struct local_workers){ .config = *config,
                                    .pool = config->pool,
                                    .poll.job = { send_poll, on_polled } };
    int rc = uv_loop_init(&self->loop)
             | uv_async_init(&self->loop, &self->wake, on_wake)
             | uv_timer_init(&self->loop, &self->poll.pause);
    ASSERT(rc == 0);
    self->wake.data = self->poll.pause.data = self;
    local_tasks_open(self);
    log_set_level(LOG_LEVEL_WARN); /* of the agent */
    self->poller = thread_pool_create(&self->loop);
    self->held = held_sweeps_create(config->attachment.home);
    self->found_staged_files = staged_exist(config->attachment.home);
    self->attachment = attachment_create(&config->attachment);
    enum err_code code = attachment_connect(self->attachment, err);
    struct attachment_state state = attachment_state(self->attachment);
    /* The primary holder gets the pools that name none, and removes them in the end. */
    self->is_primary = held_sweeps_is_alone(self->held) && state.has_started
                       && (!state.has_shared_pools || config->uses_shared_pools);
    if (code == ERR_OK) {
        agent_dirs_remove_stale_copies(config->attachment.home, self->is_primary);
    }
    return code;
}

enum err_code
local_workers_hold(struct local_workers *self, const char *holder, struct err *err)
{
    self->holder = mem_strdup(holder);
    if (has_workers(self)) {
        held_sweeps_name(self->held, holder);
    }
    do {
        prepare_poll(self);
        send_poll(&self->poll.job);
    } while (must_repeat_poll(self));
    return take_response(self, err);
}

void local_workers_adopt(struct local_workers *self, const char *sweep_id)
{
    json_push(json_object_get(self->status, "adopted"), json_string(sweep_id));
}

void local_workers_run(struct local_workers *self)
{
    if (self->status != NULL) {
        submit_poll(self, false);
    }
    while (!self->is_closed) {
        uv_run(&self->loop, UV_RUN_ONCE);
    }
    uv_unref((uv_handle_t *)&self->wake); /* other threads may still send it */
    uv_run(&self->loop, UV_RUN_DEFAULT);
}

static void thread_main(void *arg)
{
    local_workers_run(arg);
}

void local_workers_run_thread(struct local_workers *self)
{
    int rc = uv_thread_create(&self->thread, thread_main, self);
    ASSERT(rc == 0);
    self->has_thread = true;
}

bool local_workers_close(struct local_workers *self)
{
    if (self->attachment == NULL) {
        return false;
    }
    local_workers_end(self, LOCAL_END_FINISH);
    if (self->has_thread) {
        uv_thread_join(&self->thread);
    } else if (!self->is_closed) {
        local_workers_run(self);
    }
    uv_close((uv_handle_t *)&self->wake, NULL);
    uv_run(&self->loop, UV_RUN_DEFAULT);
    int rc = uv_loop_close(&self->loop);
    ASSERT(rc == 0);
    held_sweeps_destroy(self->held);
    json_decref(self->status);
    json_decref(self->poll.args);
    json_decref(self->poll.response);
    mem_free(self->dir.path);
    mem_free(self->holder);
    json_decref(self->cells);
    return attachment_close(mem_take(&self->attachment));
}
