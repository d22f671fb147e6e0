/* SPDX-License-Identifier: Apache-2.0 */
/* pairs.c – finds NAME=VALUE and NAME: VALUE on a line. Pure.
 *
 * Most lines have no metric, so a line is first searched for '=' and ':' (memchr), and
 * only the text around them is parsed. */
#include "metrics/tokenize/internal.h"

#include <math.h>

#include "base/ascii.h"
#include "base/minmax.h"
#include "metrics/tokenize/tokenize.h"

/* A name in quotes or a parenthesis behind it is looked for so far. */
#define QUOTED_MAX 300u

/* Where a name may be, and its number. */
struct place {
    struct str line;
    size_t begin, end; /* of the name */
    size_t suffix_len; /* of " (L)" after it */
    bool quoted;
    bool step_follows;
};

static size_t skip_blanks(struct str line, size_t at)
{
    while (at < line.len && ascii_is_blank(line.ptr[at])) {
        at++;
    }
    return at;
}

static size_t skip_blanks_back(struct str line, size_t end)
{
    while (end > 0 && ascii_is_blank(line.ptr[end - 1])) {
        end--;
    }
    return end;
}

/* Warns about the first ambiguous number of an attempt. */
static void warn_ambiguous(struct line_scan *scan, struct str number)
{
    if (!scan->names->has_unclear) {
        scan->names->has_unclear = true;
        metric_names_remark(scan->names,
                            mem_printf("'%.*s' is not read as a metric: its comma "
                                       "could be a decimal or a thousands separator",
                                       STR_ARG(number)));
    }
}

/* ---- names ----------------------------------------------------------------------- */

/* Beyond ASCII only letters and digits are part of a name: where it begins behind the
 * last other sign. */
static size_t behind_marks(struct str line, size_t begin, size_t end)
{
    size_t at = begin;
    while (at < end) {
        size_t len = 1;
        if ((unsigned char)line.ptr[at] >= 0x80) {
            len = metric_word_char(str_sub(line, at, end - at));
            begin = len == 0 ? at + 1 : begin;
        }
        at += len > 0 ? len : 1;
    }
    return begin;
}

/* The parenthesis that the one before `end` closes; `end`: none. */
static size_t opening(struct str line, size_t end)
{
    size_t depth = 0;
    for (size_t at = end; at > 0 && end - at < QUOTED_MAX; at--) {
        char c = line.ptr[at - 1];
        depth += c == ')';
        if (c == '(' && --depth == 0) {
            return at - 1;
        }
    }
    return end;
}

/* 'NAME' or "NAME" as dicts are printed. */
static bool quoted_before(struct place *place, size_t end)
{
    struct str line = place->line;
    size_t at = end - 1;
    while (at > 0 && line.ptr[at - 1] != line.ptr[end - 1] && end - at < QUOTED_MAX) {
        at--;
    }
    if (at == 0 || at == end - 1 || line.ptr[at - 1] != line.ptr[end - 1]) {
        return false;
    }
    place->begin = at;
    place->end = end - 1;
    place->quoted = true;
    return at == 1 || strchr(" \t{,[(", line.ptr[at - 2]) != NULL;
}

/* Whether the " @10" of "Hits @10" starts at `at`. */
static bool is_cutoff(struct str line, size_t at)
{
    return str_starts(str_sub(line, at, line.len), STR_LIT(" @"))
           && ascii_is_digit(str_at(line, at + 2));
}

/* The name that ends before `sep`. */
static bool name_before(struct place *place, size_t sep)
{
    struct str line = place->line;
    size_t end = skip_blanks_back(line, sep);
    if (end == 0) {
        return false;
    }
    char last = line.ptr[end - 1];
    if (last == '"' || last == '\'') {
        return quoted_before(place, end);
    }
    size_t begin = end;
    if (last == ')') { /* mAP50(B), but not Accuracy (%) */
        begin = opening(line, end);
        bool joined = begin > 0 && metric_is_name_char(line.ptr[begin - 1]);
        size_t name_end = joined ? end : skip_blanks_back(line, begin);
        place->suffix_len = end - name_end;
        end = name_end;
        begin = joined ? begin : end;
    }
    while (
        begin > 0
        && (metric_is_name_char(line.ptr[begin - 1]) || is_cutoff(line, begin - 1))) {
        begin--;
        if ((unsigned char)line.ptr[begin] >= 0x80) {
            place->quoted = true; /* for a moment: it is not all ASCII */
        }
    }
    begin = place->quoted ? behind_marks(line, begin, end) : begin;
    place->quoted = false;
    place->begin = begin;
    place->end = end;
    return begin < end && ascii_starts_name(line.ptr[begin])
           && (begin == 0 || (unsigned char)line.ptr[begin - 1] >= 0x80
               || ascii_is_blank(line.ptr[begin - 1])
               || strchr(",;:|([]{<>*\"'", line.ptr[begin - 1]) != NULL);
}

