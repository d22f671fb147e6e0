/* SPDX-License-Identifier: Apache-2.0 */
/* pareto_volume.c – hypervolume, and greedy subset selection by it.
 *
 * Two objectives: a sum of strips. Three: a sweep along the first objective that
 * maintains the area of the other two. More: the sum of each result's exclusive
 * contribution among the earlier ones, which is a hypervolume with one objective less
 * (While, Bradstreet and Barone, "A fast way of calculating exact hypervolumes", IEEE
 * TEC 16, 2012). */
#include "core/pareto_internal.h"

#include <math.h>

#include "base/base.h"
#include "base/minmax.h"

/* ---- two objectives ---- */

static double strips(const struct pareto_row *rows, size_t len, const double *reference)
{
    double volume = 0;
    double least = reference[1];
    for (size_t i = 0; i < len; i++) {
        const double *at = rows[i].at;
        if (at[1] < least) {
            volume += (reference[0] - at[0]) * (least - at[1]);
            least = at[1];
        }
    }
    return volume;
}

/* ---- three ---- */

struct stair {
    double x, y;
};

/* The border of an area: x ascends, y descends, between an outermost one on each side.
 */
struct stairs {
    struct stair *at;
    size_t len;
};

/* The first one beyond x. */
static size_t beyond(const struct stairs *stairs, double x)
{
    size_t low = 1;
    size_t high = stairs->len - 1;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (stairs->at[middle].x > x) {
            high = middle;
        } else {
            low = middle + 1;
        }
    }
    return low;
}

/* Adds a corner; gives how much the area grows. */
static double add_stair(struct stairs *stairs, struct stair new)
{
    size_t from = beyond(stairs, new.x);
    struct stair left = { new.x, stairs->at[from - 1].y };
    if (left.y <= new.y) {
        return 0;
    }
    double area = 0;
    size_t to = from;
    for (;; to++) {
        area += (stairs->at[to].x - left.x) * (left.y - new.y);
        if (stairs->at[to].y < new.y) {
            break;
        }
        left = stairs->at[to];
    }
    from -= stairs->at[from - 1].x == new.x;
    memmove(stairs->at + from + 1, stairs->at + to,
            (stairs->len - to) * sizeof *stairs->at);
    stairs->at[from] = new;
    stairs->len = stairs->len - (to - from) + 1;
    return area;
}

static double layers(const struct pareto_row *rows, size_t len, const double *reference)
{
    struct stair *AUTO_FREE at = mem_alloc_array(len + 2, sizeof *at);
    struct stairs stairs = { .at = at, .len = 2 };
    at[0] = (struct stair){ -HUGE_VAL, reference[2] };
    at[1] = (struct stair){ reference[1], -HUGE_VAL };
    double area = 0;
    double volume = 0;
    for (size_t i = 0; i < len; i++) {
        double next = i + 1 < len ? rows[i + 1].at[0] : reference[0];
        area += add_stair(&stairs, (struct stair){ rows[i].at[1], rows[i].at[2] });
        volume += area * (next - rows[i].at[0]);
    }
    return volume;
}

/* ---- any number ---- */

static double alone(const double *at, const double *reference, size_t dims)
{
    double volume = 1;
    for (size_t k = 0; k < dims; k++) {
        volume *= reference[k] - at[k];
    }
    return volume;
}

static bool is_covered(const double *at, const double *others, size_t len, size_t dims)
{
    for (size_t i = 0; i < len; i++) {
        size_t k = 0;
        while (k < dims && others[i * dims + k] <= at[k]) {
            k++;
        }
        if (k == dims) {
            return true;
        }
    }
    return false;
}

static double volume_of(struct pareto_row *rows, size_t len, const double *reference);

/* What `at` beats and none of the rows does, all in `dims` numbers; rows begin `skip`
 * numbers later. */
/* NOLINTNEXTLINE(misc-no-recursion): one level for each objective */
static double alone_among(const double *at,
                          size_t dims,
                          const struct pareto_row *rows,
                          size_t len,
                          size_t skip,
                          const double *reference)
{
    double *AUTO_FREE parts = mem_alloc_array(len, dims * sizeof *parts);
    struct pareto_row *AUTO_FREE common = mem_alloc_array(len, sizeof *common);
    size_t parts_len = 0;
    for (size_t i = len; i-- > 0;) {
        double *part = parts + parts_len * dims;
        for (size_t k = 0; k < dims; k++) {
            double other = rows[i].at[skip + k];
            part[k] = MAX_OF(other, at[k]);
        }
        if (!is_covered(part, parts, parts_len, dims)) {
            parts_len++;
        }
    }
    pareto_rows((struct results){ parts, parts_len, dims }, common);
    return alone(at, reference, dims) - volume_of(common, parts_len, reference);
}

