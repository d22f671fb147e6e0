/* SPDX-License-Identifier: Apache-2.0 */
/* test_gp_golden.c – likelihoods, predictions and the expected improvement against
 * those of Optuna 4.8 (tests/golden/README.md), 39 cases of eight kinds of parameters,
 * alone and joint. */
#include "tests/lib/test.h"

#include "base/json.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "core/spec/logscale.h"
#include "samplers/gp/gp.h"

#include <math.h>

#define TOLERANCE     1e-9
#define TOLERANCE_FIT 1e-3

/* A case in the form that the model takes. */
struct seen_case {
    const json_t *golden;
    const char *id;
    struct dataset data;
    double *y;
    double *logs;
};

static double at(const json_t *array, size_t i)
{
    return json_number_value(json_array_get(array, i));
}

static const json_t *field(const struct seen_case *c, const char *name)
{
    return json_object_get(c->golden, name);
}

static void
check(const struct seen_case *c, const char *what, double got, double wanted)
{
    double scale = MAX_OF(fabs(wanted), 1);
    if (!(fabs(got - wanted) <= TOLERANCE * scale)) {
        fail_msg("%s: %s: %.17g, expected %.17g", c->id, what, got, wanted);
    }
}

/* Rows of points as columns, behind those that are there. */
static void add_points(struct dataset *data, const json_t *points)
{
    for (size_t i = 0; i < json_array_size(points); i++) {
        const json_t *point = json_array_get(points, i);
        for (size_t d = 0; d < json_array_size(point); d++) {
            data->x.at[d * data->x.stride + data->len] = at(point, d);
        }
        data->len++;
    }
}

static void case_init(struct seen_case *c, const json_t *golden)
{
    *c = (struct seen_case){ .golden = golden };
    c->id = json_string_value(field(c, "id"));
    const json_t *categorical = field(c, "categorical");
    size_t dims = json_array_size(categorical);
    for (size_t d = 0; d < dims; d++) {
        bool choice = json_is_true(json_array_get(categorical, d));
        assert_true(choice || c->data.choices == 0);
        *(choice ? &c->data.choices : &c->data.numbers) += 1;
    }
    const json_t *running = json_object_get(field(c, "liar"), "running");
    size_t observed = json_array_size(field(c, "y"));
    size_t room = dense_pad(observed + json_array_size(running));
    c->data.x.stride = room;
    c->data.x.at = mem_alloc_array(dims * room, sizeof(double));
    c->y = mem_alloc_array(room, sizeof(double));
    c->data.y = c->y;
    for (size_t i = 0; i < observed; i++) {
        c->y[i] = at(field(c, "y"), i);
    }
    add_points(&c->data, field(c, "X"));
    c->data.observed = observed;
    const json_t *theta = field(c, "theta");
    c->logs = mem_alloc_array(dims + 2, sizeof(double));
    for (size_t d = 0; d < dims; d++) {
        c->logs[d] = logscale_log(at(json_object_get(theta, "w"), d));
    }
    c->logs[dims] = logscale_log(json_number_value(json_object_get(theta, "scale")));
    c->logs[dims + 1] = logscale_log(json_number_value(json_object_get(theta, "noise"))
                                     - PROCESS_NOISE_LEAST);
}

static void case_fini(struct seen_case *c)
{
    mem_free(c->data.x.at);
    mem_free(c->y);
    mem_free(c->logs);
}

static void for_all(void (*check_case)(struct seen_case *c))
{
    json_t *AUTO_JSON golden = json_load_file(GOLDEN "/gp.json", 0, NULL);
    const json_t *cases = json_object_get(golden, "cases");
    assert_int_equal(json_array_size(cases), 39);
    for (size_t i = 0; i < json_array_size(cases); i++) {
        struct seen_case c;
        case_init(&c, json_array_get(cases, i));
        check_case(&c);
        case_fini(&c);
    }
}

/* ---- likelihood ---- */

static void check_likelihood(struct seen_case *c)
{
    struct fit fit;
    size_t dims = dataset_dims(&c->data);
    double *AUTO_FREE slope = mem_alloc_array(dims + 2, sizeof *slope);
    fit_init(&fit, dense_best(), &c->data);
    check(c, "likelihood", -fit_negative_log_likelihood(&fit, c->logs, slope),
          json_number_value(field(c, "lml")));
    /* Theirs is by the logarithm of all noise, ours of what is beyond the least. */
    for (size_t d = 0; d < dims + 1; d++) {
        check(c, "its slope", -slope[d], at(field(c, "lml_grad"), d));
    }
    check(c, "loss", fit_loss(&fit, c->logs, slope),
          json_number_value(field(c, "loss")));
    /* Theirs takes another least noise off. */
    double noise = json_number_value(json_object_get(field(c, "theta"), "noise"));
    slope[dims + 1] *= (noise - 1e-6) / (noise - PROCESS_NOISE_LEAST);
    for (size_t d = 0; d < dims + 2; d++) {
        check(c, "slope of the loss", slope[d], at(field(c, "loss_grad"), d));
    }
    fit_fini(&fit);
}

