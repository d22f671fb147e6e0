/* SPDX-License-Identifier: Apache-2.0 */
/* test_command.c – words, templates, groups and MLproject entry points. */
#include "tests/lib/test.h"

#include "base/mem.h"
#include "base/strbuf.h"
#include "core/spec/command.h"
#include "core/spec/command_internal.h"
#include "tests/unit/core/spec_rig.h"

#include <math.h>
#include <string.h>

/* "<a> <b c>" */
static void show_words(const struct split_words *words, struct strbuf *out)
{
    for (size_t i = 0; i < words->list.len; i++) {
        strbuf_addf(out, "%s<%s>", i > 0 ? " " : "", words->list.ptr[i].text);
    }
}

static void splits_like_a_shell(void **)
{
    /* Checked with: for w in ...; do printf '<%s> ' "$w"; done in dash. */
    static const struct {
        const char *text;
        const char *words;
    } table[] = {
        { "", "" },
        { "  a  b\tc\n", "<a> <b> <c>" },
        { "'a b' \"c d\" e\\ f", "<a b> <c d> <e f>" },
        { "a'b'\"c\"d", "<abcd>" },
        { "'' \"\"", "<> <>" },
        { "'a\"b' \"a'b\"", "<a\"b> <a'b>" },
        { "\"a\\\"b\\\\c\\d\\$\"", "<a\"b\\c\\d$>" },
        { "'a\\b'", "<a\\b>" },
        { "a\\\n b", "<a> <b>" },
        { "a\\\nb", "<ab>" },
        { "\"a\\\nb\"", "<ab>" },
        { "--x={x} $HOME *.c ~ #no", "<--x={x}> <$HOME> <*.c> <~> <#no>" },
        { "'a|b' \"c;d\" e\\&", "<a|b> <c;d> <e&>" },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        struct split_words words = {};
        struct err err = {};
        size_t at = 0;
        struct strbuf AUTO_STRBUF out = STRBUF_INIT(1000);
        assert_ok(split_command(str_from(table[i].text), &words, &at, &err), &err);
        show_words(&words, &out);
        assert_string_equal(strbuf_cstr(&out), table[i].words);
        split_words_fini(&words);
    }
}

static void shell_syntax_is_refused(void **)
{
    static const struct {
        const char *text;
        size_t at;
    } table[] = {
        { "a | b", 2 },  { "a > b", 2 }, { "a && b", 2 },    { "a; b", 1 },
        { "a $(b)", 2 }, { "a `b`", 2 }, { "a \"`b`\"", 3 }, { "a 'b", 2 },
        { "a \"b", 2 },  { "a \\", 3 },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        struct split_words words = {};
        struct err err = {};
        size_t at = 99;
        assert_code(split_command(str_from(table[i].text), &words, &at, &err),
                    ERR_INVALID);
        if (at != table[i].at) {
            fail_msg("%s: %zu: %s", table[i].text, at, err.msg);
        }
        split_words_fini(&words);
    }
}

static void
check_argv(const struct sweep_spec *spec, const double *x, const char *words)
{
    struct argv argv = {};
    struct err err = {};
    struct strbuf AUTO_STRBUF out = STRBUF_INIT(COMMAND_BYTES_MAX * 2);
    assert_ok(command_expand(spec->command, spec->space, x, NULL, &argv, &err), &err);
    for (size_t i = 0; i < argv.len; i++) {
        strbuf_addf(&out, "%s<%s>", i > 0 ? " " : "", argv.words[i]);
    }
    assert_null(argv.words[argv.len]);
    argv_fini(&argv);
    assert_string_equal(strbuf_cstr(&out), words);
}

static void expands_values_inside_words(void **)
{
    struct sweep_spec *spec = spec_rig_space(
        "  k: [\"a b\", \"'\", \"$(rm)\"]\n"
        "  f: {float: [0, 1]}\n"
        "  i: {int: [1, 9], when: f > 0.5}\n",
        "command: ./t --k={k} {{{f}}} [ -i {i} --again={i}{f} ] '' end\n");
    check_argv(spec, (double[]){ 0, 0.75, 3 },
               "<./t> <--k=a b> <{0.75}> <-i> <3> <--again=30.75> <> <end>");
    check_argv(spec, (double[]){ 2, 1e-7, (double)NAN },
               "<./t> <--k=$(rm)> <{1e-07}> <> <end>");
    sweep_spec_destroy(spec);
}

