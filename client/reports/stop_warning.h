/* SPDX-License-Identifier: Apache-2.0 */
/* stop_warning.h – warns when a sweep's pruner gets no learning curve to judge. */
#ifndef CLIENT_REPORTS_STOP_WARNING_H
#define CLIENT_REPORTS_STOP_WARNING_H

#include "base/json.h"
#include "client/connection/where.h"
#include "core/spec/sweep_spec.h"

/* `metrics` are those of a trial that ran to its end, as the look-up `metrics` returns
 * them. The caller frees the warning; NULL: there is none. */
char *stop_warning(const struct sweep_spec *spec, const json_t *metrics) MUST_USE;

/* Adds that warning to the notes of a sweep's findings, judging by its best trial. */
void stop_warning_add_note(struct look *look, const char *sweep_id, json_t *findings);

#endif
