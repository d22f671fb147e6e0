/* SPDX-License-Identifier: Apache-2.0 */
/* line_pipeline.c – runs a line through the stages: tokenize, name, emit. Pure. */
#include "metrics/metrics.h"

#include "base/minmax.h"
#include "base/text.h"
#include "metrics/emit/emit.h"
#include "metrics/internal.h"
#include "metrics/name/name.h"
#include "metrics/tokenize/tokenize.h"

static void take_pairs(struct line_scan *scan)
{
    struct metric_names *names = scan->names;
    size_t from = scan->points->items.len;
    scan->phase = scan->printed ? names->section : DATA_PHASE_NONE;
    /* A line with a step may be where training continues, unless that has a heading
     * too. */
    if (scan->phase != DATA_PHASE_NONE && names_phase_or_step(scan->line)) {
        scan->phase = names->has_training_heading ? scan->phase : DATA_PHASE_NONE;
        names->section = DATA_PHASE_NONE;
    }
    units_read(scan);
    name_pairs(scan);
    join_outcomes(scan);
    scan_settle(scan, from);
}

/* "Top 5: 0.9" belongs to the heading above it, although it gives no metric. */
static bool is_unread_field(struct str line)
{
    size_t at = MIN_OF(str_find(line, STR_LIT(": ")), str_chr(line, '='));
    struct str value = str_trim(str_sub(line, at + 1, line.len));
    char first = str_at(value, str_at(value, 0) == '-' ? 1 : 0);
    return (ascii_is_digit(first) || first == '[') && !names_phase_or_step(line);
}

static void take_heading(struct metric_names *names, struct str line)
{
    names->section = heading_phase(line);
    if (names->section == DATA_PHASE_TRAIN) {
        /* After "Start training" only the first lines would get the phase. */
        names->section = DATA_PHASE_NONE;
        names->meant += names->has_training_heading ? 0u : 1u;
        names->has_training_heading = true;
    }
}

static void scan_unknown(struct line_scan *scan, struct str line)
{
    struct metric_names *names = scan->names;
    shape_begin(names, line);
    tokenize_line(scan, line);
    if (names->pairs.len > 0) {
        take_pairs(scan);
    } else if (scan->partial) {
        return;
    } else {
        if (scan->printed && names->wanted.len > 0
            && (names->section == DATA_PHASE_NONE || !is_unread_field(line))) {
            take_heading(names, line);
        }
        /* After a timestamp, matching many numbers costs more than the full parse. */
        names->learning &= !ascii_is_digit(str_at(line, 0));
    }
    names->learned.printed = scan->printed;
    shape_learn(names, line);
}

static void scan_line(struct line_scan *scan, struct str line)
{
    struct metric_names *names = scan->names;
    scan->line = line;
    const struct line_shape *shape = scan_shape(scan, line);
    if (shape == NULL) {
        scan_unknown(scan, line);
        return;
    }
    if (!shape->has_pairs) {
        if (scan->partial) {
            return;
        }
        tokenize_columns(scan, line); /* it may be a header or a row */
        if (names->pairs.len > 0) {
            names->learning = false;
            take_pairs(scan);
            return;
        }
    }
    if (scan->printed && names->section != shape->section_after
        && (shape->has_pairs || !is_unread_field(line))) {
        names->section = shape->section_after;
    }
}

static bool is_rule(struct str line)
{
    size_t at = 0;
    while (at < line.len && strchr("-=_*~#+ ", line.ptr[at]) != nullptr) {
        at++;
    }
    return at == line.len;
}

/* A rule ends a section, unless it underlines the heading. */
void scan_output(struct line_scan *scan, struct str line)
{
    struct metric_names *names = scan->names;
    enum data_phase section = names->section;
    bool underlines = names->is_below_heading && is_rule(line);
    scan_line(scan, line);
    if (scan->printed && !scan->partial) {
        names->section = underlines ? section : names->section;
        names->is_below_heading =
            names->section != DATA_PHASE_NONE
            && (underlines || heading_phase(line) == names->section);
    }
}
