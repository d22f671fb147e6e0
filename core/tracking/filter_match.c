/* SPDX-License-Identifier: Apache-2.0 */
/* filter_match.c – the operators of a filter, for numbers, strings and parameters. */
#include "core/tracking/tracking.h"

#include <math.h>

#include "base/ascii.h"
#include "base/base.h"

static bool same_number(struct str a, struct str b)
{
    int64_t integers[2];
    double reals[2];
    /* Seeds may differ in digits that a double does not have. */
    if (num_parse_i64(a, &integers[0]) == ERR_OK
        && num_parse_i64(b, &integers[1]) == ERR_OK) {
        return integers[0] == integers[1];
    }
    return num_parse_f64(a, &reals[0]) == ERR_OK
           && num_parse_f64(b, &reals[1]) == ERR_OK && reals[0] == reals[1];
}

bool param_matches(enum value_kind kind, const char *stored, const char *wanted)
{
    if (strcmp(stored, wanted) == 0) {
        return true;
    }
    if (kind == VALUE_INT || kind == VALUE_FLOAT) {
        return same_number(str_from(stored), str_from(wanted));
    }
    return kind != VALUE_NONE && kind != VALUE_STR && value_text_same(stored, wanted);
}

bool param_has_other_spellings(const char *wanted)
{
    double number = 0;
    return num_parse_f64(str_from(wanted), &number) == ERR_OK || wanted[0] == '['
           || value_text_same(wanted, "true") || value_text_same(wanted, "false")
           || value_text_same(wanted, "null");
}

static const char *next_character(const char *text)
{
    do {
        text++;
    } while (((unsigned char)*text & 0xC0U) == 0x80U);
    return text;
}

/* `%` stands for any characters, `_` for one. Goes back to the last `%` only, which is
 * enough, so no pattern is slow. */
static bool is_like(const char *text, const char *pattern, bool ignore_case)
{
    const char *star = NULL;
    const char *from = text;
    while (*text != '\0') {
        if (*pattern == '%') {
            star = ++pattern;
            from = text;
        } else if (*pattern == '_') {
            pattern++;
            text = next_character(text);
        } else if (*pattern == *text
                   || (ignore_case && ascii_lower(*pattern) == ascii_lower(*text))) {
            pattern++;
            text++;
        } else if (star != NULL) {
            pattern = star;
            from = next_character(from);
            text = from;
        } else {
            return false;
        }
    }
    return pattern[strspn(pattern, "%")] == '\0';
}

static bool
is_listed(const struct filter_clause *clause, enum value_kind kind, const char *text)
{
    bool found = clause->text != NULL && param_matches(kind, text, clause->text);
    for (size_t i = 0; i < clause->list.len && !found; i++) {
        found = param_matches(kind, text, clause->list.ptr[i]);
    }
    return found;
}

static bool compare(enum filter_op op, double a, double b)
{
    return op == FILTER_EQ   ? a == b
           : op == FILTER_NE ? a != b
           : op == FILTER_GT ? a > b
           : op == FILTER_GE ? a >= b
           : op == FILTER_LT ? a < b
           : op == FILTER_LE ? a <= b
                             : op == FILTER_IS_NOT_NULL;
}

bool filter_matches_number(const struct filter_clause *clause, double number)
{
    return compare(clause->op, number, clause->number);
}

bool filter_matches_text(const struct filter_clause *clause,
                         enum value_kind kind,
                         const char *text)
{
    enum filter_op op = clause->op;
    if (filter_is_numeric(clause)) {
        double number = 0;
        return num_parse_f64_ext(str_from(text), &number) == ERR_OK && !isnan(number)
               && filter_matches_number(clause, number);
    }
    if (filter_is_text_equality(clause)) {
        return is_listed(clause, kind, text) == (op == FILTER_EQ || op == FILTER_IN);
    }
    if (clause->text == NULL) {
        return op == FILTER_IS_NOT_NULL;
    }
    if (op == FILTER_LIKE || op == FILTER_ILIKE) {
        return is_like(text, clause->text, op == FILTER_ILIKE);
    }
    int order = strcmp(text, clause->text);
    return compare(op, order, 0);
}
