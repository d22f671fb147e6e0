/* SPDX-License-Identifier: Apache-2.0 */
/* model_server.c – connects the HTTP service, the dispatcher and the version manager.
 *
 * Shutdown drains the service, closes the version manager (and with it the dispatcher
 * and the workers), and then closes the service. */
#include "serving/server/server.h"

#include "base/sys/fsx.h"
#include "serving/server/internal.h"

struct model_server {
    struct model_server_config config;
    char *scratch;                   /* the dispatcher's directory */
    struct service *service;         /* NULL: closing or closed */
    struct version_manager *manager; /* NULL: not started */
    bool closing;
};

/* ---- dispatcher callbacks -------------------------------------------------------- */

static void
on_completed(void *ctx, uint64_t request, enum err_code code, struct str text)
{
    struct model_server *server = ctx;
    service_completed(server->service, request, code, text);
}

static void on_ready(void *ctx, uint32_t model, size_t workers)
{
    struct model_server *server = ctx;
    version_manager_ready(server->manager, model, workers);
}

static void on_error(void *ctx, uint32_t model, const char *why)
{
    struct model_server *server = ctx;
    version_manager_error(server->manager, model, why);
}

static void on_notice(void *ctx, uint32_t model, const char *text)
{
    struct model_server *server = ctx;
    version_manager_notice(server->manager, model, text);
}

static void on_idle(void *ctx, uint32_t model)
{
    struct model_server *server = ctx;
    version_manager_idle(server->manager, model);
}

/* ---- start ----------------------------------------------------------------------- */

enum err_code model_server_create(const struct model_server_config *config,
                                  struct model_server **out,
                                  struct err *err)
{
    struct service *service = NULL;
    enum err_code code = service_create(config, &service, err);
    if (code == ERR_OK) {
        *out = mem_alloc(sizeof **out);
        **out = (struct model_server){ .config = *config, .service = service };
    }
    return code;
}

enum err_code
model_server_start(struct model_server *server, bool is_remote, struct err *err)
{
    struct dispatcher *dispatcher = NULL;
    struct dispatcher_config config = {
        .loop = server->config.versions.loop,
        .address = server->config.address,
        .time_limit_ms = server->config.time_limit_ms,
        .batching = server->config.batching,
        .cb = { .completed = on_completed,
                .model_ready = on_ready,
                .model_error = on_error,
                .model_idle = on_idle,
                .notice = on_notice },
        .ctx = server,
    };
    enum err_code code =
        workers_listen(&config, is_remote, &server->scratch, &dispatcher, err);
    if (code == ERR_OK) {
        server->config.versions.is_remote = is_remote;
        server->config.versions.keys_dir = server->scratch;
        server->manager = version_manager_create(&server->config.versions, dispatcher);
        service_start(server->service, server->manager, dispatcher);
    }
    return code;
}

const char *model_server_address(const struct model_server *server)
{
    return service_address(server->service);
}

/* ---- shutdown -------------------------------------------------------------------- */

static void close_service(void *ctx)
{
    struct model_server *server = ctx;
    service_close(mem_take(&server->service), server->config.closed,
                  server->config.versions.ctx);
}

static void on_drained(void *ctx)
{
    struct model_server *server = ctx;
    service_start(server->service, NULL, NULL);
    version_manager_close(server->manager, close_service, server);
}

void model_server_close(struct model_server *server)
{
    if (server->service == NULL) {
        return;
    }
    if (server->manager == NULL) {
        close_service(server);
    } else if (server->closing) {
        service_hurry(server->service);
    } else {
        server->closing = true;
        service_drain(server->service, on_drained, server);
    }
}

void model_server_destroy(struct model_server *server)
{
    if (server == NULL) {
        return;
    }
    if (server->scratch != NULL) {
        IGNORE_ERR(fsx_remove_tree(server->scratch, NULL), "the system removes it");
    }
    mem_free(server->scratch);
    mem_free(server);
}
