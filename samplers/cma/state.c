/* SPDX-License-Identifier: Apache-2.0 */
/* state.c – the pool, and when the distribution learns or begins.
 * Owns pool and distribution. Knows rows of a history. Does not know how a point is
 * learned from (evolution.c), guessed (guess.c) or ranked (order.c). */
#include "samplers/cma/state.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/mem.h"
#include "samplers/cma/order.h"

enum {
    /* More have a diagonal covariance: their number of trials would not do to learn a
     * full one, and its cost grows with the cube. */
    FULL_MAX = 60,
    INSIDE_TIMES = 10, /* draws for each coordinate to find a place in the cube */
    KNOWN_SHARE = 10,  /* the best one in so many known trials tells where to begin */
    CHOICES = 3,       /* drawn for each trial, times the population */
    CALM_FROM = 400,   /* trials of a run before smaller steps pay under noise */
    LEVEL_TIMES = 2    /* generations that tell that the land is level */
};

/* Ranges, and how much longer than wide, no distribution needs to be. */
#define WIDEST 1e4
#define NEEDLE 1e7

/* Spread around where it begins. */
#define KNOWN_SIGMA 0.1
/* With that much trust one trial makes a generation, below the other only a full one.
 */
#define TRUST_ENOUGH 0.7
#define TRUST_LEAST  0.2

/* ---- places ---- */

/* Beyond the first and the last of some steps there is still their cell. */
static bool is_inside(const struct places *places, const double *at)
{
    for (size_t k = 0; k < places->dims; k++) {
        if (!(at[k] >= 0 && at[k] <= 1) && places->axes[k].kind != AXIS_STEPPED) {
            return false;
        }
    }
    return true;
}

void course_draw(const struct course *course,
                 double wider,
                 struct rng *rng,
                 double *at_out)
{
    size_t n = course->places.dims;
    const double *mean = course->evolution.mean;
    size_t left = INSIDE_TIMES * n;
    do {
        evolution_draw(&course->evolution, rng, at_out);
        for (size_t k = 0; k < n; k++) {
            at_out[k] = mean[k] + wider * (at_out[k] - mean[k]);
        }
    } while (!is_inside(&course->places, at_out) && left-- > 0);
    for (size_t k = 0; k < n; k++) {
        if (course->places.axes[k].kind != AXIS_STEPPED) {
            at_out[k] = at_out[k] > 0 ? at_out[k] : 0;
            at_out[k] = at_out[k] < 1 ? at_out[k] : 1;
        }
    }
}

/* What it will be worth where it is really tried. */
static double guess_at(struct course *course, const double *at, double *work)
{
    memcpy(work, at, course->places.dims * sizeof *work);
    places_snap(&course->places, &course->evolution, work);
    return guess_value(&course->advice.guess, work, NULL);
}

void course_choose(struct course *course, double wider, struct rng *rng, double *at_out)
{
    size_t n = course->places.dims;
    bool guesses = course->advice.guess.kind != GUESS_NONE;
    size_t draws = guesses ? CHOICES * course->evolution.population : 1;
    double least = HUGE_VAL;
    double *AUTO_FREE at = mem_alloc_array(n, sizeof *at);
    for (size_t i = 0; i < draws; i++) {
        course_draw(course, wider, rng, at);
        places_snap(&course->places, &course->evolution, at);
        double value = guesses ? guess_value(&course->advice.guess, at, NULL) : 0;
        if (value < least || i == 0) {
            least = value;
            memcpy(at_out, at, n * sizeof *at);
        }
    }
}

/* ---- learning ---- */

/* A value that counts; NaN: worse than any. */
static double value_of(const struct history *history, size_t row)
{
    bool counts = history->state[row] == TRIAL_FINISHED && order_keeps(history, row);
    return counts && isfinite(history->loss[row]) ? history->loss[row] : (double)NAN;
}

static void locate(const struct course *course,
                   const struct history *history,
                   uint32_t row,
                   double *at)
{
    uint64_t trial = history->trial[row];
    trial += trial == HISTORY_PRIOR ? 1 + (uint64_t)row : 0;
    places_of(&course->places, history, row, at);
    places_spread(&course->places, &course->evolution, course->settings.seed, trial,
                  at);
}

struct guessed {
    double value;
    size_t place;
};

static int by_value(const void *a, const void *b)
{
    const struct guessed *x = a;
    const struct guessed *y = b;
    if (x->value != y->value) {
        return x->value < y->value ? -1 : 1;
    }
    return x->place < y->place ? -1 : 1;
}

