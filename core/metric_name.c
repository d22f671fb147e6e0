/* SPDX-License-Identifier: Apache-2.0 */
/* metric_name.c – matches metric names against lists of words. A word is a run of
 * letters, so `acc` is in "val/acc1" and "valAcc" but not in "accumulated". */
#include "core/metric_name.h"

#include "base/ascii.h"
#include "core/vocabulary.h"

/* These may also end a longer word, as in "mlogloss". */
static const char *const low_endings[] = {
    "loss", "error", "mse", "mae", "mape", NULL
};
static const char *const low_words[] = { "err",     "nll",   "ppl",      "perplexity",
                                         "wer",     "cer",   "deviance", "cost",
                                         "fid",     "brier", "ece",      "crps",
                                         "aic",     "bic",   "rmsle",    "msle",
                                         "bouldin", "rse",   "rae",      NULL };
static const char *const high_words[] = {
    "acc",       "accuracy", "auc",   "auroc", "auprc",     "f1",
    "precision", "recall",   "r2",    "r^2",   "r-squared", "rsquared",
    "reward",    "return",   "bleu",  "rouge", "map",       "iou",
    "miou",      "dice",     "psnr",  "ssim",  "kappa",     "ndcg",
    "mrr",       "top1",     "top-1", "ap",    "roc",       NULL
};
/* These make a different quantity of any metric, as in "std_test_score". */
static const char *const derived_words[] = {
    "std",   "stdev",  "stddev",         "stderr",         "time",
    "scale", "config", "standard_error", "standard error", NULL
};
/* These may reverse the goal, as in "accuracy_drop". */
static const char *const reversing_words[] = { "negative",    "minus",    "drop",
                                               "reduction",   "decrease", "gap",
                                               "delta",       "diff",     "change",
                                               "improvement", NULL };
static const char *const bookkeeping_words[] = {
    "timestamp", "runtime", "second", "seconds", "duration", "lr", "learning",
    "pid",       "done",    "norm",   "samples", "sec",      NULL
};
static const char *const objective_names[] = { "value", "objective",
                                               "objective_value" };

bool name_splits_at(struct str name, size_t at)
{
    if (at == 0 || !ascii_is_upper(str_at(name, at))) {
        return false;
    }
    /* "LRate" and "GPUs" are single words. */
    return !ascii_is_upper(name.ptr[at - 1])
           || (at > 1 && ascii_is_upper(name.ptr[at - 2])
               && ascii_is_lower(str_at(name, at + 1))
               && ascii_is_lower(str_at(name, at + 2)));
}

static bool ends_word(struct str name, size_t at)
{
    return !ascii_is_letter(str_at(name, at)) || name_splits_at(name, at);
}

/* A match may span capitals, as in "mAP" and "IoU". */
static bool has_part(struct str name, const char *word, bool whole)
{
    size_t len = strlen(word);
    for (size_t at = 0; at + len <= name.len; at++) {
        if (ascii_lower(name.ptr[at]) == word[0]
            && (!whole || at == 0 || !ascii_is_letter(name.ptr[at - 1])
                || name_splits_at(name, at))
            && ends_word(name, at + len)
            && str_eq_nocase_c(str_sub(name, at, len), word)) {
            return true;
        }
    }
    return false;
}

static bool has_any(struct str name, const char *const *words, bool whole)
{
    while (*words != NULL && !has_part(name, *words, whole)) {
        words++;
    }
    return *words != NULL;
}

static bool has_low_word(struct str name)
{
    return has_any(name, low_endings, false) || has_any(name, low_words, true);
}

static bool is_reciprocal_rank(struct str name)
{
    return has_part(name, "reciprocal", true) && has_part(name, "rank", true);
}

static bool has_high_word(struct str name)
{
    return has_any(name, high_words, true) || is_reciprocal_rank(name);
}

static bool is_derived(struct str name)
{
    return has_any(name, derived_words, true)
           || (has_part(name, "rank", true) && !is_reciprocal_rank(name));
}

