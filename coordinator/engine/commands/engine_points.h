/* SPDX-License-Identifier: Apache-2.0 */
/* engine_points.h – enqueues points and imports results that users supply. */
#ifndef COORDINATOR_ENGINE_COMMANDS_ENGINE_POINTS_H
#define COORDINATOR_ENGINE_COMMANDS_ENGINE_POINTS_H

#include "base/json.h"
#include "coordinator/engine/engine_state.h"

/* STEER_ENQUEUE and STEER_IMPORT of this sweep. */
void engine_on_points(struct engine *engine,
                      struct sweep *sweep,
                      const struct event *event,
                      struct effects *effects);

/* Creates the trial of the file's guess, unless the sweep has or lists that point, or
 * its budget is used up. */
void engine_queue_guess(struct engine *engine,
                        struct sweep *sweep,
                        struct effects *effects);

/* What was submitted for `import` of the spec; *list_out is not written if it has none.
 * An error means that the sweep must not be created. */
MUST_USE
enum err_code engine_read_imports(const struct ev_submit *submit,
                                  const struct sweep_spec *spec,
                                  json_t **list_out,
                                  struct err *err);

/* Gives a sweep its guess and its imports (may be NULL). Call it in the step that
 * creates the sweep: a step is committed as a whole, and no trial precedes it. */
void engine_start_sweep(struct engine *engine,
                        struct sweep *sweep,
                        const json_t *imports,
                        struct effects *effects);

#endif
