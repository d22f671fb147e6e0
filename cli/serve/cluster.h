/* SPDX-License-Identifier: Apache-2.0 */
/* cluster.h – finds the coordinator that runs the trials of `serve`, `score` and
 * `models check`. If none is running in the home, or it exits, starts a local cluster.
 */
#ifndef CLI_SERVE_CLUSTER_H
#define CLI_SERVE_CLUSTER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "cli/io/where_options.h"
#include "client/local_cluster/cluster_thread.h"

/* Enough for both versions of a check, or of another server. */
#define CLUSTER_SPARE_SLOTS 2u

/* The caller sets the first two fields, which apply to a local cluster only. */
struct cluster {
    uint32_t slots;                /* the default of --slots */
    enum opt_id web;               /* the option with the web page's address */
    bool is_remote;                /* agents may be on other machines */
    struct cluster_thread *thread; /* NULL: another process has the coordinator */
    struct takeover *takeover;     /* watches that one */
    char *home;
    char *cache_dir;
};

/* `opts` and `where` are borrowed until cluster_close. */
enum err_code cluster_open(struct cluster *cluster,
                           const struct opts *opts,
                           const struct where *where,
                           struct err *err) MUST_USE;
/* Also after an error, or without cluster_open. */
void cluster_close(struct cluster *cluster);

#endif
