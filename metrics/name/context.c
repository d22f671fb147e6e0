/* SPDX-License-Identifier: Apache-2.0 */
/* context.c – describes a pair by the words around it. Pure.
 *
 * The result must not depend on the line's numbers, because lines of a known shape skip
 * this stage. */
#include "metrics/name/name.h"

#include "base/base.h"

/* A label has the last words before the first metric, and the first words between a
 * name and its number. */
#define LABEL_WORDS       3u
#define LABEL_WORD_MAX    20u
#define HEADING_WORDS_MAX 6u

static bool is_in_line(struct str line, struct str part)
{
    uintptr_t begin = (uintptr_t)line.ptr;
    return (uintptr_t)part.ptr >= begin && (uintptr_t)part.ptr < begin + line.len;
}

static bool is_blank_or(char c, const char *others)
{
    return ascii_is_blank(c) || (c != '\0' && strchr(others, c) != NULL);
}

/* ---- the label ---- */

struct label {
    struct str words[2 * LABEL_WORDS];
    size_t len;
};

/* Paths, identifiers and string values may differ from line to line. */
static bool is_label_word(struct str text, struct str word, enum word_kind kind)
{
    for (size_t i = 0; i < word.len; i++) {
        if (!ascii_is_letter(word.ptr[i]) && word.ptr[i] != '_') {
            return false;
        }
    }
    return kind != WORD_NOISE && word.len <= LABEL_WORD_MAX
           && (word.ptr == text.ptr || word.ptr[-1] != '=');
}

static void push_label_word(struct label *label, struct str word)
{
    if (label->len == LABEL_WORDS) {
        label->len--;
        memmove(label->words, label->words + 1, label->len * sizeof label->words[0]);
    }
    label->words[label->len++] = word;
}

static void print_label(const struct label *label, char *out)
{
    static_assert(ARRAY_LEN(label->words) * (LABEL_WORD_MAX + 1) <= LABEL_BYTES_MAX,
                  "a label fits");
    size_t len = 0;
    for (size_t w = 0; w < label->len; w++) {
        for (size_t i = 0; i < label->words[w].len; i++) {
            out[len++] = ascii_lower(label->words[w].ptr[i]);
        }
        out[len++] = ' ';
    }
    out[len > 0 ? len - 1 : 0] = '\0';
}

/* Bytes of the line before its first metric. Later words belong to single fields, which
 * a program may print only sometimes. */
static size_t lead_len(const struct line_scan *scan)
{
    size_t len = str_chr(scan->line, '{');
    for (size_t i = 0; i < scan->names->pairs.len; i++) {
        struct str name = scan->names->pairs.ptr[i].name;
        if (is_in_line(scan->line, name) && name.ptr < scan->line.ptr + len) {
            enum word_kind kind = word_kind_of(name);
            bool counts = kind == WORD_EPOCH || kind == WORD_BATCH;
            len = counts ? len : (size_t)(name.ptr - scan->line.ptr);
        }
    }
    return len;
}

/* ---- words before and after the name ---- */

static bool has_digit(const char *from, const char *to)
{
    while (from < to && !ascii_is_digit(*from)) {
        from++;
    }
    return from < to;
}

static bool is_numbered(struct str text, size_t at)
{
    while (is_blank_or(str_at(text, at), "=:#[")) {
        at++;
    }
    return ascii_is_digit(str_at(text, at));
}

static void
read_head(struct str head, size_t lead, struct label *label, struct pair_context *out)
{
    struct str word;
    const char *previous = head.ptr;
    for (size_t at = 0; next_word(head, &at, &word); previous = word.ptr + word.len) {
        enum word_kind kind = word_kind_of(word);
        if (kind == WORD_NOISE || has_digit(previous, word.ptr)) {
            out->reference = false; /* it described an earlier number */
        }
        out->reference |= kind == WORD_REFERENCE;
        out->outcome |= kind == WORD_OUTCOME || kind == WORD_BEST;
        out->part |= kind == WORD_PART && is_numbered(head, at);
        /* Validation continues during a warm-up, and "warmup=500" is a setting. */
        bool is_aside = kind == WORD_WARMUP
                        && (out->phase != DATA_PHASE_NONE || is_numbered(head, at));
        if (word_kind_phase(kind) != DATA_PHASE_NONE && !is_aside) {
            out->phase = word_kind_phase(kind);
        }
        if (kind == WORD_OTHER && str_at(head, at) == ':' && is_numbered(head, at)) {
            lead = 0; /* a field, even if its value is no number: "eta: 2m10s" */
        }
        if (at <= lead && is_label_word(head, word, kind)) {
            push_label_word(label, word);
            out->best |= kind == WORD_BEST;
            out->has_batch |= kind == WORD_BATCH;
            out->has_epoch |= kind == WORD_EPOCH;
        }
    }
    out->reference &= !has_digit(previous, head.ptr + head.len);
    /* "Best" in Chinese, which has no blanks between words. */
    out->best |= word_kind_of(trailing_word(head)) == WORD_BEST
                 || str_find(head, STR_LIT("\xe6\x9c\x80\xe4\xbd\xb3")) < head.len;
}