static void lists_become_arguments(void **)
{
    AUTO_SWEEP_SPEC struct sweep_spec *spec =
        spec_rig_space("  h: [[1e-3, 'a b', ''], [], '64  32', 7]\n",
                       "command: ./t {h:args} sh -c 'run {h:args}; end'\n");
    struct err err = {};
    check_argv(spec, (double[]){ 0 },
               "<./t> <1e-3> <a b> <> <sh> <-c> <run 1e-3 'a b' ''; end>");
    check_argv(spec, (double[]){ 1 }, "<./t> <sh> <-c> <run ; end>");
    check_argv(spec, (double[]){ 2 }, "<./t> <64> <32> <sh> <-c> <run 64 32; end>");
    check_argv(spec, (double[]){ 3 }, "<./t> <7> <sh> <-c> <run 7; end>");
    assert_non_null(strstr(
        spec_rig_space_error("  h: [[1]]\n", "command: ./t --h={h:args}\n", &err),
        "an argument of its own"));
}

static void long_commands_are_refused(void **)
{
    struct strbuf AUTO_STRBUF space = STRBUF_INIT(20000);
    struct strbuf AUTO_STRBUF more = STRBUF_INIT(20000);
    strbuf_adds(&space, "  k: [\"");
    for (size_t i = 0; i < 5000; i++) {
        strbuf_addc(&space, 'x');
    }
    strbuf_adds(&space, "\"]\n");
    strbuf_adds(&more, "command: ./t");
    for (size_t i = 0; i < 14; i++) {
        strbuf_adds(&more, " {k}");
    }
    strbuf_adds(&more, "\n");
    struct sweep_spec *spec = spec_rig_space(strbuf_cstr(&space), strbuf_cstr(&more));
    struct argv argv = {};
    struct err err = {};
    assert_code(
        command_expand(spec->command, spec->space, (double[]){ 0 }, NULL, &argv, &err),
        ERR_TOOBIG);
    assert_null(argv.words);
    sweep_spec_destroy(spec);
}

#define PROJECT_HEAD                                                                   \
    "sweep: 1\n"                                                                       \
    "name: p\n"                                                                        \
    "objective: {metric: m}\n"                                                         \
    "space:\n"                                                                         \
    "  a: {float: [0, 1]}\n"                                                           \
    "  b: {int: [1, 5], when: a > 0.5}\n"                                              \
    "  c: [x, y]\n"                                                                    \
    "budget: {trials: 1}\n"
static const char project_head[] = PROJECT_HEAD;
static const char project_text[] = PROJECT_HEAD "project: {path: p}\n";

static void entry_points(void **)
{
    struct sweep_spec *spec =
        spec_rig_must(project_text, "entry_points:\n"
                                    "  main:\n"
                                    "    parameters:\n"
                                    "      a: float\n"
                                    "      b: {type: int, default: None}\n"
                                    "      d: {type: string, default: p q}\n"
                                    "    command: run {a}/{b} '{d}'\n");
    assert_true(spec->command_from_entry);
    check_argv(spec, (double[]){ 0.75, 2, 1 }, "<run> <0.75/2> <p q> <--c> <y>");
    check_argv(spec, (double[]){ 0.25, (double)NAN, 0 },
               "<run> <0.25/None> <p q> <--c> <x>");
    sweep_spec_destroy(spec);
    /* Nothing declared: everything is appended, conditional ones only when active. */
    spec = spec_rig_must(project_text, "entry_points: {main: {command: run}}\n");
    check_argv(spec, (double[]){ 0.75, 2, 1 },
               "<run> <--a> <0.75> <--b> <2> <--c> <y>");
    check_argv(spec, (double[]){ 0.25, (double)NAN, 1 },
               "<run> <--a> <0.25> <--c> <y>");
    sweep_spec_destroy(spec);
}

