/* SPDX-License-Identifier: Apache-2.0 */
/* bench.h – what the command line asked for, and what can be done with it. */
#ifndef BENCH_SAMPLERS_BENCH_H
#define BENCH_SAMPLERS_BENCH_H

#include <stddef.h>
#include <stdint.h>

#include "base/strbuf.h"
#include "bench/samplers/problem.h"
#include "samplers/sampler.h"

enum {
    BENCH_STEPS = 81,    /* of a whole training */
    BENCH_IRRELEVANT = 7 /* parameters that --irrelevant adds at the end */
};

enum bench_guess {
    GUESS_NONE,
    GUESS_USUAL, /* the problem's */
    GUESS_BAD    /* a random point of the worse half */
};

/* What `import --related` is given before a sweep. */
enum bench_earlier {
    EARLIER_NONE,
    EARLIER_RELATED,  /* a sweep of the same program on other data */
    EARLIER_UNRELATED /* the same, with its parameters shifted at random */
};

/* What a trial reports beyond a limit of the first parameter. */
enum bench_cliff {
    CLIFF_NONE,
    CLIFF_HUGE,
    CLIFF_CHANCE /* the worst value of random points */
};

struct bench {
    const char *sampler;
    const char *options; /* more keys of `search`, as in a sweep file; "" for none */
    const char *more;    /* another key of the sweep file; "" for none */
    const char *label;   /* of the results */
    const char *stop;    /* keys of `stop`: trials are trainings; NULL: they are not */
    const char *only;    /* names of problems, by commas; NULL: all */
    uint64_t seed_first, seed_last;
    uint64_t trials;
    uint64_t outstanding;   /* trials open at once */
    bool random_order;      /* trials take a random time; else they end as they began */
    bool noise;             /* tables answer with the value of one seed */
    uint64_t dims;          /* speed: floats of the space */
    uint64_t history;       /* speed: trials before the first suggestion */
    uint64_t repeat;        /* speed: suggestions to take the median of */
    const char *recordings; /* their directory; NULL: none */
    bool irrelevant;        /* spaces get parameters without any effect */
    uint64_t diverge;       /* sweeps: percent of the trials */
    bool linear;            /* sweeps: ranges lose their log scales */
    uint64_t plain;         /* sweeps: `auto` learns neither scales nor divergence */
    enum bench_cliff cliff;
    enum bench_guess guess;
    enum bench_earlier earlier;
    struct problems problems;
};

/* Runs the sampler on every problem with every seed; prints one JSON object. */
void bench_quality(const struct bench *bench);

/* The same for sweeps as users run them, see sweeps.c. */
void bench_sweeps(const struct bench *bench);

/* Prints the mean regret and cost of sweeps whose curves have spikes. */
void bench_spikes(const struct bench *bench);

/* The sweep file for a problem; the caller destroys it. */
struct sweep_spec *bench_spec(const struct bench *bench, const struct problem *problem);

/* True when `only` names that problem, or nothing. */
bool bench_wants(const struct bench *bench, const char *name);

/* Says how often forecasts (analysis/forecast.c) came true. */
void bench_forecast(const struct bench *bench);

/* The same of one problem and seed, when trials are trainings and `marks` (ascending,
 * the last above bench->trials) count how many whole ones the steps spent would make.
 */
void bench_train(const struct bench *bench,
                 const struct problem *problem,
                 uint64_t seed,
                 const uint64_t *marks,
                 double *best_out);

/* Writes the BENCH_STEPS values that a training at x reports; `draw` picks what chance
 * adds. */
void bench_curve(const struct problem *problem,
                 const struct space *space,
                 const double *x,
                 uint64_t draw,
                 double *values_out);

/* Measures single suggestions; prints one JSON object. */
void bench_speed(const struct bench *bench);

/* Prints the space of the problem `only`, then answers each point, a JSON object on a
 * line of stdin, with its value: for samplers of other programs. */
void bench_serve(const struct bench *bench);

/* A study over that space text; ends the program with a message on an error. */
struct study *bench_study(const struct bench *bench, const char *space, uint64_t seed);

/* Ends the program with what *err says when code is not ERR_OK. */
void bench_must(enum err_code code, const struct err *err);

#endif
