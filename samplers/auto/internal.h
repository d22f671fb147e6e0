/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of samplers/auto/ use. */
#ifndef SAMPLERS_AUTO_INTERNAL_H
#define SAMPLERS_AUTO_INTERNAL_H

#include "base/base.h"
#include "core/history.h"
#include "core/sampler.h"

/* ---- counts.c: counts the trials of a history by outcome. */

struct trial_counts {
    size_t ended;   /* succeeded or were pruned … */
    size_t stopped; /* … of which these were stopped early, … */
    size_t early;   /* … and these count as finished with a value of an early step, as
                       those do with `objective.read: best` */
    size_t failed;
};

/* Counts the first `rows` rows. Only rows added since the last call with this history
 * are scanned, so the history must be frozen. */
struct trial_counts trial_counts_of(const struct history *history, size_t rows);

/* ---- explore.c: exploration for `auto` when its models have nothing new to suggest.
 */

/* Whether some trial has had the point x, up to rounding. */
bool explore_is_repeat(const struct suggest_request *request, const double *x);

/* Whether several trials have practically the best result, compared with how much the
 * first ones differed. */
bool explore_has_converged(const struct suggest_request *request);

/* Draws random points and picks the one farthest from recent trials, outside the
 * regions where trials fail. Errors as fresh_point. */
enum err_code
explore_point(const struct suggest_request *request, double *x_out, struct err *err);

/* ---- families.c: searches the model families of an open space that do not lead. */

/* A point of the family with the fewest trials for its size, from a model of that
 * family alone; false if all have had their share. The request has inferred conditions,
 * a history and one objective. Parameters of other families are NaN. */
bool families_suggest(const struct suggest_request *request, double *x_out);

/* ---- near_guess.c: first trials around the values that the user expects to be good.
 */

/* Moves the parameters of the allowed point x that have a guess to random values near
 * it. False, with x unchanged: none has one, or no new allowed point was found. */
bool near_guess(const struct suggest_request *request, double *x);

/* ---- origin.c: which sampler made a point of `auto`, and why. It is stored in each
 * trial's cursor, for `explain`. */

enum auto_maker {
    AUTO_NOBODY = 0, /* no trial yet */
    AUTO_START = 1,  /* a quasi-random sequence */
    AUTO_TPE = 2,
    AUTO_GP = 3, /* a Gaussian process */
    AUTO_ENSEMBLE = 4,
    AUTO_EXPLORE = 5, /* far from other trials */
    AUTO_GUESS = 6,   /* AUTO_START, moved near the user's guesses */
    AUTO_FAMILY = 7,  /* a search within one model family of an open space */
    AUTO_MAKER_NR
};

struct auto_origin {
    uint32_t trial;
    enum auto_maker maker;
    uint32_t share; /* how many of eight trials TPE made then; 0: it had no rival */
    uint32_t known; /* trials that had ended well; AUTO_START: the next place in the
                       sequence. Both at most AUTO_KNOWN_MAX */
};

#define AUTO_KNOWN_MAX ((UINT32_C(1) << 23) - 1)

/* Grows with the trial's number. */
uint64_t auto_origin_pack(struct auto_origin origin);

/* AUTO_NOBODY for what pack never gave. */
struct auto_origin auto_origin_unpack(uint64_t cursor);

/* Appends "quasi-random: the first trials cover the space" or the like; nothing for
 * AUTO_NOBODY. params: of the space. */
void auto_origin_print(struct auto_origin origin, size_t params, struct strbuf *out);

#endif
