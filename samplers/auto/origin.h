/* SPDX-License-Identifier: Apache-2.0 */
/* origin.h – which sampler made a point of `auto`, and why. It is stored in each
 * trial's cursor, for `explain`. */
#ifndef SAMPLERS_AUTO_ORIGIN_H
#define SAMPLERS_AUTO_ORIGIN_H

#include <stddef.h>
#include <stdint.h>

#include "base/strbuf.h"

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
