/* SPDX-License-Identifier: Apache-2.0 */
/* objective.h – --metric and --goal of the commands that analyse a sweep, a parent run
 * or an experiment. */
#ifndef CLI_IO_OBJECTIVE_H
#define CLI_IO_OBJECTIVE_H

#include "cli/io/opt.h"
#include "client/connection/where.h"

/* The arguments `sweep`, `metric` and `goal` of a query. New reference. */
json_t *objective_args(const struct opts *opts, const char *ref) MUST_USE;

/* What a command's result depends on, and the user must therefore see. */
enum objective_use {
    OBJECTIVE_VALUES,    /* the metric */
    OBJECTIVE_RANKING,   /* the metric and the goal */
    OBJECTIVE_PARAMETERS /* the metric and the inferred parameters */
};

/* Prints on standard error what was guessed or left out, and remembers --metric and
 * --goal in a parent run or experiment. Returns the response of the query `subject`;
 * NULL for a sweep without these options, and after an error, which the command's own
 * query will report. New reference. */
json_t *objective_announce(const struct opts *opts,
                           struct look *look,
                           const char *ref,
                           enum objective_use use) MUST_USE;

/* Whether that response is about a parent run or an experiment. */
bool objective_is_of_logged_runs(const json_t *subject);

#endif
