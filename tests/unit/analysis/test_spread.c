/* SPDX-License-Identifier: Apache-2.0 */
/* test_spread.c – the variance of single trees, to the last digits (tests/golden). */
#include "tests/lib/test.h"

#include <string.h>

#include "analysis/internal.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "tests/unit/analysis/golden.h"

struct golden_tree {
    struct tree tree;
    struct rows rows;
    struct factor factors[8];
    const char *names[8];
    uint32_t factor_of[16], choice_of[16]; /* of the columns, one for each choice */
};

static double at(const json_t *array, size_t i)
{
    return json_number_value(json_array_get(array, i));
}

static void read_columns(const json_t *from, struct golden_tree *out)
{
    const char *name = NULL;
    json_t *columns = NULL;
    json_object_foreach(json_object_get(from, "columns"), name, columns)
    {
        uint32_t f = (uint32_t)out->rows.factors_len++;
        size_t len = json_array_size(columns);
        out->names[f] = name;
        out->factors[f].choices = len > 1 ? (uint32_t)len : 0;
        for (size_t i = 0; i < len; i++) {
            size_t column = (size_t)at(columns, i);
            out->factor_of[column] = f;
            out->choice_of[column] = (uint32_t)i;
        }
    }
    out->rows.factors = out->factors;
}

static void read_tree(const json_t *from, struct golden_tree *out)
{
    const json_t *nodes = json_object_get(from, "nodes");
    *out = (struct golden_tree){ .tree.len = json_array_size(nodes) };
    read_columns(from, out);
    out->tree.nodes = mem_alloc_array(out->tree.len, sizeof *out->tree.nodes);
    for (size_t i = 0; i < out->tree.len; i++) {
        const json_t *row = json_array_get(nodes, i);
        struct tree_node *node = &out->tree.nodes[i];
        *node = (struct tree_node){ .factor = TREE_LEAF, .value = at(row, 0) };
        if (json_array_size(row) > 1) {
            size_t column = (size_t)at(row, 0);
            const json_t *bounds =
                json_array_get(json_object_get(from, "bounds"), column);
            node->factor = out->factor_of[column];
            node->choice = out->choice_of[column];
            node->cut = (at(row, 1) - at(bounds, 0)) / (at(bounds, 1) - at(bounds, 0));
            node->left = (uint32_t)at(row, 2);
            node->right = (uint32_t)at(row, 3);
        }
    }
}

static void test_trees(void **state)
{
    (void)state;
    AUTO_JSON json_t *golden = golden_load();
    const json_t *trees = json_object_get(golden, "trees");
    assert_int_equal(json_array_size(trees), 7);
    for (size_t t = 0; t < 7; t++) {
        const json_t *from = json_array_get(trees, t);
        const json_t *want = json_object_get(from, "real_choices");
        struct golden_tree g;
        struct spread spread;
        double *averages = mem_alloc_array(1000000, sizeof *averages);
        double one[8];
        read_tree(from, &g);
        spread_init(&spread, &g.tree, &g.rows);
        assert_near(spread.variance,
                    json_number_value(json_object_get(want, "variance")), 1e-9);
        for (size_t f = 0; f < g.rows.factors_len; f++) {
            const json_t *of_one = json_object_get(want, "of_one");
            one[f] = spread_one(&spread, f, averages);
            assert_near(one[f], json_number_value(json_object_get(of_one, g.names[f])),
                        1e-9);
            for (size_t e = 0; e < f; e++) {
                double both = spread_two(&spread, e, f, averages);
                assert_near(both - one[e] - one[f],
                            golden_pair(json_object_get(want, "interaction"),
                                        g.names[e], g.names[f]),
                            1e-9);
                assert_near(spread_two(&spread, f, e, averages), both, 1e-9);
            }
        }
        spread_fini(&spread);
        tree_fini(&g.tree);
        mem_free(averages);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_trees) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
