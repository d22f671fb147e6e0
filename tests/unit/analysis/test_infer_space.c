/* SPDX-License-Identifier: Apache-2.0 */
/* test_infer_space.c – types, scales and verdicts for logged parameters. */
#include "analysis/analysis.h"

#include <math.h>
#include <string.h>

#include "analysis/infer_space.h"
#include "analysis/param_role.h"
#include "base/minmax.h"
#include "base/owned.h"
#include "base/rng.h"
#include "tests/lib/test.h"

struct table {
    VEC(struct logged_column) columns;
    size_t rows;
    struct inferred_space inferred;
};

static void table_fini(struct table *table)
{
    vec_fini_all(&table->columns, logged_column_fini);
    inferred_space_fini(&table->inferred);
}
#define AUTO_TABLE CLEANUP(table_fini)

static struct logged_column *add_column(struct table *table, const char *name)
{
    vec_push(&table->columns, ((struct logged_column){ .name = mem_strdup(name) }));
    return &table->columns.ptr[table->columns.len - 1];
}

/* `values` are separated by '|'; "-" is a run without the parameter. */
static void add_texts(struct table *table, const char *name, const char *values)
{
    struct logged_column *column = add_column(table, name);
    struct str rest = str_from(values);
    struct str part;
    size_t row = 0;
    for (; str_split_next(&rest, '|', &part); row++) {
        AUTO_FREE char *text = mem_strndup(part.ptr, part.len);
        if (strcmp(text, "-") != 0) {
            logged_column_add(column, row, logged_value(text));
        }
    }
    table->rows = MAX_OF(row, table->rows);
}

static void add_number(struct table *table, struct logged_column *column, double number)
{
    logged_column_add(column, column->cells.len,
                      (struct value){ .kind = VALUE_FLOAT, .as.real = number });
    table->rows = MAX_OF(column->cells.len, table->rows);
}

static const struct space *infer(struct table *table)
{
    table->inferred = infer_space(table->columns.ptr, table->columns.len, table->rows);
    return table->inferred.space;
}

static void expect_point(const struct table *table, size_t row, const char *json)
{
    const struct space *space = table->inferred.space;
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(1000);
    space_print_json(space, table->inferred.x + row * space->len, &text);
    assert_string_equal(strbuf_cstr(&text), json);
}

static void strings_are_parsed(void **)
{
    static const struct {
        const char *text;
        enum value_kind kind;
    } cases[] = {
        { "3", VALUE_INT },
        { "-3", VALUE_INT },
        { "0", VALUE_INT },
        { "1e-3", VALUE_FLOAT },
        { "0.5", VALUE_FLOAT },
        { "True", VALUE_BOOL },
        { "false", VALUE_BOOL },
        { "None", VALUE_NULL },
        { "none", VALUE_STR },
        { "007", VALUE_STR },
        { "nan", VALUE_STR },
        { "inf", VALUE_STR },
        { "1e999", VALUE_STR },
        { "", VALUE_STR },
        { "-", VALUE_STR },
        { "[64, 32]", VALUE_STR },
        { "12345678901234567890", VALUE_STR },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        assert_int_equal(logged_value(cases[i].text).kind, cases[i].kind);
    }
}

static void types_follow_the_values(void **)
{
    AUTO_TABLE struct table table = { .rows = 0 };
    add_texts(&table, "lr", "1e-3|0.001|0.01|1e-2|0.1|0.10");
    add_texts(&table, "depth", "2|3|4|2|3|4");
    add_texts(&table, "max_depth", "3|5|None|5|3|None");
    add_texts(&table, "bias", "True|true|False|false|True|False");
    add_texts(&table, "a b/${c}", "0.11|0.52|0.93|0.34|0.75|0.26");
    add_texts(&table, "degree", "-|2|-|7|-|-");
    const struct space *space = infer(&table);
    const struct param *params = space->params;
    assert_int_equal(space->len, 6);
    assert_true(params[0].ordered && params[0].items_len == 3);
    assert_true(params[1].kind == PARAM_INT && params[1].low == 2
                && params[1].high == 4);
    assert_true(!params[2].ordered && params[2].items_len == 3);
    assert_true(params[3].kind == PARAM_CHOICE && params[3].items_len == 2);
    assert_true(params[4].kind == PARAM_FLOAT && !params[4].log);
    expect_point(&table, 1,
                 "{\"lr\":0.001,\"depth\":3,\"max_depth\":5,\"bias\":true,"
                 "\"a b/${c}\":0.52,\"degree\":2}");
    expect_point(&table, 2,
                 "{\"lr\":0.01,\"depth\":4,\"max_depth\":null,\"bias\":false,"
                 "\"a b/${c}\":0.93}");
}

