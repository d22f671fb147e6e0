/* SPDX-License-Identifier: Apache-2.0 */
/* test_spec_warnings.c – which texts are doubted, how strongly and where. */
#include "tests/lib/test.h"

#include "base/mem.h"
#include "core/spec/spec_warnings.h"

#include <string.h>

static void check(const char *text, const char *slip, const char *hint)
{
    struct spec_warnings doubts;
    spec_find_warnings(text, strlen(text), "f", &doubts);
    const struct spec_faults *lists[] = { &doubts.slips, &doubts.hints };
    const char *wanted[] = { slip, hint };
    for (size_t i = 0; i < 2; i++) {
        if (lists[i]->len != (wanted[i] != NULL)) {
            fail_msg("%s: %zu of kind %zu: %s", text, lists[i]->len, i,
                     lists[i]->list[0].msg);
        }
        if (wanted[i] != NULL && strstr(lists[i]->list[0].msg, wanted[i]) == NULL) {
            fail_msg("%s: %s", text, lists[i]->list[0].msg);
        }
    }
}

static void commands(void **)
{
    static const struct {
        const char *command, *slip, *hint;
    } table[] = {
        { "run --lr {lr} a~b x$ 5$ it's'", NULL, NULL },
        { "run ~/data", NULL, "f:1:14: '~/data' is passed literally" },
        { "run --data=~/data", NULL, "'~/data'" },
        { "run $HOME/x", NULL, "f:1:14: '$HOME/x' is passed" },
        { "run \"${{HOME}}\"", NULL, "variables" },
        { "run '$HOME' \\$HOME '~/x' ", NULL, NULL },
        { "sh -c \"echo $HOME\"", NULL, NULL },
        { "run “first try”", "f:1:14: '“first' begins with a typographic quote", NULL },
        { "run '“first” – try' a–b it’s", NULL, NULL },
        { "run –lr 1", "'–lr' begins with a typographic dash", NULL },
        { "run a#b --color=#fff '# no'", NULL, NULL },
        { "[run, ~/x, $HOME, '#']", NULL, NULL },
        { "|\n  run --lr 1\n    # --epochs 5\n    --batch 2",
          "f:3:5: '# --epochs 5' looks like a shell comment", NULL },
    };
    for (size_t i = 0; i < ARRAY_LEN(table); i++) {
        char *AUTO_FREE text = mem_printf("command: %s\n", table[i].command);
        check(text, table[i].slip, table[i].hint);
    }
}

static void braces(void **)
{
    check("command: run {x} {{y}} ${{x}}\nspace: {x: [1, 2]}\n", NULL, "variables");
    check("command: run {{y}} {{x}}\nspace: {x: [1, 2]}\n", NULL,
          "f:1:20: '{{x}}' is not substituted");
    check("command: [sh, -c, 'run {{ x }}']\nspace: {x: [1, 2]}\n", NULL,
          "'{{ x }}' is not substituted");
}

static void choices(void **)
{
    check("space: {s: [7, -8, 1.50, a, \"007\", 1e3, null, [1]]}\n", NULL, NULL);
    check("space: {s: [1, 007]}\n", NULL, "f:1:16: '007' is the number 7 in JSON");
    check(
        "space: {s: [auto, 1.0, 1e-3, 100e6, 1.5e300, true, 0.5, 0.10, 1.05, 1.10]}\n",
        NULL, NULL);
    check("space: {s: [3f2a1c0, 12345e6]}\n", NULL,
          "'12345e6' is the number 12345000000.0");
    check("space: {s: [3.9, 3.10, 3.11]}\n", NULL, "'3.10' is the number 3.1 ");
    check("space: {s: [12345678901234567890123]}\n", NULL, "is the number 1.23456789");
    check("space: {s: [[1.0, 1e-3, true], [a, 007]]}\n", NULL, "'007' is read as 7");
    check("space: {s: [[True], [false]]}\n", NULL, "'True' is read as true");
    check("wandb: true\nspace: {s: [[True], [false]]}\n", NULL, NULL);
    check("space: {s: {choice: [0x1F, 1]}}\n", NULL, "'0x1F' is the number 31");
    check("space: {s: [a, “b”]}\n", "'“b”' begins with a typographic quote", NULL);
    check("space: {s: {float: [00, 1]}}\n", NULL, NULL);
    check("space: {s: [2.5e5, 1e6], b: [True, FALSE]}\n", NULL, NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(commands),
        TEST(braces),
        TEST(choices),

    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
