/* SPDX-License-Identifier: Apache-2.0 */
/* recording.h – recorded trainings as a problem; bench/tuning/record.py has the format.
 * Values are positive losses. */
#ifndef BENCH_SAMPLERS_RECORDING_H
#define BENCH_SAMPLERS_RECORDING_H

#include <stdint.h>

#include "base/err.h"
#include "pruners/simulate.h"

struct recording;

/* Free *out with recording_destroy. Errors name the file. */
enum err_code recording_read(const char *path, struct recording **out, struct err *err);
void recording_destroy(struct recording *recording);

/* The `space` of a sweep file; the caller frees it. Parameters are indexes of the
 * recorded choices, so all have a linear scale. */
char *recording_space(const struct recording *recording);

/* The program's defaults as a point, also of inactive parameters; the caller frees it.
 */
double *recording_guess(const struct recording *recording);

/* The least true value. */
double recording_least(const struct recording *recording);

/* The true value at x: the geometric mean over the seeds of the last report. */
double recording_value(const struct recording *recording, const double *x);

/* The training at x with the seed that `draw` picks. Its point is left NULL. */
struct sim_curve
recording_train(const struct recording *recording, const double *x, uint64_t draw);

#endif
