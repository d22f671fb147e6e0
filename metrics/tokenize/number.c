/* SPDX-License-Identifier: Apache-2.0 */
/* number.c – parses a printed number completely or not at all. Pure.
 *
 * A unit or a bracket may follow it. Plain digits with a dot take a fast path; other
 * uses of commas and dots are resolved by core/table/number.c. */
#include "metrics/tokenize/tokenize.h"

#include "base/ascii.h"
#include "core/table/table.h"

/* Longer ones are no numbers. */
#define NUMBER_BYTES_MAX 64

/* ---- what stands behind it --------------------------------------------------------
 */

/* Bytes of a sign that parts thousands and nothing else, if three digits follow: an
 * apostrophe, '_', or a blank that keeps a number together; 0: there is none. */
static size_t parting_len(struct str text, size_t at)
{
    static const char *const signs[] = { "'", "_", "\xc2\xa0", "\xe2\x80\xaf",
                                         "\xe2\x80\x89" };
    struct str rest = str_sub(text, at, text.len);
    for (size_t i = 0; i < ARRAY_LEN(signs); i++) {
        struct str sign = str_from(signs[i]);
        if (str_starts(rest, sign)) {
            at = sign.len;
            bool three = ascii_is_digit(str_at(rest, at))
                         && ascii_is_digit(str_at(rest, at + 1))
                         && ascii_is_digit(str_at(rest, at + 2));
            return three && !ascii_is_digit(str_at(rest, at + 3)) ? at : 0;
        }
    }
    return 0;
}

/* "12 345,67" is one number, but "3 123", "3 123.4" and "3 100,000" may be two. */
static bool is_parted_by_blank(struct str text, size_t at)
{
    while (str_at(text, at) == ' ' && ascii_is_digit(str_at(text, at + 1))
           && ascii_is_digit(str_at(text, at + 2))
           && ascii_is_digit(str_at(text, at + 3))) {
        at += 4;
        size_t end = at + 1;
        while (ascii_is_digit(str_at(text, end))) {
            end++;
        }
        if (str_at(text, at) == ',') {
            return end > at + 1 && end != at + 4;
        }
    }
    return false;
}

/* "3/10" is 3 of 10; "23/12/2026" is none. */
static bool is_ratio(struct str text, size_t slash)
{
    size_t at = slash + 1;
    while (str_at(text, at) == ' ') {
        at++;
    }
    size_t digits = at;
    while (ascii_is_digit(str_at(text, at))) {
        at++;
    }
    return at > digits && str_at(text, at) != '/' && !ascii_is_letter(str_at(text, at));
}

/* Behind "%": "40%|███   | 2/5" is how far a program is, not a result. */
static bool is_progress(struct str text, size_t at)
{
    if (str_at(text, at) != '|') {
        struct str rest = str_sub(text, at, 4); /* " ━" or " ─" */
        return str_eq(rest, STR_LIT(" \xe2\x94\x81"))
               || str_eq(rest, STR_LIT(" \xe2\x94\x80"));
    }
    do {
        at++;
    } while (str_at(text, at) == ' ');
    return at < text.len && !ascii_is_letter(text.ptr[at]);
}

static bool is_end(struct str text, size_t at)
{
    char c = str_at(text, at);
    char next = str_at(text, at + 1);
    switch (c) {
    case '\0':
    case ' ':
    case ',':
        return true;
    case '%':
        return !is_progress(text, at + 1);
    case '.':
        return !ascii_is_digit(next) && !ascii_is_letter(next);
    case '\'': /* 1'234 */
        return !ascii_is_digit(next);
    case '/':
        return is_ratio(text, at);
    case '+': /* 0.25+0.01, 0.25+/-0.01: the deviation */
        return ascii_is_digit(next) || next == '/';
    default:
        return (unsigned char)c >= 0x80 ? parting_len(text, at) == 0
                                        : c == '\0' || strchr(" \t,;|()[]{}<>\"*!", c);
    }
}

/* Bytes of a unit at `at` that does not change what the number is; 0: none. A rate may
 * be of anything: "25it/s". */
