/* SPDX-License-Identifier: Apache-2.0 */
/* engine_edit.h – a new file for a sweep that exists. */
#ifndef COORDINATOR_ENGINE_COMMANDS_ENGINE_EDIT_H
#define COORDINATOR_ENGINE_COMMANDS_ENGINE_EDIT_H

#include "coordinator/engine/engine_state.h"

/* STEER_EDIT of this sweep. */
void engine_on_edit(struct engine *engine,
                    struct sweep *sweep,
                    const struct event *event,
                    struct effects *effects);

/* A finished sweep goes on with the file that was submitted if that leaves it something
 * to do and is the same search: it differs in how long and how trials run, not in what
 * they find. The sweep keeps its project. ERR_NOTFOUND: there is nothing to do, or it
 * is another search; ERR_STATE and ERR_TOOBIG as for an edit. */
enum err_code engine_raise_budget(struct engine *engine,
                                  struct sweep *sweep,
                                  struct sweep_spec *spec,
                                  const struct ev_submit *submit,
                                  struct effects *effects,
                                  struct err *err) MUST_USE;

#endif
