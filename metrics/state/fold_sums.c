/* SPDX-License-Identifier: Apache-2.0 */
/* fold_sums.c – averages a metric over printed folds. */
#include "metrics/state/state.h"

/* Values that wait for their other folds; further ones are left out. Training of
 * 10,000 rounds with ten metrics is below it. */
#define WAITING_MAX 200000u

/* Each line adds them all up. */
#define PRINTED_FOLDS_MAX 10000u

struct sum {
    size_t len;
    double sum;
};

void metric_folds_fini(struct metric_folds *folds)
{
    map_str_destroy_all(&folds->sums, mem_free);
    *folds = (struct metric_folds){ .len = 0 };
}

bool metric_folds_add(struct metric_folds *folds,
                      struct str of,
                      struct str name,
                      int64_t step,
                      double *value)
{
    if (folds->len < 2) {
        return true;
    }
    AUTO_FREE char *text =
        mem_printf("%.*s\n%.*s\n%lld", STR_ARG(of), STR_ARG(name), (long long)step);
    struct str key = str_from(text);
    struct sum *sum = map_str_get(&folds->sums, key);
    if (sum == NULL && map_str_len(&folds->sums) >= WAITING_MAX) {
        return false;
    }
    if (sum == NULL) {
        sum = mem_alloc(sizeof *sum);
        map_str_set(&folds->sums, key, sum);
    }
    sum->len++;
    sum->sum += *value;
    if (sum->len < folds->len) {
        return false;
    }
    *value = sum->sum / (double)sum->len;
    map_str_del(&folds->sums, key);
    mem_free(sum);
    return true;
}

/* The 2 of "Fold 2/5" and "fold=2"; negative: the line has none. */
static int64_t fold_number(struct str line)
{
    struct str word;
    for (size_t at = 0; next_word(line, &at, &word);) {
        if (!str_eq_nocase_c(word, "fold")) {
            continue;
        }
        size_t begin = at;
        while (begin < line.len && strchr(" \t=:#[\"'", line.ptr[begin]) != NULL) {
            begin++;
        }
        size_t end = begin;
        while (ascii_is_digit(str_at(line, end))) {
            end++;
        }
        int64_t number = 0;
        if (num_parse_i64(str_sub(line, begin, end - begin), &number) == ERR_OK) {
            return number;
        }
    }
    return -1;
}

/* A value replaces its fold's earlier one. Without steps, a number that returns after
 * other folds is a fold of the next repetition. */
static void set_fold(struct series *series, struct printed_fold fold, bool has_position)
{
    size_t len = series->folds.len;
    for (size_t i = has_position || len == 0 ? 0 : len - 1; i < len; i++) {
        if (series->folds.ptr[i].number == fold.number) {
            series->folds.ptr[i] = fold;
            return;
        }
    }
    vec_push(&series->folds, fold);
}

double
series_fold_mean(struct series *series, const struct line_scan *scan, double value)
{
    unsigned use = series->choice->wanted->use;
    if (!series->traits.part || !scan->printed
        || (use & (USE_FOLD_MEAN | USE_LEAST | USE_MOST)) != USE_FOLD_MEAN) {
        return value;
    }
    struct printed_fold fold = { fold_number(scan->line), value };
    series->is_fold_mean = fold.number >= 0 && series->folds.len < PRINTED_FOLDS_MAX;
    if (!series->is_fold_mean) {
        return value;
    }
    set_fold(series, fold, scan->step_rank < STEP_NONE || scan->names->heading > 0);
    double sum = 0;
    for (size_t i = 0; i < series->folds.len; i++) {
        sum += series->folds.ptr[i].value;
    }
    return sum / (double)series->folds.len;
}
