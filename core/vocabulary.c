/* SPDX-License-Identifier: Apache-2.0 */
/* vocabulary.c – classifies the words around a metric. Pure. */
#include "core/vocabulary.h"

#include "base/ascii.h"
#include "base/base.h"

/* Longer words are in no list. */
#define WORD_BYTES_MAX 16u

/* In alphabetical order, for a binary search. */
/* clang-format off */
static const struct {
    char word[WORD_BYTES_MAX + 1];
    enum word_kind kind;
} words[] = {
    { "a", WORD_FILLER }, { "after", WORD_FILLER }, { "all", WORD_FILLER },
    { "am", WORD_NOISE }, { "and", WORD_FILLER }, { "apr", WORD_NOISE },
    { "at", WORD_FILLER }, { "aug", WORD_NOISE }, { "baseline", WORD_REFERENCE },
    { "batch", WORD_BATCH }, { "batch_id", WORD_BATCH }, { "batch_idx", WORD_BATCH },
    { "batches", WORD_BATCH }, { "before", WORD_REFERENCE }, { "best", WORD_BEST },
    { "better", WORD_OUTCOME }, { "category", WORD_PART }, { "chance", WORD_REFERENCE },
    { "class", WORD_PART }, { "complete", WORD_FILLER }, { "completed", WORD_FILLER },
    { "constant", WORD_REFERENCE }, { "constant's", WORD_REFERENCE },
    { "cross-validation", WORD_VALIDATION }, { "current", WORD_FILLER },
    { "cv", WORD_VALIDATION }, { "data", WORD_FILLER }, { "dataset", WORD_FILLER },
    { "debug", WORD_NOISE }, { "dec", WORD_NOISE }, { "dev", WORD_VALIDATION },
    { "done", WORD_FILLER }, { "dummy", WORD_REFERENCE }, { "end", WORD_FILLER },
    { "epoch", WORD_EPOCH }, { "epochs", WORD_EPOCH }, { "error", WORD_FILLER },
    { "eval", WORD_VALIDATION }, { "evaluate", WORD_VALIDATION },
    { "evaluating", WORD_VALIDATION }, { "evaluation", WORD_VALIDATION },
    { "feb", WORD_NOISE }, { "finished", WORD_FILLER }, { "fold", WORD_PART },
    { "for", WORD_FILLER }, { "fri", WORD_NOISE }, { "highest", WORD_BEST },
    { "holdout", WORD_VALIDATION }, { "improve", WORD_OUTCOME },
    { "improved", WORD_OUTCOME }, { "improvement", WORD_OUTCOME },
    { "in", WORD_FILLER }, { "inf", WORD_NOISE }, { "infinity", WORD_NOISE },
    { "info", WORD_NOISE }, { "initial", WORD_REFERENCE }, { "is", WORD_FILLER },
    { "it", WORD_BATCH }, { "iter", WORD_BATCH }, { "iteration", WORD_BATCH },
    { "iters", WORD_BATCH }, { "jan", WORD_NOISE }, { "jul", WORD_NOISE },
    { "jun", WORD_NOISE }, { "learn", WORD_TRAIN }, { "lowest", WORD_BEST },
    { "majority", WORD_REFERENCE }, { "mar", WORD_NOISE }, { "may", WORD_NOISE },
    { "metrics", WORD_FILLER }, { "minibatch", WORD_BATCH }, { "mode", WORD_FILLER },
    { "model", WORD_FILLER }, { "mon", WORD_NOISE }, { "ms", WORD_NOISE },
    { "naive", WORD_REFERENCE }, { "nan", WORD_NOISE }, { "new", WORD_OUTCOME },
    { "nov", WORD_NOISE }, { "oct", WORD_NOISE }, { "of", WORD_FILLER },
    { "on", WORD_FILLER }, { "overall", WORD_FILLER }, { "performance", WORD_FILLER },
    { "phase", WORD_FILLER }, { "pm", WORD_NOISE }, { "pre-train", WORD_WARMUP },
    { "pre-training", WORD_WARMUP }, { "pretrain", WORD_WARMUP },
    { "pretraining", WORD_WARMUP }, { "result", WORD_FILLER },
    { "results", WORD_FILLER }, { "round", WORD_EPOCH }, { "running", WORD_FILLER },
    { "s", WORD_NOISE }, { "samples", WORD_FILLER }, { "sanity", WORD_REFERENCE },
    { "sat", WORD_NOISE }, { "saved", WORD_OUTCOME }, { "saving", WORD_OUTCOME },
    { "sec", WORD_NOISE }, { "seconds", WORD_NOISE }, { "sep", WORD_NOISE },
    { "set", WORD_FILLER }, { "split", WORD_FILLER }, { "start", WORD_FILLER },
    { "starting", WORD_FILLER }, { "stats", WORD_FILLER }, { "step", WORD_BATCH },
    { "steps", WORD_BATCH }, { "subset", WORD_FILLER }, { "summary", WORD_FILLER },
    { "sun", WORD_NOISE }, { "task", WORD_PART }, { "test", WORD_TEST },
    { "testing", WORD_TEST }, { "the", WORD_FILLER }, { "thu", WORD_NOISE },
    { "total", WORD_FILLER }, { "train", WORD_TRAIN }, { "training", WORD_TRAIN },
    { "trn", WORD_TRAIN }, { "tue", WORD_NOISE }, { "untrained", WORD_REFERENCE },
    { "update", WORD_BATCH }, { "utc", WORD_NOISE }, { "val", WORD_VALIDATION },
    { "valid", WORD_VALIDATION }, { "validate", WORD_VALIDATION },
    { "validating", WORD_VALIDATION }, { "validation", WORD_VALIDATION },
    { "warm-up", WORD_WARMUP }, { "warmup", WORD_WARMUP }, { "warn", WORD_NOISE },
    { "warning", WORD_NOISE }, { "was", WORD_FILLER }, { "wed", WORD_NOISE },
    { "with", WORD_FILLER }, { "worse", WORD_OUTCOME },
};
/* clang-format on */

