/* SPDX-License-Identifier: Apache-2.0 */
/* metric_presets.h – how the lines of well-known programs are read: `metrics:
 * [{preset: NAME}]`, and by `output` where it recognises them.
 *
 * A preset knows some sorts of lines; the first whose pattern `line` matches counts.
 * From the end of that match on, `pair` is searched again and again (each search starts
 * where the last match ended). What the named groups of both patterns mean:
 *
 *   step         the step of all points of the line; a fraction is rounded up,
 *                except for `pruner: auto` (metrics/state/epoch_steps.c)
 *   name, value  a point of that name; where they stand on two lines, the name comes
 *                first
 *   set          what the value was measured on: goes before the name, with `joint`;
 *                on a line without values it holds for the names below
 *   folds        so many folds of cross-validation follow: the points are their means
 *   of           what a fold is one of, apart from its step
 *   candidates   several: of a search, whose result is the greatest mean so far
 *   other        beside `name` a point called GROUP_name, else one called GROUP
 *
 * A line without a step takes the one that its preset read last, else the count of
 * earlier points of the name. A value that a program repeats for the same step is one
 * point.
 */
#ifndef CORE_SPEC_METRIC_PRESETS_H
#define CORE_SPEC_METRIC_PRESETS_H

#include <stddef.h>

enum preset_hold {
    PRESET_HOLD_NOT,
    /* The line may be printed again with better values: the last one for its step
     * counts, and is read when a line with another step, or the end, has come. */
    PRESET_HOLD_LAST,
    /* The step stands on some line of the same block: all are read at its end, a line
     * that is not held. */
    PRESET_HOLD_BLOCK,
    PRESET_HOLD_NR
};

/* One sort of line. */
struct preset_line {
    const char *hint; /* stands in every such line; looked for before the patterns */
    const char *line; /* PCRE2 */
    const char *pair; /* PCRE2, or NULL: the groups of `line` are all */
    /* Where nobody named the preset it is recognised by this sort of line, which begins
     * so; several beginnings stand on lines of their own, '#' is a number, '~' any
     * blanks, '$' the end. NULL: not by this one, since others print it too. */
    const char *begins;
    const char *sign; /* PCRE2 that must match as well then; NULL: nothing more */
    char joint;       /* NUL: '-' */
    enum preset_hold hold;
    bool fractional; /* the step is an epoch that may have a fraction */
};

struct metric_preset {
    const char *name;
    const char *summary; /* one line for the docs, with an example */
    const struct preset_line *lines;
    size_t lines_len;
};

/* Most sorts of lines that a preset has. */
#define PRESET_LINES_MAX 12

/* The table, in the order of the docs. */
extern const struct metric_preset metric_presets[];
extern const size_t metric_presets_len;

/* NULL when there is no such preset. */
const struct metric_preset *metric_preset_find(const char *name);

#endif
