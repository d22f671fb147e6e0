/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of serving/server/ use. */
#ifndef SERVING_SERVER_INTERNAL_H
#define SERVING_SERVER_INTERNAL_H

#include "base/base.h"
#include "client/connection/where.h"
#include "serving/serving.h"

/* ---- prometheus.c: the /metrics page of a served model. */

struct dispatcher;
struct recorder;
struct served_version;
struct version_manager;

void prometheus_add(const struct version_manager *manager,
                    const struct dispatcher *dispatcher,
                    struct strbuf *out);
/* The counters of `--watch`. */
void prometheus_add_sampling(const struct recorder *recorder, struct strbuf *out);
/* The drift gauges of the active version. */
void prometheus_add_drift(const struct served_version *served,
                          const struct recorder *recorder,
                          struct strbuf *out);

/* ---- run_report.c: logs a served version's statistics as metrics and tags of its
 * worker sweep, where the web page reads them. */

struct run_report {
    struct model_stats stats;
    const char *state; /* static */
    char *error;       /* owned; NULL: none */
};

/* On the loop. */
void run_report_take(struct run_report *report,
                     const struct dispatcher *dispatcher,
                     const struct served_version *served);
/* Blocking; call it once. Errors are ignored, since the next report follows soon. */
void run_report_write(struct run_report *report,
                      const struct where *where,
                      const char *sweep);

/* ---- service.c: the HTTP endpoint of a served model: MLflow's scoring protocol. */

struct model_server_config;
struct service;

/* Listens; predictions wait until a version is ready. ERR_DENIED: an address other than
 * loopback, without a token or `is_public`. */
enum err_code service_create(const struct model_server_config *config,
                             struct service **out,
                             struct err *err);
/* "HOST:PORT". Borrowed. */
const char *service_address(const struct service *service);
/* After service_drain, pass NULL for both before they are destroyed. */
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
/* Call it after the version manager and the dispatcher have closed. */
void service_close(struct service *service, void (*closed)(void *ctx), void *ctx);

#endif
