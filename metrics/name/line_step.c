/* SPDX-License-Identifier: Apache-2.0 */
/* line_step.c – finds steps without a separator, and tells steps from durations. Pure.
 */
#include "metrics/name/internal.h"

#include <math.h>

#include "base/base.h"
#include "metrics/emit/emit.h"
#include "metrics/name/name.h"

/* The step is named within the first bytes of a line. */
#define STEP_WITHIN 256u

double time_unit(struct str text)
{
    static const struct {
        const char *name;
        double seconds;
    } units[] = {
        { "ns", 1e-9 },        { "us", 1e-6 },    { "\xc2\xb5s", 1e-6 },
        { "\xce\xbcs", 1e-6 }, { "ms", 1e-3 },    { "s", 1 },
        { "sec", 1 },          { "secs", 1 },     { "second", 1 },
        { "seconds", 1 },      { "m", 1 },        { "min", 60 },
        { "mins", 60 },        { "minutes", 60 }, { "h", 3600 },
        { "hr", 3600 },        { "hours", 3600 },
    };
    size_t begin = str_at(text, 0) == ' ' ? 1 : 0;
    begin += str_at(text, begin) == '(' ? 1u : 0u;
    size_t end = begin;
    while (end < text.len && ascii_starts_name(text.ptr[end])) {
        end++;
    }
    size_t next = end + (str_at(text, end) == ' ' && begin > 0 ? 1u : 0u);
    char c = str_at(text, next);
    bool is_name = c == '=' || c == ':' || c == '/' || (begin > 0 && ascii_is_digit(c));
    for (size_t i = 0; end > begin && (begin == 0 || !is_name) && i < ARRAY_LEN(units);
         i++) {
        if (str_eq_c(str_sub(text, begin, end - begin), units[i].name)) {
            return units[i].seconds;
        }
    }
    return 0;
}

struct str pair_text_after(const struct line_scan *scan, const struct metric_pair *pair)
{
    if (pair->digits.len == 0) {
        return STR_LIT("");
    }
    size_t end = (size_t)(pair->digits.ptr - scan->line.ptr) + pair->digits.len;
    return str_sub(scan->line, end, scan->line.len);
}

static bool is_rate(struct str before)
{
    struct str word = trailing_word(before);
    return word.len == strlen("per") && str_eq_nocase_c(word, "per");
}

bool pair_is_duration(const struct line_scan *scan, const struct metric_pair *pair)
{
    struct str suffix = str_from_n(pair->name.ptr + pair->name.len, pair->suffix_len);
    return pair->digits.len > 0
           && (time_unit(pair_text_after(scan, pair)) > 0 || time_unit(suffix) > 0
               || is_rate(pair->before));
}

/* After the phase of "Epoch(val) [10]". "Iter(val) [500/500]" counts the batches of one
 * evaluation, so it is no step. */
static size_t skip_phase(struct str text, size_t at, size_t rank)
{
    size_t open = at + (str_at(text, at) == ' ' ? 1u : 0u);
    struct str word;
    size_t end = open;
    if (str_at(text, open) != '(' || !next_word(text, &end, &word)
        || end != open + 1 + word.len || str_at(text, end) != ')') {
        return at;
    }
    enum data_phase phase = word_kind_phase(word_kind_of(word));
    bool counts =
        phase == DATA_PHASE_TRAIN || (phase != DATA_PHASE_NONE && rank == STEP_EPOCH);
    return counts ? end + 1 : at;
}

/* The whole number at *at, which is moved past it: "10/30", "1,100". */
static bool read_integer(struct str text, size_t *at, int64_t *out, size_t *digits_out)
{
    size_t digits = 0;
    int64_t value = 0;
    for (; *at < text.len && digits < 18; *at += 1) {
        char c = text.ptr[*at];
        if (ascii_is_digit(c)) {
            value = value * 10 + (c - '0');
            digits++;
        } else if (c != ',' || !ascii_is_digit(str_at(text, *at + 1))) {
            break;
        }
    }
    *out = value;
    *digits_out = digits;
    return digits > 0;
}

/* "Epoch 0.25" */
static void
take_fraction(struct line_scan *scan, struct str text, size_t begin, size_t dot)
{
    size_t end = dot + 1;
    double epoch = 0;
    while (ascii_is_digit(str_at(text, end))) {
        end++;
    }
    if (end > dot + 1 && time_unit(str_sub(text, end, text.len)) == 0
        && num_parse_f64(str_sub(text, begin, end - begin), &epoch) == ERR_OK) {
        scan->names->learning = false;
        scan_fractional(scan->names, STEP_EPOCH);
        scan_split_epoch(scan, epoch);
    }
}

