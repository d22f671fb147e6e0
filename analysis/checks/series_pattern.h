/* SPDX-License-Identifier: Apache-2.0 */
/* series_pattern.h – writes regular expressions for a series. */
#ifndef ANALYSIS_CHECKS_SERIES_PATTERN_H
#define ANALYSIS_CHECKS_SERIES_PATTERN_H

#include "analysis/checks/checks.h"
#include "base/strbuf.h"

/* In the order in which they are tried: a general pattern survives more changes of the
 * output. */
enum pattern_scope {
    SCOPE_LABEL,     /* the name and its number */
    SCOPE_QUALIFIER, /* also the word before the name, or that there is none */
    SCOPE_LINE,      /* the line from its start */
    SCOPE_NR
};

/* Appends a pattern whose group `group` reads the values, and whose group `step` reads
 * their step if they have one that increases. It has no backquotes or control
 * characters. */
void series_pattern(const series_values *values,
                    const char *group,
                    enum pattern_scope scope,
                    struct strbuf *out);

#endif
