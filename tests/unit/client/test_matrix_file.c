/* SPDX-License-Identifier: Apache-2.0 */
/* test_matrix_file.c – matrix files give the expected commands, errors and warnings. */
#include "client/plan/matrix_plan.h"

#include "base/json_reader.h"
#include "client/project/spec_load.h"
#include "core/spec/cell_identity.h"
#include "core/spec/cell_match.h"
#include "core/spec/spec_keys.h"
#include "tests/lib/test.h"

#define HEAD "sweep: 1\nname: p\n"
#define GRID "\nsearch: {sampler: grid}"
#define TUNE "\nobjective: {metric: loss}\nbudget: {trials: 5}"
#define LONG "0123456789012345678901234567890123456789012345678901234567890123456789"

static struct strbuf seen = { .max = SIZE_MAX / 2 };

static void PRINTF_LIKE(1, 2) note_warning(const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    strbuf_addv(&seen, fmt, args);
    va_end(args);
    strbuf_addc(&seen, '|');
}

static struct spec_file file_of(const char *body, const char *set)
{
    struct spec_file file = { .text = mem_printf(HEAD "%s\n", body),
                              .source = mem_strdup("f") };
    struct err err = {};
    assert_true(set == NULL || spec_override_apply(&file.text, set, &err) == ERR_OK);
    file.text_len = strlen(file.text);
    return file;
}

/* The warnings, then the error or "NAME TRIALS COMMAND|" for each cell. */
static char *describe_file(const char *body, const char *set)
{
    AUTO_SPEC_FILE struct spec_file file = file_of(body, set);
    AUTO_MATRIX struct sweep_matrix matrix = { .len = 0 };
    AUTO_JSON json_t *plan = json_object();
    struct err err = {};
    if (matrix_file_read(&file, note_warning, &matrix, &err) != ERR_OK
        || matrix_preview(&file, &matrix, plan, &err) != ERR_OK) {
        strbuf_adds(&seen, err.msg);
        return strbuf_take(&seen);
    }
    for (size_t i = 0; i < matrix.selected; i++) {
        const json_t *cell = json_array_get(json_object_get(plan, "cells"), i);
        const json_t *argv = json_object_get(
            json_array_get(json_object_get(cell, "samples"), 0), "argv");
        strbuf_addf(&seen, "%s %d", json_text(cell, "name"),
                    (int)json_int(cell, "trials"));
        for (size_t k = 0; k < json_array_size(argv); k++) {
            strbuf_addf(&seen, " %s", json_string_value(json_array_get(argv, k)));
        }
        strbuf_addc(&seen, '|');
    }
    return strbuf_take(&seen);
}

