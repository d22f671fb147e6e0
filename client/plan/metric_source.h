/* SPDX-License-Identifier: Apache-2.0 */
/* metric_source.h – finds the output line that each metric was read from. Pure. */
#ifndef CLIENT_PLAN_METRIC_SOURCE_H
#define CLIENT_PLAN_METRIC_SOURCE_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "base/str.h"

struct sweep_spec;

/* Returns an owned object that maps each metric to {line, value}: its last
 * source line, and the value there. */
enum err_code metric_source_lines(const struct sweep_spec *spec,
                                  struct str output,
                                  json_t **lines_out,
                                  struct err *err) MUST_USE;

/* The part of a metric's line that begins with its name, or all of it. */
struct str metric_source_excerpt(const char *name, struct str line);

/* The key of `names` that most resembles `metric`; NULL if none is similar. */
const char *metric_similar_name(const char *metric, json_t *names);

#endif
