/* SPDX-License-Identifier: Apache-2.0 */
/* xgboost.c – XGBoost models, through libxgboost. It matches the Python classes: a
 * classifier predicts labels, and all use the best iteration if one is recorded. */
#include <assert.h>
#include <inttypes.h>
#include <math.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/json.h"
#include "base/json_reader.h"
#include "base/mem.h"
#include "serving/worker/library_ops.h"

/* The prediction config for these iterations; 0: all. */
#define PREDICT_TEXT                                                                   \
    "{\"type\": 0, \"training\": false, \"iteration_begin\": 0, "                      \
    "\"iteration_end\": %ld, \"strict_shape\": false, \"missing\": NaN, "              \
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
    int (*load)(void *booster, const char *file);
    int (*config)(void *booster, uint64_t *len, const char **text);
    int (*attribute)(void *booster, const char *key, const char **value, int *found);
    int (*features)(void *booster,
                    const char *field,
                    uint64_t *len,
                    const char ***texts);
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
    "XGBoosterLoadModel",
    "XGBoosterSaveJsonConfig",
    "XGBoosterGetAttr",
    "XGBoosterGetStrFeatureInfo",
    "XGBoosterPredictFromDMatrix",
    "XGBoosterPredictFromDense",
    "XGDMatrixCreateFromMat",
    "XGDMatrixFree",
};
static_assert(sizeof(struct functions) == sizeof function_names, "one name a member");

enum response {
    OUTPUT_NUMBERS, /* as they are */
    OUTPUT_SOFTMAX, /* they are labels already */
    OUTPUT_LABELS
};

struct xgboost {
    struct functions f;
    void *booster;
    enum response response;
    bool has_two_classes;
    bool is_plain; /* a Booster, which reads matrices, and no infinity */
    char *predict; /* how */
};

static enum err_code fail(const struct xgboost *self, const char *what, struct err *err)
{
    /* "[08:36:54] ./src/data.cc:1104: Check failed: valid: Input …", and where */
    struct str text = str_from(self->f.error());
    text = str_sub(text, 0, str_chr(text, '\n'));
    size_t at = str_find(text, STR_LIT("Check failed: "));
    text = str_sub(text, at < text.len ? at : 0, text.len);
    return err_set(err, ERR_USAGE, "%s: %.*s", what, STR_ARG(text));
}

static bool ends_with(const char *class_name, const char *end)
{
    return str_ends(str_from(class_name), str_from(end));
}

static bool xgboost_knows(const char *class_name)
{
    static const char *const known[] = { ".Booster",        ".XGBClassifier",
                                         ".XGBRegressor",   ".XGBRanker",
                                         ".XGBRFRegressor", ".XGBRFClassifier" };
    for (size_t i = 0; i < ARRAY_LEN(known); i++) {
        if (ends_with(class_name, known[i])) {
            return true;
        }
    }
    return false;
}

/* XGBoost 1.7 loads a model of 3.4 and silently predicts wrong values. */
static bool xgboost_reads(void *library, const char *release)
{
    static const char *const names[] = { "XGBoostVersion" };
    void (*version)(int *major, int *minor, int *patch) = NULL;
    int major = 0;
    int minor = 0;
    int patch = 0;
    char *end = NULL;
    if (library_functions(library, names, 1, &version, NULL) != ERR_OK) {
        return false;
    }
    version(&major, &minor, &patch);
    long wrote_major = strtol(release, &end, 10);
    long wrote_minor = *end == '.' ? strtol(end + 1, NULL, 10) : 0;
    return major > wrote_major || (major == wrote_major && minor >= wrote_minor);
}

/* Booster of the Python module uses all iterations, its other classes the best ones. */
static long last_iteration(const struct xgboost *self, const char *kind)
{
    const char *best = NULL;
    int found = 0;
    bool is_linear = strcmp(kind, "gblinear") == 0;
    if (is_linear
        || self->f.attribute(self->booster, "best_iteration", &best, &found) != 0
        || found == 0) {
        return 0;
    }
    return strtol(best, NULL, 10) + 1;
}

static enum err_code
read_config(struct xgboost *self, const char *class_name, struct err *err)
{
    uint64_t len = 0;
    const char *text = NULL;
    AUTO_JSON json_t *config = NULL;
    if (self->f.config(self->booster, &len, &text) != 0) {
        return fail(self, "cannot read the model's configuration", err);
    }
    enum err_code code = json_parse(text, len, &config, err);
    const json_t *learner = json_object_get(config, "learner");
    const char *kind = json_text(json_object_get(learner, "gradient_booster"), "name");
    bool is_booster = ends_with(class_name, ".Booster");
    long last = is_booster ? 0 : last_iteration(self, kind);
    self->is_plain = is_booster || strcmp(kind, "gblinear") == 0;
    self->has_two_classes =
        strtol(json_text(json_object_get(learner, "learner_model_param"), "num_class"),
               NULL, 10)
        <= 2;
    if (ends_with(class_name, "Classifier")) {
        bool is_softmax =
            strcmp(json_text(json_object_get(learner, "objective"), "name"),
                   "multi:softmax")
            == 0;
        self->response = is_softmax ? OUTPUT_SOFTMAX : OUTPUT_LABELS;
    }
    self->predict = mem_printf(PREDICT_TEXT, last);
    return code;
}

static void xgboost_close(void *model)
{
    struct xgboost *self = model;
    if (self->booster != NULL) {
        self->f.free(self->booster);
    }
    mem_free(self->predict);
    mem_free(self);
}

