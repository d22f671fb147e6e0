/* SPDX-License-Identifier: Apache-2.0 */
/* import.h – reads earlier results, for `winnow import` and `import` of a sweep file.
 */
#ifndef CLIENT_POINTS_IMPORT_H
#define CLIENT_POINTS_IMPORT_H

#include "base/json.h"
#include "client/connection/where.h"
#include "core/spec/sweep_spec.h"
#include "core/table/options.h"

/* The sweep that gets the results. */
struct import_target {
    const struct where *where; /* where other sweeps are looked up */
    const struct sweep_spec *spec;
    const char *id;        /* NULL: it does not exist yet */
    const char *directory; /* that paths are relative to; NULL: the working directory */
    const struct table_options *options; /* for a table; NULL: none */
    bool may_sample; /* as in optuna_study.h; the report then has "sample_share" */
};

/* Appends what STEER_IMPORT takes (coordinator/engine/event.h) to the array `items`,
 * and counts the rows that are left out in `report` (import_rows.h). The first new
 * item may have "space", the parameters that the source adds to an open space. */
MUST_USE
enum err_code import_read(const struct import_target *target,
                          const struct import_source *source,
                          json_t *items,
                          json_t *report,
                          struct err *err);

/* Reads all sources that the target's file names, each of which must give something.
 * Appends lines that describe them to the array `lines`. */
MUST_USE
enum err_code import_read_all(const struct import_target *target,
                              json_t *items,
                              json_t *lines,
                              struct err *err);

#endif
