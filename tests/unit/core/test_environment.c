/* SPDX-License-Identifier: Apache-2.0 */
/* test_environment.c – what sweep files, MLproject files and requirement files say
 * about the environment of trials. */
#include "tests/lib/test.h"

#include "base/mem.h"
#include "core/spec/environment.h"
#include "core/spec/requirements.h"
#include "tests/unit/core/spec_rig.h"

#include <string.h>

static const char head[] = "sweep: 1\nname: p\ncommand: ./t\nobjective: {metric: m}\n"
                           "space: {a: {float: [0, 1]}}\nbudget: {trials: 1}\n";

static struct sweep_spec *spec_with(const char *env, const char *mlproject)
{
    char *AUTO_FREE text = mem_printf("%sproject: {env: %s}\n", head, env);
    return spec_rig_must(text, mlproject);
}

static void prints_what_it_reads(void **)
{
    static const struct {
        const char *env;
        const char *print;
    } table[] = {
        { "auto", "auto" },
        { "{}", "auto" },
        { "system", "system" },
        { "{offline: true}",
          "{system_packages: false, find_links: [], offline: true, time_limit: 30m}" },
        { "{python_env: p.yaml, find_links: [w], system_packages: true}",
          "{python_env: \"p.yaml\", system_packages: true, find_links: [\"w\"], "
          "offline: "
          "false, time_limit: 30m}" },
        { "{python_env: {python: 3.10, dependencies: ['a==1 # \"x\"']}, time_limit: "
          "1h}",
          "{python_env: {python: \"3.10\", build_dependencies: [], dependencies: "
          "[\"a==1 # \\\"x\\\"\"]}, system_packages: false, find_links: [], offline: "
          "false, time_limit: 1h}" },
        { "{install: uv sync --extra gpu}",
          "{system_packages: false, find_links: [], install: \"uv sync --extra gpu\", "
          "offline: false, time_limit: 30m}" },
        { "{conda_env: c.yaml}",
          "{conda_env: \"c.yaml\", offline: false, time_limit: 30m}" },
        { "{docker_env: {image: a/b:1, volumes: ['/a:b', '/a:/c:ro', '/a:/d:rw'], "
          "environment: [X, [Y, 'z: "
          "1']]}}",
          "{docker_env: {image: \"a/b:1\", volumes: [\"/a:b\", \"/a:/c:ro\", "
          "\"/a:/d\"], environment: [\"X\", "
          "[\"Y\", \"z: 1\"]]}, offline: false, time_limit: 30m}" },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        struct strbuf AUTO_STRBUF print = STRBUF_INIT(1000);
        struct strbuf AUTO_STRBUF keys = STRBUF_INIT(1000);
        struct sweep_spec *spec = spec_with(table[i].env, NULL);
        env_print(&spec->project.env, &spec->project.env_options, &print);
        assert_string_equal(strbuf_cstr(&print), table[i].print);
        struct sweep_spec *again = spec_with(strbuf_cstr(&print), NULL);
        assert_int_equal(sweep_spec_diff(spec, again, &keys), 0);
        sweep_spec_destroy(again);
        sweep_spec_destroy(spec);
    }
}

static void the_sweep_file_comes_first(void **)
{
    static const struct {
        const char *env, *mlproject;
        enum env_kind kind;
    } table[] = {
        { "auto", NULL, ENV_SYSTEM },
        { "auto", "name: x", ENV_AUTO }, /* what lies beside it counts */
        { "auto", "python_env: p.yaml", ENV_PYTHON },
        { "{offline: true}", "conda_env: c.yaml", ENV_CONDA },
        { "auto", "docker_env: {image: i}", ENV_DOCKER },
        { "system", "docker_env: {image: i}", ENV_SYSTEM },
        { "{python_env: {}}", "conda_env: c.yaml", ENV_PYTHON },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        struct sweep_spec *spec = spec_with(table[i].env, table[i].mlproject);
        assert_int_equal(sweep_spec_env(spec)->kind, table[i].kind);
        sweep_spec_destroy(spec);
    }
    struct strbuf AUTO_STRBUF keys = STRBUF_INIT(1000);
    struct sweep_spec *a = spec_with("auto", "python_env: p.yaml");
    struct sweep_spec *b = spec_with("{offline: true}", "python_env: q.yaml");
    assert_int_equal(sweep_spec_diff(a, b, &keys), 2);
    assert_string_equal(strbuf_cstr(&keys),
                        "project.env, project (its MLproject file)");
    sweep_spec_destroy(a);
    sweep_spec_destroy(b);
}

