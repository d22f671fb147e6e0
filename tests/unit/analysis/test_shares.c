/* SPDX-License-Identifier: Apache-2.0 */
/* test_shares.c – the trees of a forest beside those of scikit-learn (tests/golden),
 * and the variance of a sum of trees that is known. */
#include "tests/lib/test.h"

#include <math.h>
#include <string.h>

#include "analysis/analysis.h"
#include "analysis/importance.h"
#include "analysis/internal.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "tests/unit/analysis/golden.h"

#define FACTORS_MAX 8

/* ---- the first forest, a tree at a time, as others do ---- */

struct by_tree {
    double one[FACTORS_MAX], two[FACTORS_MAX][FACTORS_MAX];
};

static void
add_tree(const struct tree *tree, const struct rows *rows, struct by_tree *to)
{
    struct spread spread;
    double one[FACTORS_MAX];
    spread_init(&spread, tree, rows);
    for (size_t f = 0; f < rows->factors_len; f++) {
        double *averages = mem_alloc_array(tree->len + 4, sizeof *averages);
        one[f] = spread_one(&spread, f, averages);
        to->one[f] += one[f] / spread.variance / FOREST_TREES;
        mem_free(averages);
        for (size_t e = 0; e < f; e++) {
            averages = mem_alloc_array((size_t)spread.pieces[e] * spread.pieces[f],
                                       sizeof *averages);
            double both = spread_two(&spread, e, f, averages);
            to->two[e][f] += (both - one[e] - one[f]) / spread.variance / FOREST_TREES;
            mem_free(averages);
        }
    }
    spread_fini(&spread);
}

/* [mean, spread over seeds] */
static void compare(const char *set, const char *what, double found, const json_t *want)
{
    double mean = json_number_value(json_array_get(want, 0));
    double spread = json_number_value(json_array_get(want, 1));
    if (!(fabs(found - mean) <= 4 * spread + 0.002)) {
        fail_msg("%s: %s is %.4f, expected %.4f ± %.4f", set, what, found, mean,
                 spread);
    }
}

static void compare_set(const json_t *from, const struct golden_set *set)
{
    const json_t *want = json_object_get(from, "forest_natural");
    for (size_t i = 0; i < set->trials.len; i++) { /* the reference omits these */
        set->values[i] = isinf(set->values[i]) ? (double)NAN : set->values[i];
    }
    struct counted counted = count_trials(&set->trials);
    struct trials_table table;
    struct forest forest;
    struct by_tree found = {};
    size_t params[FACTORS_MAX];
    assert_true(set->spec->space->len <= FACTORS_MAX);
    size_t len = importance_beside(&set->trials, &counted, NULL, 0, params);
    trials_table_init(&table, &set->trials, &counted, params, len);
    forest_grow(&forest, &table.rows, 1);
    for (size_t t = 0; t < FOREST_TREES; t++) {
        add_tree(&forest.trees[t], &table.rows, &found);
    }
    for (size_t f = 0; f < table.rows.factors_len; f++) {
        const char *name = set->spec->space->params[table.params[f]].name;
        const json_t *share = json_object_get(want, name);
        if (share != NULL) {
            compare(json_text(from, "name"), name, found.one[f], share);
        }
        for (size_t e = 0; e < f; e++) {
            const char *other = set->spec->space->params[table.params[e]].name;
            double pair = golden_pair(want, name, other);
            assert_true(isnan(pair) || fabs(found.two[e][f] - pair) <= 0.02);
        }
    }
    forest_fini(&forest);
    trials_table_fini(&table);
    counted_fini(&counted);
}

static void test_trees(void **state)
{
    (void)state;
    AUTO_JSON json_t *golden = golden_load();
    size_t i = 0;
    json_t *from = NULL;
    json_array_foreach(json_object_get(golden, "sets"), i, from)
    {
        struct golden_set set = golden_set(from);
        if (strcmp(json_text(from, "name"), "nothing") != 0) {
            compare_set(from, &set);
        }
        golden_set_fini(&set);
    }
}

/* ---- a sum that is known ---- */

#define LEAF(number)                                                                   \
    {                                                                                  \
        .factor = TREE_LEAF, .value = (number)                                         \
    }
#define CUT(of, l, r)                                                                  \
    {                                                                                  \
        .factor = (of), .cut = 0.5, .left = (l), .right = (r)                          \
    }

/* With s = -1 below the middle and 1 above it: half of the first trees say 2 s(a), the
 * others 3 for the item 2 of c and else -1; those of the second forest say
 * s(a) / 2 + s(a) s(b) / 2. Together s(a) 3 / 2 + s(a) s(b) / 2 + c / 2. */
static void test_sum(void **state)
{
    (void)state;
    struct tree_node of_a[] = { CUT(0, 1, 2), LEAF(-2), LEAF(2) };
    struct tree_node of_c[] = { { .factor = 2, .choice = 2, .left = 1, .right = 2 },
                                LEAF(-1),
                                LEAF(3) };
    struct tree_node second[] = { CUT(0, 1, 2), CUT(1, 3, 4), CUT(1, 5, 6), LEAF(0),
                                  LEAF(-1),     LEAF(0),      LEAF(1) };
    const struct factor factors[] = { { .choices = 0 },
                                      { .choices = 0 },
                                      { .choices = 4 } };
    const struct rows rows = { .factors = factors, .factors_len = 3 };
    struct forest forest = { .rows = &rows };
    for (size_t t = 0; t < FOREST_TREES; t++) {
        forest.trees[t] = (struct tree){ t % 2 == 0 ? of_a : of_c, 3 };
        forest.trees[FOREST_TREES + t] = (struct tree){ second, 7 };
    }
    struct share shares[3];
    size_t pairs[][2] = { { 0, 1 }, { 1, 0 }, { 0, 2 }, { 2, 1 } };
    double together[4];
    double variance = shares_of_factors(&forest, shares);
    assert_near(variance, 2.25 + 0.25 + 0.75, 1e-9);
    assert_near(shares[0].mean, 2.25 / 3.25, 1e-9);
    assert_near(shares[1].mean, 0, 1e-9);
    assert_near(shares[2].mean, 0.75 / 3.25, 1e-9);
    assert_true(shares[0].low < shares[0].mean && shares[0].high > shares[0].mean);
    shares_of_pairs(&forest, variance, pairs, 4, together);
    assert_near(together[0], 0.25 / 3.25, 1e-9);
    assert_near(together[1], 0.25 / 3.25, 1e-9);
    assert_near(together[2], 0, 1e-9);
    assert_near(together[3], 0, 1e-9);
}

/* Trees that say the same everywhere. */
static void test_flat(void **state)
{
    (void)state;
    struct tree_node leaf[] = { LEAF(1) };
    const struct factor factor = { .choices = 0 };
    const struct rows rows = { .factors = &factor, .factors_len = 1 };
    struct forest forest = { .rows = &rows };
    struct share share;
    for (size_t t = 0; t < FOREST_ALL; t++) {
        forest.trees[t] = (struct tree){ leaf, 1 };
    }
    assert_near(shares_of_factors(&forest, &share), 0, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_trees), TEST(test_sum),
                                        TEST(test_flat) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
