/* SPDX-License-Identifier: Apache-2.0 */
/* internal_sweep.h – recognizes the sweeps that winnow starts for itself: the workers
 * of `serve` and `score`, and the evaluation of `models check`.
 *
 * Users may choose the same names, so the file must also run the hidden command. Homes
 * of all releases have these names and lines; they must not change.
 * store/internal_sweep.h has the same test in SQL. */
#ifndef CORE_INTERNAL_SWEEP_H
#define CORE_INTERNAL_SWEEP_H

#define INTERNAL_SERVE_PREFIX  "serve-"
#define INTERNAL_SERVE_COMMAND "\ncommand: [winnow, worker, "
#define INTERNAL_CHECK_NAME    "check"
#define INTERNAL_CHECK_COMMAND "\ncommand: [winnow, evaluate, "
/* An evaluation that keeps its predictions, which older agents cannot do. */
#define INTERNAL_CHECK_RESULTS INTERNAL_CHECK_COMMAND "--to, "

/* Tags of a sweep of workers: the process that owns it, and whether that is `score`. */
#define INTERNAL_TAG_OWNER "winnow.serve.asker"
#define INTERNAL_TAG_BATCH "winnow.serve.batch"

/* `text` is the sweep's file. */
bool internal_sweep_matches(const char *name, const char *text);
bool internal_sweep_has_workers(const char *name, const char *text);

#endif