/* "Accuracy of the network on the test images: 55 %" */
static void read_tail(struct str tail, struct label *label, struct pair_context *out)
{
    struct str word;
    for (size_t at = 0; next_word(tail, &at, &word);) {
        enum word_kind kind = word_kind_of(word);
        out->reference |= kind == WORD_REFERENCE;
        out->part |= kind == WORD_PART;
        if (word_kind_phase(kind) != DATA_PHASE_NONE) {
            out->phase = word_kind_phase(kind);
        }
        if (label->len < ARRAY_LEN(label->words) && kind != WORD_FILLER
            && is_label_word(tail, word, kind) && str_at(tail, at) != '(') {
            label->words[label->len++] = word;
        }
    }
}

/* A phase as a value or remark after the number: "split=val", "(validation)". */
static enum data_phase phase_after(struct str text)
{
    struct str word;
    for (size_t at = 0; next_word(text, &at, &word);) {
        size_t begin = at - word.len;
        size_t end = at;
        while (begin > 0 && is_blank_or(text.ptr[begin - 1], "'\"")) {
            begin--;
        }
        while (is_blank_or(str_at(text, end), "'\"")) {
            end++;
        }
        char before = str_at(text, begin > 0 ? begin - 1 : text.len);
        bool closed = end == text.len || is_blank_or(text.ptr[end], ")]},;|");
        closed |= str_starts(str_sub(text, end, text.len), STR_LIT("set)"))
                  || str_starts(str_sub(text, end, text.len), STR_LIT("data)"));
        if (before == '=' || (closed && is_blank_or(before, ":(["))) {
            enum data_phase phase = word_kind_phase(word_kind_of(word));
            if (phase != DATA_PHASE_NONE) {
                return phase;
            }
        }
    }
    return DATA_PHASE_NONE;
}

static void read_other_pairs(const struct metric_names *names, struct pair_context *out)
{
    for (size_t i = 0; i < names->pairs.len; i++) {
        struct str name = names->pairs.ptr[i].name;
        if (name.len == 2 || name.len == strlen("learning_rate")) {
            out->training |=
                str_eq_nocase_c(name, "lr") || str_eq_c(name, "learning_rate");
        } else if (name.len == strlen("fold")) {
            out->part |= str_eq_nocase_c(name, "fold");
        }
    }
}

void pair_context(const struct line_scan *scan,
                  const struct metric_pair *pair,
                  struct pair_context *out)
{
    struct str line = scan->line;
    struct label label = { .len = 0 };
    *out = (struct pair_context){ .phase = DATA_PHASE_NONE };
    if (pair->digits.len > 0 && is_in_line(line, pair->name)) {
        size_t begin = (size_t)(pair->name.ptr - line.ptr);
        size_t end = begin + pair->name.len;
        size_t number = (size_t)(pair->digits.ptr - line.ptr);
        read_head(str_sub(line, 0, begin), lead_len(scan), &label, out);
        read_tail(str_sub(line, end, number - end), &label, out);
        if (out->phase == DATA_PHASE_NONE) {
            out->phase =
                phase_after(str_sub(line, number + pair->digits.len, line.len));
        }
    } else if (pair->before.len > 0) { /* a preset's data set, or a row's label */
        read_head(pair->before, 0, &label, out);
    }
    read_other_pairs(scan->names, out);
    out->phase = pair->phase != DATA_PHASE_NONE ? pair->phase : out->phase;
    out->phase = out->phase == DATA_PHASE_NONE ? scan->phase : out->phase;
    out->training =
        out->phase == DATA_PHASE_NONE ? out->training : out->phase == DATA_PHASE_TRAIN;
    print_label(&label, out->label);
}

struct str modifier_before(struct str text)
{
    struct str word = trailing_word(text);
    if (word.len == 0 || word.ptr + word.len == text.ptr + text.len
        || (word.ptr > text.ptr && word.ptr[-1] == '=')
        || str_chr(word, '/') < word.len) {
        return STR_LIT("");
    }
    enum word_kind kind = word_kind_of(word);
    bool modifies = kind == WORD_OTHER || kind == WORD_BATCH || kind == WORD_REFERENCE
                    || kind == WORD_BEST;
    return modifies ? word : STR_LIT("");
}

/* ---- headings ---- */

/* Read backwards, so that other lines cost one word, and a logger's prefix none. */
enum data_phase heading_phase(struct str line)
{
    enum data_phase phase = DATA_PHASE_NONE;
    bool evaluates = false;
    for (size_t words = 0; words < HEADING_WORDS_MAX; words++) {
        size_t end = line.len;
        while (line.len > 0 && !ascii_is_letter(line.ptr[line.len - 1])) {
            line.len--;
        }
        bool adjacent = end == line.len + 1 && line.ptr[line.len] == ' ';
        if (line.len == 0 || (phase != DATA_PHASE_NONE && !adjacent)) {
            break;
        }
        struct str word = trailing_word(line);
        enum word_kind kind = word_kind_of(word);
        /* In "Test evaluation" the first word names the data. */
        if (word_kind_phase(kind) != DATA_PHASE_NONE
            && (phase == DATA_PHASE_NONE || evaluates)) {
            evaluates =
                str_starts(word, STR_LIT("eval")) || str_starts(word, STR_LIT("Eval"));
            phase = word_kind_phase(kind);
        } else if (kind != WORD_FILLER && kind != WORD_NOISE && kind != WORD_EPOCH) {
            return DATA_PHASE_NONE; /* "Loading test data" */
        }
        line.len -= word.len;
    }
    return phase;
}
