/* SPDX-License-Identifier: Apache-2.0 */
/* study_runs.h – an Optuna study as a source of logged runs: a parent run with a child
 * for each trial that has ended. */
#ifndef CLIENT_MLFLOW_OPTUNA_STUDY_RUNS_H
#define CLIENT_MLFLOW_OPTUNA_STUDY_RUNS_H

#include "client/mlflow/source.h"

/* In front of the objectives of trials that violate a constraint. Logged runs have no
 * constraints, and such a trial must not be ranked. */
#define STUDY_INFEASIBLE_PREFIX "infeasible."

/* Replaces the names that MLflow does not allow, with a note for each. */
void study_repair_names(json_t *study);

/* `study` is as in client/points/optuna_study.c, with repaired names. It must outlive
 * the source. */
struct mlflow_source *study_runs_open(const json_t *study) MUST_USE;

/* Whether the trial is neither running nor waiting. */
bool study_trial_has_ended(const json_t *trial);
/* The name of an objective's metric in the runs. */
const char *study_objective_key(const json_t *study, size_t objective);

#endif
