/* SPDX-License-Identifier: Apache-2.0 */
/* optuna_study.h – recognises Optuna's storages, and reads a study through Optuna.
 *
 * python/winnow/_optuna_import.py converts a study to this JSON, which may also be in
 * a file:
 *
 *     {"optuna_study": NAME, "id": RUN_ID, "attributes": {…}, "notes": [STRING, …],
 *      "objectives": [{"metric": NAME, "goal": "min" or "max"}, …],
 *      "constraints": [NAME, …], "space": {NAME: as in a sweep file, …},
 *      "trials": [{"id": RUN_ID, "number": 0, "state": STATE, "params": {…},
 *                  "values": […], "constraints": […], "curve": [[STEP, VALUE], …],
 *                  "attributes": {…}, "start_time": MS, "end_time": MS,
 *                  "error": STRING, "digest": STRING}, …]}
 *
 * STATE is finished, pruned, failed, running or waiting. A constraint holds if its
 * value is at most 0. Attributes are numbers or strings. Curves are sorted by step.
 * The digest changes with the trial's point or results, or the study's objectives. */
#ifndef CLIENT_POINTS_OPTUNA_STUDY_H
#define CLIENT_POINTS_OPTUNA_STUDY_H

#include "base/err.h"
#include "base/json.h"
#include "base/str.h"
#include "base/warn.h"

struct study_choice {
    const char *name; /* NULL: the only study of the storage */
    warn_fn *warn;    /* lists the studies if an error is too short for that; or NULL */
    /* Of a large database, read only a random sample; the study then has
     * "sample_share". */
    bool may_sample;
};

/* A path may be the URL of a database, such as sqlite:///optuna.db. */

/* The path for messages: a URL without its password and query. Owned. */
char *optuna_display_path(const char *path) MUST_USE;
bool optuna_path_has_password(const char *path);
/* Joins `directory`, which may be NULL, and the file that the path names. The URL of a
 * server is unchanged. Owned. */
char *optuna_resolve_path(const char *directory, const char *path) MUST_USE;

/* Both leave *out unchanged if the source is of another kind. The first recognises URLs
 * and SQLite files, the second journals and the JSON above. */
MUST_USE
enum err_code optuna_read_database(const char *path,
                                   struct study_choice choice,
                                   json_t **out,
                                   struct err *err);
MUST_USE
enum err_code optuna_read_text(struct str text,
                               struct study_choice choice,
                               json_t **out,
                               struct err *err);

/* The trial's result for an objective; NaN: it has none. A pruned trial's result is its
 * last intermediate value. */
double optuna_trial_value(const json_t *study, const json_t *trial, size_t objective);
/* False: the trial has no intermediate values. */
bool optuna_trial_last_step(const json_t *trial, int64_t *step_out);
/* Whether one of the trial's constraints is above 0 or NaN. */
bool optuna_trial_is_infeasible(const json_t *trial);

#endif