static void other_values_are_left_out(void **)
{
    static const enum inferred expected[] = {
        INFERRED_CONSTANT, INFERRED_INDEX, INFERRED_IDENTIFIER,   INFERRED_IDENTIFIER,
        INFERRED_PARAM,    INFERRED_PARAM, INFERRED_NUMBERS_ONLY,
    };
    AUTO_TABLE struct table table = { .rows = 0 };
    add_texts(&table, "epochs", "10|10.0|1e1");
    add_texts(&table, "trial_number", "0|2|1");
    add_texts(&table, "out_dir", "/a|/b|/c");
    add_texts(&table, "note", "a|b|c|d|e|f|g|h|i|j|k|l");
    add_texts(&table, "model", "svm|tree|mlp");
    add_texts(&table, "layers", "1|2|3|4|5|6");
    add_texts(&table, "gamma", "scale|1|2|3|4|5|6|7|8|9|10|11|12|13.5|scale");
    assert_int_equal(infer(&table)->len, 3);
    assert_memory_equal(table.inferred.verdicts, expected, sizeof expected);
    expect_point(&table, 0, "{\"model\":\"svm\",\"layers\":1}");
    expect_point(&table, 13, "{\"gamma\":13.5}");
}

static void a_counter_is_left_out_unless_it_is_the_loop(void **)
{
    for (size_t others = 0; others < 2; others++) {
        AUTO_TABLE struct table table = { .rows = 0 };
        struct logged_column *column = add_column(&table, "k");
        for (size_t i = 0; i < 60; i++) {
            add_number(&table, column, (double)i);
        }
        add_texts(&table, "opt", others > 0 ? "a|b|a" : "a|a|a");
        infer(&table);
        assert_int_equal(table.inferred.verdicts[0],
                         others > 0 ? INFERRED_INDEX : INFERRED_PARAM);
    }
}

static void scales_follow_the_distribution(void **)
{
    size_t wrong = 0;
    for (uint64_t seed = 0; seed < 100; seed++) {
        AUTO_TABLE struct table table = { .rows = 0 };
        struct rng rng = rng_stream(seed, 0, STR_LIT("scales"), RNG_ORDER);
        add_column(&table, "linear");
        add_column(&table, "log");
        add_column(&table, "converged");
        add_column(&table, "signed");
        for (size_t i = 0; i < 30; i++) {
            double u = rng_uniform(&rng);
            struct logged_column *columns = table.columns.ptr;
            add_number(&table, &columns[0], u);
            add_number(&table, &columns[1], pow(10, -4 * u));
            add_number(&table, &columns[2],
                       i < 10 ? pow(10, -0.5 * (double)i - u / 2) : 0.5 + u / 2);
            add_number(&table, &columns[3], pow(10, -4 * u) - 0.01);
        }
        const struct param *params = infer(&table)->params;
        wrong += params[0].log || !params[1].log || !params[2].log || params[3].log;
    }
    assert_in_range(wrong, 0, 2);
}

static void the_rarest_of_many_parameters_are_left_out(void **)
{
    AUTO_TABLE struct table table = { .rows = 0 };
    add_texts(&table, "rare", "1|2|-");
    for (size_t i = 0; i < 300; i++) {
        AUTO_FREE char *name = mem_printf("p%zu", i);
        add_texts(&table, name, "1|2|1");
    }
    const struct space *space = infer(&table);
    assert_int_equal(space->len, INFERRED_PARAMS_MAX);
    assert_int_equal(table.inferred.verdicts[0], INFERRED_EXCESS);
    assert_string_equal(space->params[0].name, "p0");
}

static void repetitions_are_recognized(void **)
{
    assert_true(param_role_of("fold") != PARAM_ROLE_SETTING);
    assert_true(param_role_of("model__random_state") != PARAM_ROLE_SETTING);
    assert_true(param_role_of("data.seed") != PARAM_ROLE_SETTING);
    assert_false(param_role_of("min_samples_split") != PARAM_ROLE_SETTING);
    assert_false(param_role_of("manifold") != PARAM_ROLE_SETTING);
}

static void printed_objects_need_information_of_their_own(void **)
{
    static const struct {
        const char *texts;
        enum inferred verdict;
    } cases[] = {
        { "SVC(C=2, tol=1)|SVC(tol=1)|SVC(C=3,\n    tol=1)", INFERRED_REDUNDANT },
        { "SVC(A=1, C=2)|SVC(A=1)|SVC(A=1, C=3)", INFERRED_REDUNDANT },
        { "[('s', Min())]|[('s', Max())]|[('s', Min())]", INFERRED_REDUNDANT },
        { "SVC(C=2)|Ridge()|SVC(C=3)", INFERRED_PARAM },
        { "SVC(C=2, tol=1)|SVC(tol=2)|SVC(C=3, tol=1)", INFERRED_PARAM },
        { "Max()|Max()|Min()", INFERRED_PARAM },
        { "(1, 11)|(11, 1)|(1, 11)", INFERRED_PARAM },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        AUTO_TABLE struct table table = { .rows = 0 };
        add_texts(&table, "clf", cases[i].texts);
        add_texts(&table, "clf__C", "2|1|3");
        add_texts(&table, "scaler", "Min()|Max()|Min()");
        assert_int_equal(infer(&table)->len,
                         cases[i].verdict == INFERRED_PARAM ? 3 : 2);
        assert_int_equal(table.inferred.verdicts[0], cases[i].verdict);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(strings_are_parsed),
        TEST(types_follow_the_values),
        TEST(other_values_are_left_out),
        TEST(a_counter_is_left_out_unless_it_is_the_loop),
        TEST(printed_objects_need_information_of_their_own),
        TEST(scales_follow_the_distribution),
        TEST(the_rarest_of_many_parameters_are_left_out),
        TEST(repetitions_are_recognized),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
