/* SPDX-License-Identifier: Apache-2.0 */
/* recording.c – reads recorded trainings, and interpolates them at any point.
 *
 * Between the points of a grid the mean curve is interpolated multilinearly, in
 * logarithms, and so are the deviations of one random seed at each corner. No model is
 * fitted, because that would favour samplers that use the same kind of model. Where
 * trainings were recorded at random points, the nearest one is taken as it is. */
#include "bench/samplers/recording.h"

#include <math.h>
#include <string.h>

#include "base/json.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "base/sys/fsx.h"
#include "base/vec.h"

enum {
    DIMS_MAX = 16
};

#define FILE_BYTES_MAX ((size_t)64 * 1024 * 1024)
/* In means, diverged runs count as this loss, which is above any that is learning. */
#define DIVERGED 200.0

struct family {
    const json_t *params, *runs;
    size_t first, dims; /* its parameters in the space */
    size_t rows, seeds; /* of `runs` */
    size_t levels[DIMS_MAX];
    bool interpolated[DIMS_MAX];
    double **mean_logs; /* by row and report: the mean log loss of the seeds */
    double *points;     /* rows of `dims`; NULL: the runs are a grid */
};

struct recording {
    json_t *doc;
    VEC(struct family) families; /* of several, parameter 0 chooses one */
};

