/* SPDX-License-Identifier: Apache-2.0 */
/* selection.c – selects the best configuration of each cell. */
#include "analysis/results/results.h"

#include <math.h>

#include "base/sort.h"
#include "core/merit.h"

static struct map_u64 labels_of(const struct configuration *configuration)
{
    struct map_u64 labels = {};
    for (size_t i = 0; i < configuration->runs.len; i++) {
        const struct result_run *run = configuration->runs.ptr[i];
        if (run->outcome == OUTCOME_RESULT && run->label != 0) {
            map_u64_set(&labels, run->label, NULL);
        }
    }
    return labels;
}

static void measure(struct configuration *configuration, bool maximize)
{
    CLEANUP(map_u64_fini) struct map_u64 labels = labels_of(configuration);
    AUTO_VEC VEC(double) values = {};
    double sum = 0;
    bool is_opposite = false;
    double rank = (double)NAN;
    configuration->distinct = map_u64_len(&labels);
    for (size_t i = 0; i < configuration->runs.len; i++) {
        const struct result_run *run = configuration->runs.ptr[i];
        configuration->lost += run->outcome == OUTCOME_FAILED && run->repeat > 1
                               && !configuration->is_confirmed;
        if (run->outcome == OUTCOME_RESULT) {
            configuration->results++;
            configuration->distinct += run->label == 0;
            sum += run->value;
            vec_push(&values, run->value);
            configuration->uses_median = run->uses_median;
            is_opposite = run->has_opposite_goal;
            rank = configuration->is_confirmed ? run->rank : rank;
        }
    }
    double value = values.len == 0              ? (double)NAN
                   : configuration->uses_median ? median_of(values.ptr, values.len)
                                                : sum / (double)values.len;
    configuration->value = value;
    configuration->loss = !isnan(rank)              ? rank
                          : maximize != is_opposite ? -value
                                                    : value;
}

static bool shares_label(const struct configuration *configuration,
                         const struct map_u64 *labels)
{
    bool shares = false;
    for (size_t i = 0; i < configuration->runs.len && !shares; i++) {
        shares = map_u64_has(labels, configuration->runs.ptr[i]->label);
    }
    return shares;
}

/* A search that happens to try one point twice must not put all others behind it. So
 * the configuration with the most runs sets the standard only for those with its seeds
 * or with lost runs, and the median does for the rest. */
static void mark_complete(const configuration_list *rivals)
{
    AUTO_VEC VEC(int64_t) counts = {};
    const struct configuration *fullest = NULL;
    for (size_t i = 0; i < rivals->len; i++) {
        struct configuration *one = rivals->ptr[i];
        one->is_complete = one->is_confirmed;
        if (one->results > 0 && !one->is_confirmed) {
            vec_push(&counts, (int64_t)one->distinct);
            fullest =
                fullest == NULL || one->distinct > fullest->distinct ? one : fullest;
        }
    }
    if (fullest == NULL) {
        return;
    }
    sort_i64(counts.ptr, counts.len);
    CLEANUP(map_u64_fini) struct map_u64 labels = labels_of(fullest);
    for (size_t i = 0; i < rivals->len; i++) {
        struct configuration *one = rivals->ptr[i];
        bool is_alike = one->results < one->runs.len || shares_label(one, &labels);
        one->is_complete |=
            one->distinct
            >= (is_alike ? fullest->distinct : (size_t)counts.ptr[counts.len / 2]);
    }
}

static struct merit merit_of(const struct configuration *one, double tolerance)
{
    return (struct merit){ .lost_runs = (uint32_t)one->lost,
                           .incomplete = !one->is_complete,
                           .loss = one->loss + tolerance };
}

static bool is_better(const struct configuration *a, const struct configuration *b)
{
    double tolerance = isfinite(a->loss) ? RESULT_TIE_TOLERANCE * fabs(a->loss) : 0;
    const struct merit merits[] = { merit_of(a, tolerance), merit_of(b, 0) };
    return merit_cmp(&merits[0], &merits[1]) < 0;
}

int configuration_cmp(const struct configuration *a, const struct configuration *b)
{
    bool is_missing = isnan(a->loss);
    if (is_missing != (bool)isnan(b->loss)) {
        return is_missing ? 1 : -1;
    }
    return (int)is_better(b, a) - (int)is_better(a, b);
}

static void select_best(struct result_cell *cell)
{
    mark_complete(&cell->configurations);
    for (size_t i = 0; i < cell->configurations.len; i++) {
        const struct configuration *one = cell->configurations.ptr[i];
        if (one->results > 0 && (cell->best == NULL || is_better(one, cell->best))) {
            cell->best = one;
        }
    }
}

void run_table_select(struct run_table *results, bool selects)
{
    CLEANUP(map_str_fini) struct map_str known = {};
    for (size_t i = 0; i < results->configurations.len; i++) {
        struct configuration *one = results->configurations.ptr[i];
        AUTO_STRBUF struct strbuf key = STRBUF_INIT(SIZE_MAX / 2);
        result_key_add(&key, selects ? 0 : i);
        for (size_t k = 0; k < one->values.len; k++) {
            if (one->values.ptr[k]->param->is_compared) {
                result_key_add(&key, one->values.ptr[k]->index);
            }
        }
        /* NOLINTBEGIN(bugprone-sizeof-expression): arrays of pointers */
        struct result_cell *cell = map_str_get(&known, strbuf_str(&key));
        if (cell == NULL) {
            cell = mem_alloc(sizeof *cell);
            map_str_set(&known, strbuf_str(&key), cell);
            vec_push(&results->cells, cell);
        }
        vec_push(&cell->configurations, one);
        /* NOLINTEND(bugprone-sizeof-expression) */
        measure(one, results->maximize);
    }
    for (size_t i = 0; i < results->cells.len; i++) {
        select_best(results->cells.ptr[i]);
    }
}
