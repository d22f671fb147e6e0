/* SPDX-License-Identifier: Apache-2.0 */
/* source_objective.c – infers the objective from the metric names in the print and
 * logging calls of Python, R and C++ source. `winnow plan FILE --try` shows what the
 * program really prints. */
#include "project/infer/source.h"

#include <stdio.h>

#include "base/text.h"
#include "core/metric_name.h"
#include "project/infer/find.h"

enum {
    CANDIDATES_MAX = 32,
    SOURCE_LINE_MAX = 1000 /* longer ones hold data */
};

/* How good a name is as an objective; a higher rank wins, and the first of equals. */
enum rank {
    RANK_NONE,
    RANK_TRAIN, /* a training metric */
    RANK_LOSS,  /* a plain loss is mostly the training's */
    RANK_OTHER,
    RANK_TEST,
    RANK_VALID_MAX,
    RANK_VALID
};

struct candidate {
    struct str name;
    enum rank rank;
};
struct candidates {
    struct candidate list[CANDIDATES_MAX];
    size_t len;
};

static enum rank rank_of(struct str name)
{
    bool known = false;
    bool max = metric_is_max(name, &known);
    if (!known) {
        return RANK_NONE;
    }
    if (finds("(?i)(?:^|[^a-z])(?:train|training|batch|running)", name)) {
        return RANK_TRAIN;
    }
    if (finds("(?i)(?:^|[^a-z])(?:val|valid|validation|eval|dev|holdout|cv|oob)(?:[^a-"
              "z]|$)",
              name)) {
        return max ? RANK_VALID_MAX : RANK_VALID;
    }
    if (finds("(?i)(?:^|[^a-z])test", name)) {
        return RANK_TEST;
    }
    return finds("(?i)^(?:average |mean |total )?loss$", name) ? RANK_LOSS : RANK_OTHER;
}

static void add_candidate(struct candidates *found, struct str name)
{
    name = str_trim(name);
    enum rank rank = rank_of(name);
    for (size_t i = 0; i < found->len; i++) {
        if (str_eq(found->list[i].name, name)) {
            return;
        }
    }
    if (rank != RANK_NONE && found->len < CANDIDATES_MAX) {
        found->list[found->len++] = (struct candidate){ .name = name, .rank = rank };
    }
}

/* In one line of source. */
static void find_names(struct str line, struct candidates *out)
{
#define WORD "[A-Za-z][\\w./@^-]*"
    static const char *const forms[] = {
        /* "Val Loss: {x:.4f}", "loss=%f", print("loss:", x), cout << "loss: " << x */
        "(?<!\\\\)(?<name>" WORD "(?: " WORD
        "){0,2}) *[:=]? *(?:\\{|%[-+0-9.]*l?[dfgeEG]|"
        "[\"'] *(?:,|<<|\\+|%))",
        /* {"val_loss": x}, log("val_loss", x), add_scalar("loss/val", x) */
        "[\"'](?<name>" WORD ")[\"'] *(?::|,)",
    };
    for (size_t i = 0; i < ARRAY_LEN(forms); i++) {
        struct pattern_match match = { .end = 0 };
        for (size_t from = 0; find_from(forms[i], line, from, &match);
             from = match.end) {
            add_candidate(out, match.groups[0]);
        }
    }
}

/* Some frameworks print metrics without a call in the source. */
static bool find_framework(struct str source, struct inferred_objective *out)
{
    static const struct {
        const char *uses[2];
        const char *held_out[2]; /* either */
        const char *metric;
    } table[] = {
        { { "keras", ".fit(" }, { "validation_data", "validation_split" }, "val_loss" },
        { { "TrainingArguments", "Trainer(" },
          { "eval_strategy", "evaluation_strategy" },
          "eval_loss" },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        if (str_contains(source, table[i].uses[0])
            && str_contains(source, table[i].uses[1])) {
            out->sure = str_contains(source, table[i].held_out[0])
                        || str_contains(source, table[i].held_out[1]);
            (void)snprintf(out->metric, sizeof out->metric, "%s",
                           out->sure ? table[i].metric : "loss");
            return true;
        }
    }
    return false;
}

/* Python's xgboost prints "[7]  train-auc:0.9  eval-auc:0.8": the last data set with
 * the last metric is what its own early stopping looks at. */
static bool find_xgboost(struct str source, struct inferred_objective *out)
{
    struct str line = { 0 };
    struct str data = { 0 };
    struct str metric = { 0 };
    struct pattern_match match;
    bool uses = str_contains(source, "xgboost");
    while (uses && str_split_next(&source, '\n', &line)) {
        line = str_sub(line, 0, SOURCE_LINE_MAX);
        if (find("\\bevals *= *\\[.*[\"'](?<name>[\\w-]+)[\"'] *\\) *\\]", line,
                 &match)) {
            data = match.groups[0];
        } else if (data.len == 0 && str_contains(line, "eval_set")) {
            data = STR_LIT("validation_0");
        }
        if (find("eval_metric[\"']? *[:=] *(?:\\[[^\\]]*)?[\"'](?<name>[\\w@-]+)[\"']",
                 line, &match)) {
            metric = match.groups[0];
        }
    }
    if (data.len > 0 && metric.len > 0) {
        bool known = false;
        (void)snprintf(out->metric, sizeof out->metric, "%.*s-%.*s", STR_ARG(data),
                       STR_ARG(metric));
        out->max = metric_is_max(metric, &known);
        out->sure = !str_eq_c(data, "train");
    }
    return data.len > 0 && metric.len > 0;
}

static const struct candidate *best_of(const struct candidates *found)
{
    const struct candidate *best = NULL;
    for (size_t i = 0; i < found->len; i++) {
        const struct candidate *next = &found->list[i];
        best = best == NULL || next->rank > best->rank ? next : best;
    }
    return best;
}

/* Lists the other candidates, as many as fit. */
static void list_others(const struct candidates *found,
                        const struct candidate *best,
                        struct inferred_objective *out)
{
    size_t used = 0;
    for (size_t i = 0; i < found->len; i++) {
        struct str name = found->list[i].name;
        if (&found->list[i] != best && used + name.len + 3 < sizeof out->others) {
            used += (size_t)snprintf(out->others + used, sizeof out->others - used,
                                     "%s%.*s", used > 0 ? ", " : "", STR_ARG(name));
        }
    }
}

struct inferred_objective source_objective(struct str source)
{
    struct inferred_objective guess = { .metric = "" };
    struct candidates found = { .len = 0 };
    struct str line = { 0 };
    if (find_framework(source, &guess) || find_xgboost(source, &guess)) {
        return guess;
    }
    while (str_split_next(&source, '\n', &line)) {
        find_names(str_sub(line, 0, SOURCE_LINE_MAX), &found);
    }
    const struct candidate *best = best_of(&found);
    if (best != NULL) {
        bool known = false;
        (void)snprintf(guess.metric, sizeof guess.metric, "%.*s", STR_ARG(best->name));
        guess.max = metric_is_max(best->name, &known);
        guess.sure = best->rank >= RANK_TEST || found.len == 1;
        list_others(&found, best, &guess);
    }
    return guess;
}
