/* SPDX-License-Identifier: Apache-2.0 */
/* import_related.c – ranks the rows of a related task and fits them into this
 * sweep's search space. analysis/related.c chooses which of them to try. */
#include "client/points/internal.h"

#include <math.h>

#include "analysis/analysis.h"
#include "analysis/related.h"
#include "base/minmax.h"
#include "core/pareto.h"
#include "core/spec/expr.h"
#include "core/spec/guess.h"

/* Only rows of the best class that occurs in the table are candidates. */
enum row_class {
    CLASS_GOOD,
    CLASS_MISSES_CONSTRAINT,
    CLASS_PRUNED,
    CLASS_NR
};

struct candidate {
    size_t row;
    enum row_class class;
    double missed; /* constraints, see results_missed */
    int64_t step;
    bool moved; /* a value was replaced by the nearest one of this space */
};

struct candidates {
    const struct points_for *points;
    bool *shared; /* by parameter: some row has a value that fits this space */
    VEC(struct candidate) list;
    VEC(double) x;      /* a point for each; NaN: inactive or not shared */
    VEC(double) losses; /* one per candidate and objective */
};

static void candidates_fini(struct candidates *candidates)
{
    mem_free(candidates->shared);
    vec_fini(&candidates->list);
    vec_fini(&candidates->x);
    vec_fini(&candidates->losses);
}

/* ---- reading rows ---- */

/* Marks and counts the parameters for which some row has a usable value. */
static size_t find_shared(struct candidates *candidates)
{
    const struct points_for *points = candidates->points;
    const json_t *rows = points->file.table.rows;
    size_t dims = points->spec->space->len;
    size_t shared = 0;
    candidates->shared = mem_alloc_array(dims, sizeof *candidates->shared);
    for (size_t i = 0; i < dims; i++) {
        for (size_t r = 0; r < json_array_size(rows) && !candidates->shared[i]; r++) {
            double value = 0;
            enum cell_fit fit =
                point_columns_fit(&points->columns, json_array_get(rows, r), i, &value);
            candidates->shared[i] = fit == FIT_EXACT || fit == FIT_NEAREST;
        }
        shared += candidates->shared[i] ? 1 : 0;
    }
    return shared;
}

static enum err_code read_point(const struct candidates *candidates,
                                struct candidate *candidate,
                                double *x,
                                struct err *err)
{
    const struct points_for *points = candidates->points;
    const struct space *space = points->spec->space;
    const json_t *cells = json_array_get(points->file.table.rows, candidate->row);
    for (size_t i = 0; i < space->len; i++) {
        x[i] = (double)NAN;
    }
    for (size_t k = 0; k < space->len; k++) {
        uint32_t i = space->topo[k];
        const struct expr *when = space->params[i].when;
        if (!candidates->shared[i]
            || (when != NULL && expr_eval(when, space, x) == TRUTH_FALSE)) {
            continue;
        }
        enum cell_fit fit = point_columns_fit(&points->columns, cells, i, &x[i]);
        if (fit == FIT_NONE) {
            return err_set(err, ERR_INVALID,
                           "the value of '%s' is outside this sweep's space",
                           space->params[i].name);
        }
        candidate->moved = candidate->moved || fit == FIT_NEAREST;
    }
    return space_is_forbidden(space, x)
               ? err_set(err, ERR_INVALID, "the point is forbidden in this sweep")
               : ERR_OK;
}

static void add_results(struct candidates *candidates,
                        struct candidate *candidate,
                        const struct row_result *result)
{
    const struct points_for *points = candidates->points;
    const struct sweep_spec *spec = points->spec;
    const json_t *cells = json_array_get(points->file.table.rows, candidate->row);
    AUTO_JSON json_t *more = point_columns_results(&points->columns, cells);
    double results[RESULTS_MAX] = { result->value };
    for (size_t i = 1; i < results_len(spec); i++) {
        const json_t *value = json_object_get(more, results_at(spec, i)->metric);
        if (json_f64_value(value, &results[i]) != ERR_OK) {
            results[i] = (double)NAN;
        }
    }
    for (size_t i = 0; i < objectives_len(spec); i++) {
        double loss = objective_loss(results_at(spec, i), results[i]);
        vec_push(&candidates->losses, isfinite(loss) ? loss : HUGE_VAL);
    }
    candidate->missed = results_missed(spec, results);
    candidate->class = candidate->missed > 0 ? CLASS_MISSES_CONSTRAINT : CLASS_GOOD;
    if (result->pruned && !objective_keeps_best(&spec->objective)) {
        candidate->class = CLASS_PRUNED;
        (void)point_columns_step(&points->columns, cells, &candidate->step);
    }
}

