/* SPDX-License-Identifier: Apache-2.0 */
/* command_workers.c – sets up a command's workers from its options, and ends them on
 * signals. */
#include "cli/local_run.h"

#include <signal.h>

#include "base/json_reader.h"
#include "base/sys/fsx.h"
#include "cli/io/output.h"
#include "cli/pool/pool_options.h"
#include "client/plan/plan.h"
#include "coordinator/pool_program.h"

static void announce_drain(const struct local_workers *workers)
{
    struct agent_status agent = { .running =
                                      (size_t)json_int(workers->status, "live") };
    if (workers->agent != NULL) {
        agent_status(workers->agent, &agent);
    }
    if (agent.running > 0) {
        output_say("waiting for %zu running trial%s to finish; press Ctrl-C again "
                   "to stop %s",
                   agent.running, agent.running == 1 ? "" : "s",
                   agent.running == 1 ? "it" : "them");
    } else {
        output_say("exiting; press Ctrl-C again if that takes too long");
    }
}

static void announce_stop(bool is_storing, bool is_one_trial)
{
    output_say(is_storing ? "exiting; winnow resume stores the remaining files"
               : is_one_trial
                   ? "stopping the trial"
                   : "stopping the running trials; the sweep can be resumed");
}

static void on_signal(void *ctx, enum end_level level)
{
    struct command_workers *self = ctx;
    const struct local_run_config *config = self->config;
    struct local_workers *workers = &self->workers;
    bool has_pool = workers->config.attachment.has_pool;
    const struct launch *place = config->request.place;
    const char *pool = place != NULL ? place->first_pool : config->workers.pool;
    bool is_storing = workers->end == LOCAL_END_FINISH
                      && json_object_get(workers->status, "storing") != NULL;
    bool was_active = workers->end < LOCAL_END_FINISH;
    self->is_interrupted =
        self->is_interrupted || was_active || is_storing || level == END_LEVEL_NOW;
    progress_clear(self->progress);
    if (is_storing && level < END_LEVEL_STOP) {
        output_say(
            "waiting until the trials' files are stored; press Ctrl-C again to exit");
        return;
    }
    /* Only Ctrl-C comes from a person: the others mean that a terminal was lost, or
     * that a watchdog or a time limit ends this process. In a job, LSF sends INT. */
    if (has_pool && !pool_text_runs_steps(pool)
        && (self->signals.signum != SIGINT
            || config->workers.attachment.job_lines != NULL)) {
        const struct sweep_spec *spec = config->request.spec;
        bool has_script =
            workers->config.is_shared || (spec != NULL && spec->of_optuna);
        if (was_active) {
            output_say(
                "exiting; the pool's jobs keep running, and %s continues with them",
                has_script ? "the same command" : "winnow resume");
        }
        local_workers_end(workers, LOCAL_END_LEAVE);
    } else if (has_pool && !pool_text_shares_files(pool)
               && (is_storing || level == END_LEVEL_NOW)) {
        /* A cancelled job would go on sending, and a Pod would take the rest with it.
         */
        output_say(
            "exiting; the pool's jobs keep their files until you repeat the command");
        local_workers_end(workers, LOCAL_END_LEAVE);
    } else if (level == END_LEVEL_NOW) {
        local_workers_end(workers, has_pool ? LOCAL_END_STOP : LOCAL_END_LEAVE);
    } else if (level == END_LEVEL_STOP) {
        announce_stop(is_storing, config->once);
        local_workers_end(workers, LOCAL_END_STOP);
    } else if (was_active) {
        announce_drain(workers);
        local_workers_end(workers, LOCAL_END_DRAIN);
    }
}

static void before_output(void *ctx)
{
    const struct command_workers *self = ctx;
    progress_clear(self->progress);
}

static void on_closed(void *ctx)
{
    struct command_workers *self = ctx;
    if (self->signals.fn != NULL) {
        end_signals_close(&self->signals);
    }
}

static void warn_of_unused_options(const struct coordinator_options *options)
{
    const char *name = options->artifacts != NULL     ? "--artifacts"
                       : options->log_limit_bytes > 0 ? "--log-limit"
                       : options->log_age_ms > 0      ? "--log-age"
                                                      : NULL;
    if (name != NULL) {
        output_say(
            "%s has no effect, because the home's coordinator is running already "
            "and keeps its options",
            name);
    }
}

