/* SPDX-License-Identifier: Apache-2.0 */
/* test_preload.c – the key run.preload, and the commands to which it applies. */
#include <string.h>

#include "core/spec/python_command.h"
#include "tests/lib/test.h"
#include "tests/unit/core/spec_rig.h"

#define SWEEP     "sweep: 1\nname: s\ncommand: python t.py\n"
#define WORDS_MAX 10

static void test_commands(void **)
{
    static const struct {
        const char *words[WORDS_MAX];
        size_t target; /* 0: it does not apply */
        bool lacks_interpreter;
    } table[] = {
        { { "python", "t.py" }, 1, false },
        { { "/venv/bin/python3.14t", "t.py", "-m", "x" }, 1, false },
        { { "python3", "-m", "pkg.train" }, 1, false },
        { { "python", "-uB", "-W", "ignore", "-Xdev", "t.py" }, 5, false },
        { { "env", "A=b", "C=d.py", "python", "-u", "t.py" }, 5, false },
        { { "winnow", "script", "LR=1", "t.py" }, 3, true },
        { { "winnow", "script", "LR=1", "python", "-u", "t.ipynb" }, 5, false },
        { { "env", "A=b", "winnow", "with-python", "python", "-m", "m" }, 5, false },
        { { "winnow", "with-python", "sh", "-c", "…", "python", "-m", "m" }, 6, false },
        { { "uv", "run", "python", "-u", "t.py" }, 4, false },
        { { "uv", "run", "-p", "python3", "--extra=a", "--frozen", "t.py" }, 6, true },
        { { "env", "A=b", "/bin/uv", "run", "-m", "m" }, 4, true },
        { { "uv", "run", "-m", "--frozen", "m" }, 0, false },
        { { "uv", "run", "--with", "a", "python", "t.py" }, 0, false },
        { { "uv", "run", "--directory=a", "t.py" }, 0, false },
        { { "uv", "run", "torchrun", "t.py" }, 0, false },
        { { "uv", "run", "--python" }, 0, false },
        { { NULL }, 0, false },
        { { "python" }, 0, false },
        { { "python", "-m" }, 0, false },
        { { "python", "-W" }, 0, false },
        { { "python", "-c", "t.py" }, 0, false },
        { { "python", "-i", "t.py" }, 0, false },
        { { "python", "-S", "t.py" }, 0, false },
        { { "python", "-", "t.py" }, 0, false },
        { { "python", "directory" }, 0, false },
        { { "python-config", "t.py" }, 0, false },
        { { "./t.py" }, 0, false },
        { { "torchrun", "t.py" }, 0, false },
        { { "sh", "-c", "python t.py" }, 0, false },
        { { "env" }, 0, false },
        { { "env", "-i", "python", "t.py" }, 0, false },
        { { "winnow", "script", "LR=1" }, 0, false },
        { { "winnow", "script", "python", "-m", "m" }, 0, false },
        { { "winnow", "with-python", "pytest" }, 0, false },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        struct python_command python = {};
        size_t len = 0;
        while (table[i].words[len] != NULL) {
            len++;
        }
        bool applies = python_command_parse(table[i].words, len, &python);
        if ((applies ? python.target : 0) != table[i].target
            || (applies && python.has_interpreter == table[i].lacks_interpreter)) {
            fail_msg("row %zu", i);
        }
    }
}

static void test_key(void **)
{
    static const struct {
        const char *text;
        bool preload;
    } table[] = {
        { SWEEP, false },
        { SWEEP "run: {preload: false}\n", false },
        { SWEEP "run: {preload: true}\n", true },
    };
    struct sweep_spec *spec = NULL;
    struct err err = {};
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        spec = spec_rig_must(table[i].text, NULL);
        assert_int_equal(spec->run.preload, table[i].preload);
        sweep_spec_destroy(spec);
    }
    assert_int_equal(spec_rig_parse(SWEEP "run: {preload: torch}\n", NULL, &spec, &err),
                     ERR_INVALID);
    assert_non_null(strstr(err.msg, "run.preload"));
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_commands), TEST(test_key) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
