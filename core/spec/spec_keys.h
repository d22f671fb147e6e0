/* SPDX-License-Identifier: Apache-2.0 */
/* spec_keys.h – the properties of sweep-file keys. spec_keys.def has the table. */
#ifndef CORE_SPEC_SPEC_KEYS_H
#define CORE_SPEC_SPEC_KEYS_H

#include "base/base.h"

enum spec_key_flag {
    /* Edits of the key, and of the keys below it: */
    KEY_PROGRAM = 1u << 0,   /* may change what trials compute */
    KEY_LIMIT = 1u << 1,     /* are allowed in another user's sweep */
    KEY_RESUMES = 1u << 2,   /* may come with a larger budget for a finished sweep */
    KEY_SAME_STEP = 1u << 3, /* keep the sweep as the result of its workflow step */

    /* In a workflow, the key: */
    KEY_ONE_STEP = 1u << 4,    /* is allowed only inside a step */
    KEY_ALL_STEPS = 1u << 5,   /* may also be at the top, for all steps */
    KEY_PARAM_STEPS = 1u << 6, /* likewise, for steps with parameters */
    KEY_SWEEP_STEPS = 1u << 7, /* likewise, for sweeps */

    KEY_COMPLETED = 1u << 8,       /* shell completion offers it for `edit` */
    KEY_NOT_SENT = 1u << 9,        /* agents do not need it */
    KEY_NOT_REPRODUCED = 1u << 10, /* the reproduction of a trial drops it */
    KEY_RARE = 1u << 11,           /* errors list it after the other known keys */
    KEY_REPEATS = 1u << 12,        /* edits may give finished trials more runs */
    KEY_BUDGET = 1u << 13,         /* edits only move the end of the sweep */
};

#define SPEC_KEY_ROWS_MAX 96
struct spec_key_names {
    const char *ptr[SPEC_KEY_ROWS_MAX]; /* dotted, static */
    size_t len;
};

/* The keys that have any of the flags, in the order of the table. */
struct spec_key_names spec_keys_with(unsigned flags);

/* What a change of a key means for earlier results, mildest first. Up to CHANGE_SEARCH,
 * they stay comparable with new ones. */
enum key_change {
    CHANGE_NONE,
    CHANGE_BUDGET,
    CHANGE_OPERATION, /* KEY_RESUMES */
    CHANGE_REPEATS,
    CHANGE_SEARCH, /* keys of no other class */
    CHANGE_PROGRAM,
    CHANGE_FIXED,
};

#define NOT_COMPARABLE "earlier results would not be comparable with new ones"

struct spec_change {
    enum key_change kind;
    const char *key, *reason; /* of CHANGE_FIXED; static */
};

/* `name` is one key as sweep_spec_diff writes it. */
struct spec_change spec_key_change(struct str name);

struct sweep_spec;
/* That of the most severe difference. */
struct spec_change sweep_spec_change(const struct sweep_spec *a,
                                     const struct sweep_spec *b);

/* A bit for each enum key_change in a list as sweep_spec_diff writes it. */
unsigned spec_keys_changes(const char *keys);

#endif
