/* SPDX-License-Identifier: Apache-2.0 */
/* import_mlflow.h – `winnow import --mlflow PLACE`. */
#ifndef MLFLOW_IMPORT_IMPORT_MLFLOW_H
#define MLFLOW_IMPORT_IMPORT_MLFLOW_H

#include "cli/io/opt.h"

/* Carries it out; gives the exit status: 1 when something was left out. */
int import_mlflow(const struct opts *opts);

#endif
