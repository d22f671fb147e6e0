/* SPDX-License-Identifier: Apache-2.0 */
/* engine_project.h – associates project packages with the revisions of a sweep. */
#ifndef COORDINATOR_ENGINE_ENGINE_PROJECT_H
#define COORDINATOR_ENGINE_ENGINE_PROJECT_H

#include "coordinator/engine/engine_state.h"

/* Writes the tags of the origin that the file does not set itself; their number. */
size_t origin_add_tags(const struct sweep_spec *spec,
                       const struct origin *origin,
                       struct rec_note *tags);
/* The hash for a new file of the sweep: the one given, else what it had if the file
 * names the same project. */
const char *origin_package(const struct sweep *sweep,
                           const struct sweep_spec *spec,
                           const struct origin *origin);
/* The sweep continues with a different package from the one given. */
bool origin_differs(const struct sweep *sweep, const struct origin *origin);
/* STEER_PROJECT of this sweep. */
void engine_on_project(struct engine *engine,
                       struct sweep *sweep,
                       const struct event *event,
                       struct effects *effects);

#endif
