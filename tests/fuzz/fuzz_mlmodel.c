/* SPDX-License-Identifier: Apache-2.0 */
/* fuzz_mlmodel.c – any bytes as a file MLmodel: an error that names it, or a model with
 * somebody who answers for it. The same bytes are also read as a single model file, and
 * an MLmodel's categories are applied to a fixed one. */
#include "base/assert.h"
#include "base/mem.h"
#include "serving/model/booster.h"
#include "serving/model/model.h"
#include "tests/fuzz/fuzz.h"

#include <string.h>

static const char xgboost_file[] =
    "{\"version\":[2,1,0],\"learner\":{\"feature_names\":[\"a\",\"b\"],"
    "\"feature_types\":[\"c\",\"float\"],\"gradient_booster\":{\"name\":\"gbtree\"},"
    "\"learner_model_param\":{\"num_feature\":\"2\"}}}";
static const char lightgbm_file[] =
    "tree\nversion=v4\nmax_feature_idx=1\nfeature_names=a b\nfeature_infos=0:1 [0:1]\n"
    "end of trees\npandas_categorical:[[\"x\",\"y\"]]\n";

static void read_booster(const struct mlmodel *model, struct str file)
{
    static const char head_text[] =
        "{\"form\":\"columns\",\"columns\":[{\"name\":\"b\"},{\"name\":\"a\"}]}";
    AUTO_BOOSTER struct booster booster = { .kind = MODEL_PYTHON };
    AUTO_STRBUF struct strbuf description = STRBUF_INIT(SIZE_MAX / 2);
    CLEANUP(booster_input_fini) struct booster_input input = { .booster = NULL };
    AUTO_JSON json_t *head = NULL;
    AUTO_FREE double *cells = NULL;
    struct err err = {};
    if (booster_read(model, file, &booster, &err) != ERR_OK) {
        ASSERT(err.msg[0] != '\0');
        return;
    }
    ASSERT(booster.features.len > 0);
    booster_describe(&booster, &description);
    enum err_code code = json_parse(head_text, strlen(head_text), &head, &err);
    ASSERT(code == ERR_OK);
    if (booster_input_init(&input, &booster, head, &err) == ERR_OK) {
        code = booster_input_read(&input, "[1,\"x\"]\n[null,7]\n", 2, &cells, &err);
        ASSERT((code == ERR_OK) == (cells != NULL));
    }
}

static void read_single_file(struct str file)
{
    AUTO_FREE char *text =
        native_file_mlmodel("model", str_sub(file, 0, NATIVE_FILE_HEAD_BYTES));
    AUTO_MLMODEL struct mlmodel model = { .run = NULL };
    if (text != NULL) {
        enum err_code code = mlmodel_parse(str_from(text), "MLmodel", &model, NULL);
        ASSERT(code == ERR_OK);
        read_booster(&model, file);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct err err = {};
    AUTO_MLMODEL struct mlmodel model = { .run = NULL };
    read_single_file(str_from_n((const char *)data, size));
    enum err_code code =
        mlmodel_parse(str_from_n((const char *)data, size), "MLmodel", &model, &err);
    if (code != ERR_OK) {
        ASSERT(strncmp(err.msg, "MLmodel:", 8) == 0);
        return 0;
    }
    bool any = false;
    for (size_t i = 0; i < MODEL_KIND_NR; i++) {
        any = any || model.has[i];
    }
    ASSERT(any);
    if (booster_check_inputs(&model, &err) == ERR_OK) {
        read_booster(&model,
                     str_from(model.has[MODEL_XGBOOST] ? xgboost_file : lightgbm_file));
    }
    ASSERT(!model.has[MODEL_COMMAND] || model.run != NULL);
    return 0;
}
