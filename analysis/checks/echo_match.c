/* SPDX-License-Identifier: Apache-2.0 */
/* echo_match.c – decides whether an echo names a parameter, and whether it has its
 * value. When in doubt it returns "unknown", because a false alarm makes users ignore
 * the check. */
#include "analysis/checks/checks.h"

#include <math.h>

#include "base/ascii.h"

/* The relative error of a value that passed through a float32. */
#define SINGLE_PRECISION 2e-7

/* ---- names ---- */

static bool is_wrapper(struct str level, bool first, bool last)
{
    if (last) {
        return !first && str_eq_c(level, "value"); /* W&B's config.yaml */
    }
    return level.len == 0 || words_has("init_args dict_kwargs", level)
           || (first
               && words_has(
                   "config configuration cfg args arguments flags hparams "
                   "hyperparameters hyper_parameters params parameters settings "
                   "options fit",
                   level));
}

/* scikit-learn separates levels by two underscores. */
static size_t level_separator_len(struct str name, size_t at)
{
    if (name.ptr[at] == '.' || name.ptr[at] == '/') {
        return 1;
    }
    return name.ptr[at] == '_' && str_at(name, at + 1) == '_' ? 2 : 0;
}

static void add_level(struct str level, struct strbuf *out)
{
    if (level.len == 1) {
        strbuf_add_str(out, level); /* `C` and `c` are different options */
        return;
    }
    for (size_t i = 0; i < level.len; i++) {
        char c = level.ptr[i];
        strbuf_addc(out, (char)(c == '-' || c == ' ' ? '_' : ascii_lower(c)));
    }
}

void echo_normalize_name(struct str name, struct strbuf *out)
{
    size_t start = out->len;
    for (size_t at = 0; at < name.len;) {
        size_t begin = at;
        while (at < name.len && level_separator_len(name, at) == 0) {
            at++;
        }
        struct str level = str_sub(name, begin, at - begin);
        if (!is_wrapper(level, out->len == start, at == name.len)) {
            strbuf_adds(out, out->len > start ? "." : "");
            add_level(level, out);
        }
        at += at < name.len ? level_separator_len(name, at) : 0;
    }
}

static bool ends_with_levels(struct str path, struct str end)
{
    return path.len > end.len && str_ends(path, end)
           && path.ptr[path.len - end.len - 1] == '.';
}

enum name_match echo_match_name(struct str key, struct str name)
{
    if (key.len == 0 || name.len == 0) {
        return NAME_OTHER;
    }
    return str_eq(key, name)             ? NAME_SAME
           : ends_with_levels(name, key) ? NAME_SHORTER
           : ends_with_levels(key, name) ? NAME_LONGER
                                         : NAME_OTHER;
}

/* ---- values ---- */

char *echo_value_text(const json_t *value)
{
    return json_is_string(value) ? mem_strdup(json_string_value(value))
                                 : json_dump_line(value);
}

size_t echo_digits(struct str number)
{
    size_t digits = 0;
    double value = 0;
    if (num_parse_f64(number, &value) != ERR_OK) {
        return 0;
    }
    for (size_t i = 0; i < number.len && ascii_lower(number.ptr[i]) != 'e'; i++) {
        digits += ascii_is_digit(number.ptr[i]) && (digits > 0 || number.ptr[i] != '0');
    }
    return digits;
}

/* The value of the number's last written digit: 0.01 for "1.25". */
static double last_place(struct str number)
{
    size_t end = 0;
    int64_t exponent = 0;
    while (end < number.len && ascii_lower(number.ptr[end]) != 'e') {
        end++;
    }
    IGNORE_ERR(num_parse_i64(str_sub(number, end + 1, number.len), &exponent),
               "then there is no exponent");
    size_t point = str_chr(number, '.');
    return pow(10, (double)exponent - (point < end ? (double)(end - point - 1) : 0));
}

static enum value_match match_numbers(struct str text, double echoed, double given)
{
    double error = fabs(echoed - given);
    bool integers = echoed == floor(echoed) && given == floor(given);
    if (error <= (integers ? 0 : SINGLE_PRECISION * fabs(given))) {
        return VALUE_MATCH_SAME;
    }
    /* A rounded small number looks like "0.000". "0.0" and "0" are really zero. */
    double place = last_place(text);
    if (error > place * 0.500001 || (echoed == 0 && place > 0.05)) {
        return VALUE_MATCH_OTHER;
    }
    return echo_digits(text) >= 2 ? VALUE_MATCH_SAME : VALUE_MATCH_UNKNOWN;
}