/* The word before the blanks that end at *end, which moves to its start. */
static struct str word_before(struct str line, size_t *end)
{
    size_t word_end = skip_blanks_back(line, *end);
    size_t begin = word_end;
    while (begin > 0 && word_end < *end && metric_is_name_char(line.ptr[begin - 1])) {
        begin--;
    }
    *end = begin;
    return str_sub(line, begin, word_end - begin);
}

static bool is_link(struct str word)
{
    static const char *const links[] = { "at", "after", "for", "in",
                                         "on", "of",    "the", "end" };
    for (size_t i = 0; i < ARRAY_LEN(links); i++) {
        if (str_eq_nocase_c(word, links[i])) {
            return true;
        }
    }
    return false;
}

/* Where the "at step 75" or "for fold 2" before `sep` begins; `sep`: there is none. */
static size_t position_before(struct str line, size_t sep)
{
    size_t end = skip_blanks_back(line, sep);
    size_t at = end;
    while (at > 0 && strchr("0123456789.,/[]#kM", line.ptr[at - 1]) != NULL) {
        at--;
    }
    struct str counter = at < end ? word_before(line, &at) : STR_LIT("");
    if (metric_step_rank(counter) == STEP_NONE && !str_eq_nocase_c(counter, "fold")) {
        return sep;
    }
    size_t begin = sep;
    while (is_link(word_before(line, &at))) {
        begin = at;
    }
    return begin;
}

/* Of "NAME:NUMBER" without a blank: "train.py:42", "localhost:8080" and "cuda:0" are
 * places, "loss:0.5" and "epoch:3" are not. */
static bool is_place(const struct place *place, size_t number)
{
    static const char *const devices[] = { "localhost", "cuda", "gpu", "cpu", "line" };
    struct str name = str_sub(place->line, place->begin, place->end - place->begin);
    char before = ' ';
    if (place->begin > 0) {
        before = place->line.ptr[place->begin - 1];
    }
    if (place->quoted || metric_step_rank(name) < STEP_NONE) {
        return false;
    }
    while (number < place->line.len
           && strchr("+-0123456789", place->line.ptr[number])) {
        number++;
    }
    bool fraction = number < place->line.len && place->line.ptr[number] == '.';
    if (str_is_one_of(name, devices, ARRAY_LEN(devices))) {
        return true;
    }
    return before == '\'' || before == '"'
           || (!fraction
               && (before == ':' || str_chr(name, '.') < name.len
                   || str_chr(name, '/') < name.len));
}

/* ---- numbers --------------------------------------------------------------------- */

/* Bytes of what frameworks print around a number: "tensor(", "np.float64("; 0: none. */
static size_t wrapper_len(struct str text)
{
    static const char *const wrappers[] = {
        "tensor",  "Tensor",  "array",   "Array",   "DeviceArray", "float64", "float32",
        "float16", "Float64", "Float32", "Float16", "int64",       "int32",   "Some"
    };
    size_t word = 0;
    size_t at = 0;
    while (at < text.len && at < 32
           && (metric_is_name_char(text.ptr[at]) && text.ptr[at] != '-')) {
        word = text.ptr[at] == '.' ? at + 1 : word;
        at++;
    }
    if (at >= text.len || text.ptr[at] != '(') {
        return 0;
    }
    for (size_t i = 0; i < ARRAY_LEN(wrappers); i++) {
        if (str_eq_c(str_sub(text, word, at - word), wrappers[i])) {
            return at + 1;
        }
    }
    return 0;
}

/* A number behind a name. */
struct behind {
    double value;    /* NaN where it is unclear */
    size_t len;      /* of all of it, with what stands around the number */
    struct str text; /* the number alone */
    bool unclear;
};

