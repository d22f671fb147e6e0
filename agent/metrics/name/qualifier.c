/* SPDX-License-Identifier: Apache-2.0 */
/* qualifier.c – words before a name that say what was measured: "Mean loss", "val
 * acc", "Fold 2 RMSE", "Accuracy of the network on 10,000 images". Pure.
 *
 * Owns the words. Does not know: which names the sweep file has. */
#include "agent/metrics/state/scan.h"

#include <string.h>
#include <strings.h>

/* So many such words are part of a name. */
#define HEADING_WORDS_MAX 3
/* A sentence that names what it measures is no longer. */
#define SENTENCE_MAX 120u

static const struct {
    const char *word;
    enum headed headed;
} headings[] = {
    { "train", HEADED_TRAIN },        { "training", HEADED_TRAIN },
    { "learn", HEADED_TRAIN },        { "val", HEADED_TEST },
    { "valid", HEADED_TEST },         { "validation", HEADED_TEST },
    { "test", HEADED_TEST },          { "testing", HEADED_TEST },
    { "eval", HEADED_TEST },          { "evaluation", HEADED_TEST },
    { "dev", HEADED_TEST },           { "holdout", HEADED_TEST },
    { "mean", HEADED_OTHERWISE },     { "average", HEADED_OTHERWISE },
    { "avg", HEADED_OTHERWISE },      { "median", HEADED_OTHERWISE },
    { "best", HEADED_OTHERWISE },     { "final", HEADED_OTHERWISE },
    { "macro", HEADED_OTHERWISE },    { "micro", HEADED_OTHERWISE },
    { "weighted", HEADED_OTHERWISE }, { "balanced", HEADED_OTHERWISE },
};

/* What a sentence may be about. */
static const char *const measures[] = {
    "accuracy", "error",  "loss", "score", "precision", "recall",
    "f1",       "auc",    "rmse", "mse",   "mae",       "perplexity",
    "reward",   "return", "bleu", "map",   "iou",       "dice",
};

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

static bool is_word(struct str text, const char *word)
{
    return strlen(word) == text.len && strncasecmp(word, text.ptr, text.len) == 0;
}

/* HEADED_NOT: it is any other word. "valid_0" is "valid". */
static enum headed heading_of(struct str word)
{
    while (word.len > 0 && strchr("._0123456789", word.ptr[word.len - 1]) != NULL) {
        word.len--;
    }
    for (size_t i = 0; i < ARRAY_LEN(headings) && word.len > 2; i++) {
        if (is_word(word, headings[i].word)) {
            return headings[i].headed;
        }
    }
    return HEADED_NOT;
}

/* The last word of the text, without the blanks behind it; empty: it ends otherwise. */
static struct str last_word(struct str text)
{
    while (text.len > 0 && is_blank(text.ptr[text.len - 1])) {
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
        bool starts = i == 0 || !metric_is_name_char(before.ptr[i - 1]);
        if (starts && strncasecmp(before.ptr + i, "fold", 4) == 0
            && strchr(" =:#[", before.ptr[i + 4]) != NULL) {
            return true;
        }
    }
    return false;
}

enum headed metric_headed(const struct metric_pair *pair, size_t *bytes_out)
{
    struct str rest = pair->before;
    enum headed headed = HEADED_NOT;
    for (size_t words = 0; words < HEADING_WORDS_MAX; words++) {
        bool joined = rest.len > 0 && strchr(" \t-", rest.ptr[rest.len - 1]) != NULL;
        rest.len -= joined && rest.ptr[rest.len - 1] == '-'; /* of a preset */
        struct str word = joined ? last_word(rest) : (struct str){ 0 };
        enum headed by = heading_of(word);
        if (by == HEADED_NOT) {
            break;
        }
        headed = headed == HEADED_NOT || headed == HEADED_OTHERWISE ? by : headed;
        rest.len = (size_t)(word.ptr - rest.ptr);
    }
    *bytes_out = pair->before.len - rest.len;
    *bytes_out = headed == HEADED_NOT ? 0 : *bytes_out;
    return headed == HEADED_NOT && is_of_fold(rest) ? HEADED_FOLD : headed;
}

static bool is_measure(struct str word)
{
    for (size_t i = 0; i < ARRAY_LEN(measures); i++) {
        if (is_word(word, measures[i])) {
            return true;
        }
    }
    return false;
}

static bool is_preposition(struct str word)
{
    return is_word(word, "of") || is_word(word, "on") || is_word(word, "for")
           || is_word(word, "over") || is_word(word, "in");
}

/* "score is: 0.5" */
static void mend_verb(struct metric_pair *pair)
{
    struct str word = last_word(pair->before);
    if ((is_word(pair->name, "is") || is_word(pair->name, "was")) && word.len > 0) {
        pair->name = word;
        pair->before = str_sub(pair->before, 0, (size_t)(word.ptr - pair->before.ptr));
    }
}

void metric_mend_sentence(struct metric_pair *pair)
{
    mend_verb(pair);
    struct str text = pair->before;
    if (text.len < 6 || text.len > SENTENCE_MAX || !is_blank(text.ptr[text.len - 1])) {
        return;
    }
    struct str last = { 0 };
    for (size_t at = 0; at < text.len;) {
        size_t begin = at;
        while (at < text.len && !is_blank(text.ptr[at])) {
            at++;
        }
        struct str word = str_sub(text, begin, at - begin);
        if (last.len > 0 && is_preposition(word) && is_measure(last)) {
            pair->name = last;
            pair->before = str_sub(text, 0, (size_t)(last.ptr - text.ptr));
            return;
        }
        last = word;
        while (at < text.len && is_blank(text.ptr[at])) {
            at++;
        }
    }
}
