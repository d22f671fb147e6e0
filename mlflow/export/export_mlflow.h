/* SPDX-License-Identifier: Apache-2.0 */
/* export_mlflow.h – `winnow export --mlflow DIR`. */
#ifndef MLFLOW_EXPORT_EXPORT_MLFLOW_H
#define MLFLOW_EXPORT_EXPORT_MLFLOW_H

#include "cli/io/opt.h"
#include "cli/io/where_options.h"

/* Writes what the options choose into the folder; everything without names and filter.
 * *complete_out: nothing had to be left out. */
enum err_code export_mlflow(struct look *look,
                            const struct opts *opts,
                            bool *complete_out,
                            struct err *err) MUST_USE;

#endif
