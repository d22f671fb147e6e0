/* SPDX-License-Identifier: Apache-2.0 */
/* scale.c – converts between parameter values and the unit interval. */
#include "analysis/analysis.h"

#include <math.h>
#include <stdlib.h>

#include "base/minmax.h"
#include "core/spec/logscale.h"

struct item {
    double number;
    size_t index;
};

static int by_number(const void *a, const void *b)
{
    const struct item *p = a;
    const struct item *q = b;
    if (p->number != q->number) {
        return p->number < q->number ? -1 : 1;
    }
    return p->index < q->index ? -1 : p->index > q->index;
}

static void rank_items(struct param_scale *scale, const struct param *param)
{
    size_t len = param->items_len;
    AUTO_FREE struct item *items = mem_alloc_array(len, sizeof *items);
    for (size_t i = 0; i < len; i++) {
        items[i].index = i;
        items[i].number = 0;
        if (!value_number(param->items[i], &items[i].number)) {
            items[i].number = 0; /* ordered choices are numbers */
        }
    }
    qsort(items, len, sizeof *items, by_number);
    scale->rank_of = mem_alloc_array(len, sizeof *scale->rank_of);
    scale->by_rank = mem_alloc_array(len, sizeof *scale->by_rank);
    for (size_t rank = 0; rank < len; rank++) {
        scale->rank_of[items[rank].index] = (double)rank;
        scale->by_rank[rank] = (double)items[rank].index;
    }
}

void scale_init(struct param_scale *scale,
                const struct space *space,
                size_t param,
                const double seen[2])
{
    const struct param *p = &space->params[param];
    *scale = (struct param_scale){ .space = space,
                                   .param = param,
                                   .levels = space_cardinality(space, param),
                                   .log = p->log };
    if (p->kind == PARAM_CHOICE && !p->ordered) {
        scale->choices = (uint32_t)p->items_len;
        return;
    }
    double low = p->low;
    double high = p->high;
    if (p->kind == PARAM_CHOICE) {
        rank_items(scale, p);
    } else if (!p->log || seen[0] > 0) {
        low = MIN_OF(seen[0], low);
        high = MAX_OF(seen[1], high);
    }
    if (scale->levels != 0) {
        double step = p->kind == PARAM_CHOICE || p->step == 0 ? 1 : p->step;
        low -= step / 2;
        high += step / 2;
    }
    scale->from = 0.5 * (p->log ? logscale_log(low) : low);
    scale->half = 0.5 * (p->log ? logscale_log(high) : high) - scale->from;
}

void scale_fini(struct param_scale *scale)
{
    mem_free(scale->rank_of);
    mem_free(scale->by_rank);
    scale->rank_of = NULL;
    scale->by_rank = NULL;
}

double scale_place(const struct param_scale *scale, double value)
{
    if (isnan(value) || scale->choices > 0) {
        return value;
    }
    if (scale->log && value <= 0) {
        return (double)NAN;
    }
    double own = scale->rank_of != NULL ? scale->rank_of[(size_t)value]
                 : scale->log           ? logscale_log(value)
                                        : value;
    double place = scale->half > 0 ? (0.5 * own - scale->from) / scale->half : 0.5;
    return logscale_warp(scale->space->params[scale->param].warp,
                         clamp_f64(place, 0, 1));
}

double scale_value(const struct param_scale *scale, double place)
{
    const struct param *param = &scale->space->params[scale->param];
    if (scale->choices > 0) {
        return place;
    }
    double own = 2 * (scale->from + logscale_unwarp(param->warp, place) * scale->half);
    if (scale->rank_of != NULL) {
        double rank = floor(own + 0.5);
        rank = MAX_OF(0, rank);
        return scale->by_rank[(size_t)MIN_OF((double)param->items_len - 1, rank)];
    }
    double value = scale->log ? logscale_exp(own) : own;
    bool inside = value >= param->low && value <= param->high;
    return inside                     ? space_snap(scale->space, scale->param, value)
           : param->kind == PARAM_INT ? floor(value + 0.5)
                                      : value;
}
