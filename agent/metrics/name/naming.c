/* SPDX-License-Identifier: Apache-2.0 */
/* naming.c – the second stage: chooses the metric name of each pair, and finds a step
 * that is printed without a separator. Pure.
 *
 * Words before a name become part of it when they qualify it ("val loss") or when the
 * line has the name twice. A name that matches one in the sweep file takes that
 * spelling. */
#include "agent/metrics/name/naming.h"

#include <string.h>
#include <strings.h>

#include "agent/metrics/emit/emit.h"
#include "agent/metrics/name/qualifier.h"
#include "agent/metrics/name/shape_learn.h"
#include "agent/metrics/state/wanted.h"
#include "base/ascii.h"
#include "base/text.h"

/* Preceding words that may be added to a duplicate name. */
#define WORDS_MAX 3
/* Lines with more pairs are no sentences. */
#define DUPLICATE_PAIRS_MAX 32u
/* The step is named within the first bytes of a line. */
#define STEP_WITHIN 256u

/* ---- names that a line has twice --------------------------------------------------
 */

/* "nan" and "inf" are numbers of the name before. */
static bool is_value(struct str word)
{
    bool value = word.len >= 3
                 && (strncasecmp(word.ptr, "nan", 3) == 0
                     || strncasecmp(word.ptr, "inf", 3) == 0);
    return value && (word.len == 3 || !ascii_starts_name(word.ptr[3]));
}

/* The name and up to `words` words before it. */
static struct str with_words(const struct metric_pair *pair, size_t words)
{
    struct str line = pair_with_prefix(pair);
    size_t begin = line.len - pair->name.len;
    while (words-- > 0) {
        size_t end = begin;
        while (end > 0 && ascii_is_blank(line.ptr[end - 1])) {
            end--;
        }
        end -= end > 0 && end < begin && line.ptr[end - 1] == ':'; /* Val: loss=1 */
        size_t at = end;
        while (at > 0
               && (metric_is_name_char(line.ptr[at - 1]) || line.ptr[at - 1] == '\'')) {
            at--;
        }
        struct str word = str_sub(line, at, end - at);
        if (end == begin || word.len == 0 || !ascii_starts_name(word.ptr[0])
            || metric_word_char(word) == 0 || is_value(word)) {
            break;
        }
        begin = at;
    }
    return str_sub(line, begin, line.len);
}

static bool has_duplicate(const struct metric_names *names, size_t at, size_t words)
{
    const struct metric_pair *pairs = names->pairs.ptr;
    struct str name = pairs[at].name;
    for (size_t i = 0; i < names->pairs.len; i++) {
        if (pairs[i].name.len == name.len && i != at && str_eq(pairs[i].name, name)
            && (words == 0
                || str_eq(with_words(&pairs[i], words),
                          with_words(&pairs[at], words)))) {
            return true;
        }
    }
    return false;
}

/* The words joined by single blanks, without the colon of a heading. */
static struct str joined(struct strbuf *out, struct str heading, struct str name)
{
    strbuf_reset(out);
    for (size_t i = 0; i < heading.len; i++) {
        if (!ascii_is_blank(heading.ptr[i]) && heading.ptr[i] != ':') {
            strbuf_addc(out, heading.ptr[i]);
        } else if (out->len > 0 && out->ptr[out->len - 1] != ' ') {
            strbuf_addc(out, ' ');
        }
    }
    strbuf_add_str(out, name);
    return strbuf_str(out);
}

/* Words that stand before a name, and which pair that was. */
struct heading {
    struct str words;
    size_t from;
};

/* A name that the heading has already cannot be meant by it again. */
static bool heading_applies(const struct metric_names *names,
                            size_t at,
                            const struct heading *heading)
{
    for (size_t i = heading->from; i < at; i++) {
        if (str_eq(names->pairs.ptr[i].name, names->pairs.ptr[at].name)) {
            return false;
        }
    }
    return heading->words.len > 0;
}

/* "Train Loss" and "Val Loss", where a line has both. Words that stand before one name
 * head those behind it too: "train loss=1 acc=2 val loss=3 acc=4". */
static struct str
disambiguate(struct metric_names *names, size_t at, struct heading *heading)
{
    const struct metric_pair *pair = &names->pairs.ptr[at];
    size_t words = 0;
    if (names->pairs.len > 1 && names->pairs.len <= DUPLICATE_PAIRS_MAX) {
        while (words < WORDS_MAX && has_duplicate(names, at, words)) {
            words++;
        }
    }
    if (words == 0) {
        return pair->name;
    }
    struct str with = with_words(pair, words);
    if (with.len > pair->name.len) {
        heading->words = str_sub(with, 0, with.len - pair->name.len);
        heading->from = at;
    }
    return heading_applies(names, at, heading)
               ? joined(&names->phrase, heading->words, pair->name)
               : pair->name;
}