static void flags_and_nothing(void **)
{
    struct sweep_spec *spec =
        spec_rig_space("  fast: [false, true]\n"
                       "  use_x: {choice: [true, false], when: fast == true}\n"
                       "  p: [null, l1]\n",
                       "command: run {--fast} {--use-x} [ -p {p} ] {p}\n");
    check_argv(spec, (double[]){ 0, (double)NAN, 0 }, "<run> <null>");
    check_argv(spec, (double[]){ 1, 0, 1 }, "<run> <--fast> <--use-x> <-p> <l1> <l1>");
    check_argv(spec, (double[]){ 1, 1, 0 }, "<run> <--fast> <null>");
    sweep_spec_destroy(spec);
    struct err err = {};
    const char *msg =
        spec_rig_space_error("  p: [a, b]\n", "command: run {--p}\n", &err);
    assert_non_null(strstr(msg, "'{--p}' needs a parameter"));
}

/* As MLflow reads and prints them. */
static void defaults_are_those_of_mlflow(void **)
{
    struct sweep_spec *spec = spec_rig_must(
        project_text, "x: &b {type: int, default: 3, description: how many}\n"
                      "entry_points:\n"
                      "  main:\n"
                      "    parameters:\n"
                      "      a: float\n"
                      "      b: *b\n"
                      "      c: {type: string, help: one of two}\n"
                      "      e: {default: yes}\n"
                      "      f: {default: 'no'}\n"
                      "    command: run {a} {b} {c} {e} {f}\n");
    check_argv(spec, (double[]){ 0.25, (double)NAN, 0 },
               "<run> <0.25> <3> <x> <True> <no>");
    sweep_spec_destroy(spec);
}

static void commands_for_a_shell(void **)
{
    /* What is not declared stands at the very end, as in MLflow. */
    struct sweep_spec *spec =
        spec_rig_must(project_text, "entry_points:\n"
                                    "  main:\n"
                                    "    parameters:\n"
                                    "      a: float\n"
                                    "      d: {default: $(p) 'q'}\n"
                                    "    command: |\n"
                                    "      export A={d}\n"
                                    "      run {a} \"{d}\" ${{HOME}} | tee log\n");
    check_argv(spec, (double[]){ 0.75, 2, 1 },
               "<bash> <-c> <export A='$(p) '\\''q'\\'''\n"
               "run 0.75 \"\\$(p) 'q'\" ${HOME} | tee log \"$@\"> "
               "<bash> <--b> <2> <--c> <y>");
    sweep_spec_destroy(spec);
    /* `command` of a sweep file may name a shell itself. */
    spec = spec_rig_space("  k: [\"a b\", \"$(rm)\"]\n",
                          "command: ['./t', '{k}', bash, -e, -c, 'run {k}', '{k}']\n");
    check_argv(spec, (double[]){ 1 },
               "<./t> <$(rm)> <bash> <-e> <-c> <run '$(rm)'> <$(rm)>");
    sweep_spec_destroy(spec);
}

static void scripts_are_entry_points(void **)
{
    static const struct {
        const char *entry;
        const char *mlproject;
        const char *words;
    } table[] = {
        { "t.py", "name: x", "<python3> <t.py> <--a> <0.75> <--b> <2> <--c> <y>" },
        { "d/t.sh", NULL, "<bash> <d/t.sh> <--a> <0.75> <--b> <2> <--c> <y>" },
        { "-{x}.R", NULL, "<Rscript> <./-{x}.R> <--a> <0.75> <--b> <2> <--c> <y>" },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        char *AUTO_FREE text = mem_printf("%sproject: {path: p, entry: '%s'}\n",
                                          project_head, table[i].entry);
        struct strbuf AUTO_STRBUF files = STRBUF_INIT(1000);
        struct sweep_spec *spec = spec_rig_must(text, table[i].mlproject);
        check_argv(spec, (double[]){ 0.75, 2, 1 }, table[i].words);
        command_files(spec->command, spec->space, NULL, &files);
        assert_string_equal(strbuf_cstr(&files), table[i].entry);
        sweep_spec_destroy(spec);
    }
}

