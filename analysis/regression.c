/* SPDX-License-Identifier: Apache-2.0 */
/* regression.c – the Gibbs sampler for the regression of anova.c.
 *
 * Keeps the Cholesky factor of the posterior precision of the active terms. The block
 * that is updated moves to the end, where its Schur complement gives the marginal
 * likelihood of every candidate prior at little cost. */
#include "analysis/internal.h"

#include <math.h>

/* Active terms; a block that does not fit stays inactive. */
#define TERMS_MAX 192
/* The prior variance of an active block is one of AMPLITUDES powers of 4. */
#define AMPLITUDES 7
#define CANDIDATES (AMPLITUDES * BLOCK_SHAPES_MAX * BLOCK_VARIANTS_MAX)

struct term {
    struct block *block;
    size_t index;
};

struct regression {
    const double *y;
    size_t rows, paired;
    double *weights;  /* 1 / noise variance */
    double *carried;  /* of each dependent row */
    double *weighted; /* scratch: one column times the noise precision W */
    size_t len;
    struct term terms[TERMS_MAX];
    double gram[TERMS_MAX][TERMS_MAX];   /* X'WX, lower triangle */
    double factor[TERMS_MAX][TERMS_MAX]; /* L, with LL' = X'WX + 1 / prior variances */
    double moments[TERMS_MAX];           /* X'Wy */
    double solved[TERMS_MAX];            /* L⁻¹X'Wy */
};

/* What the active terms leave unexplained of a block's Gram matrix and moments. */
struct schur {
    size_t len;
    double gram[BLOCK_TERMS_MAX][BLOCK_TERMS_MAX];
    double moments[BLOCK_TERMS_MAX];
};

static inline double short_dot(const double *a, const double *b, size_t len)
{
    double sum = 0;
    for (size_t i = 0; i < len; i++) {
        sum += a[i] * b[i];
    }
    return sum;
}

/* Independent sums let the compiler use vectors without reordering additions. */
static double dot(const double *a, const double *b, size_t len)
{
    double sums[8] = {};
    size_t i = 0;
    for (; i + 8 <= len; i += 8) {
        sums[0] += a[i] * b[i];
        sums[1] += a[i + 1] * b[i + 1];
        sums[2] += a[i + 2] * b[i + 2];
        sums[3] += a[i + 3] * b[i + 3];
        sums[4] += a[i + 4] * b[i + 4];
        sums[5] += a[i + 5] * b[i + 5];
        sums[6] += a[i + 6] * b[i + 6];
        sums[7] += a[i + 7] * b[i + 7];
    }
    return ((sums[0] + sums[2]) + (sums[4] + sums[6]))
           + ((sums[1] + sums[3]) + (sums[5] + sums[7]))
           + short_dot(a + i, b + i, len - i);
}

struct regression *regression_create(const double *y, size_t rows, size_t paired)
{
    struct regression *r = mem_alloc(sizeof *r);
    r->y = y;
    r->rows = rows;
    r->paired = paired;
    r->carried = mem_alloc_array(rows, sizeof *r->carried);
    r->weights = mem_alloc_array(rows, sizeof *r->weights);
    r->weighted = mem_alloc_array(rows, sizeof *r->weighted);
    return r;
}

void regression_destroy(struct regression *regression)
{
    if (regression != NULL) {
        mem_free(regression->weights);
        mem_free(regression->carried);
        mem_free(regression->weighted);
        mem_free(regression);
    }
}

static const double *column_of(const struct regression *r, size_t t)
{
    const struct block *block = r->terms[t].block;
    return block->columns + (block->variant * block->len + r->terms[t].index) * r->rows;
}

static void fill_gram_row(struct regression *r, size_t t)
{
    const double *column = column_of(r, t);
    for (size_t i = r->paired; i < r->rows; i++) {
        r->weighted[i] = r->weights[i] * column[i];
    }
    for (size_t i = 0; i < r->paired; i++) {
        size_t partner = r->rows - r->paired + i;
        r->weighted[i] = r->weights[i] * (column[i] - r->carried[i] * column[partner]);
        r->weighted[partner] -= r->carried[i] * r->weighted[i];
    }
    for (size_t u = 0; u <= t; u++) {
        r->gram[t][u] = dot(r->weighted, column_of(r, u), r->rows);
    }
    r->moments[t] = dot(r->weighted, r->y, r->rows);
}

/* Columns [from, to) of row t of the factor, all left of the diagonal. */
static void substitute(struct regression *r, size_t t, size_t from, size_t to)
{
    for (size_t u = from; u < to; u++) {
        r->factor[t][u] =
            (r->gram[t][u] - dot(r->factor[t], r->factor[u], u)) / r->factor[u][u];
    }
}

/* The factor's rows from `first` on, whose columns before `first` are up to date. */
static void factorize_from(struct regression *r, size_t first)
{
    for (size_t t = first; t < r->len; t++) {
        double *row = r->factor[t];
        substitute(r, t, first, t);
        double rest = fmax(r->gram[t][t] - dot(row, row, t), 0);
        row[t] = sqrt(rest + 1 / r->terms[t].block->variances[r->terms[t].index]);
        r->solved[t] = (r->moments[t] - dot(row, r->solved, t)) / row[t];
    }
}

void regression_set_noise(struct regression *regression,
                          const double *variances,
                          const double *carried)
{
    memcpy(regression->carried, carried, regression->paired * sizeof *carried);
    for (size_t i = 0; i < regression->rows; i++) {
        regression->weights[i] = 1 / variances[i];
    }
    for (size_t t = 0; t < regression->len; t++) {
        fill_gram_row(regression, t);
    }
    factorize_from(regression, 0);
}

