/* SPDX-License-Identifier: Apache-2.0 */
/* report.h – an agent's report on one attempt. Its entries are numbered without gaps
 * over the attempt's lifetime. Entries become records, so the parts are those of
 * core/record.h. */
#ifndef CORE_REPORT_H
#define CORE_REPORT_H

#include <stddef.h>
#include <stdint.h>

#include "core/ids.h"
#include "core/record.h"

/* A metric point that an agent has parsed or received. */
struct agent_point {
    const char *name; /* borrowed for the step */
    int64_t step;
    int64_t time_ms;
    double value;
};

/* Entries numbered from first_seq in the order started, points, notes, ended. Texts and
 * arrays are borrowed. */
struct report {
    struct attempt_key key;
    uint64_t first_seq;
    bool has_started;
    struct rec_started started;
    struct rec_points points; /* len 0: none; only the columns are sent */
    struct rec_notes notes;   /* run_key is not sent */
    bool has_ended;
    /* The coordinator's fields are not sent: state, counts, fenced, standby, advanced,
     * from_scratch, value and step. start_ms comes from `started`. */
    struct rec_ended ended;
    const char *cause;             /* of the end: one line for people; NULL: none */
    struct rec_verdict stopped_by; /* the end is the agent's decision; rule NULL: no */
    bool judged;            /* the agent held the points against its limits itself */
    const uint64_t *posted; /* tickets of msg_posted whose points were reported */
    size_t posted_len;
};

/* How many entries it has. */
uint64_t report_entries(const struct report *report);

#endif
