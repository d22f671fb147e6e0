/* SPDX-License-Identifier: Apache-2.0 */
/* host.c – the thread of a LOCAL_RUN_HOST. */
#include "cli/workflow/workflow.h"

#include <uv.h>

#include "base/base.h"
#include "base/sys/clock.h"

#define START_POLL_MS 2

struct host {
    uv_thread_t thread;
    struct local_run_config config;
    struct local_run_host shared;
    int status;
    atomic_bool has_exited;
};

static void thread_main(void *arg)
{
    struct host *self = arg;
    self->status = local_run(&self->config);
    self->has_exited = true;
}

enum err_code
host_start(const struct local_run_config *config, struct host **out, struct err *err)
{
    struct host *self = mem_alloc(sizeof *self);
    self->config = *config;
    self->config.mode = LOCAL_RUN_HOST;
    self->config.host = &self->shared;
    int rc = uv_thread_create(&self->thread, thread_main, self);
    ASSERT(rc == 0);
    while (!self->shared.is_ready && !self->has_exited) {
        clock_sleep_ms(START_POLL_MS);
    }
    if (self->shared.is_ready) {
        *out = self;
        return ERR_OK;
    }
    enum err_code code =
        self->shared.is_locked
            ? err_set(err, ERR_LOCKED,
                      "a process that does not respond holds the home '%s'",
                      config->home)
            : err_set(
                err, self->status == err_exit_status(ERR_USAGE) ? ERR_USAGE : ERR_STATE,
                "cannot start a coordinator in the home '%s'", config->home);
    host_stop(self);
    return code;
}

bool host_is_draining(const struct host *self)
{
    return self->shared.is_draining;
}

bool host_has_exited(const struct host *self)
{
    return self->has_exited;
}

void host_stop(struct host *self)
{
    if (self != NULL) {
        self->shared.is_released = true;
        uv_thread_join(&self->thread);
        mem_free(self);
    }
}