/* ---- names of the sweep file ------------------------------------------------------
 */

/* Once a name is printed exactly as in the sweep file, no variant of it matches. */
static void find_exact(struct metric_names *names)
{
    for (size_t w = 0; w < names->wanted.len; w++) {
        struct wanted_name *wanted = &names->wanted.ptr[w];
        for (size_t i = 0; i < names->pairs.len && wanted->qualifier < QUALIFIER_EXACT;
             i++) {
            const struct metric_pair *pair = &names->pairs.ptr[i];
            size_t heading = 0;
            if (str_eq(pair->name, wanted->name)
                && pair_qualifier(pair, &heading) == QUALIFIER_NONE) {
                wanted->qualifier = QUALIFIER_EXACT;
                names->meant++;
            }
        }
    }
}

/* It is the name as the sweep file has it. */
static bool is_wanted_entry(const struct metric_names *names, struct str name)
{
    for (size_t w = 0; w < names->wanted.len; w++) {
        if (str_eq(names->wanted.ptr[w].name, name)) {
            return true;
        }
    }
    return false;
}

/* A pair and its name, unless it matches a metric of the sweep file. */
struct candidate {
    const struct metric_pair *pair;
    struct str name;
    enum qualifier qualifier;
    bool duplicated; /* the line has such a name twice */
};

/* How well it matches the wanted name; QUALIFIER_UNSEEN: not at all. */
static enum qualifier match_rank(const struct candidate *candidate, struct str wanted)
{
    const struct metric_pair *pair = candidate->pair;
    if (!candidate->duplicated && str_eq_nocase(pair->name, wanted)) {
        bool plain = candidate->qualifier == QUALIFIER_NONE
                     || candidate->qualifier == QUALIFIER_FOLD;
        if (plain && !str_eq(pair->name, wanted)) {
            return QUALIFIER_UNSEEN; /* maybe in the end */
        }
        return candidate->qualifier == QUALIFIER_NONE ? QUALIFIER_EXACT
                                                      : candidate->qualifier;
    }
    size_t len = wanted_suffix_len(pair_with_prefix(pair), wanted);
    if ((len > 0 && len >= candidate->name.len)
        || wanted_suffix_len(candidate->name, wanted) == candidate->name.len) {
        return len == pair->name.len ? candidate->qualifier : QUALIFIER_NONE;
    }
    if (candidate->duplicated || len < pair->name.len) {
        return QUALIFIER_UNSEEN;
    }
    return len > pair->name.len ? QUALIFIER_AGGREGATE : candidate->qualifier;
}

/* The matching wanted name, or else the pair's own. */
static struct str resolve_name(struct metric_names *names,
                               const struct candidate *candidate)
{
    for (size_t w = 0; w < names->wanted.len; w++) {
        struct wanted_name *wanted = &names->wanted.ptr[w];
        enum qualifier qualifier = match_rank(candidate, wanted->name);
        if (qualifier != QUALIFIER_UNSEEN && qualifier >= wanted->qualifier) {
            names->meant += qualifier > wanted->qualifier ? 1u : 0u;
            wanted->qualifier = qualifier;
            return wanted->name;
        }
    }
    return candidate->name;
}

/* The metric name of a pair on a free-form line. */
static struct str
resolve_pair(struct metric_names *names, size_t at, struct heading *heading)
{
    const struct metric_pair *pair = &names->pairs.ptr[at];
    struct candidate candidate = { .pair = pair,
                                   .name = disambiguate(names, at, heading) };
    size_t words = 0;
    candidate.duplicated = candidate.name.ptr != pair->name.ptr;
    candidate.qualifier = pair_qualifier(pair, &words);
    if (!candidate.duplicated && words > 0) {
        struct str before = pair->before;
        candidate.name = joined(&names->phrase,
                                str_sub(before, before.len - words, words), pair->name);
    }
    return resolve_name(names, &candidate);
}

/* ---- the step ---------------------------------------------------------------------
 */

/* The whole number behind a word: "Epoch 10/30", "Step [100/600]". *text_out is empty
 * where it has marks for thousands. */
