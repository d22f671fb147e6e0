/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of samplers/ use. */
#ifndef SAMPLERS_INTERNAL_H
#define SAMPLERS_INTERNAL_H

#include <stddef.h>
#include <stdint.h>

#include "base/rng.h"
#include "core/spec/space.h"

struct linear;

/* ---- count.c: the size of a space with relations, without enumerating it. */

/* The number of points of a space in which only relations forbid anything and every
 * parameter is always active; UINT64_MAX: more than that. False: it is another space,
 * or it takes more than about a second. */
bool count_related(const struct space *space, uint64_t *points_out);

/* ---- joint.c: a joint is a group of parameters that are connected by linear
 * relations.
 *
 * A joint numbers its parameters from 0 to len - 1. A relation that names an inactive
 * parameter does not apply. */

/* One of the joint's parameters in one of its relations. */
struct joint_use {
    uint32_t relation;
    double by;
};

struct joint {
    const struct space *space;
    size_t len;
    uint32_t *params; /* which of the space's, ascending */
    uint32_t *at;     /* of each parameter of the space: its number here */
    const struct linear **relations;
    size_t relations_len;
    size_t equal_len;       /* number of equality relations, which come first */
    struct joint_use *uses; /* those of parameter i begin at uses_at[i] */
    size_t *uses_at;        /* len + 1 of them */
    double *value;          /* of each parameter */
    double *low, *high;     /* room for what is left of its range */
};

/* All joints at the pruned point x, NULL if there are none. */
struct joint *
joints_create(const struct space *space, const double *x, size_t *len_out);
void joints_destroy(struct joint *joints, size_t len);

/* Every relation holds, up to rounding. */
bool joint_holds(const struct joint *joint);

/* The range that the others' values leave to parameter i; from > to: nothing. */
void joint_range(const struct joint *joint, size_t i, double *from_out, double *to_out);

/* The value of parameter i at share u, in [0, 1), of what its distribution has from
 * `from` to `to`. NaN: nothing is there. */
double
joint_value(const struct joint *joint, size_t i, double from, double to, double u);

/* Gives each parameter a value so that all relations hold: as near to `wish` as the
 * ones before it leave it, or random when that is NULL. False when it ended in a dead
 * end; the values are undefined then. */
bool joint_assign(struct joint *joint, const double *wish, struct rng *rng);

/* Whether a numeric parameter takes only values on a grid. */
bool joint_has_steps(const struct param *param);

#endif
