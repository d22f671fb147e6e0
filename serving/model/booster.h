/* SPDX-License-Identifier: Apache-2.0 */
/* booster.h – XGBoost and LightGBM model files, and their input matrices. Pure. */
#ifndef SERVING_MODEL_BOOSTER_H
#define SERVING_MODEL_BOOSTER_H

#include "base/base.h"
#include "base/json.h"
#include "serving/model/model.h"

/* ---- booster_categories.c: the categories of a pandas column. A model sees a value's
 * code, which is its index in the list. */

struct categories {
    size_t len;
    bool has_strings;
    bool has_empty;   /* the string "" */
    bool is_words;    /* strings, none of which is a number or a boolean */
    bool is_identity; /* 0, 1, 2, …: each value is its own code */
    /* private: both map to an item of `codes` */
    struct map_str by_text;
    struct map_u64 by_number;
    double *codes;
};

/* list: a validated JSON array (base/json_view.h). False: an item is not a string,
 * number or boolean, or occurs twice. Needs categories_fini in either case. */
bool categories_read(struct str list, struct categories *out);
void categories_fini(struct categories *categories);

/* The code of a cell, which is JSON and not null; NaN for an unseen value, as in
 * pandas. ERR_USAGE: the cell has the wrong type or is ambiguous. */
enum err_code categories_code(const struct categories *categories,
                              struct str cell,
                              double *out,
                              struct err *err);

/* ---- booster.c: the parts of an XGBoost or LightGBM model file that the library's
 * Python package applies and its C library does not: feature names, pandas categories,
 * the best iteration and the scikit-learn class. Pure.
 *
 * The readers accept only what they know. ERR_UNSUPPORTED: Python may be able to run
 * the model. Any other error: its predictions cannot be reproduced at all. */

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
enum err_code booster_check_loader(const struct mlmodel *model, struct err *err);
/* Checks the types of the signature's inputs. */
enum err_code booster_check_inputs(const struct mlmodel *model, struct err *err);

/* file: the model's data file, with LF line ends. Needs booster_fini in either case. */
enum err_code booster_read(const struct mlmodel *model,
                           struct str file,
                           struct booster *out,
                           struct err *err);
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
                            struct err *err);

/* ---- for booster.c ---- */

enum err_code
booster_read_xgboost(struct str file, struct booster *out, struct err *err);
enum err_code
booster_read_lightgbm(struct str file, struct booster *out, struct err *err);
/* Whether a file that starts with `head` has XGBoost's legacy binary format. */
bool booster_is_legacy_xgboost(struct str head);

/* ---- booster_input.c: converts rows (work.c) to the matrix that a booster was trained
 * on: features in its order, and codes in place of categories. Pure. */

struct booster_column;

/* The layout of the rows of one head. */
struct booster_input {
    const struct booster *booster; /* borrowed, like the head */
    struct booster_column *columns;
    size_t columns_len;
    bool is_tensor, is_by_position;
};

/* Matches the head's columns with the features. Needs booster_input_fini in either
 * case. */
enum err_code booster_input_init(struct booster_input *input,
                                 const struct booster *booster,
                                 const json_t *head,
                                 struct err *err);
/* Describes the match in a layout of serving/monitor/row.c. */
void booster_input_describe(const struct booster_input *input, json_t *layout);
/* Zeroed structs are allowed. */
void booster_input_fini(struct booster_input *input);

/* lines: `rows` lines and a NUL. *out (mem_free) has a value per row and feature, row
 * by row, with NaN for a missing one. */
enum err_code booster_input_read(const struct booster_input *input,
                                 const char *lines,
                                 size_t rows,
                                 double **out,
                                 struct err *err);

#endif
