/* SPDX-License-Identifier: Apache-2.0 */
/* place.h – parameter values on a common scale, for distances between points. */
#ifndef PRUNERS_PLACE_H
#define PRUNERS_PLACE_H

#include "core/spec/space.h"

/* Numbers run from 0 to 1 on the parameter's scale. An unordered choice keeps its
 * index, so different ones are at least 1 apart. NaN (inactive) stays NaN. */
double param_place(const struct param *param, double v);

#endif
