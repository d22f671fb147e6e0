/* SPDX-License-Identifier: Apache-2.0 */
/* test_cma.c – `cmaes` in small seeded studies: it finds minima with one and with many
 * open trials, leaves what fails, keeps to relations between parameters, begins again,
 * and is the same whether or not it may remember. */
#include "tests/lib/test.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "core/spec/sweep_spec.h"
#include "samplers/cma/internal.h"
#include "samplers/sampler.h"
#include "samplers/samplers.h"
#include "tests/unit/core/spec_rig.h"

#include <math.h>
#include <string.h>

typedef double (*value_fn)(const double *x);

struct search {
    const char *text; /* of the study */
    value_fn value;
    uint32_t trials;
    uint32_t outstanding;
    uint32_t failed; /* counted: trials whose value was NaN */
};

static double square(double v)
{
    return v * v;
}

static void must(enum err_code code, const struct err *err)
{
    assert_ok(code, err);
}

/* The least value found. */
static double run(struct search *search)
{
    struct study *study = NULL;
    struct err err = {};
    double best = HUGE_VAL;
    uint32_t asked = 0;
    must(study_create(search->text, STUDY_MINIMIZE, &study, &err), &err);
    for (uint32_t told = 0; told < search->trials; told++) {
        while (asked < search->trials && asked - told < search->outstanding) {
            must(study_ask(study, &asked, &err), &err);
            asked++;
        }
        double value = search->value(study_point(study, told));
        best = MIN_OF(value, best);
        search->failed += isnan(value) ? 1 : 0;
        must(study_tell(study, told, value, &err), &err);
    }
    study_destroy(study);
    return best;
}

/* ---- minima ---- */

#define FLOATS                                                                         \
    "space: {a: {float: [0, 1]}, b: {float: [0, 1]}, c: {float: [0, 1]}, "             \
    "d: {float: [1e-4, 1], scale: log}}\nsearch: {sampler: cmaes, seed: 3"

/* A long valley that no axis follows. */
static double valley(const double *x)
{
    double d = log10(x[3]) / 4 + 1;
    return square(x[0] - 0.3) + 100 * square(x[0] + x[1] - 1.1)
           + 10 * square(x[2] - d / 2 - 0.2) + square(d - 0.7);
}

static void follows_a_valley(void **)
{
    struct search one = { FLOATS "}", valley, 150, 1, 0 };
    struct search many = { FLOATS "}", valley, 300, 16, 0 };
    struct search careful = { FLOATS ", population: 20, sigma: 0.1}", valley, 200, 1,
                              0 };
    assert_true(run(&one) < 1e-6);
    assert_true(run(&many) < 1e-4);
    assert_true(run(&careful) < 1e-4);
}

static double mixed(const double *x)
{
    return square(x[0] - 37) / 100 + square(x[1] - 2) + (x[2] == 1 ? 0 : 1)
           + (isnan(x[3]) ? 1 : square(x[3] - 0.25));
}

/* Steps, choices of numbers, other choices, and a condition. */
static void mixes_with_tpe(void **)
{
    struct search search = {
        "space: {i: {int: [0, 100]}, o: [1, 2, 4, 8], k: [u, v, w], "
        "z: {float: [0, 1], when: k == v}}\nsearch: {sampler: cmaes, seed: 3}",
        mixed, 150, 1, 0
    };
    assert_true(run(&search) < 0.05);
}

/* ---- what cannot be tried ---- */

static double fails_above(const double *x)
{
    return x[0] > 0.4 ? (double)NAN : square(x[0] - 0.4) + square(x[1] - 0.2);
}

/* It begins in the part that fails. */
static void leaves_what_fails(void **)
{
    struct search search = { "space: {a: {float: [0, 1]}, b: {float: [0, 1]}}\n"
                             "search: {sampler: cmaes, seed: 3}",
                             fails_above, 100, 1, 0 };
    assert_true(run(&search) < 1e-3);
    assert_true(search.failed < 60);
}

static double shares(const double *x)
{
    assert_true(fabs(x[0] + x[1] + x[2] - 1) < 1e-9);
    assert_true(x[3] <= x[4]);
    return square(x[0] - 0.6) + square(x[1] - 0.3) + square(x[3] - 0.2)
           + square(x[4] - 0.3);
}

static void keeps_relations(void **)
{
    struct search search = {
        "space: {a: {float: [0, 1], step: 0.01}, b: {float: [0, 1], step: 0.01}, "
        "c: {float: [0, 1], step: 0.01}, p: {float: [0, 1]}, q: {float: [0, 1]}}\n"
        "order: [p, q]\nsum: {of: [a, b, c], is: 1}\n"
        "search: {sampler: cmaes, seed: 3}",
        shares, 150, 1, 0
    };
    assert_true(run(&search) < 0.02);
}

/* ---- runs ---- */

