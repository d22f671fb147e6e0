/* SPDX-License-Identifier: Apache-2.0 */
/* live_warnings.h – warnings about a running sweep. */
#ifndef CLIENT_REPORTS_LIVE_WARNINGS_H
#define CLIENT_REPORTS_LIVE_WARNINGS_H

#include "base/base.h"
#include "base/json.h"
#include "base/times.h"
#include "core/spec/sweep_spec.h"

struct look;

/* ---- live_warnings.c: reports each warning of a running sweep once. */

/* Zeroed at first. */
struct live_warnings {
    json_t *reported;        /* their kinds, as keys */
    struct mono first, last; /* polls */
};

/* Returns the texts of new warnings by kind, as an owned object, or NULL. Call it
 * often: it reads the home at growing intervals. */
json_t *live_warnings_poll(struct live_warnings *live,
                           const char *home,
                           const char *sweep_id,
                           struct mono now) MUST_USE;
/* The same, regardless of the interval. */
json_t *live_warnings_read(struct live_warnings *live,
                           const char *home,
                           const char *sweep_id) MUST_USE;

/* Marks a kind of warning as reported in another way. */
void live_warnings_skip(struct live_warnings *live, const char *kind);

void live_warnings_fini(struct live_warnings *live);

/* ---- stop_warning.c: warns when a sweep's pruner gets no learning curve to judge. */

/* `metrics` are those of a trial that ran to its end, as the look-up `metrics` returns
 * them. The caller frees the warning; NULL: there is none. */
char *stop_warning(const struct sweep_spec *spec, const json_t *metrics) MUST_USE;

/* ---- result_notes.c: adds that warning to the notes of a sweep's findings. */

/* `sweep` is as `show` gives it. NULL if its text does not parse on its own. */
struct sweep_spec *stored_sweep_spec(const json_t *sweep) MUST_USE;
void result_notes_add(struct look *look, const json_t *sweep, json_t *findings);

#endif
