/* SPDX-License-Identifier: Apache-2.0 */
/* importance.c – measures the CPU time of `winnow importance` for sweeps of several
 * sizes, excluding reading the store. Ten parameters affect the objective, and a tenth
 * of the parameters are categorical.
 *
 * usage: bench_importance [ROUNDS] */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "analysis/analysis.h"
#include "analysis/importance.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "core/states.h"

struct made {
    struct space space;
    struct trials trials;
    double *x, *values;
    uint8_t *states;
};

static struct made make(size_t len, size_t params)
{
    static struct value items[4];
    struct made made = { .space = { .len = params } };
    struct rng rng = rng_stream(1, len, str_from("bench"), RNG_TEST);
    made.space.params = mem_alloc_array(params, sizeof *made.space.params);
    made.x = mem_alloc_array(len * params, sizeof *made.x);
    made.values = mem_alloc_array(len, sizeof *made.values);
    made.states = mem_alloc_array(len, sizeof *made.states);
    for (size_t p = 0; p < params; p++) {
        bool choice = p % 10 == 9;
        made.space.params[p] =
            (struct param){ .name = mem_printf("p%zu", p),
                            .kind = choice ? PARAM_CHOICE : PARAM_FLOAT,
                            .high = choice ? 3 : 1,
                            .items = choice ? items : NULL,
                            .items_len = choice ? 4 : 0 };
    }
    for (size_t i = 0; i < len; i++) {
        made.states[i] = TRIAL_FINISHED;
        made.values[i] = 0.1 * rng_normal(&rng);
        for (size_t p = 0; p < params; p++) {
            double x = p % 10 == 9 ? (double)rng_below(&rng, 4) : rng_uniform(&rng);
            made.x[i * params + p] = x;
            made.values[i] += p < 10 ? x / (double)(p + 1) : 0;
        }
    }
    made.trials = (struct trials){ .space = &made.space,
                                   .len = len,
                                   .states = made.states,
                                   .values = made.values,
                                   .x = made.x };
    return made;
}

static void made_fini(struct made *made)
{
    for (size_t p = 0; p < made->space.len; p++) {
        mem_free(made->space.params[p].name);
    }
    mem_free(made->space.params);
    mem_free(made->x);
    mem_free(made->values);
    mem_free(made->states);
}

/* CPU time: what else runs on the machine does not matter. */
static double now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
    return (double)now.tv_sec * 1e3 + (double)now.tv_nsec / 1e6;
}

/* Milliseconds of the quickest round. */
static double measure(const struct made *made, int what, int rounds)
{
    double best = 1e300;
    for (int i = 0; i < rounds; i++) {
        double from = now_ms();
        if (what < 2) {
            struct importance importance;
            importance_find(&importance, &made->trials, what == 1);
            importance_fini(&importance);
        } else {
            const size_t params[] = { 0, 1 };
            struct influence effect;
            influence_find(&effect, &made->trials, params, 2, NULL);
            influence_fini(&effect);
        }
        double took = now_ms() - from;
        best = MIN_OF(took, best);
    }
    return best;
}

int main(int argc, char **argv)
{
    static const size_t sizes[][2] = { { 100, 5 },    { 1000, 30 },   { 10000, 30 },
                                       { 100000, 5 }, { 100000, 30 }, { 10000, 300 } };
    int rounds = argc > 1 ? (int)strtol(argv[1], NULL, 10) : 3;
    printf("%8s %10s %12s %8s %12s  (ms)\n", "trials", "parameters", "importance",
           "--fast", "heat map");
    for (size_t i = 0; i < ARRAY_LEN(sizes); i++) {
        struct made made = make(sizes[i][0], sizes[i][1]);
        printf("%8zu %10zu", sizes[i][0], sizes[i][1]);
        printf(" %12.0f", measure(&made, 0, rounds));
        printf(" %8.0f", measure(&made, 1, rounds));
        printf(" %12.0f\n", measure(&made, 2, rounds));
        made_fini(&made);
    }
    return 0;
}
