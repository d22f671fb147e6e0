/* SPDX-License-Identifier: Apache-2.0 */
/* sort.c – sorting of numbers, and order statistics. */
#include "base/sort.h"

#include <stdlib.h>

#include "base/mem.h"

static int compare_doubles(const void *a, const void *b)
{
    const double *x = a;
    const double *y = b;
    return (*x > *y) - (*x < *y);
}

void sort_doubles(double *values, size_t len)
{
    if (len > 1) {
        qsort(values, len, sizeof *values, compare_doubles);
    }
}

int compare_u32(const void *a, const void *b)
{
    const uint32_t *x = a;
    const uint32_t *y = b;
    return (*x > *y) - (*x < *y);
}

void sort_u32(uint32_t *values, size_t len)
{
    if (len > 1) {
        qsort(values, len, sizeof *values, compare_u32);
    }
}

int compare_i64(const void *a, const void *b)
{
    const int64_t *x = a;
    const int64_t *y = b;
    return (*x > *y) - (*x < *y);
}

void sort_i64(int64_t *values, size_t len)
{
    if (len > 1) {
        qsort(values, len, sizeof *values, compare_i64);
    }
}

double median_of(const double *values, size_t len)
{
    AUTO_FREE double *sorted = mem_dup(values, len * sizeof *sorted);
    sort_doubles(sorted, len);
    /* Halved before they are added, since their sum may overflow. */
    return len % 2 == 1 ? sorted[len / 2]
                        : sorted[len / 2 - 1] / 2 + sorted[len / 2] / 2;
}

double percentile_of_sorted(const double *sorted, size_t len, double percentile)
{
    double position = (double)(len - 1) * percentile / 100.0;
    size_t low = (size_t)position;
    size_t high = low + 1 < len ? low + 1 : low;
    return sorted[low] + (sorted[high] - sorted[low]) * (position - (double)low);
}

size_t lower_bound_u32(const uint32_t *sorted, size_t len, uint32_t key)
{
    size_t low = 0;
    size_t high = len;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (sorted[middle] < key) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

size_t lower_bound_i64(const int64_t *sorted, size_t len, int64_t key)
{
    size_t low = 0;
    size_t high = len;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (sorted[middle] < key) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}