enum err_code command_workers_open(struct command_workers *self,
                                   const struct local_run_config *config,
                                   void (*on_status)(void *self),
                                   struct progress *progress,
                                   struct err *err)
{
    const struct sweep_spec *spec = config->request.spec;
    *self = (struct command_workers){ .config = config, .progress = progress };
    if (fsx_mkdirs(config->home, 0700, err) != ERR_OK
        || fsx_real_path(config->home, &self->home, err) != ERR_OK) {
        return err->code;
    }
    struct local_workers_config base = config->workers;
    base.attachment.home = self->home;
    base.attachment.secrets = spec != NULL ? spec->secrets : NULL;
    base.attachment.secrets_len = spec != NULL ? spec->secrets_len : 0;
    base.attachment.warn = output_say;
    base.on_status = on_status;
    base.is_shared = base.is_shared || config->workers.keeps_pool;
    base.is_unattended = base.attachment.is_detached || base.keeps_pool;
    base.expects_no_gpu_trials = spec != NULL && spec->run.resources.gpus == 0;
    base.before_output = before_output;
    base.on_closed = on_closed;
    base.ctx = self;
    /* A closed pipe at the other end of stdout must not end the sweep. */
    IGNORE_ERR(signal(SIGPIPE, SIG_IGN) == SIG_ERR, "cannot fail");
    if (local_workers_open(&self->workers, &base, err) != ERR_OK) {
        return err->code;
    }
    end_signals_init(&self->signals, &self->workers.loop, !config->once, on_signal,
                     self);
    if (!attachment_state(self->workers.attachment).has_started) {
        warn_of_unused_options(&config->workers.attachment.options);
    }
    return ERR_OK;
}

enum err_code command_workers_start_agent(struct command_workers *self,
                                          const char *sweep_id,
                                          bool adopts,
                                          struct err *err)
{
    const struct local_run_config *config = self->config;
    const struct sweep_spec *spec = config->request.spec;
    struct agent_status status;
    if (offer_check_secrets(config->workers.attachment.listen != NULL ? NULL : spec,
                            err)
            != ERR_OK
        || local_workers_start_agent(&self->workers, sweep_id,
                                     adopts && self->workers.is_primary, err)
               != ERR_OK) {
        return err->code;
    }
    agent_status(self->workers.agent, &status);
    if (spec != NULL && !config->once) {
        offer_warn_idle_nodes(spec, &status);
    }
    if (!config->quiet) {
        offer_say_shortage(&config->workers.offer, &status,
                           spec != NULL ? &spec->run.resources : NULL);
    }
    uint64_t capacity =
        spec != NULL ? offer_capacity(&status, &spec->run.resources) : 0;
    if (!config->quiet && capacity > 0 && config->request.matrix == NULL) {
        parallel_warn(spec, capacity, output_say);
    } else if (spec != NULL && capacity == 0
               && config->workers.attachment.is_detached) {
        output_say(
            "no trial can start, because this machine has less than run.resources "
            "requests; to use a cluster, pass --pool");
    }
    return ERR_OK;
}

bool command_workers_close(struct command_workers *self)
{
    bool is_last = local_workers_close(&self->workers);
    mem_free(mem_take(&self->home));
    return is_last && self->workers.end != LOCAL_END_LEAVE;
}

int command_workers_cancel_jobs(const char *home, const char *holder)
{
    const struct local_run_config config = { .home = home,
                                             .workers.attachment.http = "none",
                                             .quiet = true,
                                             .workers.attachment.has_pool = true,
                                             .workers.is_shared = true };
    struct command_workers self;
    struct progress progress;
    struct err err = {};
    progress_init(&progress, true);
    enum err_code code = command_workers_open(&self, &config, NULL, &progress, &err);
    if (code == ERR_OK) {
        local_workers_end(&self.workers, LOCAL_END_FINISH);
        code = local_workers_hold(&self.workers, holder, &err);
    }
    command_workers_close(&self);
    return code == ERR_OK || code == ERR_EXISTS
               ? err_exit_status(self.workers.failure.code)
               : output_fail(&err);
}
