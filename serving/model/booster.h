/* SPDX-License-Identifier: Apache-2.0 */
/* booster.h – the parts of an XGBoost or LightGBM model file that the library's Python
 * package applies and its C library does not: feature names, pandas categories, the
 * best iteration and the scikit-learn class. Pure.
 *
 * The readers accept only what they know. ERR_UNSUPPORTED: Python may be able to run
 * the model. Any other error: its predictions cannot be reproduced at all. */
#ifndef SERVING_MODEL_BOOSTER_H
#define SERVING_MODEL_BOOSTER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/map.h"
#include "base/strbuf.h"
#include "base/vec.h"
#include "serving/model/booster_categories.h"
#include "serving/model/mlmodel.h"

#define BOOSTER_FEATURES_MAX ((size_t)1 << 22)
/* The remedy when a file does not determine its categories. */
#define BOOSTER_CATEGORIES_HINT                                                        \
    "add 'metadata: {categories: {COLUMN: [VALUE, …]}}' to an MLmodel file"

enum booster_class {
    BOOSTER_PLAIN, /* Booster: raw output of all rounds */
    BOOSTER_REGRESSOR,
    BOOSTER_CLASSIFIER,
    BOOSTER_RANKER,
    BOOSTER_CLASS_NR
};

struct feature {
    char *name; /* owned; NULL: the model has no names */
    bool is_categorical;
    bool is_unused;  /* LightGBM: it was constant in training */
    double code_max; /* LightGBM: largest value in training; infinity if not all were
                        possible codes */
    const struct categories *categories; /* NULL: none, or see `is_unplaced` */
};

/* All owned. */
struct booster {
    enum model_kind kind;
    int64_t version; /* of the oldest library known to read it: 107 is 1.7 */
    VEC(struct feature) features;
    struct map_str by_name; /* to items of `features` */
    bool has_real_names;    /* not absent, and not generated like Column_0 */
    bool has_signature;
    VEC(struct categories) lists;
    bool
        is_unplaced; /* LightGBM stores the lists in order, but without their columns */
    double missing;  /* this value is missing too; NaN: none */

    /* XGBoost */
    enum booster_class estimator;
    int64_t best_rounds; /* best iteration + 1, if the class uses it; 0: all rounds */
    int64_t classes;     /* num_class */
    VEC(char *) labels;  /* of the classes, as JSON; empty: their indexes */
    bool is_linear;
    bool is_softmax;
};

/* Checks what MLmodel alone determines: the loader, the class and unknown keys. */
enum err_code booster_check_loader(const struct mlmodel *model,
                                   struct err *err) MUST_USE;
/* Checks the types of the signature's inputs. */
enum err_code booster_check_inputs(const struct mlmodel *model,
                                   struct err *err) MUST_USE;

/* file: the model's data file, with LF line ends. Needs booster_fini in either case. */
enum err_code booster_read(const struct mlmodel *model,
                           struct str file,
                           struct booster *out,
                           struct err *err) MUST_USE;
void booster_fini(struct booster *booster);
#define AUTO_BOOSTER CLEANUP(booster_fini)

/* The feature that a column of this name feeds; NULL: none. */
const struct feature *booster_feature(const struct booster *booster,
                                      const char *column);
/* Appends how the model is applied: "XGBClassifier, class labels, best iteration 7". */
void booster_describe(const struct booster *booster, struct strbuf *out);

enum column_matching {
    MATCHING_UNKNOWN,
    MATCHING_BY_NAME,
    MATCHING_BY_POSITION
};
/* Decodes a runtime's description, which is all that stored evaluations have. */
enum column_matching booster_matching_of(const char *description);

#define BOOSTER_SAMPLE_MAX 16

/* The values that a feature has in a batch. */
struct booster_seen {
    bool has_number;
    bool has_string;
    size_t len;
    struct str sample[BOOSTER_SAMPLE_MAX]; /* the first distinct cells, as JSON */
};

/* Assigns unplaced lists to features. seen and out have an item per feature; seen may
 * be NULL, and out starts as NULLs. ERR_USAGE: several assignments fit; ERR_INVALID:
 * none fits. */
enum err_code booster_place(const struct booster *booster,
                            const struct booster_seen *seen,
                            const struct categories **out,
                            struct err *err) MUST_USE;

/* ---- for booster.c ---- */

enum err_code
booster_read_xgboost(struct str file, struct booster *out, struct err *err) MUST_USE;
enum err_code
booster_read_lightgbm(struct str file, struct booster *out, struct err *err) MUST_USE;
/* Whether a file that starts with `head` has XGBoost's legacy binary format. */
bool booster_is_legacy_xgboost(struct str head);

#endif
