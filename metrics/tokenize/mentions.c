/* SPDX-License-Identifier: Apache-2.0 */
/* mentions.c – finds "loss 0.31" in "DEV : loss 0.31 - f1 (micro avg) 0.9". Pure.
 *
 * If only a program's training lines had a regular format, its validation values would
 * go unnoticed. To exclude prose, the name must be in the sweep file, the number must
 * have a fraction, and a phase or step must be named before them. */
#include "metrics/tokenize/internal.h"

#include "metrics/tokenize/tokenize.h"

/* Longest remark in parentheses between a name and its number. */
#define SUFFIX_BYTES_MAX 30u
/* Occurrences of a name that are tried on one line. */
#define TRIES_MAX 4u

static bool has_pair_ending(const struct metric_names *names, const char *end)
{
    for (size_t i = 0; i < names->pairs.len; i++) {
        struct str name = names->pairs.ptr[i].name;
        if (name.ptr + name.len == end) {
            return true;
        }
    }
    return false;
}

/* Skips blanks, and the verb of "loss is 0.5". */
static size_t skip_to_value(struct str line, size_t at)
{
    struct str rest = str_sub(line, at, line.len);
    at += str_starts(rest, STR_LIT(" is "))    ? strlen(" is")
          : str_starts(rest, STR_LIT(" was ")) ? strlen(" was")
                                               : 0;
    while (ascii_is_blank(str_at(line, at))) {
        at++;
    }
    return at;
}

static void
take_mention(struct line_scan *scan, struct str line, size_t begin, size_t end)
{
    struct metric_names *names = scan->names;
    size_t suffix = 0;
    if (str_at(line, end) == ' ' && str_at(line, end + 1) == '(') {
        suffix = str_chr(str_sub(line, end, SUFFIX_BYTES_MAX), ')') + 1;
    }
    size_t at = skip_to_value(line, end + suffix);
    if (at == end + suffix || suffix > SUFFIX_BYTES_MAX
        || (begin > 0 && metric_is_name_char(line.ptr[begin - 1]))
        || has_pair_ending(names, line.ptr + end)
        || !names_phase_or_step(str_sub(line, 0, begin))) {
        return;
    }
    names->learning = false; /* other digits could give another result */
    struct number number = {};
    struct str rest = str_sub(line, at, line.len);
    struct metric_pair pair = { .name = str_sub(line, begin, end - begin),
                                .before = str_sub(line, 0, begin),
                                .suffix_len = suffix,
                                .digits = str_sub(rest, 0, 1) };
    if (metric_number(rest, &names->decimal, &number) != NUMBER_READ) {
        /* The ".5" of "AP .5: 0.8" is part of another name. */
        if (looks_numeric(rest) && str_at(rest, str_chr(rest, ' ') - 1) != ':') {
            push_unreadable(scan, pair);
        }
    } else if (str_chr(rest, '.') < number.len
               || !ascii_is_digit(rest.ptr[number.len - 1])) {
        pair.value = number.value;
        pair.digits.len = number.len;
        pair.loose = true;
        vec_push(&names->pairs, pair);
    }
}

void tokenize_mentions(struct line_scan *scan, struct str line)
{
    for (size_t w = 0; w < scan->names->wanted.len; w++) {
        const struct wanted_name *wanted = &scan->names->wanted.ptr[w];
        struct str name = wanted->base.len > 0 ? wanted->base : wanted->name;
        size_t at = str_find(line, name);
        for (size_t tries = 0; at < line.len && tries < TRIES_MAX; tries++) {
            take_mention(scan, line, at, at + name.len);
            at += name.len;
            at += str_find(str_sub(line, at, line.len), name);
        }
    }
}
