/* SPDX-License-Identifier: Apache-2.0 */
/* vocabulary.h – words on a line that describe what a value was measured on. */
#ifndef METRICS_STATE_VOCABULARY_H
#define METRICS_STATE_VOCABULARY_H

#include "base/str.h"

/* The data split of a value, in order of preference for an objective. */
enum data_phase {
    DATA_PHASE_NONE,
    DATA_PHASE_TRAIN,
    DATA_PHASE_TEST,
    DATA_PHASE_VALIDATION,
    DATA_PHASE_NR
};

enum word_kind {
    WORD_OTHER,
    WORD_TRAIN,
    WORD_WARMUP, /* an early stage of training */
    WORD_TEST,
    WORD_VALIDATION,
    WORD_EPOCH,
    WORD_BATCH,     /* counts something finer than epochs */
    WORD_REFERENCE, /* the value is not the trained model's: "baseline" */
    WORD_PART,      /* "fold", "class" */
    WORD_BEST,
    WORD_OUTCOME, /* "improved", "worse" */
    WORD_FILLER,  /* does not change the meaning of a following name */
    WORD_NOISE,   /* may vary within a series: log levels, months, "nan" */
    WORD_NR
};

/* Ignores case, and a trailing index as in "valid_0". */
enum word_kind word_kind_of(struct str word);
enum data_phase word_kind_phase(enum word_kind kind);
/* The phase that is part of a name, as in "val_loss" or "Loss/train". */
enum data_phase name_phase(struct str name);

/* Finds the next word from *at on, skipping numbers and their units. False: none. */
bool next_word(struct str text, size_t *at, struct str *word_out);
/* The last word of the text, if only blanks follow it; else empty. */
struct str trailing_word(struct str text);
/* Whether one of its words is a phase, or counts epochs or batches. */
bool names_phase_or_step(struct str text);

#endif
