/* SPDX-License-Identifier: Apache-2.0 */
/* gp.h – Bayesian optimisation with Gaussian processes. Pure. */
#ifndef SAMPLERS_GP_GP_H
#define SAMPLERS_GP_GP_H

#include "base/base.h"
#include "core/history.h"
#include "core/sampler.h"
#include "core/spec/space.h"
#include "core/spec/sweep_spec.h"
#include "samplers/tpe/axis.h"
#include "samplers/tpe/success_model.h"

/* ---- dense.c: dense linear algebra for Gaussian processes, with SIMD variants.
 *
 * All variants give the same bits: they are one source (dense_body.inc) compiled for
 * different register widths, and each element of a result is summed in a fixed order.
 * Pure, thread-safe.
 *
 * Matrices have rows of `stride` doubles. Their sizes are padded to multiples of
 * DENSE_TILE. */

enum {
    DENSE_TILE = 8
};

static inline size_t dense_pad(size_t n)
{
    return (n + DENSE_TILE - 1) / DENSE_TILE * DENSE_TILE;
}

struct matrix {
    double *at;
    size_t stride;
};

static inline struct matrix matrix_alloc(size_t rows, size_t stride)
{
    return (struct matrix){ mem_alloc_array(rows * stride, sizeof(double)), stride };
}

static inline struct matrix matrix_from(struct matrix m, size_t row, size_t column)
{
    return (struct matrix){ m.at + row * m.stride + column, m.stride };
}

/* Points whose distances matter, by dimension: numbers first, then choices. */
struct dense_points {
    struct matrix x; /* one row a dimension, one column a point */
    size_t len;      /* points, padded */
    size_t numbers;  /* dimensions, already divided by their length scales */
    size_t choices;  /* further dimensions, of which only "equal or not" counts … */
    const double *differs; /* … and that much if not */
};

struct dense_ops {
    const char *name; /* of the variant */

    /* c[r][j] -= the sum over k < len of a[k][r] * b[k][j], r and j < DENSE_TILE. */
    void (*tile)(size_t len, struct matrix a, struct matrix b, struct matrix c);

    /* out[j] = the sum over k < len of weights[k] * b[k][j], j < columns, a multiple of
     * DENSE_TILE. */
    void (*sum)(size_t len,
                const double *weights,
                struct matrix b,
                size_t columns,
                double *out);

    /* The sum of a[i] * b[i]. This and the following functions keep DENSE_TILE
     * interleaved partial sums, and add them at the end. */
    double (*dot)(size_t n, const double *a, const double *b);

    /* With q the squared distance of point i from x (one value a dimension): k[i] =
     * Matérn's kernel of smoothness 5/2 at q, and slope[i] its derivative by q, for
     * i from `from`, a multiple of DENSE_TILE, on. */
    void (*kernel)(const struct dense_points *points,
                   const double *x,
                   size_t from,
                   double *k,
                   double *slope);

    /* out[d] = the sum of weights[i] * (x - point i) in dimension d, a number. */
    void (*lean)(const struct dense_points *points,
                 const double *x,
                 const double *weights,
                 double *out);

    /* sums[d] += the sum of weights[i] * (squared distance of x and point i in
     * dimension d), i from `from` on. */
    void (*spread)(const struct dense_points *points,
                   const double *x,
                   size_t from,
                   const double *weights,
                   double *sums);
};

/* The variants of this program that the processor can run, best last; len_out > 0. */
const struct dense_ops *const *dense_variants(size_t *len_out);

/* The best of them. */
const struct dense_ops *dense_best(void);

/* ---- with any of them; n is a multiple of DENSE_TILE ---- */

/* The upper half of the symmetric c becomes u with c = u'u; the rest of it is left as
 * it was. False: c is not positive definite. */
bool dense_factor(const struct dense_ops *ops, size_t n, struct matrix c);

/* w := the inverse of u', lower half; its upper half becomes 0. */
void dense_invert(const struct dense_ops *ops,
                  size_t n,
                  struct matrix u,
                  struct matrix w);

/* c := -w'w, its upper half and the tiles on the diagonal. */
void dense_square(const struct dense_ops *ops,
                  size_t n,
                  struct matrix w,
                  struct matrix c);

