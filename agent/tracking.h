/* SPDX-License-Identifier: Apache-2.0 */
/* tracking.h – the MLflow server that trials see: this agent, on loopback.
 *
 * What concerns the trial's own runs is answered here (mirror.h) and recorded with its
 * metrics; what does not is asked of the coordinator, and refused in a way that makes
 * clients try again while it is away. Each attempt has a token of its own, so that
 * nobody else on the machine can write to its run. */
#ifndef AGENT_TRACKING_H
#define AGENT_TRACKING_H

#include "base/compiler.h"
#include "base/err.h"
#include "core/ids.h"

#define TRACKING_HOST "127.0.0.1"

struct agent;
struct tracking;
struct Winnow__Reply;

enum err_code tracking_open(struct agent *agent, struct err *err);

/* "http://127.0.0.1:PORT". Borrowed. */
const char *tracking_url(const struct tracking *tracking);

/* What the attempt named `name` shows to be let in (mem_free). */
char *tracking_token(const struct tracking *tracking, const char *name) MUST_USE;

/* The coordinator's answer to what was forwarded. */
void tracking_on_reply(struct tracking *tracking, const struct Winnow__Reply *reply);
/* The connection is gone: what was forwarded is answered with "try again". */
void tracking_on_peer_down(struct tracking *tracking);

/* The coordinator has said something: perhaps what forwarding waits for. */
void tracking_go_on(struct tracking *tracking);

/* `closed` once the memory is gone. */
void tracking_close(struct tracking *tracking, void (*closed)(void *), void *ctx);

#endif
