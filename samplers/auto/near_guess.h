/* SPDX-License-Identifier: Apache-2.0 */
/* near_guess.h – first trials around the values that the user expects to be good. */
#ifndef SAMPLERS_AUTO_NEAR_GUESS_H
#define SAMPLERS_AUTO_NEAR_GUESS_H

#include <stdbool.h>

#include "core/sampler.h"

/* Moves the parameters of the allowed point x that have a guess to random values near
 * it. False, with x unchanged: none has one, or no new allowed point was found. */
bool near_guess(const struct suggest_request *request, double *x);

#endif
