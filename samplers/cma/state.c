/* SPDX-License-Identifier: Apache-2.0 */
/* state.c – replays a history into CMA-ES: generations, restarts and noise detection.
 */
#include "samplers/cma/internal.h"

#include <math.h>
#include <stdlib.h>

#include "base/base.h"
#include "base/minmax.h"
#include "core/spec/prior.h"

enum {
    /* With more dimensions the covariance is diagonal: a full one needs too many
     * trials, and cubic time. */
    FULL_MAX = 60,
    INSIDE_TIMES = 10, /* draws for each coordinate to find a place in the cube */
    KNOWN_SHARE = 10,  /* start from the best 1/KNOWN_SHARE of the known trials */
    CHOICES = 3,       /* drawn for each trial, times the population */
    LRA_FROM = 400,    /* trials of a run before smaller steps pay under noise */
    LEVEL_TIMES = 2    /* generations of equal values that indicate a plateau */
};

/* Limits of the distribution's width, in ranges, and of the ratio of its axes. */
#define WIDEST 1e4
#define NEEDLE 1e7

/* Spread around where it begins. */
#define KNOWN_SIGMA 0.1
/* From TRUST_ENOUGH on, one real trial makes a generation; below TRUST_LEAST all must
 * be real. */
#define TRUST_ENOUGH 0.7
#define TRUST_LEAST  0.2

/* ---- places ---- */

/* Beyond the first and the last of some steps there is still their cell. */
static bool is_inside(const struct coords *coords, const double *at)
{
    for (size_t k = 0; k < coords->dims; k++) {
        if (!(at[k] >= 0 && at[k] <= 1) && coords->axes[k].kind != AXIS_STEPPED) {
            return false;
        }
    }
    return true;
}

/* Draws a place in the unit cube, that much wider than the distribution is. */
static void
cma_draw(const struct cma_state *cma, double wider, struct rng *rng, double *at_out)
{
    size_t n = cma->coords.dims;
    const double *mean = cma->evolution.mean;
    size_t left = INSIDE_TIMES * n;
    do {
        evolution_draw(&cma->evolution, rng, at_out);
        for (size_t k = 0; k < n; k++) {
            at_out[k] = mean[k] + wider * (at_out[k] - mean[k]);
        }
    } while (!is_inside(&cma->coords, at_out) && left-- > 0);
    for (size_t k = 0; k < n; k++) {
        if (cma->coords.axes[k].kind != AXIS_STEPPED) {
            at_out[k] = MAX_OF(at_out[k], 0);
            at_out[k] = MIN_OF(at_out[k], 1);
        }
    }
}

/* The prediction at the point that would be run, after rounding to steps. */
static double predict_at(struct cma_state *cma, const double *at, double *work)
{
    memcpy(work, at, cma->coords.dims * sizeof *work);
    coords_snap(&cma->coords, &cma->evolution, work);
    return quadratic_value(&cma->surrogate.model, work, NULL);
}

