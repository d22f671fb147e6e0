/* SPDX-License-Identifier: Apache-2.0 */
/* service.h – the HTTP endpoint of a served model: MLflow's scoring protocol. */
#ifndef SERVING_SERVER_SERVICE_H
#define SERVING_SERVER_SERVICE_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"

struct dispatcher;
struct model_server_config;
struct version_manager;
struct service;

/* Listens; requests get 503 until service_start. ERR_DENIED: an address other than
 * loopback, without a token or `is_public`. */
enum err_code service_create(const struct model_server_config *config,
                             struct service **out,
                             struct err *err) MUST_USE;
/* "HOST:PORT". Borrowed. */
const char *service_address(const struct service *service);
/* NULL, after service_drain: both are about to go. */
void service_start(struct service *service,
                   struct version_manager *manager,
                   struct dispatcher *dispatcher);
/* Forward dispatcher_callbacks.completed here. */
void service_completed(struct service *service,
                       uint64_t request,
                       enum err_code code,
                       struct str text);

/* Refuses new requests, and calls `drained` when the open ones are complete. */
void service_drain(struct service *service, void (*drained)(void *ctx), void *ctx);
/* Ends the drain without waiting for open requests. */
void service_hurry(struct service *service);
/* When neither keeper nor front are left. */
void service_close(struct service *service, void (*closed)(void *ctx), void *ctx);

#endif
