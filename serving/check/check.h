/* SPDX-License-Identifier: Apache-2.0 */
/* check.h – evaluates a model version on labelled data, optionally against a baseline,
 * and moves an alias to it if all requirements hold. Blocking.
 *
 * Zero a struct check, fill in its config, and call prepare, evaluate and record in
 * this order. */
#ifndef SERVING_CHECK_CHECK_H
#define SERVING_CHECK_CHECK_H

#include <stdbool.h>

#include "base/vec.h"
#include "serving/check/check_trial.h"
#include "serving/check/evaluate.h"
#include "serving/check/served.h"
#include "serving/deploy/model_folder.h"
#include "serving/measure/require.h"
#include "serving/registry/model_ref.h"

/* A version, and what was measured of it. */
struct side {
    struct model_ref ref; /* without a model: there is none */
    json_t *version;      /* as model-versions/get gives it; owned */
    struct model_folder folder;
    struct check_trial trial;      /* without a sweep: an earlier one counts */
    char *run;                     /* owned */
    char *name;                    /* "digits/7"; owned */
    json_t *summary;               /* evaluation.json of result_files.h; owned */
    const struct metrics *metrics; /* in the report */
    const char *form;              /* likewise */
};

/* A requirement and its result. */
struct condition {
    struct requirement *requirement; /* owned */
    bool holds;
    bool is_waived; /* it holds because comparisons in it, or all of it, are skipped */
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
    const char *env;   /* as in check_trial.h */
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
    /* Blocks until the sweep has stopped running. ERR_VERSION: all agents are too old.
     */
    enum err_code (*wait)(void *ctx, const char *sweep, struct err *err);
    void *ctx;
};

struct check {
    struct check_config config;
    struct side own;
    struct side other;
    enum baseline baseline;
    const char *other_name; /* how requirements call it; NULL: there is none */
    const char *alias;      /* to be given when all holds; NULL: none */
    int64_t holder;         /* the version that had it at the start; 0: none */
    struct check_data data;
    struct served served;
    char *label;                    /* for it; owned */
    struct measure_options measure; /* with the task that the requirements imply */
    enum metric task_metric;        /* the metric that implies it; METRIC_NR: none */
    struct measure_report report;   /* its warnings include those of the trials */
    bool has_only_metrics; /* outdated agents evaluated, and kept no predictions */
    VEC(struct condition) conditions;
    bool passed;     /* all of them hold, and there are some */
    bool moved;      /* the alias is given now */
    char *rollback;  /* why it is not, although all hold; owned; NULL: no such case */
    json_t *request; /* for a protected alias, as in request_shape; owned; NULL: none */
    bool is_overtaken; /* check_record failed, because the alias moved meanwhile */
};

/* Instead of the three steps: only parses the requirements and the alias. No I/O. */
enum err_code check_validate(struct check *check, struct err *err) MUST_USE;

/* Resolves the versions, parses the requirements and opens the data, so that mistakes
 * are found before a trial starts. */
enum err_code check_prepare(struct check *check, struct err *err) MUST_USE;
/* Runs the evaluations as trials, which needs a running coordinator, and computes the
 * metrics. is_remote: its agents may be on other machines. */
enum err_code
check_evaluate(struct check *check, bool is_remote, struct err *err) MUST_USE;
/* Tags the versions with their results, applies the requirements, and moves the alias
 * or requests it. */
enum err_code check_record(struct check *check, struct err *err) MUST_USE;
/* "passed: …", or "failed: …" with the requirements that do not hold; owned. */
char *check_verdict(const struct check *check) MUST_USE;
void check_fini(struct check *check);

#endif
