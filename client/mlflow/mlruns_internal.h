/* SPDX-License-Identifier: Apache-2.0 */
/* mlruns_internal.h – what the files that write an mlruns folder share. Not for others.
 */
#ifndef CLIENT_MLFLOW_MLRUNS_INTERNAL_H
#define CLIENT_MLFLOW_MLRUNS_INTERNAL_H

#include "base/json_reader.h"
#include "base/map.h"
#include "base/strbuf.h"
#include "base/vec.h"
#include "client/mlflow/mlruns.h"

struct mlruns_experiment {
    json_t *json;
    const char *id; /* borrowed from it */
    bool wanted;
    char *folder; /* "7", or ".trash/7" */
};

struct mlruns {
    struct mlruns_config config;
    struct target *target;
    char *uri;   /* of the folder */
    char *whose; /* the open item, for reports */
    VEC(struct mlruns_experiment *) experiments;
    struct map_str by_id;
};

/* Where MLflow finds what is at the address: the server's own files are in the folder.
 * Owned. */
char *mlruns_uri(const struct mlruns *mlruns, const char *uri);
/* The run's or model's experiment, now wanted; NULL: unknown. */
struct mlruns_experiment *mlruns_experiment_of(struct mlruns *mlruns,
                                               const json_t *info);

/* Reports what the open item cannot hold, and forgets the error; other errors stay. */
enum err_code mlruns_forgive(struct mlruns *mlruns,
                             const char *what,
                             enum err_code code,
                             struct err *err);
/* Starts the item; `whose` names it in reports. */
enum err_code mlruns_begin(struct mlruns *mlruns,
                           const char *path,
                           const char *whose,
                           const char *stamp,
                           enum target_found *found_out,
                           struct err *err);
/* One file for each of [{key, value}, …] in the folder of the open item. */
enum err_code mlruns_put_pairs(struct mlruns *mlruns,
                               const char *folder,
                               const json_t *pairs,
                               struct err *err);

#endif