static void wrong_ones_are_named(void **)
{
    static const struct {
        const char *env, *mlproject, *msg;
    } table[] = {
        { "sytem", NULL,
          "t.yaml:7:16: unknown project.env 'sytem', did you mean 'system'?" },
        { "{python: 3}", NULL,
          "t.yaml:7:17: unknown key 'python' in 'project.env' (known: python_env, "
          "conda_env, docker_env, apptainer_env, offline, find_links, system_packages, "
          "install, time_limit)" },
        { "{conda_env: a, install: b}", NULL,
          "t.yaml:7:40: 'install' applies to uv, Poetry, pixi and PDM, not to "
          "'conda_env'" },
        { "{python_env: {python: three}}", NULL,
          "t.yaml:7:38: 'python' must be a version such as 3.11, not 'three'" },
        { "{python_env: {python: 3.11.4.1}}", NULL,
          "t.yaml:7:38: 'python' must be a version such as 3.11, not '3.11.4.1'" },
        { "{python_env: {dependencies: numpy}}", NULL,
          "t.yaml:7:44: 'dependencies' must be a list, not 'numpy'" },
        { "{python_env: a, conda_env: b}", NULL,
          "t.yaml:7:32: both 'python_env' and 'conda_env' are given; specify only one "
          "environment" },
        { "{conda_env: a, find_links: [w]}", NULL,
          "t.yaml:7:43: 'system_packages' and 'find_links' apply only to 'python_env', "
          "not to 'conda_env'" },
        { "{docker_env: {}}", NULL, "t.yaml:7:29: 'docker_env' needs an 'image'" },
        { "{docker_env: {image: --rm}}", NULL,
          "t.yaml:7:37: '--rm' is not a valid image name" },
        { "{docker_env: {image: i, volumes: [/a]}}", NULL,
          "t.yaml:7:50: a volume must be '/on/the/machine:/in/the/container', not "
          "'/a'" },
        { "{docker_env: {image: i, volumes: ['/a:/b:r0']}}", NULL,
          "t.yaml:7:50: the volume '/a:/b:r0' has the unknown option 'r0'; use ro or "
          "rw" },
        { "{docker_env: {image: i, environment: [A=1]}}", NULL,
          "t.yaml:7:54: an environment variable must be NAME (copied from the agent) "
          "or [NAME, value], not 'A=1'" },
        { "auto", "python_env: a\ndocker_env: {image: i}",
          "MLproject:2:1: both 'python_env' and 'docker_env' are given; specify only "
          "one environment" },
        { "auto", "python_env: {python: 3}",
          "MLproject:1:13: 'python_env' must be a string, not a map" },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        char *AUTO_FREE text = mem_printf("%sproject: {env: %s}\n", head, table[i].env);
        struct sweep_spec *spec = NULL;
        struct err err = {};
        assert_code(spec_rig_parse(text, table[i].mlproject, &spec, &err), ERR_INVALID);
        assert_string_equal(err.msg, table[i].msg);
    }
}

