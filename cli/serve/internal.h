/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of cli/serve/ use. */
#ifndef CLI_SERVE_INTERNAL_H
#define CLI_SERVE_INTERNAL_H

#include "base/base.h"
#include "cli/io/io.h"
#include "cli/term/progress.h"
#include "client/connection/where.h"
#include "client/local_cluster/local_cluster.h"
#include "serving/deploy/deploy.h"
#include "serving/importance/importance.h"
#include "serving/monitor/monitor.h"
#include "serving/score/score.h"

/* ---- alert_options.c: the options of `serve` and `score` for drift alerts. */

/* With --watch, sets the hooks; pass them to alerts_destroy. */
enum err_code alert_options_open(const struct opts *opts,
                                 struct recorder_config *watch,
                                 struct err *err);

/* ---- check_options.c: the options that `models check` shares with its trials. */

enum err_code check_options_read(const struct opts *opts,
                                 struct evaluate_options *out,
                                 struct err *err);
/* The same, with the options of `models importance`. */
enum err_code check_options_permutation(const struct opts *opts,
                                        struct evaluate_options *evaluate,
                                        struct permutation_options *out,
                                        struct err *err);
/* The given options that the trial needs, as a new array of "--name=value". */
json_t *check_options_forward(const struct opts *opts) MUST_USE;

/* ---- check_wait.c: waits for an evaluation of `models check`, unless it cannot start
 * or the command is interrupted. */

/* The caller sets the first two fields. */
struct check_waiter {
    struct where where;
    bool quiet;
    bool has_warned;
    struct stall stall;
};

/* `ctx` is a check_waiter. */
enum err_code check_wait(void *ctx, const char *sweep, struct err *err);
/* From here on, the first INT, TERM or HUP fails check_wait, so that the caller can
 * stop its sweeps. */
void check_wait_defer_signals(void);
/* Ends the process with the deferred signal, if there was one. */
void check_wait_raise_signal(void);
/* Whether a signal was deferred. */
bool check_wait_is_interrupted(void);

/* ---- cluster.c: holds the sweeps of `serve`, `score` and `models check`. They run on
 * an agent in this process, unless the coordinator has its own. */

/* Enough for both versions of a check, or of another server. */
#define CLUSTER_SPARE_SLOTS 2u

/* The caller sets the first two fields, which apply to its own agent only. */
struct cluster {
    uint32_t slots;  /* the default of --slots */
    enum opt_id web; /* the option with the web page's address */
    bool is_remote;  /* agents may be on other machines */
    char *page;      /* "HOST:PORT" of the web page; NULL: do not print it */
    struct where *where;
    struct local_workers workers; /* in a home */
    uv_thread_t watcher;          /* with --connect */
    _Atomic bool is_closing;
    char *home;
    char *cache_dir;
};

/* `opts` and `where` are borrowed until cluster_close. */
enum err_code cluster_open(struct cluster *cluster,
                           const struct opts *opts,
                           struct where *where,
                           struct err *err);
/* Also after an error, or without cluster_open. */
void cluster_close(struct cluster *cluster);

/* ---- score_progress.c: the progress of `winnow score` on stderr: a line that is
 * redrawn on a terminal, or else one line per tenth of the input. */

struct score_progress {
    struct progress line;
    const char *name; /* of the input */
    uint64_t size;    /* its bytes; 0: not known */
    struct mono start;
    struct pipeline_stats first; /* done before */
    uint64_t said;               /* the last step that was printed without a terminal */
};

/* The name is borrowed. */
void score_progress_init(struct score_progress *progress,
                         const char *name,
                         uint64_t size,
                         bool quiet,
                         struct pipeline_stats first);
void score_progress_show(struct score_progress *progress, struct pipeline_stats done);
/* One line without newline: "rows.csv: 512000 rows, 51%, 210000/s, 3s left". */
void score_progress_line(const struct score_progress *progress,
                         struct pipeline_stats done,
                         struct mono now,
                         struct strbuf *out);

#endif
