/* SPDX-License-Identifier: Apache-2.0 */
/* confirm.h – chooses the trials for `winnow confirm` and collects the results of
 * their repeats. */
#ifndef CLIENT_REPORTS_CONFIRM_H
#define CLIENT_REPORTS_CONFIRM_H

#include "analysis/findings/findings.h"
#include "base/base.h"
#include "base/json.h"
#include "client/connection/where.h"

struct confirm {
    struct leaderboard leaderboard; /* not sorted yet; the trials' JSON is owned */
    struct sweep_spec *spec;        /* owned; NULL: one objective and no constraint */
    bool shares_checkpoint;         /* all runs of a trial continue the same source */
    json_int_t edit_time;           /* of the last edit of the program; 0: none */
    json_t *best;                   /* owned; the first trials of `winnow best` */
    json_t *guess;                  /* owned; as in the findings; NULL: not compared */
    json_int_t stopped;             /* pruned trials of the sweep */
    uint32_t wanted;                /* number of trials to compare */
    uint32_t repeats;               /* repeats that the sweep itself gives a trial */
    char *unfinished;               /* owned; why some repeats have not run, or NULL */
};

/* With noisy results the best values are partly chance, so this chooses the trials that
 * a model of all results expects to be best. The best observed trial comes second,
 * because apparent noise may be a rough objective. The second best follows if more than
 * 3 are wanted or the values are means.
 *
 * Returns how many numbers it wrote. Returns 0 without noise or on any error; the
 * coordinator then chooses by value and reports errors itself. */
size_t confirm_choose(const struct where *where,
                      const struct ev_steer *steer,
                      uint32_t numbers[RUNS_MAX]);

/* Adds the trial of the guess to those in `steer`, whose list is `numbers`. */
enum err_code confirm_add_guess(const struct where *where,
                                struct ev_steer *steer,
                                uint32_t numbers[RUNS_MAX],
                                struct confirm *confirm,
                                struct err *err);

/* Whether there are trials to repeat and no coordinator is running, so that the caller
 * would run them. *since_ms_out is when the oldest of the best trials started. */
bool confirm_runs_here(const struct where *where,
                       const struct ev_steer *steer,
                       int64_t *since_ms_out);

/* Waits for the repeats of the trials in the response to STEER_CONFIRM, and reads them.
 */
enum err_code confirm_read(const struct where *where,
                           const json_t *response,
                           struct confirm *confirm,
                           struct err *err);

void confirm_fini(struct confirm *confirm);

#endif
