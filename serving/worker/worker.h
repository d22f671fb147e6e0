/* SPDX-License-Identifier: Apache-2.0 */
/* worker.h – loads a model and computes its predictions. */
#ifndef SERVING_WORKER_WORKER_H
#define SERVING_WORKER_WORKER_H

#include "base/base.h"
#include "base/json.h"
#include "serving/model/model.h"
#include "serving/serving.h"

struct booster;

/* ---- batch_check.c: the independence check: verifies on real batches that batching
 * does not change a model's predictions. It wraps program_predict and the `completed`
 * callback, and may call the model several times for one batch. */

struct batch_check;
struct program;

/* One per model; it outlives restarts of the program. */
struct batch_check *batch_check_create(void) MUST_USE;
/* NULL allowed. */
void batch_check_destroy(struct batch_check *check);

/* Replaces program_predict. Reads head, rows, counts and check of `work`, which is
 * borrowed for the call. */
void batch_check_predict(struct batch_check *check,
                         struct program *program,
                         const struct link_frame *work);
/* Takes the arguments of the program's `completed` callback. False: another call is in
 * progress. True: they now are the batch's responses, valid until the next batch; all
 * are errors if batching may have changed them. */
bool batch_check_completed(struct batch_check *check,
                           const struct link_response **responses,
                           size_t *len);
/* The most severe result so far. */
enum batch_verdict batch_check_verdict(const struct batch_check *check);

/* ---- library ops: the interface that library.c needs from each model library.
 *
 * Libraries are loaded on demand. Their few stable functions are declared where
 * they are used, so their headers are not needed. */

/* The input: a value for each of the booster's features. */
struct input_matrix {
    const double *cells; /* row by row, with NaN for missing values */
    size_t rows;
    const json_t *params; /* values of the signature's parameters; NULL: none */
};

/* The model's output for the rows. */
struct scores {
    double *values;      /* row by row */
    size_t width;        /* values per row; 0: a scalar */
    bool is_whole;       /* they are labels: 1 and not 1.0 */
    char *const *labels; /* JSON for each value, which is an index; NULL: none */
};

/* A parameter of the library's `predict` that is implemented here. */
struct library_param {
    const char *name;
    enum field_type type;
};

struct library_ops {
    const char *name;                   /* in program_runtime() */
    const char *const *names;           /* file names, preferred first; ends in NULL */
    const char *place;                  /* under site-packages, if pip installed it */
    const struct library_param *params; /* a NULL name ends */
    /* Whether it is recent enough, since older libraries may misread a file. version:
     * as in struct booster. */
    bool (*reads)(void *library, int64_t version);
    /* `library` is of dlopen and stays open. The file is followed by a NUL. `booster`
     * outlives *out, which is for `close`. */
    enum err_code (*open)(void *library,
                          struct str file,
                          const struct booster *booster,
                          void **out,
                          struct err *err);
    void (*close)(void *model);
    /* Any thread, one at a time. Allocates scores->values, which the caller frees. */
    enum err_code (*predict)(void *model,
                             const struct input_matrix *table,
                             struct scores *out,
                             struct err *err);
};

extern const struct library_ops xgboost_ops;
extern const struct library_ops lightgbm_ops;

/* Looks up functions by name, into a struct that has nothing but pointers to them, in
 * that order. */
enum err_code library_functions(void *library,
                                const char *const *names,
                                size_t len,
                                void *functions,
                                struct err *err);

/* ---- packages.c: the Python packages that a model has recorded. Blocking. */

#define MODEL_PYTHON_ENV   "python_env.yaml"
#define MODEL_CONDA_ENV    "conda.yaml"
#define MODEL_REQUIREMENTS "requirements.txt"
/* The value of --env that builds the environment of these files. */
#define MODEL_ENV_OWN "model"

/* All owned. */
struct model_package {
    char *line, *name;
    char *pin;        /* the version after ==; "": none */
    bool is_optional; /* it has an environment marker */
};

struct model_packages {
    bool is_known; /* the model lists them in a file that winnow reads */
    char *python;  /* its version; NULL: unknown */
    VEC(struct model_package) list;
};

struct model_packages model_packages_read(const char *folder) MUST_USE;
void model_packages_fini(struct model_packages *packages);
#define AUTO_MODEL_PACKAGES CLEANUP(model_packages_fini)
/* `version`: the installed one; "": it is unknown; NULL: there is none. */
bool model_package_is_met(const struct model_package *package, const char *version);
/* A warning that lists how the python3 on PATH differs; owned. NULL: it does not. */
char *model_packages_compare(const char *folder) MUST_USE;

/* ---- program.c: a loaded model that predicts batches. Runs on the caller's loop.
 *
 * Callbacks come only from the loop, never from inside these functions, and may
 * call them. */

struct uv_loop_s;

struct program_callbacks {
    /* The model is loaded. */
    void (*ready)(void *ctx);
    /* One response per request of the last batch. Borrowed for the call. */
    void (*completed)(void *ctx, const struct link_response *responses, size_t len);
    /* The program has exited, and the last batch gets no response. why: the reason,
     * without a subject. Called once, also after program_end; the program is freed
     * afterwards. */
    void (*ended)(void *ctx, const char *why);
    /* A command printed a line that is not the prediction for a row, so its earlier
     * responses are in doubt too. why quotes the line. `ended` follows. May be NULL. */
    void (*stray)(void *ctx, const char *why);
};

struct program_config {
    struct uv_loop_s *loop;
    const struct mlmodel *model; /* outlives it */
    enum model_kind kind;        /* program_kind() */
    const char *folder;          /* of the model; outlives it */
    struct program_callbacks cb;
    void *ctx;
};

/* The kind to write rows for: a command, an installed C library, or else Python. If the
 * model's file rules out the library, program_start runs Python with the same rows. */
enum model_kind program_kind(const struct mlmodel *model);

/* Starts to load it. */
enum err_code program_start(const struct program_config *config,
                            struct program **out,
                            struct err *err);
/* What runs the model and why, as "NAME: reason". NAME is command, python, libxgboost
 * or lib_lightgbm. Valid until `ended` returns. */
const char *program_runtime(const struct program *program);
/* model_packages_compare, unless a C library runs the model. */
char *program_compare_packages(const struct program *program) MUST_USE;
/* One batch at a time, and not before `ready`. Fields as in struct link_frame; borrowed
 * for the call. */
void program_predict(struct program *program,
                     const char *head,
                     struct str rows,
                     const uint32_t *counts,
                     size_t counts_len);
/* During `completed`: adds what is known of how the model matches the batch's columns
 * to a layout of serving/monitor/row.c. */
void program_describe_inputs(struct program *program, json_t *layout);
/* Stops the program, even if it is busy. */
void program_end(struct program *program);
/* Ends an idle program by closing its input. `stray` may precede `ended`. */
void program_finish(struct program *program);

/* ---- worker.c: a model's worker: connects to the dispatcher (serving/dispatcher.c)
 * and predicts until it receives BYE or the dispatcher has been gone for a while. */

struct worker_config {
    const char *token;  /* dispatcher_token */
    uint32_t model;     /* its number there */
    const char *folder; /* of the model */
    /* Reports the totals periodically and at exit. */
    void (*counted)(uint64_t completed, uint64_t rows, uint64_t errors);
};

/* Blocks. ERR_OK: it received BYE, or the dispatcher is gone. Otherwise it could not
 * start: an invalid token, no model in the directory, or an unreachable dispatcher. */
enum err_code worker_run(const struct worker_config *config, struct err *err);

#endif
