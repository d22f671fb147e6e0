/* SPDX-License-Identifier: Apache-2.0 */
/* rollback.h – compares the files that an attempt left with its last snapshot, the
 * base, and undoes a save that was cut. Logs always stay, and so does a file that the
 * base already has as open: it was not part of a save. Lists borrow their files. */
#ifndef AGENT_SAVES_ENGINE_ROLLBACK_H
#define AGENT_SAVES_ENGINE_ROLLBACK_H

#include "agent/saves/engine/classify.h"

struct listing {
    trial_files files;
    bool is_incomplete; /* so a file that it lacks may exist */
};

enum rollback_scope {
    ROLLBACK_NOTHING,
    /* A new file was open. Files that the program removed to make room for it return. A
     * new model goes, and so does a new directory that has an open file. */
    ROLLBACK_NEW_FILES,
    /* It was rewriting files. The others of that save must match them, so all state
     * returns to the base's version. */
    ROLLBACK_SAVE
};

struct cut {
    enum rollback_scope scope;
    bool has_new_model; /* a closed one that differs from the base */
    bool is_paused;     /* it was stopped between saves: only models count */
};

struct cut find_cut(trial_files base, trial_files live, bool is_paused);

struct rollback {
    trial_files removed;  /* live ones; directories only go if they are empty then */
    trial_files restored; /* of the base */
    trial_files result;   /* the trial's files afterwards */
};

/* Appends to `out`. */
void rollback_plan(trial_files base,
                   struct listing live,
                   struct cut cut,
                   struct rollback *out);
void rollback_fini(struct rollback *rollback);

/* For a program that could not start: leaves out the open files. A directory goes with
 * its open file if another directory has a closed file of that name. */
trial_files files_without_cut(trial_files files) MUST_USE;

#endif
