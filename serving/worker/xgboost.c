/* SPDX-License-Identifier: Apache-2.0 */
/* xgboost.c – XGBoost models, through libxgboost. It matches the Python classes: a
 * classifier predicts labels, and all but Booster use the best iteration. */
#include <assert.h>
#include <inttypes.h>
#include <math.h>

#include "base/json_reader.h"
#include "serving/model/booster.h"
#include "serving/worker/worker.h"

/* The prediction config: 1 for margins, and the range of iterations; 0 to 0 is all. */
#define PREDICT_TEXT                                                                   \
    "{\"type\": %d, \"training\": false, \"iteration_begin\": %d, "                    \
    "\"iteration_end\": %d, \"strict_shape\": false, \"missing\": NaN, "               \
    "\"cache_id\": 0}"
/* The array interface that describes the cells in memory. */
#define CELLS_TEXT                                                                     \
    "{\"data\": [%" PRIuPTR ", true], \"shape\": [%zu, %zu], \"typestr\": \"<f8\", "   \
    "\"version\": 3}"

/* As in xgboost/c_api.h. */
struct functions {
    const char *(*error)(void);
    int (*create)(void *const *matrices, uint64_t len, void **booster);
    int (*free)(void *booster);
    int (*load)(void *booster, const void *bytes, uint64_t len);
    int (*predict)(void *booster,
                   void *matrix,
                   const char *config,
                   const uint64_t **shape,
                   uint64_t *dimensions,
                   const float **result);
    int (*predict_cells)(void *booster,
                         const char *cells,
                         const char *config,
                         void *matrix,
                         const uint64_t **shape,
                         uint64_t *dimensions,
                         const float **result);
    int (*matrix)(const float *cells,
                  uint64_t rows,
                  uint64_t columns,
                  float missing,
                  void **matrix);
    int (*matrix_free)(void *matrix);
};

static const char *const function_names[] = {
    "XGBGetLastError",
    "XGBoosterCreate",
    "XGBoosterFree",
    "XGBoosterLoadModelFromBuffer",
    "XGBoosterPredictFromDMatrix",
    "XGBoosterPredictFromDense",
    "XGDMatrixCreateFromMat",
    "XGDMatrixFree",
};
static_assert(sizeof(struct functions) == sizeof function_names, "one name a member");

struct xgboost {
    struct functions f;
    void *booster;
    const struct booster *file;
};

static enum err_code fail(const struct xgboost *self, const char *what, struct err *err)
{
    /* Trims "[08:36:54] ./src/data.cc:1104: Check failed: …" and the lines after it. */
    struct str text = str_from(self->f.error());
    text = str_sub(text, 0, str_chr(text, '\n'));
    size_t at = str_find(text, STR_LIT("Check failed: "));
    text = str_sub(text, at < text.len ? at : 0, text.len);
    return err_set(err, ERR_USAGE, "%s: %.*s", what, STR_ARG(text));
}

/* XGBoost 1.7 loads a model of 3.4 and silently predicts wrong values. */
static bool xgboost_reads(void *library, int64_t needed)
{
    static const char *const names[] = { "XGBoostVersion" };
    void (*version)(int *major, int *minor, int *patch) = NULL;
    int major = 0;
    int minor = 0;
    int patch = 0;
    if (library_functions(library, names, 1, &version, NULL) != ERR_OK) {
        return false;
    }
    version(&major, &minor, &patch);
    return major * 100 + minor >= needed;
}

static void xgboost_close(void *model)
{
    struct xgboost *self = model;
    if (self->booster != NULL) {
        self->f.free(self->booster);
    }
    mem_free(self);
}

static enum err_code xgboost_open(void *library,
                                  struct str file,
                                  const struct booster *booster,
                                  void **out,
                                  struct err *err)
{
    struct xgboost *self = mem_alloc(sizeof *self);
    self->file = booster;
    enum err_code code = library_functions(library, function_names,
                                           ARRAY_LEN(function_names), &self->f, err);
    if (code == ERR_OK
        && (self->f.create(NULL, 0, &self->booster) != 0
            || self->f.load(self->booster, file.ptr, file.len) != 0)) {
        code = fail(self, "cannot load the model", err);
    }
    if (code != ERR_OK) {
        xgboost_close(self);
        return code;
    }
    *out = self;
    return ERR_OK;
}

/* ---- responses ---- */

static double best_of(const float *row, size_t len)
{
    size_t best = 0;
    for (size_t i = 1; i < len; i++) {
        best = row[i] > row[best] ? i : best;
    }
    return (double)best;
}

/* Labels as XGBClassifier.predict derives them. */
static enum err_code take_labels(const struct booster *file,
                                 const float *result,
                                 size_t rows,
                                 struct scores *out,
                                 struct err *err)
{
    size_t width = out->width;
    if (width > 0 && file->classes <= 2) {
        /* several yes-or-no labels of a row, which are real numbers there */
        for (size_t i = 0; i < rows * width; i++) {
            out->values[i] = (double)(result[i] > 0.5f);
        }
        return ERR_OK;
    }
    out->width = 0;
    out->is_whole = true;
    out->labels = file->labels.ptr;
    for (size_t i = 0; i < rows; i++) {
        out->values[i] = width > 0          ? best_of(result + i * width, width)
                         : file->is_softmax ? (double)result[i]
                                            : (double)(result[i] > 0.5f);
        if (out->labels != NULL && !(out->values[i] < (double)file->labels.len)) {
            return err_set(err, ERR_USAGE, "the model has more classes than labels");
        }
    }
    return ERR_OK;
}