static enum err_code
read_candidates(struct candidates *candidates, json_t *report, struct err *err)
{
    const struct points_for *points = candidates->points;
    size_t dims = points->spec->space->len;
    for (size_t row = 0; row < points->file.table.lines.len; row++) {
        struct candidate candidate = { .row = row };
        struct row_result result;
        struct err why = {};
        enum err_code code = import_row_read(points, row, report, &result, err);
        if (code != ERR_OK) {
            return code;
        }
        if (!result.usable) {
            continue;
        }
        vec_reserve(&candidates->x, candidates->x.len + dims);
        if (read_point(candidates, &candidate, candidates->x.ptr + candidates->x.len,
                       &why)
            != ERR_OK) {
            import_row_skip(points, row, "outside", why.msg, report);
            continue;
        }
        candidates->x.len += dims;
        add_results(candidates, &candidate, &result);
        vec_push(&candidates->list, candidate);
    }
    return ERR_OK;
}

/* ---- ranking ---- */

/* Pruned trials compare only at one step: the last that any of them reached. Of trials
 * that miss constraints, those with a known violation are ranked by it. */
static void keep_comparable(const struct candidates *candidates, bool *keep)
{
    const struct candidate *list = candidates->list.ptr;
    enum row_class best = CLASS_NR;
    int64_t step = INT64_MIN;
    for (size_t i = 0; i < candidates->list.len; i++) {
        best = MIN_OF(list[i].class, best);
        step = MAX_OF(list[i].step, step);
    }
    for (size_t i = 0; i < candidates->list.len; i++) {
        keep[i] =
            list[i].class == best && (best != CLASS_PRUNED || list[i].step == step);
    }
}

/* Several objectives: by Pareto rank, and within a rank the outermost points first. */
static void
rank_by_front(const struct candidates *candidates, const bool *keep, double *out)
{
    size_t len = candidates->list.len;
    struct results results = { candidates->losses.ptr, len,
                               objectives_len(candidates->points->spec) };
    AUTO_FREE double *missed = mem_alloc_array(len, sizeof *missed);
    AUTO_FREE uint32_t *rank = mem_alloc_array(len, sizeof *rank);
    for (size_t i = 0; i < len; i++) {
        missed[i] = keep[i] ? 0 : 1;
    }
    pareto_ranks_constrained(results, missed, rank);
    pareto_crowding(results, rank, out);
    for (size_t i = 0; i < len; i++) {
        out[i] = rank[i] + 0.5 / (1 + (MAX_OF(out[i], 0)));
    }
}

/* Averages rows with the same point, such as seeds, so that no lucky run wins. */
static void average_equal_points(struct candidates *candidates)
{
    const struct space *space = candidates->points->spec->space;
    size_t dims = objectives_len(candidates->points->spec);
    size_t len = candidates->list.len;
    double *losses = candidates->losses.ptr;
    AUTO_FREE double *sums = mem_alloc_array(len * dims, sizeof *sums);
    AUTO_FREE size_t *counts = mem_alloc_array(len, sizeof *counts);
    AUTO_FREE size_t *firsts = mem_alloc_array(len, sizeof *firsts);
    struct map_str by_point = {};
    for (size_t i = 0; i < len; i++) {
        const struct candidate *candidate = &candidates->list.ptr[i];
        AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
        space_print_json(space, candidates->x.ptr + i * space->len, &text);
        struct str point = strbuf_str(&text);
        bool pooled = candidate->class == CLASS_GOOD && !candidate->moved;
        const size_t *first = pooled ? map_str_get(&by_point, point) : NULL;
        firsts[i] = first != NULL ? *first : i;
        if (pooled && first == NULL) {
            map_str_set(&by_point, point, &firsts[i]);
        }
        counts[firsts[i]]++;
        for (size_t k = 0; k < dims; k++) {
            sums[firsts[i] * dims + k] += losses[i * dims + k];
        }
    }
    for (size_t i = 0; i < len * dims; i++) {
        size_t first = firsts[i / dims];
        losses[i] = sums[first * dims + i % dims] / (double)counts[first];
    }
    map_str_fini(&by_point);
}

/* One loss for each candidate, as related_choose takes them; owned. */
static double *rank_candidates(const struct candidates *candidates)
{
    size_t len = candidates->list.len;
    double *losses = mem_alloc_array(len, sizeof *losses);
    AUTO_FREE bool *keep = mem_alloc_array(len, sizeof *keep);
    keep_comparable(candidates, keep);
    if (candidates->points->spec->more_len > 0) {
        rank_by_front(candidates, keep, losses);
    } else {
        memcpy(losses, candidates->losses.ptr, len * sizeof *losses);
    }
    bool by_violation = false;
    for (size_t i = 0; i < len; i++) {
        const struct candidate *candidate = &candidates->list.ptr[i];
        by_violation = by_violation
                       || (keep[i] && candidate->class == CLASS_MISSES_CONSTRAINT
                           && isfinite(candidate->missed));
    }
    for (size_t i = 0; i < len; i++) {
        double loss = by_violation ? candidates->list.ptr[i].missed : losses[i];
        losses[i] = keep[i] ? loss : HUGE_VAL;
    }
    return losses;
}

/* ---- points of this sweep ---- */

static double nearest_cell(const struct space *space, size_t i, double value)
{
    static const double unseen[2] = { (double)NAN, (double)NAN };
    struct param_scale scale;
    scale_init(&scale, space, i, unseen);
    double last = (double)(space->params[i].grid - 1);
    uint64_t k = (uint64_t)nearbyint(scale_place(&scale, value) * last);
    scale_fini(&scale);
    return space_grid_at(space, i, k);
}

