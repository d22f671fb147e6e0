/* SPDX-License-Identifier: Apache-2.0 */
/* import_mlflow.h – imports an MLflow directory, database or server into a home. */
#ifndef CLIENT_MLFLOW_IMPORT_IMPORT_MLFLOW_H
#define CLIENT_MLFLOW_IMPORT_IMPORT_MLFLOW_H

#include "base/base.h"
#include "base/json.h"
#include "base/warn.h"

struct mlflow_source;

struct mlflow_import_config {
    const char *home;
    const char *source,
        *artifacts;               /* `place` and `artifacts` of struct mlflow_config */
    struct mlflow_source *opened; /* instead of `source`; the import closes it */
    const char *const *experiments; /* names; none: all, and the registry too */
    size_t experiments_len;
    bool dry_run;
    bool no_artifacts;
    bool links_artifacts; /* instead of copying them; only for a source on this disk */
    bool quiet;           /* no progress lines */
    warn_fn *warn;        /* gets progress lines and skipped items */
};

/* *summary_out is a new object of counts; "left_out" counts the items that remain
 * only in the source. A repeated import adds only what is missing. `err` must not be
 * NULL. */
enum err_code mlflow_import(const struct mlflow_import_config *config,
                            json_t **summary_out,
                            struct err *err);

#endif
