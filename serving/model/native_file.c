/* SPDX-License-Identifier: Apache-2.0 */
/* native_file.c – recognises the three libraries' files by their first bytes, and
 * uses the keys that MLflow's loaders expect. */
#include "serving/model/native_file.h"

#include <stdbool.h>

#include "base/json.h"
#include "base/mem.h"
#include "base/strbuf.h"

#define MLMODEL_BYTES_MAX ((size_t)64 * 1024)

struct library {
    const char *name;
    const char *begins;   /* the file starts with this */
    const char *contains; /* and contains this soon after; may be NULL */
    const char *more;     /* fields of its flavour */
};

/* XGBoost writes an object in JSON or in UBJSON, where each key follows its length. */
static const struct library libraries[] = {
    { "catboost", "CBM1", NULL, "model_type: CatBoost\n    save_format: cbm" },
    { "lightgbm", "tree\n", "version=", "model_class: lightgbm.basic.Booster" },
    { "xgboost", "{L", "learner", "model_class: xgboost.core.Booster" },
    { "xgboost", "{", "\"learner\"", "model_class: xgboost.core.Booster" },
};

static bool is_of(const struct library *library, struct str head)
{
    return str_starts(head, str_from(library->begins))
           && (library->contains == NULL
               || str_find(head, str_from(library->contains)) < head.len);
}

char *native_file_mlmodel(const char *name, struct str head)
{
    const struct library *library = libraries;
    const struct library *end = libraries + ARRAY_LEN(libraries);
    while (library < end && !is_of(library, head)) {
        library++;
    }
    if (library == end) {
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
                      library->name, strbuf_cstr(&file), library->name,
                      strbuf_cstr(&file), library->more);
}
