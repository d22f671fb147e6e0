/* SPDX-License-Identifier: Apache-2.0 */
/* check.h – evaluates a model version against requirements. */
#ifndef SERVING_CHECK_CHECK_H
#define SERVING_CHECK_CHECK_H

#include "base/base.h"
#include "base/warn.h"
#include "client/connection/where.h"
#include "core/table/table.h"
#include "package/blob.h"
#include "serving/deploy/deploy.h"
#include "serving/engine/engine.h"
#include "serving/measure/measure.h"
#include "serving/monitor/monitor.h"
#include "serving/registry/registry.h"

/* ---- check_trial.c: runs the evaluation of a version as a trial, so that it uses an
 * agent and the model's environment and leaves a run with a log, metrics and
 * the predictions. Blocking. */

/* Everything besides the model that decides the predictions. */
struct check_data {
    const char *path;
    struct blob_hash hash;
    const char *label;     /* the column; NULL in a step: the trial chooses it */
    const json_t *options; /* "--name=value", for `winnow evaluate` */
};

struct input_spec;

/* The evaluation of a workflow's step is a sweep with a key, which equal evaluations
 * share, and agents fetch its data as an input. All borrowed. */
struct check_trial_step {
    const char *name;
    const struct input_spec *input; /* pinned; replaces check_data's path and hash */
    const char *directory;          /* of a relative path in it */
    const char *experiment;         /* NULL: the default */
    const char *parent_run;         /* NULL: none */
    bool again;                     /* reuse nothing */
};

/* All owned. */
struct check_trial {
    char *scratch; /* the project */
    char *sweep;
    char *run;              /* once it has ended well */
    struct blob_hash key;   /* in a step */
    struct blob_hash files; /* in a step: the digest of the model's files in `key` */
    char *earlier;          /* a finished sweep with this key; NULL: none */
};
void check_trial_fini(struct check_trial *trial);

struct check_trial_config {
    const struct model_folder *folder;
    const struct check_data *data;
    const struct measure_options *measure; /* for the run's own metrics */
    const char *env;                       /* as for model_folder_env */
    bool is_remote;                        /* agents elsewhere need the files sent */
    const struct check_trial_step *step;   /* NULL: none */
    const char *experiment; /* in a home with users; NULL: the caller's private one */
};

/* In a step, before check_trial_begin: sets `key` and `earlier`, and also `run` if the
 * earlier results can be reused. Does not read config->folder. */
enum err_code check_trial_find(const struct where *where,
                               const char *version,
                               const struct check_trial_config *config,
                               struct check_trial *out,
                               struct err *err);

/* Submits the sweep. A coordinator must be running. */
enum err_code check_trial_begin(const struct where *where,
                                const struct check_trial_config *config,
                                struct check_trial *out,
                                struct err *err);
/* Finds the run once the sweep has stopped. ERR_STATE with the last error line if
 * the trial failed, or ERR_INVALID if that was due to its input. */
enum err_code
check_trial_end(const struct where *where, struct check_trial *trial, struct err *err);

/* Whether an earlier evaluation still has its results, and used the same data and
 * class (as in model_folder). */
bool check_trial_cached(const struct where *where,
                        const char *run,
                        const struct check_data *data,
                        bool has_base_class);

/* ---- evaluate.c: runs a model on labelled rows, inside the trial of a check.
 * Blocking. */

/* The options that a check passes on to its trials. Strings are borrowed. */
struct evaluate_options {
    struct measure_options measure;
    struct table_options table;
    const char *params; /* a JSON object; NULL: none */
    enum batching batching;
};

struct chunk;
struct reader;

/* Supplies other rows than the file's, and takes their predictions unmeasured. */
struct evaluate_feed {
    /* As reader_next. All rows of the previous chunk have been recorded. */
    enum err_code (*next)(void *ctx,
                          struct reader *reader,
                          size_t rows,
                          struct chunk **out,
                          struct err *err);
    void (*record)(void *ctx, const struct measure_row *row); /* without its label */
    void *ctx;
    json_t *summary; /* an object that gets the fields of evaluation.json */
};

