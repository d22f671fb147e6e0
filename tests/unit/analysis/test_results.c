/* SPDX-License-Identifier: Apache-2.0 */
/* test_results.c – which logged siblings are averaged, and which configuration wins. */
#include "tests/lib/test.h"

#include "analysis/results/results.h"

/* "NAME[@COMMIT] VALUE PARAM=VALUE…"; the value "-" is a failure. */
static void add_run(struct run_table *table, struct str text)
{
    struct result_run *run = run_table_add_run(table, NULL);
    struct str word;
    struct str name;
    assert_true(str_split_next(&text, ' ', &name));
    assert_true(str_split_next(&text, ' ', &word));
    run->name = mem_strndup(name.ptr, name.len);
    char *at = strchr(run->name, '@');
    if (at != NULL) {
        *at = '\0';
        run->commit = mem_strdup(at + 1);
    }
    run->counts = true;
    run->outcome =
        num_parse_f64(word, &run->value) == ERR_OK ? OUTCOME_RESULT : OUTCOME_FAILED;
    while (str_split_next(&text, ' ', &word) && str_split_next(&word, '=', &name)) {
        AUTO_FREE char *key = mem_strndup(name.ptr, name.len);
        AUTO_FREE char *value = mem_strndup(word.ptr, word.len);
        result_run_set(run, run_table_value(table, run_table_param(table, key), value,
                                            VALUE_NONE));
    }
}

static void runs_are_averaged_only_on_evidence(void **)
{
    static const struct {
        const char *runs;
        size_t configurations;
        double best;
    } rows[] = {
        { "amber-otter-417 1 lr=1e-3|bold-hog-7 3 lr=0.001", 1, 2 },
        { "7 1 x=1|trial_8 3 x=1|fit_5f3a1_00003 5 x=1", 1, 3 },
        { "warmup-2k 1 x=1|swiglu 3 x=1|low 2 x=2", 3, 3 },
        { "warmup-steps-200 1 x=1|warmup-steps-500 3 x=1", 2, 3 },
        { "a 1 x=1|a 3 x=1", 1, 2 },
        { "a 1 seed=0|a 3 seed=1|b 5 seed=0|b 7 seed=1", 2, 6 },
        { "a - seed=0|a-again 1 seed=0|b 3 seed=1", 1, 2 },
        { "a 1 x=1 seed=0|b 2 x=1 seed=0|c 5 x=2 seed=0|d 7 x=2 seed=1", 3, 6 },
        { "a@c1 1 x=1|a@c2 3 x=1|a@c2 5 x=1", 2, 4 },
        { "a@c1 1 seed=0|a@c2 3 seed=1", 1, 2 },
        { "a 1 trees=5|b 3 penalty=1|c 2", 3, 3 },
        { "a 1 x=1 seed=0|b 9 x=1 seed=1|c 6 x=2 seed=0|d 6 x=2 seed=1", 2, 6 },
        { "a 1 x=1 seed=17|b 3 x=2 seed=4", 2, 3 },
        { "fold_0 1 rows=6|Fold-1 3 rows=7", 1, 2 },
        { "a 1 x=1 fold=0 n=6|b 9 x=1 fold=1 n=7|c 6 x=2 fold=0 n=6|d 6 x=2 fold=1 n=7",
          2, 6 },
        { "gcn_seed0 1|gcn_seed1 9|gat_seed0 6|gat_seed1 6", 2, 6 },
        { "a 1 seed=0 out_dir=a|b 3 seed=1 out_dir=b", 1, 2 },
        { "a 1 model_id=bert|b 3 model_id=t5", 2, 3 },
        { "a 1 split=random|b 3 split=scaffold", 2, 3 },
        { "a 1 split=0.1|b 3 split=0.2", 2, 3 },
        { "a 1 n_fold=3|b 3 n_fold=5", 2, 3 },
        { "a 9 x=1 seed=0|b - x=1 seed=1|c 6 x=2 seed=0|d 6 x=2 seed=1", 2, 6 },
        { "a 9 x=1 seed=0|b 8 x=3 seed=0|c 6 x=2 seed=0|d 6 x=2 seed=1", 3, 6 },
        { "a 1 x=1|a 1 x=1|c 5 x=2|d 4 x=3", 3, 5 },
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        AUTO_RUN_TABLE struct run_table table = { .maximize = true };
        struct str rest = str_from(rows[i].runs);
        for (struct str run; str_split_next(&rest, '|', &run);) {
            add_run(&table, run);
        }
        run_table_group(&table);
        run_table_select(&table, true);
        if (table.configurations.len != rows[i].configurations
            || table.cells.ptr[0]->best->value != rows[i].best) {
            fail_msg("%s", rows[i].runs);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(
        runs_are_averaged_only_on_evidence) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
