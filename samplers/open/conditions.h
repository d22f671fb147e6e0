/* SPDX-License-Identifier: Apache-2.0 */
/* conditions.h – infers when a program asks for a parameter of an open space. */
#ifndef SAMPLERS_OPEN_CONDITIONS_H
#define SAMPLERS_OPEN_CONDITIONS_H

#include <stddef.h>
#include <stdint.h>

#include "core/history.h"
#include "core/spec/expr.h"
#include "core/spec/space.h"

/* The trials that show which parameters go together. */
struct evidence {
    const struct space *space;
    const struct history *history;
    uint32_t *rows; /* of trials that finished or were pruned; owned */
    size_t len;
    size_t *asked; /* by parameter: how many of them have a value; owned */
};

/* From the first `rows` rows of the history. */
void evidence_init(struct evidence *evidence,
                   const struct space *space,
                   const struct history *history,
                   size_t rows);
void evidence_fini(struct evidence *evidence);

/* A condition that is true for every trial that asked for parameter i, and false for as
 * many others as possible; NULL: none was found. It names only parameters that were
 * asked for more often, so conditions form no cycle. The caller owns it. */
struct expr *condition_infer(const struct evidence *evidence, size_t i);

#endif