static size_t unit_len(struct str text, size_t at)
{
    static const char units[] =
        " s ms us ns sec secs second seconds m min mins minutes h hr "
        "hours B kB KB MB GB TB KiB MiB GiB TiB Hz kHz MHz GHz dB "
        "W J V C x px fps pts points percent ";
    if (!ascii_is_letter(str_at(text, at))) {
        return 0;
    }
    size_t end = at;
    bool rate = false;
    while (ascii_is_letter(str_at(text, end)) || str_at(text, end) == '/') {
        rate |= text.ptr[end] == '/';
        end++;
    }
    char word[16];
    size_t len = end - at;
    if (len + 3 > sizeof word) {
        return 0;
    }
    word[0] = ' ';
    memcpy(word + 1, text.ptr + at, len);
    memcpy(word + 1 + len, " ", 2);
    return rate || strstr(units, word) != NULL ? len : 0;
}

/* ---- the number -------------------------------------------------------------------
 */

/* Behind the last of the digits and the marks between them. */
static size_t digits_end(struct str text, size_t at)
{
    while (ascii_is_digit(str_at(text, at))
           || ((str_at(text, at) == '.' || str_at(text, at) == ',')
               && ascii_is_digit(str_at(text, at + 1)))) {
        at++;
    }
    return at;
}

/* Julia writes the exponent of a Float32 with 'f', and Fortran that of a double with
 * 'D'. Both always write a dot, unlike a hash such as "12f3". */
static bool is_foreign_exponent(char c)
{
    return c == 'f' || c == 'd' || c == 'D';
}

static size_t exponent_end(struct str text, size_t at)
{
    bool bare_dot = str_at(text, at) == '.'; /* NumPy's 1.e-05 */
    size_t digits = at + (bare_dot ? 2 : 1);
    char letter = str_at(text, digits - 1);
    if (letter != 'e' && letter != 'E'
        && !(is_foreign_exponent(letter) && str_chr(text, '.') < digits)) {
        return at;
    }
    digits += str_at(text, digits) == '-' || str_at(text, digits) == '+';
    size_t end = digits;
    while (ascii_is_digit(str_at(text, end))) {
        end++;
    }
    return end > digits ? end : at;
}

/* "0.9,0.99": it has the first number. */
static bool is_list(struct str digits)
{
    size_t comma = str_chr(digits, ',');
    size_t dot = str_chr(digits, '.');
    return dot < comma && comma < digits.len
           && str_chr(str_sub(digits, comma, digits.len), '.') < digits.len - comma;
}

/* With more marks than one dot; a cell of a table would mean the same. */
static enum number_is
read_marked(struct str text, struct str digits, char *decimal, struct number *out)
{
    if (is_list(digits)) {
        out->len = (size_t)(digits.ptr - text.ptr) + str_chr(digits, ',');
        return num_parse_f64(str_sub(text, 0, out->len), &out->value) == ERR_OK
                   ? NUMBER_READ
                   : NUMBER_NONE;
    }
    enum cell_kind is = cell_parse(str_sub(text, 0, out->len), decimal, &out->value);
    return is == CELL_NUMBER      ? NUMBER_READ
           : is == CELL_AMBIGUOUS ? NUMBER_AMBIGUOUS
                                  : NUMBER_NONE;
}

/* NaN and infinity. */
static enum number_is read_word(struct str text, size_t sign, struct number *out)
{
    size_t end = sign;
    while (ascii_is_letter(str_at(text, end)) && end - sign <= 8) {
        end++;
    }
    /* Julia's NaN32 and Inf32 */
    out->len = end + (str_eq(str_sub(text, end, 2), STR_LIT("32")) ? 2 : 0);
    bool read = end > sign && is_end(text, out->len)
                && metric_parse_value(str_sub(text, 0, end), &out->value);
    return read ? NUMBER_READ : NUMBER_NONE;
}

/* Digits with at most one dot, and not so many that a division rounds twice.
 * False: the long way is needed. */
