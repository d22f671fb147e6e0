/* SPDX-License-Identifier: Apache-2.0 */
/* vocabulary.h – the words for data splits and steps in programs' output, metric
 * names and options. */
#ifndef CORE_VOCABULARY_H
#define CORE_VOCABULARY_H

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

/* The split that exactly this word names, in any case: not "valid_0" or "warmup". */
enum data_phase word_phase(struct str word);
/* The same for words that become part of the next name, as in "val loss: 0.3". */
enum data_phase name_prefix_phase(struct str word);

/* ---- steps ---- */

#define STEP_NAMES_LEN 5u
#define STEP_NONE      STEP_NAMES_LEN
#define STEP_EPOCH     1u

/* The rank of the name; the lowest on a line gives the step. STEP_NONE: it is not a
 * step name. */
size_t metric_step_rank(struct str name);
/* Also true for names such as global_step, which give the step if no other does. */
bool metric_is_step(struct str name);
/* Whether a number after the word shows progress, even if it does not give the step. */
bool word_is_counter(struct str word);
/* "epoch" for "epochs". Short words such as "eps" and "its" are not plurals. */
struct str word_singular(struct str word);

#endif
