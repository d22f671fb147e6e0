/* SPDX-License-Identifier: Apache-2.0 */
/* fuzz_question.c – any bytes as a question: the first one says to which model, the
 * rest is the body. An error, or as many lines as are counted, each one value of JSON.
 */
#include "base/assert.h"
#include "base/json.h"
#include "base/json_view.h"
#include "base/mem.h"
#include "serving/model/model.h"
#include "tests/fuzz/fuzz.h"

#define PYTHON  "flavors: {python_function: {}}\nsignature: "
#define COMMAND "flavors: {command: {run: a}}\nsignature: "
#define CSV     "flavors: {command: {run: a, rows: csv}}\nsignature: "

static const char *const models[] = {
    PYTHON
    "{inputs: [{name: a, type: double}, {name: b, type: long, required: false}, "
    "{name: c, type: string, required: false}, {name: d, type: datetime, "
    "required: false}, {name: e, type: binary, required: false}, {name: f, type: "
    "boolean, required: false}]}",
    PYTHON "{inputs: [{name: a, type: array, items: {type: float}}, {name: o, type: "
           "object, properties: {a: {type: integer}, b: {type: map, values: {type: "
           "any}, required: false}}}]}",
    PYTHON "{inputs: [{type: tensor, tensor-spec: {dtype: float64, shape: [-1, 2]}}]}",
    PYTHON
    "{inputs: [{type: tensor, name: a, tensor-spec: {dtype: int8, shape: [-1]}}, "
    "{type: tensor, name: b, tensor-spec: {dtype: object, shape: [-1, -1]}}]}",
    PYTHON "{inputs: [{type: string}]}\nis_signature_from_type_hint: true",
    PYTHON "{params: [{name: a, type: double, default: 1}, {name: k, type: long, "
           "default: [1], shape: [-1]}]}",
    PYTHON "{inputs: [{type: double}, {type: string}]}",
    COMMAND "{inputs: [{name: a, type: double}], params: [{name: p, type: string, "
            "default: x}]}",
    CSV "{inputs: [{name: a, type: double}, {name: b, type: string, required: false}]}",
    COMMAND "null",
    PYTHON "{inputs: [{name: 0, type: long, required: false}, {name: 1, type: boolean, "
           "required: false}]}",
    COMMAND "{params: [{name: p, type: datetime, default: '2026-01-02'}]}",
    PYTHON "null",
};

static void check_rows(const struct work *work, bool csv)
{
    struct str rest = str_from_n(work->rows, work->rows_len);
    struct str row = { .len = 0 };
    struct str value = { .len = 0 };
    uint32_t count = 0;
    ASSERT(str_ends(rest, STR_LIT("\n")));
    while (str_split_next(&rest, '\n', &row) && rest.ptr != NULL) {
        ASSERT(csv || json_view_check(row, &value, NULL) == ERR_OK);
        count++;
    }
    ASSERT(count == work->count);
    AUTO_JSON json_t *head = NULL;
    enum err_code code = json_parse(work->head, str_from(work->head).len, &head, NULL);
    ASSERT(code == ERR_OK);
}

/* `score --params` checks them first; a request must then agree, or cause a warning. */
static void check_params(const struct mlmodel *model, struct str json)
{
    struct err err = {};
    struct str value = { .len = 0 };
    enum err_code checked = request_check_params(model, json, NULL, &err);
    ASSERT(checked == ERR_OK || err.msg[0] != '\0');
    if (checked == ERR_OK || json_view_check(json, &value, NULL) != ERR_OK) {
        return;
    }
    struct work work = { .head = NULL };
    AUTO_FREE char *body =
        mem_printf("{\"inputs\":{\"a\":[1]},\"params\":%.*s}", STR_ARG(value));
    enum err_code code = request_read(model, MODEL_PYTHON, "application/json",
                                      str_from(body), &work, &err);
    ASSERT(code != ERR_OK || work.ignores_params);
    work_fini(&work);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0) {
        return 0;
    }
    struct err err = {};
    struct work work = { .head = NULL };
    AUTO_MLMODEL struct mlmodel model = { .run = NULL };
    enum err_code code =
        mlmodel_parse(str_from(models[data[0] % ARRAY_LEN(models)]), "m", &model, &err);
    ASSERT(code == ERR_OK);
    struct str body = str_from_n((const char *)data + 1, size - 1);
    bool json = size > 1 && data[1] == '{';
    code = request_read(&model, model.run != NULL ? MODEL_COMMAND : MODEL_PYTHON,
                        json ? "application/json" : "text/csv", body, &work, &err);
    if (code == ERR_OK) {
        check_rows(&work, model.csv);
    } else {
        ASSERT(err.msg[0] != '\0');
    }
    work_fini(&work);
    check_params(&model, body);
    return 0;
}
