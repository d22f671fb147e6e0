/* SPDX-License-Identifier: Apache-2.0 */
/* live_warnings.h – reports each warning of a running sweep once. */
#ifndef CLIENT_REPORTS_LIVE_WARNINGS_H
#define CLIENT_REPORTS_LIVE_WARNINGS_H

#include "base/json.h"
#include "base/times.h"

/* Zeroed at first. */
struct live_warnings {
    json_t *reported;        /* their kinds, as keys */
    struct mono first, last; /* polls */
};

/* Returns the text of the warnings that are new, as an owned array, or NULL. Call it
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

#endif
