/* SPDX-License-Identifier: Apache-2.0 */
/* source.h – what a program's source says when its help does not: defaults, and the
 * names of the numbers it prints. Nothing is understood, only found: calls that declare
 * an option look alike in Python and R. */
#ifndef PROJECT_INFER_SOURCE_H
#define PROJECT_INFER_SOURCE_H

#include <stdbool.h>

#include "base/str.h"
#include "project/infer/settings.h"

/* All source files together; what lies beyond is not read. */
#define SOURCE_BYTES_MAX ((size_t)4 * 1024 * 1024)

/* Adds options that the source declares, for a program that does not run here. */
void source_read(struct str source, struct settings *out);
/* False: it does not look at its command line, and --help would start what it does. */
bool source_takes_options(struct str source);
/* Fills in defaults, types and choices that are not known yet. */
void source_describe(struct str source, struct settings *settings);

/* The metric that a program prints and that a sweep is most likely after. */
struct objective_guess {
    char metric[128]; /* "": none was found */
    bool max;         /* greater is better */
    bool sure; /* it is measured on other data than the training's, or the only one */
    char others[256]; /* further ones, ", " between them */
};
struct objective_guess source_objective(struct str source);

/* Whether greater is better, from a metric's name; *known_out: the name tells. */
bool metric_is_max(struct str name, bool *known_out);

#endif