/* out := w x with w lower, given as its transpose. */
void dense_lower_times(const struct dense_ops *ops,
                       size_t n,
                       struct matrix transposed,
                       const double *x,
                       double *out);

/* out := w'x with w lower. */
void dense_upper_times(const struct dense_ops *ops,
                       size_t n,
                       struct matrix w,
                       const double *x,
                       double *out);

void dense_transpose(size_t n, struct matrix from, struct matrix to);

/* ---- process.c: Gaussian process regression. Targets are standardized, and greater is
 * better.
 *
 * The kernel is Matérn 5/2 with a length scale for each dimension. See Rasmussen and
 * Williams, "Gaussian Processes for Machine Learning". */

/* Inputs and targets of a model with numbers + choices dimensions. */
struct dataset {
    size_t numbers, choices;
    size_t len;      /* points … */
    size_t observed; /* … of which the first ones have a value; the others are open */
    struct matrix x; /* one row a dimension, one column a point, padded */
    const double *y; /* `observed` of them */
};

static inline size_t dataset_dims(const struct dataset *data)
{
    return data->numbers + data->choices;
}

/* Hyperparameters are an array of logarithms: the inverse square of each dimension's
 * length scale, then the signal variance, then the noise variance beyond
 * PROCESS_NOISE_LEAST. */
#define PROCESS_NOISE_LEAST 1e-9
/* Beyond these they would overflow. */
#define PROCESS_LOG_MAX 15.0

struct process {
    const struct dense_ops *ops;
    size_t len; /* points, padded */
    size_t dims;
    double variance;
    double noise;    /* variance of an observation */
    double *weights; /* of a squared difference, by dimension */
    double *widths;  /* by which numbers are multiplied: the roots of those, else 1 */
    struct dense_points points;
    struct matrix inverse;    /* of the covariance's lower factor */
    struct matrix transposed; /* the same */
    double *alpha;            /* inverse covariance times the targets */
    double *work;             /* private: 4 * len + dims */
};

/* Open points get their posterior mean as target (kriging believer): they change no
 * mean, but lower the variance around them. */
void process_init(struct process *process,
                  const struct dense_ops *ops,
                  const struct dataset *data,
                  const double *logs);
void process_fini(struct process *process);

struct gp_prediction {
    double mean, deviation;
};

/* At one place, and the derivatives by its numbers. */
struct gp_prediction process_at(const struct process *process,
                                const double *place,
                                double *mean_slope_out,
                                double *deviation_slope_out);

/* At each of n places, n padded: one row a dimension, one column a place. */
void process_at_many(const struct process *process,
                     size_t n,
                     struct matrix places,
                     struct gp_prediction *out);

/* The squared distance of two points of `data`, in length scales. */
double process_distance(const struct process *process,
                        const struct dataset *data,
                        size_t a,
                        size_t b);

/* ---- ray.c: the expected improvement of several objectives along one direction. */

/* Starts at a poor corner and improves every objective. A trial's position on it is
 * that of its least advanced objective. */
struct ray {
    size_t dims; /* objectives */
    double from[OBJECTIVES_MAX];
    double by[OBJECTIVES_MAX]; /* a step, above 0 */
    double reached;            /* the best position so far, in steps */
};

/* The logarithm of the steps that a trial is expected to get further than `reached`,
 * and its derivatives by the mean and deviation of each objective. */
double ray_gain(const struct ray *ray,
                const struct gp_prediction *expected,
                struct gp_prediction *slopes);

/* ---- acquisition.c: the acquisition function: the logarithm of the expected
 * improvement times the probability that all constraints are satisfied. */

struct acquisition {
    const struct process *processes; /* of each objective, then of each constraint */
    size_t objectives, constraints;
    const double *thresholds; /* by constraint: the least target that satisfies it */
    double best;              /* the incumbent; -infinity: no trial is feasible yet */
    const struct ray *ray;    /* the same for several objectives, beside `best` */
};

/* At one place; its derivatives by the place's numbers are written, too. */
double acquisition_at(const struct acquisition *acquisition,
                      const double *place,
                      double *slope_out);

