/* SPDX-License-Identifier: Apache-2.0 */
/* export_mlflow.h – exports runs and models to an mlruns directory. */
#ifndef CLIENT_MLFLOW_EXPORT_EXPORT_MLFLOW_H
#define CLIENT_MLFLOW_EXPORT_EXPORT_MLFLOW_H

#include "client/connection/where.h"

/* Without names and filter everything is exported, also the registry. */
struct mlflow_export_config {
    const char *dir;
    const char *const *names; /* of sweeps and runs */
    size_t names_len;
    const char *filter; /* may be NULL */
    bool quiet;         /* no progress lines */
    warn_fn *warn;      /* gets progress lines, skipped items and the summary */
};

/* *complete_out: nothing was skipped. `err` must not be NULL. */
enum err_code mlflow_export(struct look *look,
                            const struct mlflow_export_config *config,
                            bool *complete_out,
                            struct err *err);

#endif
