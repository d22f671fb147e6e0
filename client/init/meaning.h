/* SPDX-License-Identifier: Apache-2.0 */
/* meaning.h – what the name of a setting means: a known hyperparameter, or something
 * that must not be searched. */
#ifndef CLIENT_INIT_MEANING_H
#define CLIENT_INIT_MEANING_H

#include <stdbool.h>

#include "client/init/settings.h"

/* The kind of range that suits a hyperparameter. */
enum shape {
    SHAPE_RATE,    /* learning rate: log scale, rarely above 1 */
    SHAPE_DECAY,   /* weight decay: orders of magnitude, at most 1 */
    SHAPE_PENALTY, /* orders of magnitude */
    SHAPE_FACTOR,  /* from a third of the default to three times the default */
    SHAPE_DROP,    /* a fraction that is rarely above a half */
    SHAPE_SHARE,   /* from 0 to 1 */
    SHAPE_SAMPLE,  /* a fraction of rows or columns, where 1 is all */
    SHAPE_NEAR_1,  /* momentum, decay, discount */
    SHAPE_BATCH,   /* powers of two */
    SHAPE_WIDTH,   /* powers of two that divide among the attention heads */
    SHAPE_LAYERS,  /* a few layers */
    SHAPE_COUNT,   /* an integer from 1 */
    SHAPE_SPLIT,   /* an integer from 2 */
    SHAPE_CHOICE,  /* the choices that the program lists */
    SHAPE_SWITCH,  /* on and off */
    SHAPE_NR
};

/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): the columns of a table */
struct meaning {
    const char *names; /* patterns, separated by spaces */
    enum shape shape;
    double typical;      /* stands in for an unknown default; 0: none */
    double default_max;  /* a greater default contradicts the meaning; 0: no limit */
    const char *context; /* for an ambiguous name: see contains_any; NULL: not needed */
    const char *why;     /* why it is only offered; NULL: it is searched */
    int priority;        /* if there are too many, higher ones are searched */
};

/* The hyperparameter that the name, or a description of a few words, stands for. NULL
 * if there is none, or if the name also refers to evaluation or logging. */
const struct meaning *meaning_find(const struct setting *setting);
/* Why a setting of this name is not a hyperparameter; NULL if the name does not show.
 */
const char *meaning_excluded(const struct setting *setting);
/* Whether it controls the argument parser itself, as --help does. */
bool meaning_is_builtin(const struct setting *setting);
/* Whether the last part of its name, in snake case, matches one of the patterns. */
bool meaning_has_name(const struct setting *setting, const char *names);
/* Whether the last parts of both names are the same but for their spelling. */
bool meaning_is_same(const struct setting *a, const struct setting *b);

#endif
