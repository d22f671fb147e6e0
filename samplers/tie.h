/* SPDX-License-Identifier: Apache-2.0 */
/* tie.h – fixes a parameter in a shallow copy of a space. */
#ifndef SAMPLERS_TIE_H
#define SAMPLERS_TIE_H

#include "core/spec/space.h"

/* Leaves only the internal value v. A choice keeps only that item, at index 0. */
static inline void param_tie(struct param *param, double v)
{
    if (param->kind == PARAM_CHOICE) {
        param->items += (size_t)v;
        param->items_len = 1;
        param->low = 0;
        param->high = 0;
    } else {
        param->low = v;
        param->high = v;
    }
}

#endif
