/* SPDX-License-Identifier: Apache-2.0 */
/* apply_edit.h – revisions of a sweep's file. */
#ifndef COORDINATOR_ENGINE_APPLY_APPLY_EDIT_H
#define COORDINATOR_ENGINE_APPLY_APPLY_EDIT_H

#include "coordinator/engine/engine_state.h"

/* For sweep_spec_parse; borrows the texts. */
struct sweep_spec_input engine_spec_input(const struct engine *engine,
                                          const char *source,
                                          const char *text,
                                          const char *mlproject);
/* Both stop trials early by the same rules. */
bool spec_same_rules(const struct sweep_spec *a, const struct sweep_spec *b);
/* Makes it the sweep's newest; copies the texts, takes the spec. */
void sweep_add_revision(struct sweep *sweep,
                        const char *text,
                        const char *mlproject,
                        const char *project,
                        struct sweep_spec *spec);
/* All results that the file names are gathered from points: core/spec/results.h. */
bool sweep_gathers(const struct sweep *sweep, const struct sweep_spec *spec);
const struct revision *sweep_newest(const struct sweep *sweep);
/* The file with which the trial's next attempt runs. */
const struct revision *trial_file(const struct trial *trial);
void sweep_free_revisions(struct sweep *sweep);
/* REC_SWEEP_EDITED, REC_PROJECT and REC_PRIOR of this sweep. */
MUST_USE
enum err_code apply_to_sweep(const struct engine *engine,
                             struct sweep *sweep,
                             const struct record *record,
                             struct err *err);

/* Sets or removes sweep->step_key if these tags of a record do. */
void sweep_read_step_key(struct sweep *sweep, const struct rec_note *tags, size_t len);

#endif