/* Adds drawn points to the `real` first, until they are a generation, and sorts all by
 * what they promise. */
static void fill(struct course *course, size_t real, uint32_t row, double *points)
{
    size_t n = course->places.dims;
    size_t len = course->evolution.population;
    struct guessed *AUTO_FREE order = mem_alloc_array(len, sizeof *order);
    double *AUTO_FREE sorted = mem_alloc_array((len + 1) * n, sizeof *sorted);
    struct rng rng =
        rng_stream(course->settings.seed, row, STR_LIT("generation"), RNG_CANDIDATES);
    for (size_t i = 0; i < len; i++) {
        double *at = points + i * n;
        if (i >= real) {
            course_draw(course, 1, &rng, at);
        }
        order[i] = (struct guessed){ guess_at(course, at, sorted), i };
    }
    qsort(order, len, sizeof *order, by_value);
    for (size_t i = 0; i < len; i++) {
        memcpy(sorted + i * n, points + order[i].place * n, n * sizeof *sorted);
    }
    memcpy(points, sorted, len * n * sizeof *points);
}

/* Values are hardly ranked by where the points lie, after as many trials as smaller
 * steps need to pay. */
static bool is_lost(const struct course *course)
{
    return !course->evolution.separable && course->run_trials >= CALM_FROM
           && course->advice.trust < TRUST_LEAST;
}

static bool is_calm(const struct course *course)
{
    return course->noise == NOISE_FOUND && is_lost(course);
}

bool course_rests(const struct course *course, uint32_t trial, double *at_out)
{
    if (!is_calm(course) || trial % course->evolution.population != 0) {
        return false;
    }
    for (size_t k = 0; k < course->places.dims; k++) {
        double mean = course->evolution.mean[k];
        at_out[k] = mean < 0 ? 0 : mean > 1 ? 1 : mean;
    }
    return true;
}

static void learn(struct course *course, const struct history *history, uint32_t row)
{
    size_t n = course->places.dims;
    size_t len = course->evolution.population;
    double *AUTO_FREE points = mem_alloc_array(len * n, sizeof *points);
    order_rows(history, course->pool, course->pool_len);
    for (size_t i = 0; i < course->pool_len; i++) {
        locate(course, history, course->pool[i], points + i * n);
    }
    if (course->pool_len < len) {
        fill(course, course->pool_len, row, points);
    }
    if (is_calm(course)) {
        calm_learn(&course->calm, &course->evolution, points);
    } else {
        evolution_learn(&course->evolution, points);
    }
    places_keep_margins(&course->places, &course->evolution);
}

/* Trials that make a generation. */
static size_t generation_of(const struct course *course)
{
    size_t all = course->evolution.population;
    double doubt = (TRUST_ENOUGH - course->advice.trust) / (TRUST_ENOUGH - TRUST_LEAST);
    if (course->advice.guess.kind == GUESS_NONE || doubt >= 1) {
        return all;
    }
    return doubt <= 0 ? 1 : 1 + (size_t)((double)(all - 1) * doubt);
}

/* Of several objectives there is no one value to guess. */
static void advise(struct course *course, const struct history *history, uint32_t row)
{
    if (history->more.objectives > 0) {
        return;
    }
    double *AUTO_FREE at =
        mem_alloc_array(course->places.dims + course->places.marks, sizeof *at);
    places_of(&course->places, history, row, at);
    places_mark(&course->places, history, row, at + course->places.dims);
    advice_add(&course->advice, &course->evolution, at, value_of(history, row));
}

/* ---- noise ---- */

static bool is_same(const struct history *history, size_t row, const double *x)
{
    for (size_t p = 0; p < history->dims; p++) {
        double v = history->x[p][row];
        if (v != x[p] && !(isnan(v) && isnan(x[p]))) {
            return false;
        }
    }
    return true;
}

static void point_of(const struct history *history, size_t row, double *x_out)
{
    for (size_t p = 0; p < history->dims; p++) {
        x_out[p] = history->x[p][row];
    }
}

bool course_doubts(const struct course *course,
                   const struct suggest_request *request,
                   double *x)
{
    if (course->doubted == NO_ROW || course->noise != NOISE_UNKNOWN) {
        return false;
    }
    point_of(request->history, course->doubted, x);
    for (size_t i = 0; i < request->open_len; i++) {
        if (is_same(request->history, course->doubted,
                    request->open + i * request->space->len)) {
            return false;
        }
    }
    return true;
}