static void paths_are_made_absolute(void **)
{
    struct sweep_spec *spec =
        spec_rig_must(project_text, "entry_points:\n"
                                    "  main:\n"
                                    "    parameters:\n"
                                    "      a: float\n"
                                    "      b: {type: int, default: 1}\n"
                                    "      c: path\n"
                                    "      d: {type: path, default: 'file:///p q'}\n"
                                    "    command: run {a}{b} {c} --d={d}\n");
    struct argv argv = {};
    struct err err = {};
    const double x[] = { 0.25, (double)NAN, 1 };
    const struct command_setting setting = { .folder = "/w d" };
    assert_ok(command_expand(spec->command, spec->space, x, &setting, &argv, &err),
              &err);
    assert_string_equal(argv.words[2], "/w d/y");
    assert_string_equal(argv.words[3], "--d=/p q");
    argv_fini(&argv);
    struct strbuf AUTO_STRBUF files = STRBUF_INIT(1000);
    command_files(spec->command, spec->space, x, &files);
    assert_int_equal(files.len, 7);
    assert_memory_equal(files.ptr, "y\0/p q", 7);
    strbuf_reset(&files);
    command_files(spec->command, spec->space, NULL, &files);
    assert_int_equal(files.len, 9);
    assert_memory_equal(files.ptr, "x\0y\0/p q", 9);
    sweep_spec_destroy(spec);
}

static void entry_point_errors(void **)
{
    static const struct {
        const char *mlproject;
        const char *msg;
    } table[] = {
        { "[]", "1:1: an MLproject file must be a map" },
        { "name: x", "1:1: no entry point 'main'" },
        { "entry_points: {mian: {command: r}}",
          "1:15: no entry point 'main', did you mean 'mian'?" },
        { "entry_points: {main: run}", "1:22: entry point 'main' must be a map" },
        { "entry_points: {main: {}}", "1:22: entry point 'main' has no 'command'" },
        { "entry_points: {main: {command: ' '}}", "1:32: 'command' is empty" },
        { "entry_points: {main: {parameters: [a], command: r}}",
          "1:35: 'parameters' must be a map of name: type" },
        { "entry_points: {main: {parameters: {c: uri}, command: r}}",
          "1:39: parameter 'c' of entry point 'main' has type uri, but its values in "
          "'space' have a different type" },
        { "entry_points: {main: {parameters: {a: path}, command: r}}",
          "1:39: parameter 'a' of entry point 'main' has type path, but its values in "
          "'space' have a different type" },
        { "entry_points: {main: {parameters: {a: int}, command: r}}",
          "1:39: parameter 'a' of entry point 'main' has type int, but its values in "
          "'space' have a different type" },
        { "entry_points: {main: {parameters: {z: {type: uri, default: x}}, command: "
          "r}}",
          "1:60: the default of 'z' must be a URI, not 'x'" },
        { "entry_points: {main: {parameters: {z: {type: path, default: 's3://x'}}, "
          "command: r}}",
          "1:61: the default of 'z' must be a local path (a remote file is not "
          "fetched, "
          "use type uri), not 's3://x'" },
        { "entry_points: {main: {parameters: {a: float}, command: 'r {a:.3f}'}}",
          "1:59: format specifications as in '{a:.3f}' are not supported" },
        { "entry_points: {main: {parameters: {a: float}, command: 'r ${a}; x'}}",
          "1:57: '$' before '{a}' is ambiguous: write '{a}' for the parameter, or "
          "'${{a}}' for a shell variable" },
        { "entry_points: {main: {parameters: {z: {default: x y}}, command: 'eval "
          "{z}'}}",
          "1:66: a shell could read the value 'x y' of '{z}' as code here: it cannot "
          "be quoted after a nested shell, a backquote, arithmetic or a "
          "here-document" },
        { "entry_points: {main: {command: \"r 'x; y\"}}",
          "1:35: the quote ' is not closed" },
        { "entry_points: {main: {command: \"r; 'x; y\"}}",
          "1:33: the quote ' is not closed" },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        struct sweep_spec *spec = NULL;
        struct err err = {};
        assert_code(spec_rig_parse(project_text, table[i].mlproject, &spec, &err),
                    ERR_INVALID);
        assert_string_equal(err.msg + strlen("MLproject:"), table[i].msg);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(splits_like_a_shell),         TEST(shell_syntax_is_refused),
        TEST(expands_values_inside_words), TEST(lists_become_arguments),
        TEST(long_commands_are_refused),   TEST(entry_points),
        TEST(flags_and_nothing),           TEST(defaults_are_those_of_mlflow),
        TEST(commands_for_a_shell),        TEST(scripts_are_entry_points),
        TEST(paths_are_made_absolute),     TEST(entry_point_errors),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
