/* SPDX-License-Identifier: Apache-2.0 */
/* study_note.h – compares a sweep of `winnow optuna` with the earlier trials of its
 * study (core/optuna_tags.h). */
#ifndef STORE_QUERY_STUDY_NOTE_H
#define STORE_QUERY_STUDY_NOTE_H

#include "store/query/internal.h"

/* Adds the sentence `study_note` if the best of the sweep may not be the study's. */
void subject_put_study_note(const struct subject *subject, json_t *object);

#endif
