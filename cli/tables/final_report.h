/* SPDX-License-Identifier: Apache-2.0 */
/* final_report.h – the report printed when a sweep ends or pauses: the two best
 * trials, the most important parameters, and suggested commands. */
#ifndef CLI_TABLES_FINAL_REPORT_H
#define CLI_TABLES_FINAL_REPORT_H

#include <stdbool.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "base/strbuf.h"
#include "client/connection/where.h"

struct final_report {
    struct look *look;
    const struct where *where;
    const json_t *sweep;    /* as `show` gives it */
    const json_t *findings; /* the response to `findings`; NULL: there is none */
    size_t width;           /* of the screen; 0: there is none */
    bool has_plot;          /* this program draws plots */
};

/* Appends the best trials and the most important parameters. If no trial has a value,
 * appends nothing and sets *found_out to false. */
enum err_code final_report_best(const struct final_report *report,
                                bool *found_out,
                                struct strbuf *out,
                                struct err *err) MUST_USE;
/* Appends the notes of a response to `findings`, wrapped to that width (0: none). */
void final_report_notes(const json_t *findings, size_t width, struct strbuf *out);
/* Appends how to fetch the files that the best trial wrote in its working copy. */
void final_report_files(const struct final_report *report, struct strbuf *out);
/* Warns on stderr if files of the best trial are missing, or if the sweep's `model` was
 * not registered. Returns whether its registration was denied. */
bool final_report_warn(const struct final_report *report);
/* Appends the three commands that fit how the sweep ended. */
void final_report_next(const struct final_report *report, struct strbuf *out);

#endif