/* Once in a search a point is tried twice: rough land looks like noise, but there
 * smaller steps only cost time. */
static void
look_for_noise(struct course *course, const struct history *history, uint32_t row)
{
    if (course->noise != NOISE_UNKNOWN) {
        return;
    }
    if (course->doubted == NO_ROW) {
        bool known = !isnan(value_of(history, row));
        course->doubted = known && is_lost(course) ? row : NO_ROW;
        return;
    }
    double *AUTO_FREE x = mem_alloc_array(history->dims, sizeof *x);
    point_of(history, row, x);
    if (is_same(history, course->doubted, x)) {
        double again = value_of(history, row);
        bool differs = !isnan(again) && again != history->loss[course->doubted];
        course->noise = differs ? NOISE_FOUND : NOISE_NONE;
    }
}

/* ---- where to begin ---- */

/* In the middle of the best of what is known, or of the cube. */
static void begin(struct course *course, const struct history *history)
{
    size_t n = course->places.dims;
    size_t len = course->known_len;
    evolution_begin(&course->evolution, NULL, course->settings.sigma);
    places_reset(&course->places);
    advice_reset(&course->advice);
    calm_reset(&course->calm);
    if (len == 0) {
        return;
    }
    size_t best = len / KNOWN_SHARE < 2 ? 1 : len / KNOWN_SHARE;
    uint32_t *AUTO_FREE rows = mem_dup(course->known, len * sizeof *rows);
    double *AUTO_FREE at = mem_alloc_array(2 * n, sizeof *at);
    double *mean = at + n;
    order_rows(history, rows, len);
    for (size_t i = 0; i < best; i++) {
        locate(course, history, rows[i], at);
        for (size_t k = 0; k < n; k++) {
            mean[k] += at[k] / (double)best;
        }
    }
    evolution_begin(&course->evolution, mean, KNOWN_SIGMA);
    size_t newest = course->advice.cap < len ? len - course->advice.cap : 0;
    for (size_t i = newest; i < len; i++) {
        advise(course, history, course->known[i]);
    }
}

/* ---- runs ---- */

/* The points of a generation no longer differ where it matters. */
static bool is_narrow(const struct course *course)
{
    for (size_t k = 0; k < course->places.dims; k++) {
        if (evolution_width(&course->evolution, k) > course->places.least[k]) {
            return false;
        }
    }
    return true;
}

/* It ran away, or along one line only. */
static bool is_degenerate(const struct evolution *evolution)
{
    double widest = 0;
    double narrowest = HUGE_VAL;
    for (size_t k = 0; k < evolution->dims; k++) {
        double width = evolution->width[k];
        widest = width > widest ? width : widest;
        narrowest = width < narrowest ? width : narrowest;
    }
    return !(evolution->sigma * widest < WIDEST) || !(widest < NEEDLE * narrowest);
}

/* The newest trials, more than a generation, are all worth the same. */
static bool is_level(const struct course *course)
{
    return course->alike >= LEVEL_TIMES * course->evolution.population;
}

/* All trials of the run failed. */
static bool is_hopeless(const struct course *course)
{
    return course->run_ended == 0
           && course->run_trials >= course->evolution.population / 2;
}

static void count(struct course *course, double value)
{
    bool same = isnan(value) ? isnan(course->last) : value == course->last;
    course->alike = same ? course->alike + 1 : 1;
    course->last = value;
    course->run_trials++;
    course->run_ended += isnan(value) ? 0 : 1;
}

/* Anywhere, with nothing learned. */
static void begin_at_random(struct course *course, struct run run, struct rng *rng)
{
    size_t n = course->places.dims;
    double *AUTO_FREE mean = mem_alloc_array(n, sizeof *mean);
    for (size_t k = 0; k < n; k++) {
        mean[k] = rng_uniform(rng);
    }
    evolution_fini(&course->evolution);
    evolution_init(&course->evolution, n, run.population, n > FULL_MAX);
    evolution_begin(&course->evolution, mean, run.sigma);
    places_reset(&course->places);
    advice_reset(&course->advice);
    calm_reset(&course->calm);
    course->pool =
        mem_realloc_array(course->pool, run.population, sizeof *course->pool);
    course->pool_len = 0;
    course->run_trials = 0;
    course->run_ended = 0;
    course->alike = 0;
}

