/* SPDX-License-Identifier: Apache-2.0 */
/* engine_data.h – the identity of a sweep's data, and of a workflow's step. */
#ifndef COORDINATOR_ENGINE_COMMANDS_ENGINE_DATA_H
#define COORDINATOR_ENGINE_COMMANDS_ENGINE_DATA_H

#include "coordinator/engine/engine_state.h"

/* ERR_INVALID unless the client has pinned every input. */
MUST_USE
enum err_code data_check_pinned(const struct sweep_spec *spec, struct err *err);

/* ERR_STATE, naming the input, unless both files have the same data under the same
 * names. Its location may differ. */
MUST_USE
enum err_code data_check_same(const struct sweep_spec *was,
                              const struct sweep_spec *spec,
                              struct err *err);

/* The submission has a step key, so its name alone does not identify a sweep. */
bool step_is_submitted(const struct ev_submit *submit, const struct sweep_spec *spec);

/* The sweep that such a submission reuses or continues; NULL: a new one is needed. */
struct sweep *step_find_sweep(const struct engine *engine,
                              const struct ev_submit *submit,
                              const struct sweep_spec *spec);

#endif
