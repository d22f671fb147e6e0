/* SPDX-License-Identifier: Apache-2.0 */
/* json_rows.h – reads a table from JSON Lines, a JSON array, or one of pandas' JSON
 * formats. */
#ifndef CORE_TABLE_JSON_ROWS_H
#define CORE_TABLE_JSON_ROWS_H

#include "base/err.h"
#include "core/table/csv.h"

/* Reads objects one after another, each on one line or over several, or an array of
 * them; or one object that holds all rows: {"trials": […]}, {"columns": […], "data":
 * [[…]]}, or pandas' {"lr": {"0": 0.1, …}, …}. Of the table `rows` and `lines` are set;
 * *unit_out says what lines counts: "line", or "item" from 1. ERR_INVALID with the
 * place. The text may be loose (loose_json.h). */
enum err_code json_rows_read(struct str text,
                             struct csv_table *out,
                             const char **unit_out,
                             struct err *err) MUST_USE;

#endif
