/* SPDX-License-Identifier: Apache-2.0 */
/* test_param_cell.c – a choice that winnow writes into a table is read back as itself,
 * whatever it is; other programs' spellings are understood where only one fits. */
#include "tests/lib/test.h"

#include <string.h>

#include "base/mem.h"
#include "base/rng.h"
#include "base/strbuf.h"
#include "cli/io/output.h"
#include "client/points/points.h"
#include "core/spec/sweep_spec.h"
#include "core/table/table.h"
#include "pruners/registry.h"
#include "samplers/registry.h"

#define CHOICES 5

/* A sweep with the one parameter x. */
static struct sweep_spec *spec_of(const char *param)
{
    AUTO_FREE char *text = mem_printf("sweep: 1\nname: s\nobjective: {metric: m}\n"
                                      "space: {x: %s}\n",
                                      param);
    struct sweep_spec_input input = { .text = text,
                                      .text_len = strlen(text),
                                      .source = "test",
                                      .samplers = &sampler_registry_all,
                                      .pruners = &pruner_registry_all,
                                      .command_optional = true };
    struct sweep_spec *spec = NULL;
    struct err err = {};
    assert_ok(sweep_spec_parse(&input, &spec, &err), &err);
    return spec;
}

/* ---- what winnow writes ---- */

/* Random texts of what tables, numbers and spreadsheets are made of. */
static void add_choice(struct rng *rng, struct strbuf *out)
{
    static const char *const parts[] = { "a",    "A",   "1",    "0",  ".",  ",",
                                         "-",    "+",   "=",    "@",  "'",  "\"",
                                         ";",    "|",   "\t",   "\n", "\r", " ",
                                         "e",    "NaN", "null", "tr", "ue", "True",
                                         "None", "[",   "]",    "\\", "#",  "\xc3\xa9",
                                         "inf",  "%",   "{",    "}" };
    static const char *const others[] = { "null", "true",   "1",
                                          "0.5",  "-1e-07", "[1,\"a,b\"]" };
    if (rng_below(rng, 3) == 0) {
        strbuf_adds(out, others[rng_below(rng, ARRAY_LEN(others))]);
        return;
    }
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(1000);
    for (uint64_t left = rng_below(rng, 4); left > 0; left--) {
        strbuf_adds(&text, parts[rng_below(rng, ARRAY_LEN(parts))]);
    }
    json_emit_str(strbuf_str(&text), out);
}

/* Choices that all differ. */
static void add_choices(struct rng *rng, struct strbuf *out)
{
    AUTO_JSON json_t *seen = json_object();
    strbuf_adds(out, "{choice: [");
    while (json_object_size(seen) < CHOICES) {
        AUTO_STRBUF struct strbuf choice = STRBUF_INIT(1000);
        add_choice(rng, &choice);
        if (json_object_get(seen, strbuf_cstr(&choice)) == NULL) {
            strbuf_adds(out, json_object_size(seen) > 0 ? ", " : "");
            strbuf_add_str(out, strbuf_str(&choice));
            json_put_bool(seen, strbuf_cstr(&choice), true);
        }
    }
    strbuf_adds(out, "]}");
}

/* How the choice stands in a cell of winnow's csv. */
static char *written(struct value item)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(1000);
    if (item.kind != VALUE_NULL) {
        value_print(item, &text);
    }
    return mem_strdup(strbuf_cstr(&text));
}

static bool is_alone(const struct param *param, size_t k)
{
    AUTO_FREE char *own = written(param->items[k]);
    size_t same = 0;
    for (size_t i = 0; i < param->items_len; i++) {
        AUTO_FREE char *other = written(param->items[i]);
        same += strcmp(own, other) == 0 ? 1u : 0u;
    }
    return same == 1;
}

/* Writes the choice as csv and reads the file. */
static json_t *through_csv(const struct space *space, size_t k)
{
    static const char *const paths[] = { "x", "y" };
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(10000);
    AUTO_STRBUF struct strbuf point = STRBUF_INIT(1000);
    struct csv_table table = { .rows = NULL };
    struct err err = {};
    double x = (double)k;
    json_t *row = NULL;
    space_print_json(space, &x, &point);
    assert_ok(json_parse(strbuf_cstr(&point), point.len, &row, &err), &err);
    json_put_i64(row, "y", 1);
    output_csv_line(NULL, paths, 2, &text);
    output_csv_line(row, paths, 2, &text);
    assert_ok(csv_parse(strbuf_str(&text), NULL, '\0', &table, &err), &err);
    json_decref(row);
    json_t *cell = json_object_get(json_array_get(table.rows, 0), "x");
    cell = cell != NULL ? json_incref(cell) : json_string("");
    csv_table_fini(&table);
    return cell;
}

