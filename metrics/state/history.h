/* SPDX-License-Identifier: Apache-2.0 */
/* history.h – what the parser of one attempt knows from other attempts: from earlier
 * ones of its trial, and from the sweep's other trials on this agent. */
#ifndef METRICS_STATE_HISTORY_H
#define METRICS_STATE_HISTORY_H

#include "metrics/state/metric_names.h"
#include "metrics/state/series.h"

/* Shared by the trials of a sweep's revision. Zeroed: nothing is known. */
struct series_history {
    uint64_t validated[ORIGIN_NR]; /* bits of the metrics with a validation curve */
    bool completed;                /* a program has run to its end */
};

/* The history must outlive the names. */
void metric_names_share(struct metric_names *names, struct series_history *history);

/* The state that a resumed attempt needs to continue the steps and series, as JSON
 * (mem_free); NULL: it needs none. `ended`: no more points follow. */
char *metric_names_save(const struct metric_names *names, bool ended);
/* Whether that state has changed since the last call. */
bool metric_names_take_change(struct metric_names *names);
/* Before the first line; text that is not such a state is ignored. */
void metric_names_resume(struct metric_names *names, struct str state);

/* After a resumed attempt: takes the warnings about points that may not continue the
 * earlier ones, one in each call (*next starts at 0; mem_free the text). */
bool metric_names_resume_warning(const struct metric_names *names,
                                 size_t *next,
                                 struct metric_note *note_out);

#endif
