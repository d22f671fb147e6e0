/* SPDX-License-Identifier: Apache-2.0 */
/* report.h – what an agent says of one attempt: its entries, numbered without gaps over
 * the attempt's whole life. Agent and coordinator use the same struct; what becomes of
 * an entry is a record of core/record.h, so its parts are those of records. */
#ifndef CORE_REPORT_H
#define CORE_REPORT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/ids.h"
#include "core/record.h"

/* Entries numbered from first_seq in the order started, points, notes, ended. Texts and
 * arrays are borrowed. */
struct report {
    struct attempt_key key;
    uint64_t first_seq;
    bool has_started;
    struct rec_started started;
    struct rec_points points; /* len 0: none; only the columns are said */
    struct rec_notes notes;   /* no run_key is said */
    bool has_ended;
    /* What the coordinator makes of the end is not said: state, counts, fenced,
     * standby, advanced, from_scratch, value and step. start_ms comes from `started`.
     */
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