/* Many minima; the one at 0.8 is the least. */
static double waves(const double *x)
{
    double sum = 0;
    for (size_t i = 0; i < 2; i++) {
        sum += 10 * square(x[i] - 0.8) + 1 - cos(40 * (x[i] - 0.8));
    }
    return sum;
}

static double waves_with(const char *restarts)
{
    char *AUTO_FREE text =
        mem_printf("space: {a: {float: [0, 1]}, b: {float: [0, 1]}}\n"
                   "search: {sampler: cmaes, seed: 3, restarts: %s}",
                   restarts);
    struct search search = { text, waves, 1500, 1, 0 };
    return run(&search);
}

/* A single run stays in the minimum that it met first. */
static void begins_again(void **)
{
    assert_true(waves_with("none") > 0.2);
    assert_true(waves_with("ipop") < 0.1);
    assert_true(waves_with("bipop") < 0.1);
}

static void populations_grow(void **)
{
    struct rng rng = rng_stream(1, 0, STR_LIT(""), RNG_TEST);
    struct runs ipop = { .kind = RUNS_IPOP, .population = 8, .sigma = 0.2 };
    assert_int_equal(runs_next(&ipop, 100, &rng).population, 16);
    assert_int_equal(runs_next(&ipop, 100, &rng).population, 32);
    struct runs bipop = { .kind = RUNS_BIPOP, .population = 8, .sigma = 0.2 };
    assert_int_equal(runs_next(&bipop, 100, &rng).population, 16);
    for (size_t i = 0; i < 20; i++) { /* small ones until they had as many trials */
        struct run small = runs_next(&bipop, i == 0 ? 1000 : 50, &rng);
        assert_true(i >= 18 || (small.population <= 16 && small.sigma <= 0.2));
        assert_true(i != 18 || small.population == 32);
    }
}

/* ---- steps ---- */

enum {
    STEPPED = 4,
    LEVELS = 11,
    POPULATION = 8,
    ROUNDS = 15,
    SEEDS = 60
};

static double stepped(const double *at)
{
    static const double best[STEPPED] = { 0.23, 0.77, 0.41, 0.59 };
    double sum = 0;
    for (size_t k = 0; k < STEPPED; k++) {
        sum += square(floor(at[k] * LEVELS) - floor(best[k] * LEVELS));
    }
    return sum;
}

/* Puts a point into its place among those before it, the best first. */
static void
insert(double *points, double *values, size_t len, const double *at, double v)
{
    size_t place = len;
    for (; place > 0 && values[place - 1] > v; place--) {
        values[place] = values[place - 1];
        memcpy(points + place * STEPPED, points + (place - 1) * STEPPED,
               STEPPED * sizeof *at);
    }
    values[place] = v;
    memcpy(points + place * STEPPED, at, STEPPED * sizeof *at);
}

/* One generation; the least value in it. */
static double generation(const struct coords *coords,
                         struct evolution *e,
                         uint64_t seed,
                         uint64_t first,
                         bool only_cells)
{
    double points[POPULATION * STEPPED];
    double values[POPULATION];
    for (size_t i = 0; i < POPULATION; i++) {
        double at[STEPPED];
        double cell[STEPPED];
        struct rng rng = rng_stream(seed, first + i, STR_LIT("draw"), RNG_TEST);
        evolution_draw(e, &rng, at);
        memcpy(cell, at, sizeof cell);
        coords_snap(coords, e, cell);
        double value = stepped(cell);
        coords_spread(coords, e, seed, first + i, cell);
        insert(points, values, i, only_cells ? cell : at, value);
    }
    evolution_learn(e, points);
    return values[0];
}

/* How often the best level of all is found when the distribution is told where points
 * were drawn, or only their cells. */
static size_t found(const struct coords *coords, bool only_cells)
{
    size_t count = 0;
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        struct evolution e;
        double least = HUGE_VAL;
        evolution_init(&e, STEPPED, POPULATION, false);
        evolution_begin(&e, NULL, 0.2);
        for (uint64_t round = 0; round < ROUNDS; round++) {
            double value = generation(coords, &e, seed, round * POPULATION, only_cells);
            least = MIN_OF(value, least);
        }
        count += least == 0;
        evolution_fini(&e);
    }
    return count;
}

static void cells_tell_enough(void **)
{
    struct sweep_spec *spec =
        spec_rig_space("  a: {int: [0, 10]}\n  b: {int: [0, 10]}\n"
                       "  c: {int: [0, 10]}\n  d: {int: [0, 10]}\n",
                       "");
    struct coords coords;
    coords_init(&coords, spec->space);
    size_t raw = found(&coords, false);
    size_t cells = found(&coords, true);
    assert_true(cells + SEEDS / 10 >= raw);
    coords_fini(&coords);
    sweep_spec_destroy(spec);
}

/* ---- memory ---- */

