/* SPDX-License-Identifier: Apache-2.0 */
/* count.h – the size of a space with relations, without enumerating it. */
#ifndef SAMPLERS_COUNT_H
#define SAMPLERS_COUNT_H

#include <stdbool.h>
#include <stdint.h>

#include "core/spec/space.h"

/* The number of points of a space in which only relations forbid anything and every
 * parameter is always active; UINT64_MAX: more than that. False: it is another space,
 * or it takes more than about a second. */
bool count_related(const struct space *space, uint64_t *points_out);

#endif
