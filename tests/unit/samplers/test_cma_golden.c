/* SPDX-License-Identifier: Apache-2.0 */
/* test_cma_golden.c – how the distribution of `cmaes` learns, against states of the
 * package cmaes, and coordinates against Optuna's (tests/golden/README.md). */
#include "tests/lib/test.h"

#include "base/json.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "samplers/cma/internal.h"
#include "tests/unit/core/spec_rig.h"

#include <math.h>
#include <string.h>

#define TOLERANCE 1e-9

static json_t *golden;

static double number_at(const json_t *array, size_t i)
{
    return json_number_value(json_array_get(array, i));
}

static void check(double got, double wanted, const char *id, const char *what)
{
    double scale = MAX_OF(fabs(wanted), 1);
    if (!(fabs(got - wanted) <= TOLERANCE * scale)) {
        fail_msg("%s, %s: %.17g, expected %.17g", id, what, got, wanted);
    }
}

static void
check_array(const double *got, const json_t *wanted, const char *id, const char *what)
{
    for (size_t i = 0; i < json_array_size(wanted); i++) {
        check(got[i], number_at(wanted, i), id, what);
    }
}

static void check_rates(const struct evolution *e, const json_t *wanted, const char *id)
{
    const struct evolution_rates *rates = &e->rates;
    const struct {
        const char *name;
        double got;
    } all[] = { { "mu_eff", rates->mass },        { "c1", rates->rank_one },
                { "cmu", rates->rank_mu },        { "cc", rates->path_c },
                { "c_sigma", rates->path_sigma }, { "d_sigma", rates->damping },
                { "chi", rates->expected } };
    check_array(rates->weight, json_object_get(wanted, "weights"), id, "weights");
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        check(all[i].got, json_number_value(json_object_get(wanted, all[i].name)), id,
              all[i].name);
    }
}

static void check_state(const struct evolution *e, const json_t *wanted, const char *id)
{
    const json_t *covariance = json_object_get(wanted, "C");
    check(e->sigma, json_number_value(json_object_get(wanted, "sigma")), id, "sigma");
    check_array(e->mean, json_object_get(wanted, "mean"), id, "mean");
    check_array(e->path_sigma, json_object_get(wanted, "p_sigma"), id, "p_sigma");
    check_array(e->path_c, json_object_get(wanted, "p_c"), id, "p_c");
    if (e->separable) {
        check_array(e->covariance, covariance, id, "C");
        return;
    }
    for (size_t i = 0; i < e->dims; i++) {
        check_array(e->covariance + i * e->dims, json_array_get(covariance, i), id,
                    "C");
    }
}

/* Writes the points of a generation, the best first, equal ones in their order. */
static void sort_points(const struct evolution *e, const json_t *told, double *points)
{
    const json_t *xs = json_object_get(told, "x");
    const json_t *values = json_object_get(told, "values");
    for (size_t i = 0; i < e->population; i++) {
        size_t place = 0;
        for (size_t j = 0; j < e->population; j++) {
            double other = number_at(values, j);
            double own = number_at(values, i);
            place += other < own || (other == own && j < i);
        }
        for (size_t k = 0; k < e->dims; k++) {
            points[place * e->dims + k] = number_at(json_array_get(xs, i), k);
        }
    }
}

/* Keeps a margin for each discrete coordinate: its levels are 0, step, 2 step … 1. */
static void keep_margins(struct evolution *e, const json_t *steps, double *stretch)
{
    for (size_t k = 0; k < e->dims; k++) {
        double step = number_at(steps, k);
        if (step > 0) {
            double last = nearbyint(1 / step) - 1; /* cuts lie midway between levels */
            double above = ceil(e->mean[k] / step - 0.5);
            double low = MAX_OF(0, above - 1);
            double high = MAX_OF(0, above);
            low = MIN_OF(last, low);
            high = MIN_OF(last, high);
            margin_keep(e, k, (low + 0.5) * step, (high + 0.5) * step, &stretch[k]);
        }
    }
}

