/* SPDX-License-Identifier: Apache-2.0 */
/* engine_model.h – registers the best trial's model when a sweep finishes. */
#ifndef COORDINATOR_ENGINE_ENGINE_MODEL_H
#define COORDINATOR_ENGINE_ENGINE_MODEL_H

#include "coordinator/engine/engine_state.h"

/* The sweep has ended, and the outcome of registering its model is not recorded yet. */
bool sweep_registers(const struct sweep *sweep);
/* Asks the shell to register the model, once; or records that no trial qualifies. */
void engine_register(struct engine *engine,
                     struct sweep *sweep,
                     struct effects *effects);
/* Records the outcome of the registration. */
void engine_on_registered(struct engine *engine,
                          const struct event *event,
                          struct effects *effects);

/* ---- files of lost attempts ---- */

/* Records whether the notes list files, and forwards their warnings to the sweep. */
void trial_note_files(struct engine *engine,
                      const struct trial *trial,
                      const struct rec_notes *notes,
                      struct effects *effects);
/* For the record of the report's files; see `struct record`. */
uint64_t report_receipt(const struct trial *trial, const struct report *report);
/* Stores the files that a lost attempt reports before its end arrives, if the trial's
 * history still includes that attempt. They never replace the files of a later attempt.
 */
void engine_take_late_files(struct engine *engine,
                            const struct trial *trial,
                            const struct report *report,
                            struct effects *effects);
/* If the attempt ended with a value, appends the attempts whose files were lost. */
void warn_of_lost_files(const struct trial *trial,
                        const struct rec_ended *ended,
                        struct strbuf *cause);

#endif