/* All borrowed. */
struct evaluate_config {
    const struct model_folder *folder;
    const char *data;  /* path of the rows */
    const char *label; /* their label column; NULL: as in held_out.c */
    const struct evaluate_options *options;
    const char *results; /* directory for result_files.c; NULL: only the metrics */
    warn_fn *log;
    const struct evaluate_feed *feed; /* NULL: none. With one, there are no results */
};

/* Rows without a label and rows that the model rejects are counted, and the first few
 * are logged. Any other failure of the model is an error. */
enum err_code
evaluate(const struct evaluate_config *config, struct metrics *out, struct err *err);

/* The value of a text from reader_label; owned. */
json_t *evaluate_parse_label(struct str text) MUST_USE;

/* ---- served.c: the parts of a check that measures served predictions with late
 * labels. Whatever it stores of rows and ids stays in the monitoring experiment.
 * Blocking. */

/* Of the version: the run of its newest such check. */
#define SERVED_TAG_RUN "winnow.served.run"

struct check;

/* All owned. */
struct served {
    struct labels labels;
    json_t
        *report; /* "served" of the JSON output; NULL: the check is not of this kind */
    char *experiment; /* the monitoring experiment's name */
    char *experiment_id;
    char *scratch;   /* a directory with the baseline's data */
    char *path;      /* of that data */
    json_t *options; /* for evaluating it */
};
void served_fini(struct served *served);

/* Joins the labels to the sampled rows, and sets the check's label and data. */
enum err_code served_prepare(struct check *check, struct err *err);
/* Adds the labelled predictions as the first version. */
void served_measure(const struct served *served, struct measure *measure);
/* Stores the result as a run, or warns if the caller may not. Needs the coordinator of
 * the baseline's evaluation, which it removes. */
enum err_code served_record(struct check *check, struct err *err);

/* ---- check.c: evaluates a model version on labelled data, optionally against a
 * baseline, and moves an alias to it if all requirements hold. Blocking.
 *
 * Zero a struct check, fill in its config, and call prepare, evaluate and record in
 * this order. */

/* A version, and what was measured of it. */
struct side {
    struct model_ref ref; /* without a model: there is none */
    json_t *version;      /* from model-versions/get; owned */
    struct model_folder folder;
    struct check_trial trial;      /* without a sweep: an earlier one counts */
    char *run;                     /* owned */
    char *name;                    /* "digits/7"; owned */
    json_t *summary;               /* evaluation.json of result_files.c; owned */
    const struct metrics *metrics; /* in the report */
    const char *form;              /* likewise */
};

/* A requirement and its result. */
struct condition {
    struct requirement *requirement; /* owned */
    bool holds;
    bool is_waived; /* it holds because comparisons in it, or all of it, are skipped */
    bool is_inconclusive; /* too few late labels to tell; it does not hold */
};

/* Comparisons with the last two are waived. */
enum baseline {
    BASELINE_NONE,
    BASELINE_OTHER,
    BASELINE_ITSELF,
    BASELINE_VACANT /* an alias that no version has; only in a step */
};

/* All borrowed. */
struct check_config {
    const struct where *where;
    const char *version; /* as model_find_version takes it */
    const char
        *against;      /* an alias, a version number or a full reference; NULL: none */
    const char *alias; /* NULL: `against`, if that is an alias */
    const char *data;  /* path of the labelled rows */
    const char *label; /* NULL: the column that the model does not read */
    const char *env;   /* as in check_trial.c */
    const struct evaluate_options *options;
    const json_t *forwarded; /* `options` of struct check_data */
    const char *const *requirements;
    size_t requirements_len;
    /* Above 0: `data` has ids and labels for the predictions that were served in this
     * period. Such a check moves no alias and leaves the version's check tags alone. */
    int64_t served_ms;
    const char *id; /* their id column; NULL: as in the requests */
    /* For a step of a workflow, which reuses evaluations, does not read the data itself
     * and does not undo a rollback. NULL otherwise. */
    const struct check_trial_step *step;
    bool overrides_rollback;
    bool defers_alias; /* record the result, but neither move nor request the alias */
    /* Blocks until the sweep has stopped running. */
    enum err_code (*wait)(void *ctx, const char *sweep, struct err *err);
    void *ctx;
};

