/* SPDX-License-Identifier: Apache-2.0 */
/* test_python.c – models of MLflow's kind python_function, by the documented contract:
 * MLflow itself is not here. Needs Debian's python3-pandas. */
#include "tests/lib/test.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/sys/command.h"
#include "tests/unit/serving/worker/asked.h"

/* What each answers depends on the column that it is asked with. */
static const char module[] =
    "import datetime, sys\n"
    "import numpy\n"
    "class Model:\n"
    "    calls = 0\n"
    "    def predict(self, data, params=None):\n"
    "        Model.calls += 1\n"
    "        print('printed')\n"
    "        if isinstance(data, (list, dict)):\n"
    "            return data\n"
    "        if isinstance(data, numpy.ndarray):\n"
    "            return data.sum(axis=1)\n"
    "        name = data.columns[0]\n"
    "        if name == 'bad' and (data[name] == 13).any():\n"
    "            raise ValueError('13 is\\nbad')\n"
    "        if name == 'exit':\n"
    "            sys.exit('no')\n"
    "        if name == 'mean':\n"
    "            return {'mean': data[name].mean(), 'add': params['add']}\n"
    "        if name == 'calls':\n"
    "            return [Model.calls] * len(data)\n"
    "        if name == 'types':\n"
    "            # pandas 3 has a type for text\n"
    "            return [str(t).replace('str', 'object') for t in data.dtypes]\n"
    "        if name == 'bytes':\n"
    "            return [b'ab', datetime.datetime(2026, 1, 2, 3, 4, 5)]\n"
    "        return data\n"
    "def _load_pyfunc(path):\n"
    "    return Model()\n";

struct folder {
    struct tmpdir dir;
    struct asked asked;
};

/* False: there is no such python. */
static bool find_python(void)
{
    /* the one with the packages. NOLINTNEXTLINE(concurrency-mt-unsafe) */
    assert_int_equal(setenv("PATH", TEST_PATH, 1), 0);
    const char *const words[] = { "python3", "-c", "import pandas", NULL };
    struct command command = { .argv = words, .timeout_ms = 60000 };
    return command_run(&command, NULL, NULL) == ERR_OK;
}

static int setup(void **state)
{
    struct folder *folder = mem_alloc(sizeof *folder);
    tmpdir_init(&folder->dir);
    tmpdir_write(&folder->dir, "served_model.py", module);
    folder->asked.model.has[MODEL_PYTHON] = true;
    folder->asked.model.loader = mem_strdup("served_model");
    folder->asked.model.code = mem_strdup(".");
    *state = folder;
    return 0;
}

static int teardown(void **state)
{
    struct folder *folder = *state;
    asked_close(&folder->asked);
    mlmodel_fini(&folder->asked.model);
    tmpdir_fini(&folder->dir);
    mem_free(folder);
    return 0;
}

static struct asked *open_model(void **state)
{
    struct folder *folder = *state;
    assert_int_equal(program_kind(&folder->asked.model), MODEL_PYTHON);
    asked_open(&folder->asked, folder->dir.path, MODEL_PYTHON);
    return &folder->asked;
}

static const uint32_t one[] = { 1, 0 };
static const uint32_t one_and_two[] = { 1, 2, 0 };

#define COLUMN(name, type)                                                             \
    "{\"form\":\"columns\",\"columns\":[{\"name\":\"" name "\",\"type\":\"" type "\"}" \
    "]}"

static void a_batch_is_one_call(void **state)
{
    struct asked *asked = open_model(state);
    assert_string_equal(
        asked_ask(asked, COLUMN("calls", "double"), "[1]\n[2]\n[3]\n", one_and_two),
        "[1]\n[1, 1]\n");
    /* a missing whole number would make others of its column real */
    assert_string_equal(
        asked_ask(asked, COLUMN("x", "long"), "[1]\n[2]\n[null]\n", one_and_two),
        "[{\"x\": 1}]\n[{\"x\": 2.0}, {\"x\": null}]\n");
    /* and an answer that is no list of rows belongs to nobody else's rows */
    assert_string_equal(
        asked_ask(asked,
                  "{\"form\":\"columns\",\"params\":{\"add\":7},\"columns\":[{\"name\":"
                  "\"mean\",\"type\":\"double\"}]}",
                  "[1]\n[2]\n[4]\n", one_and_two),
        "{\"mean\": 1.0, \"add\": 7}\n{\"mean\": 3.0, \"add\": 7}\n");
}

static void each_form_is_read(void **state)
{
    struct asked *asked = open_model(state);
    assert_string_equal(
        asked_ask(
            asked,
            "{\"form\":\"columns\",\"columns\":[{\"name\":\"types\",\"type\":"
            "\"float\"},{\"name\":\"b\",\"type\":\"boolean\"},{\"name\":\"c\","
            "\"type\":\"datetime\"},{\"name\":\"d\",\"type\":\"string\"},{\"name\":"
            "\"e\",\"type\":\"integer\"}]}",
            "[1,true,\"2026-01-02T03:04:05\",\"x\",3]\n", one),
        "[\"float32\", \"bool\", \"datetime64[ns]\", \"object\", \"int32\"]\n");
    assert_string_equal(asked_ask(asked, "{\"form\":\"tensor\",\"dtype\":\"float64\"}",
                                  "[1,2]\n[3,4]\n[1e999,6]\n", one_and_two),
                        "[3.0]\n[7.0, null]\n");
    assert_string_equal(
        asked_ask(asked, "{\"form\":\"values\"}", "\"a\"\n\"b\"\n\"c\"\n", one_and_two),
        "[\"a\"]\n[\"b\", \"c\"]\n");
    assert_string_equal(
        asked_ask(asked, "{\"form\":\"whole\"}", "{\"messages\":[]}\n", one),
        "{\"messages\": []}\n");
    assert_string_equal(asked_ask(asked, COLUMN("bytes", "double"), "[1]\n", one),
                        "[\"YWI=\\n\", \"2026-01-02T03:04:05\"]\n");
}

/* It lives on, and goes on answering. */
static void an_exception_is_an_response(void **state)
{
    struct asked *asked = open_model(state);
    assert_string_equal(asked_ask(asked, COLUMN("bad", "double"), "[13]\n", one),
                        "! ValueError: 13 is bad\n");
    assert_string_equal(asked_ask(asked, COLUMN("exit", "double"), "[1]\n", one),
                        "! SystemExit: no\n");
    assert_string_equal(asked_ask(asked, COLUMN("bad", "double"), "[12]\n", one),
                        "[{\"bad\": 12.0}]\n");
}

static void says_why_it_cannot_be_loaded(void **state)
{
    struct folder *folder = *state;
    mem_free(folder->asked.model.loader);
    folder->asked.model.loader = mem_strdup("nowhere");
    asked_open(&folder->asked, folder->dir.path, MODEL_PYTHON);
    assert_string_equal(
        asked_wait_end(&folder->asked),
        "cannot load the model: ModuleNotFoundError: No module named 'nowhere'");
}

int main(void)
{
#define WITH_MODEL(fn) cmocka_unit_test_setup_teardown(fn, setup, teardown)
    const struct CMUnitTest tests[] = {
        WITH_MODEL(a_batch_is_one_call),
        WITH_MODEL(each_form_is_read),
        WITH_MODEL(an_exception_is_an_response),
        WITH_MODEL(says_why_it_cannot_be_loaded),
    };
    if (!find_python()) {
        print_message("skipped: python3-pandas is not installed\n");
        return 0;
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
