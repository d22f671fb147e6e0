/* SPDX-License-Identifier: Apache-2.0 */
/* sort.h – sorting of numbers in ascending order, and order statistics.
 *
 * Doubles must not be NaN. An empty array may be NULL. */
#ifndef BASE_SORT_H
#define BASE_SORT_H

#include <stddef.h>
#include <stdint.h>

void sort_doubles(double *values, size_t len);
void sort_u32(uint32_t *values, size_t len);
void sort_i64(int64_t *values, size_t len);

/* The same orders, for bsearch. */
int compare_u32(const void *a, const void *b);
int compare_i64(const void *a, const void *b);

/* The index of the first of the sorted values that is not less than `key`, or len. */
size_t lower_bound_u32(const uint32_t *sorted, size_t len, uint32_t key);
size_t lower_bound_i64(const int64_t *sorted, size_t len, int64_t key);

/* The median of len > 0 values in any order; for an even len, the mean of the two
 * middle values. */
double median_of(const double *values, size_t len);

/* The percentile (0 to 100) of len > 0 sorted values, interpolated linearly. */
double percentile_of_sorted(const double *sorted, size_t len, double percentile);

#endif