static void suggest(const struct sweep_spec *spec,
                    const struct history *history,
                    uint32_t trial,
                    double *x_out)
{
    const struct suggest_request request = {
        .space = spec->space,
        .options = spec->sampler_options,
        .seed = spec->seed,
        .trial = trial,
        .history = history,
        .history_len = history->len,
    };
    struct err err = {};
    uint64_t cursor = 0;
    assert_ok(sampler_cma.suggest(&request, x_out, &cursor, &err), &err);
}

/* A history that no sampler has read. */
static void copy_history(const struct history *from, struct history *to)
{
    double x[8];
    history_init(to, from->dims);
    for (size_t i = 0; i < from->len; i++) {
        struct history_row row = history_row_at(from, i, x);
        history_add(to, row, x);
    }
}

static void remembers_nothing_else(void **)
{
    struct sweep_spec *spec =
        spec_rig_space("  a: {float: [0, 1]}\n  b: {float: [1e-3, 1], scale: log}\n"
                       "  i: {int: [0, 20]}\n  o: [1, 2, 4]\n",
                       "search: {sampler: cmaes, seed: 9}\n");
    struct history history;
    uint64_t hash = 0xcbf29ce484222325u;
    history_init(&history, spec->space->len);
    for (uint32_t trial = 0; trial < 160; trial++) {
        double x[4];
        double repeated[4];
        suggest(spec, &history, trial, x);
        if (trial % 20 == 7) {
            struct history copy;
            copy_history(&history, &copy);
            suggest(spec, &copy, trial, repeated);
            assert_memory_equal(x, repeated, sizeof x);
            history_fini(&copy);
        }
        for (size_t i = 0; i < 4; i++) {
            uint64_t bits = 0;
            memcpy(&bits, &x[i], sizeof bits);
            hash = (hash ^ bits) * 0x100000001b3u;
        }
        double loss =
            square(x[0] - 0.3) + square(x[1] - 0.1) + square(x[2] / 20 - 0.6) + x[3];
        const struct history_row row = { .trial = trial,
                                         .state = trial % 11 == 5 ? TRIAL_FAILED
                                                                  : TRIAL_FINISHED,
                                         .loss = trial % 11 == 5 ? (double)NAN : loss };
        history_add(&history, row, x);
    }
    assert_int_equal(hash, UINT64_C(0x32d49d099411d0ac));
    history_fini(&history);
    sweep_spec_destroy(spec);
}

/* ---- noise ---- */

static double noisy(const double *x, struct rng *rng)
{
    return square(x[0] - 0.3) + square(x[1] - 0.6) + 0.1 * rng_normal(rng);
}

/* No noise, but as hard to guess. */
static double rough(const double *x, struct rng *)
{
    return square(x[0] - 0.3) + square(x[1] - 0.6) + 0.2 * sin(1e7 * (x[0] + x[1]));
}

static double smooth(const double *x, struct rng *)
{
    return square(x[0] - 0.3) + square(x[1] - 0.6);
}

/* One point is tried twice where results look noisy, and only if they are does the
 * distribution take smaller steps. */
static void rough_land_is_no_noise(void **)
{
    static const struct {
        double (*value)(const double *x, struct rng *rng);
        bool doubts;
        enum cma_noise noise;
    } cases[] = { { noisy, true, NOISE_FOUND },
                  { rough, true, NOISE_NONE },
                  { smooth, false, NOISE_UNKNOWN } };
    struct sweep_spec *spec =
        spec_rig_space("  a: {float: [0, 1]}\n  b: {float: [0, 1]}\n",
                       "search: {sampler: cmaes, seed: 4, restarts: none}\n");
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct history history;
        struct rng rng = rng_stream(1, i, STR_LIT("noise"), RNG_SUGGEST);
        history_init(&history, 2);
        for (uint32_t trial = 0; trial < 600; trial++) {
            double x[2];
            suggest(spec, &history, trial, x);
            const struct history_row row = { .trial = trial,
                                             .state = TRIAL_FINISHED,
                                             .loss = cases[i].value(x, &rng) };
            history_add(&history, row, x);
        }
        const struct suggest_request request = { .space = spec->space,
                                                 .history = &history,
                                                 .history_len = history.len };
        const struct cma_settings settings = { .seed = spec->seed,
                                               .sigma = 0.2,
                                               .restarts = RUNS_NONE };
        const struct cma_state *cma = cma_state_for(&request, &settings);
        assert_int_equal(cma->noise, cases[i].noise);
        assert_int_equal(cma->retested != NO_ROW, cases[i].doubts);
        assert_int_equal(cma->lra.place.rate < 1, cases[i].noise == NOISE_FOUND);
        history_fini(&history);
    }
    sweep_spec_destroy(spec);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(follows_a_valley),       TEST(mixes_with_tpe),
        TEST(leaves_what_fails),      TEST(keeps_relations),
        TEST(begins_again),           TEST(populations_grow),
        TEST(cells_tell_enough),      TEST(remembers_nothing_else),
        TEST(rough_land_is_no_noise),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
