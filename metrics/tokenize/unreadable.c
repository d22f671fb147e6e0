/* SPDX-License-Identifier: Apache-2.0 */
/* unreadable.c – keeps track of values that the tokenizers give up on. Pure.
 *
 * If they were dropped silently, an earlier value would pass for the trial's result. */
#include "metrics/tokenize/tokenize.h"

bool looks_numeric(struct str text)
{
    if (str_starts(text, STR_LIT("None")) || str_starts(text, STR_LIT("null"))
        || str_starts(text, STR_LIT("N/A"))) {
        return true;
    }
    /* R's missing value, and a number that does not fit into Fortran's format */
    struct str word = str_sub(text, 0, str_chr(text, ' '));
    if (str_eq_c(word, "NA") || str_eq_c(word, "NA,")
        || str_starts(word, STR_LIT("****"))) {
        return true;
    }
    size_t at = str_at(text, 0) == '[' ? 1 : 0;
    at += str_at(text, at) == '-' || str_at(text, at) == '+' ? 1u : 0u;
    at += str_at(text, at) == '.' ? 1u : 0u;
    return ascii_is_digit(str_at(text, at));
}

void push_unreadable(struct line_scan *scan, struct metric_pair pair)
{
    struct metric_names *names = scan->names;
    if (scan->printed && metric_is_wanted(names, &pair)) {
        names->learning = false;
        pair.unreadable = true;
        /* A drawing may end in the middle of a number. */
        if (!scan->partial) {
            vec_push(&names->pairs, pair);
        }
    }
}
