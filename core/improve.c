/* SPDX-License-Identifier: Apache-2.0 */
/* improve.c – records each new best result, and applies `budget.patience` and
 * `budget.gain`. */
#include "core/improve.h"

#include <math.h>

/* A sweep's first trials are mostly random: the best of them is where it began. */
#define FIRST_TRIALS 10u

/* Volumes are measured of fronts up to that, with more than three objectives less. */
#define FRONT_MAX      1000u
#define FRONT_MANY_MAX 50u

void improve_fini(struct improvements *self)
{
    vec_fini(&self->list);
    vec_fini(&self->front);
}

void improve_add(struct improvements *self, struct improvement result)
{
    size_t len = self->list.len;
    if (!isnan(result.loss)
        && (len == 0 || result.loss < self->list.ptr[len - 1].loss)) {
        vec_push(&self->list, result);
    }
}

/* The relative growth of the hypervolume. If that is undefined or too expensive, it
 * counts as doubled. */
static double growth(const struct improvements *self, struct results front)
{
    size_t before = self->front.len / front.dims;
    size_t most = front.dims <= 3 ? FRONT_MAX : FRONT_MANY_MAX;
    if (before == 0 || front.len > most || before > most) {
        return 1.0;
    }
    double *AUTO_FREE both =
        mem_alloc_array((before + front.len) * front.dims, sizeof *both);
    double *AUTO_FREE reference = mem_alloc_array(front.dims, sizeof *reference);
    memcpy(both, self->front.ptr, self->front.len * sizeof *both);
    memcpy(both + self->front.len, front.rows, front.len * front.dims * sizeof *both);
    pareto_reference((struct results){ both, before + front.len, front.dims },
                     reference);
    double was = pareto_volume((struct results){ both, before, front.dims }, reference);
    double grown = pareto_volume(front, reference) / was - 1.0;
    return isfinite(grown) ? fmax(grown, 0.0) : 1.0;
}

void improve_add_front(struct improvements *self,
                       struct improvement result,
                       struct results front)
{
    size_t len = self->list.len;
    result.loss = len > 0 ? self->list.ptr[len - 1].loss - growth(self, front) : 0.0;
    vec_push(&self->list, result);
    vec_reset(&self->front);
    for (size_t i = 0; i < front.len * front.dims; i++) {
        vec_push(&self->front, front.rows[i]);
    }
}

void improve_forget(struct improvements *self, uint32_t trial)
{
    size_t kept = 0;
    for (size_t i = 0; i < self->list.len; i++) {
        if (self->list.ptr[i].trial != trial) {
            self->list.ptr[kept++] = self->list.ptr[i];
        }
    }
    self->list.len = kept;
}

void improve_forget_overtaken(struct improvements *self, struct improvement best)
{
    for (; self->list.len > 0; self->list.len--) {
        const struct improvement *last = &self->list.ptr[self->list.len - 1];
        if (last->trial == best.trial || last->loss > best.loss) {
            return;
        }
    }
}

/* The best one when so many trials were done; NULL: none yet. */
static const struct improvement *best_at(const struct improvements *self, uint32_t done)
{
    const struct improvement *best = NULL;
    for (size_t i = self->list.len; i > 0 && best == NULL; i--) {
        const struct improvement *at = &self->list.ptr[i - 1];
        best = at->done <= done ? at : NULL;
    }
    return best;
}

double improve_scale(const struct improvements *self)
{
    if (self->list.len == 0 || self->front.len > 0) {
        return self->front.len > 0 ? 1.0 : 0.0;
    }
    const struct improvement *first = best_at(self, FIRST_TRIALS);
    first = first != NULL ? first : &self->list.ptr[0];
    double now = self->list.ptr[self->list.len - 1].loss;
    double since = first->loss - now;
    return since > fabs(now) && isfinite(since) ? since : fabs(now);
}

bool improve_has_ended(const struct improvements *self,
                       uint32_t done,
                       const struct patience *patience)
{
    if (patience->trials == 0 || self->list.len == 0 || done <= patience->trials) {
        return false;
    }
    const struct improvement *now = &self->list.ptr[self->list.len - 1];
    const struct improvement *then = best_at(self, done - patience->trials);
    if (then == NULL || then == now || patience->gain <= 0.0) {
        return then == now;
    }
    double scale = patience->relative ? improve_scale(self) / 100.0 : 1.0;
    double better = then->loss - now->loss;
    return isfinite(better) && better < patience->gain * scale;
}