/* False: another choice is written alike, and neither is taken for the other. */
static bool comes_back(const struct space *space, size_t k)
{
    AUTO_JSON json_t *cell = through_csv(space, k);
    struct err err = {};
    double x = -1;
    enum err_code code = param_cell_read(space, 0, cell, DECIMAL_POINT, &x, &err);
    bool alone = is_alone(&space->params[0], k);
    if (alone ? code != ERR_OK || x != (double)k : code != ERR_INVALID) {
        fail_msg("choice %zu became %g: %s", k, x, err.msg);
    }
    return alone;
}

static void choices_come_back(void **)
{
    size_t back = 0;
    for (uint64_t seed = 0; seed < 1000; seed++) {
        struct rng rng = rng_stream(seed, 0, STR_LIT("cell"), RNG_TEST);
        AUTO_STRBUF struct strbuf param = STRBUF_INIT(10000);
        add_choices(&rng, &param);
        AUTO_SWEEP_SPEC struct sweep_spec *spec = spec_of(strbuf_cstr(&param));
        for (size_t k = 0; k < CHOICES; k++) {
            back += comes_back(spec->space, k) ? 1u : 0u;
        }
    }
    assert_true(back > 4000);
}

/* ---- what others write ---- */

/* want below 0: it is refused. */
static void expect_read(const char *param, const char *text, double want)
{
    AUTO_SWEEP_SPEC struct sweep_spec *spec = spec_of(param);
    AUTO_JSON json_t *cell = json_string(text);
    struct err err = {};
    double x = -1;
    enum err_code code = param_cell_read(spec->space, 0, cell, DECIMAL_POINT, &x, &err);
    if (want < 0 ? code != ERR_INVALID || strstr(err.msg, "'x'") == NULL
                 : code != ERR_OK || x != want) {
        fail_msg("'%s' of %s became %g: %s", text, param, x, err.msg);
    }
}

static void others_are_understood(void **)
{
    static const struct {
        const char *param, *cell;
        double want;
    } cases[] = {
        { "[true, false]", "FALSCH", 1 },
        { "[adam, sgd]", "Adam", 0 },
        { "[adam, Adam]", "ADAM", -1 },
        { "[32, 64, 128]", " 64.0", 1 },
        { "[null, 3]", "None", 0 },
        { "[a, b]", "", -1 },
        { "[0.1, 0.3, 2]", "0.30000001", 1 },
        { "['007', x]", "007", 0 },
        { "['007', x]", "7", -1 },
        { "[\"a\\nb\", c]", "a b", 0 },
        { "[gbtree, dart]", "1", -1 },
        { "{int: [1, 9]}", "4.0", 4 },
        { "{int: [1, 9]}", "4.5", -1 },
        { "{float: [0, 1], step: 0.1}", "0.30000000000000004", 0.3 },
        { "{float: [0, 1]}", "1.00000001", 1 },
        { "{float: [0, 1]}", "1.1", -1 },
        { "{float: [0, 1]}", "NaN", -1 },
        { "{float: [0, 1]}", "inf", -1 },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        expect_read(cases[i].param, cases[i].cell, cases[i].want);
    }
}

/* Marks between digits are read where they can only mean one thing. */
static void numbers_are_read_in_whole(void **)
{
    static const struct {
        const char *text;
        enum decimal decimal;
        double value; /* 0: it is no number */
    } table[] = {
        { "1,234.5", DECIMAL_POINT, 1234.5 }, { "1.234,5", DECIMAL_COMMA, 1234.5 },
        { "0,5", DECIMAL_COMMA, 0.5 },        { "64,32", DECIMAL_POINT, 0 },
        { "10%", DECIMAL_POINT, 0 },          { "1 234.5", DECIMAL_POINT, 1234.5 },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        double value = 0;
        bool number = cell_number(str_from(table[i].text), table[i].decimal, &value);
        assert_int_equal(number, table[i].value > 0);
        assert_true(!number || value == table[i].value);
    }
}

int main(void)
{
    static const struct CMUnitTest tests[] = { TEST(choices_come_back),
                                               TEST(others_are_understood),
                                               TEST(numbers_are_read_in_whole) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
