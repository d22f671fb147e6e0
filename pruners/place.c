/* SPDX-License-Identifier: Apache-2.0 */
/* place.c – normalizes parameter values. */
#include "pruners/internal.h"

#include <math.h>

#include "core/spec/logscale.h"

double param_place(const struct param *param, double v)
{
    if (isnan(v) || (param->kind == PARAM_CHOICE && !param->ordered)) {
        return v;
    }
    if (param->low >= param->high) {
        return 0;
    }
    /* Halved, because the difference of two doubles may overflow. */
    double low = param->log ? logscale_log(param->low) : param->low / 2;
    double high = param->log ? logscale_log(param->high) : param->high / 2;
    double here = param->log ? logscale_log(fmax(v, param->low)) : v / 2;
    return (here - low) / (high - low);
}