/* clang-format off */
static const struct {
    const char *body, *set, *cells;
} valid[] = {
    { "command: t {a} {b}\nmatrix: {a: [x, True], b: [1.0, 1e-3]}", NULL,
      "p.x.1.0 1 t x 1.0|p.x.1e-3 1 t x 1e-3|p.True.1.0 1 t True 1.0|p.True.1e-3 1 t True 1e-3|" },
    { "command: t [ -h {h} ] {--no-x}\n"
      "matrix: {m: {a: , b: {space: {h: [1, 4, 8]}}, c: {params: {no_x: true}}}}" GRID TUNE, NULL,
      "p.a 1 t|p.b 3 t -h 1|p.c 1 t --no-x|" },
    { "command: t {n}\nspace: {n: {int: [2, 8], step: 2}}\nmatrix: {m: {a: {params: {n: 0}}, "
      "b: {space: {n: {int: [4, 6]}}}, c: {space: {n: {choice: [7]}}, command: 'u {m} {n}'}}}" GRID,
      NULL, "p.a 1 t 0|p.b 2 t 4|p.c 1 u c 7|" },
    { "command: t {n} [ {h} ]\nspace: {n: [1, 2, 3], h: {choice: [8, 9], when: m == b-c}}\n"
      "matrix: {m: [a, b-c, d]}\nforbid: [m == d, 'not (m in [b-c] or n > 1)']" GRID, NULL,
      "p.a 2 t 2|p.b-c 6 t 1 8|" },
    { "command: t {d} {seed}\nmatrix: {d: {a: {params: {d: x/y}}, b: {}}}\nrepeats: {seeds: [7, 8]}",
      NULL, "p.a 1 t x/y 7|p.b 1 t b 7|" },
    { "command: t {d} {n}\nmatrix: {d: [a, b]}\nspace: {n: [1, 2, 3]}\n"
      "enqueue: [{d: b, n: 3}, {n: 2}]" GRID, NULL, "p.a 3 t a 2|p.b 3 t b 3|" },
    { "command: t [ {h} ]\nmatrix: {m: [a, b]}\n"
      "space: {h: {float: [0, 1], guess: 0.5, when: m == a}}" TUNE, NULL, "p.a 5 t 0.5|p.b 1 t|" },
    { "project: {entry: t.sh}\nmatrix: {m: {a: {}, b: {params: {n: 1}}}}", NULL,
      "p.a 1 bash t.sh|p.b 1 bash t.sh --n 1|" },
    { "command: t {d}\nmatrix: {d: [a, b, c]}\nforbid: [d == c]", "matrix.d=[a]", "p.a 1 t a|" },
    { "command: t {d}\nmatrix: {d: [a, b]}", "matrix.d=[b, z]", "p.b 1 t b|p.z 1 t z|" },
    { "command: t\nmatrix: {m: {a: {}, b: {command: u}}}", "matrix.m=b", "p.b 1 u|" },
    { "matrix: {m: [a]}\ncommand: GPU=0 t {m}", NULL, "p.a 1 env GPU=0 t a|" },
    { "matrix: {m: {a: {}, b: {}}}\ncommand: t {m} ~", NULL,
      "f:4:16: '~' is passed literally, since no shell expands ~; write the full path|"
      "p.a 1 t a ~|p.b 1 t b ~|" },
};

static const struct {
    const char *body, *start;
} invalid[] = {
    { "matrix: [a]", "f:3:9: 'matrix' must be a map" },
    { "matrix: {d: []}", "f:3:13: 'matrix.d' must be a list" },
    { "matrix: {d: [a, a]}", "f:3:17: 'd' has the choice 'a' twice" },
    { "matrix: {d: [1, '1']}", "f:3:9: 'matrix' has the cell {\"d\":\"1\"} twice" },
    { "matrix: {d: [a]}\nspace: {d: [a]}", "f:3:13: 'd' is in both" },
    { "matrix: {m: {a: {parms: {}}}}", "f:3:18: unknown key 'parms' in 'm.a', did you mean" },
    { "matrix: {d: [a]}\nforbid: [d == a]", "f:4:9: 'forbid' excludes every cell" },
    { "matrix: {m: {a: {}}}\nforbid: [m == z]\ncommand: t",
      "f:4:15: cell 'p.a': 'z' is not a choice of 'm'" },
    { "matrix:\n d: {a: {run: {grace: 1s}}}\n m: {b: {run: {grace: 2s}}}",
      "f:5:23: cell 'p.a.b': two keys of 'matrix' set 'run.grace' differently, here and on line 4" },
    { "matrix: {d: [a], m: {b: {space: {d: [x]}}}}", "f:3:14: cell 'p.a.b': 'matrix' both fixes" },
    { "command: t\nmatrix:\n m:\n  a: {}\n  b: {run: {grace: soon}}", "f:7:20: cell 'p.b': " },
    { "command: t\nmatrix: {d: [a, b]}", "f: 'matrix.d' is not passed" },
    { "matrix: {a: [1,2,3,4,5,6,7], b: [1,2,3,4,5,6,7], c: [1,2,3,4,5,6,7], d: [1,2,3,4,5,6,7], "
      "e: [1,2,3,4,5]}", "f:3:9: 'matrix' has more than 10000 cells" },
};
/* clang-format on */

static void test_cells(void **)
{
    for (size_t i = 0; i < ARRAY_LEN(valid); i++) {
        AUTO_FREE char *found = describe_file(valid[i].body, valid[i].set);
        assert_string_equal(found, valid[i].cells);
    }
}