static bool
read_plain(struct str text, size_t at, struct number *out, bool *has_dot_out)
{
    static const double scales[] = { 1,   1e1, 1e2,  1e3,  1e4,  1e5,  1e6,  1e7,
                                     1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15 };
    size_t from = at;
    size_t dot = 0;
    int64_t digits = 0;
    for (; at < text.len && at - from < ARRAY_LEN(scales); at++) {
        char c = text.ptr[at];
        if (ascii_is_digit(c)) {
            digits = digits * 10 + (c - '0');
        } else if (c == '.' && dot == 0 && ascii_is_digit(str_at(text, at + 1))) {
            dot = at + 1;
        } else {
            break;
        }
    }
    char c = str_at(text, at);
    *has_dot_out = dot > 0;
    out->len = at;
    out->value = (double)digits / scales[dot > 0 ? at - dot : 0];
    return at > from && !ascii_is_digit(c) && c != '.' && c != 'e' && c != 'E'
           && !is_foreign_exponent(c)
           && (c != ',' || !ascii_is_digit(str_at(text, at + 1)));
}

/* Exponents, many digits, and marks for thousands. */
static enum number_is
read_long(struct str text, size_t sign, char *decimal, struct number *out)
{
    size_t digits = digits_end(text, sign);
    if (digits == sign) {
        return read_word(text, sign, out);
    }
    out->len = exponent_end(text, digits);
    if (out->len > NUMBER_BYTES_MAX
        || !is_end(text, out->len + unit_len(text, out->len))) {
        return NUMBER_NONE;
    }
    if (out->len > digits && ascii_lower(text.ptr[digits]) != 'e') {
        return cell_parse(str_sub(text, 0, out->len), decimal, &out->value)
                       == CELL_NUMBER
                   ? NUMBER_READ
                   : NUMBER_NONE;
    }
    struct str all = str_sub(text, sign, digits - sign);
    size_t dot = str_chr(all, '.');
    if (str_chr(all, ',') < all.len
        || (dot < all.len
            && (*decimal == ','
                || memchr(all.ptr + dot + 1, '.', all.len - dot - 1)))) {
        return read_marked(text, all, decimal, out);
    }
    return num_parse_f64(str_sub(text, 0, out->len), &out->value) == ERR_OK
               ? NUMBER_READ
               : NUMBER_NONE;
}

/* Thousands that are parted by something else than commas and dots. */
static enum number_is
read_parted(struct str text, size_t sign, char *decimal, struct number *out)
{
    char joined[NUMBER_BYTES_MAX];
    size_t len = 0;
    size_t at = 0;
    size_t parted = 0;
    while (len < sizeof joined && at < text.len) {
        size_t skip = len > sign ? parting_len(text, at) : 0;
        skip = skip == 0 && len > sign && is_parted_by_blank(text, at) ? 1 : skip;
        if (skip == 0 && at >= sign && !ascii_is_digit(text.ptr[at])
            && text.ptr[at] != ',' && text.ptr[at] != '.') {
            break;
        }
        parted += skip;
        at += skip;
        joined[len++] = text.ptr[at++];
    }
    size_t end = at + unit_len(text, at);
    if (parted == 0 || len == sizeof joined || !is_end(text, end)) {
        return NUMBER_NONE;
    }
    enum number_is is = read_long(str_from_n(joined, len), sign, decimal, out);
    bool whole = is == NUMBER_READ && out->len == len;
    out->len = at;
    return whole ? NUMBER_READ : NUMBER_NONE;
}

enum number_is metric_number(struct str text, char *decimal, struct number *out)
{
    char first = str_at(text, 0);
    size_t sign = first == '-' || first == '+';
    bool has_dot = false;
    if (!read_plain(text, sign, out, &has_dot)) {
        return read_long(text, sign, decimal, out);
    }
    if (!is_end(text, out->len + unit_len(text, out->len))) {
        return read_parted(text, sign, decimal, out);
    }
    if (has_dot) {
        if (*decimal == ',') {
            return read_long(text, sign, decimal, out); /* thousands? */
        }
        *decimal = '.';
    } else if (out->len - sign <= 3 && is_parted_by_blank(text, out->len)) {
        return read_parted(text, sign, decimal, out);
    }
    out->value = first == '-' ? -out->value : out->value;
    return NUMBER_READ;
}

bool number_is_word(struct str number)
{
    for (size_t i = 0; i < number.len; i++) {
        char c = number.ptr[i];
        if (!ascii_is_digit(c) && c != '.' && c != '-' && c != 'e') {
            return false;
        }
    }
    return true;
}
