/* SPDX-License-Identifier: Apache-2.0 */
/* mlruns.h – writes a folder `mlruns`, which MLflow opens without a server.
 *
 *     mlruns_open → mlruns_add_experiment … → mlruns_begin_run → mlruns_open_metric …,
 *         mlruns_open_artifact … → mlruns_end → … → mlruns_finish → mlruns_close
 *
 * Objects are JSON as MLflow's REST interface has them. Each run or model takes its
 * place when it is whole (client/mlflow/target.h); experiments, without which MLflow
 * shows no run, come last. What MLflow's files cannot hold is reported and left out.
 * Blocking; one thread. */
#ifndef CLIENT_MLFLOW_MLRUNS_H
#define CLIENT_MLFLOW_MLRUNS_H

#include "base/compiler.h"
#include "base/err.h"
#include "base/json.h"
#include "base/strbuf.h"
#include "client/mlflow/target.h"

struct mlruns_config {
    const char *dir;    /* see target_open */
    const char *origin; /* the same */
    /* Something was left out: "run 0a1b…", "metric 'a'", and why. */
    void (*report)(void *ctx, const char *whose, const char *what, const char *why);
    /* An experiment was not updated, because it was modified in the directory. */
    void (*modified)(void *ctx, const char *kind, const char *name);
    void *ctx;
};

struct mlruns;

/* Errors as target_open; ERR_INVALID: MLflow would not find runs there. */
enum err_code
mlruns_open(const struct mlruns_config *config, struct mlruns **out, struct err *err);
/* Writes the experiments; the folder is whole then, and on disk. */
enum err_code mlruns_finish(struct mlruns *mlruns, struct err *err);
/* NULL is fine. */
void mlruns_close(struct mlruns *mlruns);

/* Must come before its runs. wanted: is written also if none of its runs are. Keeps a
 * reference. */
enum err_code mlruns_add_experiment(struct mlruns *mlruns,
                                    json_t *experiment,
                                    bool wanted,
                                    struct err *err);

/* ---- runs, models, and their files; `stamp` as in target_begin ---- */

/* With parameters, tags, inputs and outputs; metrics and files are added by the caller
 * if *found_out is TARGET_OPEN, and mlruns_end follows. */
enum err_code mlruns_begin_run(struct mlruns *mlruns,
                               const json_t *run,
                               const char *stamp,
                               enum target_found *found_out,
                               struct err *err);
/* The same for a logged model, with its metrics; files may follow. */
enum err_code mlruns_begin_logged_model(struct mlruns *mlruns,
                                        const json_t *model,
                                        const char *stamp,
                                        enum target_found *found_out,
                                        struct err *err);
/* A registered model with its versions, an array, each with the `artifact_uri` of its
 * files; mlruns_end follows. ERR_UNSUPPORTED: MLflow's folders can have none of that
 * name. */
enum err_code mlruns_begin_model(struct mlruns *mlruns,
                                 const json_t *model,
                                 const json_t *versions,
                                 const char *stamp,
                                 enum target_found *found_out,
                                 struct err *err);
enum err_code mlruns_end(struct mlruns *mlruns, struct err *err);

/* For the points of a metric, or an artifact's bytes; the caller closes *fd_out. -1:
 * there can be none of that name, which was reported. */
enum err_code mlruns_open_metric(struct mlruns *mlruns,
                                 const char *key,
                                 int *fd_out,
                                 struct err *err);
enum err_code mlruns_open_artifact(struct mlruns *mlruns,
                                   const char *path,
                                   int *fd_out,
                                   struct err *err);
/* Its bytes could not be had. */
enum err_code
mlruns_drop_artifact(struct mlruns *mlruns, const char *path, struct err *err);
/* Appends a line for a metric's file; point: {timestamp, value, step}. */
void mlruns_add_point(const json_t *point, struct strbuf *out);

#endif
