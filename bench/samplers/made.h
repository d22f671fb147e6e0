/* SPDX-License-Identifier: Apache-2.0 */
/* made.h – test functions generated from a number: an unlimited supply of problems that
 * no sampler was tuned on. All are minimised, and their minimum is 0. */
#ifndef BENCH_SAMPLERS_MADE_H
#define BENCH_SAMPLERS_MADE_H

#include <stdint.h>

struct made;

/* The function of that number; free it with made_destroy. */
struct made *made_create(uint64_t number);
void made_destroy(struct made *made);

/* "valley6-17": shape, numbers that shape it, and its own number; "mixed-" or
 * "branched-" before it. Lives as long as the function. */
const char *made_name(const struct made *made);

/* Its parameters as a sweep file's `space`; the caller frees it. */
char *made_space(const struct made *made);

/* x: internal values of that space. */
double made_value(const struct made *made, const double *x);

#endif
