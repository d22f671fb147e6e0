/* SPDX-License-Identifier: Apache-2.0 */
/* import_rows.h – decides which rows have a usable result, and reports the skipped
 * ones.
 *
 * A report is the JSON object that `winnow import -o json` prints. */
#ifndef CLIENT_POINTS_IMPORT_ROWS_H
#define CLIENT_POINTS_IMPORT_ROWS_H

#include "base/strbuf.h"
#include "client/points/points_for.h"

struct row_result {
    bool usable; /* false: the row was counted in the report as left out */
    bool pruned;
    double value;
};

/* An error is one of the whole file. */
MUST_USE
enum err_code import_row_read(const struct points_for *points,
                              size_t row,
                              json_t *report,
                              struct row_result *out,
                              struct err *err);

/* Counts the row under `key`, and keeps the first reason. */
void import_row_skip(const struct points_for *points,
                     size_t row,
                     const char *key,
                     const char *reason,
                     json_t *report);

void import_report_add(json_t *report, const char *key, long long count);
/* Adds a line that shows the user how the source was interpreted. */
void import_report_note(json_t *report, const char *fmt, ...) PRINTF_LIKE(2, 3);
/* Adds the coordinator's response to one request. */
void import_report_merge(json_t *report, const json_t *response);

/* Appends "6 imported, 1 outside the space, 0 without a value". */
void import_report_print(const json_t *report, struct strbuf *out);
/* Appends the notes and the reasons for leaving rows out to an array of strings. */
void import_report_details(const json_t *report, json_t *lines);
/* ERR_INVALID with the reasons when nothing was imported. */
MUST_USE
enum err_code import_report_check(const json_t *report, struct err *err);

#endif
