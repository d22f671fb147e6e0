/* SPDX-License-Identifier: Apache-2.0 */
/* population.h – `stop: {pruner: pbt}` of a sweep file: population-based training
 * (Jaderberg et al., arXiv:1711.09846). Pure. */
#ifndef CORE_SPEC_POPULATION_H
#define CORE_SPEC_POPULATION_H

#include "core/spec/spec_read.h"
#include "core/spec/sweep_spec.h"

/* A tag of a copy, beside TAG_SOURCE: the step at which its source was waiting. */
#define TAG_SOURCE_STEP "winnow.continues.step"
/* Warnings in tags of a sweep: `every` does not suit the program's saves, or speed. */
#define TAG_POPULATION_SAVES "winnow.population.saves"
#define TAG_POPULATION_PACE  "winnow.population.pace"

/* The options of the pruner, in the order of its table. */
enum population_option {
    POPULATION_SIZE,
    POPULATION_EVERY,
    POPULATION_MAX,
    POPULATION_PERTURB,
    POPULATION_RESAMPLE
};

struct schedule_entry {
    int64_t step;
    double *x; /* the parameters after that step */
};

struct population {
    uint32_t size;
    int64_t every, max;
    double perturb, resample;
    VEC(size_t) mutated;                 /* indexes of parameters */
    VEC(struct schedule_entry) schedule; /* replaces the mutations */
    bool ignores_budget;                 /* the file has a number of trials */
};

/* ---- population.c */

/* The step at which members next wait for each other; 0: they run to their end. */
int64_t population_next_rung(const struct population *population, int64_t after);
/* Members that a population of this size replaces at a rung. */
uint32_t population_quarter(uint32_t size);
/* Changes a source's point `x` into a copy's, with this stream of random numbers. */
void population_mutate(const struct sweep_spec *spec, uint64_t stream, double *x);

/* ---- spec_population.c */

/* Reads the keys of `stop` that are not in the pruner's table of options. */
void spec_read_population(struct spec_map *map,
                          const double *options,
                          struct sweep_spec *spec);
/* After all other keys of the file. */
void spec_check_population(struct spec_item root, struct sweep_spec *spec);
void spec_print_population(const struct sweep_spec *spec, struct strbuf *out);
/* Whether a stored file has one. */
bool spec_text_has_population(const char *text);
void population_destroy(struct population *population);

#endif
