/* SPDX-License-Identifier: Apache-2.0 */
/* points_file.h – reads a CSV or JSON file of points or results. */
#ifndef PROJECT_POINTS_POINTS_FILE_H
#define PROJECT_POINTS_POINTS_FILE_H

#include "base/err.h"
#include "base/json.h"
#include "base/map.h"
#include "core/table/csv.h"

struct points_file {
    struct csv_table table; /* rows of JSON have values, those of a table only texts */
    bool is_json;
    bool is_sweep;    /* the rows are trials of a sweep, of which `state` says it all */
    const char *unit; /* what table.lines counts: "line", "item" of a list, "trial" */
};

/* Reads JSON (json_rows.h) or a table, whichever the file holds; "-" is standard input.
 * `known` are the names by which a table's header is found (csv.h). Cells of a table
 * that hold the text of a dict are objects, as in JSON. */
enum err_code points_file_read(const char *path,
                               const struct map_str *known,
                               struct points_file *out,
                               struct err *err) MUST_USE;
/* The same of UTF-8 text, behind which is a zero. */
enum err_code points_file_parse(struct str text,
                                const struct map_str *known,
                                struct points_file *out,
                                struct err *err) MUST_USE;
void points_file_fini(struct points_file *file);
#define AUTO_POINTS_FILE CLEANUP(points_file_fini)

#endif
