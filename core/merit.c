/* SPDX-License-Identifier: Apache-2.0 */
/* merit.c – compares two results. */
#include "core/merit.h"

#include <math.h>

int loss_cmp(double a, double b)
{
    if (isnan(a) || isnan(b)) {
        return (isnan(a) != 0) - (isnan(b) != 0);
    }
    return (a > b) - (a < b);
}

int merit_cmp(const struct merit *a, const struct merit *b)
{
    if (a->replaced != b->replaced) {
        return a->replaced ? 1 : -1;
    }
    if (a->partial != b->partial) {
        return a->partial ? 1 : -1;
    }
    if (a->missed != b->missed) {
        return loss_cmp(a->missed, b->missed);
    }
    if (a->lost_runs != b->lost_runs) {
        return a->lost_runs < b->lost_runs ? -1 : 1;
    }
    if (a->incomplete != b->incomplete) {
        return a->incomplete ? 1 : -1;
    }
    return loss_cmp(a->loss, b->loss);
}
