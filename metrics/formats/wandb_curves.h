/* SPDX-License-Identifier: Apache-2.0 */
/* wandb_curves.h – turns the values that one attempt logs to W&B into points with
 * steps. Pure. */
#ifndef METRICS_FORMATS_WANDB_CURVES_H
#define METRICS_FORMATS_WANDB_CURVES_H

#include "metrics/formats/metric_sink.h"

struct wandb_curves;

struct wandb_curves *wandb_curves_create(void) MUST_USE;
/* NULL allowed. */
void wandb_curves_destroy(struct wandb_curves *curves);

/* The following values belong to the W&B run with this id. */
void wandb_curves_select_run(struct wandb_curves *curves,
                             struct str id,
                             const struct metric_sink *sink);
/* define_metric: `name`, which may end in `*`, takes its steps from `step_metric`. */
void wandb_curves_define(struct wandb_curves *curves,
                         struct str name,
                         struct str step_metric);

/* Adds a value to the open row. The name must be valid. A NULL value is JSON's null,
 * which W&B writes both for None and for NumPy's NaN. */
void wandb_curves_add(struct wandb_curves *curves,
                      struct str name,
                      const double *value);
/* The value of this name is a float, also if it is whole, as in `epoch: 1.0`. */
void wandb_curves_note_float(struct wandb_curves *curves, struct str name);
/* Emits the open row. `step` is the program's `step=`, or NULL. */
void wandb_curves_commit(struct wandb_curves *curves,
                         const int64_t *step,
                         const struct metric_sink *sink);
/* run.summary[name] = value. The name must be valid. */
void wandb_curves_summary(struct wandb_curves *curves,
                          struct str name,
                          double value,
                          const struct metric_sink *sink);
/* No values follow. */
void wandb_curves_end(struct wandb_curves *curves, const struct metric_sink *sink);

/* Whether the program has logged a number under this name. */
bool wandb_curves_has(const struct wandb_curves *curves, const char *name);
/* Whether more than one W&B run has done so. */
bool wandb_curves_has_several_runs(const struct wandb_curves *curves, const char *name);
/* Whether a run has done so with a lower `step=` than before. W&B drops such values. */
bool wandb_curves_went_back(const struct wandb_curves *curves, const char *name);

#endif
