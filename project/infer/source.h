/* SPDX-License-Identifier: Apache-2.0 */
/* source.h – finds defaults and metric names in a program's source. It uses patterns
 * rather than a parser, as option declarations look alike in Python and R. */
#ifndef PROJECT_INFER_SOURCE_H
#define PROJECT_INFER_SOURCE_H

#include <stdbool.h>

#include "base/str.h"
#include "project/infer/settings.h"

/* Total size of the source that is read. */
#define SOURCE_BYTES_MAX ((size_t)4 * 1024 * 1024)

/* Adds options that the source declares, for a program that does not run here. */
void source_read(struct str source, struct settings *out);
/* False if the program ignores its command line, so that --help would start
 * training. */
bool source_takes_options(struct str source);
/* Fills in defaults, types and choices that are not known yet. */
void source_describe(struct str source, struct settings *settings);

/* The printed metric that is most likely the objective. */
struct inferred_objective {
    char metric[128]; /* "": none was found */
    bool max;         /* greater is better */
    bool sure;        /* a validation or test metric, or the only one */
    char others[256]; /* other metrics, separated by ", " */
};
struct inferred_objective source_objective(struct str source);

#endif