/* At each of n places, n padded: one row a dimension, one column a place. */
void acquisition_at_many(const struct acquisition *acquisition,
                         size_t n,
                         struct matrix places,
                         double *out);

/* ---- bfgs.c: finds a local minimum of a smooth function within bounds. */

/* Returns the value at x and writes the gradient. Where the function is undefined it
 * returns infinity, and the gradient is ignored. */
typedef double (*bfgs_objective_fn)(void *data, const double *x, double *slope_out);

struct bfgs_problem {
    size_t len; /* coordinates */
    const double *low, *high;
    bfgs_objective_fn value;
    void *data;
    double tolerance; /* of the projected gradient */
    double gain_min;  /* a step that improves the value less is the last; may be 0 */
    size_t steps_max;
};

/* Moves x, which must be within the bounds, to a local minimum and returns its value.
 */
double bfgs_minimize(const struct bfgs_problem *problem, double *x);

/* ---- layout.c: the input space of the model. Each parameter with more than one value
 * is a dimension: numbers first, then choices.
 *
 * A number's coordinate is its share of the range on its scale; a choice's is its
 * index. An inactive parameter has a fixed coordinate, so one model covers a
 * conditional space. */

struct layout {
    const struct space *space;
    struct axis *axes; /* one a parameter */
    size_t *axis_of;   /* the parameter of a dimension */
    size_t numbers, choices;
    size_t dims; /* both */
};

void layout_init(struct layout *layout, const struct space *space);
void layout_fini(struct layout *layout);

/* The place of an internal value in dimension d; NaN: inactive. */
double layout_from(const struct layout *layout, size_t d, double v);

/* The place of a pruned point. */
void layout_of(const struct layout *layout, const double *x, double *place_out);

/* ---- candidates.c: a batch of candidate points and their scores.
 *
 * A candidate also has values for its inactive parameters, since a move may activate
 * them. */

/* Inputs for scoring a candidate. */
struct scorer {
    const struct suggest_request *request;
    const struct layout *layout;
    const struct acquisition *acquisition; /* NULL: the same everywhere */
    const struct success_model *success;
    double log_success_min; /* below it a point is the last resort */
};

/* Subtracted from the score where trials fail; exceeds any difference of acquisition
 * values. */
#define FAILURE_PENALTY 1e9

/* A scorer without an acquisition function, which borrows *success_out. */
struct scorer scorer_of(const struct suggest_request *request,
                        const struct layout *layout,
                        struct success_model *success_out);

struct gp_candidates {
    size_t len, capacity;
    size_t width;  /* parameters */
    double *raw;   /* rows of points … */
    double *x;     /* … the same, pruned */
    double *score; /* -infinite: may not be suggested */
};

void gp_candidates_init(struct gp_candidates *candidates,
                        size_t capacity,
                        size_t width);
void gp_candidates_fini(struct gp_candidates *candidates);

static inline double *gp_candidates_raw(const struct gp_candidates *candidates,
                                        size_t i)
{
    return candidates->raw + i * candidates->width;
}

static inline double *gp_candidates_point(const struct gp_candidates *candidates,
                                          size_t i)
{
    return candidates->x + i * candidates->width;
}

/* Copies the active values of a pruned point to candidate i. */
void gp_candidates_keep(struct gp_candidates *candidates, size_t i, const double *x);

/* Computes x and the score of all candidates from their raw values, which are repaired
 * if they violate a relation. */
void gp_candidates_score(struct gp_candidates *candidates, const struct scorer *scorer);

/* The best one, the first of equals; len > 0. */
size_t gp_candidates_best(const struct gp_candidates *candidates);

/* ---- expect.c: ranks noisy trials by a model of all results, which separates good
 * points from lucky runs. */

struct expected_trial {
    uint32_t row; /* of the history */
    double loss;  /* posterior mean */
    double bound; /* pessimistic: one standard deviation worse */
};

/* Ranks the finished trials by `bound`, the best first, and returns their number.
 * Returns 0 if the model finds no noise (or roughness that looks like it), or if there
 * are too few trials. The caller frees *out.
 *
 * Pass at most TRAINING_BEST + TRAINING_LATEST trials (training_set.c): of more, the
 * model is trained on the best, which are also the luckiest. */
