/* SPDX-License-Identifier: Apache-2.0 */
/* points_file.h – reads points or results from CSV, JSON or an Optuna storage. */
#ifndef CLIENT_POINTS_POINTS_FILE_H
#define CLIENT_POINTS_POINTS_FILE_H

#include "base/err.h"
#include "base/json.h"
#include "base/map.h"
#include "client/points/optuna_study.h"
#include "core/table/csv.h"
#include "core/table/options.h"

struct points_file {
    struct csv_table table; /* rows of JSON have values, those of a table only texts */
    const struct table_options *options; /* borrowed; set unless it is JSON */
    bool is_json;
    bool
        is_sweep; /* the rows are trials of a sweep or study: only `state` is a state */
    const char *unit; /* what table.lines counts: "line", "item" of a list, "trial" */
    json_t *study;    /* whose trials the rows are, without their results; or NULL */
};

/* Reads JSON (json_rows.h), a table or a study (optuna_study.h), whichever the file
 * holds; "-" is standard input. `known` are the names by which a table's header is
 * found (csv.h). Cells of a table that hold the text of a dict are objects, as in JSON.
 * `options` may be NULL.
 */
enum err_code points_file_read(const char *path,
                               struct study_choice study,
                               const struct map_str *known,
                               const struct table_options *options,
                               struct points_file *out,
                               struct err *err) MUST_USE;
/* Reads JSON or a table from NUL-terminated UTF-8 text. */
enum err_code points_file_parse(struct str text,
                                const struct map_str *known,
                                const struct table_options *options,
                                struct points_file *out,
                                struct err *err) MUST_USE;
void points_file_fini(struct points_file *file);
#define AUTO_POINTS_FILE CLEANUP(points_file_fini)

#endif
