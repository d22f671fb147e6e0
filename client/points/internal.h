/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of client/points/ use. */
#ifndef CLIENT_POINTS_INTERNAL_H
#define CLIENT_POINTS_INTERNAL_H

#include "client/points/points.h"
#include "core/spec/results.h"

/* ---- import_related.c: maps the best points of a related task into this sweep's
 * search space. */

/* points->spec has the space, sampler and seed of this sweep, and the objectives and
 * constraints of the related task. Appends {"params", "related": task} to `items` for
 * each point to try, the best first, and fills in the report (import_rows.c). */
enum err_code import_related(const struct points_for *points,
                             const char *task,
                             json_t *items,
                             json_t *report,
                             struct err *err);

/* ---- import_study.c: maps the objectives, constraints and attributes of an Optuna
 * study to the results of a sweep. */

/* The objectives and constraints of a study, for a spec that borrows them. */
struct study_ranking {
    char *names[OBJECTIVES_MAX + CONSTRAINTS_MAX];
    size_t names_len;
    struct objective more[OBJECTIVES_MAX - 1];
    struct constraint constraints[CONSTRAINTS_MAX];
};
void study_ranking_fini(struct study_ranking *ranking);

/* Makes `view` rank results as the study of a related task does. With a goal in
 * `source`, it has only the source's metric, or else the study's first objective. */
enum err_code import_study_ranking(const json_t *study,
                                   const struct import_source *source,
                                   struct study_ranking *ranking,
                                   struct sweep_spec *view,
                                   struct err *err);

/* Adds the results that `spec` needs to the rows of file->study, and notes on the
 * mapping to `report`. ERR_INVALID: the objectives or their directions differ. */
enum err_code import_study_results(const struct sweep_spec *spec,
                                   const struct import_source *source,
                                   struct points_file *file,
                                   json_t *report,
                                   struct err *err);

/* ---- point_numbers.c: normalises the numbers of a table of points, column by column.
 */

/* Rewrites the file's numbers with decimal points and no thousands separators, and
 * removes the cells that --na names. `used` has the columns that matter, with their
 * `struct param` or NULL. ERR_INVALID, with the line: a number in one of them is
 * ambiguous or contradicts its column. */
enum err_code point_numbers_convert(const struct points_file *file,
                                    const struct map_str *used,
                                    struct err *err);

#endif