/* Sorts the rows. */
/* NOLINTNEXTLINE(misc-no-recursion): one level for each objective */
static double volume_of(struct pareto_row *rows, size_t len, const double *reference)
{
    if (len == 0) {
        return 0;
    }
    size_t dims = rows->dims;
    pareto_sort(rows, len);
    if (dims == 1) {
        return reference[0] - rows[0].at[0];
    }
    if (dims <= 3) {
        return dims == 2 ? strips(rows, len, reference) : layers(rows, len, reference);
    }
    double volume = 0;
    for (size_t i = 0; i < len; i++) {
        volume += (reference[0] - rows[i].at[0])
                  * alone_among(rows[i].at + 1, dims - 1, rows, i, 1, reference + 1);
    }
    return volume;
}

/* ---- the whole ---- */

void pareto_reference(struct results results, double *reference_out)
{
    for (size_t k = 0; k < results.dims; k++) {
        double worst = -HUGE_VAL;
        for (size_t i = 0; i < results.len; i++) {
            double value = results.rows[i * results.dims + k];
            worst = isfinite(value) && value > worst ? value : worst;
        }
        worst = worst == -HUGE_VAL ? 0 : worst;
        double beyond = worst > 0 ? 1.1 * worst : 0.9 * worst;
        reference_out[k] = worst == 0 ? 1e-12 : beyond;
    }
}

static bool is_better(const double *at, const double *reference, size_t dims)
{
    for (size_t k = 0; k < dims; k++) {
        if (at[k] >= reference[k]) {
            return false;
        }
    }
    return true;
}

double pareto_volume(struct results results, const double *reference)
{
    struct pareto_row *AUTO_FREE rows = mem_alloc_array(results.len, sizeof *rows);
    size_t len = 0;
    pareto_rows(results, rows);
    for (size_t i = 0; i < results.len; i++) {
        if (is_better(rows[i].at, reference, results.dims)) {
            if (isinf(alone(rows[i].at, reference, results.dims))) {
                return HUGE_VAL;
            }
            rows[len++] = rows[i];
        }
    }
    return volume_of(rows, len, reference);
}

/* Moves the rows that equal the one before them behind all others, in the order of the
 * results; gives how many others there are. */
static size_t repeats_last(struct results results, struct pareto_row *rows)
{
    struct pareto_row *AUTO_FREE all = mem_alloc_array(results.len, sizeof *all);
    bool *AUTO_FREE is_repeat = mem_alloc_array(results.len, sizeof *is_repeat);
    size_t once = 0;
    for (size_t i = 0; i < results.len; i++) {
        if (once > 0 && pareto_order(&rows[once - 1], &rows[i]) == 0) {
            is_repeat[rows[i].index] = true;
        } else {
            rows[once++] = rows[i];
        }
    }
    pareto_rows(results, all);
    for (size_t i = 0, len = once; i < results.len; i++) {
        if (is_repeat[i]) {
            rows[len++] = all[i];
        }
    }
    return once;
}

/* Places in `rows` of those chosen. What one adds only shrinks as others are chosen, so
 * `most`, what each added when last measured, spares measuring again. */
static size_t choose_next(const struct pareto_row *rows,
                          size_t len,
                          const struct pareto_row *chosen,
                          size_t chosen_len,
                          const double *reference,
                          double *most)
{
    size_t best = len;
    for (size_t i = 0; i < len; i++) {
        if (best < len && most[i] <= most[best]) {
            continue;
        }
        if (isfinite(most[i]) && most[i] > 0) {
            most[i] =
                alone_among(rows[i].at, rows[i].dims, chosen, chosen_len, 0, reference);
            most[i] = MAX_OF(most[i], 0);
        }
        if (best == len || most[i] > most[best]) {
            best = i;
        }
    }
    return best;
}

void pareto_select(struct results results,
                   const double *reference,
                   size_t k,
                   uint32_t *chosen_out)
{
    size_t len = results.len;
    struct pareto_row *AUTO_FREE rows = mem_alloc_array(len, sizeof *rows);
    struct pareto_row *AUTO_FREE chosen = mem_alloc_array(k, sizeof *chosen);
    double *AUTO_FREE most = mem_alloc_array(len, sizeof *most);
    pareto_rows(results, rows);
    pareto_sort(rows, len);
    size_t once = repeats_last(results, rows);
    for (size_t i = 0; i < once; i++) {
        bool better = is_better(rows[i].at, reference, results.dims);
        most[i] = better ? alone(rows[i].at, reference, results.dims) : 0;
    }
    for (size_t n = 0; n < k; n++) {
        size_t next = n;
        if (n < once) {
            next = choose_next(rows, once, chosen, n, reference, most);
            most[next] = -1; /* never again */
        }
        chosen[n] = rows[next];
        chosen_out[n] = rows[next].index;
    }
}