struct result {
    const uint64_t *shape;
    uint64_t dimensions;
    const float *values; /* owned by the booster until its next prediction */
};

static enum err_code submit_matrix(const struct xgboost *self,
                                   const struct input_matrix *table,
                                   const char *config,
                                   struct result *out,
                                   struct err *err)
{
    size_t len = table->rows * self->file->features.len;
    AUTO_FREE float *cells = mem_alloc_array(len, sizeof *cells);
    void *matrix = NULL;
    for (size_t i = 0; i < len; i++) {
        cells[i] = (float)table->cells[i];
    }
    if (self->f.matrix(cells, table->rows, self->file->features.len, NAN, &matrix)
        != 0) {
        return fail(self, "cannot read these rows", err);
    }
    int rc = self->f.predict(self->booster, matrix, config, &out->shape,
                             &out->dimensions, &out->values);
    enum err_code code =
        rc == 0 ? ERR_OK : fail(self, "the model rejected these rows", err);
    self->f.matrix_free(matrix);
    return code;
}

static enum err_code submit_cells(const struct xgboost *self,
                                  const struct input_matrix *table,
                                  const char *config,
                                  struct result *out,
                                  struct err *err)
{
    AUTO_FREE char *cells = mem_printf(CELLS_TEXT, (uintptr_t)table->cells, table->rows,
                                       self->file->features.len);
    int rc = self->f.predict_cells(self->booster, cells, config, NULL, &out->shape,
                                   &out->dimensions, &out->values);
    return rc == 0 ? ERR_OK : fail(self, "the model rejected these rows", err);
}

/* The iterations [range[0], range[1]) as the model's class chooses them. */
static enum err_code read_range(const struct booster *file,
                                const json_t *params,
                                int range[2],
                                struct err *err)
{
    const json_t *given = json_object_get(params, "iteration_range");
    for (size_t i = 0; i < 2 && given != NULL && !json_is_null(given); i++) {
        const json_t *bound = json_array_get(given, i);
        if (json_array_size(given) != 2 || !json_is_integer(bound)
            || int_from_i64(json_integer_value(bound), &range[i]) != ERR_OK
            || range[i] < 0 || (range[1] != 0 && range[0] >= range[1])) {
            return err_set(err, ERR_USAGE,
                           "the parameter 'iteration_range' must be [begin, end] with "
                           "0 <= begin < end, or [0, 0]");
        }
    }
    if (file->estimator != BOOSTER_PLAIN && (range[1] == 0 || file->is_linear)) {
        range[0] = 0;
        range[1] = (int)file->best_rounds;
    }
    return ERR_OK;
}

static enum err_code xgboost_predict(void *model,
                                     const struct input_matrix *table,
                                     struct scores *out,
                                     struct err *err)
{
    const struct xgboost *self = model;
    const struct booster *file = self->file;
    bool is_margin = json_flag(table->params, "output_margin");
    struct result result = {};
    int range[2] = { 0, 0 };
    enum err_code code = read_range(file, table->params, range, err);
    AUTO_FREE char *config = mem_printf(PREDICT_TEXT, is_margin, range[0], range[1]);
    if (code == ERR_OK) {
        /* As in Python: a DMatrix rejects infinity, and in-place prediction does
         * not. */
        code = file->estimator == BOOSTER_PLAIN || file->is_linear
                   ? submit_matrix(self, table, config, &result, err)
                   : submit_cells(self, table, config, &result, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    ASSERT(result.values != NULL);
    out->width = result.dimensions > 1 ? (size_t)result.shape[1] : 0;
    size_t len = table->rows * (out->width > 0 ? out->width : 1);
    out->values = mem_alloc_array(len, sizeof(double));
    if (file->estimator == BOOSTER_CLASSIFIER && !is_margin) {
        return take_labels(file, result.values, table->rows, out, err);
    }
    for (size_t i = 0; i < len; i++) {
        out->values[i] = (double)result.values[i];
    }
    return ERR_OK;
}

static const char *const xgboost_names[] = { "libxgboost.so", "libxgboost.so.0", NULL };

static const struct library_param xgboost_params[] = {
    { "output_margin", FIELD_BOOLEAN },
    { "iteration_range", FIELD_ARRAY },
    { NULL, FIELD_ANY },
};

const struct library_ops xgboost_ops = { .name = "libxgboost",
                                         .names = xgboost_names,
                                         .place = "xgboost/lib",
                                         .params = xgboost_params,
                                         .reads = xgboost_reads,
                                         .open = xgboost_open,
                                         .close = xgboost_close,
                                         .predict = xgboost_predict };
