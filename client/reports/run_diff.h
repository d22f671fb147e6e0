/* SPDX-License-Identifier: Apache-2.0 */
/* run_diff.h – compares a trial with its reproduction. A `trial` is the result of
 * the query `show`. */
#ifndef CLIENT_REPORTS_RUN_DIFF_H
#define CLIENT_REPORTS_RUN_DIFF_H

#include "base/base.h"
#include "base/json.h"

struct look;

/* Fills `report` (docs/reference/json.md) by comparing `trial` with the only trial of
 * the sweep `new_sweep`. Its `files` stay empty. */
enum err_code run_diff(struct look *look,
                       const json_t *trial,
                       const char *new_sweep,
                       json_t *report,
                       struct err *err);

struct package_filter;
/* Adds the files that differ between two project directories to that report. `filter`
 * applies to the current one. */
enum err_code run_diff_files(const char *original,
                             const char *current,
                             const struct package_filter *filter,
                             json_t *report,
                             struct err *err);

#endif
