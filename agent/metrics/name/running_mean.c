/* SPDX-License-Identifier: Apache-2.0 */
/* running_mean.c – recognises "Test: [50/78] Acc@1 68.75 (72.10)". Pure.
 *
 * "0.85 (0.02)" is also how a mean and its standard deviation are printed. So the
 * second number is a running mean only after a line with a batch counter where both
 * numbers are close, as they are in the first batch. */
#include "agent/metrics/name/running_mean.h"

#include <math.h>

#include "base/num.h"
#include "base/text.h"

#define COUNTER_DIGITS_MAX 15u

static size_t skip_spaces(struct str text, size_t at)
{
    while (str_at(text, at) == ' ') {
        at++;
    }
    return at;
}

/* The number in parentheses after the pair's own, in the same unit. */
static bool second_number(struct str line, const struct metric_pair *pair, double *out)
{
    size_t at = (size_t)(pair->digits.ptr - line.ptr) + pair->digits.len;
    bool percent = str_at(line, at) == '%';
    at = skip_spaces(line, at + (percent ? 1 : 0));
    if (str_at(line, at) != '(') {
        return false;
    }
    size_t begin = skip_spaces(line, at + 1);
    for (at = begin; ascii_is_alnum(str_at(line, at)) || str_at(line, at) == '.'
                     || str_at(line, at) == '-' || str_at(line, at) == '+';) {
        at++;
    }
    struct str number = str_sub(line, begin, at - begin);
    return str_starts(str_sub(line, at, 2), percent ? STR_LIT("%)") : STR_LIT(")"))
           && num_parse_f64_ext(number, out) == ERR_OK
           && (str_chr(number, '.') < number.len || !isfinite(*out));
}

/* The 50 of the last "50/78" in the text that does not count epochs or folds; else -1.
 */
static int64_t batch_number(struct str text)
{
    for (size_t slash = text.len; slash-- > 1;) {
        if (text.ptr[slash] != '/' || !ascii_is_digit(text.ptr[slash - 1])
            || !ascii_is_digit(str_at(text, skip_spaces(text, slash + 1)))) {
            continue;
        }
        size_t begin = slash;
        int64_t number = 0;
        for (int64_t scale = 1; begin > 0 && ascii_is_digit(text.ptr[begin - 1])
                                && slash - begin < COUNTER_DIGITS_MAX;
             scale *= 10) {
            number += scale * (text.ptr[--begin] - '0');
        }
        size_t end = skip_spaces(text, slash + 1);
        while (ascii_is_digit(str_at(text, end))) {
            end++;
        }
        bool is_date =
            str_at(text, end) == '/' || (begin > 0 && text.ptr[begin - 1] == '/');
        while (begin > 0 && !ascii_is_alnum(text.ptr[begin - 1])) {
            begin--;
        }
        enum word_kind kind = word_kind_of(trailing_word(str_sub(text, 0, begin)));
        if (!is_date && kind != WORD_EPOCH && kind != WORD_PART) {
            return number;
        }
    }
    return -1;
}

static bool is_close(double value, double second)
{
    return value != 0 && second / value >= 0.5 && second / value <= 2;
}

int64_t take_running_means(struct line_scan *scan)
{
    struct metric_names *names = scan->names;
    size_t found = 0;
    int64_t batch = -1;
    bool close = false;
    double second = 0;
    for (size_t i = 0; i < names->pairs.len; i++) {
        const struct metric_pair *pair = &names->pairs.ptr[i];
        if (pair->digits.len > 0 && second_number(scan->line, pair, &second)) {
            struct str head = { scan->line.ptr,
                                (size_t)(pair->digits.ptr - scan->line.ptr) };
            batch = found++ == 0 ? batch_number(head) : batch;
            close |= is_close(pair->value, second);
        }
    }
    names->prints_means |= batch >= 0 && close;
    bool are_means = names->prints_means && (batch >= 0 || found > 1 || close);
    for (size_t i = 0; i < names->pairs.len && found > 0; i++) {
        struct metric_pair *pair = &names->pairs.ptr[i];
        if (pair->digits.len > 0 && second_number(scan->line, pair, &second)) {
            names->learning = false;
            pair->running = are_means;
            pair->has_second = !are_means && fabs(second) >= fabs(pair->value) / 2;
            pair->value = are_means ? second : pair->value;
        }
    }
    return are_means ? batch : -1;
}
