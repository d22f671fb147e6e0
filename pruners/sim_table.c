/* SPDX-License-Identifier: Apache-2.0 */
/* sim_table.c – finds the recorded training that is nearest to a point. */
#include "pruners/internal.h"

#include <math.h>

#include "base/base.h"
#include "base/rng.h"
#include "pruners/simulate.h"

/* Choices without an order, and an active and an inactive value, are as far apart as
 * both ends of a range. */
static double distance(const struct space *space, const double *a, const double *b)
{
    double sum = 0;
    for (size_t i = 0; i < space->len; i++) {
        const struct param *param = &space->params[i];
        bool named = param->kind == PARAM_CHOICE && !param->ordered;
        double difference = a[i] - b[i];
        if (isnan(a[i]) || isnan(b[i]) || named) {
            bool same = isnan(a[i]) ? isnan(b[i]) : difference == 0;
            difference = same ? 0 : 1;
        }
        sum += difference * difference;
    }
    return sum;
}

static void places_of(const struct space *space, const double *x, double *places_out)
{
    for (size_t i = 0; i < space->len; i++) {
        places_out[i] = param_place(&space->params[i], x[i]);
    }
}

void sim_table_init(struct sim_table *table, const struct sim_request *request)
{
    uint32_t len = (uint32_t)request->curves_len;
    struct rng rng = rng_stream(request->seed, 0, STR_LIT(""), RNG_ORDER);
    *table = (struct sim_table){ .curves = request->curves,
                                 .order = mem_alloc_array(len, sizeof *table->order),
                                 .unused_len = len };
    table->unused = table->order;
    for (uint32_t i = 0; i < len; i++) {
        table->unused[i] = i;
    }
    rng_shuffle_u32(&rng, table->unused, len);
    if (request->sampler == NULL) {
        return;
    }
    table->space = request->sampler->space;
    size_t dims = table->space->len;
    table->places = mem_alloc_array(len * dims, sizeof *table->places);
    for (uint32_t i = 0; i < len; i++) {
        places_of(table->space, request->curves[i].x, table->places + i * dims);
    }
}

void sim_table_fini(struct sim_table *table)
{
    mem_free(table->places);
    mem_free(table->order);
}

/* An index of `unused`. */
static uint32_t nearest(const struct sim_table *table, const double *x)
{
    const struct space *space = table->space;
    AUTO_FREE double *wanted = mem_alloc_array(space->len, sizeof *wanted);
    uint32_t best = 0;
    double least = HUGE_VAL;
    places_of(space, x, wanted);
    for (uint32_t i = 0; i < table->unused_len; i++) {
        double far =
            distance(space, wanted, table->places + table->unused[i] * space->len);
        if (far < least) {
            least = far;
            best = i;
        }
    }
    return best;
}

const struct sim_curve *sim_table_take(struct sim_table *table, const double *x)
{
    ASSERT(table->unused_len > 0);
    uint32_t at = x != NULL ? nearest(table, x) : 0;
    uint32_t row = table->unused[at];
    memmove(table->unused + 1, table->unused, at * sizeof *table->unused);
    table->unused++;
    table->unused_len--;
    return &table->curves[row];
}