/* After the row that was added last. */
static void go_on(struct course *course, const struct history *history, uint32_t row)
{
    struct rng rng = rng_stream(course->settings.seed, row, STR_LIT("run"), RNG_SHIFT);
    if (is_hopeless(course)) {
        const struct run same = { .population = course->evolution.population,
                                  .sigma = course->settings.sigma };
        begin_at_random(course, same, &rng);
        return;
    }
    if (course->pool_len < generation_of(course)) {
        return;
    }
    bool over = is_narrow(course) || is_level(course);
    if (!over) {
        learn(course, history, row);
        over = is_degenerate(&course->evolution);
    }
    course->pool_len = 0;
    if (over && course->settings.restarts != RUNS_NONE) {
        uint64_t trials = course->run_trials;
        begin_at_random(course, runs_next(&course->runs, trials, &rng), &rng);
    }
}

/* ---- rows ---- */

/* Takes the trial's earlier row out of the list. Imported rows, of which there may be
 * very many, have none. */
static void
forget(const struct history *history, uint32_t trial, uint32_t *rows, size_t *len)
{
    for (size_t i = 0; trial != HISTORY_PRIOR && i < *len; i++) {
        if (history->trial[rows[i]] == trial) {
            memmove(rows + i, rows + i + 1, (*len - i - 1) * sizeof *rows);
            --*len;
            return;
        }
    }
}

static void remember(struct course *course, uint32_t row)
{
    if (course->known_len == course->known_cap) {
        course->known_cap = course->known_cap < 16 ? 16 : 2 * course->known_cap;
        course->known =
            mem_realloc_array(course->known, course->known_cap, sizeof *course->known);
    }
    course->known[course->known_len++] = row;
}

static void work_in(struct course *course, const struct history *history, uint32_t row)
{
    uint32_t trial = history->trial[row];
    bool early = trial == HISTORY_PRIOR || trial < course->settings.first;
    forget(history, trial, course->pool, &course->pool_len);
    if (!course->begun) {
        forget(history, trial, course->known, &course->known_len);
    }
    if (!order_counts(history, row) || !places_know(&course->places, history, row)) {
        return;
    }
    if (early && !course->begun) {
        remember(course, row);
        return;
    }
    if (!course->begun) {
        begin(course, history);
        course->begun = true;
    }
    advise(course, history, row);
    count(course, value_of(history, row));
    look_for_noise(course, history, row);
    course->pool[course->pool_len++] = row;
    go_on(course, history, row);
}

/* ---- life ---- */

static struct course *course_create(const struct space *space,
                                    const struct course_settings *settings)
{
    struct course *course = mem_alloc(sizeof *course);
    course->settings = *settings;
    course->space = space;
    course->doubted = NO_ROW;
    places_init(&course->places, space);
    size_t dims = course->places.dims;
    size_t population = settings->population;
    population = population == 0 ? evolution_population(dims) : population;
    population = population < 4 ? 4 : population;
    evolution_init(&course->evolution, dims, population, dims > FULL_MAX);
    advice_init(&course->advice, &course->evolution, course->places.marks);
    calm_init(&course->calm, dims > FULL_MAX ? 0 : dims);
    course->pool = mem_alloc_array(population, sizeof *course->pool);
    course->runs = (struct runs){ .kind = settings->restarts,
                                  .population = population,
                                  .sigma = settings->sigma };
    return course;
}

static void course_destroy(void *course)
{
    struct course *c = course;
    places_fini(&c->places);
    evolution_fini(&c->evolution);
    calm_fini(&c->calm);
    advice_fini(&c->advice);
    mem_free(c->pool);
    mem_free(c->known);
    mem_free(c);
}

static bool is_of(const struct course *course,
                  const struct space *space,
                  const struct course_settings *settings)
{
    const struct course_settings *own = &course->settings;
    return course->space == space && own->seed == settings->seed
           && own->population == settings->population && own->sigma == settings->sigma
           && own->first == settings->first && own->restarts == settings->restarts;
}

struct course *course_follow(const struct suggest_request *request,
                             const struct course_settings *settings)
{
    static const char owner;
    const struct history *history = request->history;
    ASSERT(history != NULL);
    void **memo = history_memo(history, &owner, course_destroy);
    struct course *course = *memo;
    if (course != NULL
        && (course->rows > request->history_len
            || !is_of(course, request->space, settings))) {
        course_destroy(course);
        course = NULL;
    }
    bool changed = course == NULL;
    if (course == NULL) {
        course = course_create(request->space, settings);
        *memo = course;
    }
    while (course->rows < request->history_len) {
        work_in(course, history, (uint32_t)course->rows++);
        changed = true;
    }
    if (!course->begun && changed) {
        begin(course, history);
    }
    return course;
}