static bool is_null(struct str text)
{
    return words_has("none null nil ~", text);
}

static enum value_match match_booleans(struct str echoed, bool given)
{
    bool is_true = words_has("true yes on 1", echoed);
    if (!is_true && !words_has("false no off 0", echoed)) {
        return VALUE_MATCH_UNKNOWN;
    }
    return is_true == given ? VALUE_MATCH_SAME : VALUE_MATCH_OTHER;
}

static bool contains_nocase(struct str text, struct str part)
{
    for (size_t at = 0; at + part.len <= text.len; at++) {
        if (str_eq_nocase(str_sub(text, at, part.len), part)) {
            return true;
        }
    }
    return false;
}

static bool is_plain_word(struct str text)
{
    for (size_t i = 0; i < text.len; i++) {
        if (!ascii_is_word(text.ptr[i]) && text.ptr[i] != '-') {
            return false;
        }
    }
    return text.len > 0;
}

static enum value_match match_strings(struct str echoed, struct str given)
{
    /* `SchedulerType.COSINE` and `torch.optim.Adam` end with the name that was given.
     */
    size_t dot = echoed.len > given.len ? echoed.len - given.len - 1 : echoed.len;
    if (str_eq_nocase(echoed, given)
        || (str_at(echoed, dot) == '.'
            && str_eq_nocase(str_sub(echoed, dot + 1, given.len), given))) {
        return VALUE_MATCH_SAME;
    }
    bool alike = contains_nocase(echoed, given) || contains_nocase(given, echoed);
    return !alike && is_plain_word(echoed) ? VALUE_MATCH_OTHER_WORD
                                           : VALUE_MATCH_UNKNOWN;
}

static enum value_match match_scalars(struct str echoed, struct str given)
{
    double echoed_number = 0;
    double given_number = 0;
    if (words_has("true false", given)) {
        return match_booleans(echoed, ascii_lower(given.ptr[0]) == 't');
    }
    if (is_null(given)) { /* programs replace it by a value of their own */
        return is_null(echoed) ? VALUE_MATCH_SAME : VALUE_MATCH_UNKNOWN;
    }
    if (num_parse_f64(given, &given_number) != ERR_OK) {
        return match_strings(echoed, given);
    }
    if (num_parse_f64(echoed, &echoed_number) == ERR_OK) {
        return match_numbers(echoed, echoed_number, given_number);
    }
    return is_null(echoed) ? VALUE_MATCH_OTHER : VALUE_MATCH_UNKNOWN;
}

static bool is_list(struct str text)
{
    return str_at(text, 0) == '[' || str_at(text, 0) == '(';
}

static bool next_item(struct str *rest, struct str *item_out)
{
    static const char punctuation[] = "[](),'\" ";
    size_t begin = 0;
    while (begin < rest->len && strchr(punctuation, rest->ptr[begin]) != NULL) {
        begin++;
    }
    size_t end = begin;
    while (end < rest->len && strchr(punctuation, rest->ptr[end]) == NULL) {
        end++;
    }
    *item_out = str_sub(*rest, begin, end - begin);
    *rest = str_sub(*rest, end, rest->len);
    return end > begin;
}

static bool lists_are_equal(struct str a, struct str b)
{
    struct str x;
    struct str y;
    while (next_item(&a, &x)) {
        if (!next_item(&b, &y) || match_scalars(x, y) != VALUE_MATCH_SAME) {
            return false;
        }
    }
    return !next_item(&b, &y);
}

enum value_match echo_match_value(struct str echoed, struct str given)
{
    if (!is_list(echoed) && !is_list(given)) {
        return match_scalars(echoed, given);
    }
    if (lists_are_equal(echoed, given)) {
        return VALUE_MATCH_SAME;
    }
    return is_list(echoed) && is_list(given) ? VALUE_MATCH_OTHER : VALUE_MATCH_UNKNOWN;
}
