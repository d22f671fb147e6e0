/* SPDX-License-Identifier: Apache-2.0 */
/* test_env_recipe.c – what an environment is made of, and what makes it another one. */
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/prepare/env_recipe.h"
#include "agent/prepare/programs.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "tests/unit/core/spec_rig.h"

#define HEAD                                                                           \
    "sweep: 1\nname: p\ncommand: ./t\nobjective: {metric: m}\n"                        \
    "space: {a: {float: [0, 1]}}\nbudget: {trials: 1}\n"

/* A project with one file of everything that a recipe looks at. */
static void project_make(struct tmpdir *dir)
{
    struct err err = {};
    assert_ok(fsx_mkdirs(tmpdir_path(dir, "wheels"), 0700, &err), &err);
    assert_ok(fsx_mkdirs(tmpdir_path(dir, "lib/x"), 0700, &err), &err);
    tmpdir_write(dir, "python_env.yaml",
                 "python: 3\ndependencies: [-r r.txt, ./lib]\n");
    tmpdir_write(dir, "r.txt", "numpy==1 # why\n-c limits.txt\n-f wheels\n-r r.txt\n");
    tmpdir_write(dir, "limits.txt", "scipy<2\n");
    tmpdir_write(dir, "wheels/a.whl", "a");
    tmpdir_write(dir, "lib/x/y.py", "y");
    tmpdir_write(dir, "train.py", "t");
}

static void
recipe_of(struct tmpdir *dir, const char *project, struct env_recipe *recipe)
{
    char *AUTO_FREE text = mem_printf(HEAD "project: %s\n", project);
    struct sweep_spec *spec = spec_rig_must(text, "name: p");
    struct err err = {};
    assert_ok(env_recipe_read(spec, dir->path, recipe, &err), &err);
    sweep_spec_destroy(spec);
}

static void all_that_files_name(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    struct env_recipe recipe;
    tmpdir_init(&dir);
    project_make(&dir);
    recipe_of(&dir, "{}", &recipe);
    assert_int_equal(recipe.kind, ENV_PYTHON);
    assert_string_equal(recipe.from, "python_env.yaml");
    assert_string_equal(strbuf_cstr(&recipe.needed), "./src-0\nnumpy==1\n");
    assert_string_equal(strbuf_cstr(&recipe.constraints), "scipy<2\n");
    assert_int_equal(recipe.links.len, 1);
    assert_string_equal(recipe.sources.items[0], tmpdir_path(&dir, "./lib"));
    assert_null(strstr(strbuf_cstr(&recipe.text), dir.path)); /* as on any machine */
    env_recipe_fini(&recipe);
}

static void what_makes_it_another(void **)
{
    static const struct {
        const char *file, *text;
        bool other;
    } table[] = {
        { "train.py", "changed", false },
        { "r.txt", "# only a comment\nnumpy==1\n-c limits.txt\n-f wheels\n", false },
        { "wheels/notes", "n", false },
        { "r.txt", "numpy==2\n-c limits.txt\n-f wheels\n", true },
        { "limits.txt", "scipy<3\n", true },
        { "wheels/a.whl", "b", true },
        { "wheels/b.whl", "a", true },
        { "lib/x/y.py", "z", true },
        { "lib/x/z.py", "", true },
        { "python_env.yaml", "python: 3.11\ndependencies: [-r r.txt, ./lib]\n", false },
    };
    AUTO_TMPDIR struct tmpdir dir;
    struct env_recipe before;
    tmpdir_init(&dir);
    project_make(&dir);
    recipe_of(&dir, "{}", &before);
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        struct env_recipe after;
        tmpdir_write(&dir, table[i].file, table[i].text);
        recipe_of(&dir, "{}", &after);
        bool other = strcmp(strbuf_cstr(&before.text), strbuf_cstr(&after.text)) != 0;
        if (other != table[i].other) {
            fail_msg("%s: %s", table[i].file, strbuf_cstr(&after.text));
        }
        env_recipe_fini(&before);
        before = after;
    }
    env_recipe_fini(&before);
}

static void where_it_is_said(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    struct env_recipe recipe;
    tmpdir_init(&dir);
    recipe_of(&dir, "{}", &recipe);
    assert_int_equal(recipe.kind, ENV_SYSTEM);
    env_recipe_fini(&recipe);
    tmpdir_write(&dir, "conda.yaml", "dependencies: [x]");
    recipe_of(&dir, "{}", &recipe);
    assert_int_equal(recipe.kind, ENV_CONDA);
    env_recipe_fini(&recipe);
    recipe_of(&dir, "{env: {python_env: {build_dependencies: [a]}}}", &recipe);
    assert_int_equal(recipe.kind, ENV_PYTHON);
    assert_null(recipe.from);
    assert_string_equal(strbuf_cstr(&recipe.build), "a\n");
    env_recipe_fini(&recipe);
}

static void python_has_both_names(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    struct err err = {};
    bool made = false;
    tmpdir_init(&dir);
    assert_ok(fsx_mkdirs(tmpdir_path(&dir, "a"), 0700, &err), &err);
    const char *python3 = tmpdir_write(&dir, "a/python3", "#!/bin/sh\n");
    char *AUTO_FREE path = mem_printf("/no/such::%s", tmpdir_path(&dir, "a"));
    const char *links = tmpdir_path(&dir, "links");
    assert_ok(python_alias(path, links, &made, &err), &err);
    assert_false(made); /* not executable */
    assert_int_equal(chmod(python3, 0755), 0);
    assert_ok(python_alias(path, links, &made, &err), &err);
    assert_true(made);
    char *AUTO_FREE found = program_find(links, "python");
    assert_string_equal(found, tmpdir_path(&dir, "links/python"));
    assert_int_equal(rename(python3, tmpdir_path(&dir, "a/python")), 0);
    assert_ok(python_alias(path, links, &made, &err), &err);
    assert_false(made);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(all_that_files_name),
        TEST(what_makes_it_another),
        TEST(where_it_is_said),
        TEST(python_has_both_names),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
