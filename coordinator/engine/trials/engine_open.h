/* SPDX-License-Identifier: Apache-2.0 */
/* engine_open.h – sweeps with an open space: records the parameters that trials ask
 * for, and grows the space by them. */
#ifndef COORDINATOR_ENGINE_TRIALS_ENGINE_OPEN_H
#define COORDINATOR_ENGINE_TRIALS_ENGINE_OPEN_H

#include "base/json.h"
#include "coordinator/engine/engine_state.h"

/* Records the taken parameters among the notes of a live attempt. */
void engine_take_params(struct engine *engine,
                        const struct attempt *attempt,
                        struct rec_notes notes,
                        struct effects *effects);

/* Grows the space by what the trial has taken, before the attempt's end is recorded. If
 * a concurrent trial has defined one of the names differently, or a repeat could not
 * use the values of its trial, an end with a result
 * becomes a failure, and `cause` gets the reason. */
void engine_learn_space(struct engine *engine,
                        const struct attempt *attempt,
                        struct rec_ended *ended,
                        struct strbuf *cause,
                        struct effects *effects);

/* Grows the space by `params` in one revision, see open_space_extend. */
enum err_code engine_extend_space(struct engine *engine,
                                  struct sweep *sweep,
                                  const json_t *params,
                                  struct effects *effects,
                                  struct err *err) MUST_USE;

/* `given`, which was parsed from `input`, with what the sweep has learned of its space.
 * NULL if there is nothing to keep; otherwise the caller destroys it. */
struct sweep_spec *sweep_keep_learned(const struct sweep *sweep,
                                      const struct sweep_spec *given,
                                      struct sweep_spec_input input) MUST_USE;

#endif
