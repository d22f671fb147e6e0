/* SPDX-License-Identifier: Apache-2.0 */
/* series_note.h – reports which of several series a metric was read from. */
#ifndef METRICS_EMIT_SERIES_NOTE_H
#define METRICS_EMIT_SERIES_NOTE_H

#include "metrics/state/state.h"

/* Adds a note to names->notes, unless the choice is obvious or was reported already.
 * `complete`: no more points follow. */
void series_note(struct metric_names *names,
                 struct series_choice *choice,
                 bool complete);

#endif