void cma_choose(struct cma_state *cma, double wider, struct rng *rng, double *at_out)
{
    size_t n = cma->coords.dims;
    bool predicts = cma->surrogate.model.kind != QUADRATIC_NONE;
    size_t draws = predicts ? CHOICES * cma->evolution.population : 1;
    double least = HUGE_VAL;
    double *AUTO_FREE at = mem_alloc_array(n, sizeof *at);
    for (size_t i = 0; i < draws; i++) {
        cma_draw(cma, wider, rng, at);
        coords_snap(&cma->coords, &cma->evolution, at);
        double value = predicts ? quadratic_value(&cma->surrogate.model, at, NULL) : 0;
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

static void locate(const struct cma_state *cma,
                   const struct history *history,
                   uint32_t row,
                   double *at)
{
    uint64_t trial = history->trial[row];
    trial += trial == HISTORY_PRIOR ? 1 + (uint64_t)row : 0;
    coords_of(&cma->coords, history, row, at);
    coords_spread(&cma->coords, &cma->evolution, cma->settings.seed, trial, at);
}

struct predicted {
    double value;
    size_t place;
};

static int by_value(const void *a, const void *b)
{
    const struct predicted *x = a;
    const struct predicted *y = b;
    if (x->value != y->value) {
        return x->value < y->value ? -1 : 1;
    }
    return x->place < y->place ? -1 : 1;
}

/* Fills the generation after its `real` points with samples, and sorts all by their
 * predictions. */
static void fill(struct cma_state *cma, size_t real, uint32_t row, double *points)
{
    size_t n = cma->coords.dims;
    size_t len = cma->evolution.population;
    struct predicted *AUTO_FREE order = mem_alloc_array(len, sizeof *order);
    double *AUTO_FREE sorted = mem_alloc_array((len + 1) * n, sizeof *sorted);
    struct rng rng =
        rng_stream(cma->settings.seed, row, STR_LIT("generation"), RNG_CANDIDATES);
    for (size_t i = 0; i < len; i++) {
        double *at = points + i * n;
        if (i >= real) {
            cma_draw(cma, 1, &rng, at);
        }
        order[i] = (struct predicted){ predict_at(cma, at, sorted), i };
    }
    qsort(order, len, sizeof *order, by_value);
    for (size_t i = 0; i < len; i++) {
        memcpy(sorted + i * n, points + order[i].place * n, n * sizeof *sorted);
    }
    memcpy(points, sorted, len * n * sizeof *points);
}

/* The run is long enough for LRA, and the surrogate still cannot rank the trials. */
static bool is_lost(const struct cma_state *cma)
{
    return !cma->evolution.separable && cma->run_trials >= LRA_FROM
           && cma->surrogate.trust < TRUST_LEAST;
}

static bool uses_lra(const struct cma_state *cma)
{
    return cma->noise == NOISE_FOUND && is_lost(cma);
}

bool cma_sample_mean(const struct cma_state *cma, uint32_t trial, double *at_out)
{
    if (!uses_lra(cma) || trial % cma->evolution.population != 0) {
        return false;
    }
    for (size_t k = 0; k < cma->coords.dims; k++) {
        double mean = cma->evolution.mean[k];
        at_out[k] = mean < 0 ? 0 : MIN_OF(1, mean);
    }
    return true;
}

static void learn(struct cma_state *cma, const struct history *history, uint32_t row)
{
    size_t n = cma->coords.dims;
    size_t len = cma->evolution.population;
    double *AUTO_FREE points = mem_alloc_array(len * n, sizeof *points);
    order_rows(history, cma->pool, cma->pool_len);
    for (size_t i = 0; i < cma->pool_len; i++) {
        locate(cma, history, cma->pool[i], points + i * n);
    }
    if (cma->pool_len < len) {
        fill(cma, cma->pool_len, row, points);
    }
    if (uses_lra(cma)) {
        lra_learn(&cma->lra, &cma->evolution, points);
    } else {
        evolution_learn(&cma->evolution, points);
    }
    coords_keep_margins(&cma->coords, &cma->evolution);
}

/* Trials that make a generation. */
static size_t generation_of(const struct cma_state *cma)
{
    size_t all = cma->evolution.population;
    double distrust =
        (TRUST_ENOUGH - cma->surrogate.trust) / (TRUST_ENOUGH - TRUST_LEAST);
    if (cma->surrogate.model.kind == QUADRATIC_NONE || distrust >= 1) {
        return all;
    }
    return distrust <= 0 ? 1 : 1 + (size_t)((double)(all - 1) * distrust);
}

/* The surrogate is only used with a single objective. */
static void
train_surrogate(struct cma_state *cma, const struct history *history, uint32_t row)
{
    if (history->more.objectives > 0) {
        return;
    }
    double *AUTO_FREE at =
        mem_alloc_array(cma->coords.dims + cma->coords.marks, sizeof *at);
    coords_of(&cma->coords, history, row, at);
    coords_one_hot(&cma->coords, history, row, at + cma->coords.dims);
    cma_surrogate_add(&cma->surrogate, &cma->evolution, at, value_of(history, row));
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

bool cma_retest_point(const struct cma_state *cma,
                      const struct suggest_request *request,
                      double *x)
{
    if (cma->retested == NO_ROW || cma->noise != NOISE_UNKNOWN) {
        return false;
    }
    point_of(request->history, cma->retested, x);
    for (size_t i = 0; i < request->open_len; i++) {
        if (is_same(request->history, cma->retested,
                    request->open + i * request->space->len)) {
            return false;
        }
    }
    return true;
}

/* One point is run twice, because a rugged objective looks like noise, and LRA would
 * only slow the search there. */
static void
look_for_noise(struct cma_state *cma, const struct history *history, uint32_t row)
{
    if (cma->noise != NOISE_UNKNOWN) {
        return;
    }
    if (cma->retested == NO_ROW) {
        bool known = !isnan(value_of(history, row));
        cma->retested = known && is_lost(cma) ? row : NO_ROW;
        return;
    }
    double *AUTO_FREE x = mem_alloc_array(history->dims, sizeof *x);
    point_of(history, row, x);
    if (is_same(history, cma->retested, x)) {
        double repeated = value_of(history, row);
        bool differs = !isnan(repeated) && repeated != history->loss[cma->retested];
        cma->noise = differs ? NOISE_FOUND : NOISE_NONE;
    }
}

/* ---- where to begin ---- */

/* In the middle of the best of what is known, or of the cube. */
static void begin(struct cma_state *cma, const struct history *history)
{
    size_t n = cma->coords.dims;
    size_t len = cma->known_len;
    evolution_begin(&cma->evolution, NULL, cma->settings.sigma);
    coords_reset(&cma->coords);
    cma_surrogate_reset(&cma->surrogate);
    lra_reset(&cma->lra);
    if (len == 0) {
        return;
    }
    size_t best = len / KNOWN_SHARE < 2 ? 1 : len / KNOWN_SHARE;
    uint32_t *AUTO_FREE rows = mem_dup(cma->known, len * sizeof *rows);
    double *AUTO_FREE at = mem_alloc_array(2 * n, sizeof *at);
    double *mean = at + n;
    order_rows(history, rows, len);
    for (size_t i = 0; i < best; i++) {
        locate(cma, history, rows[i], at);
        for (size_t k = 0; k < n; k++) {
            mean[k] += at[k] / (double)best;
        }
    }
    /* Draws from a prior have not covered the space. */
    evolution_begin(&cma->evolution, mean,
                    prior_in_space(cma->coords.space) ? cma->settings.sigma
                                                      : KNOWN_SIGMA);
    size_t newest = cma->surrogate.cap < len ? len - cma->surrogate.cap : 0;
    for (size_t i = newest; i < len; i++) {
        train_surrogate(cma, history, cma->known[i]);
    }
}

/* ---- runs ---- */

/* The points of a generation no longer differ where it matters. */
static bool is_narrow(const struct cma_state *cma)
{
    for (size_t k = 0; k < cma->coords.dims; k++) {
        if (evolution_width(&cma->evolution, k) > cma->coords.least[k]) {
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
        widest = MAX_OF(width, widest);
        narrowest = MIN_OF(width, narrowest);
    }
    return !(evolution->sigma * widest < WIDEST) || !(widest < NEEDLE * narrowest);
}

/* The newest trials, more than a generation, have equal values. */
static bool is_level(const struct cma_state *cma)
{
    return cma->alike >= LEVEL_TIMES * cma->evolution.population;
}

/* All trials of the run failed. */
static bool is_hopeless(const struct cma_state *cma)
{
    return cma->run_ended == 0 && cma->run_trials >= cma->evolution.population / 2;
}

static void count(struct cma_state *cma, double value)
{
    bool same = isnan(value) ? isnan(cma->last) : value == cma->last;
    cma->alike = same ? cma->alike + 1 : 1;
    cma->last = value;
    cma->run_trials++;
    cma->run_ended += isnan(value) ? 0 : 1;
}

/* Restarts from a random mean. */
static void begin_at_random(struct cma_state *cma, struct run run, struct rng *rng)
{
    size_t n = cma->coords.dims;
    double *AUTO_FREE mean = mem_alloc_array(n, sizeof *mean);
    for (size_t k = 0; k < n; k++) {
        mean[k] = rng_uniform(rng);
    }
    evolution_fini(&cma->evolution);
    evolution_init(&cma->evolution, n, run.population, n > FULL_MAX);
    evolution_begin(&cma->evolution, mean, run.sigma);
    coords_reset(&cma->coords);
    cma_surrogate_reset(&cma->surrogate);
    lra_reset(&cma->lra);
    cma->pool = mem_realloc_array(cma->pool, run.population, sizeof *cma->pool);
    cma->pool_len = 0;
    cma->run_trials = 0;
    cma->run_ended = 0;
    cma->alike = 0;
}

/* After the row that was added last. */
static void advance(struct cma_state *cma, const struct history *history, uint32_t row)
{
    struct rng rng = rng_stream(cma->settings.seed, row, STR_LIT("run"), RNG_SHIFT);
    if (is_hopeless(cma)) {
        const struct run same = { .population = cma->evolution.population,
                                  .sigma = cma->settings.sigma };
        begin_at_random(cma, same, &rng);
        return;
    }
    if (cma->pool_len < generation_of(cma)) {
        return;
    }
    bool over = is_narrow(cma) || is_level(cma);
    if (!over) {
        learn(cma, history, row);
        over = is_degenerate(&cma->evolution);
    }
    cma->pool_len = 0;
    if (over && cma->settings.restarts != RUNS_NONE) {
        uint64_t trials = cma->run_trials;
        begin_at_random(cma, runs_next(&cma->runs, trials, &rng), &rng);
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

static void remember(struct cma_state *cma, uint32_t row)
{
    if (cma->known_len == cma->known_cap) {
        cma->known_cap = cma->known_cap < 16 ? 16 : 2 * cma->known_cap;
        cma->known = mem_realloc_array(cma->known, cma->known_cap, sizeof *cma->known);
    }
    cma->known[cma->known_len++] = row;
}

static void add_row(struct cma_state *cma, const struct history *history, uint32_t row)
{
    uint32_t trial = history->trial[row];
    bool early = trial == HISTORY_PRIOR || trial < cma->settings.first;
    forget(history, trial, cma->pool, &cma->pool_len);
    if (!cma->begun) {
        forget(history, trial, cma->known, &cma->known_len);
    }
    if (!order_counts(history, row) || !coords_defined(&cma->coords, history, row)) {
        return;
    }
    if (early && !cma->begun) {
        remember(cma, row);
        return;
    }
    if (!cma->begun) {
        begin(cma, history);
        cma->begun = true;
    }
    train_surrogate(cma, history, row);
    count(cma, value_of(history, row));
    look_for_noise(cma, history, row);
    cma->pool[cma->pool_len++] = row;
    advance(cma, history, row);
}

/* ---- life ---- */

static struct cma_state *state_create(const struct space *space,
                                      const struct cma_settings *settings)
{
    struct cma_state *cma = mem_alloc(sizeof *cma);
    cma->settings = *settings;
    cma->space = space;
    cma->retested = NO_ROW;
    coords_init(&cma->coords, space);
    size_t dims = cma->coords.dims;
    size_t population = settings->population;
    population = population == 0 ? evolution_population(dims) : population;
    population = MAX_OF(4, population);
    evolution_init(&cma->evolution, dims, population, dims > FULL_MAX);
    cma_surrogate_init(&cma->surrogate, &cma->evolution, cma->coords.marks);
    lra_init(&cma->lra, dims > FULL_MAX ? 0 : dims);
    cma->pool = mem_alloc_array(population, sizeof *cma->pool);
    cma->runs = (struct runs){ .kind = settings->restarts,
                               .population = population,
                               .sigma = settings->sigma };
    return cma;
}

static void state_destroy(void *cma)
{
    struct cma_state *c = cma;
    coords_fini(&c->coords);
    evolution_fini(&c->evolution);
    lra_fini(&c->lra);
    cma_surrogate_fini(&c->surrogate);
    mem_free(c->pool);
    mem_free(c->known);
    mem_free(c);
}

/* The inferred conditions of an open space change as trials end. */
static bool has_same_coords(const struct coords *coords, const struct space *space)
{
    size_t k = 0;
    for (size_t i = 0; i < space->len; i++) {
        bool included = k < coords->dims && coords->axes[k].param == i;
        if (included != coords_include(space, i)) {
            return false;
        }
        k += included ? 1 : 0;
    }
    return true;
}

static bool is_of(const struct cma_state *cma,
                  const struct space *space,
                  const struct cma_settings *settings)
{
    const struct cma_settings *own = &cma->settings;
    return cma->space == space && has_same_coords(&cma->coords, space)
           && own->seed == settings->seed && own->population == settings->population
           && own->sigma == settings->sigma && own->first == settings->first
           && own->restarts == settings->restarts;
}

struct cma_state *cma_state_for(const struct suggest_request *request,
                                const struct cma_settings *settings)
{
    static const char owner;
    const struct history *history = request->history;
    ASSERT(history != NULL);
    void **memo = history_memo(history, &owner, state_destroy);
    struct cma_state *cma = *memo;
    if (cma != NULL
        && (cma->rows > request->history_len
            || !is_of(cma, request->space, settings))) {
        state_destroy(cma);
        cma = NULL;
    }
    bool changed = cma == NULL;
    if (cma == NULL) {
        cma = state_create(request->space, settings);
        *memo = cma;
    }
    while (cma->rows < request->history_len) {
        add_row(cma, history, (uint32_t)cma->rows++);
        changed = true;
    }
    if (!cma->begun && changed) {
        begin(cma, history);
    }
    return cma;
}
