/* SPDX-License-Identifier: Apache-2.0 */
/* source.h – what a store of MLflow holds, read alike from its database and from a
 * folder mlruns.
 *
 * Objects come as MLflow's REST interface has them, in pages: experiments, runs
 * ({"info", "data": {"metrics": the latest, "params", "tags"}, "inputs", "outputs"}),
 * logged models
 * ({"info", "data"}), registered models, model versions. Histories of metrics and files
 * are asked for by those who want them. Nothing there is changed. Blocking; one thread.
 *
 * An object that cannot be read is reported and left out; an error that a function
 * returns ends the reading. */
#ifndef CLIENT_MLFLOW_SOURCE_H
#define CLIENT_MLFLOW_SOURCE_H

#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "core/point_text.h"

/* Objects of one page. */
#define MLFLOW_PAGE 200

/* Files at such a place are read from there by themselves, now and later: s3://… */
bool mlflow_is_elsewhere(const char *uri);

enum mlflow_kind {
    MLFLOW_EXPERIMENTS,   /* also deleted ones */
    MLFLOW_RUNS,          /* of one experiment, also deleted ones */
    MLFLOW_LOGGED_MODELS, /* of one experiment */
    /* Also prompts. "highest_version" includes deleted versions, where known. */
    MLFLOW_MODELS,
    MLFLOW_VERSIONS /* of all models, without deleted ones */
};

/* Kinds of objects that `list` does not return. */
enum mlflow_omission {
    MLFLOW_OMIT_TRACES,
    MLFLOW_OMIT_SPANS,
    MLFLOW_OMIT_ASSESSMENTS,
    MLFLOW_OMIT_EVALUATION_DATASETS,
    MLFLOW_OMIT_SCORERS,
    MLFLOW_OMIT_WEBHOOKS,
    MLFLOW_OMIT_GATEWAY_ENDPOINTS,
    MLFLOW_OMIT_GATEWAY_SECRETS,
    MLFLOW_OMIT_WORKSPACES,
    MLFLOW_OMIT_DELETED_LOGGED_MODELS,
    MLFLOW_OMIT_NR
};

struct mlflow_survey {
    const json_t *experiments; /* those to be imported, from `list`; borrowed */
    bool partial;              /* only their contents are of interest */
    uint64_t counts[MLFLOW_OMIT_NR];
    bool at_least[MLFLOW_OMIT_NR]; /* counting stopped early */
};

/* Something was left out: "run 0a1b…", and why. */
typedef void (*mlflow_report_fn)(void *ctx, const char *what, const char *why);
/* Gets an array that is not empty; borrowed. An error ends the listing. */
typedef enum err_code (*mlflow_page_fn)(void *ctx, json_t *page, struct err *err);

/* One metric of one run. Borrowed. */
struct mlflow_metric {
    const char *experiment_id;
    const char *run_id;
    const char *key;
};
/* Some points of metrics[at], in any order; more may follow. Borrowed. NULL: they
 * cannot be read, err says why. An error that it returns ends the reading. */
typedef enum err_code (*mlflow_points_fn)(void *ctx,
                                          size_t at,
                                          const struct history_point *points,
                                          size_t len,
                                          struct err *err);

/* Whose files are meant. Borrowed. */
struct mlflow_holder {
    const char *experiment_id;
    const char *id;  /* of a run or a logged model */
    const char *uri; /* where MLflow says that its files are */
};

/* What becomes of the files of holders[at]. */
struct mlflow_files_fns {
    /* Whether the file is wanted, before it is fetched. size: -1 when not known. */
    bool (*want)(void *ctx, size_t at, const char *path, int64_t size);
    /* Takes the open file, whose path is below the holder's folder. An error ends it.
     */
    enum err_code (*take)(
        void *ctx, size_t at, const char *path, int fd, struct err *err);
    /* No file of it can be had. ERR_UNSUPPORTED: they are elsewhere and stay there;
     * ERR_NOTFOUND: they should be within reach and are not. */
    void (*away)(void *ctx, size_t at, enum err_code code);
    void *ctx;
};

struct mlflow_source {
    const struct mlflow_source_ops *ops;
    mlflow_report_fn report;
    void *report_ctx;
    bool hides_deleted; /* deleted versions and logged models cannot be seen */
};

struct mlflow_source_ops {
    /* Adds to the survey's counts, and reports contents of an unknown kind. */
    enum err_code (*survey)(struct mlflow_source *source,
                            struct mlflow_survey *survey,
                            struct err *err);
    /* experiment_id: of runs and logged models, else NULL. */
    enum err_code (*list)(struct mlflow_source *source,
                          enum mlflow_kind kind,
                          const char *experiment_id,
                          mlflow_page_fn fn,
                          void *ctx,
                          struct err *err);
    /* Metrics of one run stand together. */
    enum err_code (*points)(struct mlflow_source *source,
                            const struct mlflow_metric *metrics,
                            size_t len,
                            mlflow_points_fn fn,
                            void *ctx,
                            struct err *err);
    /* A file that cannot be read is reported and left out. */
    enum err_code (*files)(struct mlflow_source *source,
                           const struct mlflow_holder *holders,
                           size_t len,
                           const struct mlflow_files_fns *fns,
                           struct err *err);
    void (*close)(struct mlflow_source *source);
};

struct mlflow_config {
    const char *place; /* a database file, a folder mlruns, or a server's URL */
    /* Folder that stands for mlflow-artifacts:/ and for local paths that are gone;
     * NULL: what lies beside the store. */
    const char *artifacts;
    mlflow_report_fn report;
    void *report_ctx;
};

/* Opens what `place` is. ERR_NOTFOUND: nothing there; ERR_INVALID: no store of MLflow;
 * ERR_CORRUPT, ERR_DENIED, ERR_IO. */
enum err_code mlflow_source_open(const struct mlflow_config *config,
                                 struct mlflow_source **out,
                                 struct err *err);
/* NULL is fine. */
void mlflow_source_close(struct mlflow_source *source);

#endif
