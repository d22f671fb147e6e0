/* SPDX-License-Identifier: Apache-2.0 */
/* fold_curves.c – collects the points of all folds and emits their mean curve. */
#include "metrics/formats/formats.h"

#include <math.h>
#include <stdlib.h>
#include <strings.h>

#include "base/base.h"
#include "metrics/emit/emit.h"
#include "metrics/name/name.h"

struct fold_point {
    size_t name; /* its place in `names` */
    uint64_t fold;
    double step;
    double value;
    size_t order; /* of arrival */
};

struct fold_curves {
    VEC(char *) names;
    struct map_str places; /* of names, from 1 */
    VEC(struct fold_point) points;
};

/* The last value of a fold so far. */
struct fold_value {
    uint64_t fold;
    double value;
};

struct fold_curves *fold_curves_create(void)
{
    return mem_alloc(sizeof(struct fold_curves));
}

static void forget(struct fold_curves *folds)
{
    for (size_t i = 0; i < folds->names.len; i++) {
        mem_free(folds->names.ptr[i]);
    }
    folds->names.len = 0;
    folds->points.len = 0;
    map_str_fini(&folds->places);
}

void fold_curves_destroy(struct fold_curves *folds)
{
    if (folds != NULL) {
        forget(folds);
        vec_fini(&folds->names);
        vec_fini(&folds->points);
        mem_free(folds);
    }
}

void fold_curves_add(struct fold_curves *folds,
                     struct str name,
                     uint64_t fold,
                     double step,
                     double value)
{
    size_t place = (size_t)(uintptr_t)map_str_get(&folds->places, name);
    if (place == 0) {
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&folds->names, mem_strndup(name.ptr, name.len));
        place = folds->names.len;
        /* NOLINTNEXTLINE(performance-no-int-to-ptr) */
        map_str_set(&folds->places, name, (void *)(uintptr_t)place);
    }
    struct fold_point point = { place - 1, fold, step, value, folds->points.len };
    vec_push(&folds->points, point);
}

/* ---- paths ------------------------------------------------------------------------
 */

uint64_t fold_of_path(const char *path, const char *pattern)
{
    static const char *const words[] = {
        "fold", "cv", "split", "seed", "repeat", "rep"
    };
    for (const char *at = path; *at != '\0'; at++) {
        for (size_t i = 0; i < ARRAY_LEN(words); i++) {
            size_t word = strlen(words[i]);
            if (strncasecmp(at, words[i], word) != 0) {
                continue;
            }
            word += at[word] != '\0' && strchr("_-=", at[word]) != NULL;
            size_t digits = strspn(at + word, "0123456789");
            AUTO_FREE char *said = mem_strndup(at, word + digits);
            if (digits > 0 && strstr(pattern, said) == NULL) {
                return str_hash64(str_from(said)) | 1;
            }
        }
    }
    return 0;
}

/* ---- the mean ---------------------------------------------------------------------
 */

static int by_number(double a, double b)
{
    return (a > b) - (a < b);
}

static int by_size(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

static int by_fold(const void *left, const void *right)
{
    const struct fold_point *a = left;
    const struct fold_point *b = right;
    int order = by_size(a->name, b->name);
    order = order != 0 ? order : by_size(a->fold, b->fold);
    return order != 0 ? order : by_size(a->order, b->order);
}

static int by_step(const void *left, const void *right)
{
    const struct fold_point *a = left;
    const struct fold_point *b = right;
    int order = by_size(a->name, b->name);
    order = order != 0 ? order : by_number(a->step, b->step);
    return order != 0 ? order : by_size(a->order, b->order);
}

/* Counts the points that say no step. */
static void number_steps(struct fold_curves *folds)
{
    struct fold_point *points = folds->points.ptr;
    size_t count = 0;
    qsort(points, folds->points.len, sizeof *points, by_fold);
    for (size_t i = 0; i < folds->points.len; i++) {
        bool same = i > 0 && points[i].name == points[i - 1].name
                    && points[i].fold == points[i - 1].fold;
        count = same ? count + 1 : 0;
        points[i].step = isnan(points[i].step) ? (double)count : points[i].step;
    }
}

static void
emit_point(const char *name, int64_t step, double mean, const struct metric_sink *sink)
{
    struct line_scan scan = scan_begin(sink->names, sink->points, sink->time_ms);
    size_t from = sink->points->items.len;
    struct metric_pair pair = { .name = str_from(name), .value = mean };
    vec_push(&sink->names->pairs, pair);
    scan_set_step(&scan, step);
    name_pairs(&scan);
    scan_settle(&scan, from);
}

/* Points of one name, in the order of their steps. Steps with fractions are counted. */
static void emit_curve(const char *name,
                       const struct fold_point *points,
                       size_t len,
                       const struct metric_sink *sink)
{
    AUTO_VEC VEC(struct fold_value) last = {};
    bool whole = true;
    int64_t step = 0;
    int64_t count = 0;
    for (size_t i = 0; i < len; i++) {
        whole = whole && i64_from_f64(points[i].step, &step) == ERR_OK;
    }
    for (size_t i = 0; i < len; i++) {
        size_t at = 0;
        while (at < last.len && last.ptr[at].fold != points[i].fold) {
            at++;
        }
        if (at == last.len) {
            vec_push(&last, ((struct fold_value){ .fold = points[i].fold }));
        }
        last.ptr[at].value = points[i].value;
        if (i + 1 < len && by_number(points[i + 1].step, points[i].step) == 0) {
            continue;
        }
        double sum = 0;
        for (size_t f = 0; f < last.len; f++) {
            sum += last.ptr[f].value;
        }
        IGNORE_ERR(i64_from_f64(points[i].step, &step), "it is counted then");
        emit_point(name, whole ? step : count, sum / (double)last.len, sink);
        count++;
    }
}

void fold_curves_emit(struct fold_curves *folds, const struct metric_sink *sink)
{
    struct fold_point *points = folds->points.ptr;
    size_t begin = 0;
    if (folds->points.len == 0) {
        return;
    }
    number_steps(folds);
    qsort(points, folds->points.len, sizeof *points, by_step);
    for (size_t i = 1; i <= folds->points.len; i++) {
        if (i == folds->points.len || points[i].name != points[begin].name) {
            emit_curve(folds->names.ptr[points[begin].name], points + begin, i - begin,
                       sink);
            begin = i;
        }
    }
    forget(folds);
}
