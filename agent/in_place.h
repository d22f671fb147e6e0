/* SPDX-License-Identifier: Apache-2.0 */
/* in_place.h – finds evidence of harm to trials that run in the user's directory. The
 * coordinator decides what follows (coordinator/engine/trials/in_place.c). */
#ifndef AGENT_IN_PLACE_H
#define AGENT_IN_PLACE_H

#include "base/base.h"
#include "base/json.h"

struct agent_ev_points;
struct capture;
struct kept_files;
struct trial;

/* What an agent remembers. Starts zeroed. */
struct in_place {
    struct map_u64 sweeps;    /* struct in_place_sweep */
    struct map_str contested; /* real paths of the files that put a result in doubt */
    struct map_str generated; /* … and of the code that trials have written */
};

struct in_place_sweep {
    double best;           /* of the objective on this agent; NaN: none */
    double best_training;  /* the same among training values, which may be excluded */
    struct map_u64 doubts; /* by trial: the number of its discarded results */
    /* The code with which its trials began here: */
    json_t *code; /* as in struct trial_code; NULL: not known yet */
    char *root, *package;
    int64_t since_ms;
    uint64_t digest;        /* of the last version that agreed with it */
    struct map_u64 refused; /* trials, and whether they were in a copy */
};

struct in_place_sweep *in_place_sweep_of(const struct trial *trial);
void in_place_fini(struct in_place *state);

/* ---- in_place.c: the files that a trial writes. */

/* Returns the project's real path, or NULL if the trial needs no such care. */
const char *in_place_open(struct trial *trial);
/* `trial` may be NULL. */
void in_place_note_points(struct trial *trial, const struct agent_ev_points *points);
/* Whether a trial, running or not, has written this file of the project. */
bool in_place_is_generated(const struct trial *trial, const char *name);
/* After the exit: asks for another attempt if the result is in doubt. Returns whether
 * in_place_take has work. */
bool in_place_end(struct trial *trial);
/* Stores the files of the best trial so far. Blocking; any thread. */
void in_place_take(const struct trial *trial,
                   struct capture *capture,
                   struct kept_files *kept);
void in_place_close(struct trial *trial);

/* ---- code_edits.c */

/* Of code, and of the config files that programs seldom write. */
bool code_edit_counts(const char *name);
/* Whether this file of the project differs from that with which the attempt began. */
bool code_was_edited(const struct trial *trial, const char *name);
/* Fails with CAUSE_CODE_EDITED if the trial would run other code than the first did. */
enum err_code code_edits_check(const struct trial *trial, struct err *err);

#endif