static void files_of_environments(void **)
{
    static const char text[] = "python: 3.10\nbuild_dependencies:\n- pip==23\n"
                               "dependencies:\n- -r requirements.txt\n- numpy\n";
    struct env_python python = {};
    struct err err = {};
    assert_ok(env_parse_python(text, strlen(text), "p.yaml", &python, &err), &err);
    assert_string_equal(python.version, "3.10"); /* not the number 3.1 */
    assert_int_equal(python.build.len, 1);
    assert_int_equal(python.needed.len, 2);
    assert_string_equal(python.needed.items[0], "-r requirements.txt");
    env_python_fini(&python);
    assert_code(env_parse_python("pyhton: 3", 9, "p.yaml", &python, &err), ERR_INVALID);
    assert_string_equal(
        err.msg,
        "p.yaml:1:1: unknown key 'pyhton' in 'p.yaml', did you mean 'python'?");
    env_python_fini(&python);
    assert_ok(env_parse_conda("dependencies: [python=3.11]", 27, "c.yaml", NULL, &err),
              &err);
    assert_code(env_parse_conda("name: x", 7, "c.yaml", NULL, &err), ERR_INVALID);
    assert_string_equal(err.msg, "c.yaml:1:1: a conda environment must be a map with a "
                                 "list 'dependencies'");
}

static void requirement_lines(void **)
{
    static const struct {
        const char *line;
        enum requirement_kind kind;
        const char *path, *rest;
    } table[] = {
        { "numpy==1.24 ; python_version < \"3.12\"", REQUIREMENT_OTHER, "", "" },
        { "requests[socks]>=2", REQUIREMENT_OTHER, "", "" },
        { "git+https://host/x.git#egg=x", REQUIREMENT_OTHER, "", "" },
        { "-e git+https://host/x.git", REQUIREMENT_OTHER, "", "" },
        { "x @ file:///a/x.whl", REQUIREMENT_OTHER, "", "" },
        { "--no-index", REQUIREMENT_OTHER, "", "" },
        { "--index-url https://host/simple", REQUIREMENT_OTHER, "", "" },
        { "--requirements-not x", REQUIREMENT_OTHER, "", "" },
        { "-r base.txt", REQUIREMENT_FILE, "base.txt", "" },
        { "-rbase.txt", REQUIREMENT_FILE, "base.txt", "" },
        { "--requirement='a b.txt'", REQUIREMENT_FILE, "a b.txt", "" },
        { "-c limits.txt", REQUIREMENT_CONSTRAINT, "limits.txt", "" },
        { "--find-links wheels", REQUIREMENT_LINKS, "wheels", "" },
        { "-f https://host/wheels", REQUIREMENT_LINKS, "https://host/wheels", "" },
        { "./lib", REQUIREMENT_LOCAL, "./lib", "" },
        { ".[dev,test] ; a", REQUIREMENT_LOCAL, ".", "[dev,test] ; a" },
        { "-e .", REQUIREMENT_LOCAL, ".", "" },
        { "--editable=src/x", REQUIREMENT_LOCAL, "src/x", "" },
        { "x-1-py3-none-any.whl --hash=a", REQUIREMENT_LOCAL, "x-1-py3-none-any.whl",
          " --hash=a" },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        struct requirement found = requirement_read(str_from(table[i].line));
        if (found.kind != table[i].kind || !str_eq_c(found.path, table[i].path)
            || !str_eq_c(found.rest, table[i].rest)) {
            fail_msg("%s: %d '%.*s' '%.*s'", table[i].line, (int)found.kind,
                     STR_ARG(found.path), STR_ARG(found.rest));
        }
    }
}

static void requirement_files(void **)
{
    static const char *const lines[] = { "a==1", "b --hash=1  --hash=2", "c#d", "e" };
    struct str text = STR_LIT("# head\n\n a==1 # why\r\nb --hash=1 \\\n  --hash=2\n"
                              "  # more\nc#d\ne \\");
    struct strbuf AUTO_STRBUF line = STRBUF_INIT(1000);
    for (size_t i = 0; i < ARRAY_LEN(lines); i++) {
        assert_true(requirement_next(&text, &line));
        assert_true(str_eq_c(str_trim(strbuf_str(&line)), lines[i]));
    }
    assert_false(requirement_next(&text, &line));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(prints_what_it_reads), TEST(the_sweep_file_comes_first),
        TEST(wrong_ones_are_named), TEST(files_of_environments),
        TEST(requirement_lines),    TEST(requirement_files),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