static enum err_code xgboost_open(void *library,
                                  const char *file,
                                  const char *class_name,
                                  void **out,
                                  struct err *err)
{
    struct xgboost *self = mem_alloc(sizeof *self);
    enum err_code code = library_functions(library, function_names,
                                           ARRAY_LEN(function_names), &self->f, err);
    if (code == ERR_OK
        && (self->f.create(NULL, 0, &self->booster) != 0
            || self->f.load(self->booster, file) != 0)) {
        code = fail(self, "cannot load the model", err);
    }
    if (code == ERR_OK) {
        code = read_config(self, class_name, err);
    }
    if (code != ERR_OK) {
        xgboost_close(self);
        return code;
    }
    *out = self;
    return ERR_OK;
}

/* ---- responses ---- */

/* As the Python module does: names count, and so does their order. */
static enum err_code
check_names(const struct xgboost *self, const struct table *table, struct err *err)
{
    uint64_t len = 0;
    const char **names = NULL;
    if (table->names == NULL
        || self->f.features(self->booster, "feature_name", &len, &names) != 0
        || len == 0) {
        return ERR_OK;
    }
    if (len != table->columns) {
        return err_set(err, ERR_USAGE, "the model expects %zu columns, but got %zu",
                       (size_t)len, table->columns);
    }
    for (size_t i = 0; i < table->columns; i++) {
        if (strcmp(names[i], table->names[i]) != 0) {
            return err_set(err, ERR_USAGE,
                           "the model expects column %zu to be '%s', but got '%s'",
                           i + 1, names[i], table->names[i]);
        }
    }
    return ERR_OK;
}

static double best_of(const float *row, size_t len)
{
    size_t best = 0;
    for (size_t i = 1; i < len; i++) {
        best = row[i] > row[best] ? i : best;
    }
    return (double)best;
}

/* Labels of several classes: the most likely one of each row. */
static void take_best(const float *result, size_t width, struct scores *out)
{
    out->is_whole = true;
    for (size_t i = 0; i < out->rows; i++) {
        out->values[i] = best_of(result + i * width, width);
    }
}

static void take_all(const struct xgboost *self,
                     const float *result,
                     size_t width,
                     struct scores *out)
{
    size_t len = out->rows * (width > 0 ? width : 1);
    bool is_yes_or_no = self->response == OUTPUT_LABELS;
    out->width = width;
    /* several labels of one row are real numbers there */
    out->is_whole = self->response == OUTPUT_SOFTMAX || (is_yes_or_no && width == 0);
    for (size_t i = 0; i < len; i++) {
        double value = (double)result[i];
        out->values[i] = is_yes_or_no ? (double)(value > 0.5) : value;
    }
}

struct result {
    const uint64_t *shape;
    uint64_t dimensions;
    const float *values; /* owned by the booster until its next prediction */
};

static enum err_code submit_matrix(const struct xgboost *self,
                                   const struct table *table,
                                   struct result *out,
                                   struct err *err)
{
    size_t len = table->rows * table->columns;
    AUTO_FREE float *cells = mem_alloc_array(len, sizeof *cells);
    void *matrix = NULL;
    for (size_t i = 0; i < len; i++) {
        cells[i] = (float)table->cells[i];
    }
    if (self->f.matrix(cells, table->rows, table->columns, NAN, &matrix) != 0) {
        return fail(self, "cannot read these rows", err);
    }
    int rc = self->f.predict(self->booster, matrix, self->predict, &out->shape,
                             &out->dimensions, &out->values);
    enum err_code code =
        rc == 0 ? ERR_OK : fail(self, "the model rejected these rows", err);
    self->f.matrix_free(matrix);
    return code;
}

static enum err_code submit_cells(const struct xgboost *self,
                                  const struct table *table,
                                  struct result *out,
                                  struct err *err)
{
    AUTO_FREE char *cells =
        mem_printf(CELLS_TEXT, (uintptr_t)table->cells, table->rows, table->columns);
    int rc = self->f.predict_cells(self->booster, cells, self->predict, NULL,
                                   &out->shape, &out->dimensions, &out->values);
    return rc == 0 ? ERR_OK : fail(self, "the model rejected these rows", err);
}

static enum err_code xgboost_predict(void *model,
                                     const struct table *table,
                                     struct scores *out,
                                     struct err *err)
{
    const struct xgboost *self = model;
    struct result result = { 0 };
    enum err_code code = check_names(self, table, err);
    if (code == ERR_OK) {
        code = self->is_plain ? submit_matrix(self, table, &result, err)
                              : submit_cells(self, table, &result, err);
    }
    if (code != ERR_OK) {
        return code;
    }
    size_t width = result.dimensions > 1 ? (size_t)result.shape[1] : 0;
    out->values = mem_alloc_array(out->rows * (width > 0 ? width : 1), sizeof(double));
    if (self->response == OUTPUT_LABELS && width > 0 && !self->has_two_classes) {
        take_best(result.values, width, out);
    } else {
        take_all(self, result.values, width, out);
    }
    return ERR_OK;
}

static const char *const xgboost_names[] = { "libxgboost.so", "libxgboost.so.0", NULL };

const struct library_ops xgboost_ops = { .names = xgboost_names,
                                         .place = "xgboost/lib",
                                         .knows = xgboost_knows,
                                         .reads = xgboost_reads,
                                         .open = xgboost_open,
                                         .close = xgboost_close,
                                         .predict = xgboost_predict };
