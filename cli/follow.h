/* SPDX-License-Identifier: Apache-2.0 */
/* follow.h – shows the progress of a sweep that another process runs, until it is done.
 */
#ifndef CLI_FOLLOW_H
#define CLI_FOLLOW_H

#include "base/base.h"

struct where;

/* Prints to stderr unless `quiet`. `total` is the trial budget, or 0 if there is none.
 * Waits for a coordinator that restarts. */
enum err_code follow_sweep(const struct where *where,
                           const char *id,
                           uint64_t total,
                           bool quiet,
                           struct err *err) MUST_USE;

/* When to stop waiting for a sweep that is not done. */
struct follow_limits {
    int64_t outage_ms; /* ERR_CLOSED once no coordinator has responded for this long */
    /* Called between polls; an error ends the wait. May be NULL. */
    enum err_code (*check)(void *ctx, const char *id, struct err *err);
    void *ctx;
    bool hides_best; /* the objective means nothing to the user */
};

enum err_code follow_sweep_within(const struct where *where,
                                  const char *id,
                                  uint64_t total,
                                  bool quiet,
                                  const struct follow_limits *limits,
                                  struct err *err) MUST_USE;

#endif
