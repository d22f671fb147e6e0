/* SPDX-License-Identifier: Apache-2.0 */
/* tokenize.c – tries the line formats in turn: JSON, NAME=VALUE, words, columns. Pure.
 */
#include "metrics/tokenize/tokenize.h"

#include "metrics/tokenize/internal.h"

static bool has_only_steps(const struct metric_names *names)
{
    for (size_t i = 0; i < names->pairs.len; i++) {
        if (metric_step_rank(names->pairs.ptr[i].name) == STEP_NONE) {
            return false;
        }
    }
    return true;
}

/* Pairs without a sign between name and number. */
static void tokenize_without_separators(struct line_scan *scan, struct str line)
{
    struct str text = str_trim(line);
    char last = text.ptr[text.len - 1];
    if ((last >= '0' && last <= '9') || last == '%' || last == ')'
        || (text.len > 4
            && word_is_not_finite(str_from_n(text.ptr + text.len - 3, 3)))) {
        tokenize_words(scan, text);
    }
    if (scan->names->pairs.len == 0) {
        tokenize_columns(scan, line);
    }
}

/* Pairs of an object; else, as in a dict of Python, of the line. */
void tokenize_line(struct line_scan *scan, struct str line)
{
    struct str text = str_trim(line);
    if (text.len == 0 || (text.ptr[0] == '{' && tokenize_json(scan, text))) {
        return;
    }
    metric_pairs_reset(scan->names); /* of a part of an object */
    /* With other numbers it might be an object. */
    scan->names->learning &= !str_starts(text, STR_LIT("{\""));
    tokenize_pairs(scan, line);
    bool only_steps = has_only_steps(scan->names);
    if (scan->partial) {
        /* As a complete line it may have more pairs. */
        scan->names->learning &= !only_steps;
    } else if (only_steps) {
        tokenize_without_separators(scan, line);
    }
    if (scan->names->wanted.len == 0) {
        return;
    }
    if (scan->printed) {
        tokenize_mentions(scan, line);
    }
    if (scan->names->pairs.len > 0) {
        tokenize_more_values(scan);
    }
}
