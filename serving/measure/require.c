/* SPDX-License-Identifier: Apache-2.0 */
/* require.c – evaluates requirements as expressions (core/spec/expr.h) over a
 * space whose parameters are metrics:
 *
 *   accuracy … rejected          of the checked version
 *   OTHER.accuracy …             of the baseline
 *   OTHER                        the same metric of the baseline */
#include "serving/measure/measure.h"

#include <float.h>
#include <math.h>

#include "core/spec/expr.h"
#include "core/spec/space.h"

enum {
    OWN = 0,
    OTHER = METRIC_NR,
    SAME = 2 * METRIC_NR,
    NAMES_NR
};

struct requirement {
    struct space *space;
    struct expr *expr;
    enum metric same; /* the metric that a bare OTHER means */
};

static void add_name(struct space *space, const char *name)
{
    space->params[space->len++] = (struct param){
        .name = mem_strdup(name), .kind = PARAM_FLOAT, .low = -DBL_MAX, .high = DBL_MAX
    };
}

static struct space *make_space(const char *other)
{
    struct space *space = mem_alloc(sizeof *space);
    space->params = mem_alloc_array(NAMES_NR, sizeof *space->params);
    for (enum metric i = 0; i < METRIC_NR; i++) {
        add_name(space, metric_name(i));
    }
    for (enum metric i = 0; i < METRIC_NR && other != NULL; i++) {
        AUTO_FREE char *name = mem_printf("%s.%s", other, metric_name(i));
        add_name(space, name);
    }
    if (other != NULL) {
        add_name(space, other);
    }
    return space;
}

/* Whether the expression has that name. */
static bool has_name(const struct requirement *requirement, size_t name)
{
    bool others[NAMES_NR];
    for (size_t i = 0; i < NAMES_NR; i++) {
        others[i] = i != name;
    }
    return expr_first_outside(requirement->expr, others) >= 0;
}

bool requirement_names(const struct requirement *requirement, enum metric metric)
{
    return has_name(requirement, OWN + metric);
}

bool requirement_uses(const struct requirement *requirement, enum metric metric)
{
    return has_name(requirement, OWN + metric) || has_name(requirement, OTHER + metric);
}

bool requirement_compares(const struct requirement *requirement)
{
    bool found = false;
    for (size_t name = OTHER; name < NAMES_NR; name++) {
        found = found || has_name(requirement, name);
    }
    return found;
}

/* Finds the metric that a bare OTHER means. */
static enum err_code
find_same(struct requirement *requirement, const char *other, struct err *err)
{
    size_t named = 0;
    for (enum metric i = 0; i < METRIC_NR; i++) {
        if (requirement_names(requirement, i)) {
            requirement->same = i;
            named++;
        }
    }
    return named == 1 || !has_name(requirement, SAME)
               ? ERR_OK
               : err_set(
                   err, ERR_INVALID,
                   "a bare '%s' needs exactly one metric to compare with, but the "
                   "requirement names %s: write the metric, as in %s.accuracy",
                   other, named == 0 ? "none" : "several", other);
}

enum err_code requirement_parse(const char *text,
                                const char *other,
                                struct requirement **out,
                                struct err *err)
{
    struct requirement *requirement = mem_alloc(sizeof *requirement);
    struct err cause = {};
    size_t at = 0;
    requirement->space = make_space(other);
    enum err_code code =
        expr_parse(str_from(text), requirement->space, &requirement->expr, &at, &cause);
    if (code == ERR_OK) {
        code = find_same(requirement, other, &cause);
    }
    if (code != ERR_OK) {
        requirement_destroy(requirement);
        return err_set(err, code, "'%.100s': %s", text, cause.msg);
    }
    *out = requirement;
    return ERR_OK;
}

void requirement_destroy(struct requirement *requirement)
{
    if (requirement != NULL) {
        expr_destroy(requirement->expr);
        space_destroy(requirement->space);
        mem_free(requirement);
    }
}

const char *requirement_text(const struct requirement *requirement)
{
    return expr_text(requirement->expr);
}

static enum err_code fail_unmeasured(const struct requirement *requirement,
                                     size_t name,
                                     const struct metrics *metrics,
                                     struct err *err)
{
    enum metric metric =
        name == SAME ? requirement->same : (enum metric)(name % METRIC_NR);
    const char *reason = metrics->reasons[metric];
    return err_set(err, ERR_INVALID,
                   "cannot evaluate '%.40s': %s%s%s was not measured%s%s",
                   requirement_text(requirement), requirement->space->params[name].name,
                   name == SAME ? "." : "", name == SAME ? metric_name(metric) : "",
                   reason != NULL ? ": " : "", reason != NULL ? reason : "");
}

enum err_code requirement_holds(const struct requirement *requirement,
                                const struct metrics *own,
                                const struct metrics *shared,
                                const struct metrics *other,
                                bool *out,
                                struct err *err)
{
    double values[NAMES_NR];
    double alone[NAMES_NR];
    bool compares = requirement_compares(requirement);
    bool known[NAMES_NR];
    for (size_t i = 0; i < METRIC_NR; i++) {
        values[OWN + i] = shared->values[i];
        values[OTHER + i] = other != NULL ? other->values[i] : (double)NAN;
    }
    values[SAME] = values[OTHER + (size_t)requirement->same];
    for (size_t i = 0; i < NAMES_NR; i++) {
        alone[i] = i < OTHER ? own->values[i] : (double)NAN;
        known[i] = i < OTHER ? !isnan(alone[i]) && (!compares || !isnan(values[i]))
                             : other == NULL || !isnan(values[i]);
    }
    int32_t missing = expr_first_outside(requirement->expr, known);
    if (missing >= 0) {
        return fail_unmeasured(
            requirement, (size_t)missing,
            missing < OTHER ? (isnan(alone[missing]) ? own : shared) : other, err);
    }
    /* Only a waived comparison is unknown. */
    *out = expr_eval_either(requirement->expr, requirement->space, alone, values)
           != TRUTH_FALSE;
    return ERR_OK;
}

bool requirement_is_conclusive(const struct requirement *requirement,
                               const struct metrics *own)
{
    double values[NAMES_NR];
    size_t varied[METRIC_NR];
    size_t len = 0;
    for (size_t i = 0; i < NAMES_NR; i++) {
        values[i] = i < OTHER ? own->values[i] : (double)NAN;
        if (i < OTHER && own->intervals[i].low < own->intervals[i].high) {
            varied[len++] = i;
        }
    }
    enum truth measured = expr_eval(requirement->expr, requirement->space, values);
    for (size_t corner = 0; corner < (size_t)1 << len; corner++) {
        for (size_t k = 0; k < len; k++) {
            const struct metric_interval *interval = &own->intervals[varied[k]];
            values[varied[k]] =
                (corner >> k & 1u) != 0 ? interval->high : interval->low;
        }
        if (expr_eval(requirement->expr, requirement->space, values) != measured) {
            return false;
        }
    }
    return true;
}
