/* SPDX-License-Identifier: Apache-2.0 */
/* try_scaled.h – tells a number that the program scales from one that it ignores.
 *
 * Both look the same in one trial: the program reports another value. If that value
 * changes in a second trial, which differs only in this parameter, the parameter
 * arrives. A `row` is an element of the report's `delivery`. */
#ifndef CLIENT_PLAN_TRY_SCALED_H
#define CLIENT_PLAN_TRY_SCALED_H

#include <stdbool.h>

#include "base/json.h"

/* The parameter is a number, and is contradicted by another number. */
bool try_may_be_scaled(const json_t *row);

/* In the second trial's `delivery`, the parameter and its evidence both differ. */
bool try_evidence_changed(const json_t *row, const json_t *delivery);

/* For a parameter that has no second value: the evidence is the given value times or
 * divided by an integer, such as the number of GPUs, and is not the default. */
bool try_evidence_is_multiple(const json_t *row);

#endif
