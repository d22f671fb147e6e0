/* SPDX-License-Identifier: Apache-2.0 */
/* running_mean.c – recognises "Test: [50/78] Acc@1 68.75 (72.10)". Pure.
 *
 * Programs also print a standard deviation, the best value so far or a top-5 accuracy
 * in parentheses. So the second number is a running mean only after a line with a batch
 * counter where it could be one, and only if the next batch does not contradict that.
 */
#include "metrics/name/internal.h"

#include <math.h>

#include "base/text.h"

#define COUNTER_DIGITS_MAX 15u
/* A batch that differs less from the first one may not change the rounded mean. */
#define CHANGE_MIN 0.01

/* "50/78" */
struct counter {
    int64_t number; /* -1: the line has none */
    bool is_last;
};

static size_t skip_spaces(struct str text, size_t at)
{
    while (str_at(text, at) == ' ') {
        at++;
    }
    return at;
}

/* Skips the word of "(avg: 0.4)". */
static size_t skip_mean_word(struct str text, size_t at)
{
    static const char *const words[] = { "avg",     "Avg",  "average",
                                         "Average", "mean", "Mean" };
    size_t end = at;
    while (ascii_is_letter(str_at(text, end))) {
        end++;
    }
    if (end == at
        || !str_is_one_of(str_sub(text, at, end - at), words, ARRAY_LEN(words))) {
        return at;
    }
    char next = str_at(text, end);
    return skip_spaces(text, end + (next == ':' || next == '=' || next == '.' ? 1 : 0));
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
    size_t begin = skip_mean_word(line, skip_spaces(line, at + 1));
    for (at = begin; ascii_is_alnum(str_at(line, at)) || str_at(line, at) == '.'
                     || str_at(line, at) == '-' || str_at(line, at) == '+';) {
        at++;
    }
    struct str number = str_sub(line, begin, at - begin);
    return str_starts(str_sub(line, at, 2), percent ? STR_LIT("%)") : STR_LIT(")"))
           && metric_parse_value(number, out)
           && (str_chr(number, '.') < number.len || !isfinite(*out));
}

/* The last counter in the text that does not count epochs or folds. */
static struct counter batch_counter(struct str text)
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
        struct str digits = str_sub(text, begin, slash - begin);
        size_t total = skip_spaces(text, slash + 1);
        size_t end = total;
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
            return (struct counter){ number, str_eq(digits, str_sub(text, total,
                                                                    end - total)) };
        }
    }
    return (struct counter){ .number = -1 };
}

static bool is_close(double value, double second)
{
    return value != 0 && second / value >= 0.5 && second / value <= 2;
}

/* In the first batch both numbers are equal. A line that is only printed after the last
 * one is a summary. */
static bool may_start_means(struct counter batch, double value, double second)
{
    if (batch.number < 0 || batch.is_last) {
        return false;
    }
    return batch.number > 1 ? is_close(value, second) : value == second && value != 0;
}

/* After two different batches, a mean equals neither. The best value so far does. */
static void
check_mean(struct mean_check *check, int64_t batch, double value, double second)
{
    if (check->has_first && batch > check->batch && !check->confirmed) {
        bool is_new = second != value && second != check->first;
        check->confirmed = is_new;
        check->refuted |=
            !is_new && fabs(value - check->first) > CHANGE_MIN * fabs(value);
    }
    check->has_first = value == second || (check->has_first && second == check->first);
    check->batch = batch;
    check->first = second;
}

static bool
has_second(const struct line_scan *scan, const struct metric_pair *pair, double *out)
{
    return pair->digits.len > 0 && !pair->unreadable
           && second_number(scan->line, pair, out);
}

int64_t take_running_means(struct line_scan *scan)
{
    struct metric_names *names = scan->names;
    size_t found = 0;
    struct counter batch = { .number = -1 };
    bool close = false;
    bool starts = false;
    bool checked = false;
    double second = 0;
    for (size_t i = 0; i < names->pairs.len; i++) {
        const struct metric_pair *pair = &names->pairs.ptr[i];
        if (!has_second(scan, pair, &second)) {
            continue;
        }
        struct str head = { scan->line.ptr,
                            (size_t)(pair->digits.ptr - scan->line.ptr) };
        batch = found++ == 0 ? batch_counter(head) : batch;
        close |= is_close(pair->value, second);
        starts |= may_start_means(batch, pair->value, second);
        if (!checked && batch.number >= 0 && metric_is_wanted(names, pair)) {
            check_mean(&names->mean_check, batch.number, pair->value, second);
            names->mean_check.refuted |= !names->prints_means && batch.number <= 1
                                         && pair->value != second && !isnan(second);
            checked = true;
        }
    }
    names->prints_means |= starts;
    bool are_means = names->prints_means && !names->mean_check.refuted
                     && (batch.number >= 0 || found > 1 || close);
    for (size_t i = 0; i < names->pairs.len && found > 0; i++) {
        struct metric_pair *pair = &names->pairs.ptr[i];
        if (has_second(scan, pair, &second)) {
            names->learning = false;
            pair->running = are_means;
            pair->has_second = !are_means && fabs(second) >= fabs(pair->value) / 2;
            pair->value = are_means ? second : pair->value;
        }
    }
    return are_means ? batch.number : -1;
}
