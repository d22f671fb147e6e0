/* SPDX-License-Identifier: Apache-2.0 */
/* lightgbm.c – LightGBM boosters, through lib_lightgbm. Its scikit-learn classes
 * are saved as pickles, which need Python. */
#include <assert.h>
#include <stdint.h>

#include "base/mem.h"
#include "base/num.h"
#include "serving/worker/library_ops.h"

/* As in LightGBM/c_api.h. */
#define CELLS_ARE_DOUBLE 1
#define ROW_BY_ROW       1
#define ALL_ITERATIONS   (-1)

struct functions {
    const char *(*error)(void);
    int (*load)(const char *file, int *iterations, void **booster);
    int (*free)(void *booster);
    int (*classes)(void *booster, int *len);
    int (*features)(void *booster, int *len);
    int (*predict)(void *booster,
                   const void *cells,
                   int type,
                   int32_t rows,
                   int32_t columns,
                   int by_row,
                   int kind,
                   int from,
                   int iterations,
                   const char *settings,
                   int64_t *len,
                   double *result);
};

static const char *const function_names[] = {
    "LGBM_GetLastError",         "LGBM_BoosterCreateFromModelfile",
    "LGBM_BoosterFree",          "LGBM_BoosterGetNumClasses",
    "LGBM_BoosterGetNumFeature", "LGBM_BoosterPredictForMat",
};
static_assert(sizeof(struct functions) == sizeof function_names, "one name a member");

struct lightgbm {
    struct functions f;
    void *booster;
    int classes;
    int features;
};

static bool lightgbm_knows(const char *class_name)
{
    return str_ends(str_from(class_name), STR_LIT(".Booster"));
}

static void lightgbm_close(void *model)
{
    struct lightgbm *self = model;
    if (self->booster != NULL) {
        self->f.free(self->booster);
    }
    mem_free(self);
}

static enum err_code lightgbm_open(void *library,
                                   const char *file,
                                   const char *class_name,
                                   void **out,
                                   struct err *err)
{
    struct lightgbm *self = mem_alloc(sizeof *self);
    int iterations = 0;
    UNUSED(class_name);
    enum err_code code = library_functions(library, function_names,
                                           ARRAY_LEN(function_names), &self->f, err);
    if (code == ERR_OK
        && (self->f.load(file, &iterations, &self->booster) != 0
            || self->f.classes(self->booster, &self->classes) != 0
            || self->f.features(self->booster, &self->features) != 0)) {
        code = err_set(err, ERR_USAGE, "cannot load the model: %s", self->f.error());
    }
    if (code != ERR_OK) {
        lightgbm_close(self);
        return code;
    }
    *out = self;
    return ERR_OK;
}

static enum err_code lightgbm_predict(void *model,
                                      const struct table *table,
                                      struct scores *out,
                                      struct err *err)
{
    const struct lightgbm *self = model;
    size_t classes = (size_t)self->classes;
    int rows = 0;
    int64_t len = 0;
    if (table->columns != (size_t)self->features) {
        return err_set(err, ERR_USAGE, "the model expects %d columns, but got %zu",
                       self->features, table->columns);
    }
    enum err_code code = int_from_size(table->rows, &rows);
    if (code != ERR_OK) {
        return err_set(err, ERR_TOOBIG, "too many rows in one request");
    }
    out->values = mem_alloc_array(table->rows * classes, sizeof(double));
    out->width = classes > 1 ? classes : 0;
    if (self->f.predict(self->booster, table->cells, CELLS_ARE_DOUBLE, rows,
                        self->features, ROW_BY_ROW, 0, 0, ALL_ITERATIONS, "", &len,
                        out->values)
        != 0) {
        return err_set(err, ERR_USAGE, "the model rejected these rows: %s",
                       self->f.error());
    }
    return ERR_OK;
}

static const char *const lightgbm_names[] = { "lib_lightgbm.so", NULL };

const struct library_ops lightgbm_ops = { .names = lightgbm_names,
                                          .place = "lightgbm/lib",
                                          .knows = lightgbm_knows,
                                          .open = lightgbm_open,
                                          .close = lightgbm_close,
                                          .predict = lightgbm_predict };
