/* SPDX-License-Identifier: Apache-2.0 */
/* test_ped.c – PED-ANOVA against Optuna's numbers (tests/golden). */
#include "tests/lib/test.h"

#include <math.h>

#include "analysis/internal.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "core/states.h"
#include "tests/unit/analysis/golden.h"

/* All finished trials with a finite value, as Optuna counts them. */
static struct ped
ped_of_param(const struct golden_set *set, size_t p, size_t *len_out, size_t *top_out)
{
    const struct param *param = &set->spec->space->params[p];
    struct ped_grid grid = ped_grid_of(param);
    uint32_t *cells = mem_alloc_array(set->trials.len, sizeof *cells);
    double *values = mem_alloc_array(set->trials.len, sizeof *values);
    bool *top = mem_alloc_array(set->trials.len, sizeof *top);
    size_t len = 0;
    for (size_t i = 0; i < set->trials.len; i++) {
        if (set->states[i] == TRIAL_FINISHED && isfinite(set->values[i])) {
            cells[len] = ped_cell(param, grid, set->x[i * set->spec->space->len + p]);
            values[len++] = set->values[i];
        }
    }
    *len_out = len;
    *top_out = ped_top(values, len, set->trials.maximize, top);
    struct ped ped = ped_of(grid, cells, top, len, param->name);
    mem_free(cells);
    mem_free(values);
    mem_free(top);
    return ped;
}

static void test_golden(void **state)
{
    (void)state;
    AUTO_JSON json_t *golden = golden_load();
    size_t i = 0;
    json_t *from = NULL;
    json_array_foreach(json_object_get(golden, "sets"), i, from)
    {
        struct golden_set set = golden_set(from);
        const char *name = NULL;
        json_t *want = NULL;
        json_object_foreach(json_object_get(from, "ped_raw"), name, want)
        {
            size_t len = 0;
            size_t top = 0;
            int32_t p = space_find(set.spec->space, name);
            struct ped ped = ped_of_param(&set, (size_t)p, &len, &top);
            assert_int_equal(len, json_integer_value(json_object_get(from, "counted")));
            assert_int_equal(top, json_integer_value(json_object_get(from, "top")));
            if (space_cardinality(set.spec->space, (size_t)p) != 1) {
                assert_near(ped.importance, json_number_value(want), 1e-8);
            }
        }
        golden_set_fini(&set);
    }
}

static void test_few(void **state)
{
    (void)state;
    const double values[] = { 2, 1 };
    const uint32_t cells[] = { 0, 9 };
    bool top[2];
    assert_int_equal(ped_top(values, 1, false, top), 1);
    assert_int_equal(ped_top(values, 2, false, top), 2);
    assert_near(ped_of((struct ped_grid){ 10, false }, cells, top, 2, "a").importance,
                0, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_golden), TEST(test_few) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