static bool
integer_after(struct str text, size_t at, int64_t *out, struct str *text_out)
{
    while (at < text.len && strchr(" \t[(#:", text.ptr[at]) != NULL) {
        at++;
    }
    size_t digits = 0;
    size_t begin = at;
    int64_t value = 0;
    for (; at < text.len && digits < 18; at++) {
        char c = text.ptr[at];
        bool digit = c >= '0' && c <= '9';
        if (digit) {
            value = value * 10 + (c - '0');
            digits++;
        } else if (c != ',' || at + 1 >= text.len || text.ptr[at + 1] < '0'
                   || text.ptr[at + 1] > '9') {
            break;
        }
    }
    *out = value;
    *text_out = str_sub(text, begin, at - begin == digits ? digits : 0);
    return digits > 0
           && (at >= text.len
               || (!metric_is_name_char(text.ptr[at]) || text.ptr[at] == '/'));
}

/* Finds a step without a separator ("Epoch 3") before the first name. */
static void step_before(struct line_scan *scan, struct str text)
{
    text = str_sub(text, 0, STEP_WITHIN);
    for (size_t at = 0; at < text.len; at++) {
        size_t begin = at;
        while (at < text.len && ascii_lower(text.ptr[at]) >= 'a'
               && ascii_lower(text.ptr[at]) <= 'z') {
            at++;
        }
        size_t rank = at - begin >= 4 && at - begin <= 9
                          ? metric_step_rank(str_sub(text, begin, at - begin))
                          : STEP_NONE;
        int64_t step = 0;
        struct str number = { 0 };
        if (rank < STEP_NONE && integer_after(text, at, &step, &number)) {
            scan_step(scan, rank, step);
            shape_add(scan->names, number,
                      (struct shape_slot){ .kind = SLOT_STEP_BEFORE, .rank = rank });
        }
    }
}

/* ---- points -----------------------------------------------------------------------
 */

/* Whether digits of the name could be taken for a number that changes. */
static bool has_own_numbers(struct str name)
{
    bool inside = false;
    for (size_t i = 0; i < name.len; i++) {
        if (!inside && name.ptr[i] >= '0' && name.ptr[i] <= '9') {
            return true;
        }
        inside = metric_is_name_char(name.ptr[i]);
    }
    return false;
}

/* Lines of this shape have the same name at this place. */
static void learn(struct line_scan *scan,
                  const struct metric_pair *pair,
                  struct str name,
                  bool step)
{
    struct metric_names *names = scan->names;
    struct shape_slot slot = { .kind = step ? SLOT_STEP : SLOT_POINT,
                               .json = pair->json,
                               .entry = map_str_get(&names->entries, name) };
    if (!names->learning) {
        return;
    }
    bool fixed = pair->owned == NULL && !pair->unclear && !has_own_numbers(pair->name)
                 && (step || slot.entry != NULL);
    slot.name = step ? pair->name : (struct str){ 0 };
    slot.rank = metric_step_rank(pair->name);
    shape_add(names, fixed ? pair->number : (struct str){ 0 }, slot);
}

void name_pairs(struct line_scan *scan)
{
    struct metric_names *names = scan->names;
    struct heading heading = { 0 };
    pair_rename_from_sentence(&names->pairs.ptr[0]);
    find_exact(names);
    for (size_t i = 0; i < names->pairs.len; i++) {
        struct metric_pair *pair = &names->pairs.ptr[i];
        bool is_step = metric_step_rank(pair->name) < STEP_NONE;
        struct str name = is_step ? pair->name : resolve_pair(names, i, &heading);
        if (!pair->unclear || is_wanted_entry(names, name)) {
            scan_pair(scan, name, pair->value);
        }
        learn(scan, pair, name, is_step);
    }
    if (scan->step_rank == STEP_NONE) {
        step_before(scan, names->pairs.ptr[0].before);
    }
    scan_accumulate_step(scan);
    metric_pairs_reset(names);
}

void name_preset_pairs(struct line_scan *scan)
{
    struct metric_names *names = scan->names;
    find_exact(names);
    for (size_t i = 0; i < names->pairs.len; i++) {
        const struct metric_pair *pair = &names->pairs.ptr[i];
        size_t words = 0;
        struct candidate candidate = { .pair = pair,
                                       .name = pair_with_prefix(pair),
                                       .qualifier = pair_qualifier(pair, &words),
                                       .duplicated = has_duplicate(names, i, 0) };
        scan_point(scan, resolve_name(names, &candidate), pair->value);
    }
    metric_pairs_reset(names);
}
