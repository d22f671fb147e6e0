/* SPDX-License-Identifier: Apache-2.0 */
/* cluster_thread.h – runs a local cluster on a background thread. The caller talks to
 * it through client/connection, as to any other coordinator. */
#ifndef CLIENT_LOCAL_CLUSTER_CLUSTER_THREAD_H
#define CLIENT_LOCAL_CLUSTER_CLUSTER_THREAD_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/warn.h"
#include "client/local_cluster/local_cluster.h"

struct cluster_thread;

/* Returns once the cluster accepts requests. `warn` is called on the cluster's thread.
 * config->http and config->offer are borrowed until cluster_thread_stop. */
enum err_code cluster_thread_start(const struct local_cluster_config *config,
                                   warn_fn *warn,
                                   struct cluster_thread **out,
                                   struct err *err) MUST_USE;
/* "HOST:PORT" of the web page; NULL: there is none. Borrowed. */
const char *cluster_thread_http(const struct cluster_thread *self);
/* Whether a process runs such a cluster in the home. Only good for messages. */
bool cluster_thread_holds(const char *home);
/* Shuts the cluster down, joins the thread and frees it. NULL allowed. */
void cluster_thread_stop(struct cluster_thread *self);

#endif