bool metric_is_max(struct str name, bool *known_out)
{
    bool low = has_low_word(name);
    bool high = has_high_word(name) || has_part(name, "score", true);
    *known_out = (low || high) && !is_derived(name)
                 && !has_any(name, reversing_words, true)
                 && !str_starts(name, STR_LIT("1-"));
    /* The scorers of scikit-learn negate losses, but a negative log-likelihood is one.
     */
    return low ? has_part(name, "neg", true) && !has_part(name, "likelihood", false)
               : high;
}

bool metric_goal_is_certain(struct str name)
{
    bool known = false;
    (void)metric_is_max(name, &known);
    return known && (has_low_word(name) || has_high_word(name));
}

bool metric_is_duration(struct str name)
{
    static const char *const words[] = { "time",     "runtime", "latency", "elapsed",
                                         "duration", "seconds", "took",    NULL };
    return has_any(name, words, true) && !has_part(name, "per_second", false);
}

bool metric_is_speed(struct str name)
{
    static const char *const words[] = { "throughput", "bandwidth", "bw",     "speed",
                                         "iops",       "fps",       "qps",    "rps",
                                         "tps",        "sec",       "second", NULL };
    return has_any(name, words, true) || str_ends(name, STR_LIT("/s"));
}

/* "split3_test_score" of scikit-learn, or "fold_3_auc". */
static bool is_of_one_fold(struct str name)
{
    struct str rest = str_starts(name, STR_LIT("split"))  ? str_sub(name, 5, 2)
                      : str_starts(name, STR_LIT("fold")) ? str_sub(name, 4, 2)
                                                          : STR_LIT("");
    return ascii_is_digit(str_at(rest, str_at(rest, 0) == '_' ? 1 : 0));
}

struct name_words {
    bool phases[DATA_PHASE_NR];
    bool step;
};

static struct name_words classify_words(struct str name)
{
    struct name_words found = { .step = false };
    for (size_t at = 0; at < name.len;) {
        size_t begin = at++;
        while (ascii_is_letter(name.ptr[begin]) && !ends_word(name, at)) {
            at++;
        }
        struct str word = str_sub(name, begin, at - begin);
        found.phases[word_phase(word)] = true;
        found.step |= metric_is_step(word_singular(word));
    }
    /* These imply a split only as part of a name. */
    found.phases[DATA_PHASE_TRAIN] |=
        has_part(name, "batch", true) || has_part(name, "running", true);
    found.phases[DATA_PHASE_VALIDATION] |= has_part(name, "oob", true)
                                           || has_part(name, "va", true)
                                           || has_part(name, "vali", true);
    return found;
}

enum metric_role metric_role_of(struct str name)
{
    const struct name_words words = classify_words(name);
    bool known = false;
    (void)metric_is_max(name, &known);
    if (str_starts(name, STR_LIT("system/")) || is_of_one_fold(name) || is_derived(name)
        || (!known && (words.step || has_any(name, bookkeeping_words, true)))) {
        return METRIC_ROLE_AUXILIARY;
    }
    if (str_is_one_of(name, objective_names, ARRAY_LEN(objective_names))) {
        return METRIC_ROLE_OBJECTIVE;
    }
    return words.phases[DATA_PHASE_TRAIN]        ? METRIC_ROLE_TRAINING
           : words.phases[DATA_PHASE_VALIDATION] ? METRIC_ROLE_VALIDATION
           : words.phases[DATA_PHASE_TEST]       ? METRIC_ROLE_TEST
           : str_eq_nocase_c(name, "loss")       ? METRIC_ROLE_LOSS
           : known                               ? METRIC_ROLE_RESULT
                                                 : METRIC_ROLE_UNKNOWN;
}

bool metric_is_row_of(struct str name, struct str column)
{
    return name.len > column.len && str_ends(name, column)
           && name.ptr[name.len - column.len - 1] == ' ';
}
