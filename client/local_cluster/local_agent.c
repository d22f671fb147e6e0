/* SPDX-License-Identifier: Apache-2.0 */
/* local_agent.c – creates, connects and closes the agent in a command's process. */
#include "client/local_cluster/local_cluster.h"

#include "agent/batch/batch.h"
#include "client/connection/client.h"
#include "pruners/registry.h"
#include "samplers/registry.h"
#include "store/home_files.h"
#include "store/reserve.h"

/* For its goodbye to be sent. */
#define LINGER_MS 500

void local_workers_say(const struct local_workers *self, const char *text)
{
    if (self->config.before_output != NULL) {
        self->config.before_output(self->config.ctx);
    }
    self->config.attachment.warn("%s", text);
}

static void on_agent_closed(void *ctx)
{
    struct local_workers *self = ctx;
    self->agent = NULL;
    local_workers_end(self, LOCAL_END_FINISH);
}

/* Returns whether something remains for the next command to deliver. */
static bool report_undelivered(const struct local_workers *self)
{
    struct agent_undelivered left = agent_undelivered(self->agent);
    if (left.lost_results > 0) {
        AUTO_FREE char *line =
            mem_printf("the results of %zu trial%s are lost, because " FULL_CAUSE
                       "; they will run again",
                       left.lost_results, left.lost_results == 1 ? "" : "s");
        local_workers_say(self, line);
    }
    if (left.lost_logs > 0) {
        AUTO_FREE char *line =
            mem_printf("the end of %zu log%s was not delivered in time, and is lost",
                       left.lost_logs, left.lost_logs == 1 ? "" : "s");
        local_workers_say(self, line);
    }
    if (left.results + left.files > 0) {
        AUTO_FREE char *line = mem_printf(
            "some %s are not stored yet, and wait in '%s'; to store them, run the same "
            "command again (if the disk is full, free some space first)",
            left.results == 0 ? "files"
            : left.files == 0 ? "results"
                              : "results and files",
            left.results > 0 ? self->dir.path : self->config.attachment.home);
        local_workers_say(self, line);
    }
    return left.results + left.files > 0;
}

static void close_agent(struct local_workers *self)
{
    if (self->is_agent_closing) {
        return;
    }
    self->is_agent_closing = true;
    bool has_home = anchor_check_path(self->dir.path, NULL) == ERR_OK;
    if (has_home && self->is_agent_started && !report_undelivered(self)
        && self->dir.has_sweep_ended) {
        agent_dir_keep_for(&self->dir, NULL);
    }
    agent_close(self->agent, on_agent_closed, self);
}

/* A coordinator that is gone is replaced, and needs no message. */
static void on_notice(void *ctx, enum agent_notice notice, const char *text)
{
    struct local_workers *self = ctx;
    if (notice == AGENT_NOTICE_REFUSED) {
        AUTO_FREE char *line = mem_printf("agent: %s", text);
        local_workers_say(self, line);
        self->is_agent_refused = true;
    } else if (notice == AGENT_NOTICE_TRIALS) {
        local_workers_say(self, text);
    } else if (notice == AGENT_NOTICE_EXITED) {
        close_agent(self);
    } else if (notice == AGENT_NOTICE_FAILED) {
        struct err err;
        (void)err_set(&err, ERR_STATE, "%s", text);
        local_workers_fail(self, &err, LOCAL_END_LEAVE);
    } else {
        self->is_agent_lost = notice != AGENT_NOTICE_READY;
    }
    if (notice == AGENT_NOTICE_READY || notice == AGENT_NOTICE_REFUSED) {
        uv_async_send(&self->wake); /* see awaits_session */
    }
}

enum err_code local_workers_start_agent(struct local_workers *self,
                                        const char *sweep_id,
                                        bool adopts,
                                        struct err *err)
{
    const struct local_workers_config *config = &self->config;
    const char *home = config->attachment.home;
    if (agent_dir_choose(home, sweep_id, adopts, &self->dir, err) != ERR_OK) {
        return owner_explain(home, HOME_NAMES, err->code, err);
    }
    const struct agent_config agent = {
        .loop = &self->loop,
        .samplers = &sampler_registry_all,
        .pruners = &pruner_registry_all,
        .work_dir = self->dir.path,
        .lock_fd = self->dir.lock_fd,
        .in_place = true,
        .packaged_sweep = config->packaged_sweep,
        .is_preempted = job_preemption_check(),
        .program = "winnow " WINNOW_VERSION,
        .slots = config->offer.slots,
        .resources = config->offer.resources,
        .no_bind = config->offer.no_bind,
        .cache_dir = config->cache_dir,
        .cache_bytes_max = config->cache_bytes_max,
        .usage_ms = config->offer.usage_ms,
        .expects_no_gpu_trials = config->expects_no_gpu_trials,
        .notice = on_notice,
        .notice_ctx = self,
        .observer = config->observer,
    };
    return owner_explain(home, HOME_NAMES, agent_create(&agent, &self->agent, err),
                         err);
}

enum err_code local_agent_connect(struct local_workers *self, struct err *err)
{
    if (self->agent == NULL || self->is_agent_closing) {
        return ERR_OK;
    }
    struct transport *transport = NULL;
    const struct transport_zmq_config config = { .cb = *agent_transport_callbacks(),
                                                 .ctx = self->agent,
                                                 .linger_ms = LINGER_MS };
    if (client_transport(&self->loop, attachment_state(self->attachment).address,
                         config, &transport, err)
        != ERR_OK) {
        return err->code;
    }
    if (self->is_agent_started) {
        agent_reconnect(self->agent, transport);
    } else {
        self->is_agent_started = true;
        agent_restrict(self->agent, self->holder);
        agent_start(self->agent, transport);
    }
    self->is_agent_lost = false;
    return ERR_OK;
}

/* An agent without a session would exit at once, and deliver nothing. */
static bool awaits_session(const struct local_workers *self)
{
    struct agent_status status;
    agent_status(self->agent, &status);
    return self->end == LOCAL_END_FINISH && self->is_agent_started
           && !self->is_agent_refused && !status.ready
           && status.held + status.files > 0;
}

void local_agent_end(struct local_workers *self)
{
    enum local_end end = self->end;
    if (self->agent == NULL || self->is_agent_closing || end == self->agent_end
        || awaits_session(self)) {
        return;
    }
    self->agent_end = end;
    if (end == LOCAL_END_LEAVE || !self->is_agent_started) {
        close_agent(self);
    } else {
        agent_shutdown(self->agent, end == LOCAL_END_DRAIN ? AGENT_SHUTDOWN_LINGER
                                                           : AGENT_SHUTDOWN_NOW);
    }
}
