/* SPDX-License-Identifier: Apache-2.0 */
/* test_error_line.c – the reason is found in what programs of many kinds leave behind.
 */
#include "core/error_line.h"

#include "tests/lib/test.h"

static const struct {
    const char *output, *words;
} cases[] = {
    { "Traceback (most recent call last):\n  File \"t.py\", line 1, in <module>\n"
      "    import x\nModuleNotFoundError: No module named 'x'\n\n  \n",
      "ModuleNotFoundError: No module named 'x'" },
    { "bash: line 1:    42 Killed                  ./train\n",
      "bash: line 1:    42 Killed                  ./train" },
    { "Killed", "Killed" },
    { "\x1b[1;31mValueError\x1b[0m: \x1b[35mbad\x1b[0m\n\x1b[0m\n", "ValueError: bad" },
    { " 10%|#  |\r100%|###|\rRuntimeError: late\n", "RuntimeError: late" },
    { "Error in library(glmnet) : there is no package called 'glmnet'\n"
      "Calls: main -> library\nExecution halted\n",
      "Error in library(glmnet) : there is no package called 'glmnet'" },
    { "Exception in thread \"main\" java.lang.Error: no\n\tat T.main(T.java:3)\n"
      "\t... 2 more\n",
      "Exception in thread \"main\" java.lang.Error: no" },
    { "Error: Cannot find module 'x'\n    at load (n.js:1)\n\nNode.js v18.1.0\n",
      "Error: Cannot find module 'x'" },
    { "terminate called after throwing an instance of 'E'\n  what():  no data\n",
      "what():  no data" },
    { "at the end nothing was left\n", "at the end nothing was left" },
    { "ERROR: no data\nwinnow: the program writes its output in blocks\n",
      "ERROR: no data" },
    { "\n ^^^^^\n---\n", "" },
    { "[rank1]: RuntimeError: CUDA error: misaligned address\n"
      "[rank1]: Search for `cudaErrorMisalignedAddress' in the manual\n"
      "[rank1]: For debugging consider passing CUDA_LAUNCH_BLOCKING=1\n[rank1]:\n"
      "[rank0]:[W101 a.cpp:1] WARNING: destroy_process_group() was not called before\n"
      "W0101 api.py:9] Sending process 7 closing signal SIGTERM\n"
      "E0101 api.py:8] failed (exitcode: 1) local_rank: 1 (pid: 8) of binary: python\n"
      "ChildFailedError:\n  traceback : To enable traceback see: the manual\n===\n",
      "RuntimeError: CUDA error: misaligned address" },
    { "epoch 3\nE0101 api.py:8] failed (exitcode: -9) local_rank: 1 (pid: 8)\n"
      "  traceback : Signal 9 (SIGKILL) received by PID 8\n===\n",
      "traceback : Signal 9 (SIGKILL) received by PID 8" },
    { "", "" },
};

static void test_reasons(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        AUTO_STRBUF struct strbuf out = STRBUF_INIT(4096);
        error_line(str_from(cases[i].output), &out);
        assert_string_equal(strbuf_cstr(&out), cases[i].words);
    }
}

/* Its beginning says more than its end, and no character is cut. */
static void test_a_long_line(void **state)
{
    (void)state;
    AUTO_STRBUF struct strbuf line = STRBUF_INIT((size_t)100 * 1024);
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(4096);
    strbuf_adds(&line, "Error ");
    while (line.len < 50000) {
        strbuf_adds(&line, "€");
    }
    error_line(strbuf_str(&line), &out);
    assert_int_equal(out.len, ERROR_LINE_BYTES_MAX + 3);
    assert_memory_equal(out.ptr, line.ptr, ERROR_LINE_BYTES_MAX);
    assert_string_equal(strbuf_cstr(&out) + ERROR_LINE_BYTES_MAX, "…");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_reasons),
        cmocka_unit_test(test_a_long_line),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
