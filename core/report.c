/* SPDX-License-Identifier: Apache-2.0 */
/* report.c – counts the entries of a report. */
#include "core/report.h"

uint64_t report_entries(const struct report *report)
{
    return (uint64_t)report->has_started + report->points.len + report->notes.len
           + (uint64_t)report->has_ended;
}
