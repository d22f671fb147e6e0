/* SPDX-License-Identifier: Apache-2.0 */
/* test_env_manager.c – which project a command's manager uses, and how it is asked. */
#include "agent/prepare/env_manager.h"

#include <stdlib.h>

#include "base/sys/fsx.h"
#include "tests/lib/test.h"

static const char *const files[][2] = {
    { "pyproject.toml", "" },
    { "ml/pyproject.toml", "" },
    { "ml/scripts/train.py", "" },
    { "gpu/pixi.toml", "" },
    { "inline.py", "# /// script\n# ///\n" },
    { "usage.py", "\"\"\"uv run usage.py\"\"\"\n" },
    { "go.sh", "# poetry run x\ncd ml && uv run --extra gpu train.py \"$@\"\n" },
    { "outer.sh", "echo usage: outer.sh\nbash go.sh\n" },
    { "Makefile", "train:\n\t@$(PDM) run python train.py\n" },
};

/* `expected` has the manager, the project's directory, and the query's first words. */
static const struct {
    const char *workdir, *command, *expected;
} rows[] = {
    { NULL, "uv run train.py --lr {lr}", "uv '' run" },
    { "ml/scripts", "/opt/uv run python train.py", "uv 'ml' run" },
    { NULL, "uv run --project ml ml/train.py", "uv 'ml' run" },
    { "ml", "uv --directory=.. run --frozen -m lab", "uv '' run --frozen" },
    { NULL, "env A=1 uv run --with rich --extra gpu x.py", "uv '' run --extra gpu" },
    { NULL, "poetry -C ml/ run python x.py", "poetry 'ml' run" },
    { NULL, "pixi run -m gpu/pixi.toml -e cuda train",
      "pixi 'gpu' run -e cuda, task -e cuda train" },
    { "gpu", "pixi run prepare ; pixi run -q train 1",
      "pixi 'gpu' run, task prepare, task train" },
    { NULL, "bash go.sh {lr}", "uv 'ml' run --extra gpu" },
    { NULL, "uv run a.py ; uv run b.py", "uv '' run" },
    { NULL, "uv run a.py ; uv run --extra gpu b.py", "uv '' run --extra gpu and more" },
    { NULL, "uv run a.py ; uv sync", "uv '' installs" },
    { NULL, "./outer.sh", "uv 'ml' run --extra gpu" },
    { NULL, "make train", "pdm '' run" },
    { NULL, "uv run inline.py", "none" },
    { NULL, "uv run --no-sync train.py", "none" },
    { NULL, "uv run --extra {variant} train.py", "none" },
    { NULL, "uv run --project ../other train.py", "none" },
    { NULL, "uv pip list", "none" },
    { NULL, "uv run", "none" },
    { NULL, "python usage.py", "none" },
};

static char *describe(const struct managed_project *found)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(1000);
    if (found->manager == NULL) {
        return mem_strdup("none");
    }
    strbuf_addf(&text, "%s '%s'", found->manager->program, found->dir);
    for (size_t i = 0; i + 2 < found->query.len; i++) {
        strbuf_addf(&text, " %s", found->query.items[i]);
    }
    for (size_t i = 0; i < found->tasks.len; i++) {
        strbuf_addf(&text, ", task %s", found->tasks.items[i]);
    }
    strbuf_adds(&text, found->installs     ? " installs"
                       : found->needs_more ? " and more"
                                           : "");
    return strbuf_take(&text);
}

static void write_file(const char *top, const char *name, const char *text)
{
    AUTO_FREE char *path = fsx_path_join(top, name);
    AUTO_FREE char *dir = mem_strndup(path, (size_t)(text_base_name(path) - path));
    struct err err = {};
    assert_ok(fsx_mkdirs(dir, 0700, &err), &err);
    assert_ok(fsx_write_atomic(path, text, strlen(text), 0600, &err), &err);
}

static void test_find(void **)
{
    char top[] = "/tmp/winnow-manager-XXXXXX";
    struct err err = {};
    assert_non_null(mkdtemp(top));
    for (size_t i = 0; i < ARRAY_LEN(files); i++) {
        write_file(top, files[i][0], files[i][1]);
    }
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        CLEANUP(env_texts_fini) struct env_texts command = {};
        env_manager_add_list(rows[i].command, &command);
        CLEANUP(managed_project_fini)
        struct managed_project found =
            managed_project_find(top, rows[i].workdir, &command);
        AUTO_FREE char *text = describe(&found);
        assert_string_equal(text, rows[i].expected);
    }
    assert_ok(fsx_remove_tree(top, &err), &err);
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_find) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