size_t expect_trials(const struct space *space,
                     const struct history *history,
                     struct expected_trial **out);

/* ---- fit.c: maximum a posteriori estimation of a Gaussian process's hyperparameters.
 */

struct fit {
    const struct dense_ops *ops;
    const struct dataset *data;
    size_t len, dims;     /* as padded */
    struct matrix x;      /* places, scaled */
    struct matrix c;      /* the covariance, then its factor */
    struct matrix slopes; /* of the kernel */
    struct matrix inverse, square;
    double *work;
};

void fit_init(struct fit *fit, const struct dense_ops *ops, const struct dataset *data);
void fit_fini(struct fit *fit);

/* The negative log likelihood of the log hyperparameters (process.c), and its gradient.
 * Infinite if the covariance is singular. */
double
fit_negative_log_likelihood(struct fit *fit, const double *logs, double *slope_out);

/* The same with the priors added. */
double fit_loss(struct fit *fit, const double *logs, double *slope_out);

/* Writes the dims + 2 log hyperparameters that minimize fit_loss. */
void fit_find(struct fit *fit, double *logs_out);
/* The same from a start, until a step gains less than gain_min. Returns the loss. */
double fit_improve(struct fit *fit, double *logs, double gain_min);

/* ---- log_ei.c: log expected improvement and log normal CDF, with derivatives. */

struct log_ei {
    double log;          /* of the expected improvement, in standard deviations */
    double by_mean;      /* its derivative by the mean's distance from the best, … */
    double by_deviation; /* … and by the deviation, both in deviations */
};

/* z: by how many deviations the mean is above the best. Exact for any finite z. */
struct log_ei log_ei_at(double z);

/* The logarithm of the probability that a normal variable is below z, and its
 * derivative. */
double log_normal_cdf(double z, double *slope_out);

/* The same of LOG_CDF_LANES numbers at once. */
enum {
    LOG_CDF_LANES = 8
};
void log_normal_cdf_lanes(const double *z, double *logs_out, double *slopes_out);

/* ---- training_set.c: the training trials of a Gaussian process, and their targets. */

enum {
    TRAINING_BEST = 100,  /* a long history is cut to this many best … */
    TRAINING_LATEST = 200 /* … and this many latest trials */
};

struct training_set {
    size_t len;
    uint32_t *rows; /* of the history, ascending */
    size_t objectives;
    size_t constraints; /* on results */
    double *targets; /* by each objective, then by each constraint, one for each trial:
                      more is better; mean 0 and variance 1 */
    double *thresholds; /* by constraint: the least target that satisfies it */
    bool *allowed;      /* by trial: all constraints are satisfied */
};

static inline size_t training_outputs(const struct training_set *training)
{
    return training->objectives + training->constraints;
}

/* The targets of one output. Objectives come first, then constraints. */
static inline const double *training_targets(const struct training_set *training,
                                             size_t output)
{
    return training->targets + output * training->len;
}

/* The last step of the longest of the first `rows` rows that finished; 0: none. */
int64_t training_last_step(const struct history *history, size_t rows);

enum row_outcome {
    ROW_NONE,   /* no information about the point */
    ROW_RESULT, /* the trial ran to its end */
    ROW_STOPPED /* the trial was pruned */
};

/* Classifies a row. A fast program may reach its last step although it was pruned. */
enum row_outcome
row_outcome(const struct history *history, size_t row, size_t rows, int64_t last_step);

/* Built from the first `rows` rows. history may be NULL. */
void training_set_init(struct training_set *training,
                       const struct history *history,
                       size_t rows);
void training_set_fini(struct training_set *training);

/* ---- dataset.c: builds the inputs of a Gaussian process from trials. */

/* The trials of the training set, then open_len rows of open points. The caller sets
 * the targets, `y`. */
void dataset_init(struct dataset *data,
                  const struct layout *layout,
                  const struct history *history,
                  const struct training_set *training,
                  const double *open,
                  size_t open_len);
void dataset_fini(struct dataset *data);

#endif