/* "step 1.2k", "iter 2M". False: the number at `begin` has no such factor. */
static bool
take_scaled(struct line_scan *scan, struct str text, size_t begin, size_t rank)
{
    size_t end = begin;
    while (ascii_is_digit(str_at(text, end)) || str_at(text, end) == '.') {
        end++;
    }
    char unit = str_at(text, end);
    double factor = unit == 'k' || unit == 'K' ? 1e3 : unit == 'M' ? 1e6 : 0;
    double value = 0;
    int64_t step = 0;
    if (factor == 0 || ascii_is_alnum(str_at(text, end + 1))
        || num_parse_f64(str_sub(text, begin, end - begin), &value) != ERR_OK
        || i64_from_f64(round(value * factor), &step) != ERR_OK) {
        return false;
    }
    scan->names->learning = false;
    scan_step(scan, rank, step);
    return true;
}

/* Reads the number after a step's name, which ends at `at`. */
static void take_step(struct line_scan *scan, struct str text, size_t at, size_t rank)
{
    at = skip_phase(text, at, rank);
    while (at < text.len && strchr(" \t[(#:", text.ptr[at]) != NULL) {
        at++;
    }
    size_t value = at + (str_at(text, at) == '=' ? 1u : 0u);
    if (take_scaled(scan, text, value, rank)) {
        return;
    }
    size_t begin = at;
    size_t digits = 0;
    int64_t step = 0;
    if (!read_integer(text, &at, &step, &digits)) {
        return;
    }
    char next = str_at(text, at);
    if (next == '.' && rank == STEP_EPOCH && scan->names->splits_epochs) {
        take_fraction(scan, text, begin, at);
    } else if ((!metric_is_name_char(next) || next == '/')
               && time_unit(str_sub(text, at, text.len)) == 0) {
        scan_step(scan, rank, step);
        /* With marks for thousands, the line gets no shape. */
        shape_add(scan->names, str_sub(text, begin, at - begin == digits ? digits : 0),
                  (struct shape_slot){ .kind = SLOT_STEP_BEFORE, .rank = rank });
    }
}

void step_before(struct line_scan *scan, struct str text)
{
    text = str_sub(text, 0, STEP_WITHIN);
    for (size_t at = 0; at < text.len; at++) {
        size_t begin = at;
        while (at < text.len && ascii_is_letter(text.ptr[at])) {
            at++;
        }
        size_t rank = at - begin >= 4 && at - begin <= 9
                          ? metric_step_rank(str_sub(text, begin, at - begin))
                          : STEP_NONE;
        if (rank < STEP_NONE && !is_rate(str_sub(text, 0, begin))) {
            take_step(scan, text, at, rank);
        }
    }
}

void heading_take_epoch(struct metric_names *names, struct str line)
{
    struct str text = str_sub(line, 0, STEP_WITHIN);
    size_t at =
        str_chr(text, 'h') < text.len ? str_find(text, STR_LIT("poch")) : text.len;
    at = at < text.len || str_chr(text, 'H') == text.len
             ? at
             : str_find(text, STR_LIT("POCH"));
    if (at == 0 || at == text.len || ascii_lower(text.ptr[at - 1]) != 'e'
        || (at > 1 && metric_is_name_char(text.ptr[at - 2]))) {
        return;
    }
    struct str before = str_sub(text, 0, at - 1);
    bool may_be_setting =
        text.ptr[at - 1] == 'e' && names->heading == 0 && !names->resumed;
    bool is_pair = false;
    for (at += strlen("poch");
         at < text.len && strchr(" \t[(#:=", text.ptr[at]) != NULL; at++) {
        is_pair |= text.ptr[at] == ':' || text.ptr[at] == '=';
    }
    size_t digits = 0;
    int64_t epoch = 0;
    if (!read_integer(text, &at, &epoch, &digits) || names->heading == epoch + 1
        || (may_be_setting && is_pair && epoch > 1)) {
        return;
    }
    bool has_fraction = str_at(text, at) == '.' && ascii_is_digit(str_at(text, at + 1));
    if (!has_fraction && time_unit(str_sub(text, at, text.len)) == 0 && !is_rate(before)
        && word_kind_of(trailing_word(before)) != WORD_BEST) {
        names->heading = epoch + 1;
    }
}
