/* SPDX-License-Identifier: Apache-2.0 */
/* naming.c – the second stage: chooses the metric name of each pair. Pure.
 *
 * Words before a name become part of it when they qualify it ("val loss") or when the
 * line has the name twice. A name that matches one in the sweep file becomes a series
 * of that metric (state/series.h). */
#include "metrics/name/name.h"

#include <strings.h>

#include "base/ascii.h"
#include "base/base.h"
#include "metrics/emit/emit.h"
#include "metrics/name/internal.h"

/* Preceding words that may be added to a duplicate name. */
#define WORDS_MAX 3
/* Lines with more pairs are no sentences. */
#define DUPLICATE_PAIRS_MAX 32u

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
            && pairs[i].phase == pairs[at].phase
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

/* The pair with its own name on a free-form line. */
static struct candidate
candidate_of(struct metric_names *names, size_t at, struct heading *heading)
{
    const struct metric_pair *pair = &names->pairs.ptr[at];
    struct candidate candidate = { .pair = pair,
                                   .name = disambiguate(names, at, heading) };
    size_t words = 0;
    candidate.duplicated = candidate.name.ptr != pair->name.ptr;
    candidate.qualifier = pair_qualifier(pair, &words);
    if (pair->in_row) {
        candidate.name = pair_with_prefix(pair);
    } else if (!candidate.duplicated && words > 0) {
        struct str before = pair->before;
        candidate.name = joined(&names->phrase,
                                str_sub(before, before.len - words, words), pair->name);
    }
    return candidate;
}

/* A reciprocal rank is no rank. Series keep the last word, because sweep files have
 * their full names. */
static void join_compound(const struct metric_names *names, struct metric_pair *pair)
{
    struct str both =
        str_eq_nocase_c(pair->name, "rank") ? with_words(pair, 1) : pair->name;
    if (str_eq_nocase_c(both, "reciprocal rank") && !metric_is_wanted(names, pair)) {
        pair->before.len -= both.len - pair->name.len;
        pair->name = both;
    }
}

/* ---- suffixes in parentheses ---- */

static struct str with_suffix(const struct metric_pair *pair)
{
    return str_from_n(pair->name.ptr, pair->name.len + pair->suffix_len);
}

static bool needs_suffix(const struct metric_names *names,
                         const struct metric_pair *pair)
{
    struct metric_pair whole = { .name = with_suffix(pair), .before = pair->before };
    for (size_t i = 0; i < names->pairs.len; i++) {
        const struct metric_pair *other = &names->pairs.ptr[i];
        if (str_eq(other->name, pair->name)
            && !str_eq(with_suffix(other), whole.name)) {
            return metric_step_rank(pair->name) == STEP_NONE;
        }
    }
    return metric_is_wanted(names, &whole) && whole.name.len > pair->name.len;
}

