/* SPDX-License-Identifier: Apache-2.0 */
/* metric_source.h – which lines of a trial's output its metrics were read from. Pure.
 */
#ifndef PROJECT_PLAN_METRIC_SOURCE_H
#define PROJECT_PLAN_METRIC_SOURCE_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "base/str.h"

struct sweep_spec;

/* {NAME: the last line that gave it}, read as an agent does; new reference. */
enum err_code origin_find(const struct sweep_spec *spec,
                          struct str output,
                          json_t **lines_out,
                          struct err *err) MUST_USE;

/* The part of a metric's line that begins with its name, or all of it. */
struct str origin_excerpt(const char *name, struct str line);

/* Of the names (members of an object) the one that may be meant; NULL: none. */
const char *origin_alike(const char *metric, json_t *names);

#endif