/* The first eight bytes as a number that sorts as they do. */
static inline uint64_t key_of(const char *word)
{
    const unsigned char *b = (const unsigned char *)word;
    return (uint64_t)b[0] << 56 | (uint64_t)b[1] << 48 | (uint64_t)b[2] << 40
           | (uint64_t)b[3] << 32 | (uint64_t)b[4] << 24 | (uint64_t)b[5] << 16
           | (uint64_t)b[6] << 8 | (uint64_t)b[7];
}

enum word_kind word_kind_of(struct str word)
{
    while (word.len > 0 && !ascii_is_letter(word.ptr[word.len - 1])) {
        word.len--;
    }
    if (word.len == 0 || word.len > WORD_BYTES_MAX) {
        return WORD_OTHER;
    }
    char lower[WORD_BYTES_MAX] = {};
    for (size_t i = 0; i < word.len; i++) {
        lower[i] = ascii_lower(word.ptr[i]);
    }
    uint64_t key = key_of(lower);
    size_t low = 0;
    for (size_t high = ARRAY_LEN(words); low < high;) {
        size_t middle = (low + high) / 2;
        if (key_of(words[middle].word) < key) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    for (; low < ARRAY_LEN(words) && key_of(words[low].word) == key; low++) {
        if (memcmp(words[low].word, lower, sizeof lower) == 0) {
            return words[low].kind;
        }
    }
    return WORD_OTHER;
}

enum data_phase word_kind_phase(enum word_kind kind)
{
    return kind == WORD_TRAIN || kind == WORD_WARMUP ? DATA_PHASE_TRAIN
           : kind == WORD_TEST                       ? DATA_PHASE_TEST
           : kind == WORD_VALIDATION                 ? DATA_PHASE_VALIDATION
                                                     : DATA_PHASE_NONE;
}

enum data_phase name_phase(struct str name)
{
    enum data_phase phase = DATA_PHASE_NONE;
    for (size_t at = 0; at < name.len && phase == DATA_PHASE_NONE; at++) {
        size_t begin = at;
        while (at < name.len && ascii_is_letter(name.ptr[at])) {
            at++;
        }
        phase = word_kind_phase(word_kind_of(str_sub(name, begin, at - begin)));
    }
    return phase;
}

enum data_phase word_phase(struct str word)
{
    enum word_kind kind = word_kind_of(word);
    return kind != WORD_WARMUP && ascii_is_letter(str_at(word, word.len - 1))
               ? word_kind_phase(kind)
               : DATA_PHASE_NONE;
}

static bool is_listed(struct str word, const char *const *list, size_t len)
{
    char initial = ascii_lower(str_at(word, 0));
    for (size_t i = 0; i < len; i++) {
        if (initial == list[i][0] && str_eq_nocase_c(word, list[i])) {
            return true;
        }
    }
    return false;
}

enum data_phase name_prefix_phase(struct str word)
{
    /* Adding a word would rename the metrics of existing sweeps. */
    static const char *const prefixes[] = { "train", "training",   "learn", "val",
                                            "valid", "validation", "test",  "testing",
                                            "eval",  "evaluation", "dev",   "holdout" };
    return is_listed(word, prefixes, ARRAY_LEN(prefixes)) ? word_phase(word)
                                                          : DATA_PHASE_NONE;
}

/* ---- steps ---- */

static const char *const step_names[] = { "step", "epoch", "iter", "iteration",
                                          "round" };
static_assert(ARRAY_LEN(step_names) == STEP_NAMES_LEN, "STEP_NONE is behind the last");

size_t metric_step_rank(struct str name)
{
    if (name.len < 4 || name.len > 9) {
        return STEP_NONE; /* most are neither */
    }
    char initial = ascii_lower(name.ptr[0]);
    size_t rank = 0;
    while (rank < STEP_NONE
           && (initial != step_names[rank][0]
               || !str_eq_nocase_c(name, step_names[rank]))) {
        rank++;
    }
    return rank;
}

bool metric_is_step(struct str name)
{
    return metric_step_rank(name) < STEP_NONE || str_eq_nocase_c(name, "global_step")
           || str_eq_nocase_c(name, "trainer/global_step")
           || str_eq_nocase_c(name, "training_iteration");
}

bool word_is_counter(struct str word)
{
    static const char *const others[] = { "ep", "it", "episode", "update",
                                          "generation" };
    return metric_is_step(word) || is_listed(word, others, ARRAY_LEN(others));
}

struct str word_singular(struct str word)
{
    word.len -= word.len > 3 && ascii_lower(word.ptr[word.len - 1]) == 's' ? 1 : 0;
    return word;
}
