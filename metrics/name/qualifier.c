/* SPDX-License-Identifier: Apache-2.0 */
/* qualifier.c – recognises words that qualify a name: "Mean loss", "val acc", "Fold 2
 * RMSE", "Accuracy of the network on 10,000 images". Pure. */
#include "metrics/name/internal.h"

#include <strings.h>

#include "base/ascii.h"
#include "base/base.h"
#include "core/vocabulary.h"

/* So many such words are part of a name. */
#define HEADING_WORDS_MAX 3
/* A sentence that names what it measures is no longer. */
#define SENTENCE_MAX 120u

static const char *const aggregates[] = { "mean",     "average", "avg",   "median",
                                          "best",     "final",   "macro", "micro",
                                          "weighted", "balanced" };

/* What a sentence may be about. */
static const char *const measures[] = {
    "accuracy", "error",  "loss", "score", "precision", "recall",
    "f1",       "auc",    "rmse", "mse",   "mae",       "perplexity",
    "reward",   "return", "bleu", "map",   "iou",       "dice",
};

/* QUALIFIER_NONE: it is any other word. "valid_0" is "valid". */
static enum qualifier heading_of(struct str word)
{
    while (word.len > 0 && strchr("._0123456789", word.ptr[word.len - 1]) != NULL) {
        word.len--;
    }
    if (word.len <= 2) {
        return QUALIFIER_NONE;
    }
    enum data_phase phase = name_prefix_phase(word);
    if (phase != DATA_PHASE_NONE) {
        return phase == DATA_PHASE_TRAIN ? QUALIFIER_TRAIN : QUALIFIER_TEST;
    }
    for (size_t i = 0; i < ARRAY_LEN(aggregates); i++) {
        if (ascii_lower(word.ptr[0]) == aggregates[i][0]
            && str_eq_nocase_c(word, aggregates[i])) {
            return QUALIFIER_AGGREGATE;
        }
    }
    return QUALIFIER_NONE;
}

/* The last word of the text, without the blanks behind it; empty: it ends otherwise. */
static struct str last_word(struct str text)
{
    while (text.len > 0 && ascii_is_blank(text.ptr[text.len - 1])) {
        text.len--;
    }
    size_t begin = text.len;
    while (begin > 0 && metric_is_name_char(text.ptr[begin - 1])) {
        begin--;
    }
    return str_sub(text, begin, text.len - begin);
}

/* "Fold 2 RMSE", "fold=2 rmse". */
static bool is_of_fold(struct str before)
{
    for (size_t i = 0; i + 5 < before.len; i++) {
        bool starts = ascii_lower(before.ptr[i]) == 'f'
                      && (i == 0 || !metric_is_name_char(before.ptr[i - 1]));
        if (starts && strncasecmp(before.ptr + i, "fold", 4) == 0
            && strchr(" =:#[", before.ptr[i + 4]) != NULL) {
            return true;
        }
    }
    return false;
}

enum qualifier pair_qualifier(const struct metric_pair *pair, size_t *bytes_out)
{
    struct str rest = pair->before;
    enum qualifier qualifier = QUALIFIER_NONE;
    for (size_t words = 0; words < HEADING_WORDS_MAX; words++) {
        bool joined = rest.len > 0 && strchr(" \t-", rest.ptr[rest.len - 1]) != NULL;
        if (!joined) {
            break;
        }
        rest.len -= rest.ptr[rest.len - 1] == '-'; /* of a preset */
        struct str word = last_word(rest);
        enum qualifier by = heading_of(word);
        if (by == QUALIFIER_NONE) {
            break;
        }
        qualifier = qualifier == QUALIFIER_NONE || qualifier == QUALIFIER_AGGREGATE
                        ? by
                        : qualifier;
        rest.len = (size_t)(word.ptr - rest.ptr);
    }
    *bytes_out = pair->before.len - rest.len;
    *bytes_out = qualifier == QUALIFIER_NONE ? 0 : *bytes_out;
    return qualifier == QUALIFIER_NONE && is_of_fold(rest) ? QUALIFIER_FOLD : qualifier;
}

static bool is_measure(struct str word)
{
    for (size_t i = 0; i < ARRAY_LEN(measures); i++) {
        if (str_eq_nocase_c(word, measures[i])) {
            return true;
        }
    }
    return false;
}

static bool is_preposition(struct str word)
{
    return str_eq_nocase_c(word, "of") || str_eq_nocase_c(word, "on")
           || str_eq_nocase_c(word, "for") || str_eq_nocase_c(word, "over")
           || str_eq_nocase_c(word, "in");
}

void pair_skip_verb(struct metric_pair *pair)
{
    if (pair->name.len > strlen("was")
        || (!str_eq_nocase_c(pair->name, "is")
            && !str_eq_nocase_c(pair->name, "was"))) {
        return;
    }
    struct str word = last_word(pair->before);
    if (word.len > 0) {
        pair->name = word;
        pair->suffix_len = 0;
        pair->before = str_sub(pair->before, 0, (size_t)(word.ptr - pair->before.ptr));
    }
}

void pair_rename_from_sentence(struct metric_pair *pair)
{
    pair_skip_verb(pair);
    struct str text = pair->before;
    if (text.len < 6 || text.len > SENTENCE_MAX
        || !ascii_is_blank(text.ptr[text.len - 1])) {
        return;
    }
    struct str last = {};
    for (size_t at = 0; at < text.len;) {
        size_t begin = at;
        while (at < text.len && !ascii_is_blank(text.ptr[at])) {
            at++;
        }
        struct str word = str_sub(text, begin, at - begin);
        if (last.len > 0 && is_preposition(word) && is_measure(last)) {
            pair->name = last;
            pair->suffix_len = 0;
            pair->before = str_sub(text, 0, (size_t)(last.ptr - text.ptr));
            return;
        }
        last = word;
        while (at < text.len && ascii_is_blank(text.ptr[at])) {
            at++;
        }
    }
}
