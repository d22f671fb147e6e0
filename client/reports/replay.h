/* SPDX-License-Identifier: Apache-2.0 */
/* replay.h – reads the event log of a sweep, and recomputes its sampler and pruner
 * decisions. */
#ifndef CLIENT_REPORTS_REPLAY_H
#define CLIENT_REPORTS_REPLAY_H

#include "base/base.h"
#include "base/json.h"
#include "coordinator/engine/replay/replay_check.h"

struct store_reader;

/* Appends a row {time, kind, trial, attempt, agent, end, state, cause} for each event
 * of the sweep. */
enum err_code replay_list_events(struct store_reader *reader,
                                 const char *run_id,
                                 json_t *rows,
                                 struct err *err);

/* Appends a row {what, trial, attempt, parameter, stored, derived} for each of the
 * first 1000 differences. The summary counts all of them. */
enum err_code replay_find_differences(struct store_reader *reader,
                                      const char *run_id,
                                      json_t *rows,
                                      struct replay_summary *summary_out,
                                      struct err *err);

#endif