static const char *text_of(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

static const json_t *run_of(const struct family *family, size_t row, size_t seed)
{
    return json_array_get(json_array_get(family->runs, row), seed);
}

static size_t reports_of(const struct family *family, size_t row)
{
    return json_array_size(json_object_get(run_of(family, row, 0), "step"));
}

static double loss_of(const json_t *run, size_t report)
{
    const json_t *value = json_array_get(json_object_get(run, "value"), report);
    return json_is_null(value) ? (double)NAN : json_number_value(value);
}

static double log_of(double loss)
{
    return log(MIN_OF(loss, DIVERGED));
}

static double *mean_logs_of(const struct family *family, size_t row)
{
    size_t len = reports_of(family, row);
    double *means = mem_alloc_array(len, sizeof *means);
    for (size_t seed = 0; seed < family->seeds; seed++) {
        for (size_t i = 0; i < len; i++) {
            means[i] +=
                log_of(loss_of(run_of(family, row, seed), i)) / (double)family->seeds;
        }
    }
    return means;
}

static struct family read_family(const json_t *json, size_t first)
{
    const json_t *points = json_object_get(json, "points");
    struct family family = { .params = json_object_get(json, "params"),
                             .runs = json_object_get(json, "runs"),
                             .first = first };
    family.dims = json_array_size(family.params);
    family.rows = json_array_size(family.runs);
    family.seeds = json_array_size(json_array_get(family.runs, 0));
    ASSERT(family.dims <= DIMS_MAX && family.seeds > 0);
    for (size_t d = 0; d < family.dims; d++) {
        const json_t *param = json_array_get(family.params, d);
        family.levels[d] = json_array_size(json_object_get(param, "choices"));
        family.interpolated[d] = strcmp(text_of(param, "kind"), "float") == 0;
    }
    family.mean_logs = mem_alloc_array(family.rows, sizeof *family.mean_logs);
    for (size_t row = 0; row < family.rows; row++) {
        family.mean_logs[row] = mean_logs_of(&family, row);
    }
    if (points != NULL) {
        family.points = mem_alloc_array(family.rows * family.dims, sizeof(double));
    }
    for (size_t i = 0; points != NULL && i < family.rows * family.dims; i++) {
        const json_t *point = json_array_get(points, i / family.dims);
        family.points[i] = json_number_value(json_array_get(point, i % family.dims));
    }
    return family;
}

enum err_code recording_read(const char *path, struct recording **out, struct err *err)
{
    const struct json_limits limits = { .bytes = FILE_BYTES_MAX, .depth = 16 };
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(FILE_BYTES_MAX);
    json_t *AUTO_JSON doc = NULL;
    const json_t *families = NULL;
    enum err_code code = fsx_read_file(path, &text, err);
    code = code == ERR_OK ? json_parse_within(strbuf_str(&text), &limits, &doc, err)
                          : code;
    code =
        code == ERR_OK ? json_get_array(doc, "families", path, &families, err) : code;
    if (code != ERR_OK) {
        return code;
    }
    struct recording *recording = mem_alloc(sizeof *recording);
    size_t first = json_array_size(families) > 1 ? 1 : 0;
    recording->doc = json_incref(doc);
    for (size_t f = 0; f < json_array_size(families); f++) {
        struct family family = read_family(json_array_get(families, f), first);
        vec_push(&recording->families, family);
        first += family.dims;
    }
    *out = recording;
    return ERR_OK;
}

void recording_destroy(struct recording *recording)
{
    if (recording == NULL) {
        return;
    }
    for (size_t f = 0; f < recording->families.len; f++) {
        struct family *family = &recording->families.ptr[f];
        for (size_t row = 0; row < family->rows; row++) {
            mem_free(family->mean_logs[row]);
        }
        mem_free(family->mean_logs);
        mem_free(family->points);
    }
    vec_fini(&recording->families);
    json_decref(recording->doc);
    mem_free(recording);
}

/* ---- the space ---- */

static void print_choices(size_t len, struct strbuf *out)
{
    for (size_t i = 0; i < len; i++) {
        strbuf_addf(out, "%s%zu", i == 0 ? "choice: [" : ", ", i);
    }
    strbuf_adds(out, "]");
}

static void print_param(const struct family *family, size_t d, struct strbuf *out)
{
    const json_t *param = json_array_get(family->params, d);
    strbuf_addf(out, "%s: {", text_of(param, "name"));
    if (family->interpolated[d]) {
        strbuf_addf(out, "float: [0, %zu]", family->levels[d] - 1);
    } else {
        print_choices(family->levels[d], out);
    }
    if (strcmp(text_of(param, "kind"), "cat") == 0) {
        strbuf_adds(out, ", ordered: false");
    }
}

char *recording_space(const struct recording *recording)
{
    struct strbuf AUTO_STRBUF text = STRBUF_INIT(JSON_BYTES_MAX);
    bool several = recording->families.len > 1;
    if (several) {
        strbuf_adds(&text, "{family: {");
        print_choices(recording->families.len, &text);
        strbuf_adds(&text, ", ordered: false}");
    }
    for (size_t f = 0; f < recording->families.len; f++) {
        for (size_t d = 0; d < recording->families.ptr[f].dims; d++) {
            strbuf_adds(&text, text.len == 0 ? "{" : ", ");
            print_param(&recording->families.ptr[f], d, &text);
            if (several) {
                strbuf_addf(&text, ", when: family == %zu", f);
            }
            strbuf_adds(&text, "}");
        }
    }
    strbuf_adds(&text, "}");
    return strbuf_take(&text);
}

double *recording_guess(const struct recording *recording)
{
    const struct family *last = &recording->families.ptr[recording->families.len - 1];
    double *x = mem_alloc_array(last->first + last->dims, sizeof *x);
    for (size_t f = 0; f < recording->families.len; f++) {
        const struct family *family = &recording->families.ptr[f];
        for (size_t d = 0; d < family->dims; d++) {
            const json_t *param = json_array_get(family->params, d);
            x[family->first + d] = json_number_value(json_object_get(param, "guess"));
        }
    }
    return x;
}

/* ---- values ---- */

static size_t nearest_point(const struct family *family, const double *x)
{
    size_t nearest = 0;
    double least = HUGE_VAL;
    for (size_t row = 0; row < family->rows; row++) {
        double sum = 0;
        for (size_t d = 0; d < family->dims; d++) {
            double apart = (x[d] - family->points[row * family->dims + d])
                           / (double)(family->levels[d] - 1);
            sum += apart * apart;
        }
        nearest = sum < least ? row : nearest;
        least = fmin(least, sum);
    }
    return nearest;
}

/* A point as a weighted sum of rows. */
struct blend {
    const struct family *family;
    size_t nearest;
    size_t len;
    size_t *rows;
    double *weights;
};

static void blend_grid(struct blend *blend, const double *x)
{
    const struct family *family = blend->family;
    for (size_t d = 0; d < family->dims; d++) {
        size_t below = (size_t)x[d];
        double above = x[d] - (double)below;
        size_t len = blend->len;
        blend->nearest = blend->nearest * family->levels[d] + below + (above > 0.5);
        for (size_t i = 0; i < len; i++) {
            blend->rows[i] = blend->rows[i] * family->levels[d] + below;
            if (above > 0) {
                blend->rows[blend->len] = blend->rows[i] + 1;
                blend->weights[blend->len++] = blend->weights[i] * above;
                blend->weights[i] *= 1 - above;
            }
        }
    }
}

static struct blend blend_at(const struct recording *recording, const double *x)
{
    size_t chosen = recording->families.len > 1 ? (size_t)x[0] : 0;
    const struct family *family = &recording->families.ptr[chosen];
    size_t corners = (size_t)1 << family->dims;
    struct blend blend = { .family = family,
                           .len = 1,
                           .rows = mem_alloc_array(corners, sizeof *blend.rows),
                           .weights = mem_alloc_array(corners, sizeof(double)) };
    blend.weights[0] = 1;
    if (family->points != NULL) {
        blend.rows[0] = blend.nearest = nearest_point(family, x + family->first);
    } else {
        blend_grid(&blend, x + family->first);
    }
    return blend;
}

static void blend_fini(struct blend *blend)
{
    mem_free(blend->rows);
    mem_free(blend->weights);
}

static double blend_log(const struct blend *blend, size_t report)
{
    double sum = 0;
    for (size_t i = 0; i < blend->len; i++) {
        sum += blend->weights[i] * blend->family->mean_logs[blend->rows[i]][report];
    }
    return sum;
}

double recording_least(const struct recording *recording)
{
    double least = HUGE_VAL;
    for (size_t f = 0; f < recording->families.len; f++) {
        const struct family *family = &recording->families.ptr[f];
        for (size_t row = 0; row < family->rows; row++) {
            least = fmin(least, family->mean_logs[row][reports_of(family, row) - 1]);
        }
    }
    return exp(least);
}

double recording_value(const struct recording *recording, const double *x)
{
    struct blend blend = blend_at(recording, x);
    double value = exp(blend_log(&blend, reports_of(blend.family, blend.nearest) - 1));
    blend_fini(&blend);
    return value;
}

/* The log loss at a report, when each row has the seed that `draw` picks. */
static double noisy_log(const struct blend *blend, size_t report, uint64_t draw)
{
    const struct family *family = blend->family;
    struct rng rng = rng_stream(draw, 0, STR_LIT("seeds"), RNG_TEST);
    double noise = 0;
    double squares = 0;
    double least = HUGE_VAL;
    for (size_t i = 0; i < blend->len; i++) {
        size_t row = blend->rows[i];
        double loss =
            loss_of(run_of(family, row, rng_below(&rng, family->seeds)), report);
        if (row == blend->nearest && isnan(loss)) {
            return loss;
        }
        noise += blend->weights[i] * (log_of(loss) - family->mean_logs[row][report]);
        squares += blend->weights[i] * blend->weights[i];
        least = fmin(least, log_of(loss));
    }
    /* Averaging would shrink the noise. Undoing that must not invent a good result next
     * to a run that diverged. */
    return fmax(least, blend_log(blend, report) + noise / sqrt(squares));
}

struct sim_curve
recording_train(const struct recording *recording, const double *x, uint64_t draw)
{
    struct blend blend = blend_at(recording, x);
    const json_t *run = run_of(blend.family, blend.nearest, 0);
    size_t len = reports_of(blend.family, blend.nearest);
    double seconds = json_number_value(json_object_get(run, "seconds"));
    struct sim_curve out = { .seconds = mem_alloc_array(len, sizeof(double)) };
    for (size_t i = 0; i < len; i++) {
        const json_t *step = json_array_get(json_object_get(run, "step"), i);
        out.objective = exp(noisy_log(&blend, i, draw));
        (void)curve_add(&out.curve, json_integer_value(step), out.objective);
        out.seconds[i] = seconds * (double)(i + 1) / (double)len;
    }
    blend_fini(&blend);
    return out;
}