static void remove_block(struct regression *r, struct block *block)
{
    size_t first = 0;
    while (r->terms[first].block != block) {
        first++;
    }
    r->len -= block->len;
    for (size_t t = first; t < r->len; t++) {
        size_t from = t + block->len;
        r->terms[t] = r->terms[from];
        r->moments[t] = r->moments[from];
        memcpy(r->factor[t], r->factor[from], first * sizeof(double));
        memcpy(r->gram[t], r->gram[from], first * sizeof(double));
        memcpy(r->gram[t] + first, r->gram[from] + first + block->len,
               (t + 1 - first) * sizeof(double));
    }
    factorize_from(r, first);
    block->active = false;
    memset(block->coefficients, 0, sizeof block->coefficients);
}

/* Writes the block's terms after the active ones, without activating them. */
static void stage_block(struct regression *r, struct block *block, struct schur *out)
{
    out->len = block->len;
    for (size_t k = 0; k < block->len; k++) {
        size_t t = r->len + k;
        r->terms[t] = (struct term){ block, k };
        fill_gram_row(r, t);
        substitute(r, t, 0, r->len);
        for (size_t j = 0; j <= k; j++) {
            out->gram[k][j] = r->gram[t][r->len + j]
                              - dot(r->factor[t], r->factor[r->len + j], r->len);
        }
        out->moments[k] = r->moments[t] - dot(r->factor[t], r->solved, r->len);
    }
}

/* Logarithm of the Bayes factor for the block with these prior variances. */
static double log_evidence(const struct schur *schur, const double *variances)
{
    double factor[BLOCK_TERMS_MAX][BLOCK_TERMS_MAX];
    double solved[BLOCK_TERMS_MAX];
    double determinant = 1; /* of its square root: 48 factors below 1e5 */
    double squares = 0;
    for (size_t k = 0; k < schur->len; k++) {
        double *row = factor[k];
        for (size_t j = 0; j < k; j++) {
            row[j] = (schur->gram[k][j] - short_dot(row, factor[j], j)) / factor[j][j];
        }
        row[k] = sqrt(fmax(schur->gram[k][k] - short_dot(row, row, k), 0)
                      + 1 / variances[k]);
        solved[k] = (schur->moments[k] - short_dot(row, solved, k)) / row[k];
        squares += solved[k] * solved[k];
        determinant *= row[k] * sqrt(variances[k]);
    }
    return squares / 2 - log(determinant);
}

static void set_variances(struct block *block, size_t candidate)
{
    double amplitude = ldexp(BLOCK_AMPLITUDE_MIN, 2 * (int)(candidate % AMPLITUDES));
    for (size_t k = 0; k < block->len; k++) {
        block->variances[k] = amplitude * block->shapes[candidate / AMPLITUDES][k];
    }
}

/* An index below `len`, with probabilities proportional to exp(logs). */
static size_t draw_index(double *logs, size_t len, struct rng *rng)
{
    double most = -HUGE_VAL;
    double sum = 0;
    for (size_t i = 0; i < len; i++) {
        most = fmax(most, logs[i]);
    }
    for (size_t i = 0; i < len; i++) {
        sum += exp(logs[i] - most);
        logs[i] = sum;
    }
    double at = rng_uniform(rng) * sum;
    size_t i = 0;
    while (i + 1 < len && logs[i] <= at) {
        i++;
    }
    return i;
}

void regression_update(struct regression *regression,
                       struct block *block,
                       struct rng *rng)
{
    if (block->active) {
        remove_block(regression, block);
    }
    if (regression->len + block->len > TERMS_MAX) {
        return;
    }
    struct schur schur;
    double logs[CANDIDATES + 1];
    size_t priors = AMPLITUDES * block->shapes_len;
    ASSERT(priors > 0);
    size_t inactive = priors * block->variants_len;
    for (size_t v = 0; v < block->variants_len; v++) {
        block->variant = v;
        stage_block(regression, block, &schur);
        for (size_t c = 0; c < priors; c++) {
            set_variances(block, c);
            logs[v * priors + c] = log_evidence(&schur, block->variances);
        }
    }
    logs[inactive] = log((1 - block->prior) / block->prior * (double)inactive);
    size_t drawn = draw_index(logs, inactive + 1, rng);
    if (drawn != inactive) {
        if (block->variant != drawn / priors) {
            block->variant = drawn / priors;
            stage_block(regression, block, &schur);
        }
        set_variances(block, drawn % priors);
        block->active = true;
        regression->len += block->len;
        factorize_from(regression, regression->len - block->len);
    }
}

void regression_draw(struct regression *regression, struct rng *rng, double *fit_out)
{
    struct regression *r = regression;
    double rest[TERMS_MAX];
    memset(fit_out, 0, r->rows * sizeof *fit_out);
    for (size_t t = 0; t < r->len; t++) {
        rest[t] = r->solved[t] + rng_normal(rng);
    }
    for (size_t t = r->len; t-- > 0;) {
        double coefficient = rest[t] / r->factor[t][t];
        const double *column = column_of(r, t);
        r->terms[t].block->coefficients[r->terms[t].index] = coefficient;
        for (size_t u = 0; u < t; u++) {
            rest[u] -= r->factor[t][u] * coefficient;
        }
        for (size_t i = 0; i < r->rows; i++) {
            fit_out[i] += coefficient * column[i];
        }
    }
}
