/* SPDX-License-Identifier: Apache-2.0 */
/* export.h – the columns and rows of `winnow export`. */
#ifndef CLIENT_REPORTS_EXPORT_H
#define CLIENT_REPORTS_EXPORT_H

#include "base/base.h"
#include "base/json.h"

struct look;

struct export_columns {
    VEC(char *) names;    /* owned */
    struct map_str known; /* the same as a set */
};

/* Adds the columns that every export of metric points, or of runs, starts with. */
void export_base_columns(bool points, struct export_columns *columns);
/* Adds the columns that identify a nested run's parent. */
void export_parent_columns(struct export_columns *columns);
/* Collects the names of the params, metrics and tags of `runs` in the object `names`, …
 */
void export_collect_names(const json_t *runs, json_t *names);
/* … and adds their columns. */
void export_add_collected(const json_t *names, struct export_columns *columns);
/* Adds the params, metrics and tags of a run or of a sweep's trials; of all runs if
 * `ref` is NULL. */
enum err_code export_add_columns(struct look *look,
                                 const char *ref,
                                 struct export_columns *columns,
                                 struct err *err);
void export_columns_fini(struct export_columns *columns);

/* Adds state, objective, value and step to the trials among `runs`: MLflow's status
 * does not distinguish pruned from cancelled, and its metrics do not identify the
 * result. `objectives` caches the metric of each sweep between calls. */
enum err_code export_add_outcomes(struct look *look,
                                  json_t *runs,
                                  json_t *objectives,
                                  struct err *err);

typedef enum err_code export_rows_fn(void *ctx, const json_t *rows, struct err *err);

/* Passes all metric points of a run to `fn`, one page at a time. */
enum err_code export_points(struct look *look,
                            const json_t *run,
                            export_rows_fn *fn,
                            void *ctx,
                            struct err *err);

#endif