struct check {
    struct check_config config;
    struct side own;
    struct side other;
    enum baseline baseline;
    const char *other_name; /* its name in requirements; NULL: there is none */
    const char *alias;      /* assigned if the check passes; NULL: none */
    int64_t holder;         /* the version that had it at the start; 0: none */
    struct check_data data;
    struct served served;
    char *label;                    /* for it; owned */
    struct measure_options measure; /* with the task that the requirements imply */
    enum metric task_metric;        /* the metric that implies it; METRIC_NR: none */
    struct measure_report report;   /* its warnings include those of the trials */
    /* The version alone, if the baseline rejects rows that it predicts; else zeroed. */
    struct measure_report all_rows;
    VEC(struct condition) conditions;
    bool passed;     /* all of them hold, and there are some */
    bool moved;      /* this check has moved the alias */
    char *rollback;  /* a rollback that blocks the move; owned; NULL: none */
    json_t *request; /* for a protected alias, as in request_shape; owned; NULL: none */
    bool is_deferred;  /* config.defers_alias has kept the alias from moving */
    bool is_overtaken; /* check_record failed, because the alias moved meanwhile */
};

/* Instead of the three steps: only parses the requirements and the alias. No I/O. */
enum err_code check_validate(struct check *check, struct err *err);

/* Resolves the versions, parses the requirements and opens the data, so that mistakes
 * are found before a trial starts. */
enum err_code check_prepare(struct check *check, struct err *err);
/* Runs the evaluations as trials, which needs a running coordinator, and computes the
 * metrics. is_remote: its agents may be on other machines. */
enum err_code check_evaluate(struct check *check, bool is_remote, struct err *err);
/* Tags the versions with their results, applies the requirements, and moves the alias
 * or requests it. */
enum err_code check_record(struct check *check, struct err *err);
/* "passed: …", or "failed: …" with the requirements that do not hold; owned. */
char *check_verdict(const struct check *check) MUST_USE;
void check_fini(struct check *check);

/* ---- check_json.c: the outcome of a recorded check, for the command and for
 * workflows. The caller owns the results. */

/* The metrics on all rows that the version predicts; borrowed. */
const struct metrics *check_own_metrics(const struct check *check);
/* Why the task was chosen. */
char *check_task_reason(const struct check *check) MUST_USE;
/* Whether the alias has moved; NULL: the check has no alias. */
char *check_alias_text(const struct check *check) MUST_USE;
/* The fields of docs/reference/model-checks.md. */
json_t *check_json(const struct check *check) MUST_USE;

/* ---- result_files.c: the artifacts in which an evaluation passes its results to the
 * check:
 *
 *   predictions.jsonl   per row: {"line", "label", "prediction"}, or "error" instead
 *                       of "prediction"
 *   evaluation.json     {"runtime", "label", "warnings", "reference"}; written last.
 *                       The reference is that of serving/monitor/profile.c
 *
 * The check computes the metrics from them, because the rows and the task depend on
 * both versions. Blocking. */

/* Appends the row's line of predictions.jsonl. */
void result_files_format_row(const struct measure_row *row, struct strbuf *out);
/* Creates predictions.jsonl. */
enum err_code result_files_create(const char *dir, int *fd_out, struct err *err);
enum err_code
result_files_finish(const char *dir, const json_t *summary, struct err *err);

/* Whether both files of the run are stored. */
bool result_files_exist(struct look *look, const char *run);
/* Waits for the upload of an artifact that is one line of JSON, and parses it. */
enum err_code result_files_read_json(struct look *look,
                                     const char *run,
                                     const char *name,
                                     json_t **out,
                                     struct err *err);
/* Waits for both files, adds the run's rows to a version of the measure, and returns
 * evaluation.json. */
enum err_code result_files_read(struct look *look,
                                const char *run,
                                struct measure *measure,
                                size_t version,
                                json_t **summary_out,
                                struct err *err);

#endif
