/* SPDX-License-Identifier: Apache-2.0 */
/* import_study.h – maps the objectives, constraints and attributes of an Optuna study
 * to the results of a sweep. */
#ifndef CLIENT_POINTS_IMPORT_STUDY_H
#define CLIENT_POINTS_IMPORT_STUDY_H

#include "client/points/points_file.h"
#include "core/spec/results.h"

/* The objectives and constraints of a study, for a spec that borrows them. */
struct study_ranking {
    char *names[OBJECTIVES_MAX + CONSTRAINTS_MAX];
    size_t names_len;
    struct objective more[OBJECTIVES_MAX - 1];
    struct constraint constraints[CONSTRAINTS_MAX];
};
void study_ranking_fini(struct study_ranking *ranking);

/* Makes `view` rank results as the study of a related task does. With a goal in
 * `source`, it has only the source's metric, or else the study's first objective. */
MUST_USE
enum err_code import_study_ranking(const json_t *study,
                                   const struct import_source *source,
                                   struct study_ranking *ranking,
                                   struct sweep_spec *view,
                                   struct err *err);

/* Adds the results that `spec` needs to the rows of file->study, and notes on the
 * mapping to `report`. ERR_INVALID: the objectives or their directions differ. */
MUST_USE
enum err_code import_study_results(const struct sweep_spec *spec,
                                   const struct import_source *source,
                                   struct points_file *file,
                                   json_t *report,
                                   struct err *err);

#endif