static void check_run(const json_t *run)
{
    const char *id = json_string_value(json_object_get(run, "id"));
    const char *kind = json_string_value(json_object_get(run, "kind"));
    const json_t *generations = json_object_get(run, "generations");
    size_t dims = (size_t)json_integer_value(json_object_get(run, "n"));
    size_t population = (size_t)json_integer_value(json_object_get(run, "population"));
    struct evolution e;
    struct lra lra;
    evolution_init(&e, dims, population, strcmp(kind, "sep") == 0);
    lra_init(&lra, dims);
    double *AUTO_FREE points = mem_alloc_array(population * dims, sizeof *points);
    double *AUTO_FREE stretch = mem_alloc_array(dims, sizeof *stretch);
    for (size_t k = 0; k < dims; k++) {
        points[k] = number_at(json_object_get(run, "mean"), k);
        stretch[k] = 1;
    }
    evolution_begin(&e, points, json_number_value(json_object_get(run, "sigma")));
    check_rates(&e, json_object_get(run, "constants"), id);
    for (size_t g = 0; g < json_array_size(generations); g++) {
        const json_t *told = json_array_get(generations, g);
        const json_t *after = json_object_get(told, "after");
        sort_points(&e, told, points);
        if (strcmp(kind, "lr") == 0) {
            lra_learn(&lra, &e, points);
            const double rates[] = { lra.place.rate, lra.shape.rate };
            check_array(rates, json_object_get(after, "eta"), id, "eta");
        } else {
            evolution_learn(&e, points);
        }
        if (strcmp(kind, "margin") == 0) {
            keep_margins(&e, json_object_get(run, "steps"), stretch);
            check_array(stretch, json_object_get(after, "A"), id, "A");
        }
        check_state(&e, after, id);
    }
    lra_fini(&lra);
    evolution_fini(&e);
}

static void learns_as_the_package(void **)
{
    const json_t *runs = json_object_get(golden, "runs");
    assert_int_equal(json_array_size(runs), 16);
    for (size_t i = 0; i < json_array_size(runs); i++) {
        check_run(json_array_get(runs, i));
    }
}

/* ---- coordinates ---- */

static struct sweep_spec *space_of(const json_t *param)
{
    const json_t *step = json_object_get(param, "step");
    bool log = json_is_true(json_object_get(param, "log"));
    char *AUTO_FREE steps = json_is_number(step) && !log
                                ? mem_printf(", step: %.17g", json_number_value(step))
                                : mem_strdup("");
    char *AUTO_FREE text = mem_printf("  p: {%s: [%.17g, %.17g]%s%s}\n",
                                      json_string_value(json_object_get(param, "type")),
                                      json_number_value(json_object_get(param, "low")),
                                      json_number_value(json_object_get(param, "high")),
                                      log ? ", scale: log" : "", steps);
    return spec_rig_space(text, "");
}

static void check_param(const json_t *param)
{
    struct sweep_spec *spec = space_of(param);
    struct coords coords;
    struct history history;
    coords_init(&coords, spec->space);
    history_init(&history, 1);
    const json_t *units = json_object_get(param, "unit");
    for (size_t i = 0; i < json_array_size(units); i++) {
        double at = number_at(units, i);
        double value = 0;
        coords_put(&coords, &at, &value);
        check(value, number_at(json_object_get(param, "value"), i), "encode", "value");
        history_add(&history, (struct history_row){ .state = TRIAL_FINISHED }, &value);
        coords_of(&coords, &history, i, &at);
        check(at, number_at(json_object_get(param, "unit_of_value"), i), "encode",
              "unit");
    }
    history_fini(&history);
    coords_fini(&coords);
    sweep_spec_destroy(spec);
}

static void coordinates_as_optuna(void **)
{
    const json_t *params = json_object_get(golden, "encode");
    assert_int_equal(json_array_size(params), 6);
    for (size_t i = 0; i < json_array_size(params); i++) {
        check_param(json_array_get(params, i));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(learns_as_the_package),
        TEST(coordinates_as_optuna),
    };
    json_error_t error;
    golden = json_load_file(GOLDEN "/cma.json", 0, &error);
    int failed = golden == NULL ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
    json_decref(golden);
    return failed;
}
