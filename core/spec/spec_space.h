/* SPDX-License-Identifier: Apache-2.0 */
/* spec_space.h – reads the search space of a sweep file. Pure. */
#ifndef CORE_SPEC_SPEC_SPACE_H
#define CORE_SPEC_SPEC_SPACE_H

#include "base/base.h"
#include "core/spec/space.h"
#include "core/spec/spec_read.h"

/* ---- spec_param.c: reading one parameter of a sweep file. */

/* Reads all but the name and `when`, which are already set, into *param, a parameter of
 * the space. Data read before an error stays in *param and is freed with the space. The
 * item is named after the parameter. */
void spec_read_param(struct spec_item item,
                     const struct space *space,
                     struct param *param);

/* Gives the values of parameter i, which was read from `item` without errors, the
 * spelling of the file. */
void spec_read_spelling(struct spec_item item, struct space *space, size_t i);

/* 12345e6 is probably a commit, and 100e6 a number. */
#define HASH_CHARS_MIN 6u

/* True for a list of choices like [5000, 1e4, 2.5e5]: integers, some with an exponent.
 * They are passed as digits, because options such as --steps accept nothing else. */
bool spec_lists_counts(const struct yaml_node *list);

/* ---- spec_space.c: reading `space` of a sweep file and what excludes points of it. */

/* Reads the `space` map and, from the file it is in, `forbid`, `order` and `sum` into a
 * space, with names, bounds, conditions and their order checked. Freed with
 * space_destroy; NULL when something is wrong with it or it is not given. */
struct space *spec_read_space(struct spec_item item, struct spec_map *file);

#endif
