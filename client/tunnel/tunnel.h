/* SPDX-License-Identifier: Apache-2.0 */
/* tunnel.h – carries an agent's connection through the standard streams of a command
 * such as `ssh` or `kubectl exec`, for machines that cannot reach the coordinator.
 *
 *   agent ─▶ socket ─▶ tunnel_accept ═ ssh ═ tunnel_maintain ─▶ coordinator
 *
 * An agent has one connection, so each command carries one, and ends with it.
 * Blocking. */
#ifndef CLIENT_TUNNEL_TUNNEL_H
#define CLIENT_TUNNEL_TUNNEL_H

#include <sys/types.h>

#include "base/base.h"

/* The exit status with which the command says that its job is over. */
#define TUNNEL_EXIT_ENDED 3

/* On the agent's machine: waits at the Unix socket `path` for as long as the process
 * `agent` lives, then relays. ERR_CLOSED: that process has ended. */
enum err_code tunnel_accept(const char *path, pid_t agent, struct err *err);

/* Runs the command, which leads to tunnel_accept, again and again until the job is over
 * or nothing listens at `endpoint` (tcp://HOST:PORT). `argv` ends in NULL. */
enum err_code
tunnel_maintain(const char *endpoint, const char *const *argv, struct err *err);

#endif
