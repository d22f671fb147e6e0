/* SPDX-License-Identifier: Apache-2.0 */
/* cluster_thread.c – the thread and event loop of a background local cluster.
 *
 * The starting thread waits on `started` for the result of the start-up. After that it
 * touches only `stop` and `http`. */
#include "client/local_cluster/local_cluster.h"

#include <uv.h>

#include "base/sys/claim.h"
#include "base/sys/fsx.h"
#include "base/sys/log.h"

#define CLAIM_FILE "model-command"

struct cluster_thread {
    uv_thread_t thread;
    struct local_cluster_config config;
    char *home; /* copies, to which `config` points */
    char *cache_dir;
    char *claim_path;
    warn_fn *warn;
    uv_sem_t started;
    enum err_code code;
    struct err err;
    char *http; /* NULL: no web page */
    uv_loop_t loop;
    uv_async_t stop;
    struct local_cluster cluster;
};

/* ---- on the cluster's thread ----------------------------------------------------- */

static void on_coordinator_closed(void *ctx)
{
    struct cluster_thread *self = ctx;
    uv_close((uv_handle_t *)&self->stop, NULL);
}

static void on_agent_closed(void *ctx)
{
    struct cluster_thread *self = ctx;
    coordinator_close(self->cluster.coordinator, on_coordinator_closed, self);
}

static void on_stop(uv_async_t *async)
{
    struct cluster_thread *self = async->data;
    if (!self->cluster.agent_closing) {
        local_cluster_shutdown(&self->cluster);
    }
}

static void on_message(void *ctx, const char *text)
{
    struct cluster_thread *self = ctx;
    self->warn("%s", text);
}

static void on_fatal(void *ctx, const struct err *err)
{
    struct cluster_thread *self = ctx;
    self->warn("%s", err->msg);
    local_cluster_close_agent(&self->cluster);
}

static enum err_code start_cluster(struct cluster_thread *self, struct err *err)
{
    struct local_cluster *cluster = &self->cluster;
    struct coordinator_config config =
        local_cluster_defaults(&self->loop, &self->config);
    config.cb.on_fatal = on_fatal;
    config.ctx = self;
    enum err_code code = coordinator_create(&config, &cluster->coordinator, err);
    if (code != ERR_OK) {
        on_coordinator_closed(self);
        return code;
    }
    code = local_cluster_start_agent(cluster, &self->loop, &self->config, err);
    if (code != ERR_OK) {
        on_agent_closed(self);
        return code;
    }
    self->http = mem_strdup(coordinator_http_address(cluster->coordinator));
    return ERR_OK;
}

static void thread_main(void *arg)
{
    struct cluster_thread *self = arg;
    self->code = start_cluster(self, &self->err);
    uv_sem_post(&self->started);
    int open = uv_run(&self->loop, UV_RUN_DEFAULT);
    ASSERT(open == 0);
}

/* ---- on the caller's thread ------------------------------------------------------ */

enum err_code cluster_thread_start(const struct local_cluster_config *config,
                                   warn_fn *warn,
                                   struct cluster_thread **out,
                                   struct err *err)
{
    struct cluster_thread *self = mem_alloc(sizeof *self);
    self->home = mem_strdup(config->home);
    self->cache_dir = mem_strdup(config->cache_dir);
    self->claim_path = fsx_path_join(config->home, CLAIM_FILE);
    self->config = *config;
    self->config.home = self->home;
    self->config.cache_dir = self->cache_dir;
    self->warn = warn;
    self->cluster = (struct local_cluster){ .message = on_message,
                                            .agent_closed = on_agent_closed,
                                            .ctx = self };
    log_set_level(LOG_LEVEL_WARN); /* applies to the agent's log too */
    int rc = uv_loop_init(&self->loop);
    ASSERT(rc == 0);
    rc = uv_async_init(&self->loop, &self->stop, on_stop);
    ASSERT(rc == 0);
    self->stop.data = self;
    rc = uv_sem_init(&self->started, 0);
    ASSERT(rc == 0);
    rc = uv_thread_create(&self->thread, thread_main, self);
    ASSERT(rc == 0);
    uv_sem_wait(&self->started);
    if (self->code != ERR_OK) {
        enum err_code code = err_set(err, self->code, "%s", self->err.msg);
        cluster_thread_stop(self);
        return code;
    }
    IGNORE_ERR(claim_take(self->claim_path, NULL), "it only improves a message");
    *out = self;
    return ERR_OK;
}

bool cluster_thread_holds(const char *home)
{
    AUTO_FREE char *path = fsx_path_join(home, CLAIM_FILE);
    enum err_code code = fsx_exists(path) ? claim_take(path, NULL) : ERR_NOTFOUND;
    if (code == ERR_OK) {
        claim_release(path);
    }
    return code == ERR_LOCKED;
}

const char *cluster_thread_http(const struct cluster_thread *self)
{
    return self->http;
}

void cluster_thread_stop(struct cluster_thread *self)
{
    if (self == NULL) {
        return;
    }
    if (self->code == ERR_OK) {
        claim_release(self->claim_path);
        uv_async_send(&self->stop);
    }
    uv_thread_join(&self->thread);
    uv_sem_destroy(&self->started);
    int rc = uv_loop_close(&self->loop);
    ASSERT(rc == 0);
    mem_free(self->home);
    mem_free(self->cache_dir);
    mem_free(self->claim_path);
    mem_free(self->http);
    mem_free(self);
}
