/* SPDX-License-Identifier: Apache-2.0 */
/* fold_sums.c – sums a metric over folds until the last one arrives. */
#include "metrics/state/state.h"

/* Values that wait for their other folds; further ones are left out. Training of
 * 10,000 rounds with ten metrics is below it. */
#define WAITING_MAX 200000u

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
