/* SPDX-License-Identifier: Apache-2.0 */
/* matrix_report.h – the cells of a matrix in the output of commands. */
#ifndef CLI_TABLES_MATRIX_REPORT_H
#define CLI_TABLES_MATRIX_REPORT_H

#include "cli/tables/tables.h"

/* The current cells, as the query `cells` has them; owned. Only a matrix has any. */
json_t *matrix_report_cells(struct look *look, const char *ref) MUST_USE;
/* Appends them as a table. */
void matrix_report_list(struct look *look, const char *ref, struct strbuf *out);
/* The query `best`. For a matrix it lists the best of each cell, with its name in
 * `cell`. */
enum err_code matrix_report_best(struct look *look,
                                 const json_t *args,
                                 json_t **out,
                                 struct err *err) MUST_USE;

/* The final report, in which `sweep` is the matrix. Appends its counts and table. */
void matrix_report_table(const struct final_report *report, struct strbuf *out);
/* Prints the cells' problems on stderr, except the kinds of warnings in `printed`.
 * Returns whether all cells have finished with a result. */
bool matrix_report_warn(const struct final_report *report, const json_t *printed);

#endif
