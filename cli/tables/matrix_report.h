/* SPDX-License-Identifier: Apache-2.0 */
/* matrix_report.h – the cells of a matrix in the output of commands. */
#ifndef CLI_TABLES_MATRIX_REPORT_H
#define CLI_TABLES_MATRIX_REPORT_H

#include "cli/io/pages.h"
#include "cli/tables/tables.h"

/* Appends the current cells as a table. */
void matrix_report_list(struct look *look, const char *ref, struct strbuf *out);
/* The query `best`. For a matrix it lists the best of each cell, with its name in
 * `cell`. */
enum err_code matrix_report_best(struct look *look,
                                 const json_t *args,
                                 json_t **out,
                                 struct err *err);
/* Prints on stderr why those may be misleading. `args` are as for `findings`. */
void matrix_report_caveats(struct look *look, const json_t *args);

/* A command that lists something of one sweep. */
struct sweep_listing {
    const struct opts *opts;
    struct list list;
    enum err_code (*read)(const struct sweep_listing *self,
                          const char *sweep,
                          json_t **rows_out,
                          struct err *err);
    /* For people; returns the exit status. */
    int (*print)(const struct sweep_listing *self, const char *sweep);
    struct shared_page *page; /* set by sweep_listing_run; see struct pages */
};
/* Runs it and returns the exit status. The cells of a matrix are printed under
 * headings, or exported as one list with their names in `cell`. */
int sweep_listing_run(const struct sweep_listing *listing,
                      const char *ref,
                      enum output_format format);

/* The final report, in which `sweep` is the matrix. Appends its counts and table. */
void matrix_report_table(const struct final_report *report, struct strbuf *out);
/* Prints the cells' problems on stderr, except the kinds of warnings in `printed`.
 * Returns whether the cells in `only` (NULL: all) have finished with a result. */
bool matrix_report_warn(const struct final_report *report,
                        const json_t *printed,
                        const json_t *only);

#endif
