/* SPDX-License-Identifier: Apache-2.0 */
/* space.h – the search space: parameters, conditions, forbidden regions.
 *
 * A point of the space is an array of `space->len` doubles, one a parameter, in the
 * order of the file ("internal values"): a float or int parameter holds its value, a
 * choice the index of the chosen item, an inactive parameter NaN. Samplers, history,
 * store and wire all carry points in this form; struct value is for people and
 * programs. Computed parameters follow the others in `params`, but are not part of a
 * point: only code that passes or stores values sees them, through space_at.
 *
 * A space is immutable once built and may be shared between threads.
 */
#ifndef CORE_SPEC_SPACE_H
#define CORE_SPEC_SPACE_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/strbuf.h"
#include "core/value.h"

struct expr;
struct linear;

enum param_kind {
    PARAM_FLOAT,
    PARAM_INT,
    PARAM_CHOICE,
    PARAM_KIND_NR
};

/* One parameter. All pointers are owned by the space. */
struct param {
    char *name; /* as in the file, unique, at most NAME_BYTES_MAX */
    enum param_kind kind;
    double low, high;                 /* inclusive bounds; choice: 0 and len - 1 */
    const char *low_name, *high_name; /* of the parameter that is this bound, borrowed;
                                         then low or high is the farthest it can be.
                                         NULL: the number is it */
    double step;                      /* 0: continuous (float) or 1 (int) */
    int step_decimals; /* decimals that stepped values are rounded to, see space_snap */
    bool log;          /* searched on a logarithmic scale */
    bool is_fidelity;  /* see core/spec/fidelity.h */
    double warp;       /* only in a sampler's own copy: see logscale_warp; 0: none */
    bool ordered;      /* a choice whose items are numbers, searched by their order */
    uint32_t grid; /* grid: N points of a float for the grid sampler; 0: not given */
    bool decimal_point;  /* of a float's values, see struct value */
    struct value *items; /* choices, in the file's order */
    size_t items_len;
    double center, sigma; /* of a normal prior, see prior.h; sigma 0: none */
    double *weights;      /* of the choices; NULL: equal */
    bool has_guess;       /* the user expects good results near `guess` */
    double guess;         /* a legal internal value */
    struct expr *when;    /* active only when this is true; NULL: always */
    struct expr
        *computed;   /* its value, an int or float without bounds; NULL: searched */
    bool in_command; /* in an open space: the command passes it, so trials use it
                        without asking for it */
    uint32_t line;   /* of the file, for messages */
};

struct space {
    struct param *params; /* in the file's order */
    size_t len;
    size_t computed_len;   /* further `params` */
    uint32_t *topo;        /* parameter indexes, conditions before what they guard */
    struct expr **forbids; /* points where one of these is true are not tried */
    size_t forbids_len;
    size_t bounds_len;        /* the first of them are bounds that name a parameter */
    struct linear *relations; /* what they leave to sums of parameters */
    size_t relations_len;
    bool relations_steer; /* a condition depends on a parameter of these */
    bool keeps_spelling;  /* values are passed as typed, see struct value */
    bool python_spelling; /* programs get values as Python's str() prints them */
    bool open; /* trials ask for their parameters and may add new ones; len may be 0,
                  and a point may lack any parameter that is not in_command */
};

/* Releases what the space owns. NULL and half-built spaces are fine. */
void space_destroy(struct space *space);

/* Index of the parameter `name`, or -1. */
int32_t space_find(const struct space *space, const char *name);

/* The number of parameters, and space_find, with the computed ones. */
static inline size_t space_len_all(const struct space *space)
{
    return space->len + space->computed_len;
}
int32_t space_find_all(const struct space *space, const char *name);

/* The internal value of parameter i, which may be computed, at the point x. */
double space_at(const struct space *space, size_t i, const double *x);

/* A condition without which parameter i is inactive: its own, or that of a parameter
 * from which it is computed. NULL: it is always active. */
const struct expr *space_condition(const struct space *space, size_t i);

/* Whether a computed parameter depends on parameter i, which is not computed. */
bool space_is_operand(const struct space *space, size_t i);

/* True if a trial uses parameter i only after it has asked for it. */
static inline bool space_is_on_request(const struct space *space, size_t i)
{
    return space->open && !space->params[i].in_command;
}

/* Sets every inactive parameter of the point x (len doubles) to NaN, following
 * conditions in topological order. x must hold a legal internal value for each
 * parameter. */
void space_prune(const struct space *space, double *x);

/* True when a forbid expression is true at x (x already pruned). */
bool space_is_forbidden(const struct space *space, const double *x);

/* How far the pruned point x is from being allowed: 0 when it is, else the sum of
 * expr_excess over what forbids it. */
double space_excess(const struct space *space, const double *x);

/* The nearest legal value of parameter i to v: clamped, snapped to the step's grid as
 * "the double nearest to the decimal low + k*step", rounded for ints and choices. */
double space_snap(const struct space *space, size_t i, double v);

/* Number of distinct values of parameter i; 0 when it is continuous (uncountable). */
uint64_t space_cardinality(const struct space *space, size_t i);

/* Number of values of parameter i that a grid visits: its cardinality, or `grid: N`; 0
 * when it cannot be enumerated. */
uint64_t space_grid_len(const struct space *space, size_t i);

/* The k-th of them, k < space_grid_len: choices in file order, numbers ascending. The
 * points of `grid: N` are evenly spaced on the parameter's scale, both bounds included,
 * and rounded to 12 significant digits where that is much less than their distance. */
double space_grid_at(const struct space *space, size_t i, uint64_t k);

/* v at so many significant digits, if that moves it by less than `error`. */
double space_shorten(double v, int digits, double error);

/* Number of distinct points ignoring conditions and forbids, 0 when infinite,
 * UINT64_MAX when it does not fit. */
uint64_t space_size(const struct space *space);

/* True for a float parameter whose step or grid yields only integers, such as
 * {float: [16, 128], step: 16}. */
bool space_is_integral(const struct space *space, size_t i);

/* Appends a bound or the step of parameter i for a sweep file, so that the file gives
 * its values the same spelling. */
void space_print_bound(const struct space *space,
                       size_t i,
                       double v,
                       struct strbuf *out);

/* The typed value of parameter i at internal value v (NaN gives VALUE_NONE). */
struct value space_value(const struct space *space, size_t i, double v);

/* The internal value of typed value `value` for parameter i, checked against its bounds
 * and items. ERR_INVALID with a message that names parameter, value and what was
 * expected. */
enum err_code space_encode(const struct space *space,
                           size_t i,
                           struct value value,
                           double *v_out,
                           struct err *err);

/* Appends the point as a JSON object of the active parameters, declared types kept. */
void space_print_json(const struct space *space, const double *x, struct strbuf *out);

#endif