/* The number that the text begins with, maybe within something. */
static bool read_number(struct line_scan *scan,
                        struct str name,
                        struct str text,
                        struct behind *out)
{
    bool closed = text.ptr[0] == '\'' || text.ptr[0] == '[';
    size_t wrapped = closed                           ? 1
                     : ascii_starts_name(text.ptr[0]) ? wrapper_len(text)
                                                      : 0;
    while (wrapped > 1 && str_at(text, wrapped) == '[') { /* tensor([0.5]) */
        wrapped++;
    }
    struct str inner = wrapped > 0 ? str_sub(text, wrapped, text.len) : text;
    struct number number = {};
    enum number_is is = metric_number(inner, &scan->names->decimal, &number);
    if (is == NUMBER_AMBIGUOUS && metric_step_rank(name) < STEP_NONE) {
        char decimal = '.'; /* steps are whole */
        is = metric_number(inner, &decimal, &number);
    } else if (is == NUMBER_AMBIGUOUS) {
        warn_ambiguous(scan, str_sub(inner, 0, number.len));
    }
    *out = (struct behind){ .value = is == NUMBER_READ ? number.value : (double)NAN,
                            .len = wrapped + number.len,
                            .text = str_sub(inner, 0, number.len),
                            .unclear = is == NUMBER_AMBIGUOUS };
    if (closed || (wrapped > 0 && text.ptr[wrapped - 1] == '[')) {
        char close = text.ptr[0] == '\'' ? '\'' : ']';
        out->len += str_at(text, out->len) == '.' ? 1u : 0u; /* NumPy's [20.] */
        return is != NUMBER_NONE && out->len < text.len && text.ptr[out->len] == close;
    }
    if (wrapped > 0) {
        out->len += str_chr(str_sub(text, out->len, text.len), ')');
    }
    return is != NUMBER_NONE;
}

static bool may_begin_number(char c)
{
    return (c >= '0' && c <= '9') || strchr("+-.*nNiI'[tTaADfFjS", c) != NULL;
}

/* ---- pairs ----------------------------------------------------------------------- */

/* In "main.py:5" the digits decide whether it is a source location or a metric. */
static bool is_place_with_digits(const struct place *place, struct str number)
{
    bool joined = number.ptr[-1] == ':'; /* a name stands before it */
    struct str name = str_sub(place->line, place->begin, place->end - place->begin);
    return joined
           && ((place->begin > 0 && place->line.ptr[place->begin - 1] == ':')
               || str_chr(name, '.') < name.len || str_chr(name, '/') < name.len);
}

static void
push(struct line_scan *scan, const struct place *place, const struct behind *is)
{
    struct metric_pair pair = {
        .before = str_sub(place->line, 0, place->quoted ? 0 : place->begin),
        .name = str_sub(place->line, place->begin, place->end - place->begin),
        .value = is->value,
        .unclear = is->unclear,
        .digits = is->text,
        .suffix_len = place->suffix_len,
        .step_follows = place->step_follows,
        .number = is_place_with_digits(place, is->text) ? (struct str){} : is->text,
    };
    if (place->quoted && str_chr(pair.name, '\\') < pair.name.len) {
        pair.owned = metric_json_name(pair.name);
        pair.name = str_from(pair.owned);
    }
    vec_push(&scan->names->pairs, pair);
}

/* "12:30": there are many of them. */
static bool is_clock(struct str line, size_t sep)
{
    return sep >= 3 && sep + 1 < line.len && line.ptr[sep] == ':'
           && line.ptr[sep - 1] <= '9' && line.ptr[sep - 1] >= '0'
           && line.ptr[sep - 2] <= '9' && line.ptr[sep - 2] >= '0'
           && !metric_is_name_char(line.ptr[sep - 3]);
}

/* "sizes: 240, 240, 240": so many numbers are no value. */
static bool is_list(struct str line, size_t at)
{
    size_t more = 0;
    while (at < line.len && line.ptr[at] == ',') {
        at = skip_blanks(line, at + 1);
        size_t begin = at;
        while (at < line.len && strchr("+-.0123456789", line.ptr[at]) != NULL) {
            at++;
        }
        if (at == begin) {
            break;
        }
        more++;
    }
    return more >= 2 && (at >= line.len || ascii_is_blank(line.ptr[at]));
}

