/* SPDX-License-Identifier: Apache-2.0 */
/* try_point.h – chooses the parameters of `winnow plan --try`. A value that equals the
 * program's default would look delivered even if the program ignored it. */
#ifndef CLIENT_PLAN_TRY_POINT_H
#define CLIENT_PLAN_TRY_POINT_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "core/spec/sweep_spec.h"

/* Maps parameters to the program's defaults, where known: the value in an input file in
 * `directory` (may be NULL), or else the guess. New reference. */
json_t *try_defaults(const struct sweep_spec *spec, const char *directory) MUST_USE;

/* The sweep's first point, with the values that look like their default moved to a
 * nearby one, as far as the space allows. `x_out` has room for all parameters. */
enum err_code try_point(const struct sweep_spec *spec,
                        const json_t *defaults,
                        double *x_out,
                        struct err *err) MUST_USE;

/* Moves the parameter `name` of the point to a nearby value, and others only if the
 * space requires it. False: it has no other value. */
bool try_point_move(const struct sweep_spec *spec, const char *name, double *x);

/* The internal value `x` of parameter i as JSON. New reference. */
json_t *try_value_json(const struct space *space, size_t i, double x) MUST_USE;

#endif
