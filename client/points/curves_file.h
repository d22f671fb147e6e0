/* SPDX-License-Identifier: Apache-2.0 */
/* curves_file.h – reads learning curves from a file or from an earlier sweep. */
#ifndef CLIENT_POINTS_CURVES_FILE_H
#define CLIENT_POINTS_CURVES_FILE_H

#include "base/err.h"
#include "base/vec.h"
#include "client/connection/where.h"
#include "core/spec/sweep_spec.h"
#include "pruners/simulate.h"

struct curves_file {
    VEC(struct sim_curve) curves; /* in the file's order; at least one */
    size_t gaps;     /* rows without a value, as steps between evaluations */
    char *no_points; /* why not all have a point in the sweep's space; NULL: they do */
};

/* Reads a table or JSON (points_file.c), also those of `winnow export --points`. A row
 * is one point: `config` (or `id`, `trial_id`, `run_id`), `step` (or what Ray Tune and
 * W&B call it, or `epoch`), `value` (or the metric's own name) and, if known, `seconds`
 * since the start of its training. A JSON line may also be a whole curve: `id`, `steps`
 * and `values`, and `seconds`, as arrays. The first row of a training may have its
 * parameters: an object `params`, or columns NAME or params.NAME. Losses and objectives
 * are made as the sweep reads its metric. ERR_INVALID with the row: a step twice or
 * below 0, seconds that go back or are there for some points of a training only; or no
 * training has more than one step. */
enum err_code curves_file_read(const char *path,
                               const struct sweep_spec *spec,
                               struct curves_file *out,
                               struct err *err);
/* The curves of the sweep's finished trials, of the newest attempt of each. */
enum err_code curves_file_ask(const struct where *where,
                              const char *sweep,
                              const struct sweep_spec *spec,
                              struct curves_file *out,
                              struct err *err);
void curves_file_fini(struct curves_file *file);

#endif