/* Fills in missing values with the parameter's guess, or at random if it has none or
 * the resulting point is forbidden. */
static bool complete_point(const struct sweep_spec *spec,
                           const double *partial,
                           size_t row,
                           double *x)
{
    const struct space *space = spec->space;
    struct point_draw draw = { .seed = spec->seed,
                               .stream = row + 1,
                               .on_grid = spec->sampler->count != NULL };
    AUTO_FREE double *given = mem_alloc_array(space->len, sizeof *given);
    AUTO_FREE double *guessed = mem_alloc_array(space->len, sizeof *guessed);
    for (size_t i = 0; i < space->len; i++) {
        const struct param *param = &space->params[i];
        guessed[i] = isnan(partial[i]) && param->has_guess ? param->guess : partial[i];
        if (draw.on_grid && param->grid != 0 && !isnan(guessed[i])) {
            guessed[i] = nearest_cell(space, i, guessed[i]);
        }
        given[i] = isnan(partial[i]) ? partial[i] : guessed[i];
    }
    return point_complete(space, guessed, draw, x)
           || point_complete(space, given, draw, x);
}

static json_t *item_of(const struct space *space, const double *x, const char *task)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
    json_t *params = NULL;
    space_print_json(space, x, &text);
    IGNORE_ERR(json_parse(strbuf_cstr(&text), text.len, &params, NULL),
               "it was just printed");
    json_t *item = json_object();
    json_put(item, "params", params);
    json_put(item, "related", json_utf8(task));
    return item;
}

/* ---- notes ---- */

static void note_ranking(const struct sweep_spec *spec, json_t *report)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
    for (size_t i = 0; i < objectives_len(spec); i++) {
        const struct objective *objective = results_at(spec, i);
        strbuf_addf(&text, "%s%s '%s'", i > 0 ? " and " : "",
                    objective->goal == GOAL_MAX ? "highest" : "lowest",
                    objective->metric);
    }
    import_report_note(report,
                       "ranked by the %s; the sampler does not learn from these values",
                       strbuf_cstr(&text));
}

static void note_unshared(const struct candidates *candidates, json_t *report)
{
    const struct space *space = candidates->points->spec->space;
    for (size_t i = 0; i < space->len; i++) {
        if (!candidates->shared[i]) {
            import_report_note(report, "no row has a usable value of '%s': it is %s",
                               space->params[i].name,
                               space->params[i].has_guess ? "set to its guess"
                                                          : "drawn at random");
        }
    }
}

static void add_chosen(const struct candidates *candidates,
                       const char *task,
                       json_t *items,
                       json_t *report)
{
    const struct points_for *points = candidates->points;
    const struct space *space = points->spec->space;
    size_t chosen[RELATED_POINTS_MAX];
    size_t moved = 0;
    AUTO_FREE double *x = mem_alloc_array(space->len, sizeof *x);
    AUTO_FREE double *losses = rank_candidates(candidates);
    size_t len =
        related_choose(space, candidates->x.ptr, losses, candidates->list.len, chosen);
    for (size_t k = 0; k < len; k++) {
        const struct candidate *candidate = &candidates->list.ptr[chosen[k]];
        if (!complete_point(points->spec, candidates->x.ptr + chosen[k] * space->len,
                            candidate->row, x)) {
            import_row_skip(points, candidate->row, "outside",
                            "this sweep's space has no allowed point with these values",
                            report);
            continue;
        }
        moved += candidate->moved ? 1 : 0;
        json_push(items, item_of(space, x, task));
    }
    if (len > 0 && candidates->list.ptr[chosen[0]].class != CLASS_GOOD) {
        import_report_note(report,
                           candidates->list.ptr[chosen[0]].class == CLASS_PRUNED
                               ? "no trial finished, so pruned trials were ranked"
                               : "no trial is known to meet the constraints");
    }
    if (moved > 0) {
        import_report_note(report,
                           "%zu point%s moved to the nearest values of this space",
                           moved, moved == 1 ? " was" : "s were");
    }
}

enum err_code import_related(const struct points_for *points,
                             const char *task,
                             json_t *items,
                             json_t *report,
                             struct err *err)
{
    CLEANUP(candidates_fini) struct candidates candidates = { .points = points };
    if (points->file.table.lines.len > 0 && find_shared(&candidates) == 0) {
        return err_set(
            err, ERR_INVALID,
            "'%s' has no value for any parameter of this sweep, such as '%s': "
            "parameters are matched by name",
            task, points->spec->space->params[0].name);
    }
    enum err_code code = read_candidates(&candidates, report, err);
    json_put_i64(report, "related", (int64_t)candidates.list.len);
    if (code == ERR_OK && candidates.list.len > 0) {
        average_equal_points(&candidates);
        note_ranking(points->spec, report);
        note_unshared(&candidates, report);
        add_chosen(&candidates, task, items, report);
    }
    return code;
}