static void test_mistakes(void **)
{
    for (size_t i = 0; i < ARRAY_LEN(invalid); i++) {
        AUTO_FREE char *found = describe_file(invalid[i].body, NULL);
        if (!str_starts(str_from(found), str_from(invalid[i].start))) {
            assert_string_equal(found, invalid[i].start);
        }
    }
    AUTO_FREE char *text = mem_strdup("matrix: {data: [a]}");
    struct err err = {};
    assert_code(spec_override_apply(&text, "matrix.dta=[a]", &err), ERR_INVALID);
    assert_code(spec_override_apply(&text, "matrix.data=b", &err), ERR_INVALID);
    assert_non_null(strstr(err.msg, "--set 'matrix.data=[a, b]'"));
}

static void test_stable_texts(void **)
{
    AUTO_SPEC_FILE struct spec_file small =
        file_of("command: t {a} {b}\nmatrix: {a: [x.y], b: [z]}", NULL);
    AUTO_SPEC_FILE struct spec_file large =
        file_of("matrix: {b: [z, y.z], a: [x, x.y, x/y, x-y, é, ü, " LONG LONG
                "a, " LONG LONG "b]}\ncommand: t {a} {b}",
                NULL);
    AUTO_MATRIX struct sweep_matrix before = { .len = 0 };
    AUTO_MATRIX struct sweep_matrix after = { .len = 0 };
    struct err err = {};
    assert_code(matrix_file_read(&small, NULL, &before, &err), ERR_OK);
    assert_code(matrix_file_read(&large, NULL, &after, &err), ERR_OK);
    assert_int_equal(after.len, 16);
    assert_string_equal(before.cells[0].text, after.cells[1].text);
    assert_string_equal(after.cells[1].values, "{\"a\":\"x.y\",\"b\":\"z\"}");
    assert_string_equal(strstr(after.cells[0].text, "seed"),
                        strstr(after.cells[9].text, "seed"));
}

static void test_labels_in_config(void **)
{
    const struct matrix_input input = { .text = HEAD "matrix: {m: {a: {}}, v: {b: {}}}",
                                        .source = "f",
                                        .config_names = STR_LIT("v.x\0m\0") };
    AUTO_MATRIX struct sweep_matrix matrix = { .len = 0 };
    assert_code(matrix_expand(&input, &matrix, NULL), ERR_OK);
    assert_non_null(strstr(matrix.cells[0].text, "params: {m: a}\n"));
}

static void test_suggestion(void **)
{
    static const struct {
        const char *body;
        bool suggests;
    } cases[] = {
        { "space: {dataset: [a, b], x: {int: [1, 9]}}", true },
        { "space: {dataset: [a, b]}", false },
        { "space: {dataset.norm: [a, b], x: {int: [1, 9]}}", false },
        { "space: {env_id: [a, b]}\nstop: {pruner: asha}" GRID, true },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        AUTO_FREE char *body = mem_printf("command: t\n%s" TUNE, cases[i].body);
        AUTO_SPEC_FILE struct spec_file file = file_of(body, NULL);
        AUTO_SWEEP_SPEC struct sweep_spec *spec = NULL;
        assert_int_equal(spec_file_parse(&file, NULL, &spec, NULL), ERR_OK);
        matrix_suggest(spec, note_warning);
        AUTO_FREE char *found = strbuf_take(&seen);
        assert_int_equal(found[0] != '\0', cases[i].suggests);
    }
}

#define LR "\nspace: {lr: {choice: [1, 2]}}" TUNE

/* clang-format off */
static const struct {
    bool is_same;
    const char *a, *b;
} identities[] = {
    { true, "t --heads 4", "t [ --heads {heads} ]\nparams: {heads: 4}" },
    { true, "t", "t [ --heads {heads} ]\nparams: {heads: {choice: [0], when: false}}" },
    { true, "t --fast", "t {--fast} {--slow}\nparams: {fast: true, slow: false}" },
    { true, "t\nparams: {a: 1, b: 2}", "t\nparams: {b: 2, a: 1}\nrepeats: 3" },
    { true, "t {lr}" LR, "t {lr}\nspace: {lr: {float: [0, 9]}}" TUNE },
    { true, "t {lr} 5" LR, "t {lr} {d}\nspace: {d: [5], lr: {int: [1, 2]}}" TUNE },
    { true, "t {lr} {a}\nparams: {a: 5}\nenqueue: [{lr: 1}]" LR,
            "t {lr} {b}\nparams: {b: 5}\nenqueue: [{lr: 2}]" LR },
    { true, "t", "t\nproject: {freeze: true}\nrun: {resources: {cpus: 2}}" },
    { false, "t a b", "t 'a b'" },
    { false, "t 0", "t {seed}" },
    { false, "t\nparams: {a: 1}", "t\nparams: {a: 2}" },
    { false, "t {lr}" LR, "t {lr}\nspace: {lr: [1]}" TUNE },
    { false, "t [ -a {lr} ]" LR, "t -a [ {lr} ]" LR },
    { false, "t {lr}" LR, "t {lr}" LR GRID },
    { false, "t\nobjective: {metric: a, goal: min}", "t\nobjective: {metric: a, goal: max}" },
    { false, "t", "t\nproject: {workdir: sub}" },
};
/* clang-format on */

