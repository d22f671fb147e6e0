/* SPDX-License-Identifier: Apache-2.0 */
/* more_values.c – reads a name with several numbers: "loss (train/val): 0.3/0.6",
 * "Accuracy: 470/1000", "loss: 0.6 -> 0.4". Pure. */
#include "metrics/tokenize/internal.h"

#include "base/minmax.h"
#include "metrics/tokenize/tokenize.h"

/* One value each for training, validation and test. */
#define VALUES_MAX 3u
/* Lines with more pairs are dumps, in which the search would take too long. */
#define PAIRS_MAX 64u

/* The number after the slash that follows `digits`. False: there is none. */
static bool next_value(struct line_scan *scan, struct str *digits, double *value)
{
    struct str line = scan->line;
    size_t at = (size_t)(digits->ptr - line.ptr) + digits->len;
    at += str_at(line, at) == '%' ? 1u : 0u;
    at += str_at(line, at) == ' ' ? 1u : 0u;
    if (str_at(line, at) != '/') {
        return false;
    }
    at += str_at(line, at + 1) == ' ' ? 2u : 1u;
    scan->names->learning = false;
    struct number number = {};
    if (metric_number(str_sub(line, at, line.len), &scan->names->decimal, &number)
        != NUMBER_READ) {
        return false;
    }
    *digits = str_sub(line, at, number.len);
    *value = number.value;
    return true;
}

/* How many phases "train/val" lists; 0 if it lists something else. */
static size_t read_phases(struct str list, enum data_phase *phases)
{
    struct str word;
    size_t len = 0;
    while (str_split_next(&list, '/', &word)) {
        if (len == VALUES_MAX || name_phase(word) == DATA_PHASE_NONE) {
            return 0;
        }
        phases[len++] = name_phase(word);
    }
    return len;
}

static void take_values(struct line_scan *scan, size_t at)
{
    struct metric_pair *first = &scan->names->pairs.ptr[at];
    struct metric_pair values[VALUES_MAX + 1];
    values[0] = *first;
    size_t len = 1;
    for (; len <= VALUES_MAX; len++) {
        values[len] = values[len - 1];
        if (!next_value(scan, &values[len].digits, &values[len].value)) {
            break;
        }
    }
    if (len == 1) {
        return;
    }
    enum data_phase phases[VALUES_MAX];
    struct str suffix =
        str_from_n(first->name.ptr + first->name.len, first->suffix_len);
    if (first->owned != NULL
        || (read_phases(suffix, phases) != len
            && read_phases(trailing_word(first->before), phases) != len)) {
        first->is_count = len == 2 && str_chr(first->digits, '.') == first->digits.len
                          && str_chr(values[1].digits, '.') == values[1].digits.len;
        first->has_second |= !first->is_count;
        return;
    }
    first->phase = phases[0];
    for (size_t i = 1; i < len; i++) {
        values[i].phase = phases[i];
        vec_push(&scan->names->pairs, values[i]);
    }
}

/* "val_loss: 0.6 -> 0.4" has the previous value first. */
static void
take_change(struct line_scan *scan, struct metric_pair *pair, struct str rest)
{
    static const char *const arrows[] = { "->", "-->", "=>", "\xe2\x86\x92" };
    rest = str_trim(rest);
    for (size_t i = 0; i < ARRAY_LEN(arrows); i++) {
        if (!str_starts(rest, str_from(arrows[i]))
            || !metric_is_wanted(scan->names, pair)) {
            continue;
        }
        struct str after = str_trim(str_sub(rest, strlen(arrows[i]), rest.len));
        struct number number = {};
        scan->names->learning = false;
        if (metric_number(after, &scan->names->decimal, &number) == NUMBER_READ) {
            pair->value = number.value;
        }
    }
}

void tokenize_more_values(struct line_scan *scan)
{
    struct metric_names *names = scan->names;
    size_t len = MIN_OF(names->pairs.len, PAIRS_MAX);
    for (size_t i = 0; i < len; i++) {
        struct metric_pair *pair = &names->pairs.ptr[i];
        if (pair->digits.len == 0 || pair->unreadable) {
            continue;
        }
        size_t end = (size_t)(pair->digits.ptr - scan->line.ptr) + pair->digits.len;
        struct str next = str_sub(scan->line, end, strlen("% /"));
        if (str_chr(next, '/') < next.len && metric_is_wanted(names, pair)) {
            take_values(scan, i);
        } else if (str_at(next, 1) == '-' || str_at(next, 1) == '='
                   || str_at(next, 1) == '\xe2') {
            take_change(scan, pair, str_sub(scan->line, end, scan->line.len));
        }
    }
}
