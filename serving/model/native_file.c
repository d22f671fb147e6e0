/* SPDX-License-Identifier: Apache-2.0 */
/* native_file.c – recognises the three libraries' files by their first bytes, and
 * uses the keys that MLflow's loaders expect. */
#include "serving/model/model.h"

#include "base/plain_text.h"
#include "serving/model/booster.h"

#define MLMODEL_BYTES_MAX ((size_t)64 * 1024)

struct library {
    const char *name;
    const char *more; /* fields of its flavour */
};

/* Naming the class lets MLflow load the registered model as it was saved, too. */
static const char *xgboost_class(struct str head)
{
    /* "_estimator_type": "classifier", with escaped quotes in a JSON file */
    struct str key = STR_LIT("_estimator_type");
    struct str value = str_sub(head, str_find(head, key) + key.len, 20);
    return str_contains(value, "classifier")
               ? "model_class: xgboost.sklearn.XGBClassifier"
           : str_contains(value, "regressor")
               ? "model_class: xgboost.sklearn.XGBRegressor"
           : str_contains(value, "ranker") ? "model_class: xgboost.sklearn.XGBRanker"
                                           : "model_class: xgboost.core.Booster";
}

/* The name is NULL if the format is unknown. */
static struct library library_of(struct str head)
{
    AUTO_STRBUF struct strbuf room = STRBUF_INIT(SIZE_MAX / 2);
    struct plain_pieces pieces = {};
    struct str text = plain_text_piece(&pieces, head, &room);
    if (str_starts(head, STR_LIT("CBM1"))) {
        return (struct library){ "catboost",
                                 "model_type: CatBoost\n    save_format: cbm" };
    }
    if ((str_starts(text, STR_LIT("tree\n")) || str_starts(text, STR_LIT("tree\r\n")))
        && str_contains(text, "version=")) {
        return (struct library){ "lightgbm", "model_class: lightgbm.basic.Booster" };
    }
    /* In UBJSON each key follows its length. */
    if ((str_starts(head, STR_LIT("{L")) && str_contains(head, "learner"))
        || (str_at(str_trim(text), 0) == '{' && str_contains(text, "\"learner\""))
        || booster_is_legacy_xgboost(head)) {
        return (struct library){ "xgboost", xgboost_class(text) };
    }
    return (struct library){ .name = NULL };
}

char *native_file_mlmodel(const char *name, struct str head)
{
    struct library library = library_of(head);
    if (library.name == NULL) {
        return NULL;
    }
    AUTO_STRBUF struct strbuf file = STRBUF_INIT(MLMODEL_BYTES_MAX);
    json_emit_str(str_from(name), &file); /* which YAML reads, too */
    return mem_printf("flavors:\n"
                      "  python_function:\n"
                      "    loader_module: mlflow.%s\n"
                      "    data: %s\n"
                      "  %s:\n"
                      "    data: %s\n"
                      "    %s\n",
                      library.name, strbuf_cstr(&file), library.name,
                      strbuf_cstr(&file), library.more);
}