/* The only cell of a matrix with this command, worded as `stored` if that is given. */
static struct sweep_spec *cell_of(const char *command, const struct sweep_spec *stored)
{
    AUTO_FREE char *body = mem_printf("matrix: {m: {x: {}}}\ncommand: %s", command);
    AUTO_SPEC_FILE struct spec_file file = file_of(body, NULL);
    AUTO_SPEC_FILE struct spec_file own = { .text = NULL };
    AUTO_MATRIX struct sweep_matrix matrix = { .len = 0 };
    struct sweep_spec *spec = NULL;
    struct err err = {};
    assert_ok(matrix_file_read(&file, NULL, &matrix, &err), &err);
    AUTO_FREE char *text = stored != NULL ? matrix_cell_rebase(matrix.cells, stored)
                                          : mem_strdup(matrix.cells->text);
    assert_ok(matrix_file_cell(&file, text, &own, &spec, &err), &err);
    return spec;
}

static void test_identities(void **)
{
    for (size_t i = 0; i < ARRAY_LEN(identities); i++) {
        AUTO_SWEEP_SPEC struct sweep_spec *a = cell_of(identities[i].a, NULL);
        AUTO_SWEEP_SPEC struct sweep_spec *b = cell_of(identities[i].b, NULL);
        AUTO_FREE char *of_a = cell_identity(a);
        AUTO_FREE char *of_b = cell_identity(b);
        if (!identities[i].is_same) {
            assert_string_not_equal(of_a, of_b);
            continue;
        }
        AUTO_SWEEP_SPEC struct sweep_spec *edit = cell_of(identities[i].b, a);
        assert_string_equal(of_a, of_b);
        assert_true(sweep_spec_change(a, edit).kind < CHANGE_PROGRAM);
    }
}

/* Each cell is a label, an identity, and '*' if it is current. */
static size_t read_cells(const char *text, struct cell_match *out)
{
    static const char *const letters[] = { "a", "b", "c", "d" };
    size_t len = strlen(text) / 3;
    for (size_t i = 0; i < len; i++, text += 3) {
        const char *label = letters[text[0] - 'a'];
        out[i] = (struct cell_match){ .identity = letters[text[1] - '1'],
                                      .name = label,
                                      .values = label,
                                      .is_current = text[2] == '*' };
    }
    return len;
}

static void test_matching(void **)
{
    static const struct {
        const char *stored, *file, *partners;
    } cases[] = {
        { "a1*b2*", "a2 b1 ", "10" },       /* swapped */
        { "a1 a1 a2*", "a1 ", "1" },        /* undone */
        { "a1 b1*", "a1 ", "1" },           /* run again under another label */
        { "a1 b1 a2*b2*", "a1 b1 ", "01" }, /* twins */
        { "a1*b1*", "c1 d1 ", "01" },       { "a1*b1 ", "a1 ", "0" },
        { "a1 a1*", "b1 a1 ", "-1" },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct cell_match stored[4];
        struct cell_match file[4];
        size_t len = read_cells(cases[i].file, file);
        cells_match(file, len, stored, read_cells(cases[i].stored, stored));
        for (size_t k = 0; k < len; k++) {
            assert_int_equal(file[k].same != NULL ? '0' + (file[k].same - stored) : '-',
                             cases[i].partners[k]);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_cells),        TEST(test_mistakes),
        TEST(test_stable_texts), TEST(test_labels_in_config),
        TEST(test_suggestion),   TEST(test_identities),
        TEST(test_matching)
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