/* The pair around `sep`, if there is one; where to go on. */
static size_t
take_around(struct line_scan *scan, struct str line, size_t sep, size_t sep_len)
{
    size_t name_end = position_before(line, sep);
    if (name_end == sep && is_clock(line, sep)) {
        return sep + 1;
    }
    size_t at = skip_blanks(line, sep + sep_len);
    struct place place = { .line = line, .step_follows = name_end < sep };
    if (at >= line.len || !may_begin_number(line.ptr[at])
        || !name_before(&place, name_end)
        || (line.ptr[sep] == ':' && at == sep + 1 && is_place(&place, at))) {
        return sep + 1;
    }
    struct behind is;
    struct str name = str_sub(line, place.begin, place.end - place.begin);
    if (str_eq_c(name, "CUDA_LAUNCH_BLOCKING")) { /* PyTorch's hint after an error */
        return sep + 1;
    }
    if (place.step_follows && metric_is_step(name)) { /* its value would be the step */
        return sep + 1;
    }
    bool read = read_number(scan, name, str_sub(line, at, line.len), &is);
    if (read && !is_list(line, at + is.len)) {
        push(scan, &place, &is);
    } else if (looks_numeric(str_sub(line, at, line.len))) {
        struct metric_pair pair = { .name = name,
                                    .before = str_sub(line, 0,
                                                      place.quoted ? 0 : place.begin),
                                    .digits = str_sub(line, at, 1),
                                    .suffix_len = place.suffix_len };
        push_unreadable(scan, pair);
    }
    return read ? at + is.len : sep + 1;
}

static size_t find_from(struct str line, char c, size_t from)
{
    if (from >= line.len) {
        return line.len;
    }
    const char *at = memchr(line.ptr + from, c, line.len - from);
    return at != NULL ? (size_t)(at - line.ptr) : line.len;
}

/* "loss 0.31" between two '|'. */
static void take_cell(struct line_scan *scan, struct str line, size_t from, size_t to)
{
    size_t end = skip_blanks_back(line, to);
    size_t number = end;
    while (number > from && !ascii_is_blank(line.ptr[number - 1])) {
        number--;
    }
    struct place place = { .line = line };
    struct behind is;
    struct str cell = str_sub(line, number, end - number);
    if (number > from && number < end && may_begin_number(line.ptr[number])
        && str_chr(str_sub(line, from, to - from), ':') == to - from
        && str_chr(str_sub(line, from, to - from), '=') == to - from
        && name_before(&place, number) && place.begin >= from
        && read_number(scan, (struct str){}, cell, &is)) {
        push(scan, &place, &is);
    }
}

/* Names without a sign are believed where a line has several. */
static void take_cells(struct line_scan *scan, struct str line, size_t bar)
{
    size_t before = scan->names->pairs.len;
    size_t from = 0;
    while (from < line.len) {
        take_cell(scan, line, from, bar);
        from = bar + 1;
        bar = find_from(line, '|', from);
    }
    if (scan->names->pairs.len < 2) {
        scan->names->pairs.len = before;
    }
}

/* The colon of Chinese and Japanese texts, which is as wide as their letters. */
static void take_wide_colons(struct line_scan *scan, struct str line)
{
    struct str colon = STR_LIT("\xef\xbc\x9a");
    size_t at = str_find(line, colon);
    while (at < line.len) {
        size_t next = take_around(scan, line, at, colon.len);
        at = next + str_find(str_sub(line, next, line.len), colon);
    }
}

void tokenize_pairs(struct line_scan *scan, struct str line)
{
    size_t equals = find_from(line, '=', 0);
    size_t colon = find_from(line, ':', 0);
    while (equals < line.len || colon < line.len) {
        size_t next = take_around(scan, line, MIN_OF(equals, colon), 1);
        equals = equals < next ? find_from(line, '=', next) : equals;
        colon = colon < next ? find_from(line, ':', next) : colon;
    }
    size_t bar = find_from(line, '|', 0);
    if (bar < line.len) {
        take_cells(scan, line, bar);
    }
    if (find_from(line, '\xef', 0) < line.len) {
        take_wide_colons(scan, line);
    }
}