static void likelihoods_agree(void **)
{
    for_all(check_likelihood);
}

/* A fit ends where Optuna's ends if that goes on to the bottom. */
static void check_fit(struct seen_case *c)
{
    struct fit fit;
    size_t dims = dataset_dims(&c->data);
    double *AUTO_FREE logs = mem_alloc_array(2 * (dims + 2), sizeof *logs);
    const json_t *tight = json_object_get(field(c, "fit"), "tight");
    if (tight == NULL) {
        return;
    }
    fit_init(&fit, dense_best(), &c->data);
    fit_find(&fit, logs);
    double loss = fit_loss(&fit, logs, logs + dims + 2);
    double wanted = json_number_value(json_object_get(tight, "loss"));
    if (!(fabs(loss - wanted) <= TOLERANCE_FIT)) {
        fail_msg("%s: loss of the fit: %.17g, expected %.17g", c->id, loss, wanted);
    }
    fit_fini(&fit);
}

static void fits_agree(void **)
{
    for_all(check_fit);
}

/* ---- predictions ---- */

static void check_predictions(struct seen_case *c, const json_t *wanted)
{
    struct process process;
    size_t dims = dataset_dims(&c->data);
    double best = json_number_value(field(c, "threshold"));
    double *AUTO_FREE place = mem_alloc_array(3 * dims, sizeof *place);
    double *mean_slope = place + dims;
    double *deviation_slope = place + 2 * dims;
    const json_t *points = field(c, "points");
    process_init(&process, dense_best(), &c->data, c->logs);
    for (size_t i = 0; i < json_array_size(points); i++) {
        for (size_t d = 0; d < dims; d++) {
            place[d] = at(json_array_get(points, i), d);
        }
        struct gp_prediction e =
            process_at(&process, place, mean_slope, deviation_slope);
        struct log_ei gain = log_ei_at((e.mean - best) / e.deviation);
        check(c, "mean", e.mean, at(json_object_get(wanted, "mean"), i));
        check(c, "variance", e.deviation * e.deviation,
              at(json_object_get(wanted, "var"), i));
        check(c, "improvement", gain.log + logscale_log(e.deviation),
              at(json_object_get(wanted, "logei"), i));
        const json_t *slope = json_array_get(json_object_get(wanted, "logei_grad"), i);
        for (size_t d = 0; d < c->data.numbers; d++) {
            double up =
                gain.by_mean * mean_slope[d] + gain.by_deviation * deviation_slope[d];
            assert_true(isfinite(up));
            if (json_is_number(json_array_get(slope, d))) {
                check(c, "slope of the improvement", up / e.deviation, at(slope, d));
            }
        }
    }
    process_fini(&process);
}

static void check_model(struct seen_case *c)
{
    check_predictions(c, c->golden);
    const json_t *liar = field(c, "liar");
    for (size_t i = 0; i < json_array_size(json_object_get(liar, "running")); i++) {
        c->y[c->data.observed++] = json_number_value(field(c, "threshold"));
    }
    add_points(&c->data, json_object_get(liar, "running"));
    check_predictions(c, liar);
}

static void predictions_agree(void **)
{
    for_all(check_model);
}

/* ---- the normal distribution ---- */

static void tails_agree(void **)
{
    json_t *AUTO_JSON golden = json_load_file(GOLDEN "/gp.json", 0, NULL);
    const struct seen_case c = { .golden = golden, .id = "tails" };
    for (size_t i = 0; i < json_array_size(field(&c, "log_h")); i++) {
        const json_t *row = json_array_get(field(&c, "log_h"), i);
        struct log_ei gain = log_ei_at(at(row, 0));
        check(&c, "improvement", gain.log, at(row, 1));
        if (json_is_number(json_array_get(row, 2))) {
            check(&c, "its slope", gain.by_mean, at(row, 2));
        }
        row = json_array_get(field(&c, "log_Phi"), i);
        double slope = 0;
        check(&c, "mass", log_normal_cdf(at(row, 0), &slope), at(row, 1));
        /* Theirs is off by 7e-7 far out. */
        assert_true(fabs(slope - at(row, 2)) <= 1e-6 * (1 + slope));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(likelihoods_agree),
        TEST(fits_agree),
        TEST(predictions_agree),
        TEST(tails_agree),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
