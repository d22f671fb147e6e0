/* SPDX-License-Identifier: Apache-2.0 */
/* service.h – a model's address: MLflow's scoring protocol over HTTP. */
#ifndef SERVING_SERVER_SERVICE_H
#define SERVING_SERVER_SERVICE_H

#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/str.h"

struct front;
struct keeper;
struct service;
struct uv_loop_s;

/* Listens; until service_start nobody is answered but with "not yet". token: asked of
 * everybody; NULL: only the user who started it is listened to, and on loopback alone
 * (ERR_DENIED). */
enum err_code service_create(struct uv_loop_s *loop,
                             const char *listen,
                             const char *token,
                             struct service **out,
                             struct err *err) MUST_USE;
/* "HOST:PORT". Borrowed. */
const char *service_address(const struct service *service);
/* NULL, after service_drain: both are about to go. */
void service_start(struct service *service, struct keeper *keeper, struct front *front);
/* As front_callbacks.answered. */
void service_answered(struct service *service,
                      uint64_t question,
                      enum err_code code,
                      struct str text);

/* Takes no new questions; `drained` when those that were asked are answered. */
void service_drain(struct service *service, void (*drained)(void *ctx), void *ctx);
/* … or at once, whoever waits. */
void service_hurry(struct service *service);
/* When neither keeper nor front are left. */
void service_close(struct service *service, void (*closed)(void *ctx), void *ctx);

#endif