/* "AP (L)" keeps its suffix if the line also has "AP", or the sweep file names it. */
static void keep_suffixes(struct metric_names *names)
{
    uint32_t keeps = 0;
    for (size_t i = 0; i < names->pairs.len && i < DUPLICATE_PAIRS_MAX; i++) {
        const struct metric_pair *pair = &names->pairs.ptr[i];
        keeps |= pair->suffix_len > 0 && needs_suffix(names, pair) ? 1u << i : 0;
    }
    for (size_t i = 0; keeps != 0; i++, keeps >>= 1) {
        if (keeps & 1) {
            names->pairs.ptr[i].name = with_suffix(&names->pairs.ptr[i]);
            names->pairs.ptr[i].suffix_len = 0;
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

/* Lines of this shape have the same slot at this place. */
static void
learn(struct line_scan *scan, const struct metric_pair *pair, struct shape_slot slot)
{
    bool fixed =
        pair->owned == NULL && !pair->unclear && !has_own_numbers(with_suffix(pair))
        && (slot.kind == SLOT_STEP || slot.entry != NULL || slot.series != NULL);
    slot.syntax = pair->syntax;
    shape_add(scan->names, fixed ? pair->number : (struct str){}, slot);
}

/* global_step and the like are also metrics, which a shape's slot cannot express. */
static void take_fallback_step(struct line_scan *scan)
{
    struct metric_names *names = scan->names;
    for (size_t i = 0; i < names->pairs.len && scan->step_rank == STEP_NONE; i++) {
        const struct metric_pair *pair = &names->pairs.ptr[i];
        int64_t step = 0;
        if (metric_step_rank(pair->name) == STEP_NONE && metric_is_step(pair->name)
            && i64_from_f64(pair->value, &step) == ERR_OK) {
            scan_step(scan, STEP_NONE - 1, step);
            names->learning = false;
        }
    }
}

static void
take_step(struct line_scan *scan, const struct metric_pair *pair, size_t rank)
{
    /* "epoch=1.0" has to get the step that it would get after "epoch=0.5". */
    if (rank == STEP_EPOCH && scan->names->splits_epochs
        && str_chr(pair->digits, '.') < pair->digits.len) {
        scan_fractional(scan->names, rank);
    }
    if (!pair->unclear) {
        scan_step_pair(scan, pair->name, rank, pair->value);
    }
    if (scan->names->learning) {
        learn(
            scan, pair,
            (struct shape_slot){ .kind = SLOT_STEP, .name = pair->name, .rank = rank });
    }
}

static void add_doubts(const struct metric_names *names,
                       const struct metric_pair *pair,
                       struct series *series)
{
    series->doubts |= pair->has_second ? DOUBT_PARENTHESES : 0u;
    series->doubts |= pair->is_count ? DOUBT_COUNT : 0u;
    for (size_t i = 0; i < names->observed.len && i < DUPLICATE_PAIRS_MAX; i++) {
        series->doubts |=
            names->observed.ptr[i].series == series ? DOUBT_SAME_LINE : 0u;
    }
}

/* Gives the value to each metric of the sweep file that it matches. Returns the last
 * such series, or NULL. */
static struct series *observe(struct line_scan *scan,
                              const struct candidate *candidate,
                              struct observation seen)
{
    struct metric_names *names = scan->names;
    struct series *last = NULL;
    seen.batch = candidate->pair->running ? seen.batch : -1;
    for (size_t w = 0; w < names->wanted.len; w++) {
        struct wanted_name *wanted = &names->wanted.ptr[w];
        seen.series =
            series_match(scan, candidate, wanted, match_rank(candidate, wanted->name));
        if (seen.series != NULL && !candidate->pair->unreadable) {
            add_doubts(names, candidate->pair, seen.series);
            scan_observe(scan, seen, candidate->pair->value);
            names->learning &= last == NULL; /* a slot has one series */
            last = seen.series;
        }
    }
    return last;
}

static void take_value(struct line_scan *scan,
                       const struct candidate *candidate,
                       struct observation seen)
{
    struct metric_names *names = scan->names;
    const struct metric_pair *pair = candidate->pair;
    struct str name = candidate->name;
    struct series *series = observe(scan, candidate, seen);
    if (series == NULL && !pair->unreadable
        && (!pair->unclear || is_wanted_entry(names, name))) {
        scan_point(scan, name, pair->value);
    }
    if (names->learning) {
        learn(scan, pair,
              (struct shape_slot){ .kind = SLOT_POINT,
                                   .series = series,
                                   .entry = map_str_get(&names->entries, name) });
    }
}

/* A hash of the line's names; never 0. */
static uint32_t layout_of(const struct metric_names *names)
{
    uint32_t layout = 0;
    for (size_t i = 0; i < names->pairs.len; i++) {
        struct str name = names->pairs.ptr[i].name;
        layout = layout * 31 + (uint32_t)name.len;
        layout = layout * 31 + (unsigned char)str_at(name, 0);
    }
    return layout | 1;
}

void name_pairs(struct line_scan *scan)
{
    struct metric_names *names = scan->names;
    struct heading heading = {};
    struct observation seen = { .batch = -1 };
    if (!names->pairs.ptr[0].in_row) {
        pair_rename_from_sentence(&names->pairs.ptr[0]);
    }
    for (size_t i = 1; i < names->pairs.len; i++) {
        pair_skip_verb(&names->pairs.ptr[i]);
    }
    if (scan->line.len > 0) {
        seen.layout = names->learned.layout = layout_of(names);
        if (str_chr(scan->line, '(') < scan->line.len) {
            keep_suffixes(names);
            seen.batch = take_running_means(scan);
        }
    }
    for (size_t i = 0; i < names->pairs.len; i++) {
        const struct metric_pair *pair = &names->pairs.ptr[i];
        size_t rank = metric_step_rank(pair->name);
        if (rank < STEP_NONE && !pair->unreadable && !pair_is_duration(scan, pair)) {
            take_step(scan, pair, rank);
        } else {
            join_compound(names, &names->pairs.ptr[i]);
            struct candidate candidate = candidate_of(names, i, &heading);
            take_value(scan, &candidate, seen);
        }
    }
    const struct metric_pair *first = &names->pairs.ptr[0];
    if (scan->step_rank == STEP_NONE && !first->in_row) {
        step_before(scan, first->step_follows ? str_head(
                              scan->line, (size_t)(first->digits.ptr - scan->line.ptr))
                                              : first->before);
    }
    take_fallback_step(scan);
    scan_accumulate_step(scan);
    metric_pairs_reset(names);
}

void name_preset_pairs(struct line_scan *scan)
{
    struct metric_names *names = scan->names;
    names->learning = false;
    for (size_t i = 0; i < names->pairs.len; i++) {
        const struct metric_pair *pair = &names->pairs.ptr[i];
        size_t words = 0;
        struct candidate candidate = { .pair = pair,
                                       .name = pair_with_prefix(pair),
                                       .qualifier = pair_qualifier(pair, &words),
                                       .duplicated = has_duplicate(names, i, 0) };
        take_value(scan, &candidate, (struct observation){ .batch = -1 });
    }
    metric_pairs_reset(names);
}
