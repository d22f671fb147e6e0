/* SPDX-License-Identifier: Apache-2.0 */
/* engine_edit.h – edits the file of an existing sweep. */
#ifndef COORDINATOR_ENGINE_COMMANDS_ENGINE_EDIT_H
#define COORDINATOR_ENGINE_COMMANDS_ENGINE_EDIT_H

#include "coordinator/engine/engine_state.h"

/* STEER_EDIT of this sweep. */
void engine_on_edit(struct engine *engine,
                    struct sweep *sweep,
                    const struct event *event,
                    struct effects *effects);

/* Resumes a finished sweep with the submitted file, if that leaves work to do and is
 * the same search: it may change how and how long trials run, but not their results.
 * The sweep keeps its project. ERR_NOTFOUND: nothing to do, or a different search;
 * ERR_STATE and ERR_TOOBIG as for an edit. */
enum err_code engine_raise_budget(struct engine *engine,
                                  struct sweep *sweep,
                                  struct sweep_spec *spec,
                                  const struct ev_submit *submit,
                                  struct effects *effects,
                                  struct err *err) MUST_USE;

/* Applies the file of a submission with the sweep's step key: to a finished sweep only
 * if its budget gives it more to do. A stopped sweep runs again. */
MUST_USE
enum err_code engine_continue_step(struct engine *engine,
                                   struct sweep *sweep,
                                   struct sweep_spec *spec,
                                   const struct ev_submit *submit,
                                   struct effects *effects,
                                   struct err *err);

#endif
